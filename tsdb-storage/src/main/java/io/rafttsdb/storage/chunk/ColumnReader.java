package io.rafttsdb.storage.chunk;

import io.rafttsdb.storage.model.Uvarint;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Decodes a column of integers (docs/format/dense.md) frame by frame. Throws {@link CorruptChunk}
 * on invalid bytes. Not thread-safe.
 */
final class ColumnReader {

  /** Numbers in a frame; only a column's last frame has fewer. */
  static final int FRAME = 64;

  /** Added to a frame's width if some of its numbers have more bits. */
  static final int PATCHED = 128;

  /** The widest number that one 8-byte load reads at any bit offset. Wider ones take 64 bits. */
  static final int PACKED_WIDTH_MAX = 56;

  static final int ORDER_MAX = 2;

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private final byte[] bytes;
  private final int end;
  private final int order;
  private final long base;
  private final long unit;
  private int at;
  private long value;
  private long step;

  /** Reads bytes[start, end). At least 8 more bytes must follow, since loads reach past the end. */
  ColumnReader(byte[] bytes, int start, int end) {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
    order = uint8();
    if (order > ORDER_MAX) {
      throw new CorruptChunk("invalid order " + order + " of a dense column");
    }
    base = unzigzag(uvarint());
    unit = uvarint();
    value = order >= 1 ? unzigzag(uvarint()) : 0;
    step = order == 2 ? unzigzag(uvarint()) : 0;
  }

  /** Decodes the next frame, of {@code count} numbers, into an array of {@link #FRAME}. */
  void read(long[] to, int count) {
    if (unit == 0 && order < 2) {
      fillEvenly(to);
      return;
    }
    if (unit != 0) { // otherwise, whatever the array holds is multiplied away
      unpack(to, count);
    }
    switch (order) {
      case 0 -> scale(to);
      case 1 -> sum(to);
      default -> sumTwice(to);
    }
  }

  /** Steps over a frame that is not the last, and overwrites the array. */
  void skip(long[] scratch) {
    if (unit == 0 && order < 2) {
      value += base * order * FRAME;
    } else if (order == 1) {
      unpack(scratch, FRAME);
      long total = 0;
      for (int i = 0; i < FRAME; i++) {
        total += unzigzag(scratch[i]);
      }
      value += FRAME * base + unit * total;
    } else {
      read(scratch, FRAME);
    }
  }

  /**
   * Skips a frame that is not the last if it ends below a limit; else reads it and returns false.
   */
  boolean skipIfBelow(long limit, long[] to) {
    if (unit == 0 && order == 1 && value + FRAME * base < limit) {
      skip(to);
      return true;
    }
    read(to, FRAME);
    return to[FRAME - 1] < limit;
  }

  // These loops run over the whole array even for a short last frame, since the compiler makes
  // faster code for a constant count.

  private void fillEvenly(long[] to) {
    long rise = order * base;
    long last = order == 0 ? base : value;
    for (int i = 0; i < FRAME; i++) {
      last += rise;
      to[i] = last;
    }
    value = last;
  }

  private void scale(long[] to) {
    for (int i = 0; i < FRAME; i++) {
      to[i] = base + unit * unzigzag(to[i]);
    }
  }

  private void sum(long[] to) {
    long last = value;
    for (int i = 0; i < FRAME; i++) {
      last += base + unit * unzigzag(to[i]);
      to[i] = last;
    }
    value = last;
  }

  private void sumTwice(long[] to) {
    long last = value;
    long difference = step;
    for (int i = 0; i < FRAME; i++) {
      difference += base + unit * unzigzag(to[i]);
      last += difference;
      to[i] = last;
    }
    value = last;
    step = difference;
  }

  /** Call after the last frame. */
  void checkEnded() {
    if (at != end) {
      throw new CorruptChunk((end - at) + " extra bytes after a dense column");
    }
  }

  private void unpack(long[] to, int count) {
    int header = uint8();
    int width = checkedWidth(header & ~PATCHED);
    int bit = take(count * width);
    long mask = maskOf(width);
    if (width == 0) {
      Arrays.fill(to, 0);
    } else if (4 * width <= PACKED_WIDTH_MAX && count == FRAME) {
      for (int i = 0; i < FRAME; i += 4, bit += 4 * width) {
        long four = bitsAt(bit);
        to[i] = four & mask;
        four >>>= width;
        to[i + 1] = four & mask;
        four >>>= width;
        to[i + 2] = four & mask;
        to[i + 3] = (four >>> width) & mask;
      }
    } else {
      for (int i = 0; i < count; i++, bit += width) {
        to[i] = bitsAt(bit) & mask;
      }
    }
    if (header >= PATCHED) {
      patch(to, count, width);
    }
  }

  private void patch(long[] to, int count, int lowWidth) {
    int width = checkedWidth(uint8());
    long marked = bitsAt(take(count)) & maskOf(count);
    int bit = take(Long.bitCount(marked) * width);
    long mask = maskOf(width);
    for (; marked != 0; marked &= marked - 1, bit += width) {
      to[Long.numberOfTrailingZeros(marked)] |= (bitsAt(bit) & mask) << lowWidth;
    }
  }

  private long bitsAt(int bit) {
    return (long) LONG.get(bytes, bit >>> 3) >>> (bit & 7);
  }

  /** Steps over this many bits and their padding, and returns the position of the first bit. */
  private int take(int bits) {
    int start = at;
    at += (bits + 7) >>> 3;
    if (at > end) {
      throw new CorruptChunk("a dense column is truncated");
    }
    return start * Byte.SIZE;
  }

  private int uint8() {
    return bytes[take(Byte.SIZE) >>> 3] & 0xff;
  }

  private long uvarint() {
    long result = 0;
    for (int i = 0; i < Uvarint.BYTES_MAX; i++) {
      int next = uint8();
      result |= (next & 0x7fL) << (7 * i);
      if (next < 0x80) {
        return result;
      }
    }
    throw new CorruptChunk("a number in a dense column exceeds 64 bits");
  }

  private static int checkedWidth(int width) {
    if (width > PACKED_WIDTH_MAX && width != Long.SIZE) {
      throw new CorruptChunk("invalid bit width " + width + " in a dense column");
    }
    return width;
  }

  static long maskOf(int width) {
    return width == Long.SIZE ? -1 : (1L << width) - 1;
  }

  private static long unzigzag(long number) {
    return (number >>> 1) ^ -(number & 1);
  }
}
