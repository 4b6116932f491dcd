package io.rafttsdb.storage.block;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.DenseChunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.model.Uvarint;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Appends chunks to a block's segment files. For one thread. */
final class SegmentWriter implements Closeable {

  /** Length, encoding and checksum of a record, at most. */
  private static final int FRAMING_BYTES_MAX = 5 + 1 + Integer.BYTES;

  private final Disk disk;
  private final Path directory;
  private final BlockEncoding encoding;
  private final long segmentBytesMax;
  private @Nullable SharedTimes sharedTimes;
  private @Nullable DiskOutput segment;
  private int segmentNumber = -1;

  SegmentWriter(Disk disk, Path directory, BlockEncoding encoding, long segmentBytesMax) {
    this.disk = disk;
    this.directory = directory;
    this.encoding = encoding;
    this.segmentBytesMax = segmentBytesMax;
  }

  /** Appends a chunk to the current segment, or to a new one, and returns its reference. */
  long write(Chunk chunk) throws IOException {
    byte[] data = chunk.data();
    if (data.length > SegmentReader.CHUNK_BYTES_MAX) {
      throw new IllegalArgumentException(
          "chunk of " + data.length + " bytes, expected at most " + SegmentReader.CHUNK_BYTES_MAX);
    }
    if (!chunk.encoding().isAllowedIn(encoding)) {
      throw new IllegalArgumentException(
          "a " + encoding + " block can't hold a chunk of encoding " + chunk.encoding());
    }
    if (chunk.encoding() == Encoding.DENSE) {
      return writeDense(data);
    }
    return put(
        segmentFor(data.length + FRAMING_BYTES_MAX),
        chunk.encoding().code(),
        ByteBuffer.wrap(data));
  }

  private long writeDense(byte[] data) throws IOException {
    if (sharedTimes == null) {
      sharedTimes = new SharedTimes();
    }
    DiskOutput out = segmentFor(data.length + 2 * FRAMING_BYTES_MAX);
    ByteBuffer times = DenseChunk.times(data);
    long timesReference = sharedTimes.putIfAbsent(times, nextReference(out));
    if (timesReference == nextReference(out)) {
      put(out, SegmentReader.TIMES, times);
    }
    ByteBuffer values = DenseChunk.values(data);
    ByteBuffer body = ByteBuffer.allocate(Uvarint.BYTES_MAX + values.remaining());
    Uvarint.put(body, timesReference);
    return put(out, Encoding.DENSE.code(), body.put(values).flip());
  }

  private long put(DiskOutput out, int code, ByteBuffer body) throws IOException {
    long reference = nextReference(out);
    out.putUvarint(body.remaining());
    out.startChecksum();
    out.putByte(code);
    out.putBytes(body.array(), body.arrayOffset() + body.position(), body.remaining());
    out.putChecksum();
    return reference;
  }

  private long nextReference(DiskOutput out) {
    return (long) segmentNumber << 32 | out.position();
  }

  private DiskOutput segmentFor(int sizeBytes) throws IOException {
    if (segment != null && segment.position() + sizeBytes <= segmentBytesMax) {
      return segment;
    }
    finishSegment();
    segmentNumber++;
    segment = new DiskOutput(disk.create(directory.resolve(Block.segment(segmentNumber))));
    segment.putInt(SegmentReader.MAGIC);
    segment.putInt(SegmentReader.versionOf(encoding) << 24);
    return segment;
  }

  /** Forces and closes the current segment; a further chunk would start a new one. */
  void finishSegment() throws IOException {
    if (segment != null) {
      segment.force();
      segment.close();
      segment = null;
    }
  }

  @Override
  public void close() throws IOException {
    try (DiskOutput _ = segment;
        SharedTimes _ = sharedTimes) {
      // Closes both, even if one fails.
    }
  }
}
