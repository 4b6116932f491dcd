package io.rafttsdb.node.ingest.otlp;

import io.rafttsdb.storage.model.BudgetScope;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * What has been made of parts of one request, so that a part which repeats is parsed only once. The
 * keys stay in the request, which must not change. It forgets everything when it is full. For one
 * thread.
 */
final class Repeats<T> {

  /** Longer parts are not kept. */
  private static final int PART_BYTES_MAX = 1 << 10;

  /** Limit on the memory of what is kept. */
  private static final int BYTES_MAX = 512 << 10;

  private static final int SLOTS_MIN = 1 << 4;
  private static final int SLOTS_MAX = 1 << 12;
  private static final int REQUEST_BYTES_PER_SLOT = 32;

  /** Parts with similar hashes can't make a lookup slow: those that find no slot are not kept. */
  private static final int PROBES_MAX = 8;

  private static final long SPREAD = 0x9E3779B97F4A7C15L;

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private record Entry<T>(int hash, int start, int end, T value) {}

  private final BudgetScope meter;
  private byte[] request = {};
  private @Nullable Entry<T>[] slots = newSlots(SLOTS_MIN);
  private int count;

  /** The meter holds what is kept, and nothing else. */
  Repeats(BudgetScope meter) {
    this.meter = meter;
  }

  @SuppressWarnings("unchecked") // Java has no arrays of generic types
  private static <T> @Nullable Entry<T>[] newSlots(int count) {
    return (Entry<T>[]) new Entry<?>[count];
  }

  /** Names the request that all offsets refer to. */
  void moveTo(byte[] bytes, int length) {
    int size =
        Integer.highestOneBit(Math.clamp(length / REQUEST_BYTES_PER_SLOT, SLOTS_MIN, SLOTS_MAX));
    meter.shrinkTo(0);
    meter.fill((long) Long.BYTES * size);
    request = bytes;
    slots = newSlots(size);
    count = 0;
  }

  /** What was kept for a part with the same bytes. */
  @Nullable T find(int start, int end) {
    if (end - start > PART_BYTES_MAX) {
      return null;
    }
    int hash = hash(start, end);
    for (int i = 0; i < PROBES_MAX; i++) {
      Entry<T> entry = slots[(hash + i) & (slots.length - 1)];
      if (entry == null) {
        break;
      }
      if (entry.hash == hash
          && Arrays.equals(request, start, end, request, entry.start, entry.end)) {
        return entry.value;
      }
    }
    return null;
  }

  /** Keeps what was made of a part that {@link #find} does not know, if there is room. */
  void keep(int start, int end, T value, long valueBytes) {
    if (end - start > PART_BYTES_MAX) {
      return;
    }
    if (count == slots.length / 2 || meter.usedBytes() + valueBytes > BYTES_MAX) {
      Arrays.fill(slots, null);
      count = 0;
      meter.shrinkTo((long) Long.BYTES * slots.length);
    }
    int hash = hash(start, end);
    for (int i = 0; i < PROBES_MAX; i++) {
      int slot = (hash + i) & (slots.length - 1);
      if (slots[slot] == null) {
        meter.fill(valueBytes);
        slots[slot] = new Entry<>(hash, start, end, value);
        count++;
        return;
      }
    }
  }

  private int hash(int start, int end) {
    long hash = (long) end - start;
    if (end - start < Long.BYTES) {
      for (int at = start; at < end; at++) {
        hash = hash << Byte.SIZE | (request[at] & 0xff);
      }
    } else {
      int last = end - Long.BYTES; // overlaps the word before it
      for (int at = start; at < last; at += Long.BYTES) {
        hash = Long.rotateLeft((hash ^ (long) LONG.get(request, at)) * SPREAD, Integer.SIZE);
      }
      hash ^= (long) LONG.get(request, last);
    }
    return (int) Fingerprint.mix(hash, 0);
  }
}
