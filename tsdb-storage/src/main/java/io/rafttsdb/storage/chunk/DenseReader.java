package io.rafttsdb.storage.chunk;

import static io.rafttsdb.storage.chunk.ColumnReader.FRAME;

import io.rafttsdb.storage.model.SampleCursor;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a {@link DenseChunk}. It decodes a frame at a time into the same small arrays, so
 * it does no work beyond the end of a query. Throws {@link CorruptChunk} on invalid bytes.
 */
final class DenseReader implements SampleCursor {

  private final ColumnReader times;
  private final ColumnReader digits;
  private final @Nullable ColumnReader corrections;
  private final int scale;
  private final double powerOfTen;

  // The current frame.
  private final long[] timesMs;
  private final long[] bits;
  private final long[] added;
  private int size;
  private int at = -1;

  private int undecoded;

  DenseReader(byte[] data) {
    ByteBuffer in = DenseChunk.times(data);
    undecoded = DenseChunk.uvarint(in, DenseChunk.SAMPLES_MAX);
    times = new ColumnReader(data, in.position(), in.limit());
    in = DenseChunk.values(data);
    int header = DenseChunk.uvarint(in, DenseChunk.CORRECTED + DenseChunk.SCALE_MAX);
    scale = header & ~DenseChunk.CORRECTED;
    if (scale > DenseChunk.SCALE_MAX && scale != DenseChunk.RAW) {
      throw new CorruptChunk("invalid scale " + scale + " of a dense chunk");
    }
    powerOfTen = scale == DenseChunk.RAW ? 1 : DenseChunk.powerOfTen(scale);
    int digitsBytes = header == scale ? in.remaining() : DenseChunk.uvarint(in, in.remaining());
    int digitsEnd = in.position() + digitsBytes;
    corrections = header == scale ? null : new ColumnReader(data, digitsEnd, in.limit());
    digits = new ColumnReader(data, in.position(), digitsEnd);
    timesMs = new long[Math.min(undecoded, FRAME)];
    bits = new long[timesMs.length];
    added = new long[corrections == null ? 0 : timesMs.length];
  }

  @Override
  public boolean next() {
    return ++at < size || nextFrame(Long.MIN_VALUE);
  }

  @Override
  public boolean seek(long timestampMs) {
    if ((size == 0 || timesMs[size - 1] < timestampMs) && !nextFrame(timestampMs)) {
      return false;
    }
    while (timesMs[at] < timestampMs) {
      at++;
    }
    return true;
  }

  @Override
  public boolean addTo(FloatRun run, long maxMs) {
    do {
      int end = Math.min(size, at + run.room());
      if (end > at && timesMs[end - 1] > maxMs) {
        end = at;
        while (timesMs[end] <= maxMs) {
          end++;
        }
      }
      System.arraycopy(timesMs, at, run.timesMs(), run.count(), end - at);
      System.arraycopy(bits, at, run.valueBits(), run.count(), end - at);
      run.filledTo(run.count() + end - at);
      at = end;
    } while (at == size && nextFrame(Long.MIN_VALUE));
    return size > 0;
  }

  /** Moves to the start of the next frame that has a sample at or after a time. */
  private boolean nextFrame(long fromMs) {
    at = 0;
    while (undecoded > 0) {
      size = Math.min(undecoded, FRAME);
      undecoded -= size;
      read(times, timesMs);
      read(digits, bits);
      if (corrections != null) {
        read(corrections, added);
      }
      if (timesMs[size - 1] >= fromMs) {
        digitsToBits();
        return true;
      }
    }
    size = 0;
    return false;
  }

  private void read(ColumnReader column, long[] to) {
    column.read(to, size);
    if (undecoded == 0) {
      column.checkEnded();
    }
  }

  private void digitsToBits() {
    if (scale == 0) {
      for (int i = 0; i < size; i++) {
        bits[i] = Double.doubleToRawLongBits((double) bits[i]);
      }
    } else if (scale != DenseChunk.RAW) {
      for (int i = 0; i < size; i++) {
        bits[i] = DenseChunk.bitsOf(bits[i], powerOfTen);
      }
    }
    if (corrections != null) {
      for (int i = 0; i < size; i++) {
        bits[i] += added[i];
      }
    }
  }

  @Override
  public long timestampMs() {
    return timesMs[at];
  }

  @Override
  public long valueBits() {
    return bits[at];
  }
}
