package io.rafttsdb.node.ingest.influx;

import io.rafttsdb.storage.model.RequestBudget;

/**
 * An open-addressing map from well-mixed 64-bit hashes to ints. It charges 16 to 32 bytes per
 * entry. For one thread.
 */
final class IntsByHash {

  private static final int SLOT_BYTES = Long.BYTES + Integer.BYTES;
  private static final int SLOTS_MIN = 64;
  private static final long FREE = 0;

  private final RequestBudget budget;
  private long[] hashes = new long[0];
  private int[] values = new int[0];
  private int count;

  IntsByHash(RequestBudget budget) {
    this.budget = budget;
  }

  /** Returns the value of a hash, which is the given one if it had none. */
  int getOrPut(long hash, int value) {
    if (count == hashes.length / 4 * 3) {
      grow();
    }
    int slot = slotOf(notFree(hash));
    if (hashes[slot] == FREE) {
      hashes[slot] = notFree(hash);
      values[slot] = value;
      count++;
    }
    return values[slot];
  }

  /** The hash must have a value already. */
  void replace(long hash, int value) {
    values[slotOf(notFree(hash))] = value;
  }

  private static long notFree(long hash) {
    return hash == FREE ? 1 : hash;
  }

  private int slotOf(long hash) {
    int mask = hashes.length - 1;
    int slot = (int) hash & mask;
    while (hashes[slot] != FREE && hashes[slot] != hash) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  private void grow() {
    long[] oldHashes = hashes;
    int[] oldValues = values;
    int slots = Math.max(SLOTS_MIN, 2 * oldHashes.length);
    budget.charge((long) SLOT_BYTES * slots);
    hashes = new long[slots];
    values = new int[slots];
    for (int i = 0; i < oldHashes.length; i++) {
      if (oldHashes[i] != FREE) {
        int slot = slotOf(oldHashes[i]);
        hashes[slot] = oldHashes[i];
        values[slot] = oldValues[i];
      }
    }
    budget.release((long) SLOT_BYTES * oldHashes.length);
  }
}
