package io.rafttsdb.storage.block.merge;

import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.merge.MergedSeries.PartChunks;
import io.rafttsdb.storage.chunk.ChunkPointer;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Labels.Bytewise;
import io.rafttsdb.storage.model.SampleCursor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.PriorityQueue;
import java.util.function.Function;

/**
 * Reads several parts of the storage as one, for compaction: each series once, with the samples of
 * all parts in a time range. On equal timestamps the first part wins. A part's deletes hide only
 * its own samples, and leave no tombstones in the result.
 *
 * <p>A chunk within the range that has no overlaps or deletes passes through; the others are
 * decoded, merged and re-encoded ({@link io.rafttsdb.storage.chunk.ChunkEncoder}). A native
 * histogram's counter reset hint refers to the previous sample: if that changes, the hint becomes
 * unknown and readers compare the counts. Gauges stay gauges.
 *
 * <p>Queries get the same samples through {@link #cursor}.
 */
public final class SeriesMerge implements BlockReader {

  private final List<? extends BlockReader> parts;
  private final long minMs;
  private final long maxMs;

  /** Merges the samples in [minMs, endMs) of parts given in manifest order. */
  public SeriesMerge(List<? extends BlockReader> parts, long minMs, long endMs) {
    if (minMs >= endMs) {
      throw new IllegalArgumentException("empty range [" + minMs + ", " + endMs + ")");
    }
    this.parts = List.copyOf(parts);
    this.minMs = minMs;
    this.maxMs = endMs - 1;
  }

  /** Iterates over one series' samples in [minMs, maxMs]; the parts are in manifest order. */
  public static SampleCursor cursor(List<ChunkSeries> parts, long minMs, long maxMs) {
    return PartChunks.samples(partChunks(parts, minMs, maxMs));
  }

  /** Merges parts of one series over all time. It has no chunks if all samples are deleted. */
  public static ChunkSeries whole(List<ChunkSeries> parts) {
    return new SeriesMerge(List.of(), Long.MIN_VALUE, Long.MAX_VALUE).merged(parts);
  }

  private static List<PartChunks> partChunks(List<ChunkSeries> parts, long minMs, long maxMs) {
    return parts.stream()
        .map(part -> new PartChunks(part, minMs, maxMs, UncheckedIOException::new))
        .toList();
  }

  /** Includes symbols of deleted series, as in Prometheus; label values come from the postings. */
  @Override
  public Iterator<String> symbols() throws IOException {
    List<Iterator<String>> symbols = new ArrayList<>(parts.size());
    for (BlockReader part : parts) {
      symbols.add(part.symbols());
    }
    return BlockReader.stream(new SortedMerge<>(symbols, symbol -> symbol, Bytewise.ORDER))
        .map(List::getFirst)
        .iterator();
  }

  /** Returns the series that have samples, merged lazily one at a time. */
  @Override
  public Iterator<ChunkSeries> series() throws IOException {
    List<Iterator<ChunkSeries>> series = new ArrayList<>(parts.size());
    for (BlockReader part : parts) {
      series.add(part.series());
    }
    Comparator<Labels> order = Comparator.naturalOrder();
    return BlockReader.stream(new SortedMerge<>(series, ChunkSeries::labels, order))
        .map(this::merged)
        .filter(merged -> !merged.chunks().isEmpty())
        .iterator();
  }

  /** Merges one series, applying its deletes. It has no chunks if no sample is in the range. */
  private ChunkSeries merged(List<ChunkSeries> ofParts) {
    Labels labels = ofParts.getFirst().labels();
    SeriesChunks chunks =
        new SeriesChunks(partChunks(ofParts, minMs, maxMs), SeriesChunks.Edges.CUT);
    List<ChunkPointer> merged = new ArrayList<>();
    try {
      for (ChunkPointer each = chunks.nextPointer(); each != null; each = chunks.nextPointer()) {
        merged.add(each);
      }
    } catch (CorruptChunk e) {
      throw new UncheckedIOException(
          new IOException("failed to decode a chunk of " + labels + ": " + e.getMessage(), e));
    }
    return new ChunkSeries(labels, merged, Intervals.NONE);
  }

  /**
   * A k-way merge that groups items by key, such as series by labels. Each source must be sorted by
   * unique keys. The result has one list per key, in source order. Sources are read lazily, one
   * item ahead.
   */
  public static final class SortedMerge<T, K> implements Iterator<List<T>> {

    private static final class Source<T, K> {
      final Iterator<T> rest;
      final int rank;
      T item;
      K key;

      Source(Iterator<T> rest, int rank, T item, K key) {
        this.rest = rest;
        this.rank = rank;
        this.item = item;
        this.key = key;
      }
    }

    private final Function<? super T, K> keyOf;
    private final Comparator<? super K> order;
    private final PriorityQueue<Source<T, K>> sources;

    public SortedMerge(
        List<Iterator<T>> sources, Function<? super T, K> keyOf, Comparator<? super K> order) {
      this.keyOf = keyOf;
      this.order = order;
      this.sources =
          new PriorityQueue<>((a, b) -> {
            int byKey = order.compare(a.key, b.key);
            return byKey == 0 ? Integer.compare(a.rank, b.rank) : byKey;
          });
      for (int rank = 0; rank < sources.size(); rank++) {
        Iterator<T> source = sources.get(rank);
        if (source.hasNext()) {
          T item = source.next();
          this.sources.add(new Source<>(source, rank, item, keyOf.apply(item)));
        }
      }
    }

    @Override
    public boolean hasNext() {
      return !sources.isEmpty();
    }

    /** Throws {@link IllegalStateException} if a source is not sorted. */
    @Override
    public List<T> next() {
      Source<T, K> first = sources.poll();
      if (first == null) {
        throw new NoSuchElementException();
      }
      K key = first.key;
      List<T> items = new ArrayList<>(1 + sources.size());
      items.add(first.item);
      advance(first);
      while (!sources.isEmpty() && sources.peek().key.equals(key)) {
        Source<T, K> same = sources.poll();
        items.add(same.item);
        advance(same);
      }
      return items;
    }

    private void advance(Source<T, K> source) {
      if (!source.rest.hasNext()) {
        return;
      }
      T item = source.rest.next();
      K key = keyOf.apply(item);
      if (order.compare(key, source.key) <= 0) {
        throw new IllegalStateException(
            "source "
                + source.rank
                + ": expected an entry that sorts after "
                + source.key
                + ", got "
                + key);
      }
      source.item = item;
      source.key = key;
      sources.add(source);
    }
  }
}
