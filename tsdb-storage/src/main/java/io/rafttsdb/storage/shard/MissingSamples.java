package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.block.merge.SeriesMerge.SortedMerge;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.file.Scratch;
import io.rafttsdb.storage.file.Spool;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.shard.HeadConflicts.Overlap;
import io.rafttsdb.storage.shard.part.OccupiedRanges;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;

/**
 * What a block that is being imported has, and a shard's blocks lack: the series with a missing
 * sample, and the block ranges with one. Only those are imported, so that undoing a delete from a
 * backup does not double the shard's size, which could make retention drop its oldest blocks.
 *
 * <p>As a {@link BlockReader} it has those series in full; what the shard has outranks them. A
 * sample that only the Head has too still counts as missing.
 */
public final class MissingSamples implements BlockReader, AutoCloseable {

  private final BlockReader source;
  private final BlockMeta meta;
  private final HeadConflicts head;
  private final OccupiedRanges ranges;

  /** Lengths of the runs of series in the source: complete and incomplete ones in turns. */
  private final Spool<Long> runs;

  private long chunks;
  private long equal;
  private long conflicts;

  private MissingSamples(
      BlockReader source, BlockMeta meta, HeadConflicts head, long blockRangeMs, Scratch scratch)
      throws IOException {
    this.source = source;
    this.meta = meta;
    this.head = head;
    this.runs = new Spool<>(scratch, Spool.NUMBERS);
    this.ranges = new OccupiedRanges(blockRangeMs, meta.minMs(), meta.endMs());
  }

  /**
   * Compares the samples of the series that both sides have. A read error may be of either side.
   *
   * @param stored the shard's overlapping blocks with their deletes, in manifest order
   */
  public static MissingSamples find(
      BlockReader source,
      BlockMeta meta,
      List<BlockReader> stored,
      HeadConflicts head,
      long blockRangeMs,
      Scratch scratch)
      throws IOException, InterruptedException {
    MissingSamples missing = new MissingSamples(source, meta, head, blockRangeMs, scratch);
    try {
      missing.compareWith(new StoredSeries(stored));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } catch (CorruptChunk e) {
      throw new IOException("a chunk can't be decoded: " + e.getMessage(), e);
    }
    return missing;
  }

  private void compareWith(StoredSeries stored) throws IOException, InterruptedException {
    long runLength = 0;
    boolean wasIncomplete = false;
    for (Iterator<ChunkSeries> all = source.series(); all.hasNext(); runLength++) {
      if (Thread.interrupted()) {
        throw new InterruptedException(
            "interrupted while comparing block " + meta.ulid() + " with stored samples");
      }
      ChunkSeries series = all.next();
      List<ChunkSeries> there = stored.advanceTo(series.labels());
      Overlap inHead = head.of(series);
      boolean isNew = there.isEmpty() && inHead.differing().isEmpty();
      boolean isIncomplete = isNew ? ranges.add(series) : compare(series, there, inHead);
      if (isIncomplete != wasIncomplete) {
        runs.add(runLength);
        runLength = 0;
        wasIncomplete = isIncomplete;
      }
      chunks += isIncomplete ? series.chunks().size() : 0;
    }
    runs.add(runLength);
    runs.endSequence();
  }

  /**
   * Returns whether a sample is missing. Compares with the value that is served: the Head's
   * in-order one, else the blocks', else the Head's out-of-order one.
   */
  private boolean compare(ChunkSeries series, List<ChunkSeries> there, Overlap inHead) {
    SampleCursor wanted = SeriesMerge.cursor(List.of(series), meta.minMs(), meta.endMs() - 1);
    SampleCursor stored = SeriesMerge.cursor(there, meta.minMs(), meta.endMs() - 1);
    boolean isAnyMissing = false;
    while (wanted.next()) {
      long timestampMs = wanted.timestampMs();
      if (!stored.seek(timestampMs) || stored.timestampMs() != timestampMs) {
        if (inHead.differing().contains(timestampMs)) {
          conflicts++;
        } else {
          ranges.add(timestampMs);
          isAnyMissing = true;
        }
      } else if (inHead.inOrder().contains(timestampMs)
          ? !inHead.differing().contains(timestampMs)
          : haveSameValue(wanted, stored)) {
        equal++;
      } else {
        conflicts++;
      }
    }
    return isAnyMissing;
  }

  static boolean haveSameValue(SampleCursor one, SampleCursor other) {
    if (one.kind() != other.kind()) {
      return false;
    }
    return one.kind() == SampleKind.FLOAT
        ? one.valueBits() == other.valueBits()
        : one.histogram().sameSample(other.histogram());
  }

  public OccupiedRanges ranges() {
    return ranges;
  }

  /** Whether the shard has a sample at the time of, or in place of, any of the block's. */
  public boolean overlapsStored() {
    return equal + conflicts > 0 || (source instanceof SamplesForGaps gaps && gaps.leavesAnyOut());
  }

  /** Samples that can't be imported, because the shard has another value at their time. */
  public long conflicts() {
    return conflicts;
  }

  /** About what share of the block the series with missing samples take, from 0 to 1. */
  public double share() {
    return Math.min(1, (double) chunks / Math.max(1, meta.stats().chunks()));
  }

  @Override
  public Iterator<String> symbols() throws IOException {
    return source.symbols();
  }

  @Override
  public Iterator<ChunkSeries> series() throws IOException {
    Replay replay = new Replay(runs.read(0));
    return BlockReader.stream(source.series()).filter(_ -> replay.isNextIncomplete()).iterator();
  }

  @Override
  public void close() {
    runs.close();
  }

  private static final class Replay {
    private final Iterator<Long> runs;
    private boolean isIncomplete = true;
    private long left;

    Replay(Iterator<Long> runs) {
      this.runs = runs;
    }

    boolean isNextIncomplete() {
      while (left == 0) {
        left = runs.next();
        isIncomplete = !isIncomplete;
      }
      left--;
      return isIncomplete;
    }
  }

  /** Looks up series in several blocks, in the order of their labels. */
  static final class StoredSeries {

    private final Iterator<List<ChunkSeries>> rest;
    private List<ChunkSeries> current = List.of();

    StoredSeries(List<BlockReader> blocks) throws IOException {
      List<Iterator<ChunkSeries>> series = new ArrayList<>();
      for (BlockReader block : blocks) {
        series.add(block.series());
      }
      rest = new SortedMerge<>(series, ChunkSeries::labels, Comparator.<Labels>naturalOrder());
    }

    /** The series with these labels in each block that has it. */
    List<ChunkSeries> advanceTo(Labels labels) {
      while ((current.isEmpty() || currentLabels().compareTo(labels) < 0) && rest.hasNext()) {
        current = rest.next();
      }
      return !current.isEmpty() && currentLabels().equals(labels) ? current : List.of();
    }

    private Labels currentLabels() {
      return current.getFirst().labels();
    }
  }
}
