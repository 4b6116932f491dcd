package io.rafttsdb.storage.block.merge;

import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.merge.MergedSeries.PartChunks;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.ChunkEncoder;
import io.rafttsdb.storage.chunk.ChunkPointer;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.model.SeriesView.ChunkStream;
import io.rafttsdb.storage.model.SeriesView.EncodedChunk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Merges the chunks of one series from several parts. Chunks without overlaps or deletes pass
 * through; the others are re-encoded from their visible samples. On equal timestamps the first part
 * wins. Holds one chunk at a time. Not thread-safe.
 */
final class SeriesChunks implements ChunkStream {

  /** How to treat a chunk that extends beyond the range. */
  enum Edges {
    /** Returns it whole, for queries whose reader applies the range itself. */
    WHOLE,
    CUT
  }

  private final List<PartChunks> parts;
  private final Edges edges;

  /** Chunks that overlap the range and are not entirely deleted, in time order. */
  private final List<Placed> chunks = new ArrayList<>();

  private int next;

  /** Re-encodes the current run of chunks, if any. */
  private @Nullable ChunkEncoder encoder;

  private record Placed(ChunkPointer chunk, int part) {
    long minMs() {
      return chunk.minMs();
    }
  }

  SeriesChunks(List<PartChunks> parts, Edges edges) {
    this.parts = parts;
    this.edges = edges;
    for (int i = 0; i < parts.size(); i++) {
      PartChunks part = parts.get(i);
      for (ChunkPointer chunk : part.series().chunks()) {
        boolean isOutside = chunk.maxMs() < part.minMs() || chunk.minMs() > part.maxMs();
        if (!isOutside && !part.series().deleted().covers(chunk.minMs(), chunk.maxMs())) {
          chunks.add(new Placed(chunk, i));
        }
      }
    }
    if (parts.size() > 1) {
      chunks.sort(Comparator.comparingLong(Placed::minMs).thenComparingInt(Placed::part));
    }
  }

  /** Returns the next chunk, loaded only if it was re-encoded; null after the last. */
  @Nullable ChunkPointer nextPointer() {
    Placed placed = nextPlaced();
    return placed == null ? null : placed.chunk;
  }

  /**
   * Readers know only Prometheus's encodings, so they get a dense chunk's samples in the range as
   * XOR.
   */
  @Override
  public @Nullable EncodedChunk next() {
    for (Placed placed = nextPlaced(); placed != null; placed = nextPlaced()) {
      Chunk chunk = load(placed);
      if (chunk.encoding() != Encoding.DENSE) {
        return new EncodedChunk(
            chunk.encoding().code(), chunk.minMs(), chunk.maxMs(), chunk.data());
      }
      encoder =
          new ChunkEncoder(PartChunks.samples(partsOf(List.of(new Placed(chunk, placed.part)))));
    }
    return null;
  }

  private Chunk load(Placed placed) {
    try {
      return placed.chunk.load();
    } catch (IOException e) {
      throw parts.get(placed.part).failure().of(e);
    }
  }

  private @Nullable Placed nextPlaced() {
    while (true) {
      Chunk made = encoder == null ? null : encoder.next();
      if (made != null) {
        return new Placed(made, 0);
      }
      encoder = null;
      if (next == chunks.size()) {
        return null;
      }
      List<Placed> run = nextRun();
      if (isAsStored(run)) {
        return run.getFirst();
      }
      encoder = new ChunkEncoder(PartChunks.samples(partsOf(run)));
    }
  }

  /** Returns the next maximal run of overlapping chunks. */
  private List<Placed> nextRun() {
    int start = next;
    long runMaxMs = chunks.get(next++).chunk.maxMs();
    while (next < chunks.size() && chunks.get(next).minMs() <= runMaxMs) {
      runMaxMs = Math.max(runMaxMs, chunks.get(next++).chunk.maxMs());
    }
    return chunks.subList(start, next);
  }

  private boolean isAsStored(List<Placed> run) {
    ChunkPointer chunk = run.getFirst().chunk;
    PartChunks part = parts.get(run.getFirst().part);
    boolean isInside = chunk.minMs() >= part.minMs() && chunk.maxMs() <= part.maxMs();
    return run.size() == 1
        && (isInside || edges == Edges.WHOLE)
        && !part.series().deleted().overlaps(chunk.minMs(), chunk.maxMs());
  }

  private List<PartChunks> partsOf(List<Placed> run) {
    List<PartChunks> inRun = new ArrayList<>(parts.size());
    for (int i = 0; i < parts.size(); i++) {
      int number = i;
      PartChunks part = parts.get(i);
      List<ChunkPointer> some =
          run.stream().filter(placed -> placed.part == number).map(Placed::chunk).toList();
      Intervals deleted = part.series().deleted();
      inRun.add(
          new PartChunks(
              new ChunkSeries(part.series().labels(), some, deleted),
              part.minMs(),
              part.maxMs(),
              part.failure()));
    }
    return inRun;
  }
}
