package io.rafttsdb.storage.block;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.block.BlockMeta.Compaction;
import io.rafttsdb.storage.block.BlockMeta.Stats;
import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.index.IndexWriter;
import io.rafttsdb.storage.index.SeriesCursor.ChunkMeta;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Ulid;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Writes a block series by series and publishes it atomically: a temporary directory, which is
 * removed at startup, is filled, forced and renamed.
 *
 * <p>Call {@link #symbols} once, {@link #series} for each series, then {@link #finish}. Always call
 * {@link #close}, which cleans up an unfinished block and is the only call allowed after a failure.
 * The same calls give the same bytes on every machine. Needs the memory of an {@link IndexWriter}.
 * Not thread-safe.
 */
public final class BlockWriter implements Closeable {

  /** The version of the bytes written: the same input gives the same bytes within a version. */
  public static final int VERSION = 1;

  /** As in Prometheus. */
  public static final long SEGMENT_BYTES_MAX = 512L << 20;

  /** The largest chunk that a reader accepts. */
  public static final int CHUNK_BYTES_MAX = SegmentReader.CHUNK_BYTES_MAX;

  private final Disk disk;
  private final Path blocks;
  private final Ulid ulid;
  private final Path directory;
  private final SegmentWriter segments;
  private final IndexWriter index;
  private long floatCount;
  private long histogramCount;
  private long seriesCount;
  private long chunkCount;
  private long minMs = Long.MAX_VALUE;
  private long maxMs = Long.MIN_VALUE;
  private boolean ended;

  /** Set during a call, and stays set if the call fails. */
  private boolean broken;

  /** {@code blocks} must not contain a block with this ULID yet. */
  public BlockWriter(Disk disk, Path blocks, Ulid ulid) throws IOException {
    this(disk, blocks, ulid, BlockEncoding.PROMETHEUS, SEGMENT_BYTES_MAX);
  }

  /**
   * Takes only chunks that the encoding allows. Only a single chunk may exceed the limit of a
   * segment.
   */
  public BlockWriter(
      Disk disk, Path blocks, Ulid ulid, BlockEncoding encoding, long segmentBytesMax)
      throws IOException {
    if (segmentBytesMax < 1 || segmentBytesMax > SEGMENT_BYTES_MAX) {
      throw new IllegalArgumentException(
          "invalid segment size of "
              + segmentBytesMax
              + " bytes, expected 1 to "
              + SEGMENT_BYTES_MAX);
    }
    if (Files.exists(blocks.resolve(ulid.toString()))) {
      throw new FileAlreadyExistsException(blocks.resolve(ulid.toString()).toString());
    }
    this.disk = disk;
    this.blocks = blocks;
    this.ulid = ulid;
    this.directory = blocks.resolve(ulid + BlockDirectory.CREATION);
    this.segments =
        new SegmentWriter(disk, directory.resolve(Block.CHUNKS), encoding, segmentBytesMax);
    disk.delete(directory);
    disk.createDirectory(directory);
    try {
      disk.createDirectory(directory.resolve(Block.CHUNKS));
      this.index = new IndexWriter(disk, directory.resolve(Block.INDEX));
    } catch (Throwable e) {
      disk.delete(directory);
      throw e;
    }
  }

  /**
   * Call once, first, with all label names and values, perhaps more, sorted bytewise, each once.
   */
  public void symbols(Iterator<String> sorted) throws IOException {
    begin();
    index.symbols(sorted);
    broken = false;
  }

  /** As {@link #symbols(Iterator)}, but writes only those that these series use. */
  public void symbols(Iterator<String> sorted, Iterator<Labels> series) throws IOException {
    begin();
    index.symbols(sorted, series);
    broken = false;
  }

  /**
   * Adds the next series in label order; one without chunks is skipped. Chunks must be non-empty,
   * in time order and not overlapping.
   */
  public void series(Labels labels, List<Chunk> chunks) throws IOException {
    if (chunks.isEmpty()) {
      return;
    }
    begin();
    List<ChunkMeta> metas = new ArrayList<>(chunks.size());
    for (Chunk chunk : chunks) {
      int samples = chunk.sampleCount();
      if (samples == 0) {
        throw new IllegalArgumentException("series " + labels + ": a chunk without samples");
      }
      metas.add(new ChunkMeta(chunk.minMs(), chunk.maxMs(), segments.write(chunk)));
      if (chunk.encoding().kind() == SampleKind.FLOAT) {
        floatCount += samples;
      } else {
        histogramCount += samples;
      }
    }
    index.series(labels, metas);
    seriesCount++;
    chunkCount += chunks.size();
    minMs = Math.min(minMs, metas.getFirst().minMs());
    maxMs = Math.max(maxMs, metas.getLast().maxMs());
    broken = false;
  }

  private void begin() {
    if (ended || broken) {
      throw new IllegalStateException(
          "block " + ulid + (ended ? " was finished or closed" : ": an earlier write failed"));
    }
    broken = true;
  }

  /** Publishes the block for [startMs, endMs). Without series it only returns a deletable meta. */
  public BlockMeta finish(long startMs, long endMs, Compaction compaction) throws IOException {
    begin();
    Stats stats =
        new Stats(
            floatCount + histogramCount, floatCount, histogramCount, seriesCount, chunkCount, 0);
    if (seriesCount == 0) {
      return new BlockMeta(ulid, startMs, endMs, stats, compaction.asDeletable());
    }
    if (minMs < startMs || maxMs >= endMs) {
      Interval samples = new Interval(minMs, maxMs);
      throw new IllegalArgumentException(
          "block "
              + ulid
              + " of ["
              + startMs
              + ", "
              + endMs
              + ") has samples outside that range, in "
              + samples);
    }
    BlockMeta meta = new BlockMeta(ulid, startMs, endMs, stats, compaction);
    segments.finishSegment();
    index.finish();
    TombstoneFile.writeEmpty(disk, directory.resolve(Block.TOMBSTONES));
    disk.write(directory.resolve(Block.META), meta.toJson());
    release();
    disk.forceDirectory(directory.resolve(Block.CHUNKS));
    disk.forceDirectory(directory);
    disk.rename(directory, blocks.resolve(ulid.toString()));
    disk.forceDirectory(blocks);
    return meta;
  }

  private void release() throws IOException {
    ended = true;
    try (segments;
        index) {
      // Closes both, even if one fails.
    }
  }

  /** Closes the files and deletes the block unless it was published. */
  @Override
  public void close() throws IOException {
    try {
      if (!ended) {
        release();
      }
    } finally {
      disk.delete(directory);
    }
  }
}
