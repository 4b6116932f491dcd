package io.rafttsdb.storage.chunk;

import static io.rafttsdb.storage.chunk.BitReader.LONG;

import java.util.Arrays;

/**
 * Writes chunks, one at a time, in Prometheus's XOR encoding (Gorilla, VLDB 2015, section 4.1, with
 * the widths of Prometheus tsdb/chunkenc/xor.go).
 *
 * <p>Other threads may read the array while it is written: written bits never change, and an
 * outgrown array is left intact. The sample count in the first two bytes stays 0 there; {@link
 * #toBytes} sets it in its copy.
 *
 * <p>Not thread-safe.
 */
public final class XorWriter {

  /** Bytes before the first sample: the count of samples, big endian. */
  public static final int HEADER_BYTES = 2;

  /** The most that one sample takes: 4 + 64 bits of time, 2 + 5 + 6 + 64 bits of value. */
  public static final int SAMPLE_BYTES_MAX = 19;

  private static final int CAPACITY_FIRST_BYTES = 64;

  /** Approximate size of the header and the first sample, which is not compressed. */
  private static final int SAMPLE_FIRST_BYTES = 16;

  /** Margin added to the estimated size of an array. */
  private static final int SPARE_BYTES = 16;

  private static final int ACCOUNTED_BYTES = 64;

  /** Bits are written eight bytes at a time, so the array reaches this far beyond a sample. */
  private static final int SLACK_BYTES = SAMPLE_BYTES_MAX + Long.BYTES + 1;

  /** Leading zeros while no window of significant bits is set. */
  static final byte NO_WINDOW = -1;

  private byte[] bytes = new byte[CAPACITY_FIRST_BYTES];
  private int bitLength = HEADER_BYTES * Byte.SIZE;

  // The smallest possible types, since every series has a writer.
  private char count;
  private byte leading = NO_WINDOW;
  private byte trailing;
  private long timestampMs;
  private long deltaMs;
  private long valueBits;

  public XorWriter() {}

  XorWriter(XorReader read, byte[] chunk) {
    bitLength = read.bitLength();
    count = (char) read.read();
    bytes = Arrays.copyOf(chunk, nextCapacity());
    bytes[0] = 0;
    bytes[1] = 0;
    leading = (byte) read.leading;
    trailing = (byte) read.trailing;
    timestampMs = read.timestampMs();
    deltaMs = read.deltaMs;
    valueBits = read.valueBits();
  }

  /** Starts an empty chunk in a new array, leaving the old array intact. */
  public void begin() {
    bytes = new byte[CAPACITY_FIRST_BYTES];
    bitLength = HEADER_BYTES * Byte.SIZE;
    count = 0;
    leading = NO_WINDOW;
    trailing = 0;
  }

  /** Appends a sample with any timestamp and bits. Order is not checked. */
  public void append(long nextTimestampMs, long nextValueBits) {
    if (count == 0) {
      putVarint((nextTimestampMs << 1) ^ (nextTimestampMs >> 63));
      put(nextValueBits, 64);
    } else {
      long nextDeltaMs = nextTimestampMs - timestampMs;

      if (count == 1) {
        putVarint(nextDeltaMs);
      } else if (nextDeltaMs == deltaMs) {
        bitLength++; // writes a 0: unwritten bits already are 0
      } else {
        putDeltaOfDelta(nextDeltaMs - deltaMs);
      }
      deltaMs = nextDeltaMs;
      putValue(nextValueBits ^ valueBits);
    }
    timestampMs = nextTimestampMs;
    valueBits = nextValueBits;
    count++;
    if (neededBytes() > bytes.length) {
      bytes = Arrays.copyOf(bytes, nextCapacity());
    }
  }

  /** Prefetches the bytes that {@link #append} will write to. */
  public int touch() {
    return bytes[bitLength >>> 3];
  }

  public int count() {
    return count;
  }

  public int bitLength() {
    return bitLength;
  }

  public int sizeBytes() {
    return sizeBytes(bitLength);
  }

  public static int sizeBytes(int bitLength) {
    return (bitLength + 7) >>> 3;
  }

  /** The live array, not a copy; replaced when it grows. */
  public byte[] array() {
    return bytes;
  }

  /** Timestamp of the newest sample. Like {@link #valueBits}, meaningless in an empty chunk. */
  public long timestampMs() {
    return timestampMs;
  }

  public long valueBits() {
    return valueBits;
  }

  /** The chunk as Prometheus stores it, a copy of exactly its size. */
  public byte[] toBytes() {
    return completed(bytes, bitLength, count);
  }

  /** Copies the first samples in the array of a writer of any encoding, as a complete chunk. */
  public static byte[] completed(byte[] array, int bitLength, int count) {
    byte[] exact = Arrays.copyOf(array, sizeBytes(bitLength));
    endAt(exact, bitLength, count);
    return exact;
  }

  /** Completes a copy of a writer's array: sets the sample count and clears the trailing bits. */
  public static void endAt(byte[] chunk, int bitLength, int count) {
    chunk[0] = (byte) (count >>> 8);
    chunk[1] = (byte) count;
    if ((bitLength & 7) != 0) {
      chunk[bitLength >>> 3] &= (byte) (0xff00 >>> (bitLength & 7));
    }
  }

  private int neededBytes() {
    return (bitLength >>> 3) + SLACK_BYTES;
  }

  /**
   * Estimates the capacity for four times as many similar samples, or for a full chunk. This keeps
   * arrays few, since each costs the garbage collector microseconds, and makes the last and
   * longest-lived one fit well.
   */
  private int nextCapacity() {
    int samples =
        count < ChunkCut.SAMPLES_TARGET
            ? Math.min(4 * count, ChunkCut.SAMPLES_TARGET)
            : count + count / 8;
    int more = Math.max(0, sizeBytes() - SAMPLE_FIRST_BYTES) * (samples - count) / count;
    int most = Math.max(neededBytes(), ChunkCut.SIZE_BYTES_MAX + SLACK_BYTES);
    return Math.min(neededBytes() + more + SPARE_BYTES, most);
  }

  /** Accounted memory. Unlike the array's length, it depends only on the chunk's contents. */
  public int accountedBytes() {
    return (neededBytes() + ACCOUNTED_BYTES - 1) & -ACCOUNTED_BYTES;
  }

  private void putVarint(long value) {
    while ((value & ~0x7fL) != 0) {
      put((value & 0x7f) | 0x80, 8);
      value >>>= 7;
    }
    put(value, 8);
  }

  private void putDeltaOfDelta(long dod) {
    if (BitWriter.fits(dod, 14)) {
      put(0b10L << 14 | (dod & 0x3fff), 16);
    } else if (BitWriter.fits(dod, 17)) {
      put(0b110L << 17 | (dod & 0x1ffff), 20);
    } else if (BitWriter.fits(dod, 20)) {
      put(0b1110L << 20 | (dod & 0xfffff), 24);
    } else {
      put(0b1111, 4);
      put(dod, 64);
    }
  }

  private void putValue(long xor) {
    if (xor == 0) {
      bitLength++;
      return;
    }
    int newLeading = Math.min(Long.numberOfLeadingZeros(xor), 31);
    int newTrailing = Long.numberOfTrailingZeros(xor);
    if (leading != NO_WINDOW && newLeading >= leading && newTrailing >= trailing) {
      put(0b10, 2, xor >>> trailing, 64 - leading - trailing);
    } else {
      leading = (byte) newLeading;
      trailing = (byte) newTrailing;
      int significant = 64 - newLeading - newTrailing;
      put(
          0b11L << 11 | (long) newLeading << 6 | (significant & 0x3f),
          13,
          xor >>> newTrailing,
          significant);
    }
  }

  /** Writes both fields at once if they fit: reading partly written bytes back stalls the CPU. */
  private void put(long header, int headerBits, long value, int bits) {
    if (headerBits + bits <= Long.SIZE) {
      put(header << bits | value, headerBits + bits);
    } else {
      put(header, headerBits);
      put(value, bits);
    }
  }

  /** Writes the low 1 to 64 bits of a value, whose other bits must be 0. */
  private void put(long value, int bits) {
    int at = bitLength >>> 3;
    int free = 64 - (bitLength & 7);
    long present = (long) LONG.get(bytes, at);
    if (bits <= free) {
      LONG.set(bytes, at, present | value << (free - bits));
    } else {
      int rest = bits - free;
      LONG.set(bytes, at, present | value >>> rest);
      bytes[at + Long.BYTES] = (byte) (value << (8 - rest));
    }
    bitLength += bits;
  }
}
