package io.rafttsdb.node.ingest;

import io.rafttsdb.storage.model.RequestBudget;
import java.util.Arrays;

/**
 * For each sample of a message or batch, its position in the request that it was made from.
 * Relabeling drops samples, splitting spreads them, and decoding sorts them and adds some. Kept
 * only for senders that ask for {@link RefusedPositions}. For one thread at a time.
 */
final class SampleOrigins {

  /** The origin of a sample that the node added, such as the zero at a start time. */
  static final int NOT_SENT = -1;

  private static final int CAPACITY_FIRST = 256;

  private final RequestBudget budget;
  private int[] positions = {};
  private int count;

  /** The memory stays charged. */
  SampleOrigins(RequestBudget budget) {
    this.budget = budget;
  }

  /** Appends samples that were consecutive in the request. */
  void add(int firstPosition, int samples) {
    for (int i = 0; i < samples; i++) {
      set(count, firstPosition + i);
    }
  }

  /** Samples that are never set count as {@link #NOT_SENT}. */
  void set(int sample, int position) {
    extendTo(sample + 1);
    positions[sample] = position;
  }

  int positionOf(int sample) {
    return sample < count ? positions[sample] : NOT_SENT;
  }

  /** Follows a sort that has moved sample {@code start + order[i]} to {@code start + i}. */
  void reorder(int start, int[] order) {
    extendTo(start + order.length);
    long copyBytes = (long) Integer.BYTES * order.length;
    budget.charge(copyBytes);
    int[] before = Arrays.copyOfRange(positions, start, start + order.length);
    for (int i = 0; i < order.length; i++) {
      positions[start + i] = before[order[i]];
    }
    budget.release(copyBytes);
  }

  private void extendTo(int samples) {
    if (samples > positions.length) {
      int before = positions.length;
      int capacity = Math.max(samples, Math.max(CAPACITY_FIRST, 2 * before));
      budget.charge((long) Integer.BYTES * capacity);
      positions = Arrays.copyOf(positions, capacity);
      budget.release((long) Integer.BYTES * before);
      Arrays.fill(positions, before, capacity, NOT_SENT);
    }
    count = Math.max(count, samples);
  }
}
