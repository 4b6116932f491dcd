package io.rafttsdb.cli.format;

import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.SeriesTally;
import io.rafttsdb.storage.model.Labels;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Applies the user's label options to the series of a text, and notices those that become equal.
 * Not thread-safe.
 */
public final class LabelChanges {

  private final UnaryOperator<Labels> first;
  private final BlockLabels labels;
  private final Map<Labels, Labels> changed = new HashMap<>();
  private final Map<Labels, Labels> firstSources = new HashMap<>();
  private final Set<Labels> shared = new HashSet<>();
  private final SeriesTally merged = new SeriesTally();

  /** {@code first} matters only together with labels. */
  public LabelChanges(UnaryOperator<Labels> first, BlockLabels labels) {
    this.first = first;
    this.labels = labels;
  }

  public static LabelChanges setting(Map<String, String> extra) {
    return new LabelChanges(UnaryOperator.identity(), BlockLabels.of(Map.of(), extra));
  }

  boolean setsMetricName() {
    return setsOrRemoves(Labels.METRIC_NAME);
  }

  boolean setsOrRemoves(String name) {
    return labels.extra().containsKey(name);
  }

  Labels on(Labels series) {
    return labels.isEmpty() ? series : changed.computeIfAbsent(series, this::onNew);
  }

  private Labels onNew(Labels series) {
    Labels result = labels.on(first.apply(series));
    Labels earlier = firstSources.putIfAbsent(result, series);
    if (earlier != null) {
      if (shared.add(result)) {
        merged.add(earlier);
      }
      merged.add(series);
    }
    return result;
  }

  public SeriesTally merged() {
    return merged;
  }
}
