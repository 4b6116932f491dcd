package io.rafttsdb.storage.index;

import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Series of one index file as numbers into a dictionary of their labels. Each distinct label is
 * read from the symbol table once, and there is no object per series. One thread adds series, then
 * any may read them, also after the file is closed.
 */
public final class PackedSeries {

  private static final int PAGE_INTS = 1 << 12;

  /** A series' record: its id, its chunk count, its label count, then the label numbers. */
  private static final int HEADER_INTS = 3;

  /** The dictionary may take this much per series; labels that are rarely shared gain nothing. */
  private static final long DICTIONARY_BYTES_PER_SERIES = 32;

  /** A label's array header, and its slots in the tables, also while they grow. */
  private static final int LABEL_BYTES = 104;

  private static final int SLOTS_FIRST = 64;

  private final BudgetScope budget;
  private final List<int[]> pages = new ArrayList<>();
  private final List<byte[]> labels = new ArrayList<>();

  /** Where each record starts, in ints from the start of the first page. */
  private final int[] starts;

  /** Open addressing from the symbols of a label to its number plus one; 0 is a free slot. */
  private long[] keys = new long[SLOTS_FIRST];

  private int[] numbers = new int[SLOTS_FIRST];
  private long dictionaryBytesLeft;
  private int pageEnd = PAGE_INTS;
  private int count;

  public PackedSeries(int capacity, BudgetScope budget) {
    budget.charge((long) Integer.BYTES * capacity);
    this.budget = budget;
    this.starts = new int[capacity];
    this.dictionaryBytesLeft = DICTIONARY_BYTES_PER_SERIES * capacity;
  }

  /** Whether the cursor's series can be added. */
  public boolean hasRoomFor(SeriesCursor cursor) {
    return dictionaryBytesLeft > 0
        && HEADER_INTS + cursor.labelCount() <= PAGE_INTS
        && pages.size() < Integer.MAX_VALUE / PAGE_INTS;
  }

  /** Adds the cursor's series, and returns the length of its canonical labels. */
  public long add(SeriesCursor cursor, int chunkCount) throws IOException {
    if (pageEnd + HEADER_INTS + cursor.labelCount() > PAGE_INTS) {
      budget.charge((long) Integer.BYTES * PAGE_INTS + BudgetScope.ENTRY_BYTES);
      pages.add(new int[PAGE_INTS]);
      pageEnd = 0;
    }
    int[] page = pages.getLast();
    starts[count++] = (pages.size() - 1) * PAGE_INTS + pageEnd;
    page[pageEnd++] = (int) cursor.id();
    page[pageEnd++] = chunkCount;
    page[pageEnd++] = cursor.labelCount();
    long length = 0;
    for (int i = 0; i < cursor.labelCount(); i++) {
      int number = numberOf(cursor, i);
      page[pageEnd++] = number;
      length += labels.get(number).length;
    }
    return length;
  }

  private int numberOf(SeriesCursor cursor, int i) throws IOException {
    long key = ((long) cursor.nameSymbol(i) << Integer.SIZE) + cursor.valueSymbol(i);
    int slot = slotOf(key);
    if (numbers[slot] != 0) {
      return numbers[slot] - 1;
    }
    byte[] label = cursor.label(i);
    long bytes = (long) LABEL_BYTES + label.length;
    budget.charge(bytes);
    dictionaryBytesLeft -= bytes;
    labels.add(label);
    keys[slot] = key;
    numbers[slot] = labels.size();
    if (labels.size() > keys.length / 2) {
      grow();
    }
    return labels.size() - 1;
  }

  private int slotOf(long key) {
    int mask = keys.length - 1;
    int slot = (int) ((key * 0x9e3779b97f4a7c15L) >>> Long.numberOfLeadingZeros(mask));
    while (numbers[slot] != 0 && keys[slot] != key) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  private void grow() {
    long[] oldKeys = keys;
    int[] oldNumbers = numbers;
    keys = new long[2 * oldKeys.length];
    numbers = new int[keys.length];
    for (int i = 0; i < oldKeys.length; i++) {
      if (oldNumbers[i] != 0) {
        int slot = slotOf(oldKeys[i]);
        keys[slot] = oldKeys[i];
        numbers[slot] = oldNumbers[i];
      }
    }
  }

  public int count() {
    return count;
  }

  public long id(int position) {
    return Integer.toUnsignedLong(pageOf(position)[starts[position] % PAGE_INTS]);
  }

  public int chunkCount(int position) {
    return pageOf(position)[starts[position] % PAGE_INTS + 1];
  }

  public Labels labels(int position) {
    int[] page = pageOf(position);
    int first = starts[position] % PAGE_INTS + HEADER_INTS;
    byte[][] each = new byte[page[first - 1]][];
    for (int i = 0; i < each.length; i++) {
      each[i] = labels.get(page[first + i]);
    }
    return LabelBytes.join(each);
  }

  private int[] pageOf(int position) {
    return pages.get(starts[position] / PAGE_INTS);
  }
}
