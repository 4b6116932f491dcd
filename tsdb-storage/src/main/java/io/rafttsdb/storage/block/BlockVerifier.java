package io.rafttsdb.storage.block;

import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.MappedFile;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.file.Scratch;
import io.rafttsdb.storage.index.IndexVerifier;
import io.rafttsdb.storage.index.SeriesCursor;
import io.rafttsdb.storage.index.SeriesCursor.ChunkMeta;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Fully verifies a block on disk, in a fixed amount of heap. It reads along with one {@link
 * BlockPass}, and looks up what it needs out of turn in mappings, which take no descriptors. Throws
 * on the first problem.
 *
 * <p>It checks all checksums, the index ({@link IndexVerifier}), that chunks follow each other in
 * the segments with nothing but their times records between them, the order of samples, each
 * chunk's first and last timestamp, the time range and counts in meta.json, and the tombstones. It
 * ignores the tombstone count in meta.json, which nothing relies on.
 */
public final class BlockVerifier {

  private final Path directory;
  private final BlockMeta meta;
  private final List<ReadableFile> files;
  private final SegmentReader segments;
  private final TombstoneFile.Cursor tombstones;
  private long unseenTombstones;
  private long floats;
  private long histograms;
  private long chunks;
  private int segment = -1;
  private long offset;

  private BlockVerifier(
      Path directory,
      BlockMeta meta,
      BlockPass pass,
      List<ReadableFile> files,
      TombstoneFile tombstones)
      throws IOException {
    this.directory = directory;
    this.meta = meta;
    this.files = files;
    this.segments =
        new SegmentReader(
            directory.resolve(Block.CHUNKS), files.stream().map(pass::along).toList(), files);
    this.tombstones = tombstones.cursor();
    this.unseenTombstones = tombstones.seriesCount();
  }

  /** An intact block's meta and {@link BlockVerifier#checksum}. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Verified(BlockMeta meta, byte[] checksum) {}

  /** Returns the block's meta. {@code beforeRead} gets the size of each read and may block. */
  public static BlockMeta verify(Path directory, LongConsumer beforeRead) throws IOException {
    return verifyAndHash(directory, beforeRead).meta();
  }

  /** As {@link #verify}, with the checksum of the bytes that it read. */
  public static Verified verifyAndHash(Path directory, LongConsumer beforeRead) throws IOException {
    BlockMeta meta = Block.readMeta(directory);
    try (Scratch scratch = Scratch.ofSystem();
        Arena arena = Arena.ofConfined();
        BlockPass pass = new BlockPass(directory, meta, beforeRead)) {
      List<ReadableFile> files = new ArrayList<>();
      for (Path path : pass.paths()) {
        files.add(MappedFile.map(path, arena));
      }
      ReadableFile index = files.removeFirst();
      BlockVerifier verifier =
          new BlockVerifier(
              directory,
              meta,
              pass,
              files,
              TombstoneFile.open(directory.resolve(Block.TOMBSTONES), arena, scratch));
      verifier.checkEnd(IndexVerifier.verify(pass.along(index), index, verifier::checkSeries));
      return new Verified(meta, pass.finish());
    } catch (InternalError e) {
      throw MappedFile.unreadable(directory, e);
    }
  }

  /**
   * The checksum that replicas compare, computed without verifying the block: SHA-256 over
   * meta.json in its canonical form (the fields of {@link BlockMeta} as we write them, without the
   * count of tombstones), the index and the chunk segments, each with its name and length before
   * it. Tombstones are not part of it.
   */
  public static byte[] checksum(Path directory, LongConsumer beforeRead) throws IOException {
    try (BlockPass pass = new BlockPass(directory, Block.readMeta(directory), beforeRead)) {
      return pass.finish();
    }
  }

  private void checkEnd(long series) throws IOException {
    if (segment + 1 != files.size() || (segment >= 0 && offset != segments.sizeBytes(segment))) {
      throw new CorruptFile(
          directory.resolve(Block.CHUNKS),
          offset,
          "the end of " + files.size() + " segments after the last chunk",
          "more data after offset " + offset + " of segment " + (segment + 1));
    }
    if (unseenTombstones > 0) {
      throw new CorruptFile(
          directory.resolve(Block.TOMBSTONES),
          TombstoneFile.HEADER_BYTES,
          "series of this block",
          unseenTombstones + " other series");
    }
    checkCount("series", meta.stats().series(), series);
    checkCount("chunks", meta.stats().chunks(), chunks);
    checkCount("samples", meta.stats().samples(), floats + histograms);
    if (meta.stats().floatSamples() + meta.stats().histogramSamples() > 0) {
      checkCount("float samples", meta.stats().floatSamples(), floats);
      checkCount("histogram samples", meta.stats().histogramSamples(), histograms);
    }
  }

  private void checkCount(String what, long said, long counted) throws CorruptFile {
    if (said != counted) {
      throw new CorruptFile(
          directory.resolve(Block.META), 0, counted + " " + what, said + " " + what);
    }
  }

  private void checkSeries(SeriesCursor cursor) throws IOException {
    unseenTombstones -= tombstones.of(cursor.id()).isEmpty() ? 0 : 1;
    for (int i = 0; i < cursor.chunkCount(); i++) {
      ChunkMeta chunk = cursor.chunk(i);
      if (segment < 0
          || (chunk.ref() >>> 32 == segment + 1 && offset == segments.sizeBytes(segment))) {
        segment++;
        offset = SegmentReader.HEADER_BYTES;
      }
      SegmentReader.Found found = segments.find(chunk);
      if (chunk.ref() >>> 32 != segment || found.start() != offset) {
        throw new CorruptFile(
            directory.resolve(Block.INDEX),
            cursor.fileOffset(),
            "a chunk at offset " + offset + " of segment " + (segment + 1),
            chunk.toString());
      }
      checkSamples(found.chunk());
      offset = found.end();
      chunks++;
    }
  }

  private void checkSamples(Chunk chunk) throws CorruptFile {
    int count = 0;
    long lastMs = 0;
    try {
      for (SampleCursor samples = chunk.samples(); samples.next(); count++) {
        long nextMs = samples.timestampMs();
        if (count == 0 ? nextMs != chunk.minMs() : nextMs <= lastMs) {
          throw corrupt(
              count == 0 ? "a first sample at " + chunk.minMs() : "a sample after " + lastMs,
              "one at " + nextMs);
        }
        lastMs = nextMs;
      }
    } catch (CorruptChunk e) {
      throw corrupt("samples", FailureText.of(e));
    }
    if (count == 0 || lastMs != chunk.maxMs()) {
      throw corrupt("a last sample at " + chunk.maxMs(), count + " samples up to " + lastMs);
    }
    if (chunk.minMs() < meta.minMs() || chunk.maxMs() >= meta.endMs()) {
      throw corrupt(
          "samples in [" + meta.minMs() + ", " + meta.endMs() + ")",
          "some in [" + chunk.minMs() + ", " + chunk.maxMs() + "]");
    }
    if (chunk.encoding().kind() == SampleKind.FLOAT) {
      floats += count;
    } else {
      histograms += count;
    }
  }

  private CorruptFile corrupt(String expected, String found) {
    return new CorruptFile(files.get(segment).path(), offset, expected, found);
  }
}
