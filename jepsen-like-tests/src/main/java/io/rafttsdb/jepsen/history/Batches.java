package io.rafttsdb.jepsen.history;

import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** What a read returned of one writer's batches, which are identified by their timestamps. */
public final class Batches {

  public static final Batches NONE = new Batches(new TreeMap<>(), List.of());

  private final long[] timesMs;
  private final int[] series;
  private final List<String> wrong;

  /**
   * @param series for each timestamp found, the number of series with the correct sample
   * @param wrong a message for each sample that was never written or was returned twice
   */
  public Batches(SortedMap<Long, Integer> series, List<String> wrong) {
    this.timesMs = series.keySet().stream().mapToLong(Long::longValue).toArray();
    this.series = series.values().stream().mapToInt(Integer::intValue).toArray();
    this.wrong = List.copyOf(wrong);
  }

  /** The number of series that had a sample at the timestamp. */
  public int at(long timeMs) {
    int place = Arrays.binarySearch(timesMs, timeMs);
    return place < 0 ? 0 : series[place];
  }

  /** The number of distinct timestamps found. */
  public int size() {
    return timesMs.length;
  }

  /** The number of correct samples. */
  public long samples() {
    return Arrays.stream(series).asLongStream().sum();
  }

  public List<String> wrong() {
    return wrong;
  }

  @Override
  public String toString() {
    return timesMs.length
        + " batches"
        + (timesMs.length == 0 ? "" : " from " + timesMs[0] + " to " + timesMs[timesMs.length - 1])
        + (wrong.isEmpty() ? "" : ", wrong: " + wrong);
  }
}
