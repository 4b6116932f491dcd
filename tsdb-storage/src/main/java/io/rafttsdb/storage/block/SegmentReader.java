package io.rafttsdb.storage.block;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.ChunkBuffer;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.chunk.DenseChunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.chunk.Xor2Reader;
import io.rafttsdb.storage.chunk.XorReader;
import io.rafttsdb.storage.chunk.XorWriter;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.FileBytes;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.index.SeriesCursor.ChunkMeta;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Uvarint;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/** Reads chunks from a block's segment files. Thread-safe while the files are open. */
final class SegmentReader {

  static final int MAGIC = 0x85bd40dd;

  /** The code of a record of timestamps, which dense chunks refer to. */
  static final int TIMES = 129;

  /** Magic, version, three zeros; the first chunk follows. */
  static final int HEADER_BYTES = 8;

  /** Longer chunks are rejected, so that a damaged length can't exhaust the memory. */
  static final int CHUNK_BYTES_MAX = 64 << 20;

  /** Size of the first read, which covers most chunks. */
  private static final int AHEAD_BYTES = 512;

  /** The same for a times record; regular timestamps take under 20 bytes. */
  private static final int TIMES_AHEAD_BYTES = 128;

  private final Path directory;
  private final List<? extends ReadableFile> segments;
  private final List<? extends ReadableFile> unbuffered;
  private final BlockEncoding encoding;

  SegmentReader(Path directory, List<? extends ReadableFile> segments) throws IOException {
    this(directory, segments, segments);
  }

  /** {@code unbuffered} are the same files, for headers and times records, read out of order. */
  SegmentReader(
      Path directory,
      List<? extends ReadableFile> segments,
      List<? extends ReadableFile> unbuffered)
      throws IOException {
    this.directory = directory;
    this.segments = List.copyOf(segments);
    this.unbuffered = List.copyOf(unbuffered);
    this.encoding =
        segments.isEmpty() ? BlockEncoding.PROMETHEUS : encodingOf(unbuffered.getFirst());
    for (ReadableFile segment : unbuffered) {
      new FileScanner(segment, 0, HEADER_BYTES)
          .header(MAGIC, versionOf(encoding), "a chunk segment");
    }
  }

  /** Prometheus refuses a segment of another version, but would skip unknown chunks in silence. */
  static int versionOf(BlockEncoding encoding) {
    return switch (encoding) {
      case PROMETHEUS -> 1;
      case DENSE -> 2;
    };
  }

  /** The encoding whose version is closest to the segment's. */
  private static BlockEncoding encodingOf(ReadableFile segment) throws IOException {
    int version = segment.read(Integer.BYTES, 1)[0] & 0xff;
    return version < versionOf(BlockEncoding.DENSE)
        ? BlockEncoding.PROMETHEUS
        : BlockEncoding.DENSE;
  }

  BlockEncoding encoding() {
    return encoding;
  }

  long sizeBytes() {
    return segments.stream().mapToLong(ReadableFile::sizeBytes).sum();
  }

  /** Length of a segment, counted from 0. */
  long sizeBytes(int segment) {
    return segments.get(segment).sizeBytes();
  }

  /**
   * A chunk and its place in its segment, including its times record if that is directly before it.
   */
  record Found(Chunk chunk, long start, long end) {}

  /** A record whose checksum is right, at [start, end) of a file. Its body wraps the array. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Stored(Path file, long start, long end, int code, byte[] array, ByteBuffer body) {

    CorruptFile corrupt(String expected, String found) {
      return new CorruptFile(file, start, expected, found);
    }
  }

  Found find(ChunkMeta meta) throws IOException {
    return found(read(segments, meta.ref(), AHEAD_BYTES, meta, new ChunkBuffer()), meta);
  }

  /** The samples of the chunk that {@link #find} returns. XOR chunks stay in the buffer. */
  SampleCursor samples(ChunkMeta meta, ChunkBuffer buffer) throws IOException {
    Stored stored = read(segments, meta.ref(), AHEAD_BYTES, meta, buffer);
    int start = stored.body.position();
    if (stored.code == Encoding.XOR.code()
        && Encoding.XOR.isAllowedIn(encoding)
        && stored.body.remaining() >= XorWriter.HEADER_BYTES
        && XorReader.countOf(stored.array, start) > 0) {
      return ChunkBuffer.xorSamples(stored.array, start, stored.body.limit());
    }
    return found(stored, meta).chunk.samples();
  }

  private Found found(Stored stored, ChunkMeta meta) throws IOException {
    Found found;
    try {
      found = stored.code == Encoding.DENSE.code() ? dense(stored, meta) : plain(stored, meta);
    } catch (CorruptChunk | IllegalArgumentException | BufferUnderflowException e) {
      throw stored.corrupt("a chunk", FailureText.of(e));
    }
    if (!found.chunk.encoding().isAllowedIn(encoding)) {
      throw stored.corrupt("a chunk of a " + encoding + " block", "encoding " + stored.code);
    }
    if (found.chunk.sampleCount() == 0) {
      throw stored.corrupt("a chunk with samples", "an empty chunk");
    }
    return found;
  }

  private static Found plain(Stored stored, ChunkMeta meta) {
    byte[] data = new byte[stored.body.remaining()];
    stored.body.get(data);
    Chunk chunk =
        stored.code == Xor2Reader.CODE
            ? new Chunk(Encoding.XOR, meta.minMs(), meta.maxMs(), Xor2Reader.toXor(data))
            : new Chunk(Encoding.of(stored.code), meta.minMs(), meta.maxMs(), data);
    return new Found(chunk, stored.start, stored.end);
  }

  private Found dense(Stored floats, ChunkMeta meta) throws IOException {
    long reference = Uvarint.take(floats.body);
    Stored times = read(unbuffered, reference, TIMES_AHEAD_BYTES, meta, new ChunkBuffer());
    long bytesBetween = meta.ref() - reference - (times.end - times.start);
    if (times.code != TIMES || bytesBetween < 0) {
      throw floats.corrupt("a reference to an earlier times record", "reference " + reference);
    }
    Chunk chunk = DenseChunk.of(meta.minMs(), meta.maxMs(), times.body, floats.body);
    return new Found(chunk, bytesBetween == 0 ? times.start : floats.start, floats.end);
  }

  private Stored read(
      List<? extends ReadableFile> files,
      long reference,
      int aheadBytes,
      ChunkMeta meta,
      ChunkBuffer buffer)
      throws IOException {
    long number = reference >>> 32;
    long offset = reference & 0xffffffffL;
    if (number >= files.size()) {
      throw new CorruptFile(
          directory,
          0,
          "segment " + (number + 1) + " for the chunk from " + meta.minMs(),
          files.size() + " segments");
    }
    ReadableFile file = files.get((int) number);
    if (offset < HEADER_BYTES || offset >= file.sizeBytes()) {
      throw new CorruptFile(
          file.path(),
          offset,
          "the chunk from " + meta.minMs(),
          "a file of " + file.sizeBytes() + " bytes");
    }
    int had = (int) Math.min(aheadBytes, file.sizeBytes() - offset);
    byte[] bytes = buffer.array(had);
    file.read(offset, bytes, 0, had);
    FileBytes in = new FileBytes(file.path(), offset, bytes, 0, had);
    int length = in.uvarint(CHUNK_BYTES_MAX, "a chunk");
    int start = in.position();
    int code = in.uint8();
    if (code >= Encoding.DENSE.code() && length > DenseChunk.RECORD_BYTES_MAX) {
      throw in.corrupt("a dense record", "a record of " + length + " bytes");
    }
    int size = start + 1 + length + Integer.BYTES;
    if (size > had) {
      file.checkRange(offset, size);
      byte[] first = bytes;
      bytes = buffer.array(size);
      if (bytes.length > first.length) { // another array
        System.arraycopy(first, 0, bytes, 0, had);
      }
      file.read(offset + had, bytes, had, size - had);
    }
    FileBytes.checkChecksum(file.path(), offset + start, bytes, start, 1 + length, "a chunk");
    return new Stored(
        file.path(), offset, offset + size, code, bytes, ByteBuffer.wrap(bytes, start + 1, length));
  }
}
