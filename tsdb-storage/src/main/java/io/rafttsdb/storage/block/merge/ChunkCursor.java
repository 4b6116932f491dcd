package io.rafttsdb.storage.block.merge;

import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.block.merge.MergedSeries.PartChunks;
import io.rafttsdb.storage.block.merge.MergedSeries.PartChunks.ReadFailure;
import io.rafttsdb.storage.chunk.ChunkBuffer;
import io.rafttsdb.storage.chunk.ChunkPointer;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleCursor.FloatRun;
import io.rafttsdb.storage.model.SampleKind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over one part's samples of a series in a time range, skipping deleted ones. Chunks are
 * loaded lazily, one at a time; those that end before the seek target or are entirely deleted are
 * not loaded.
 *
 * <p>A read error is thrown as {@link UncheckedIOException}, or as the part's ReadFailure maps it.
 */
public final class ChunkCursor implements SampleCursor {

  private enum State {
    BEFORE,
    ON_SAMPLE,
    AT_END
  }

  private final List<? extends ChunkPointer> chunks;
  private final List<Interval> deleted;
  private final long maxMs;
  private final ReadFailure failure;
  private final ChunkBuffer buffer = new ChunkBuffer();

  /** Samples before this time are skipped. */
  private long fromMs;

  private int nextChunk;

  /** The first deleted interval that may affect the remaining samples. */
  private int nextDeleted;

  /** Cursor of the current chunk; null before the first, between two, and at the end. */
  private @Nullable SampleCursor samples;

  private State state = State.BEFORE;

  /** Whether deleted samples were skipped just before the current one. */
  private boolean isAfterDeleted;

  public ChunkCursor(ChunkSeries series, long minMs, long maxMs) {
    this(new PartChunks(series, minMs, maxMs, UncheckedIOException::new));
  }

  ChunkCursor(PartChunks part) {
    this.chunks = part.series().chunks();
    this.deleted = part.series().deleted().ranges();
    this.failure = part.failure();
    this.fromMs = part.minMs();
    this.maxMs = part.maxMs();
  }

  @Override
  public boolean next() {
    return state == State.ON_SAMPLE ? arrive(samples().next()) : state != State.AT_END && advance();
  }

  @Override
  public boolean seek(long timestampMs) {
    if (state == State.ON_SAMPLE && timestampMs() >= timestampMs) {
      return true;
    }
    fromMs = Math.max(fromMs, timestampMs);
    return state != State.AT_END && advance();
  }

  @Override
  public boolean addTo(FloatRun run, long toMs) {
    while (!run.isFull() && timestampMs() <= toMs && kind() == SampleKind.FLOAT) {
      Interval gone = deletedFrom(timestampMs());
      long undeletedMs = gone == null ? Long.MAX_VALUE : gone.minMs() - 1;
      if (!arrive(samples().addTo(run, Math.min(Math.min(toMs, maxMs), undeletedMs)))) {
        return false;
      }
    }
    return true;
  }

  /** Continues after the current chunk's cursor has moved to a later sample or to its end. */
  private boolean arrive(boolean isThere) {
    isAfterDeleted = false;
    if (!isThere) {
      samples = null;
      return advance();
    }
    long timestampMs = timestampMs();
    if (timestampMs > maxMs) {
      return end();
    }
    Interval gone = deletedFrom(timestampMs);
    return gone == null || gone.minMs() > timestampMs || advance();
  }

  private boolean advance() {
    isAfterDeleted = false;
    while (true) {
      if (samples == null || !samples.seek(fromMs)) {
        samples = loadNextChunk();
        if (samples == null) {
          return end();
        }
        continue;
      }
      long timestampMs = samples.timestampMs();
      if (timestampMs > maxMs) {
        return end();
      }
      Interval gone = deletedFrom(timestampMs);
      if (gone == null || gone.minMs() > timestampMs) {
        state = State.ON_SAMPLE;
        return true;
      }
      if (gone.maxMs() == Long.MAX_VALUE) {
        return end();
      }
      fromMs = gone.maxMs() + 1;
      isAfterDeleted = true;
    }
  }

  private boolean end() {
    samples = null;
    state = State.AT_END;
    return false;
  }

  /** Loads the next chunk that may have a visible sample; returns null at the end. */
  private @Nullable SampleCursor loadNextChunk() {
    while (nextChunk < chunks.size()) {
      ChunkPointer chunk = chunks.get(nextChunk++);
      if (chunk.minMs() > maxMs) {
        return null;
      }
      if (chunk.maxMs() < fromMs) {
        continue;
      }
      Interval gone = deletedFrom(chunk.minMs());
      if (gone != null && gone.minMs() <= chunk.minMs() && chunk.maxMs() <= gone.maxMs()) {
        isAfterDeleted = true;
        continue;
      }
      try {
        return chunk.samples(buffer);
      } catch (IOException e) {
        throw failure.of(e);
      }
    }
    return null;
  }

  /** The first deleted interval that does not end before a time, or null. */
  private @Nullable Interval deletedFrom(long timestampMs) {
    while (nextDeleted < deleted.size() && deleted.get(nextDeleted).maxMs() < timestampMs) {
      nextDeleted++;
    }
    return nextDeleted < deleted.size() ? deleted.get(nextDeleted) : null;
  }

  private SampleCursor samples() {
    if (samples == null) {
      throw new IllegalStateException("no sample: the cursor is " + state);
    }
    return samples;
  }

  @Override
  public long timestampMs() {
    return samples().timestampMs();
  }

  @Override
  public long valueBits() {
    return samples().valueBits();
  }

  @Override
  public SampleKind kind() {
    return samples().kind();
  }

  /** Clears the counter reset hint after deleted samples, since it would refer to one of them. */
  @Override
  public NativeHistogram histogram() {
    NativeHistogram histogram = samples().histogram();
    return isAfterDeleted ? histogram.withUnknownReset() : histogram;
  }
}
