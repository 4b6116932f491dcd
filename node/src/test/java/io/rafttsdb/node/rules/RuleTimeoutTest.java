package io.rafttsdb.node.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
final class RuleTimeoutTest {

  /** Each match takes billions of steps. */
  private static final String RULES =
      """
      groups:
        - name: g
          interval: 1s
          rules:
            - alert: SlowAnnotation
              expr: vector(1)
              annotations:
                a: '{{ range 100 }}{{ match "%1$sx" (printf "%%60000d" 1) }}{{ end }}'
            - alert: SlowLabel
              expr: vector(1)
              labels:
                a: '{{ range 100 }}{{ match "%1$sx" (printf "%%60000d" 1) }}{{ end }}'
            - {alert: Later, expr: vector(1)}
      """
          .formatted(".{1000}".repeat(30));

  @Test
  void aSlowLabelFailsOnlyItsRuleAndASlowAnnotationFailsNone(@TempDir Path directory)
      throws Exception {
    Path file = Files.writeString(directory.resolve("slow.yml"), RULES);
    String more = "query.timeout = 1s\nrule_files = [\"" + file + "\"]";
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, more)) {
      nodes.startAll();

      await()
          .atMost(NodesInProcess.LIMIT)
          .untilAsserted(() ->
              assertThat(nodes.get(0, "/api/v1/rules").body())
                  .contains(
                      "the rule timed out after 1s (--query.timeout)",
                      "error expanding template: timed out",
                      "\"state\":\"firing\",\"name\":\"SlowAnnotation\"",
                      "\"state\":\"firing\",\"name\":\"Later\""));
    }
  }
}
