package io.rafttsdb.node.diagnosis;

import java.time.Duration;
import java.util.List;
import java.util.OptionalDouble;
import java.util.stream.IntStream;

/**
 * Estimates when a disk is full. Compactions make free space go up and down, so it takes the median
 * of many slopes.
 */
final class DiskForecast {

  private static final int READINGS_MIN = 6;

  /** The last five minutes count only if they fill the disk within so many days. */
  private static final double SUDDEN_DAYS = 0.25;

  private static final int SUDDEN_READINGS = 30;

  private DiskForecast() {}

  /** From the readings at every {@link NodeVitals#STEP} and those at every hour. */
  static OptionalDouble daysLeft(List<Long> recent, List<Long> hourly, long roomBytes) {
    // Less than five minutes would take what a node writes while it starts for a trend.
    if (recent.size() >= SUDDEN_READINGS) {
      List<Long> lately = recent.subList(recent.size() - SUDDEN_READINGS, recent.size());
      OptionalDouble days = byTrend(lately, NodeVitals.STEP, roomBytes);
      if (days.orElse(SUDDEN_DAYS) < SUDDEN_DAYS) {
        return days;
      }
    }
    return byTrend(hourly, Duration.ofHours(1), roomBytes);
  }

  /** From readings at equal steps, oldest first; empty unless they fall. */
  static OptionalDouble byTrend(List<Long> freeBytes, Duration step, long roomBytes) {
    if (freeBytes.size() < READINGS_MIN) {
      return OptionalDouble.empty();
    }
    int lag = freeBytes.size() / 4;
    long[] falls =
        IntStream.range(lag, freeBytes.size())
            .mapToLong(i -> freeBytes.get(i - lag) - freeBytes.get(i))
            .sorted()
            .toArray();
    // The log grows steadily and is purged at once, so the median alone could see a trend in a
    // level disk.
    double perStep =
        Math.min(
            (double) falls[(falls.length - 1) / 2] / lag,
            (double) (freeBytes.getFirst() - freeBytes.getLast()) / (freeBytes.size() - 1));
    return perStep <= 0
        ? OptionalDouble.empty()
        : OptionalDouble.of(Math.max(0, roomBytes) / perStep / Duration.ofDays(1).dividedBy(step));
  }
}
