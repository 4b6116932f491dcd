package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.head.HeadQuerier;
import io.rafttsdb.storage.head.HeadQuerier.SelectedHeadSeries;
import io.rafttsdb.storage.head.HeadSeriesView;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.QueryFailure.QueryOvertaken;
import io.rafttsdb.storage.model.QueryFailure.UnreadableChunks;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the times at which the Head has other values than an import. An imported block outranks the
 * Head's out-of-order samples, so it would replace them although they were acknowledged.
 */
public final class HeadConflicts implements AutoCloseable {

  private final SelectedHeadSeries captured;
  private final List<HeadSeriesView> series;
  private final Selection range;

  private HeadConflicts(SelectedHeadSeries captured, Selection range) {
    this.captured = captured;
    this.series = captured.series().isEmpty() ? List.of() : captured.series().getFirst();
    this.range = range;
  }

  /** Holds the Head's samples in [minMs, endMs) as they are now, as a query does. */
  public static HeadConflicts open(HeadQuerier head, long minMs, long endMs) throws IOException {
    Selection range = new Selection(List.of(), minMs, endMs - 1);
    boolean mayOverlap =
        endMs > head.cutUpToMs() || head.outOfOrderRanges().stream().anyMatch(ms -> ms < endMs);
    try {
      return new HeadConflicts(
          mayOverlap ? head.select(List.of(range), Integer.MAX_VALUE) : head.state(), range);
    } catch (QueryOvertaken e) {
      throw new IOException("the Head changes too fast to compare with it: try again later", e);
    }
  }

  /** Intervals that contain the conflicting samples of an imported series, and no other of them. */
  Intervals of(ChunkSeries imported) {
    int position = positionOf(imported.labels());
    if (position < 0) {
      return Intervals.NONE;
    }
    try {
      return differences(
          SeriesMerge.cursor(List.of(imported), range.minMs(), range.maxMs()),
          series.get(position).samples());
    } catch (UnreadableChunks e) {
      throw new UncheckedIOException(
          new IOException("can't compare it with the Head: " + e.getMessage(), e));
    }
  }

  private int positionOf(Labels labels) {
    int low = 0;
    int high = series.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int order = series.get(middle).labels().compareTo(labels);
      if (order == 0) {
        return middle;
      } else if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return -1;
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

  @Override
  public void close() {
    captured.close();
  }
}
