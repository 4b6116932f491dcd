package io.rafttsdb.node.query;

import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.promql.SeriesSource;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.QueryFailure.LimitExceeded;
import io.rafttsdb.storage.api.SampleChanges.Mark;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ChargedStrings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.MetricMetadata.SelectedMetadata;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SelectedExemplars;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A single view of all shards. Each series is in exactly one shard, and each shard is read at its
 * own log index. Thread-safe.
 *
 * @param only a matcher added to every selection; null for no restriction
 */
record ShardedStorage(List<ShardReader> shards, @Nullable Matcher only) {

  /** Suffixes that the series of a metric family may add to its name. */
  private static final List<String> SUFFIXES =
      List.of("_total", "_bucket", "_sum", "_count", "_gsum", "_gcount", "_created", "_info");

  ShardedStorage {
    shards = List.copyOf(shards);
  }

  ShardedStorage(List<ShardReader> shards) {
    this(shards, null);
  }

  /** Restricts the view to the series with a label, and to their metadata. */
  ShardedStorage restrictedTo(UserLabel label) {
    if (only != null) {
      throw new IllegalStateException("restricted to " + only + " already");
    }
    return new ShardedStorage(shards, matcher(label));
  }

  static Matcher matcher(UserLabel label) {
    return new Matcher(Matcher.Type.EQUAL, label.name(), label.value());
  }

  /** The unrestricted shards; throws on a restricted view. */
  @Override
  public List<ShardReader> shards() {
    if (only != null) {
      throw new IllegalStateException("expected to read series with " + only + ", not all");
    }
    return shards;
  }

  /** The label that is removed from the series of HA pairs; empty if there is none. */
  String replicaLabel() {
    Settings settings = shards.isEmpty() ? null : shards.getFirst().settings();
    return settings == null ? "" : settings.ingest().replicaLabel();
  }

  private List<Selection> visible(List<Selection> selections) {
    return only == null
        ? selections
        : selections.stream()
            .map(each -> new Selection(visibleBy(each.matchers()), each.minMs(), each.maxMs()))
            .toList();
  }

  private List<Matcher> visibleBy(List<Matcher> matchers) {
    return only == null ? matchers : Stream.concat(matchers.stream(), Stream.of(only)).toList();
  }

  /** A querier for one read, charged to its budget. */
  Querier querier(RequestBudget budget) {
    return querier(budget, Querier.SERIES_MAX);
  }

  Querier querier(RequestBudget budget, int seriesMax) {
    return new Querier(budget, seriesMax);
  }

  private static int count(SelectedSeries selected) {
    return selected.series().stream().mapToInt(List::size).sum();
  }

  /** Finds label names or values. The result stays charged. */
  @FunctionalInterface
  interface StringLookup {
    List<String> in(ShardedStorage storage, List<Selection> selections, BudgetScope budget);
  }

  /** Label names of the series that any of the selections has, sorted bytewise. */
  List<String> labelNames(List<Selection> selections, BudgetScope budget) {
    List<Selection> visible = visible(selections);
    return union(budget, (shard, scope) -> shard.labelNames(visible, scope));
  }

  /** Values of a label in the series that any of the selections has, sorted bytewise. */
  List<String> labelValues(String name, List<Selection> selections, BudgetScope budget) {
    List<Selection> visible = visible(selections);
    return union(budget, (shard, scope) -> shard.labelValues(name, visible, scope));
  }

  List<SelectedExemplars> exemplars(
      List<List<Matcher>> selectors, long minMs, long maxMs, BudgetScope budget) {
    List<List<Matcher>> visible = selectors.stream().map(this::visibleBy).toList();
    return shards.stream().map(shard -> shard.exemplars(visible, minMs, maxMs, budget)).toList();
  }

  /**
   * The metadata of each shard; a family is in at most one. A restricted view has the metadata of
   * its visible metrics, whoever wrote it.
   */
  List<SelectedMetadata> metadata(BudgetScope budget) {
    List<SelectedMetadata> all = shards.stream().map(ShardReader::metadata).toList();
    if (only == null) {
      return all;
    }
    all.forEach(shard -> budget.charge((long) BudgetScope.SLOT_BYTES * shard.families().size()));
    try (BudgetScope names = budget.nested()) {
      Selection ever = new Selection(List.of(), Long.MIN_VALUE, Long.MAX_VALUE);
      List<String> visible = labelValues(Labels.METRIC_NAME, List.of(ever), names);
      names.charge((long) BudgetScope.ENTRY_BYTES * visible.size());
      Set<String> metrics = new HashSet<>(visible);
      return all.stream()
          .map(shard ->
              new SelectedMetadata(
                  shard.index(),
                  shard.families().stream().filter(each -> isOf(each.family(), metrics)).toList()))
          .toList();
    }
  }

  private static boolean isOf(String family, Set<String> metrics) {
    return metrics.contains(family)
        || SUFFIXES.stream().anyMatch(suffix -> metrics.contains(family + suffix));
  }

  private List<String> union(
      BudgetScope budget, BiFunction<ShardReader, BudgetScope, List<String>> lookup) {
    if (shards.size() == 1) {
      return lookup.apply(shards.getFirst(), budget);
    }
    ChargedStrings found = new ChargedStrings(budget);
    for (ShardReader shard : shards) {
      try (BudgetScope ofShard = budget.nested()) {
        lookup.apply(shard, ofShard).forEach(found::add);
      }
    }
    return found.toSorted();
  }

  /** Each shard's current log index; a later read sees this one or a higher one. */
  List<Long> publishedIndexes() {
    return shards.stream().map(ShardReader::publishedIndex).toList();
  }

  /** The states of all shards, for {@link #changedFromMs}. */
  List<Mark> marks() {
    return shards.stream().map(ShardReader::mark).toList();
  }

  /** Samples before this time are unchanged since the marks; Long.MIN_VALUE if any may differ. */
  long changedFromMs(List<Mark> since) {
    long changedMs = since.size() == shards.size() ? Long.MAX_VALUE : Long.MIN_VALUE;
    for (int i = 0; i < shards.size() && changedMs > Long.MIN_VALUE; i++) {
      changedMs = Math.min(changedMs, shards.get(i).changedFromMs(since.get(i)));
    }
    return changedMs;
  }

  /** Selects the series of one query within its budget, and records each shard's log index. */
  final class Querier implements SeriesSource, AutoCloseable {
    /** Maximum series over all distinct selectors of a query. */
    static final int SERIES_MAX = 2_000_000;

    /** A selection's entry among the distinct ones, its restricted copy, and its slots in lists. */
    private static final int SELECTION_BYTES = 192;

    private final RequestBudget request;
    private final BudgetScope budget;
    private final int seriesMax;
    private final List<SelectedSeries> selected = new ArrayList<>(1);
    private List<Long> indexes = List.of();
    private long count;
    private boolean hasFailed;

    private Querier(RequestBudget request, int seriesMax) {
      this.request = request;
      this.budget = new BudgetScope(request);
      this.seriesMax = seriesMax;
    }

    /** Equal selections are selected once, and get the same list. */
    @Override
    public List<List<SeriesView>> select(List<Selection> selections) {
      hasFailed = true;
      budget.charge((long) SELECTION_BYTES * selections.size());
      List<Selection> distinct = new ArrayList<>();
      Map<Selection, Integer> places = new HashMap<>();
      int[] placeOf = new int[selections.size()];
      for (int k = 0; k < placeOf.length; k++) {
        budget.work(1L + selections.get(k).matchers().size());
        placeOf[k] = places.computeIfAbsent(selections.get(k), _ -> distinct.size());
        if (placeOf[k] == distinct.size()) {
          distinct.add(selections.get(k));
        }
      }
      List<SelectedSeries> ofShards = selectInShards(visible(distinct));
      indexes = ofShards.stream().map(SelectedSeries::index).toList();
      // A shard makes views on each access but charges them once, so repeats must share them.
      boolean hasRepeats = distinct.size() < selections.size();
      List<List<SeriesView>> found =
          ofShards.size() == 1 && !hasRepeats ? ofShards.getFirst().series() : merged(ofShards);
      hasFailed = false;
      return Arrays.stream(placeOf).mapToObj(found::get).toList();
    }

    /** Throws {@link LimitExceeded} above the limit on all shards' series together. */
    private List<SelectedSeries> selectInShards(List<Selection> selections) {
      List<SelectedSeries> ofShards = new ArrayList<>(shards.size());
      int left = seriesMax;
      for (ShardReader shard : shards) {
        try {
          ofShards.add(shard.select(selections, left, request));
        } catch (LimitExceeded e) {
          throw new LimitExceeded(seriesMax); // the other names only what was left of it
        }
        selected.add(ofShards.getLast());
        left -= ShardedStorage.count(ofShards.getLast());
      }
      count += seriesMax - left;
      return ofShards;
    }

    private List<List<SeriesView>> merged(List<SelectedSeries> shards) {
      shards.forEach(
          shard -> budget.charge((long) BudgetScope.SLOT_BYTES * ShardedStorage.count(shard)));
      List<List<SeriesView>> merged = new ArrayList<>();
      for (int k = 0; k < shards.getFirst().series().size(); k++) {
        List<SeriesView> all = new ArrayList<>();
        for (SelectedSeries shard : shards) {
          all.addAll(shard.series().get(k));
        }
        all.sort(budget.counting(Comparator.comparing(SeriesView::labels)));
        merged.add(all);
      }
      return merged;
    }

    /** Each shard's log index at the last selection; empty before the first. */
    List<Long> indexes() {
      return indexes;
    }

    /** Number of series selected, over all distinct selectors. */
    long count() {
      return count;
    }

    /** Whether the last selection ended with an exception. */
    boolean hasFailed() {
      return hasFailed;
    }

    /** Releases what was selected; the querier may then select again. */
    @Override
    public void close() {
      selected.forEach(SelectedSeries::close);
      selected.clear();
      budget.close();
      count = 0;
    }
  }
}
