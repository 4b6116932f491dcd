package io.rafttsdb.storage.index;

import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.util.Arrays;

/**
 * Makes label sets from the numbers of their symbols. Finding one symbol in the file means reading
 * its neighbours, which are often the same label of other series, so it keeps the whole group. Not
 * thread-safe.
 */
final class SymbolCache {

  /** The symbols of a larger group are read and kept one by one. */
  private static final int GROUP_BYTES_MAX = 4 << 10;

  private static final int BYTES_PER_SLOT = 128;
  private static final int ARRAY_BYTES = 24;

  private final SymbolTable symbols;
  private final int bytesMax;
  private final BudgetScope budget;

  // Direct-mapped. A key is the number of a group, or the complement of a single symbol's.
  private final int[] keys;
  private final byte[][] cached;
  private long cachedBytes;

  /** The symbols of the previous label set by position; the next has most of them too. */
  private Place[] places = {};

  /** A symbol with its length prefix, which is also its form in a label set. */
  private static final class Place {
    int ordinal = -1;
    byte[] bytes = {};
    int start;
    int length;
  }

  SymbolCache(SymbolTable symbols, int bytesMax, BudgetScope budget) {
    int wanted = Math.min(bytesMax / BYTES_PER_SLOT, 2 * symbols.positions().length);
    int slots = Integer.highestOneBit(Math.max(1, wanted));
    budget.charge((long) BudgetScope.SLOT_BYTES * slots);
    this.symbols = symbols;
    this.bytesMax = bytesMax;
    this.budget = budget;
    this.keys = new int[slots];
    this.cached = new byte[slots][];
  }

  /** The symbols of ordinals[from, to) in a row. */
  byte[] join(int[] ordinals, int from, int to) throws IOException {
    if (places.length < to) {
      places = new Place[ordinals.length];
      Arrays.setAll(places, _ -> new Place());
    }
    int length = 0;
    for (int i = from; i < to; i++) {
      if (places[i].ordinal != ordinals[i]) {
        find(ordinals[i], places[i]);
      }
      length += places[i].length;
    }
    byte[] joined = new byte[length];
    int at = 0;
    for (int i = from; i < to; i++) {
      Place place = places[i];
      System.arraycopy(place.bytes, place.start, joined, at, place.length);
      at += place.length;
    }
    return joined;
  }

  private void find(int ordinal, Place place) throws IOException {
    int group = ordinal / symbols.step();
    long offset = offsetOf(group);
    long groupBytes = offsetOf(group + 1) - offset;
    boolean isSingle = groupBytes > GROUP_BYTES_MAX;
    int key = isSingle ? ~ordinal : group;
    int slot = key & (keys.length - 1);
    byte[] bytes = cached[slot];
    if (bytes == null || keys[slot] != key) {
      bytes = isSingle ? symbols.entry(ordinal) : symbols.file().read(offset, (int) groupBytes);
      keep(slot, key, bytes);
    }
    int start = 0;
    for (int before = isSingle ? 0 : ordinal % symbols.step(); before > 0; before--) {
      start = Labels.endOfString(bytes, start);
    }
    place.ordinal = ordinal;
    place.bytes = bytes;
    place.start = start;
    place.length = Labels.endOfString(bytes, start) - start;
  }

  private long offsetOf(int group) {
    int[] positions = symbols.positions();
    return group == positions.length
        ? symbols.end()
        : symbols.start() + Integer.toUnsignedLong(positions[group]);
  }

  private void keep(int slot, int key, byte[] bytes) {
    long freedBytes = cached[slot] == null ? 0 : ARRAY_BYTES + (long) cached[slot].length;
    if (cachedBytes > bytesMax) {
      Arrays.fill(cached, null);
      freedBytes = cachedBytes;
    }
    long addedBytes = ARRAY_BYTES + (long) bytes.length;
    budget.release(freedBytes);
    budget.charge(addedBytes);
    cachedBytes += addedBytes - freedBytes;
    keys[slot] = key;
    cached[slot] = bytes;
  }
}
