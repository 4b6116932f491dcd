package io.rafttsdb.storage.block;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.file.ChannelFile;
import io.rafttsdb.storage.file.ChannelFile.ReadAhead;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.index.IndexReader;
import io.rafttsdb.storage.index.SeriesCursor;
import io.rafttsdb.storage.index.SeriesCursor.ChunkMeta;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Sha256;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Fully verifies a block on disk. Reads by system calls, which report bad sectors, and at a bounded
 * rate. Throws on the first problem.
 *
 * <p>It checks all checksums, the index ({@link IndexReader#verify}), that chunks follow each other
 * in the segments with nothing but their times records between them, the order of samples, each
 * chunk's first and last timestamp, the time range and counts in meta.json, and the tombstones. It
 * ignores the tombstone count in meta.json, which nothing relies on.
 */
public final class BlockVerifier {

  private static final int WINDOW_BYTES = 256 << 10;

  private final Path directory;
  private final BlockMeta meta;
  private final List<ReadableFile> files;
  private final SegmentReader segments;
  private final long[] tombstoneIds;
  private final BitSet tombstonesSeen = new BitSet();
  private long floats;
  private long histograms;
  private long chunks;
  private int segment = -1;
  private long offset;

  private BlockVerifier(
      Path directory, BlockMeta meta, List<ReadableFile> files, Tombstones tombstones)
      throws IOException {
    this.directory = directory;
    this.meta = meta;
    this.files = files;
    this.segments =
        new SegmentReader(
            directory.resolve(Block.CHUNKS), files.stream().map(ReadAhead::new).toList(), files);
    this.tombstoneIds = tombstones.series().toArray();
  }

  /** Returns the block's meta. {@code beforeRead} gets the size of each read and may block. */
  public static BlockMeta verify(Path directory, LongConsumer beforeRead) throws IOException {
    List<ChannelFile> opened = new ArrayList<>();
    try {
      BlockMeta meta = Block.readMeta(directory);
      ChannelFile tombstones = ChannelFile.open(directory.resolve(Block.TOMBSTONES), beforeRead);
      opened.add(tombstones);
      ChannelFile index = ChannelFile.open(directory.resolve(Block.INDEX), beforeRead);
      opened.add(index);
      List<ReadableFile> segments = new ArrayList<>();
      for (Path path : Block.segmentFiles(directory)) {
        ChannelFile segment = ChannelFile.open(path, beforeRead);
        opened.add(segment);
        segments.add(segment);
      }
      new BlockVerifier(directory, meta, segments, Tombstones.read(tombstones)).verify(index);
      return meta;
    } finally {
      for (ChannelFile file : opened) {
        file.close();
      }
    }
  }

  /**
   * The checksum that replicas compare, computed without verifying the block: SHA-256 over
   * meta.json in its canonical form (the fields of {@link BlockMeta} as we write them, without the
   * count of tombstones), the index and the chunk segments, each with its name and length before
   * it. Tombstones are not part of it.
   */
  public static byte[] checksum(Path directory, LongConsumer beforeRead) throws IOException {
    MessageDigest digest = Sha256.newDigest();
    byte[] meta = Block.readMeta(directory).withTombstones(0).toJson();
    begin(digest, Block.META, meta.length);
    digest.update(meta);
    update(digest, Block.INDEX, directory.resolve(Block.INDEX), beforeRead);
    for (Path segment : Block.segmentFiles(directory)) {
      update(digest, Block.CHUNKS + "/" + segment.getFileName(), segment, beforeRead);
    }
    return digest.digest();
  }

  private static void begin(MessageDigest digest, String name, long sizeBytes) {
    digest.update(name.getBytes(UTF_8));
    digest.update(ByteBuffer.allocate(1 + Long.BYTES).put((byte) 0).putLong(sizeBytes).array());
  }

  private static void update(MessageDigest digest, String name, Path path, LongConsumer beforeRead)
      throws IOException {
    try (ChannelFile file = ChannelFile.open(path, beforeRead)) {
      begin(digest, name, file.sizeBytes());
      byte[] window = new byte[WINDOW_BYTES];
      for (long at = 0; at < file.sizeBytes(); at += WINDOW_BYTES) {
        int length = (int) Math.min(WINDOW_BYTES, file.sizeBytes() - at);
        file.read(at, window, 0, length);
        digest.update(window, 0, length);
      }
    }
  }

  private void verify(ReadableFile index) throws IOException {
    long series = IndexReader.open(index).verify(this::checkSeries);
    if (segment + 1 != files.size() || (segment >= 0 && offset != segments.sizeBytes(segment))) {
      throw new CorruptFile(
          directory.resolve(Block.CHUNKS),
          offset,
          "the end of " + files.size() + " segments after the last chunk",
          "more data after offset " + offset + " of segment " + (segment + 1));
    }
    int unseen = tombstonesSeen.nextClearBit(0);
    if (unseen < tombstoneIds.length) {
      throw new CorruptFile(
          directory.resolve(Block.TOMBSTONES),
          Tombstones.HEADER_BYTES,
          "series of this block",
          "series id " + tombstoneIds[unseen]);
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
    int tombstone = Arrays.binarySearch(tombstoneIds, cursor.id());
    if (tombstone >= 0) {
      tombstonesSeen.set(tombstone);
    }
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
      throw corrupt("samples", e.toString());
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
