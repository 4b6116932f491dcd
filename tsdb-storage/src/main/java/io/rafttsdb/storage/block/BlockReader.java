package io.rafttsdb.storage.block;

import io.rafttsdb.storage.chunk.ChunkPointer;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * A source that a block is built from (the Head, an immutable head or a block), read once and in
 * order. Each {@link ChunkSeries} combines what Prometheus's BlockReader offers separately as
 * index, chunks and tombstones.
 */
public interface BlockReader {

  /** All label names and values, sorted bytewise, each once; may include the empty string. */
  Iterator<String> symbols() throws IOException;

  /** Sorted by labels. Read errors are thrown as {@link java.io.UncheckedIOException}. */
  Iterator<ChunkSeries> series() throws IOException;

  /** A lazy stream over an iterator. */
  static <T> Stream<T> stream(Iterator<T> elements) {
    return StreamSupport.stream(Spliterators.spliteratorUnknownSize(elements, 0), false);
  }

  /** A series with its chunks, in time order and never overlapping, and its deleted intervals. */
  public record ChunkSeries(Labels labels, List<? extends ChunkPointer> chunks, Intervals deleted) {
    public ChunkSeries without(Intervals times) {
      return new ChunkSeries(labels, chunks, deleted.with(times));
    }
  }
}
