package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.RecordingAlertmanager;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.SlotPlan;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rules in a cluster of which one member has a wrong clock. */
@Slow
final class RulesWrongClockTest {

  private static final long HOUR_MS = Duration.ofHours(1).toMillis();

  @Test
  void aDisputedClockThatIsAheadDoesNotEvaluateAnHourlyGroupEarly(@TempDir Path directory)
      throws Exception {
    long startMs = System.currentTimeMillis();
    String name =
        Stream.iterate(0, i -> i + 1)
            .map(i -> "g" + i)
            .filter(each -> dueMs(each, startMs) - startMs > HOUR_MS / 2)
            .findFirst()
            .orElseThrow();
    String group = "{name: " + name + ", interval: 1h, rules: [{alert: Fire, expr: burning}]}";
    try (RecordingAlertmanager alertmanager = new RecordingAlertmanager();
        NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      nodes.startAll();
      post(nodes, "/api/v1/cluster/settings?alertmanagers=" + alertmanager.url(), "");
      post(nodes, "/api/v1/import/prometheus", "burning 1 " + (startMs - 120_000) + "\n");
      post(nodes, "/config/v1/rules/ns", group);
      until("the alert", () -> !alertmanager.sent("Fire").isEmpty());

      nodes.stop(0);
      nodes.setClock(2, Duration.ofMillis(dueMs(name, startMs) - System.currentTimeMillis()));

      until(
          "the slot is refused or evaluated",
          () ->
              nodes.get(2, "/api/v1/rules").body().contains("clocks disagree")
                  || alerts(nodes).contains("\"alerts\":[]"));
      assertThat(alerts(nodes)).contains("\"firing\"");
    }
  }

  private static String alerts(NodesInProcess nodes) throws Exception {
    return nodes.get(1, "/api/v1/alerts").body();
  }

  private static long dueMs(String group, long nowMs) {
    return new SlotPlan(new GroupKey("ns", group), HOUR_MS, 0, 0).lastMs(nowMs) + HOUR_MS;
  }

  private static void post(NodesInProcess nodes, String path, String body) {
    until(path, () -> nodes.post(1, path, body.getBytes(UTF_8)).statusCode() / 100 == 2);
  }

  private static void until(String what, Callable<Boolean> condition) {
    await(what).atMost(NodesInProcess.LIMIT).until(condition);
  }
}
