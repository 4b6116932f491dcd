package io.rafttsdb.promql.value;

import io.rafttsdb.promql.value.Value.Matrix;
import io.rafttsdb.promql.value.Value.Points;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Concatenates the float results of two consecutive ranges. */
public final class JoinedRanges {

  private static final long[] NONE = {};

  // Series without gaps share one array of timestamps, and still do after joining.
  private long[] earlierMs = NONE;
  private long[] laterMs = NONE;
  private long[] joinedMs = NONE;

  private JoinedRanges() {}

  /**
   * The points of {@code earlier} in [startMs, laterStartMs), followed by those of {@code later}.
   */
  public static Matrix join(Matrix earlier, long startMs, Matrix later, long laterStartMs) {
    return new JoinedRanges().joined(earlier.series(), startMs, later.series(), laterStartMs);
  }

  private Matrix joined(List<Points> earlier, long startMs, List<Points> later, long laterStartMs) {
    List<Points> joined = new ArrayList<>(Math.max(earlier.size(), later.size()));
    int next = 0;
    for (Points points : earlier) {
      Labels labels = points.labels();
      while (next < later.size() && later.get(next).labels().compareTo(labels) < 0) {
        joined.add(later.get(next++));
      }
      int from = place(points.timesMs(), startMs);
      int to = place(points.timesMs(), laterStartMs);
      if (next < later.size() && later.get(next).labels().equals(labels)) {
        joined.add(joined(points, from, to, later.get(next++)));
      } else if (from < to) {
        joined.add(slice(points, from, to));
      }
    }
    joined.addAll(later.subList(next, later.size()));
    return new Matrix(joined);
  }

  /** Index of the first point at or after a time. */
  private static int place(long[] timesMs, long timeMs) {
    int found = Arrays.binarySearch(timesMs, timeMs);
    return found < 0 ? -found - 1 : found;
  }

  @SuppressWarnings("ReferenceEquality") // the same array, not an equal one
  private Points joined(Points earlier, int from, int to, Points later) {
    if (from == to) {
      return later;
    }
    int count = to - from;
    double[] values = Arrays.copyOfRange(earlier.values(), from, to + later.count());
    System.arraycopy(later.values(), 0, values, count, later.count());
    if (earlier.timesMs() != earlierMs || later.timesMs() != laterMs) {
      earlierMs = earlier.timesMs();
      laterMs = later.timesMs();
      joinedMs = Arrays.copyOfRange(earlierMs, from, to + laterMs.length);
      System.arraycopy(laterMs, 0, joinedMs, count, laterMs.length);
    }
    return new Points(earlier.labels(), joinedMs, values);
  }

  private static Points slice(Points points, int from, int to) {
    return from == 0 && to == points.count()
        ? points
        : new Points(
            points.labels(),
            Arrays.copyOfRange(points.timesMs(), from, to),
            Arrays.copyOfRange(points.values(), from, to));
  }
}
