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
  private final long[] timesMs = new long[FRAME];
  private final long[] frameDigits = new long[FRAME];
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
    added = new long[corrections == null ? 0 : FRAME];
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
      copyValues(end, run.valueBits(), run.count() - at);
      run.filledTo(run.count() + end - at);
      at = end;
    } while (at == size && nextFrame(Long.MIN_VALUE));
    return size > 0;
  }

  /** Moves to the start of the next frame that has a sample at or after a time. */
  private boolean nextFrame(long fromMs) {
    at = 0;
    while (undecoded > FRAME && times.skipIfBelow(fromMs, timesMs)) {
      undecoded -= FRAME;
      digits.skip(frameDigits);
      if (corrections != null) {
        corrections.skip(added);
      }
    }
    size = Math.min(undecoded, FRAME);
    undecoded -= size;
    if (size > 0 && undecoded == 0) {
      read(times, timesMs);
      size = timesMs[size - 1] < fromMs ? 0 : size;
    }
    if (size == 0) {
      return false;
    }
    read(digits, frameDigits);
    if (corrections != null) {
      read(corrections, added);
    }
    return true;
  }

  private void read(ColumnReader column, long[] to) {
    column.read(to, size);
    if (undecoded == 0) {
      column.checkEnded();
    }
  }

  /** Writes the values from the current one up to {@code end} at their position plus an offset. */
  private void copyValues(int end, long[] to, int offset) {
    if (corrections != null) {
      for (int i = at; i < end; i++) {
        to[offset + i] = DenseChunk.bitsOf(frameDigits[i], powerOfTen) + added[i];
      }
    } else if (scale == 0) {
      for (int i = at; i < end; i++) {
        to[offset + i] = Double.doubleToRawLongBits((double) frameDigits[i]);
      }
    } else if (scale == DenseChunk.RAW) {
      System.arraycopy(frameDigits, at, to, offset + at, end - at);
    } else {
      for (int i = at; i < end; i++) {
        to[offset + i] = DenseChunk.bitsOf(frameDigits[i], powerOfTen);
      }
    }
  }

  @Override
  public long timestampMs() {
    return timesMs[at];
  }

  @Override
  public long valueBits() {
    return scale == DenseChunk.RAW
        ? frameDigits[at]
        : DenseChunk.bitsOf(frameDigits[at], powerOfTen) + (corrections == null ? 0 : added[at]);
  }
}
