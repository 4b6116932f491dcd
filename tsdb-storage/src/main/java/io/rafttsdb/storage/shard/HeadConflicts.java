package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.head.HeadQuerier;
import io.rafttsdb.storage.head.HeadQuerier.SelectedHeadSeries;
import io.rafttsdb.storage.head.HeadSeriesView;
import io.rafttsdb.storage.model.QueryFailure.EngineClosed;
import io.rafttsdb.storage.model.QueryFailure.QueryOvertaken;
import io.rafttsdb.storage.model.QueryFailure.UnreadableChunks;
import io.rafttsdb.storage.model.SampleCursor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the times at which the Head has other values than an import. An imported block outranks the
 * Head's out-of-order samples, so it would replace them although they were acknowledged.
 *
 * <p>It looks up one series at a time, so its memory does not depend on the size of the Head. It
 * need not see samples that are cut off meanwhile: their part enters the manifest before the
 * import's, and so outranks it.
 */
public final class HeadConflicts {

  private final HeadQuerier head;
  private final long minMs;
  private final long maxMs;
  private final boolean mayOverlap;

  /** Compares the samples in [minMs, endMs). */
  public HeadConflicts(HeadQuerier head, long minMs, long endMs) {
    this.head = head;
    this.minMs = minMs;
    this.maxMs = endMs - 1;
    this.mayOverlap =
        endMs > head.cutUpToMs() || head.outOfOrderRanges().stream().anyMatch(ms -> ms < endMs);
  }

  /** Intervals that contain the conflicting samples of an imported series, and no other of them. */
  Intervals of(ChunkSeries imported) {
    if (!mayOverlap) {
      return Intervals.NONE;
    }
    try (SelectedHeadSeries selected = head.selectOne(imported.labels(), minMs, maxMs)) {
      List<HeadSeriesView> found = selected.series().getFirst();
      return found.isEmpty()
          ? Intervals.NONE
          : differences(
              SeriesMerge.cursor(List.of(imported), minMs, maxMs), found.getFirst().samples());
    } catch (UnreadableChunks | QueryOvertaken | EngineClosed e) {
      throw new UncheckedIOException(
          new IOException("can't compare it with the Head: " + e.getMessage(), e));
    }
  }

  private static Intervals differences(SampleCursor wanted, SampleCursor inHead) {
    List<Interval> found = new ArrayList<>();
    boolean isInRun = false;
    while (wanted.next() && inHead.seek(wanted.timestampMs())) {
      long timestampMs = wanted.timestampMs();
      boolean differs =
          inHead.timestampMs() == timestampMs && !MissingSamples.haveSameValue(wanted, inHead);
      if (differs) {
        found.add(new Interval(isInRun ? found.removeLast().minMs() : timestampMs, timestampMs));
      }
      isInRun = differs;
    }
    return Intervals.of(found);
  }
}
