package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Costs;
import java.util.Arrays;

/** A set of steps as a bitmap without its empty words. Fastest for ascending steps. */
final class StepSet {

  private static final long OWN_BYTES = 40;
  private static final int WORD_SHIFT = 5;

  private final Costs costs;
  private long[] words = new long[1]; // ascending: a word's number, then its 32 bits
  private int size;
  private int recent;

  StepSet(Costs costs) {
    costs.add(OWN_BYTES);
    this.costs = costs;
  }

  boolean contains(int step) {
    int place = find(step >> WORD_SHIFT);
    return place >= 0 && (words[place] & bit(step)) != 0;
  }

  /** Returns whether the step is new. */
  boolean add(int step) {
    return addBits(step >> WORD_SHIFT, bit(step)) > 0;
  }

  /** Adds the steps at which the column has values; returns how many are new. */
  int addAll(Column column) {
    int added = 0;
    int cell = 0;
    while (cell < column.size()) {
      int number = column.step(cell) >> WORD_SHIFT;
      long bits = 0;
      for (; cell < column.size() && column.step(cell) >> WORD_SHIFT == number; cell++) {
        bits |= column.has(cell) ? bit(column.step(cell)) : 0;
      }
      added += bits == 0 ? 0 : addBits(number, bits);
    }
    return added;
  }

  private static long bit(int step) {
    return 1L << (step & (Integer.SIZE - 1));
  }

  private int addBits(int number, long bits) {
    int place = find(number);
    if (place < 0) {
      place = -place - 1;
      if (size == words.length) {
        costs.add((long) Long.BYTES * size);
        words = Arrays.copyOf(words, 2 * size);
      }
      costs.work((size - place) / Long.SIZE);
      System.arraycopy(words, place, words, place + 1, size - place);
      words[place] = (long) number << Integer.SIZE;
      size++;
    }
    int added = Long.bitCount(bits & ~words[place]);
    words[place] |= bits;
    return added;
  }

  /** Answers like a binary search. */
  private int find(int number) {
    if (!isRecent(number)) {
      // No word is without bits, so the key itself is never found.
      recent = -Arrays.binarySearch(words, 0, size, (long) number << Integer.SIZE) - 1;
      return isRecent(number) ? recent : -recent - 1;
    }
    return recent;
  }

  private boolean isRecent(int number) {
    return recent < size && words[recent] >> Integer.SIZE == number;
  }
}
