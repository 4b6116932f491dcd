package io.rafttsdb.storage.head;

import io.rafttsdb.storage.api.AppendResult.Reason;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.IngestSettings;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.model.Labels;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks new series against this shard's share of the cluster's series limits. Existing series are
 * never rejected. From {@link ClusterVersions#RECOVERY} on, {@link DeletedSeries} do not count, and
 * one that gets another sample is checked like a new one.
 *
 * <p>The counts per metric are a cache that no snapshot holds, so they must always equal what a
 * restarted node would count. Every new series passes through here. Their sum therefore differs
 * from the number of counted series exactly when some were dropped, by whatever command, and they
 * are then counted again.
 *
 * <p>Owned by the apply thread.
 */
final class SeriesLimits {

  private final SeriesTable table;
  private final DeletedSeries deleted;
  private final IntSupplier clusterVersion;
  private final Supplier<Optional<Piece>> piece;
  private @Nullable Map<String, Integer> byMetric;
  private long counted;

  // For other threads to show; apply decides nothing by them.
  volatile long shownDeleted;
  volatile long shownLargest;
  private boolean isLargestOutdated = true;

  SeriesLimits(
      SeriesTable table,
      ImmutableHeads immutableHeads,
      IntSupplier clusterVersion,
      Supplier<Optional<Piece>> piece) {
    this.piece = piece;
    this.deleted = new DeletedSeries(table, immutableHeads);
    this.table = table;
    this.clusterVersion = clusterVersion;
  }

  /** Call before each request. */
  void prepare(IngestSettings settings) {
    boolean hasLimit = settings.seriesMax() > 0 || settings.seriesOfMetricMax() > 0;
    boolean isActive = hasLimit && clusterVersion.getAsInt() >= ClusterVersions.RECOVERY;
    if (isActive && deleted.refresh() && deleted.count() > 0) {
      byMetric = null;
      isLargestOutdated = true;
    }
    shownDeleted = deleted.count();
    if (isLargestOutdated && settings.seriesOfMetricMax() > 0) {
      isLargestOutdated = false;
      shownLargest = count().values().stream().max(Integer::compare).orElse(0);
    }
  }

  /** Whether a series does not count, so that its next sample must pass {@link #readmit}. */
  boolean isDeleted(MemSeries series) {
    return deleted.contains(series);
  }

  /** As {@link #refusal}, for a deleted series. */
  @Nullable Reason readmit(MemSeries series, IngestSettings settings, long live) {
    Reason refusal = refusal(series.labels(), settings, live);
    if (refusal == null) {
      deleted.remove(series);
    }
    return refusal;
  }

  /**
   * Returns why a new series is rejected; otherwise counts it and returns null.
   *
   * @param live the number of live series, deleted ones included
   */
  @Nullable Reason refusal(Labels labels, IngestSettings settings, long live) {
    long present = live - deleted.count();
    if (settings.seriesMax() > 0 && present >= shareOf(settings.seriesMax(), settings)) {
      return Reason.SERIES_LIMIT;
    }
    if (settings.seriesOfMetricMax() == 0) {
      return null;
    }
    Map<String, Integer> counts = byMetric;
    if (counts == null || isOutdated(present)) {
      counts = count();
      byMetric = counts;
      counted = present;
    }
    int known = counts.getOrDefault(labels.metricName(), 0);
    if (known >= shareOf(settings.seriesOfMetricMax(), settings)) {
      return Reason.METRIC_LIMIT;
    }
    counts.put(labels.metricName(), known + 1);
    counted++;
    if (known >= shownLargest) {
      shownLargest = known + 1L;
    }
    return null;
  }

  /** The settings are equal in all shards, so they can only give the share of the first ones. */
  private long shareOf(long limit, IngestSettings settings) {
    Optional<Piece> own = piece.get();
    return own.isPresent() ? Math.ceilDiv(limit, own.get().count()) : settings.shareOf(limit);
  }

  /** Members of release 0.1.0 keep outdated counts, and all members must decide alike. */
  private boolean isOutdated(long present) {
    return counted != present && clusterVersion.getAsInt() >= ClusterVersions.DIGESTS;
  }

  private Map<String, Integer> count() {
    Map<String, Integer> counts = new HashMap<>();
    table.forEach(series -> {
      if (series.page.isLive(series.ref) && !deleted.contains(series)) {
        counts.merge(series.labels().metricName(), 1, Integer::sum);
      }
    });
    return counts;
  }

  /** Discards the counts, after a cut of the Head or a change of the limits. */
  void changed() {
    byMetric = null;
    isLargestOutdated = true;
    deleted.invalidate();
  }

  /** After a delete, or a cut of out-of-order samples, which may leave only deleted ones. */
  void samplesRemoved() {
    if (deleted.count() > 0) {
      byMetric = null;
      isLargestOutdated = true;
    }
    deleted.invalidate();
  }
}
