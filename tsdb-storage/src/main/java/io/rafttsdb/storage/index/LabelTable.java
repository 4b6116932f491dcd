package io.rafttsdb.storage.index;

import io.rafttsdb.storage.index.LabelIndex.PostingsList;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The lists of a {@link LabelIndex} by the canonical bytes of their labels, so that a label which
 * is known costs no String. Open addressing with linear steps; at most half full. For the writer.
 */
final class LabelTable {

  private static final int SLOTS_FIRST = 64;
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  /** In the place of a list that was taken out: those after it are found past it. */
  private static final PostingsList GONE = new PostingsList(new byte[0]);

  private @Nullable PostingsList[] slots = new PostingsList[SLOTS_FIRST];
  private int used; // also by GONE

  /** The list of a label, whose bytes are a part of others; null where it is not here. */
  @Nullable PostingsList get(byte[] bytes, int start, int end) {
    int slot = first(hash(bytes, start, end));
    PostingsList list = slots[slot];
    while (list != null && !list.isOf(bytes, start, end)) {
      slot = after(slot);
      list = slots[slot];
    }
    return list;
  }

  /** Adds a list whose label is not here. */
  void put(PostingsList list) {
    if (used >= slots.length / 2) {
      rehash();
    }
    slots[freeFor(list)] = list;
    used++;
  }

  private int freeFor(PostingsList list) {
    int slot = first(list.labelHash());
    while (slots[slot] != null) {
      slot = after(slot);
    }
    return slot;
  }

  /** Into as many slots as those lists need that are there still. */
  private void rehash() {
    List<PostingsList> there = new ArrayList<>(used);
    for (PostingsList list : slots) {
      if (list != null && !isGone(list)) {
        there.add(list);
      }
    }
    slots = new PostingsList[there.size() > slots.length / 4 ? slots.length * 2 : slots.length];
    used = there.size();
    for (PostingsList list : there) {
      slots[freeFor(list)] = list;
    }
  }

  @SuppressWarnings("ReferenceEquality") // there is one
  private static boolean isGone(PostingsList list) {
    return list == GONE;
  }

  /** Puts another list of the same label in the place of one, or takes it out; if it is here. */
  @SuppressWarnings("ReferenceEquality") // exactly this one
  void replace(PostingsList list, @Nullable PostingsList next) {
    int slot = first(list.labelHash());
    while (slots[slot] != null && slots[slot] != list) {
      slot = after(slot);
    }
    if (slots[slot] != null) {
      slots[slot] = next == null ? GONE : next;
    }
  }

  static int hash(byte[] bytes, int start, int end) {
    long hash = 0;
    int at = start;
    for (; at <= end - Long.BYTES; at += Long.BYTES) {
      hash = Long.rotateLeft((hash ^ (long) LONG.get(bytes, at)) * 0x9e3779b97f4a7c15L, 31);
    }
    for (; at < end; at++) {
      hash = hash * 31 + bytes[at];
    }
    return Long.hashCode(hash);
  }

  private int first(int hash) {
    int mixed = hash * 0x9e3779b9;
    return (mixed ^ mixed >>> 15) & (slots.length - 1);
  }

  private int after(int slot) {
    return (slot + 1) & (slots.length - 1);
  }
}
