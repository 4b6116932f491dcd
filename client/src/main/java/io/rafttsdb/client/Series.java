package io.rafttsdb.client;

import io.rafttsdb.wire.ProtoWriter;
import io.rafttsdb.wire.SeriesMessage;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A series to write to: its labels, sorted and encoded once. Keep it if you write to the series
 * repeatedly. Immutable.
 */
public final class Series {

  private final Map<String, String> labels;
  private final byte[] encoded;
  private final int hash;

  private Series(Map<String, String> labels) {
    this.labels = labels;
    ProtoWriter out = new ProtoWriter();
    labels.forEach((name, value) -> SeriesMessage.label(out, name, value));
    this.encoded = out.copy();
    this.hash = Arrays.hashCode(encoded);
  }

  /**
   * The series with these labels.
   *
   * @param labels the metric's name under {@link TimeSeries#METRIC_NAME}; one with an empty value
   *     is the same as none
   * @throws IllegalArgumentException on an empty label name
   */
  public static Series of(Map<String, String> labels) {
    return of(new TimeSeries(labels, List.of()));
  }

  /**
   * The series of a metric with these labels.
   *
   * @param namesAndValues alternating label names and values
   * @throws IllegalArgumentException on an empty label name, a repeated name, or a name without a
   *     value
   */
  public static Series of(String metricName, String... namesAndValues) {
    if (namesAndValues.length % 2 != 0) {
      throw new IllegalArgumentException(
          "expected a value for each label name, got " + Arrays.toString(namesAndValues));
    }
    Map<String, String> labels = new HashMap<>();
    labels.put(TimeSeries.METRIC_NAME, metricName);
    for (int i = 0; i < namesAndValues.length; i += 2) {
      if (labels.put(namesAndValues[i], namesAndValues[i + 1]) != null) {
        throw new IllegalArgumentException("the label " + namesAndValues[i] + " is given twice");
      }
    }
    return of(labels);
  }

  static Series of(TimeSeries series) {
    return new Series(series.labels());
  }

  /** Sorted by the UTF-8 bytes of the names. */
  public Map<String, String> labels() {
    return labels;
  }

  /** The labels as fields of message {@code prometheus.TimeSeries}; must not be modified. */
  byte[] encoded() {
    return encoded;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return this == other
        || (other instanceof Series series
            && hash == series.hash
            && Arrays.equals(encoded, series.encoded));
  }

  @Override
  public int hashCode() {
    return hash;
  }

  @Override
  public String toString() {
    return labels.toString();
  }
}
