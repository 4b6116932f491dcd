package io.rafttsdb.storage.model;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The number of series that have each label, a name with a value. A label is its {@linkplain Labels
 * canonical bytes}, which are shared with the Head and not copied. So a label takes only 16 to 32
 * bytes, where a map of strings would take over 100. Not thread-safe.
 */
public final class LabelTally {

  private static final int SLOTS_FIRST = 16;

  /** A reference and a count. */
  private static final long SLOT_BYTES = 8;

  private final BudgetScope budget;

  /** Open addressing with linear probing; at most half full. */
  private byte[] @Nullable [] labels;

  private int[] counts;
  private int size;

  /** The table stays charged to the budget; the labels' own bytes are not charged. */
  public LabelTally(BudgetScope budget) {
    budget.charge(SLOT_BYTES * SLOTS_FIRST);
    this.budget = budget;
    this.labels = new byte[SLOTS_FIRST][];
    this.counts = new int[SLOTS_FIRST];
  }

  /** Counts more series for a label, whose bytes must never change. */
  public void add(byte[] label, int series) {
    int slot = slotOf(label);
    counts[slot] = Math.addExact(counts[slot], series);
    if (labels[slot] == null) {
      labels[slot] = label;
      if (++size > labels.length / 2) {
        grow();
      }
    }
  }

  /** The slot of a label, or the free one that it would get. */
  private int slotOf(byte[] label) {
    // The hash depends on the table's size. Otherwise the labels of another tally, which come in
    // the order of its slots, would pile up in one part of this one.
    int mixed = (Arrays.hashCode(label) + labels.length) * 0x9e3779b9;
    mixed = (mixed ^ mixed >>> 15) * 0x85ebca6b;
    int slot = (mixed ^ mixed >>> 13) & (labels.length - 1);
    budget.workOnBytes(label.length);
    while (labels[slot] != null && !Arrays.equals(labels[slot], label)) {
      budget.work(1);
      slot = (slot + 1) & (labels.length - 1);
    }
    return slot;
  }

  private void grow() {
    byte[] @Nullable [] oldLabels = labels;
    int[] oldCounts = counts;
    budget.charge(2 * SLOT_BYTES * oldLabels.length);
    labels = new byte[2 * oldLabels.length][];
    counts = new int[labels.length];
    for (int old = 0; old < oldLabels.length; old++) {
      byte[] label = oldLabels[old];
      if (label != null) {
        int slot = slotOf(label);
        labels[slot] = label;
        counts[slot] = oldCounts[old];
      }
    }
    budget.release(SLOT_BYTES * oldLabels.length);
  }

  /** The number of distinct labels. */
  public int size() {
    return size;
  }

  /** Receives a label, which it must not modify, and the number of its series. */
  @FunctionalInterface
  public interface Visitor<E extends Exception> {
    void visit(byte[] label, int series) throws E;
  }

  /** Visits the labels in no particular order. */
  public <E extends Exception> void forEach(Visitor<E> visitor) throws E {
    for (int slot = 0; slot < labels.length; slot++) {
      byte[] label = labels[slot];
      if (label != null) {
        visitor.visit(label, counts[slot]);
      }
    }
  }
}
