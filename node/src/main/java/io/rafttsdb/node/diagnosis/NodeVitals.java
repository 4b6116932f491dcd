package io.rafttsdb.node.diagnosis;

import io.rafttsdb.node.shard.Leadership;
import io.rafttsdb.node.text.JsonRecords.MayBeAbsent;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How one node sees itself.
 *
 * @param problems without those that only all nodes together show
 * @param points one every {@link #STEP}, oldest first
 * @param settings as far as this node has applied the log
 * @param alertmanagers for each that this node has sent to, whether it took the last alerts
 * @param backupMs 0 if there is none yet; null without a schedule
 */
public record NodeVitals(
    List<Overview.Problem> problems,
    List<Point> points,
    List<Overview.Event> events,
    Overview.Disk disk,
    Map<String, String> settings,
    Map<String, Boolean> alertmanagers,
    @Nullable Long backupMs,
    @Nullable Long certificateEndMs,
    List<Leadership> leads) {

  static final Duration STEP = Duration.ofSeconds(10);

  /**
   * The first five are counts since the point before, and the seconds are sums.
   *
   * @param freeBytes 0 until the disk is measured
   * @param lacksSeries whether a replica had yet to catch up, so that {@code series} is too low
   */
  public record Point(
      long samples,
      long refusedSamples,
      long refusedRequests,
      long writes,
      long queries,
      double writeSeconds,
      double querySeconds,
      long series,
      long freeBytes,
      @MayBeAbsent boolean lacksSeries) {}
}
