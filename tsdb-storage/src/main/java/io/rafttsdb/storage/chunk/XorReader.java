package io.rafttsdb.storage.chunk;

import io.rafttsdb.storage.model.SampleCursor.FloatRun;
import io.rafttsdb.storage.model.SampleCursor.SequentialCursor;
import java.util.Arrays;

/**
 * Iterates over a chunk written by {@link XorWriter} or Prometheus. The array may be longer than
 * the chunk, and may still be appended to past the samples being read.
 *
 * <p>Not thread-safe. Invalid bytes throw {@link CorruptChunk} or, if undetectable, yield wrong
 * samples, but never more samples than requested.
 */
public final class XorReader extends BitReader implements SequentialCursor {

  /** The fast path may read this far beyond a chunk, before it finds that it has ended. */
  static final int PADDING_BYTES = XorWriter.SAMPLE_BYTES_MAX + Long.BYTES;

  private static final byte[] NOT_PADDED = {};
  private static final int JITTER_BITS = 14;
  private static final int[] DOD_BITS = {0, JITTER_BITS, 17, 20, 64};

  /** Has room for no sample, so a seek stores none. */
  private static final long[] SKIPPED = {};

  private final int count;
  private final int startBit; // of the chunk in the array
  private byte[] padded; // the array itself, or a copy that is made on the first bulk read
  private int read;
  private boolean ended;
  private long timestampMs;
  long deltaMs;
  private long valueBits;
  int leading = XorWriter.NO_WINDOW;
  int trailing;

  /** Reads {@code count} samples, ignoring the count in the chunk's header. */
  public XorReader(byte[] bytes, int count) {
    super(bytes, XorWriter.HEADER_BYTES);
    this.count = count;
    this.startBit = 0;
    this.padded = NOT_PADDED;
  }

  /**
   * Reads the chunk at [start, end) of an array with {@link #PADDING_BYTES} of any bytes after it.
   */
  XorReader(byte[] bytes, int start, int end) {
    super(bytes, start + XorWriter.HEADER_BYTES, end);
    this.count = countOf(bytes, start);
    this.startBit = start * Byte.SIZE;
    this.padded = bytes;
  }

  public static int countOf(byte[] chunk) {
    return countOf(chunk, 0);
  }

  public static int countOf(byte[] bytes, int start) {
    return (bytes[start] & 0xff) << 8 | (bytes[start + 1] & 0xff);
  }

  @Override
  public boolean next() {
    if (read == count) {
      ended = true;
      return false;
    }
    if (read == 0) {
      long zigzag = takeUvarint();
      timestampMs = (zigzag >>> 1) ^ -(zigzag & 1);
      valueBits = take(64);
    } else {
      deltaMs = read == 1 ? takeUvarint() : deltaMs + deltaOfDelta();
      timestampMs += deltaMs;
      nextValue();
    }
    read++;
    return true;
  }

  @Override
  public boolean seek(long atOrAfterMs) {
    while (!isOnSample() || timestampMs < atOrAfterMs) {
      if (!next()) {
        return false;
      }
      if (timestampMs < atOrAfterMs) {
        int _ = readAhead(SKIPPED, SKIPPED, 0, count, atOrAfterMs - 1);
      }
    }
    return true;
  }

  @Override
  public boolean addTo(FloatRun run, long maxMs) {
    do {
      run.filledTo(readAhead(run.timesMs(), run.valueBits(), run.count(), run.room(), maxMs));
      if (run.isFull() || timestampMs > maxMs) {
        return true;
      }
      run.add(timestampMs, valueBits);
    } while (next());
    return false;
  }

  /**
   * The fast path: no end check per field, and few enough variables to stay in registers. The first
   * two samples, rare encodings and corrupt data are left to {@link #next}. Stores the samples that
   * it passes from {@code first} on, and returns their end.
   */
  private int readAhead(long[] times, long[] values, int first, int room, long maxMs) {
    if (read < 2) {
      return first;
    }
    if (padded.length == 0) {
      padded = Arrays.copyOf(bytes, bytes.length + PADDING_BYTES);
    }
    byte[] chunk = padded;
    int endBit = endBytes * Byte.SIZE;
    int at = bit;
    long time = timestampMs;
    long value = valueBits;
    int significant = leading == XorWriter.NO_WINDOW ? 0 : 64 - leading - trailing;
    int end = first + Math.min(count - read, room);
    int added = first;
    for (; added < end && time <= maxMs; added++) {
      if (added < times.length) {
        times[added] = time;
        values[added] = value;
      }
      int next = at + 1;
      long deltaOfDelta = 0;
      long ahead = (long) LONG.get(chunk, at >>> 3) << (at & 7);
      if (ahead >= 0) {
        ahead <<= 1;
      } else if (ahead << 1 >= 0) { // the jitter of scrapes
        deltaOfDelta = signed(ahead << 2 >>> (64 - JITTER_BITS), JITTER_BITS);
        next += 1 + JITTER_BITS;
        ahead = (long) LONG.get(chunk, next >>> 3) << (next & 7);
      } else {
        break;
      }
      // At least 56 bits are loaded, starting with the value's first.
      long changed = 0;
      if (ahead >= 0) {
        next++;
      } else {
        int header = 2;
        if (ahead << 1 < 0) {
          header = 13;
          significant = ((int) (ahead >>> 51) - 1 & 0x3f) + 1; // 0 stands for 64
          leading = (int) (ahead >>> 57) & 0x1f;
          trailing = 64 - leading - significant;
        }
        if (trailing < 0 || significant == 0) {
          break;
        }
        next += header;
        changed =
            header + significant <= 56
                ? ahead << header >>> -significant
                : longField(chunk, next, significant);
        next += significant;
      }
      if (next > endBit) {
        break;
      }
      at = next;
      deltaMs += deltaOfDelta;
      time += deltaMs;
      value ^= changed << trailing;
    }
    read += added - first;
    bit = at;
    timestampMs = time;
    valueBits = value;
    return added;
  }

  private static long longField(byte[] chunk, int at, int bits) {
    int used = at & 7;
    long field = (long) LONG.get(chunk, at >>> 3) << used >>> (64 - bits);
    int rest = used + bits - 64;
    return rest <= 0 ? field : field | (chunk[(at >>> 3) + Long.BYTES] & 0xff) >>> (8 - rest);
  }

  @Override
  public boolean isOnSample() {
    return read > 0 && !ended;
  }

  @Override
  public long timestampMs() {
    return timestampMs;
  }

  @Override
  public long valueBits() {
    return valueBits;
  }

  public int read() {
    return read;
  }

  /** Returns a writer that continues the chunk. Read all samples first. */
  public XorWriter toWriter() {
    checkEnd(read, count);
    return new XorWriter(this, bytes);
  }

  private long deltaOfDelta() {
    long ahead = peek();
    int ones = Math.min(Long.numberOfLeadingZeros(~ahead), 4);
    if (ones == 0) {
      skip(1);
      return 0;
    }
    if (ones == 4) {
      skip(4);
      return take(64);
    }
    int bits = DOD_BITS[ones];
    skip(ones + 1 + bits);
    return signed(ahead << (ones + 1) >>> (64 - bits), bits);
  }

  private void nextValue() {
    long ahead = peek();
    if (ahead >= 0) {
      skip(1);
      return;
    }
    if ((ahead & 1L << 62) == 0) {
      if (leading == XorWriter.NO_WINDOW) {
        throw corrupt("an XOR value that reuses a bit window that was never set");
      }
      skip(2);
    } else {
      skip(13);
      leading = (int) (ahead >>> 57) & 0x1f;
      int significant = (int) (ahead >>> 51) & 0x3f;
      trailing = 64 - leading - (significant == 0 ? 64 : significant);
      if (trailing < 0) {
        throw corrupt(
            "a value with " + leading + " leading and " + significant + " significant bits");
      }
    }
    valueBits ^= take(64 - leading - trailing) << trailing;
  }

  @Override
  CorruptChunk beyondEnd(int bits) {
    return corrupt("the chunk's end");
  }

  @Override
  CorruptChunk corrupt(String found) {
    return new CorruptChunk(
        "expected sample "
            + (read + 1)
            + " of "
            + count
            + " at bit "
            + (bit - startBit)
            + ", found "
            + found);
  }
}
