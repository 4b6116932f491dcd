package io.rafttsdb.storage.head;

import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.head.HeadSeriesView.CapturedChunk;
import io.rafttsdb.storage.index.LabelOrder;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ComputedList;
import io.rafttsdb.storage.model.Selection;
import java.util.List;

/**
 * The series that one selection found in the Head. Those with one chunk and nothing else, as most
 * have in an instant query, are kept in arrays; see {@link ComputedList} for why. One thread fills
 * and sorts it, then any may read the result.
 */
final class CapturedSeries {

  /**
   * Small pages are ordinary young objects, which cost the collector nothing once they are dead.
   */
  private static final int PAGE_SERIES = 1 << 10;

  /** Per series: its labels, then its only chunk or else its whole view. */
  private static final int OBJECTS = 2;

  /** Per series: its ref, then the sample count and the last timestamp of its only chunk. */
  private static final int NUMBERS = 3;

  private static final long SERIES_BYTES = OBJECTS * Integer.BYTES + NUMBERS * Long.BYTES;

  private static final int PREFETCHED_SERIES = 64;

  /** This object, its result and the headers of their arrays. */
  private static final int OWN_BYTES = 192;

  private final Object[][] objects;
  private final long[][] numbers;
  private final int capacity;
  private final Selection selection;
  private final long rangeMs;
  private final ChunkLease lease;
  private int count;
  private long readBytes;

  @SuppressWarnings("UnusedVariable") // keeps the compiler from removing the loads of prefetch
  private long prefetched;

  CapturedSeries(
      int capacity, Selection selection, long rangeMs, ChunkLease lease, BudgetScope budget) {
    int pages = Math.ceilDiv(capacity, PAGE_SERIES);
    budget.charge(OWN_BYTES + (long) BudgetScope.ENTRY_BYTES * pages);
    this.objects = new Object[pages][];
    this.numbers = new long[pages][];
    this.capacity = capacity;
    this.selection = selection;
    this.rangeMs = rangeMs;
    this.lease = lease;
  }

  /** Adds a series, in ref order. Its view is charged too, since a reader may keep all views. */
  void add(HeadSeriesView series, BudgetScope budget) {
    budget.charge(series.memoryBytes());
    if (count % PAGE_SERIES == 0) {
      int size = Math.min(PAGE_SERIES, capacity - count);
      budget.charge(SERIES_BYTES * size);
      objects[count / PAGE_SERIES] = new Object[OBJECTS * size];
      numbers[count / PAGE_SERIES] = new long[NUMBERS * size];
    }
    set(count++, series, budget);
  }

  private void set(int position, HeadSeriesView series, BudgetScope budget) {
    int page = position / PAGE_SERIES;
    int slot = position % PAGE_SERIES;
    objects[page][OBJECTS * slot] = series.labelBytes();
    CapturedChunk only = series.onlyChunk();
    if (only == null) {
      budget.charge(HeadSeriesView.COPY_BYTES);
      objects[page][OBJECTS * slot + 1] = series;
      readBytes = Math.max(readBytes, series.readBytes());
    } else {
      objects[page][OBJECTS * slot + 1] = only.chunk();
      numbers[page][NUMBERS * slot] = only.ref();
      numbers[page][NUMBERS * slot + 1] = only.count();
      numbers[page][NUMBERS * slot + 2] = only.maxMs();
    }
  }

  private byte[][] labelBytes(int position) {
    return (byte[][]) objects[position / PAGE_SERIES][OBJECTS * (position % PAGE_SERIES)];
  }

  private Object stored(int position) {
    return objects[position / PAGE_SERIES][OBJECTS * (position % PAGE_SERIES) + 1];
  }

  private HeadSeriesView get(int position) {
    int slot = position % PAGE_SERIES;
    Object stored = stored(position);
    if (stored instanceof HeadSeriesView whole) {
      return whole.copy();
    }
    long[] page = numbers[position / PAGE_SERIES];
    int at = NUMBERS * slot;
    CapturedChunk only =
        new CapturedChunk(page[at], (HeadChunk) stored, (int) page[at + 1], page[at + 2], lease);
    return new HeadSeriesView(
        labelBytes(position), List.of(only), Intervals.NONE, List.of(), selection, rangeMs);
  }

  /** Sorts by labels, joining a dropped series with its re-created one. Call it once. */
  List<HeadSeriesView> sorted(BudgetScope budget) {
    int[] order = LabelOrder.of(count, this::labelBytes, budget);
    int distinct = 0;
    for (int position : order) {
      if (position >= 0) {
        order[distinct++] = position;
      } else {
        int earlier = order[distinct - 1];
        set(earlier, get(earlier).and(get(~position)), budget);
      }
    }
    int size = distinct;
    return new ComputedList<>(
        size,
        i -> {
          if (i % PREFETCHED_SERIES == 0 && i + PREFETCHED_SERIES <= size) {
            prefetch(order, i);
          }
          return get(order[i]);
        });
  }

  /**
   * Touches what reading the next series needs. In label order they are scattered over the heap,
   * and in these short loops their cache misses overlap (ScalingBenchmark).
   */
  private void prefetch(int[] order, int from) {
    long sum = 0;
    for (int i = from; i < from + PREFETCHED_SERIES; i++) {
      sum += numbers[order[i] / PAGE_SERIES][NUMBERS * (order[i] % PAGE_SERIES)];
      sum += labelBytes(order[i]).length;
    }
    for (int i = from; i < from + PREFETCHED_SERIES; i++) {
      if (stored(order[i]) instanceof MemoryChunk chunk) {
        sum += chunk.bytes().length;
      }
    }
    for (int i = from; i < from + PREFETCHED_SERIES; i++) {
      for (byte[] label : labelBytes(order[i])) {
        sum += label.length;
      }
    }
    prefetched = sum;
  }

  /** The most memory that opening one of the sorted series takes. */
  long readBytes() {
    return readBytes;
  }
}
