package io.rafttsdb.promql.value;

import io.rafttsdb.storage.model.Labels;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The value of a query. Times are milliseconds since 1970. */
public sealed interface Value {

  record Scalar(long timeMs, double value) implements Value {}

  record StringValue(long timeMs, String value) implements Value {}

  /** The series of an instant query in their order, all at one time. */
  record Vector(long timeMs, List<Element> elements) implements Value {
    public Vector {
      elements = List.copyOf(elements);
    }
  }

  /** The value is NaN where it is a histogram. */
  record Element(Labels labels, double value, @Nullable Histogram histogram) {
    public Element(Labels labels, double value) {
      this(labels, value, null);
    }
  }

  /** Series with their points, sorted by labels. */
  record Matrix(List<Points> series) implements Value {

    private static final long SERIES_BYTES = 160;

    public Matrix {
      series = List.copyOf(series);
    }

    /** Excludes histograms; a timestamp array that adjacent series share counts once. */
    @SuppressWarnings("ReferenceEquality")
    public long memoryBytes() {
      long bytes = 0;
      long[] timesMs = null;
      for (Points points : series) {
        bytes += SERIES_BYTES + points.labels.canonical().length;
        bytes += (long) Double.BYTES * points.count();
        bytes += points.timesMs == timesMs ? 0 : (long) Long.BYTES * points.count();
        timesMs = points.timesMs;
      }
      return bytes;
    }
  }

  /**
   * A series with its points in order of time, at least one. It owns the arrays, which nobody
   * writes to.
   *
   * @param histograms has null where a point is a float, or is null if all are
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Points(
      Labels labels, long[] timesMs, double[] values, @Nullable Histogram @Nullable [] histograms) {

    public Points {
      if (timesMs.length != values.length || values.length == 0) {
        throw new IllegalArgumentException(
            timesMs.length + " times and " + values.length + " values");
      }
    }

    public Points(Labels labels, long[] timesMs, double[] values) {
      this(labels, timesMs, values, null);
    }

    public int count() {
      return values.length;
    }

    public long timeMs(int point) {
      return timesMs[point];
    }

    public @Nullable Histogram histogram(int point) {
      return histograms == null ? null : histograms[point];
    }

    public boolean hasHistograms() {
      return histograms != null;
    }

    public double value(int point) {
      return values[point];
    }

    @Override
    public String toString() {
      return labels + " " + Arrays.toString(timesMs) + " " + Arrays.toString(values);
    }
  }
}
