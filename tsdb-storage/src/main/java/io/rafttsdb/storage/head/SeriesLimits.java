package io.rafttsdb.storage.head;

import io.rafttsdb.storage.model.AppendResult.Reason;
import io.rafttsdb.storage.model.ClusterVersions;
import io.rafttsdb.storage.model.IngestSettings;
import io.rafttsdb.storage.model.Labels;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks new series against this shard's share of the cluster's series limits. Existing series are
 * never rejected.
 *
 * <p>The counts per metric are a cache that no snapshot holds, so they must always equal what a
 * restarted node would count. Every new series passes through here. Their sum therefore differs
 * from the number of live series exactly when some were dropped, by whatever command, and they are
 * then counted again.
 *
 * <p>Owned by the apply thread.
 */
final class SeriesLimits {

  private final SeriesTable table;
  private final IntSupplier clusterVersion;
  private @Nullable Map<String, Integer> byMetric;
  private long counted;

  SeriesLimits(SeriesTable table, IntSupplier clusterVersion) {
    this.table = table;
    this.clusterVersion = clusterVersion;
  }

  /**
   * Returns why a new series is rejected; otherwise counts it and returns null.
   *
   * @param present the number of live series
   */
  @Nullable Reason refusal(Labels labels, IngestSettings settings, long present) {
    if (settings.seriesMax() > 0 && present >= settings.shareOf(settings.seriesMax())) {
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
    if (known >= settings.shareOf(settings.seriesOfMetricMax())) {
      return Reason.METRIC_LIMIT;
    }
    counts.put(labels.metricName(), known + 1);
    counted++;
    return null;
  }

  /** Members of release 0.1.0 keep outdated counts, and all members must decide alike. */
  private boolean isOutdated(long present) {
    return counted != present && clusterVersion.getAsInt() >= ClusterVersions.DIGESTS;
  }

  private Map<String, Integer> count() {
    Map<String, Integer> counts = new HashMap<>();
    table.forEach(series -> {
      if (series.page.isLive(series.ref)) {
        counts.merge(series.labels().metricName(), 1, Integer::sum);
      }
    });
    return counts;
  }

  /** Discards the counts, after a cut of the Head or a change of the limits. */
  void changed() {
    byMetric = null;
  }
}
