package io.rafttsdb.storage.chunk;

import io.rafttsdb.storage.chunk.Continuation.CounterState;
import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleCursor.NotAFloat;
import io.rafttsdb.storage.model.SampleCursor.SequentialCursor;
import io.rafttsdb.storage.model.SampleKind;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a histogram chunk written by {@link HistogramWriter} or Prometheus. The array may
 * be longer than the chunk, and may still be appended to past the samples being read.
 *
 * <p>Not thread-safe. Invalid bytes throw {@link CorruptChunk} or, if undetectable, yield wrong
 * samples. It never allocates more buckets than the chunk has bits.
 */
public final class HistogramReader extends BitReader implements SequentialCursor {

  private final SampleKind kind;
  private final int count;
  private final CounterState state;
  BucketLayout layout = BucketLayout.EMPTY;
  HistogramFields fields;
  private int read;
  private boolean ended;
  private long timestampMs;
  long deltaMs;
  private @Nullable NativeHistogram current;

  /** Reads {@code count} samples, ignoring the count in the chunk's header. */
  public HistogramReader(SampleKind kind, byte[] bytes, int count) {
    if (bytes.length < HistogramWriter.HEADER_BYTES) {
      throw new CorruptChunk("expected a histogram chunk, found " + bytes.length + " bytes");
    }
    super(bytes, HistogramWriter.HEADER_BYTES);
    this.kind = kind;
    this.count = count;
    this.state = CounterState.of(bytes[HistogramWriter.FLAGS]);
    this.fields = HistogramFields.of(kind, layout);
  }

  @Override
  public boolean next() {
    if (read == count) {
      ended = true;
      return false;
    }
    current = null;
    try {
      if (read == 0) {
        layout = LayoutCodec.read(this);
        fields = HistogramFields.of(kind, layout);
        timestampMs = takeVarbitInt();
        fields.readFirst(this);
      } else {
        deltaMs += takeVarbitInt();
        timestampMs += deltaMs;
        fields.readNext(this);
      }
    } catch (CorruptChunk e) {
      throw new CorruptChunk("sample " + (read + 1) + " of " + count + ": " + e.getMessage());
    }
    read++;
    return true;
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
    throw new NotAFloat(kind);
  }

  @Override
  public SampleKind kind() {
    return kind;
  }

  @Override
  public NativeHistogram histogram() {
    NativeHistogram histogram = current;
    if (histogram == null) {
      histogram = fields.newest(state, read == 1);
      current = histogram;
    }
    return histogram;
  }

  public CounterState state() {
    return state;
  }

  public int read() {
    return read;
  }

  /**
   * Returns a writer that continues the chunk. Read all samples first; the reader is then unusable.
   */
  public HistogramWriter toWriter() {
    checkEnd(read, count);
    if (state.flags() != bytes[HistogramWriter.FLAGS]) {
      throw new CorruptChunk("expected flags of two bits, found " + bytes[HistogramWriter.FLAGS]);
    }
    return new HistogramWriter(this, bytes);
  }
}
