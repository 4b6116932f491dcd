package io.rafttsdb.client;

import java.util.List;
import java.util.Map;

/**
 * The native histograms of one series, as a query returns them, with explicit bucket bounds.
 *
 * @param labels as those of a {@link TimeSeries}
 * @param points in order of time
 */
public record HistogramSeries(Map<String, String> labels, List<Point> points) {

  public HistogramSeries {
    labels = new TimeSeries(labels, List.of()).labels();
    points = List.copyOf(points);
  }

  /**
   * One histogram.
   *
   * @param timestampMs milliseconds since 1970
   * @param count of all observations
   * @param sum of all observations
   * @param buckets those that are not empty, in order of their bounds
   */
  public record Point(long timestampMs, double count, double sum, List<Bucket> buckets) {
    public Point {
      buckets = List.copyOf(buckets);
    }
  }

  /** The number of observations between two bounds, and whether each bound is inclusive. */
  public record Bucket(
      double lower, double upper, boolean lowerInclusive, boolean upperInclusive, double count) {}
}
