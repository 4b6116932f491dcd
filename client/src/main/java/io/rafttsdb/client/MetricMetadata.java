package io.rafttsdb.client;

/**
 * The type, help text and unit of a metric family.
 *
 * @param family the metric's name; for a classic histogram or a summary, without suffixes such as
 *     {@code _bucket}
 * @param help a description for people
 * @param unit such as {@code seconds}; may be empty
 */
public record MetricMetadata(String family, Type type, String help, String unit) {

  /** What the values mean. */
  public enum Type {
    /** Nothing is known. */
    UNKNOWN(0),
    /** Values only grow, except for resets to 0. */
    COUNTER(1),
    /** Values rise and fall. */
    GAUGE(2),
    /** Bucket counts that only grow. */
    HISTOGRAM(3),
    /** Bucket counts that rise and fall. */
    GAUGE_HISTOGRAM(4),
    /** Quantiles with a sum and a count. */
    SUMMARY(5),
    /** Always 1; the information is in the labels. */
    INFO(6),
    /** 1 for the state that is on, 0 for the others. */
    STATE_SET(7);

    private final int code;

    Type(int code) {
      this.code = code;
    }

    /** Its number in remote write. */
    int code() {
      return code;
    }
  }
}
