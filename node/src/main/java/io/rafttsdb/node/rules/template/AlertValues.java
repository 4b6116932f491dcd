package io.rafttsdb.node.rules.template;

import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The data that an alert's templates can use.
 *
 * @param labels {@code $labels}, those of the alert's series
 * @param externalUrl the cluster's URL for users
 * @param value {@code $value}: a Double, or the text of a native histogram
 * @param timeMs the evaluation time, which {@code now} returns
 * @param budget limits the memory and time of an expansion
 */
public record AlertValues(
    SortedMap<String, String> labels,
    SortedMap<String, String> externalLabels,
    String externalUrl,
    Object value,
    long timeMs,
    Queries queries,
    RequestBudget budget) {

  public AlertValues {
    if (!(value instanceof Double || value instanceof String)) {
      throw new IllegalArgumentException("value " + value + ", expected a Double or a String");
    }
    labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
    externalLabels = Collections.unmodifiableSortedMap(new TreeMap<>(externalLabels));
  }

  /** Implements the template function {@code query}. */
  public interface Queries {

    /**
     * Evaluates an expression at the time of the alert.
     *
     * @throws EvaluationError which becomes the template's error
     */
    List<Sample> query(String expr);

    /** Implements {@code sortByLabel}. An implementation that keeps results can keep this too. */
    default List<Sample> sorted(List<Sample> samples, String label) {
      return samples.stream().sorted(Comparator.comparing(each -> each.label(label))).toList();
    }
  }

  /**
   * One series of a query result.
   *
   * @param labels including {@code __name__}
   */
  public record Sample(SortedMap<String, String> labels, double value) {
    public Sample {
      labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
    }

    String label(String name) {
      return labels.getOrDefault(name, "");
    }
  }
}
