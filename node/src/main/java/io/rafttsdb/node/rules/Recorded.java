package io.rafttsdb.node.rules;

import io.rafttsdb.promql.PromQl.SeriesSource;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.RequestBudget;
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
import java.util.LinkedHashMap;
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

  /** A result with its labels' object, its map entries and its row in a batch. */
  private static final int RESULT_BYTES = 224;

  /** What {@link #over} allocates for a series that it adds to a selection. */
  private static final int SELECTED_BYTES = 96;

  private final long timeMs;
  private final int shards;
  private final SortedMap<Labels, Result> results = new TreeMap<>();

  /** So that a selector need not look at the results of all earlier rules. */
  private final Map<String, List<Labels>> byMetric = new HashMap<>();

  private EntrySize size = EntrySize.EMPTY;

  Recorded(long timeMs, int shards) {
    this.timeMs = timeMs;
    this.shards = shards;
  }

  /** The results of one rule, which count once all of them are there. */
  final class Draft {
    private final RequestBudget budget;
    private final Map<Labels, Result> added = new LinkedHashMap<>();
    private EntrySize total = size;

    /** The budget is charged for the results and for committing them. */
    Draft(RequestBudget budget) {
      this.budget = budget;
    }

    /** Returns false if the draft has this series already. */
    boolean add(Labels labels, Result result) {
      long rowBytes = EntrySize.rowBytes(labels, result);
      budget.charge(RESULT_BYTES + (1 + EntrySize.COPIES) * rowBytes);
      if (!results.containsKey(labels)) {
        total = total.plus(ShardRouting.shardOf(labels, shards), rowBytes);
      }
      return added.putIfAbsent(labels, result) == null;
    }

    /** The size of the entry with this draft. */
    EntrySize total() {
      return total;
    }

    /** The first rule to record a series wins. */
    void record() {
      added.forEach((labels, result) -> {
        if (results.putIfAbsent(labels, result) == null) {
          byMetric.computeIfAbsent(labels.metricName(), _ -> new ArrayList<>()).add(labels);
        }
      });
      size = total;
    }
  }

  /**
   * Adds stale markers for those of these series that were not recorded. Adds none if they don't
   * fit into the entry beside {@code stateBytes}: the series then end after the lookback.
   */
  void end(Collection<Labels> series, long stateBytes, RequestBudget budget) {
    Draft markers = new Draft(budget);
    for (Labels labels : series) {
      if (!results.containsKey(labels)
          && markers.add(labels, new Result(Samples.STALE, null))
          && !markers.total.fits(stateBytes)) {
        return;
      }
    }
    markers.record();
  }

  ShardedSamples byShard() {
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

  /** A view of the storage that includes these results, and charges the query's budget. */
  SeriesSource over(SeriesSource storage, RequestBudget budget) {
    return selections -> {
      List<List<SeriesView>> below = storage.select(selections);
      List<List<SeriesView>> all = new ArrayList<>();
      for (int i = 0; i < below.size(); i++) {
        all.add(with(below.get(i), selections.get(i), budget));
      }
      return all;
    };
  }

  private List<SeriesView> with(List<SeriesView> below, Selection selection, RequestBudget budget) {
    if (timeMs < selection.minMs() || timeMs > selection.maxMs()) {
      return below;
    }
    SortedMap<Labels, Result> added = new TreeMap<>();
    for (Labels labels : candidates(selection)) {
      budget.checkDeadline();
      if (selection.matchers().stream()
          .allMatch(each -> each.matches(labels.get(each.name()), budget))) {
        budget.charge(SELECTED_BYTES);
        added.put(labels, results.get(labels));
      }
    }
    if (added.isEmpty()) {
      return below;
    }
    budget.charge(3L * Integer.BYTES * below.size()); // the list grows, and is sorted
    List<SeriesView> all = new ArrayList<>();
    for (SeriesView series : below) {
      Result result = added.remove(series.labels());
      all.add(result == null ? series : new Extended(series.labels(), series, timeMs, result));
    }
    added.forEach((labels, result) -> all.add(new Extended(labels, null, timeMs, result)));
    all.sort(Comparator.comparing(SeriesView::labels));
    return all;
  }

  private Collection<Labels> candidates(Selection selection) {
    for (Matcher each : selection.matchers()) {
      if (each.type() == Matcher.Type.EQUAL && each.name().equals(Labels.METRIC_NAME)) {
        return byMetric.getOrDefault(each.value(), List.of());
      }
    }
    return results.keySet();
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
