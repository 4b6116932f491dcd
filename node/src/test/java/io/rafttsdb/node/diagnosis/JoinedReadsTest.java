package io.rafttsdb.node.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.diagnosis.JoinedReads.Listed;
import io.rafttsdb.node.usage.LastRead;
import io.rafttsdb.node.usage.LastRead.Reader;
import io.rafttsdb.node.usage.MetricReads;
import io.rafttsdb.node.usage.MetricReport;
import io.rafttsdb.node.usage.MetricReport.Metric;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** When the nodes' records together make a metric unread. */
final class JoinedReadsTest {

  private static final long NOW_MS = 100;
  private static final List<String> MEMBERS = List.of("n0-a", "n1-a");
  private static final Map<String, Long> SERIES = Map.of("up", 1L, "old", 2L, "idle", 3L);

  private static final NodeReads FIRST =
      new NodeReads(
          "n0-a",
          MEMBERS,
          5L,
          Map.of("up", new LastRead(60, Reader.QUERY), "old", new LastRead(10, Reader.QUERY)));
  private static final NodeReads SECOND =
      new NodeReads("n1-a", MEMBERS, 20L, Map.of("up", new LastRead(70, Reader.RULE)));

  private static MetricReport report(NodeReads... nodes) {
    return new JoinedReads(List.of(nodes), Long.MIN_VALUE, NOW_MS).report(SERIES, Listed.ALL, 9);
  }

  @Test
  void theNewestReadAndTheShortestRecordCount() {
    List<Metric> metrics =
        List.of(
            new Metric("idle", 3, null, null, true),
            new Metric("old", 2, 10L, Reader.QUERY, false),
            new Metric("up", 1, 70L, Reader.RULE, false));
    assertThat(report(FIRST, SECOND)).isEqualTo(new MetricReport(20L, List.of(), metrics, 0));
  }

  @Test
  void readsBeforeTheStartDoNotCount() {
    assertThat(new JoinedReads(List.of(FIRST, SECOND), 50, NOW_MS).report(SERIES, Listed.UNREAD, 1))
        .isEqualTo(
            new MetricReport(50L, List.of(), List.of(new Metric("idle", 3, null, null, true)), 1));
  }

  @Test
  void nothingIsUnreadWithoutEveryRecord() {
    assertLacks("n1", report(FIRST));
    assertLacks("n1", report(FIRST, new NodeReads("n1-a", MEMBERS, null, Map.of())));
    assertLacks("n1", report(FIRST, new NodeReads("n1-b", MEMBERS, 1L, Map.of())));
    assertLacks("n2", report(FIRST, new NodeReads("n1-a", List.of("n2-a"), 1L, Map.of())));
  }

  @Test
  void aNameThatIsTooLongToBeRecordedIsNeverUnread() {
    Map<String, Long> series = Map.of("m".repeat(MetricReads.KEY_CHARS_MAX + 1), 1L);
    JoinedReads reads = new JoinedReads(List.of(FIRST, SECOND), Long.MIN_VALUE, NOW_MS);
    assertThat(reads.report(series, Listed.ALL, 9).metrics()).hasSize(1).noneMatch(Metric::unread);
  }

  private static void assertLacks(String node, MetricReport report) {
    assertThat(report.silentNodes()).containsExactly(node);
    assertThat(report.knownSinceMs()).isNull();
    assertThat(report.metrics()).hasSize(3).noneMatch(Metric::unread);
  }
}
