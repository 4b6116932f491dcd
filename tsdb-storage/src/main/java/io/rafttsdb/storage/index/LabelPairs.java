package io.rafttsdb.storage.index;

import java.io.IOException;
import java.util.Arrays;

/**
 * The distinct labels of an index, as pairs of symbols, with their series counts. The pairs are
 * first counted, then sorted; their postings are then collected by scanning all series, for as many
 * pairs at a time as fit in memory. Not thread-safe.
 */
final class LabelPairs {

  private static final int CAPACITY_FIRST = 1 << 10;

  /** Marks an empty slot. Never a valid key, since there are fewer than 2^31 symbols. */
  private static final long EMPTY = -1;

  private long[] keys = new long[CAPACITY_FIRST];

  /** The count of the pair in each slot; after {@link #order}, its rank. */
  private int[] values = new int[CAPACITY_FIRST];

  private int size;
  private long[] sortedKeys = {};
  private int[] counts = {};

  LabelPairs() {
    Arrays.fill(keys, EMPTY);
  }

  /** Iterates over all series of an index, in order of their ids. */
  interface SeriesScan {
    void forEach(SeriesVisitor visitor) throws IOException;
  }

  interface SeriesVisitor {
    void label(int seriesId, int name, int value) throws IOException;
  }

  /** Receives the postings of a pair: ids[start, end), ascending. */
  interface PostingsConsumer {
    void postings(int pair, int[] ids, int start, int end) throws IOException;
  }

  void add(int name, int value) {
    int slot = slot(name, value);
    if (keys[slot] == EMPTY) {
      keys[slot] = key(name, value);
      size++;
      values[slot] = 1;
      if (size > keys.length / 3 * 2) {
        grow();
      }
    } else {
      values[slot]++;
    }
  }

  /** Ends the counting and ranks the pairs by name, then value. */
  void order() {
    sortedKeys = new long[size];
    int n = 0;
    for (long key : keys) {
      if (key != EMPTY) {
        sortedKeys[n++] = key;
      }
    }
    Arrays.sort(sortedKeys);
    counts = new int[size];
    for (int rank = 0; rank < size; rank++) {
      int slot = slot(name(rank), value(rank));
      counts[rank] = values[slot];
      values[slot] = rank;
    }
  }

  int size() {
    return size;
  }

  int name(int rank) {
    return (int) (sortedKeys[rank] >>> 32);
  }

  int value(int rank) {
    return (int) sortedKeys[rank];
  }

  int count(int rank) {
    return counts[rank];
  }

  /**
   * Emits the postings of all pairs in order, buffering {@code idsMax} ids, or one pair's if more.
   */
  void postings(SeriesScan scan, long idsMax, PostingsConsumer consumer) throws IOException {
    for (int first = 0; first < size; ) {
      long total = counts[first];
      int end = first + 1;
      while (end < size && total + counts[end] <= Math.min(idsMax, Integer.MAX_VALUE - 8)) {
        total += counts[end++];
      }
      emitBatch(scan, first, end, (int) total, consumer);
      first = end;
    }
  }

  private void emitBatch(SeriesScan scan, int first, int end, int total, PostingsConsumer consumer)
      throws IOException {
    int[] ids = new int[total];
    int[] next = new int[end - first];
    for (int i = 1; i < next.length; i++) {
      next[i] = next[i - 1] + counts[first + i - 1];
    }
    scan.forEach((seriesId, name, value) -> {
      int rank = values[slot(name, value)];
      if (rank >= first && rank < end) {
        ids[next[rank - first]++] = seriesId;
      }
    });
    int start = 0;
    for (int rank = first; rank < end; rank++) {
      int stop = next[rank - first];
      if (stop - start != counts[rank]) {
        throw new IllegalStateException(
            "expected " + counts[rank] + " series of a label, found " + (stop - start));
      }
      consumer.postings(rank, ids, start, stop);
      start = stop;
    }
  }

  private int slot(int name, int value) {
    long key = key(name, value);
    long mixed = key * 0x9e3779b97f4a7c15L;
    int mask = keys.length - 1;
    int slot = (int) (mixed ^ mixed >>> 32) & mask;
    while (keys[slot] != EMPTY && keys[slot] != key) {
      slot = slot + 1 & mask;
    }
    return slot;
  }

  private void grow() {
    long[] oldKeys = keys;
    int[] oldValues = values;
    keys = new long[Math.multiplyExact(oldKeys.length, 2)];
    values = new int[keys.length];
    Arrays.fill(keys, EMPTY);
    for (int i = 0; i < oldKeys.length; i++) {
      if (oldKeys[i] != EMPTY) {
        int slot = slot((int) (oldKeys[i] >>> 32), (int) oldKeys[i]);
        keys[slot] = oldKeys[i];
        values[slot] = oldValues[i];
      }
    }
  }

  private static long key(int name, int value) {
    return (long) name << 32 | value;
  }
}
