package io.rafttsdb.storage.file;

import io.rafttsdb.storage.model.BudgetScope;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Sorts any number of items in a few MiB of memory, by merging sorted runs in temporary files.
 * Equal items come in no particular order. Not thread-safe.
 */
public final class ObjectSort<T> implements AutoCloseable {

  private static final int RUN_BYTES_MAX = 4 << 20;

  private static final int MERGED_RUNS_MAX = 512;

  private record Front<T>(T item, Iterator<T> rest) {}

  private final Scratch scratch;
  private final Spool.Codec<T> codec;
  private final Comparator<T> order;
  private final List<T> unsorted = new ArrayList<>();
  private long unsortedBytes;
  private long largestBytes = 1;
  private Spool<T> runs;

  public ObjectSort(Scratch scratch, Spool.Codec<T> codec, Comparator<T> order) throws IOException {
    this.scratch = scratch;
    this.codec = codec;
    this.order = order;
    this.runs = new Spool<>(scratch, codec);
  }

  public void add(T item, long heapBytes) throws IOException {
    unsorted.add(item);
    unsortedBytes += heapBytes + BudgetScope.SLOT_BYTES;
    largestBytes = Math.max(largestBytes, heapBytes);
    if (unsortedBytes >= RUN_BYTES_MAX) {
      spill();
    }
  }

  private void spill() throws IOException {
    unsorted.sort(order);
    write(unsorted.iterator());
    unsorted.clear();
    unsortedBytes = 0;
  }

  private void write(Iterator<T> run) throws IOException {
    while (run.hasNext()) {
      runs.add(run.next());
    }
    runs.endSequence();
  }

  /** Ends the adding. It and its result may throw read errors as {@link UncheckedIOException}. */
  public Iterator<T> sorted() throws IOException {
    if (runs.sequences() == 0) {
      unsorted.sort(order);
      return unsorted.iterator();
    }
    spill();
    int width = Math.clamp(RUN_BYTES_MAX / largestBytes, 2, MERGED_RUNS_MAX);
    while (runs.sequences() > width) {
      try (Spool<T> shorter = runs) {
        runs = new Spool<>(scratch, codec);
        for (int first = 0; first < shorter.sequences(); first += width) {
          write(merge(shorter, first, Math.min(first + width, shorter.sequences())));
        }
      }
    }
    return merge(runs, 0, runs.sequences());
  }

  private Iterator<T> merge(Spool<T> from, int first, int end) throws IOException {
    PriorityQueue<Front<T>> fronts = new PriorityQueue<>((a, b) -> order.compare(a.item, b.item));
    for (int run = first; run < end; run++) {
      advance(from.read(run), fronts);
    }
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return !fronts.isEmpty();
      }

      @Override
      public T next() {
        Front<T> first = fronts.remove();
        advance(first.rest, fronts);
        return first.item;
      }
    };
  }

  private void advance(Iterator<T> items, PriorityQueue<Front<T>> fronts) {
    if (items.hasNext()) {
      fronts.add(new Front<>(items.next(), items));
    }
  }

  @Override
  public void close() {
    runs.close();
  }
}
