package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.RecordingAlertmanager;
import io.rafttsdb.node.RecordingAlertmanager.Sent;
import io.rafttsdb.testing.Slow;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.regex.Pattern;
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

  private static final String FIRED_OFTEN =
      "/api/v1/query?query=" + URLEncoder.encode("count_over_time(ALERTS[1m]) > 2", UTF_8);

  private static final Pattern EMPTY_QUEUE =
      Pattern.compile("(?m)^prometheus_notifications_queue_length\\S* 0(\\.0)?$");

  @TempDir Path directory;

  @Test
  void anotherNodeSendsThem() throws Exception {
    try (RecordingAlertmanager alertmanager = new RecordingAlertmanager();
        NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      nodes.startAll();
      fireInVain(nodes, alertmanager, WITH_OTHER_RULE);
      int sender = sender(nodes, alertmanager.refused().getFirst());

      nodes.stop(sender);
      alertmanager.refuse(false);

      await("the alert from another node")
          .atMost(NodesInProcess.LIMIT)
          .until(() ->
              alertmanager.sent("Rare").stream().anyMatch(each -> sender(nodes, each) != sender));
    }
  }

  /** If it arrived after the resolution, the alert would fire again. */
  @Test
  void theOtherNodeGivesUpItsCopyAtTheNextEvaluation() throws Exception {
    try (RecordingAlertmanager alertmanager = new RecordingAlertmanager();
        NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      nodes.startAll();
      fireInVain(nodes, alertmanager, GROUP);
      int sender = sender(nodes, alertmanager.refused().getFirst());
      nodes.stop(sender);
      await("an attempt of another node")
          .atMost(NodesInProcess.LIMIT)
          .until(() -> sender(nodes, alertmanager.refused().getLast()) != sender);
      int other = sender(nodes, alertmanager.refused().getLast());
      nodes.start(sender);
      nodes.awaitReady(sender);

      load(nodes, often(GROUP).replace("vector(1)", "vector(1) < 0"));

      // On a busy machine the other node may take over, and then the resolution replaces its copy.
      await("no firing alert in the other node's queue")
          .atMost(NodesInProcess.LIMIT)
          .until(() ->
              EMPTY_QUEUE.matcher(nodes.get(other, "/metrics").body()).find()
                  || alertmanager.refused().stream()
                      .anyMatch(each -> isResolved(each) && sender(nodes, each) == other));
      alertmanager.refuse(false);
      await("the resolution")
          .atMost(NodesInProcess.LIMIT)
          .until(() -> alertmanager.sent("Rare").stream().anyMatch(UnsentAlertsTest::isResolved));
      assertThat(alertmanager.sent("Rare"))
          .noneMatch(each -> !isResolved(each) && sender(nodes, each) == other);
    }
  }

  @Test
  void afterItsRestartTheNodeSendsThoseWhoseRuleStillExists() throws Exception {
    try (RecordingAlertmanager alertmanager = new RecordingAlertmanager();
        NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      fireInVain(nodes, alertmanager, often(WITH_OTHER_RULE));
      await("later evaluations, which do not send the alerts again")
          .atMost(NodesInProcess.LIMIT)
          .until(() -> nodes.get(0, FIRED_OFTEN).body().contains("Rare"));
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

  private static String often(String group) {
    return group.replace("30d", "1s");
  }

  private static boolean isResolved(Sent alert) {
    return alert.endsMs() <= System.currentTimeMillis();
  }

  private static int sender(NodesInProcess nodes, Sent alert) {
    return IntStream.range(0, 3)
        .filter(node -> alert.link().contains(nodes.httpOf(node) + "/"))
        .findFirst()
        .orElseThrow();
  }

  private static void fireInVain(
      NodesInProcess nodes, RecordingAlertmanager alertmanager, String group) throws Exception {
    alertmanager.refuse(true);
    String settings =
        "/api/v1/cluster/settings?alertmanagers=" + URLEncoder.encode(alertmanager.url(), UTF_8);
    await("the setting")
        .atMost(NodesInProcess.LIMIT)
        .until(() -> nodes.post(0, settings, new byte[0]).statusCode() == 200);
    load(nodes, group);
    await("an attempt to send the alert")
        .atMost(NodesInProcess.LIMIT)
        .until(() -> !alertmanager.refused().isEmpty());
  }

  private static void load(NodesInProcess nodes, String group) throws Exception {
    assertThat(nodes.post(0, "/config/v1/rules/ns", group.getBytes(UTF_8)).statusCode())
        .isEqualTo(202);
  }
}
