package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr.VectorMatching;
import io.rafttsdb.storage.model.Labels;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The part of a label set by which series are grouped or matched. */
record Grouping(boolean keep, Set<String> names, VectorMatching.@Nullable Label implied) {

  /** Set.copyOf is faster for a few names, but takes quadratic time for many similar ones. */
  private static final int FEW = 16;

  static Set<String> setOf(Collection<String> names) {
    return names.size() <= FEW ? Set.copyOf(names) : new HashSet<>(names);
  }

  static Grouping by(List<String> names) {
    return new Grouping(true, setOf(names), null);
  }

  /** All labels but these, the metric's name and that of {@link Deltas}. */
  static Grouping without(List<String> names, MetricNames metricNames) {
    Set<String> dropped = new HashSet<>(names);
    dropped.addAll(metricNames.removed);
    return new Grouping(false, setOf(dropped), null);
  }

  static Grouping of(VectorMatching matching, MetricNames metricNames) {
    Grouping written =
        matching.on() ? by(matching.labels()) : without(matching.labels(), metricNames);
    return new Grouping(written.keep, written.names, matching.implied());
  }

  boolean keepsNames() {
    return keep && names.contains(Labels.METRIC_NAME);
  }

  Labels key(Labels labels) {
    Labels key = writtenKey(labels);
    return implied != null && key.get(implied.name()).equals(implied.value())
        ? key.without(implied.name())
        : key;
  }

  private Labels writtenKey(Labels labels) {
    if (keep) {
      return names.isEmpty() ? Labels.EMPTY : labels.keep(names);
    }
    return Deltas.plain(
        names.size() == 1 ? labels.without(Labels.METRIC_NAME) : labels.drop(names));
  }
}
