package io.rafttsdb.storage.head;

import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.ChunkEncoder;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.head.SampleLookup.Stored;
import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The out-of-order samples of a series: a sorted buffer that may mix floats and histograms, and the
 * chunks encoded from full buffers. Chunks may overlap but never cross a block range boundary.
 * Follows Prometheus (tsdb/ooo_head.go), with copy-on-write instead of locks: immutable, so a
 * reader keeps the version it captured.
 *
 * <p>An insert copies the buffer unless it is at the end, and the {@link Isolation} ring keeps the
 * old object for queries: up to 64 MiB of them, and 80 MiB more with 50-bucket histograms.
 */
final class OutOfOrder {

  /** Samples of a full buffer. */
  static final int BUFFER_SAMPLES = 32;

  /** A decoded sample while it is sorted, and a histogram without its buckets. */
  private static final int DECODED_SAMPLE_BYTES = 64;

  private static final int DECODED_HISTOGRAM_BYTES = 112;

  /** An interval, and its slots in the lists that sort and join it. */
  private static final int INTERVAL_BYTES = 80;

  static final OutOfOrder NONE = new OutOfOrder(List.of(), SampleBuffer.EMPTY, Intervals.NONE);

  private final List<Chunk> chunks;
  private final SampleBuffer buffer;
  private final Intervals deleted;
  private final StartZeros zeros;
  private final Totals ofChunks;
  private final long oldestMs;
  private final long newestMs;
  private final long bytes;
  private final int sampleCount;

  /** Kept, so that adding a sample takes no longer in a series that has many chunks. */
  private record Totals(
      long oldestMs, long newestMs, long bytes, int sampleCount, boolean isAscending) {

    static Totals of(List<Chunk> chunks) {
      return new Totals(Long.MAX_VALUE, Long.MIN_VALUE, 0, 0, true).and(chunks);
    }

    Totals and(List<Chunk> more) {
      long oldest = oldestMs;
      long newest = newestMs;
      long size = bytes;
      int count = sampleCount;
      boolean ascends = isAscending;
      for (Chunk chunk : more) {
        ascends &= chunk.minMs() > newest;
        oldest = Math.min(oldest, chunk.minMs());
        newest = Math.max(newest, chunk.maxMs());
        size += chunk.data().length + HeadChunk.CHUNK_BYTES;
        count += chunk.sampleCount();
      }
      return new Totals(oldest, newest, size, count, ascends);
    }
  }

  /** The chunks are in the order in which they were closed; the buffer is not full. */
  OutOfOrder(List<Chunk> chunks, SampleBuffer buffer, Intervals deleted) {
    this(chunks, Totals.of(chunks), buffer, deleted, StartZeros.NONE);
  }

  private OutOfOrder(
      List<Chunk> chunks,
      Totals ofChunks,
      SampleBuffer buffer,
      Intervals deleted,
      StartZeros zeros) {
    this.zeros = zeros;
    this.chunks = chunks;
    this.ofChunks = ofChunks;
    this.buffer = buffer;
    this.deleted = deleted;
    int count = buffer.count();
    oldestMs = Math.min(ofChunks.oldestMs, count == 0 ? Long.MAX_VALUE : buffer.timestampMs(0));
    newestMs =
        Math.max(ofChunks.newestMs, count == 0 ? Long.MIN_VALUE : buffer.timestampMs(count - 1));
    bytes = ofChunks.bytes + buffer.bytes();
    sampleCount = ofChunks.sampleCount + count;
  }

  List<Chunk> chunks() {
    return chunks;
  }

  SampleBuffer buffer() {
    return buffer;
  }

  Intervals deleted() {
    return deleted;
  }

  OutOfOrder without(Intervals more) {
    return more.isEmpty()
        ? this
        : new OutOfOrder(chunks, ofChunks, buffer, deleted.with(more), zeros);
  }

  /** Returns a copy in which the existing samples in [fromMs, toMs] are deleted. */
  OutOfOrder delete(long fromMs, long toMs) {
    long minMs = Math.max(fromMs, oldestMs);
    long maxMs = Math.min(toMs, newestMs);
    return minMs > maxMs ? this : without(Intervals.NONE.with(minMs, maxMs));
  }

  /** Returns a copy whose samples replace these zeros on equal timestamps. */
  OutOfOrder replacing(StartZeros ofSeries) {
    return new OutOfOrder(chunks, ofChunks, buffer, deleted, ofSeries);
  }

  /**
   * The start zeros in [cutUpToMs, endMs) that samples here, deleted or not, have replaced. A
   * sample before the cut may have come when its zero was already final.
   */
  Intervals replaced(long cutUpToMs, long endMs) {
    if (zeros.isEmpty()) {
      return Intervals.NONE;
    }
    List<Interval> found = new ArrayList<>();
    forEachTime(timestampMs -> {
      if (timestampMs >= cutUpToMs && timestampMs < endMs && zeros.contains(timestampMs)) {
        found.add(new Interval(timestampMs, timestampMs));
      }
    });
    return Intervals.of(found);
  }

  /** The most memory that {@link #replaced} needs; 0 if it can find nothing. */
  long replacedBytes() {
    return (long) INTERVAL_BYTES * Math.min(zeros.count(), sampleCount);
  }

  boolean isEmpty() {
    return sampleCount == 0;
  }

  int sampleCount() {
    return sampleCount;
  }

  long bytes() {
    return bytes;
  }

  void forEachTime(LongConsumer action) {
    for (SampleCursor samples = buffer.samples(); samples.next(); ) {
      action.accept(samples.timestampMs());
    }
    for (Chunk chunk : chunks) {
      for (SampleCursor samples = chunk.samples(); samples.next(); ) {
        action.accept(samples.timestampMs());
      }
    }
  }

  /** Compares the sample at a timestamp with the histogram or, if that is null, the float. */
  Stored find(long timestampMs, long valueBits, @Nullable NativeHistogram histogram) {
    if (timestampMs > newestMs) {
      return Stored.NOTHING;
    }
    int place = buffer.find(timestampMs);
    if (place >= 0) {
      NativeHistogram there = buffer.histogram(place);
      boolean isSame =
          there == null
              ? histogram == null && buffer.valueBits(place) == valueBits
              : histogram != null && there.sameSample(histogram);
      return Stored.of(isSame);
    }
    if (timestampMs < ofChunks.oldestMs || timestampMs > ofChunks.newestMs) {
      return Stored.NOTHING;
    }
    for (Chunk chunk : candidates(timestampMs)) {
      if (chunk.minMs() <= timestampMs && timestampMs <= chunk.maxMs()) {
        SampleCursor samples = chunk.samples();
        if (samples.seek(timestampMs) && samples.timestampMs() == timestampMs) {
          return Stored.of(samples, valueBits, histogram);
        }
      }
    }
    return Stored.NOTHING;
  }

  /** The chunks that may have a time: one, if they came in order, as those of a backlog do. */
  private List<Chunk> candidates(long timestampMs) {
    if (!ofChunks.isAscending) {
      return chunks;
    }
    int low = 0;
    int high = chunks.size() - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (chunks.get(middle).maxMs() < timestampMs) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return chunks.subList(low, low + 1);
  }

  /** Returns a copy with a sample at a new timestamp, visible despite earlier deletes there. */
  OutOfOrder with(
      long timestampMs, long valueBits, @Nullable NativeHistogram histogram, long rangeMs) {
    SampleBuffer longer = buffer.with(timestampMs, valueBits, histogram);
    Intervals rest = deleted.without(timestampMs);
    if (longer.count() < BUFFER_SAMPLES) {
      return new OutOfOrder(chunks, ofChunks, longer, rest, zeros);
    }
    List<Chunk> closed = new ChunkEncoder(longer.samples(), rangeMs).all();
    List<Chunk> more = new ArrayList<>(chunks);
    more.addAll(closed);
    return new OutOfOrder(List.copyOf(more), ofChunks.and(closed), SampleBuffer.EMPTY, rest, zeros);
  }

  /** Returns a copy that has no deleted samples, and reports the time of each. */
  OutOfOrder withoutDeleted(long rangeMs, LongConsumer removed) {
    forEachTime(timestampMs -> {
      if (deleted.contains(timestampMs)) {
        removed.accept(timestampMs);
      }
    });
    LongPredicate isKept = timestampMs -> !deleted.contains(timestampMs);
    List<Chunk> kept = new ArrayList<>();
    for (Chunk chunk : chunks) {
      if (deleted.overlaps(chunk.minMs(), chunk.maxMs())) {
        SampleBuffer.Builder samples = new SampleBuffer.Builder(chunk.sampleCount());
        samples.addAll(chunk.samples());
        kept.addAll(new ChunkEncoder(samples.build().where(isKept).samples(), rangeMs).all());
      } else {
        kept.add(chunk);
      }
    }
    return new OutOfOrder(
        List.copyOf(kept), Totals.of(kept), buffer.where(isKept), Intervals.NONE, zeros);
  }

  /** Returns the samples in [fromMs, upToMs); both bounds are aligned. */
  OutOfOrder between(long fromMs, long upToMs) {
    if (isInside(fromMs, upToMs)) {
      return this;
    }
    return mayReach(fromMs, upToMs) ? select(time -> time >= fromMs && time < upToMs) : NONE;
  }

  long oldestMs() {
    return oldestMs;
  }

  long newestMs() {
    return newestMs;
  }

  /** Returns the samples outside [fromMs, upToMs); both bounds are aligned. */
  OutOfOrder outside(long fromMs, long upToMs) {
    if (isInside(fromMs, upToMs)) {
      return NONE;
    }
    return mayReach(fromMs, upToMs) ? select(time -> time < fromMs || time >= upToMs) : this;
  }

  /** Whether all samples are in [fromMs, upToMs). There must be at least one. */
  private boolean isInside(long fromMs, long upToMs) {
    return fromMs <= oldestMs && newestMs < upToMs;
  }

  /** Whether any sample may be in [fromMs, upToMs). */
  private boolean mayReach(long fromMs, long upToMs) {
    return oldestMs < upToMs && fromMs <= newestMs;
  }

  private OutOfOrder select(LongPredicate isWanted) {
    List<Chunk> some = chunks.stream().filter(chunk -> isWanted.test(chunk.minMs())).toList();
    SampleBuffer rest = buffer.where(isWanted);
    return some.isEmpty() && rest.isEmpty()
        ? NONE
        : new OutOfOrder(some, Totals.of(some), rest, deleted, zeros);
  }

  /** Whether a sample in [minMs, maxMs] is not deleted. */
  boolean reaches(long minMs, long maxMs) {
    for (Chunk chunk : chunks) {
      if (chunk.minMs() <= maxMs
          && chunk.maxMs() >= minMs
          && !deleted.covers(chunk.minMs(), chunk.maxMs())
          && !deleted.leaveNothingOf(chunk.samples(), minMs, maxMs)) {
        return true;
      }
    }
    return !deleted.leaveNothingOf(buffer.samples(), minMs, maxMs);
  }

  /** The memory that {@link #merged} needs. All histograms of a chunk have the same buckets. */
  long mergeBytes() {
    long total = bytes + (long) DECODED_SAMPLE_BYTES * sampleCount;
    for (Chunk chunk : chunks) {
      if (chunk.encoding() != Encoding.XOR) {
        SampleCursor samples = chunk.samples();
        if (samples.next()) {
          BucketLayout layout = samples.histogram().layout();
          long buckets = (long) layout.positive().bucketCount() + layout.negative().bucketCount();
          total += chunk.sampleCount() * (DECODED_HISTOGRAM_BYTES + Long.BYTES * buckets);
        }
      }
    }
    return total;
  }

  /** Re-encodes all samples as non-overlapping chunks that cross no block range boundary. */
  List<Chunk> merged(long rangeMs) {
    SampleBuffer.Builder all = new SampleBuffer.Builder(sampleCount);
    all.addAll(buffer.samples());
    for (Chunk chunk : chunks) {
      all.addAll(chunk.samples());
    }
    return new ChunkEncoder(all.build().samples(), rangeMs).all();
  }

  ChunkSeries toChunkSeries(Labels labels, long rangeMs) {
    return new ChunkSeries(labels, merged(rangeMs), deleted);
  }
}
