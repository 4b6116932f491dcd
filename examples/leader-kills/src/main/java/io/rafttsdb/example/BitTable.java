package io.rafttsdb.example;

import java.util.concurrent.atomic.AtomicLongArray;

/** A thread-safe bit set with one bit per reading: 12 MB for a hundred million. */
final class BitTable {

  private final AtomicLongArray words;

  BitTable(long size) {
    this.words = new AtomicLongArray(Math.toIntExact((size + Long.SIZE - 1) / Long.SIZE));
  }

  /** Returns whether the bit was not set before. */
  boolean set(long number) {
    long bit = 1L << number;
    return (words.getAndAccumulate(word(number), bit, (word, added) -> word | added) & bit) == 0;
  }

  boolean get(long number) {
    return (words.get(word(number)) & (1L << number)) != 0;
  }

  private static int word(long number) {
    return (int) (number / Long.SIZE);
  }
}
