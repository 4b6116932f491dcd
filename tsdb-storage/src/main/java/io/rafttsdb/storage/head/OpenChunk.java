package io.rafttsdb.storage.head;

import io.rafttsdb.storage.chunk.ChunkCut;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.chunk.HistogramReader;
import io.rafttsdb.storage.chunk.OpenHistograms;
import io.rafttsdb.storage.chunk.XorReader;
import io.rafttsdb.storage.chunk.XorWriter;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleCursor.FloatRun;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A series' open chunk as an image has it, and the closed ones before it.
 *
 * @param plannedEndMs only of histograms
 */
@SuppressWarnings("ArrayRecordComponent") // passed through, never compared
record OpenChunk(
    Encoding encoding,
    byte[] bytes,
    OptionalLong plannedEndMs,
    @Nullable HeadChunk closed,
    long samplesBefore) {

  /**
   * Decodes all samples to recover the state of their writer, and returns what gives that to an
   * empty series. Any thread. Throws {@link CorruptChunk}.
   *
   * @param run has room for a whole chunk of floats
   */
  Consumer<MemSeries> decode(FloatRun run, long cutUpToMs, long rangeMs) {
    SampleCursor samples = encoding.samples(bytes, XorReader.countOf(bytes));
    samples.next();
    long minMs = samples.timestampMs();
    if (minMs < cutUpToMs || (closed != null && minMs <= closed.closedMaxMs())) {
      throw new CorruptChunk("a chunk from " + minMs + ", which is not after all others");
    }
    MemoryChunk open = new MemoryChunk(encoding, closed, samplesBefore, minMs, bytes);
    if (samples instanceof XorReader floats) {
      run.clear();
      boolean _ = floats.addTo(run, Long.MAX_VALUE);
      long[] timesMs = run.timesMs();
      for (int i = 1; i < run.count(); i++) {
        requireLater(timesMs[i], timesMs[i - 1]);
      }
      long predictMs = timesMs[Math.min(run.count(), ChunkCut.SAMPLES_PREDICT) - 1];
      XorWriter writer = floats.toWriter();
      return series -> series.resume(open, writer, predictMs, rangeMs);
    }
    for (long lastMs = minMs; samples.next(); lastMs = samples.timestampMs()) {
      requireLater(samples.timestampMs(), lastMs);
    }
    OpenHistograms histograms =
        new OpenHistograms(
            ((HistogramReader) samples).toWriter(),
            minMs,
            plannedEndMs.orElse(ChunkCut.rangeEndMs(minMs, rangeMs)),
            plannedEndMs.isPresent(),
            rangeMs);
    return series -> series.resume(open, histograms);
  }

  private static void requireLater(long timeMs, long lastMs) {
    if (timeMs <= lastMs) {
      throw new CorruptChunk("a sample at " + timeMs + " that is not in time order");
    }
  }
}
