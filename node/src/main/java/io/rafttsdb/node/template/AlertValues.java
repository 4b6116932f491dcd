package io.rafttsdb.node.template;

import io.rafttsdb.promql.value.QueryException;
import java.util.Collections;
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
 */
public record AlertValues(
    SortedMap<String, String> labels,
    SortedMap<String, String> externalLabels,
    String externalUrl,
    Object value,
    long timeMs,
    Queries queries) {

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
     * @throws QueryException which becomes the template's error
     */
    List<Sample> query(String expr);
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
  }
}
