package io.rafttsdb.storage.chunk;

import io.rafttsdb.storage.model.Samples;

/**
 * Reads the XOR2 chunks that Prometheus can write since 3.11 (its tsdb/docs/format/chunks.md).
 * Their start times are skipped.
 */
public final class Xor2Reader extends BitReader {

  public static final int CODE = 4;

  private static final int HEADER_BYTES = 3;

  private long deltaMs;

  /** The last value that was no stale marker; the next is stored as a change of it. */
  private long baseBits;

  private int significant;
  private int trailing;

  private Xor2Reader(byte[] bytes) {
    super(bytes, HEADER_BYTES);
  }

  /** The same samples in XOR, so that nothing else needs to know this encoding. */
  public static byte[] toXor(byte[] chunk) {
    if (chunk.length < HEADER_BYTES) {
      throw new CorruptChunk(
          "expected the header of an XOR2 chunk, found " + chunk.length + " bytes");
    }
    return new Xor2Reader(chunk).convert();
  }

  private byte[] convert() {
    boolean hasFirstStart = bytes[2] < 0;
    int startsFrom = bytes[2] & 0x7f;
    long zigzag = takeUvarint();
    long timestampMs = (zigzag >>> 1) ^ -(zigzag & 1);
    long firstBits = take(Long.SIZE);
    baseBits = firstBits == Samples.STALE ? 0 : firstBits;
    if (hasFirstStart) {
      long _ = takeUvarint();
    }
    XorWriter xor = new XorWriter();
    xor.begin();
    xor.append(timestampMs, firstBits);
    for (int sample = 1; sample < XorReader.countOf(bytes); sample++) {
      long valueBits = sample == 1 ? valueAfter(takeUvarint()) : next();
      if (timestampMs + deltaMs <= timestampMs) {
        throw new CorruptChunk("expected a sample after " + timestampMs + ", found an earlier one");
      }
      timestampMs += deltaMs;
      xor.append(timestampMs, valueBits);
      if (startsFrom > 0 && sample >= startsFrom) {
        long _ = takeVarbitInt();
      }
    }
    return xor.toBytes();
  }

  /** One prefix says what has changed of both the interval and the value. */
  private long next() {
    return switch (ones(5)) {
      case 0 -> baseBits;
      case 1 -> take(1) == 0 ? changedValue() : changedValueInNewWindow();
      case 2 -> valueAfter(twosComplement(13));
      case 3 -> valueAfter(twosComplement(20));
      case 4 -> valueAfter(take(Long.SIZE));
      default -> Samples.STALE;
    };
  }

  private long valueAfter(long deltaOfDeltaMs) {
    deltaMs += deltaOfDeltaMs;
    return switch (ones(3)) {
      case 0 -> baseBits;
      case 1 -> changedValue();
      case 2 -> changedValueInNewWindow();
      default -> Samples.STALE;
    };
  }

  private long changedValueInNewWindow() {
    int leading = (int) take(5);
    int length = (int) take(6);
    significant = length == 0 ? Long.SIZE : length;
    trailing = Long.SIZE - leading - significant;
    return changedValue();
  }

  private long changedValue() {
    if (significant == 0) {
      significant = Long.SIZE; // a writer that reopened the chunk before any value changed
    }
    if (trailing < 0) {
      throw new CorruptChunk("expected a value of 64 bits at bit " + bit + ", found a longer one");
    }
    baseBits ^= take(significant) << trailing;
    return baseBits;
  }

  private int ones(int max) {
    int ones = Math.min(Long.numberOfLeadingZeros(~peek()), max);
    skip(Math.min(ones + 1, max));
    return ones;
  }

  private long twosComplement(int bits) {
    return take(bits) << -bits >> -bits;
  }
}
