package io.rafttsdb.storage.head;

import io.rafttsdb.storage.chunk.ChunkBuffer;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.head.HeadChunk.ChunkFacts;
import io.rafttsdb.storage.head.chunkfile.ExpectedRecord;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFiles.HeadChunkLease;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFiles.HeadChunkLease.FlushedChunk;
import io.rafttsdb.storage.model.SampleCursor;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a Head's chunks readable, in memory or on disk. Acquire it before capturing a state: all
 * chunks of that and later states stay readable until it is closed, whatever is flushed or deleted
 * meanwhile. Thread-safe; close is idempotent.
 */
public final class ChunkLease implements AutoCloseable {

  /** The lease of a Head that has nothing on disk. */
  static final ChunkLease MEMORY = new ChunkLease(null);

  private final @Nullable HeadChunkLease files;

  ChunkLease(@Nullable HeadChunkLease files) {
    this.files = files;
  }

  /** Returns a chunk's bytes; for an open chunk, the array that is still being written. */
  byte[] bytes(long ref, HeadChunk chunk) throws IOException {
    return switch (chunk) {
      case MemoryChunk inMemory -> inMemory.bytes();
      case DiskChunk onDisk -> read(ref, onDisk);
    };
  }

  /**
   * Reads an XOR chunk with one copy, and makes the checks of {@link #bytes}. Returns null for any
   * other chunk, or where {@link #bytes} would have to make a system call or to report damage.
   */
  @Nullable SampleCursor xorSamples(long ref, DiskChunk chunk, ChunkBuffer buffer)
      throws IOException {
    if (files == null || chunk.encoding() != Encoding.XOR) {
      return null;
    }
    ExpectedRecord expected =
        new ExpectedRecord(
            ref, chunk.minMs, chunk.closedMaxMs(), Encoding.XOR, chunk.lengthBytes());
    byte[] bytes = buffer.array(expected.sizeBytes());
    int start = expected.dataStart();
    return files.copyIfMapped(chunk.place, expected, bytes)
            && ChunkFacts.of(bytes, start, chunk.lengthBytes()).equals(chunk.facts())
        ? ChunkBuffer.xorSamples(bytes, start, start + chunk.lengthBytes())
        : null;
  }

  private byte[] read(long ref, DiskChunk chunk) throws IOException {
    if (files == null) {
      throw new IllegalStateException(
          "a chunk of series " + ref + " is on disk, but no head chunk files are open");
    }
    FlushedChunk found = files.read(chunk.place);
    byte[] data = found.chunk().data();
    if (found.seriesRef() != ref
        || found.chunk().encoding() != chunk.encoding()
        || found.chunk().minMs() != chunk.minMs
        || found.chunk().maxMs() != chunk.closedMaxMs()
        || !ChunkFacts.of(data).equals(chunk.facts())) {
      throw files.corrupt(
          chunk.place,
          "a chunk of series " + ref + " from " + chunk.minMs + " to " + chunk.closedMaxMs(),
          "one of series "
              + found.seriesRef()
              + " from "
              + found.chunk().minMs()
              + " to "
              + found.chunk().maxMs());
    }
    return data;
  }

  @Override
  public void close() {
    if (files != null) {
      files.close();
    }
  }
}
