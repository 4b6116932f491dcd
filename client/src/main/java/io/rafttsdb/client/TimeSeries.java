package io.rafttsdb.client;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Some samples of one series.
 *
 * @param labels sorted by the UTF-8 bytes of the names, the metric's name under {@link
 *     #METRIC_NAME}; a label with an empty value is the same as no label and is left out
 * @param samples in the order in which they are to be stored, or were read
 */
public record TimeSeries(Map<String, String> labels, List<Sample> samples) {

  /** The label whose value is the metric's name. */
  public static final String METRIC_NAME = "__name__";

  /**
   * @throws IllegalArgumentException on an empty label name
   */
  public TimeSeries {
    Map<String, String> sorted = new TreeMap<>(TimeSeries::compareUtf8);
    labels.forEach((name, value) -> {
      if (name.isEmpty()) {
        throw new IllegalArgumentException("empty label name with value " + value);
      }
      if (!value.isEmpty()) {
        sorted.put(name, value);
      }
    });
    labels = Collections.unmodifiableMap(sorted);
    samples = List.copyOf(samples);
  }

  /** A series with one sample. */
  public static TimeSeries of(Map<String, String> labels, long timestampMs, double value) {
    return new TimeSeries(labels, List.of(Sample.of(timestampMs, value)));
  }

  /** The metric's name, or the empty string. */
  public String metricName() {
    return labels.getOrDefault(METRIC_NAME, "");
  }

  /** Compares in UTF-8 byte order, in which surrogate pairs sort after all other characters. */
  private static int compareUtf8(String a, String b) {
    int length = Math.min(a.length(), b.length());
    for (int i = 0; i < length; i++) {
      char x = a.charAt(i);
      char y = b.charAt(i);
      if (x != y) {
        boolean isLonger = Character.isSurrogate(x);
        return isLonger == Character.isSurrogate(y) ? x - y : isLonger ? 1 : -1;
      }
    }
    return a.length() - b.length();
  }
}
