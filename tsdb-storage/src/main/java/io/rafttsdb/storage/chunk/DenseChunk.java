package io.rafttsdb.storage.chunk;

import io.rafttsdb.storage.model.Uvarint;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/**
 * A dense chunk in memory. On disk its timestamps and its values are two records, so that series
 * can share the first (docs/format/dense.md). Here they are one array, which starts with the sample
 * count like every {@link Chunk}:
 *
 * <pre>u16 count, u16 offset of the values, timestamps, values, 8 bytes of padding</pre>
 */
public final class DenseChunk {

  public static final int SAMPLES_MAX = 1024;

  /** Limit on the timestamps and on the values; two columns of 64 bits a sample are below it. */
  public static final int RECORD_BYTES_MAX = 17 * SAMPLES_MAX;

  static final int SCALE_MAX = 18;

  /** The scale at which the digits are the values' bits. */
  static final int RAW = 31;

  /** Added to the scale if a column of corrections follows the digits. */
  static final int CORRECTED = 32;

  private static final int HEADER_BYTES = 2 * Short.BYTES;

  private DenseChunk() {}

  /** Joins what remains in two buffers. Throws {@link CorruptChunk} if a size is invalid. */
  public static Chunk of(long minMs, long maxMs, ByteBuffer times, ByteBuffer values) {
    if (Math.max(times.remaining(), values.remaining()) > RECORD_BYTES_MAX) {
      throw new CorruptChunk("a dense record exceeds " + RECORD_BYTES_MAX + " bytes");
    }
    int valuesStart = HEADER_BYTES + times.remaining();
    ByteBuffer data = ByteBuffer.allocate(valuesStart + values.remaining() + Long.BYTES);
    data.putShort((short) uvarint(times.duplicate(), SAMPLES_MAX)).putShort((short) valuesStart);
    return new Chunk(Encoding.DENSE, minMs, maxMs, data.put(times).put(values).array());
  }

  /** The body of the chunk's times record. */
  public static ByteBuffer times(byte[] data) {
    return ByteBuffer.wrap(data, HEADER_BYTES, valuesStart(data) - HEADER_BYTES);
  }

  /** The body of the chunk's floats record, without the reference to its times record. */
  public static ByteBuffer values(byte[] data) {
    int start = valuesStart(data);
    return ByteBuffer.wrap(data, start, data.length - Long.BYTES - start);
  }

  private static int valuesStart(byte[] data) {
    return ByteBuffer.wrap(data).getShort(Short.BYTES);
  }

  static int uvarint(ByteBuffer in, int max) {
    long number;
    try {
      number = Uvarint.take(in);
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      number = -1;
    }
    if (number < 0 || number > max) {
      throw new CorruptChunk("invalid number in a dense chunk; expected 0 to " + max);
    }
    return (int) number;
  }

  /** Exact for every scale, and unlike {@code Math.pow} the same on every JVM. */
  static double powerOfTen(int scale) {
    return (double) Math.powExact(10L, scale);
  }

  /** A value's bits before its correction. */
  static long bitsOf(long digits, double powerOfTen) {
    return Double.doubleToRawLongBits((double) digits / powerOfTen);
  }
}
