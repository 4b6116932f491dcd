package io.rafttsdb.storage.head;

import static java.lang.invoke.ConstantBootstraps.fieldVarHandle;
import static java.lang.invoke.MethodHandles.lookup;

import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.chunk.XorReader;
import io.rafttsdb.storage.head.HeadChunk.ChunkFacts;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A chunk in memory, open or closed. Owned by the apply thread, except for {@link #flushed}. A
 * reader's array holds every sample published before it got the chunk, even if the array has been
 * replaced since.
 */
final class MemoryChunk extends HeadChunk {

  private static final VarHandle BYTES =
      fieldVarHandle(lookup(), "bytes", VarHandle.class, MemoryChunk.class, byte[].class);
  private static final VarHandle LINK =
      fieldVarHandle(lookup(), "link", VarHandle.class, MemoryChunk.class, Object.class);

  /**
   * The previous chunk in memory, the {@link DiskChunk#packed} array of earlier chunks on disk, or
   * null.
   */
  @SuppressWarnings("UnusedVariable") // read through LINK
  private @Nullable Object link;

  @SuppressWarnings("UnusedVariable") // read through BYTES
  private byte[] bytes;

  /** Last minus first timestamp once closed, unsigned; fits since it is within one block range. */
  private int spanMs;

  MemoryChunk(
      Encoding encoding,
      @Nullable HeadChunk previous,
      long samplesBefore,
      long minMs,
      byte[] bytes) {
    super(encoding, samplesBefore, minMs);
    this.link = linkTo(previous);
    this.bytes = bytes;
  }

  private @Nullable Object linkTo(@Nullable HeadChunk chunk) {
    return chunk instanceof DiskChunk onDisk ? onDisk.packed(minMs) : chunk;
  }

  /** Switches to an array that starts with the same samples. Apply thread only. */
  void moveTo(byte[] array) {
    BYTES.setRelease(this, array);
  }

  /** Ends the chunk; the series publishes the next one afterwards. Apply thread only. */
  void close(byte[] exact, long maxMs) {
    spanMs = (int) (maxMs - minMs);
    if (closedMaxMs() != maxMs) {
      throw new IllegalArgumentException(
          "invalid chunk time range from "
              + minMs
              + " to "
              + maxMs
              + ", expected a block range at most");
    }
    moveTo(exact);
  }

  @Override
  @Nullable HeadChunk previous() {
    Object before = LINK.getAcquire(this);
    return before instanceof byte[] packed ? DiskChunk.newest(packed, this) : (HeadChunk) before;
  }

  /** Prepends a chunk while an image is read. Any existing predecessors must be on disk. */
  void putBefore(HeadChunk chunk) {
    HeadChunk previous = previous();
    LINK.setRelease(
        this,
        linkTo(previous == null ? chunk : ((DiskChunk) previous).withOldest((DiskChunk) chunk)));
  }

  /** Unlinks the given earlier chunk, and with it all before it. Apply thread only. */
  void unlink(HeadChunk chunk) {
    Object present;
    Object kept;
    do {
      present = LINK.getAcquire(this);
      kept = present instanceof byte[] packed ? DiskChunk.without(chunk, packed, this) : null;
    } while (!LINK.compareAndSet(this, present, kept));
  }

  /** The closed chunks right before this one that are in memory, oldest first. */
  List<MemoryChunk> closedBefore() {
    List<MemoryChunk> closed = new ArrayList<>();
    Object before = LINK.getAcquire(this);
    while (before instanceof MemoryChunk chunk) {
      closed.add(chunk);
      before = LINK.getAcquire(chunk);
    }
    return closed.reversed();
  }

  /** Replaces the link to the flushed chunks, which frees their bytes. Flush thread only. */
  void flushed(MemoryChunk before, DiskChunk onDisk) {
    // If the apply thread has unlinked the chunk meanwhile, it is no longer needed.
    boolean _ = LINK.compareAndSet(this, before, onDisk.packed(minMs));
  }

  @Override
  byte[] bytes() {
    return (byte[]) BYTES.getAcquire(this);
  }

  @Override
  boolean isClosed() {
    return XorReader.countOf(bytes()) > 0;
  }

  @Override
  long closedMaxMs() {
    return minMs + Integer.toUnsignedLong(spanMs);
  }

  @Override
  int sampleCount() {
    return XorReader.countOf(bytes());
  }

  @Override
  int lengthBytes() {
    return bytes().length;
  }

  @Override
  ChunkFacts facts() {
    return ChunkFacts.of(bytes());
  }

  @Override
  MemoryChunk recounted(long more) {
    List<MemoryChunk> closed = closedBefore();
    closed.add(this);
    HeadChunk onDisk = closed.getFirst().previous();
    HeadChunk previous = onDisk == null ? null : onDisk.recounted(more);
    for (MemoryChunk each : closed) {
      previous = each.recounted(previous, more);
    }
    return (MemoryChunk) Objects.requireNonNull(previous);
  }

  private MemoryChunk recounted(@Nullable HeadChunk previous, long more) {
    MemoryChunk chunk =
        new MemoryChunk(encoding(), previous, samplesBefore() + more, minMs, bytes());
    chunk.spanMs = spanMs;
    return chunk;
  }
}
