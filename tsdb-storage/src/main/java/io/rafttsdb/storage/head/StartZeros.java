package io.rafttsdb.storage.head;

import java.util.Arrays;

/**
 * The ascending timestamps of a series' in-order samples that nobody sent: zeros made from start
 * times. Immutable to readers. Successive versions share one array, so only the newest may be
 * extended.
 */
final class StartZeros {

  static final StartZeros NONE = new StartZeros(new long[0], 0);

  /** Accounted memory of this object, its empty array, and its series' slot in a list. */
  private static final int OWN_BYTES = 40;

  private final long[] timestampsMs;
  private final int count;

  private StartZeros(long[] timestampsMs, int count) {
    this.timestampsMs = timestampsMs;
    this.count = count;
  }

  int count() {
    return count;
  }

  boolean isEmpty() {
    return count == 0;
  }

  long timestampMs(int index) {
    return timestampsMs[index];
  }

  boolean contains(long timestampMs) {
    return Arrays.binarySearch(timestampsMs, 0, count, timestampMs) >= 0;
  }

  /** Adds a timestamp that is after all others. */
  StartZeros with(long timestampMs) {
    long[] array =
        count < timestampsMs.length
            ? timestampsMs
            : Arrays.copyOf(timestampsMs, Math.max(1, 2 * count));
    array[count] = timestampMs;
    return new StartZeros(array, count + 1);
  }

  /** Those at or after a time. */
  StartZeros from(long minMs) {
    int found = Arrays.binarySearch(timestampsMs, 0, count, minMs);
    int first = found < 0 ? -found - 1 : found;
    if (first == count) {
      return NONE;
    }
    return first == 0
        ? this
        : new StartZeros(Arrays.copyOfRange(timestampsMs, first, count), count - first);
  }

  /** Assumes a half-empty array, so that a restored node counts the same. */
  long bytes() {
    return isEmpty() ? 0 : OWN_BYTES + 2L * Long.BYTES * count;
  }
}
