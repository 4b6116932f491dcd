package io.rafttsdb.node.ingest.influx;

import io.rafttsdb.node.ingest.BudgetMeter;
import io.rafttsdb.node.ingest.influx.LineParser.Point.Tag;
import io.rafttsdb.node.ingest.influx.LineParser.Time;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.List;

/**
 * The exact time of a request's first sample in each series and millisecond. The storage keeps only
 * milliseconds, so it would take a second event with the same value for a harmless repeat.
 *
 * <p>An open-addressing table that holds 64-bit hashes instead of labels: 16 to 32 bytes per
 * sample. Equal hashes can only refuse a sample, never hide a loss. For one thread.
 */
final class TakenMilliseconds {

  private static final int SLOT_BYTES = Long.BYTES + Integer.BYTES;
  private static final int SLOTS_MIN = 64;
  private static final long FREE = 0;

  /** 2^64 divided by the golden ratio, which spreads similar inputs well. */
  private static final long MULTIPLIER = 0x9e3779b97f4a7c15L;

  /** Differs by request, so that no input can be prepared to crowd one part of the table. */
  private final long seed = mix(0, System.nanoTime());

  private final RequestBudget budget;
  private final BudgetMeter meter;
  private long[] hashes = new long[0];
  private int[] extraNanos = new int[0];
  private int count;

  TakenMilliseconds(RequestBudget budget) {
    this.budget = budget;
    this.meter = new BudgetMeter(budget);
  }

  /** Hashes what the series of a line have in common. The labels must be sorted. */
  long hashOfLine(List<Tag> labels, byte[] measurement) {
    long hash = seed;
    for (Tag label : labels) {
      hash = mix(mix(hash, label.name().length), label.name());
      hash = mix(mix(hash, label.value().length), label.value());
    }
    // No length here: field c of a_b and field b_c of a are the same metric.
    return mix(mix(mix(hash, 0), measurement), PointWriter.NAME_SEPARATOR);
  }

  /** Takes the millisecond for this time; false if another time of the series has taken it. */
  boolean take(long hashOfLine, byte[] field, Time time) {
    if (count == hashes.length / 4 * 3) {
      grow();
    }
    long mixed = mix(mix(hashOfLine, field), time.timestampMs());
    long hash = mixed == FREE ? 1 : mixed;
    int slot = slotOf(hash);
    if (hashes[slot] == FREE) {
      hashes[slot] = hash;
      extraNanos[slot] = time.extraNanos();
      count++;
    }
    return extraNanos[slot] == time.extraNanos();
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
    int[] oldNanos = extraNanos;
    int slots = Math.max(SLOTS_MIN, 2 * oldHashes.length);
    budget.charge((long) SLOT_BYTES * slots);
    hashes = new long[slots];
    extraNanos = new int[slots];
    for (int i = 0; i < oldHashes.length; i++) {
      if (oldHashes[i] != FREE) {
        int slot = slotOf(oldHashes[i]);
        hashes[slot] = oldHashes[i];
        extraNanos[slot] = oldNanos[i];
      }
    }
    budget.release((long) SLOT_BYTES * oldHashes.length);
  }

  private long mix(long begun, byte[] bytes) {
    meter.work(bytes.length);
    long hash = begun;
    for (byte next : bytes) {
      hash = mix(hash, next);
    }
    return hash;
  }

  private static long mix(long hash, long value) {
    long product = (hash ^ value) * MULTIPLIER;
    return product ^ (product >>> 32);
  }
}
