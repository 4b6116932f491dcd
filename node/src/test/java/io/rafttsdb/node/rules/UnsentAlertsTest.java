package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.RecordingAlertmanager;
import io.rafttsdb.testing.Slow;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node may stop after it has committed an alert, and before an Alertmanager has taken it. */
@Slow
final class UnsentAlertsTest {

  /** No second evaluation comes to help. */
  private static final String GROUP =
      """
      name: g
      interval: 30d
      rules:
        - {alert: Rare, expr: vector(1)}
      """;

  private static final String WITH_OTHER_RULE = GROUP + "  - {alert: Other, expr: vector(1)}\n";

  @TempDir Path directory;

  @Test
  void anotherNodeSendsThem() throws Exception {
    try (RecordingAlertmanager alertmanager = new RecordingAlertmanager();
        NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      nodes.startAll();
      fireInVain(nodes, alertmanager);
      String link = alertmanager.refused().getFirst().link();
      int sender =
          IntStream.range(0, 3)
              .filter(node -> link.contains(nodes.httpOf(node) + "/"))
              .findFirst()
              .orElseThrow();

      nodes.stop(sender);
      alertmanager.refuse(false);

      await("the alert from another node")
          .atMost(NodesInProcess.LIMIT)
          .until(
              () -> alertmanager.sent("Rare").stream().anyMatch(each -> !each.link().equals(link)));
    }
  }

  @Test
  void afterItsRestartTheNodeSendsThoseWhoseRuleStillExists() throws Exception {
    try (RecordingAlertmanager alertmanager = new RecordingAlertmanager();
        NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      fireInVain(nodes, alertmanager);
      load(nodes, GROUP);

      nodes.handOverAndStop(0);
      alertmanager.refuse(false);
      nodes.start(0);

      await("the alert")
          .atMost(NodesInProcess.LIMIT)
          .until(() -> !alertmanager.sent("Rare").isEmpty());
      assertThat(alertmanager.sent("Rare").getFirst().endsMs())
          .isGreaterThan(System.currentTimeMillis());
      assertThat(alertmanager.sent("Other")).isEmpty();
    }
  }

  private static void fireInVain(NodesInProcess nodes, RecordingAlertmanager alertmanager)
      throws Exception {
    alertmanager.refuse(true);
    String settings =
        "/api/v1/cluster/settings?alertmanagers=" + URLEncoder.encode(alertmanager.url(), UTF_8);
    await("the setting")
        .atMost(NodesInProcess.LIMIT)
        .until(() -> nodes.post(0, settings, new byte[0]).statusCode() == 200);
    load(nodes, WITH_OTHER_RULE);
    await("an attempt to send the alert")
        .atMost(NodesInProcess.LIMIT)
        .until(() -> !alertmanager.refused().isEmpty());
  }

  private static void load(NodesInProcess nodes, String group) throws Exception {
    assertThat(nodes.post(0, "/config/v1/rules/ns", group.getBytes(UTF_8)).statusCode())
        .isEqualTo(202);
  }
}
