package io.rafttsdb.storage.head;

import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.head.HeadChunk.ChunkFacts;
import io.rafttsdb.storage.head.chunkfile.HeadChunkPlace;
import io.rafttsdb.storage.model.Uvarint;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of a full chunk on disk. Immutable.
 *
 * <p>Instances are transient. All flushed chunks of a series are packed into one array, held by the
 * following {@link MemoryChunk}. Entries are newest first, about {@link #KNOWN_BYTES} each:
 *
 * <pre>
 *   time between its last sample and the next chunk's first, ms   uvarint
 *   time between its first sample and its last, ms                uvarint
 *   count of samples                                              uvarint
 *   length, bytes, shifted by two; low bits: encoding             uvarint
 *   file number, offset in the file                               2 uvarints
 *   checksum                                                      4 bytes
 * </pre>
 */
final class DiskChunk extends HeadChunk {

  /** Approximate size of a typical packed entry. */
  static final int KNOWN_BYTES = 18;

  private static final int ENCODING_BITS = 2;
  private static final int ENTRY_BYTES_MAX = 6 * Uvarint.BYTES_MAX + Integer.BYTES;
  private static final byte[] NONE = {};

  final long place;

  private final long maxMs;
  private final ChunkFacts facts;

  /** The previous chunk until both are {@link #packed}; null afterwards, or if there is none. */
  private final @Nullable DiskChunk linked;

  /** A packed array, whose entries from {@code olderStart} on describe the earlier chunks. */
  private final byte[] packed;

  private final int olderStart;

  private DiskChunk(
      Encoding encoding,
      long samplesBefore,
      long minMs,
      long maxMs,
      long place,
      ChunkFacts facts,
      @Nullable DiskChunk linked,
      byte[] packed,
      int olderStart) {
    super(encoding, samplesBefore, minMs);
    this.linked = linked;
    this.maxMs = maxMs;
    this.place = place;
    this.facts = facts;
    this.packed = packed;
    this.olderStart = olderStart;
  }

  /** Links to the previous chunk, so that a whole chain can be packed at once later. */
  DiskChunk(
      Encoding encoding,
      @Nullable DiskChunk previous,
      long samplesBefore,
      long minMs,
      long maxMs,
      long place,
      ChunkFacts facts) {
    this(encoding, samplesBefore, minMs, maxMs, place, facts, previous, NONE, 0);
  }

  /** Packs this chunk and all earlier ones for the next chunk, which starts at the given time. */
  byte[] packed(long nextMinMs) {
    int count = 1;
    DiskChunk oldest = this;
    for (DiskChunk each = linked; each != null; each = each.linked) {
      count++;
      oldest = each;
    }
    int olderBytes = oldest.packed.length - oldest.olderStart;
    ByteBuffer out = ByteBuffer.allocate(count * ENTRY_BYTES_MAX + olderBytes);
    long endMs = nextMinMs;
    for (DiskChunk each = this; each != null; each = each.linked) {
      each.putTo(out, endMs);
      endMs = each.minMs;
    }
    out.put(oldest.packed, oldest.olderStart, olderBytes);
    return Arrays.copyOf(out.array(), out.position());
  }

  private void putTo(ByteBuffer out, long nextMinMs) {
    Uvarint.put(out, nextMinMs - maxMs);
    Uvarint.put(out, maxMs - minMs);
    Uvarint.put(out, facts.sampleCount());
    Uvarint.put(out, (long) facts.lengthBytes() << ENCODING_BITS | encoding().code());
    Uvarint.put(out, HeadChunkPlace.file(place));
    Uvarint.put(out, HeadChunkPlace.offset(place));
    out.putInt(facts.checksum());
  }

  private byte[] older() {
    return linked == null
        ? Arrays.copyOfRange(packed, olderStart, packed.length)
        : linked.packed(minMs);
  }

  /** Unpacks the newest entry of the array that {@code next} holds. */
  static DiskChunk newest(byte[] packed, HeadChunk next) {
    return read(packed, 0, next);
  }

  private static DiskChunk read(byte[] packed, int start, HeadChunk next) {
    ByteBuffer in = ByteBuffer.wrap(packed, start, packed.length - start);
    long maxMs = next.minMs - Uvarint.take(in);
    long minMs = maxMs - Uvarint.take(in);
    int sampleCount = (int) Uvarint.take(in);
    long lengthAndEncoding = Uvarint.take(in);
    int file = (int) Uvarint.take(in);
    long offset = Uvarint.take(in);
    return new DiskChunk(
        Encoding.of((int) lengthAndEncoding & (1 << ENCODING_BITS) - 1),
        next.samplesBefore() - sampleCount,
        minMs,
        maxMs,
        HeadChunkPlace.of(file, offset),
        new ChunkFacts(sampleCount, (int) (lengthAndEncoding >>> ENCODING_BITS), in.getInt()),
        null,
        packed,
        in.position());
  }

  /**
   * Returns the packed array without {@code chunk} and all earlier ones; null if nothing is left.
   */
  static byte @Nullable [] without(HeadChunk chunk, byte[] packed, HeadChunk next) {
    int end = 0;
    DiskChunk each = newest(packed, next);
    while (each != null && each.minMs > chunk.minMs) {
      end = each.olderStart;
      each = each.previous();
    }
    return end == 0 ? null : Arrays.copyOf(packed, end);
  }

  @Override
  @Nullable DiskChunk previous() {
    if (linked != null) {
      return linked;
    }
    return olderStart == packed.length ? null : read(packed, olderStart, this);
  }

  /** Returns this chunk with older chunks put before its oldest. Used while reading an image. */
  DiskChunk withOldest(DiskChunk chunks) {
    DiskChunk oldest = this;
    for (DiskChunk each = previous(); each != null; each = each.previous()) {
      oldest = each;
    }
    byte[] newer = older();
    byte[] added = chunks.packed(oldest.minMs);
    byte[] all = Arrays.copyOf(newer, newer.length + added.length);
    System.arraycopy(added, 0, all, newer.length, added.length);
    return new DiskChunk(encoding(), samplesBefore(), minMs, maxMs, place, facts, null, all, 0);
  }

  @Override
  DiskChunk recounted(long more) {
    return new DiskChunk(
        encoding(), samplesBefore() + more, minMs, maxMs, place, facts, null, older(), 0);
  }

  @Override
  byte @Nullable [] bytes() {
    return null;
  }

  @Override
  boolean isClosed() {
    return true;
  }

  @Override
  long closedMaxMs() {
    return maxMs;
  }

  @Override
  int sampleCount() {
    return facts.sampleCount();
  }

  @Override
  int lengthBytes() {
    return facts.lengthBytes();
  }

  @Override
  ChunkFacts facts() {
    return facts;
  }
}
