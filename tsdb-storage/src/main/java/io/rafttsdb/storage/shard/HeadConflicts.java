package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.api.QueryFailure.EngineClosed;
import io.rafttsdb.storage.api.QueryFailure.QueryOvertaken;
import io.rafttsdb.storage.api.QueryFailure.UnreadableChunks;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.head.HeadQuerier;
import io.rafttsdb.storage.head.HeadQuerier.SelectedHeadSeries;
import io.rafttsdb.storage.head.HeadSeriesView;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * Finds the times at which the Head has other values than an import. The in-order samples outrank
 * all blocks, so at their times the Head alone decides what is served.
 *
 * <p>It looks up one series at a time, so its memory does not depend on the size of the Head. It
 * may miss samples that arrive or are cut off meanwhile. They outrank the import all the same, and
 * a second comparison counts them.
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

  /**
   * Intervals that contain these samples of an imported series, and no other of them.
   *
   * @param differing those for which the Head has another value
   * @param inOrder those for which it has an in-order sample, whatever its value
   */
  record Overlap(Intervals differing, Intervals inOrder) {
    static final Overlap NONE = new Overlap(Intervals.NONE, Intervals.NONE);
  }

  Overlap of(ChunkSeries imported) {
    return read(
        imported.labels(),
        found -> found.map(inHead -> overlap(imported, inHead)).orElse(Overlap.NONE));
  }

  /** The cursor is valid only during the call. */
  <T> T withSamplesOf(Labels series, Function<Optional<SampleCursor>, T> reader) {
    return read(series, found -> reader.apply(found.map(HeadSeriesView::samples)));
  }

  private <T> T read(Labels series, Function<Optional<HeadSeriesView>, T> reader) {
    if (!mayOverlap) {
      return reader.apply(Optional.empty());
    }
    try (SelectedHeadSeries selected = head.selectOne(series, minMs, maxMs)) {
      return reader.apply(selected.series().getFirst().stream().findFirst());
    } catch (UnreadableChunks | QueryOvertaken | EngineClosed e) {
      throw new UncheckedIOException(
          new IOException("failed to compare the block with the Head: " + e.getMessage(), e));
    }
  }

  private Overlap overlap(ChunkSeries imported, HeadSeriesView inHead) {
    HeadSeriesView.HeadPart first = inHead.parts().getFirst();
    return new Overlap(
        where(imported, inHead.samples(), (a, b) -> !MissingSamples.haveSameValue(a, b)),
        first.outOfOrder() == null
            ? where(imported, first.chunks().samples(), (_, _) -> true)
            : Intervals.NONE);
  }

  /** The runs of imported samples for which the Head has one that passes the test. */
  private Intervals where(
      ChunkSeries imported, SampleCursor inHead, BiPredicate<SampleCursor, SampleCursor> test) {
    SampleCursor wanted = SeriesMerge.cursor(List.of(imported), minMs, maxMs);
    List<Interval> found = new ArrayList<>();
    boolean isInRun = false;
    while (wanted.next() && inHead.seek(wanted.timestampMs())) {
      long timestampMs = wanted.timestampMs();
      boolean passes = inHead.timestampMs() == timestampMs && test.test(wanted, inHead);
      if (passes) {
        found.add(new Interval(isInRun ? found.removeLast().minMs() : timestampMs, timestampMs));
      }
      isInRun = passes;
    }
    return Intervals.of(found);
  }
}
