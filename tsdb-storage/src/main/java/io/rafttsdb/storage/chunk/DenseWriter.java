package io.rafttsdb.storage.chunk;

import io.rafttsdb.storage.chunk.ColumnWriter.Plan;
import io.rafttsdb.storage.model.Uvarint;
import java.nio.ByteBuffer;

/**
 * Encodes samples as a {@link DenseChunk}. A value becomes decimal digits plus a correction, which
 * is whatever the digits miss of its bits. So any scale is lossless, for NaNs and negative zero
 * too, and the choice only affects the size. Not thread-safe.
 */
final class DenseWriter {

  /** How many values each scale is tried on. */
  private static final int TRIAL_VALUES = 64;

  /** Doubles from here on skip integers. */
  private static final double DIGITS_LIMIT = 0x1p53;

  private final ColumnWriter columns = new ColumnWriter();
  private final long[] trial = new long[TRIAL_VALUES];
  private final long[] digits = new long[DenseChunk.SAMPLES_MAX];
  private final long[] corrections = new long[DenseChunk.SAMPLES_MAX];
  private final ByteBuffer times = ByteBuffer.allocate(DenseChunk.RECORD_BYTES_MAX);
  private final ByteBuffer values = ByteBuffer.allocate(DenseChunk.RECORD_BYTES_MAX);

  /** Encodes the first 1 to {@link DenseChunk#SAMPLES_MAX} samples of the arrays. */
  Chunk encode(long[] timesMs, long[] bits, int count) {
    Uvarint.put(times.clear(), count);
    columns.write(timesMs, count, columns.plan(timesMs, count), times);

    int scale = bestScale(bits, count);
    boolean isExact = toDigits(bits, count, scale);
    Plan plan = columns.plan(digits, count);
    if (isExact) {
      columns.write(digits, count, plan, values.clear().put((byte) scale));
    } else {
      Uvarint.put(values.clear().put((byte) (scale + DenseChunk.CORRECTED)), plan.sizeBytes());
      columns.write(digits, count, plan, values);
      columns.write(corrections, count, columns.plan(corrections, count), values);
    }
    return DenseChunk.of(timesMs[0], timesMs[count - 1], times.flip(), values.flip());
  }

  private int bestScale(long[] bits, int count) {
    int tried = Math.min(count, TRIAL_VALUES);
    for (int i = 0; i < tried; i++) {
      trial[i] = bits[i * count / tried];
    }
    int best = 0;
    int bestBytes = Integer.MAX_VALUE;
    boolean isExact = false;
    for (int scale = 0; scale <= DenseChunk.SCALE_MAX && !isExact; scale++) {
      isExact = toDigits(trial, tried, scale);
      int bytes =
          columns.plan(digits, tried).sizeBytes()
              + (isExact ? 0 : 1 + columns.plan(corrections, tried).sizeBytes());
      if (bytes < bestBytes) {
        best = scale;
        bestBytes = bytes;
      }
    }
    return columns.plan(trial, tried).sizeBytes() < bestBytes ? DenseChunk.RAW : best;
  }

  /** Fills the digits and the corrections, and returns whether the digits alone are exact. */
  private boolean toDigits(long[] bits, int count, int scale) {
    if (scale == DenseChunk.RAW) {
      System.arraycopy(bits, 0, digits, 0, count);
      return true;
    }
    double powerOfTen = DenseChunk.powerOfTen(scale);
    long last = 0;
    long missing = 0;
    for (int i = 0; i < count; i++) {
      double scaled = Double.longBitsToDouble(bits[i]) * powerOfTen;
      if (Math.abs(scaled) < DIGITS_LIMIT) {
        last = (long) Math.rint(scaled);
      }
      digits[i] = last;
      corrections[i] = bits[i] - DenseChunk.bitsOf(last, powerOfTen);
      missing |= corrections[i];
    }
    return missing == 0;
  }
}
