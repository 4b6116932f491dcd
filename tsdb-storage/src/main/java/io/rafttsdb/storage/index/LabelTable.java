package io.rafttsdb.storage.index;

import io.rafttsdb.storage.index.LabelIndex.PostingsList;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The postings lists of a {@link LabelIndex} by canonical label bytes, so that looking up a known
 * label allocates no String. Open addressing with linear probing; at most half full. Writer only.
 */
final class LabelTable {

  private static final int SLOTS_FIRST = 64;
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  /** Marks the slot of a removed list, so that probing continues past it. */
  private static final PostingsList DELETED = new PostingsList(new byte[0]);

  private @Nullable PostingsList[] slots = new PostingsList[SLOTS_FIRST];
  private final int[] recentSlots = new int[32]; // only hints
  private int used; // including deleted slots

  /**
   * The list of the label in bytes[start, end), or null. Most labels are what the series before had
   * at that position.
   */
  @Nullable PostingsList get(int position, byte[] bytes, int start, int end) {
    int place = position % recentSlots.length;
    PostingsList recent = slots[recentSlots[place]];
    if (recent != null && recent.isOf(bytes, start, end)) {
      return recent;
    }
    recentSlots[place] = slotOf(bytes, start, end);
    return slots[recentSlots[place]];
  }

  /** The slot of a label, or the free one that it would get. */
  private int slotOf(byte[] bytes, int start, int end) {
    int mixed = hash(bytes, start, end) * 0x9e3779b9;
    int slot = (mixed ^ mixed >>> 15) & (slots.length - 1);
    while (slots[slot] != null && !slots[slot].isOf(bytes, start, end)) {
      slot = (slot + 1) & (slots.length - 1);
    }
    return slot;
  }

  /** Adds a list whose label is not in the table yet. */
  void put(PostingsList list) {
    if (used >= slots.length / 2) {
      rehash();
    }
    slots[slotOf(list)] = list;
    used++;
  }

  private int slotOf(PostingsList list) {
    return slotOf(list.labelBytes, 0, list.labelBytes.length);
  }

  /** Drops the deleted slots, and grows only if the live lists need it. */
  private void rehash() {
    List<PostingsList> live = new ArrayList<>(used);
    for (PostingsList list : slots) {
      if (list != null && !isDeleted(list)) {
        live.add(list);
      }
    }
    slots = new PostingsList[live.size() > slots.length / 4 ? slots.length * 2 : slots.length];
    used = live.size();
    for (PostingsList list : live) {
      slots[slotOf(list)] = list;
    }
  }

  @SuppressWarnings("ReferenceEquality") // a singleton
  private static boolean isDeleted(PostingsList list) {
    return list == DELETED;
  }

  /** Replaces a list with another for the same label, or removes it on null. No-op if absent. */
  @SuppressWarnings("ReferenceEquality") // exactly this one
  void replace(PostingsList list, @Nullable PostingsList next) {
    int slot = slotOf(list);
    if (slots[slot] == list) {
      slots[slot] = next == null ? DELETED : next;
    }
  }

  private static int hash(byte[] bytes, int start, int end) {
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
}
