package io.rafttsdb.storage.head;

import io.rafttsdb.storage.model.AppendResult.Reason;
import io.rafttsdb.storage.model.IngestSettings;
import io.rafttsdb.storage.model.Labels;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks new series against this shard's share of the cluster's series limits. Existing series are never rejected. Series per metric are counted only if limited, and recounted after each cut, which drops some.
 *
 * <p>Owned by the apply thread.
 */
final class SeriesLimits {

  private final SeriesTable table;
  private @Nullable Map<String, Integer> byMetric;

  SeriesLimits(SeriesTable table) {
    this.table = table;
  }

  /**
 * Returns why a new series is rejected; otherwise counts it and returns null.
 */
  @Nullable Reason refusal(Labels labels, IngestSettings settings, long present) {
    if (settings.seriesMax() > 0 && present >= settings.shareOf(settings.seriesMax())) {
      return Reason.SERIES_LIMIT;
    }
    if (settings.seriesOfMetricMax() == 0) {
      return null;
    }
    Map<String, Integer> counts = byMetric;
    if (counts == null) {
      counts = count();
      byMetric = counts;
    }
    int known = counts.getOrDefault(labels.metricName(), 0);
    if (known >= settings.shareOf(settings.seriesOfMetricMax())) {
      return Reason.METRIC_LIMIT;
    }
    counts.put(labels.metricName(), known + 1);
    return null;
  }

  private Map<String, Integer> count() {
    Map<String, Integer> counts = new HashMap<>();
    table.forEach(
        1,
        table.nextRef(),
        series -> {
          if (series.page.isLive(series.ref)) {
            counts.merge(series.labels().metricName(), 1, Integer::sum);
          }
        });
    return counts;
  }

  /**
 * Invalidates the counts after series were dropped or the limits changed.
 */
  void changed() {
    byMetric = null;
  }
}
