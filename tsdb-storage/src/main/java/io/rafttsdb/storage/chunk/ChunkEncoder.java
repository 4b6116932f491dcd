package io.rafttsdb.storage.chunk;

import io.rafttsdb.storage.chunk.Continuation.CounterState;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a stream of samples into chunks, as Prometheus re-encodes overlapping or partly deleted
 * chunks. A chunk ends at {@link ChunkCut#SAMPLES_TARGET} samples, when the sample kind changes,
 * before an incompatible histogram, or at a range boundary if a range is given. Size does not
 * matter.
 *
 * <p>Not thread-safe.
 */
public final class ChunkEncoder {

  private static final long NO_RANGES = 0;

  private final SampleCursor samples;
  private final long rangeMs;
  private final int samplesMax;
  private final XorWriter floats = new XorWriter();

  /** Whether the cursor is on a sample that is not encoded yet. */
  private boolean ahead;

  private boolean begun;

  /** Counter state for the next chunk, if the previous one rejected the current histogram. */
  private @Nullable CounterState refused;

  /** Encodes a fresh cursor whose timestamps strictly increase. */
  public ChunkEncoder(SampleCursor samples) {
    this(samples, NO_RANGES);
  }

  /** Also ends chunks at multiples of {@code rangeMs}. */
  public ChunkEncoder(SampleCursor samples, long rangeMs) {
    this(samples, rangeMs, ChunkCut.SAMPLES_TARGET);
  }

  private ChunkEncoder(SampleCursor samples, long rangeMs, int samplesMax) {
    this.samples = samples;
    this.rangeMs = rangeMs;
    this.samplesMax = samplesMax;
  }

  /** The chunk itself, or shorter ones if it is too large, as one of huge histograms can be. */
  public static List<Chunk> within(Chunk chunk, int bytesMax) {
    if (chunk.data().length <= bytesMax || chunk.sampleCount() == 1) {
      return List.of(chunk);
    }
    return new ChunkEncoder(chunk.samples(), NO_RANGES, Math.ceilDiv(chunk.sampleCount(), 2))
        .all().stream().flatMap(half -> within(half, bytesMax).stream()).toList();
  }

  public @Nullable Chunk next() {
    if (!begun) {
      begun = true;
      ahead = samples.next();
    }
    if (!ahead) {
      return null;
    }
    return samples.kind() == SampleKind.FLOAT ? floats() : histograms();
  }

  public List<Chunk> all() {
    List<Chunk> all = new ArrayList<>();
    for (Chunk chunk = next(); chunk != null; chunk = next()) {
      all.add(chunk);
    }
    return all;
  }

  private Chunk floats() {
    floats.begin();
    long minMs = samples.timestampMs();
    long maxMs;
    do {
      maxMs = samples.timestampMs();
      floats.append(maxMs, samples.valueBits());
      advance(maxMs);
    } while (canAppend(SampleKind.FLOAT, floats.count(), minMs));
    refused = null;
    return new Chunk(Encoding.XOR, minMs, maxMs, floats.toBytes());
  }

  private Chunk histograms() {
    long minMs = samples.timestampMs();
    HistogramWriter writer = new HistogramWriter(firstState(), minMs, samples.histogram());
    advance(minMs);
    refused = null;
    while (canAppend(writer.kind(), writer.count(), minMs)) {
      NativeHistogram next = samples.histogram();
      Continuation continuation = writer.continuation(next);
      if (!continuation.fits()) {
        refused = continuation.ifRefused();
        break;
      }
      long timestampMs = samples.timestampMs();
      writer.append(timestampMs, next, continuation);
      advance(timestampMs);
    }
    return new Chunk(Encoding.of(writer.kind()), minMs, writer.timestampMs(), writer.toBytes());
  }

  /** Whether the next sample may join a chunk of {@code count} samples that starts at minMs. */
  private boolean canAppend(SampleKind kind, int count, long minMs) {
    return ahead
        && count < samplesMax
        && samples.kind() == kind
        && (rangeMs == NO_RANGES || samples.timestampMs() < ChunkCut.rangeEndMs(minMs, rangeMs));
  }

  /** The next chunk's counter state: the reason its first sample did not fit, or else its hint. */
  private CounterState firstState() {
    return refused == null ? CounterState.of(samples.histogram(), CounterState.UNKNOWN) : refused;
  }

  private void advance(long previousMs) {
    ahead = samples.next();
    if (ahead && samples.timestampMs() <= previousMs) {
      throw new IllegalStateException(
          "expected a sample after " + previousMs + ", got one at " + samples.timestampMs());
    }
  }
}
