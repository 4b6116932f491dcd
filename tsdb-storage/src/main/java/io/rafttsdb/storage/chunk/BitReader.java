package io.rafttsdb.storage.chunk;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Reads what {@link BitWriter} wrote. The array may extend past the bits read, and may still be
 * written there. Reading past its end throws {@link CorruptChunk}. Not thread-safe.
 */
class BitReader {

  static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  final byte[] bytes;

  /** Where the chunk ends in the array, at the latest. */
  final int endBytes;

  /** Bits read so far, and all before them in the array. */
  int bit;

  BitReader(byte[] bytes, int headerBytes) {
    this(bytes, headerBytes, bytes.length);
  }

  BitReader(byte[] bytes, int headerBytes, int endBytes) {
    this.bytes = bytes;
    this.endBytes = endBytes;
    this.bit = headerBytes * Byte.SIZE;
  }

  final int bitLength() {
    return bit;
  }

  final long remaining() {
    return (long) endBytes * Byte.SIZE - bit;
  }

  /** The next bits, 1 to 64, as the lower bits of a long. */
  final long take(int bits) {
    int at = bit >>> 3;
    int used = bit & 7;
    skip(bits);
    long value = wordAt(at) << used >>> (64 - bits);
    int rest = used + bits - 64;
    return rest <= 0 ? value : value | (bytes[at + Long.BYTES] & 0xff) >>> (8 - rest);
  }

  final long takeUvarint() {
    long value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      long b = (bit & 7) == 0 && bit >>> 3 < endBytes ? takeWholeByte() : take(8);
      value |= (b & 0x7f) << shift;
      if (b < 0x80) {
        return value;
      }
    }
    throw corrupt("a varint longer than 10 bytes");
  }

  private int takeWholeByte() {
    bit += Byte.SIZE;
    return bytes[(bit >>> 3) - 1] & 0xff;
  }

  CorruptChunk corrupt(String found) {
    return new CorruptChunk("expected a sample at bit " + bit + ", found " + found);
  }

  long takeVarbitInt() {
    int bits = takeVarbitBits();
    if (bits == 0) {
      return 0;
    }
    return bits == Long.SIZE ? take(bits) : signed(take(bits), bits);
  }

  /** Sign-extends a field whose range reaches one further up than down ({@link BitWriter#fits}). */
  static long signed(long field, int bits) {
    long half = 1L << (bits - 1);
    return field > half ? field - (half << 1) : field;
  }

  long takeVarbitUint() {
    int bits = takeVarbitBits();
    return bits == 0 ? 0 : take(bits);
  }

  private int takeVarbitBits() {
    long ahead = peek();
    int ones = Math.min(Long.numberOfLeadingZeros(~ahead), BitWriter.VARBIT_ONES_MAX);
    skip(Math.min(ones + 1, BitWriter.VARBIT_ONES_MAX));
    return BitWriter.VARBIT_BITS[ones];
  }

  /** Returns the next bits, left-aligned: at least 57, or all that remain. */
  final long peek() {
    return wordAt(bit >>> 3) << (bit & 7);
  }

  final void skip(int bits) {
    if (bits > remaining()) {
      throw beyondEnd(bits);
    }
    bit += bits;
  }

  /** Checks that all samples were read and nothing follows them. */
  final void checkEnd(int read, int count) {
    int size = XorWriter.sizeBytes(bit);
    int unused = size * Byte.SIZE - bit;
    if (read == 0 || read < count || size != bytes.length) {
      throw new CorruptChunk(
          "corrupt chunk length: expected the end of "
              + read
              + " samples of "
              + count
              + " in byte "
              + size
              + ", found "
              + bytes.length);
    }
    if ((bytes[size - 1] & (1 << unused) - 1) != 0) {
      throw new CorruptChunk("expected zero padding after the last sample, found non-zero bits");
    }
  }

  CorruptChunk beyondEnd(int bits) {
    return new CorruptChunk("expected " + bits + " bits at bit " + bit + ", found " + remaining());
  }

  private long wordAt(int at) {
    if (at + Long.BYTES <= bytes.length) {
      return (long) LONG.get(bytes, at);
    }
    long word = 0;
    for (int i = at; i < bytes.length; i++) {
      word |= (bytes[i] & 0xffL) << (56 - 8 * (i - at));
    }
    return word;
  }
}
