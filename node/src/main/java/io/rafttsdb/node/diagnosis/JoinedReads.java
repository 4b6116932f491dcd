package io.rafttsdb.node.diagnosis;

import io.rafttsdb.node.usage.LastRead;
import io.rafttsdb.node.usage.MetricReads;
import io.rafttsdb.node.usage.MetricReport;
import io.rafttsdb.node.usage.MetricReport.Metric;
import io.rafttsdb.raft.Member;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Decides from the nodes' records which metrics are unread. */
final class JoinedReads {

  private static final Comparator<Metric> LARGEST_FIRST =
      Comparator.comparingLong(Metric::series).reversed().thenComparing(Metric::name);

  private final Collection<NodeReads> nodes;
  private final long startMs;
  private final long nowMs;
  private final List<String> missing;
  private final long sinceMs;

  /**
   * Only a read before {@code startMs} leaves a metric unread. One that is merely older than a gap
   * in a record does not, or a crash would make every metric look unused for a while.
   */
  JoinedReads(Collection<NodeReads> nodes, long startMs, long nowMs) {
    this.nodes = nodes;
    this.startMs = startMs;
    this.nowMs = nowMs;

    Set<String> lacking = new HashSet<>();
    nodes.forEach(node -> lacking.addAll(node.members()));
    long latestMs = startMs;
    for (NodeReads node : nodes) {
      Long ownMs = node.sinceMs();
      if (ownMs == null) {
        lacking.add(node.member());
      } else {
        lacking.remove(node.member());
        latestMs = Math.max(latestMs, ownMs);
      }
    }
    this.missing = lacking.stream().map(Member::nameOf).distinct().sorted().toList();
    this.sinceMs = Math.min(latestMs, nowMs);
  }

  enum Listed {
    ALL,
    UNREAD
  }

  MetricReport report(Map<String, Long> seriesByMetric, Listed listed, int limit) {
    List<Metric> all =
        seriesByMetric.entrySet().stream()
            .map(each -> metric(each.getKey(), each.getValue()))
            .filter(each -> listed == Listed.ALL || each.unread())
            .sorted(LARGEST_FIRST)
            .toList();
    int count = Math.min(limit, all.size());
    return new MetricReport(
        missing.isEmpty() ? Long.valueOf(sinceMs) : null,
        missing,
        all.subList(0, count),
        (long) all.size() - count);
  }

  private Metric metric(String name, long series) {
    LastRead last =
        nodes.stream()
            .map(node -> node.metrics().get(name))
            .filter(Objects::nonNull)
            .reduce(LastRead::orLater)
            .orElse(null);
    return last == null
        ? new Metric(
            name,
            series,
            null,
            null,
            missing.isEmpty() && name.length() <= MetricReads.KEY_CHARS_MAX)
        : new Metric(
            name,
            series,
            Math.min(last.timeMs(), nowMs),
            last.by(),
            missing.isEmpty() && last.timeMs() < startMs);
  }
}
