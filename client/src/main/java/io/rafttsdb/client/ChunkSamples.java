package io.rafttsdb.client;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Locale;

/** Iterates over the samples of one chunk in time order. For one thread. */
sealed interface ChunkSamples permits ChunkSamples.Floats, HistogramChunk {

  /** Encodings as remote read numbers them. */
  int XOR = 1;

  int HISTOGRAM = 2;
  int FLOAT_HISTOGRAM = 3;

  static ChunkSamples of(int encoding, ChunkBits in) throws IOException {
    return switch (encoding) {
      case XOR -> new Floats(in);
      case HISTOGRAM -> HistogramChunk.ofIntegers(in);
      case FLOAT_HISTOGRAM -> HistogramChunk.ofFloats(in);
      default ->
          throw new IOException(
              String.format(
                  Locale.ROOT,
                  "unsupported chunk encoding %s, expected 1 (floats), 2 or 3 (histograms):"
                      + " use a newer"
                      + " client",
                  encoding));
    };
  }

  /** False after the last sample. */
  boolean next() throws IOException;

  long timestampMs();

  /** Walks a chunk of floats in Prometheus's XOR encoding. For one thread. */
  final class Floats implements ChunkSamples {

    /** Bit width of a timestamp's delta of delta, by the number of ones in its prefix. */
    private static final int[] CHANGE_WIDTHS = {0, 14, 17, 20, 64};

    private static final int CHANGE_ONES_MAX = 4;

    private final ChunkBits in;
    private final int count;
    private final ChunkBits.XorValue value = new ChunkBits.XorValue();
    private int read;
    private long timestampMs;
    private long distanceMs;

    Floats(ChunkBits in) throws IOException {
      this.in = in;
      this.count = (int) in.take(Short.SIZE);
    }

    @Override
    public boolean next() throws IOException {
      if (read == count) {
        return false;
      }
      if (read == 0) {
        long zigzag = in.takeUvarint();
        timestampMs = (zigzag >>> 1) ^ -(zigzag & 1);
        value.readFirst(in);
      } else {
        distanceMs = read == 1 ? in.takeUvarint() : distanceMs + change();
        timestampMs += distanceMs;
        value.readNext(in);
      }
      read++;
      return true;
    }

    private long change() throws IOException {
      long ahead = in.peek();
      if (ahead >= 0) {
        in.skip(1);
        return 0;
      }
      int ones = Math.min(Long.numberOfLeadingZeros(~ahead), CHANGE_ONES_MAX);
      in.skip(Math.min(ones + 1, CHANGE_ONES_MAX));
      return in.takeSigned(CHANGE_WIDTHS[ones]);
    }

    @Override
    public long timestampMs() {
      return timestampMs;
    }

    long valueBits() {
      return value.bits();
    }
  }

  /**
   * Reads the bits of a chunk, most significant first, as Prometheus's encodings require. Reading
   * past the chunk's end is an error. For one thread.
   */
  final class ChunkBits {

    private static final VarHandle LONG =
        MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    /** Bit width of a varbit number, by the number of ones in its prefix. */
    private static final int[] VARBIT_WIDTHS = {0, 3, 6, 9, 12, 18, 25, 56, 64};

    private static final int VARBIT_ONES_MAX = 8;

    private final byte[] bytes;
    private final long endBit;
    private long bit;

    ChunkBits(byte[] bytes, int offset, int length) {
      this.bytes = bytes;
      this.bit = (long) offset * Byte.SIZE;
      this.endBit = bit + (long) length * Byte.SIZE;
    }

    long remaining() {
      return endBit - bit;
    }

    /** At least the next 57 bits, left-aligned; zeros past the end of the array. */
    long peek() {
      return wordAt((int) (bit >>> 3)) << (bit & 7);
    }

    void skip(int count) throws IOException {
      if (count > endBit - bit) {
        throw new IOException(
            "corrupt chunk: expected " + count + " more bits, found " + (endBit - bit));
      }
      bit += count;
    }

    /** The next 1 to 64 bits, as the lower bits of a long. */
    long take(int count) throws IOException {
      int at = (int) (bit >>> 3);
      int used = (int) (bit & 7);
      skip(count);
      long value = wordAt(at) << used >>> (Long.SIZE - count);
      int rest = used + count - Long.SIZE;
      return rest <= 0 ? value : value | (bytes[at + Long.BYTES] & 0xff) >>> (Byte.SIZE - rest);
    }

    /** A signed number of this many bits, in the range (-2^(count-1), 2^(count-1)]. */
    long takeSigned(int count) throws IOException {
      long field = take(count);
      long half = 1L << (count - 1);
      return count < Long.SIZE && field > half ? field - (half << 1) : field;
    }

    /** Unsigned LEB128, not necessarily byte-aligned. */
    long takeUvarint() throws IOException {
      long value = 0;
      for (int shift = 0; shift < Long.SIZE; shift += 7) {
        long next = take(Byte.SIZE);
        value |= (next & 0x7f) << shift;
        if (next < 0x80) {
          return value;
        }
      }
      throw new IOException("corrupt chunk: a varint is longer than 10 bytes");
    }

    long takeVarbitInt() throws IOException {
      int width = takeVarbitWidth();
      return width == 0 ? 0 : takeSigned(width);
    }

    long takeVarbitUint() throws IOException {
      int width = takeVarbitWidth();
      return width == 0 ? 0 : take(width);
    }

    private int takeVarbitWidth() throws IOException {
      int ones = Math.min(Long.numberOfLeadingZeros(~peek()), VARBIT_ONES_MAX);
      skip(Math.min(ones + 1, VARBIT_ONES_MAX));
      return VARBIT_WIDTHS[ones];
    }

    private long wordAt(int at) {
      if (at + Long.BYTES <= bytes.length) {
        return (long) LONG.get(bytes, at);
      }
      long word = 0;
      for (int i = at; i < bytes.length; i++) {
        word |= (bytes[i] & 0xffL) << (56 - Byte.SIZE * (i - at));
      }
      return word;
    }

    /**
     * An XOR-encoded float: only the bits that differ from the previous value are stored, in a
     * window that is reused until a change does not fit it (Gorilla, VLDB 2015, section 4.1). For
     * one thread.
     */
    static final class XorValue {

      private long bits;
      private int width; // of the window; 0: there is none yet
      private int trailing;

      long bits() {
        return bits;
      }

      void readFirst(ChunkBits in) throws IOException {
        bits = in.take(Long.SIZE);
      }

      void readNext(ChunkBits in) throws IOException {
        long ahead = in.peek();
        if (ahead >= 0) { // 0: as before
          in.skip(1);
          return;
        }
        if (ahead << 1 >= 0) { // 10: in the window
          in.skip(2);
          if (width == 0) {
            throw new IOException(
                "corrupt chunk: a value reuses a bit window before one is defined");
          }
        } else { // 11: a new window, 5 bits of leading zeros and 6 of width
          in.skip(13);
          int leading = (int) (ahead >>> 57) & 0x1f;
          int widthCode = (int) (ahead >>> 51) & 0x3f;
          width = widthCode == 0 ? Long.SIZE : widthCode;
          trailing = Long.SIZE - leading - width;
          if (trailing < 0) {
            throw new IOException(
                "corrupt chunk: "
                    + width
                    + " significant bits after "
                    + leading
                    + " leading zeros");
          }
        }
        bits ^= in.take(width) << trailing;
      }
    }
  }
}
