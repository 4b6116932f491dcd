package io.rafttsdb.node.usage;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The metrics in the Head, the largest first, and when they were last read on any node.
 *
 * @param knownSinceMs every read from then on is known; null while a node's record is missing
 * @param silentNodes the members whose record is missing
 * @param omitted metrics beyond the length of the list
 */
public record MetricReport(
    @Nullable Long knownSinceMs, List<String> silentNodes, List<Metric> metrics, long omitted) {

  /** A metric is never {@code unread} while a record is missing. */
  public record Metric(
      String name,
      long series,
      @Nullable Long lastReadMs,
      LastRead.@Nullable Reader readBy,
      boolean unread) {}
}
