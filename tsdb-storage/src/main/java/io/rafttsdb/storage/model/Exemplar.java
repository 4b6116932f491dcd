package io.rafttsdb.storage.model;

import java.util.Comparator;

/**
 * An example observation of a series, with labels of its own such as a trace id.
 *
 * <p>The exemplars of a series are ordered by time, then value, then labels; two that compare equal
 * are the same exemplar. Values are compared by {@link Double#compare}, so NaN equals NaN. Labels
 * are compared by their bytes, where Prometheus uses a hash.
 *
 * @param labels the exemplar's own labels; may be empty
 * @param valueBits the float's bits, as received
 */
public record Exemplar(Labels labels, long timestampMs, long valueBits) {

  /** Limit on the Unicode characters of all label names and values together, as in OpenMetrics. */
  public static final int LABEL_CHARACTERS_MAX = 128;

  public static final Comparator<Exemplar> ORDER =
      Comparator.comparingLong(Exemplar::timestampMs)
          .thenComparingDouble(Exemplar::value)
          .thenComparing(Exemplar::labels);

  public double value() {
    return Double.longBitsToDouble(valueBits);
  }

  public boolean isTooLong() {
    return labels.characterCount() > LABEL_CHARACTERS_MAX;
  }
}
