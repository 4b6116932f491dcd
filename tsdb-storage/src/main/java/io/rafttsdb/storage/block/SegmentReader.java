package io.rafttsdb.storage.block;

import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.FileBytes;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.index.SeriesCursor.ChunkMeta;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** Reads chunks from a block's segment files. Thread-safe while the files are open. */
final class SegmentReader {

  static final int MAGIC = 0x85bd40dd;
  static final int VERSION = 1;

  /** Magic, version, three zeros; the first chunk follows. */
  static final int HEADER_BYTES = 8;

  /** Longer chunks are rejected, so that a damaged length can't exhaust the memory. */
  static final int CHUNK_BYTES_MAX = 64 << 20;

  /** Size of the first read, which covers most chunks. */
  private static final int AHEAD_BYTES = 512;

  private final Path directory;
  private final List<? extends ReadableFile> segments;

  SegmentReader(Path directory, List<? extends ReadableFile> segments) throws IOException {
    this.directory = directory;
    this.segments = List.copyOf(segments);
    for (ReadableFile segment : segments) {
      new FileScanner(segment, 0, HEADER_BYTES).header(MAGIC, VERSION, "a chunk segment");
    }
  }

  long sizeBytes() {
    return segments.stream().mapToLong(ReadableFile::sizeBytes).sum();
  }

  /** Length of a segment, counted from 0. */
  long sizeBytes(int segment) {
    return segments.get(segment).sizeBytes();
  }

  /** A chunk, and the file offset just past it. */
  record Found(Chunk chunk, long end) {}

  Found find(ChunkMeta meta) throws IOException {
    long number = meta.ref() >>> 32;
    long offset = meta.ref() & 0xffffffffL;
    if (number >= segments.size()) {
      throw new CorruptFile(
          directory, 0, "segment " + (number + 1) + " for " + meta, segments.size() + " segments");
    }
    ReadableFile file = segments.get((int) number);
    if (offset < HEADER_BYTES || offset >= file.sizeBytes()) {
      throw new CorruptFile(
          file.path(), offset, "a chunk for " + meta, "a file of " + file.sizeBytes() + " bytes");
    }
    byte[] bytes = file.read(offset, (int) Math.min(AHEAD_BYTES, file.sizeBytes() - offset));
    FileBytes in = new FileBytes(file.path(), offset, bytes, 0, bytes.length);
    int length = in.uvarint(CHUNK_BYTES_MAX, "a chunk");
    int start = in.position();
    int size = start + 1 + length + Integer.BYTES;
    if (size > bytes.length) {
      file.checkRange(offset, size);
      int had = bytes.length;
      bytes = Arrays.copyOf(bytes, size);
      file.read(offset + had, bytes, had, size - had);
    }
    FileBytes.checkChecksum(file.path(), offset + start, bytes, start, 1 + length, "a chunk");
    return new Found(chunk(file, offset, bytes, start, size, meta), offset + size);
  }

  private static Chunk chunk(
      ReadableFile file, long offset, byte[] bytes, int start, int size, ChunkMeta meta)
      throws CorruptFile {
    byte[] data = Arrays.copyOfRange(bytes, start + 1, size - Integer.BYTES);
    Chunk chunk;
    try {
      chunk = new Chunk(Encoding.of(bytes[start] & 0xff), meta.minMs(), meta.maxMs(), data);
    } catch (CorruptChunk | IllegalArgumentException e) {
      throw new CorruptFile(file.path(), offset, "a chunk", e.toString());
    }
    if (chunk.sampleCount() == 0) {
      throw new CorruptFile(file.path(), offset, "a chunk with samples", "an empty chunk");
    }
    return chunk;
  }
}
