package io.rafttsdb.node.rules;

import io.rafttsdb.promql.PromQl.SeriesSource;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleCursor.SequentialCursor;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Samples.SampleKind;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.ShardRouting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The samples that a group's rules have recorded so far at one timestamp. Later rules see them, but
 * they are stored only when the whole group commits. Not thread-safe.
 */
final class Recorded {

  /** The bits of a float, or a histogram. */
  record Result(long bits, @Nullable NativeHistogram histogram) {
    static Result of(double value) {
      return new Result(Double.doubleToRawLongBits(value), null);
    }
  }

  private final long timeMs;
  private final SortedMap<Labels, Result> results = new TreeMap<>();

  Recorded(long timeMs) {
    this.timeMs = timeMs;
  }

  /** Returns whether the series is new; the first rule to record a series wins. */
  boolean add(Labels labels, Result result) {
    return results.putIfAbsent(labels, result) == null;
  }

  /** Adds stale markers for series that are no longer recorded. */
  void end(Collection<Labels> gone) {
    gone.forEach(labels -> add(labels, new Result(Samples.STALE, null)));
  }

  ShardedSamples byShard(int shards) {
    Map<Integer, SampleBatch.Builder> builders = new HashMap<>();
    results.forEach((labels, result) -> {
      int shard = ShardRouting.shardOf(labels, shards);
      SampleBatch.Builder batch = builders.computeIfAbsent(shard, _ -> new SampleBatch.Builder());
      batch.series(labels);
      if (result.histogram == null) {
        batch.sample(timeMs, result.bits);
      } else {
        batch.histogram(timeMs, result.histogram);
      }
    });
    Map<Integer, SampleBatch> parts = new TreeMap<>();
    builders.forEach((shard, batch) -> parts.put(shard, batch.build()));
    return new ShardedSamples(parts);
  }

  /** A view of the storage that includes these results. */
  SeriesSource over(SeriesSource storage) {
    return selections -> {
      List<List<SeriesView>> below = storage.select(selections);
      List<List<SeriesView>> all = new ArrayList<>();
      for (int i = 0; i < below.size(); i++) {
        all.add(with(below.get(i), selections.get(i)));
      }
      return all;
    };
  }

  private List<SeriesView> with(List<SeriesView> below, Selection selection) {
    if (timeMs < selection.minMs() || timeMs > selection.maxMs()) {
      return below;
    }
    SortedMap<Labels, Result> added = new TreeMap<>();
    results.forEach((labels, result) -> {
      if (selection.matchers().stream().allMatch(each -> each.matches(labels.get(each.name())))) {
        added.put(labels, result);
      }
    });
    if (added.isEmpty()) {
      return below;
    }
    List<SeriesView> all = new ArrayList<>();
    for (SeriesView series : below) {
      Result result = added.remove(series.labels());
      all.add(result == null ? series : new Extended(series.labels(), series, timeMs, result));
    }
    added.forEach((labels, result) -> all.add(new Extended(labels, null, timeMs, result)));
    all.sort(Comparator.comparing(SeriesView::labels));
    return all;
  }

  /** A stored series, if there is one, plus the recorded sample. */
  private record Extended(Labels labels, @Nullable SeriesView stored, long timeMs, Result result)
      implements SeriesView {
    @Override
    public SampleCursor samples() {
      return new ExtendedCursor(stored == null ? null : stored.samples(), timeMs, result);
    }
  }

  /** Gives the stored samples before the result, the result, and the stored ones after it. */
  private static final class ExtendedCursor implements SequentialCursor {
    private final long timeMs;
    private final Result result;

    /** Null once it has no more samples. */
    private @Nullable SampleCursor stored;

    private boolean isBegun;
    private boolean isResultGiven;
    private boolean isOnResult;

    ExtendedCursor(@Nullable SampleCursor stored, long timeMs, Result result) {
      this.stored = stored;
      this.timeMs = timeMs;
      this.result = result;
    }

    @Override
    public boolean next() {
      boolean isRepeat = isOnResult && stored != null && stored.timestampMs() == timeMs;
      if (stored != null && (!isOnResult || isRepeat)) {
        stored = stored.next() ? stored : null;
      }
      isBegun = true;
      isResultGiven |= isOnResult;
      isOnResult = !isResultGiven && (stored == null || stored.timestampMs() >= timeMs);
      return isOnSample();
    }

    @Override
    public boolean isOnSample() {
      return isBegun && (isOnResult || stored != null);
    }

    @Override
    public long timestampMs() {
      return isOnResult ? timeMs : below().timestampMs();
    }

    @Override
    public SampleKind kind() {
      if (!isOnResult) {
        return below().kind();
      }
      return result.histogram == null ? SampleKind.FLOAT : result.histogram.kind();
    }

    @Override
    public long valueBits() {
      if (!isOnResult) {
        return below().valueBits();
      }
      if (result.histogram != null) {
        throw new NotAFloat(result.histogram.kind());
      }
      return result.bits;
    }

    @Override
    public NativeHistogram histogram() {
      if (!isOnResult) {
        return below().histogram();
      }
      if (result.histogram == null) {
        throw new IllegalStateException("a histogram was asked for at a float");
      }
      return result.histogram;
    }

    private SampleCursor below() {
      if (stored == null) {
        throw new IllegalStateException("expected a sample, found the end");
      }
      return stored;
    }
  }
}
