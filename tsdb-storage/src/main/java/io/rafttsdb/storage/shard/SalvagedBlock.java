package io.rafttsdb.storage.shard;

import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.api.InspectedBlock;
import io.rafttsdb.storage.api.SeriesTally;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.ChunkPointer;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A foreign block without what can't be read of it, and with overlapping chunks merged. Not
 * thread-safe.
 */
final class SalvagedBlock implements BlockReader {

  private final Block block;
  private final SeriesTally unreadable = new SeriesTally();
  private final SeriesTally overlapping = new SeriesTally();
  private long minMs;
  private long endMs;
  private @Nullable Labels previous;

  SalvagedBlock(Block block) {
    this.block = block;
    this.minMs = block.meta().minMs();
    this.endMs = block.meta().endMs();
  }

  InspectedBlock inspect() throws IOException {
    series().forEachRemaining(_ -> {}); // reading them fills the tallies
    return new InspectedBlock(block.directory(), minMs, endMs, unreadable, overlapping);
  }

  @Override
  public Iterator<String> symbols() throws IOException {
    return block.symbols();
  }

  @Override
  public Iterator<ChunkSeries> series() throws IOException {
    Block.BlockTable table = block.tableAsWritten();
    previous = null;
    return BlockReader.stream(table.ids()).flatMap(id -> read(table, id).stream()).iterator();
  }

  private Optional<ChunkSeries> read(Block.BlockTable table, long id) {
    ChunkSeries series;
    try {
      series = table.series(id);
    } catch (UncheckedIOException e) {
      unreadable.add(
          "the series after "
              + requireNonNullElse(previous, Labels.EMPTY)
              + " ("
              + FailureText.of(e)
              + ")");
      return Optional.empty();
    }
    if (previous != null && series.labels().compareTo(previous) <= 0) {
      unreadable.add(series.labels() + " (it is repeated or misplaced in the index)");
      return Optional.empty();
    }
    previous = series.labels();
    return Optional.of(inOrder(series, readableChunks(series)));
  }

  private List<Chunk> readableChunks(ChunkSeries series) {
    List<Chunk> chunks = new ArrayList<>();
    String damage = null;
    for (ChunkPointer chunk : series.chunks()) {
      try {
        chunks.add(checked(chunk.load()));
      } catch (IOException | CorruptChunk e) {
        damage = FailureText.of(e);
      }
    }
    if (damage != null) {
      unreadable.add(series.labels() + " (" + damage + ")");
    }
    return chunks;
  }

  /** With the times of its samples, since the index may give a wider range. */
  private Chunk checked(Chunk chunk) throws IOException {
    long firstMs = Long.MAX_VALUE;
    long lastMs = Long.MIN_VALUE;
    for (SampleCursor samples = chunk.samples(); samples.next(); ) {
      long timestampMs = samples.timestampMs();
      if (timestampMs <= lastMs || timestampMs < chunk.minMs() || timestampMs > chunk.maxMs()) {
        throw new IOException("a chunk has a sample out of order, at " + timestampMs);
      }
      firstMs = Math.min(firstMs, timestampMs);
      lastMs = timestampMs;
    }
    minMs = Math.min(minMs, firstMs);
    endMs = Math.max(endMs, lastMs + 1);
    return new Chunk(chunk.encoding(), firstMs, lastMs, chunk.data());
  }

  private ChunkSeries inOrder(ChunkSeries series, List<Chunk> chunks) {
    List<? extends ChunkPointer> listed = series.chunks();
    if (IntStream.range(1, listed.size())
            .allMatch(i -> listed.get(i - 1).maxMs() < listed.get(i).minMs())
        || chunks.isEmpty()) {
      return new ChunkSeries(series.labels(), chunks, series.deleted());
    }
    overlapping.add(series.labels());
    return SeriesMerge.whole(
        chunks.stream()
            .map(chunk -> new ChunkSeries(series.labels(), List.of(chunk), series.deleted()))
            .toList());
  }
}
