package io.rafttsdb.node.query;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.read.FindFirst;
import io.rafttsdb.node.read.FindLabels;
import io.rafttsdb.node.read.FindUnchanged;
import io.rafttsdb.node.read.SelectSeries;
import io.rafttsdb.node.read.ShardAnswer;
import io.rafttsdb.node.read.ShardOperation;
import io.rafttsdb.node.read.ShardSeriesMerge;
import io.rafttsdb.node.read.ShardSet;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.promql.SeriesSource;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.QueryFailure.LimitExceeded;
import io.rafttsdb.storage.api.SampleChanges.Mark;
import io.rafttsdb.storage.api.SampleChanges.Unchanged;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ChargedStrings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.SelectedMetadata;
import io.rafttsdb.storage.model.RequestBudget;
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
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A single view of all shards. Each series is in exactly one shard, and each shard is read at its
 * own log index. It belongs to one read, and is used by one thread at a time.
 */
final class ShardedStorage {

  /** Suffixes that the series of a metric family may add to its name. */
  private static final List<String> SUFFIXES =
      List.of("_total", "_bucket", "_sum", "_count", "_gsum", "_gcount", "_created", "_info");

  private final ShardSet shards;

  /** Only series with this label are visible; null for no restriction. */
  private final @Nullable UserLabel only;

  ShardedStorage(ShardSet shards) {
    this(shards, null);
  }

  ShardedStorage(List<ShardReader> shards) {
    this(ShardSet.of(shards));
  }

  private ShardedStorage(ShardSet shards, @Nullable UserLabel only) {
    this.shards = shards;
    this.only = only;
  }

  /** Restricts the view to the series with a label, and to their metadata. */
  ShardedStorage restrictedTo(UserLabel label) {
    requireUnrestricted();
    return new ShardedStorage(shards, label);
  }

  private void requireUnrestricted() {
    if (only != null) {
      throw new IllegalStateException("expected to read series with " + only + ", not all");
    }
  }

  static Matcher matcher(UserLabel label) {
    return new Matcher(Matcher.Type.EQUAL, label.name(), label.value());
  }

  /** See {@link ShardSet#allLocal}; throws on a restricted view. */
  Optional<List<ShardReader>> allLocal() {
    requireUnrestricted();
    return shards.allLocal();
  }

  /** Waits until every shard can be read, including those on other nodes and shard 0. */
  void awaitAll() throws ApiError, InterruptedException {
    shards.awaitRemote();

    ShardReader _ = shards.awaitHome();
  }

  boolean hasRemoteShards() {
    return shards.allLocal().isEmpty();
  }

  /** Empty outside a cluster. */
  Optional<Placement> placement() {
    return shards.placement();
  }

  @Nullable Settings settings() {
    return shards.settings();
  }

  SampleQuota quotaOf(String tenant) {
    return new SampleQuota(tenant, TenantSettings.in(shards.settings()).querySamplesMaxOf(tenant));
  }

  boolean hasTenants() {
    return TenantSettings.in(shards.settings()).isOn();
  }

  long answerNanos(int shard) {
    return shards.answerNanos(shard);
  }

  /** In the order in which the shards answer. */
  List<Integer> shardNumbers() {
    return shards.numbers();
  }

  /** A querier for one read, charged to its budget. */
  Querier querier(RequestBudget budget) {
    return new Querier(budget, Querier.SERIES_MAX, true);
  }

  /** A querier for any number of series, of which only the labels may be read. */
  Querier labelsQuerier(RequestBudget budget) {
    return new Querier(budget, Integer.MAX_VALUE, false);
  }

  /** Selects series for a single pass, without keeping those of remote shards in memory. */
  ShardSeriesMerge stream(List<Selection> selections, boolean withChunks, RequestBudget budget) {
    return ShardSeriesMerge.open(
        shards, new SelectSeries(selections, Querier.SERIES_MAX, withChunks), only, budget);
  }

  static int count(SelectedSeries selected) {
    return selected.series().stream().mapToInt(List::size).sum();
  }

  /** Finds label names or values. The result stays charged. */
  @FunctionalInterface
  interface StringLookup {
    List<String> in(ShardedStorage storage, List<Selection> selections, BudgetScope budget);
  }

  /** Label names of the series that any of the selections has, sorted bytewise. */
  List<String> labelNames(List<Selection> selections, BudgetScope budget) {
    return union(new FindLabels(null, selections), budget);
  }

  /** Values of a label in the series that any of the selections has, sorted bytewise. */
  List<String> labelValues(String name, List<Selection> selections, BudgetScope budget) {
    return union(new FindLabels(name, selections), budget);
  }

  /** Each shard's result of an operation that holds only memory. They stay charged. */
  <T> List<T> collect(ShardOperation<T> operation, BudgetScope budget) {
    List<T> results = new ArrayList<>();
    shards.ask(operation, only, budget.request(), answer -> results.add(answer.moveTo(budget)));
    return results;
  }

  /**
   * From shard 0. A tenant has its own; another restricted view has the metadata of its visible
   * metrics, whoever wrote it.
   */
  SelectedMetadata metadata(BudgetScope budget) {
    if (hasTenants()) {
      SelectedMetadata own = shards.metadataOfTenant(only == null ? null : only.value());
      budget.charge((long) BudgetScope.SLOT_BYTES * own.families().size());
      return own;
    }
    SelectedMetadata all = shards.metadata(budget);
    if (only == null) {
      return all;
    }
    budget.charge((long) BudgetScope.SLOT_BYTES * all.families().size());
    try (BudgetScope names = budget.nested()) {
      Selection ever = new Selection(List.of(), Long.MIN_VALUE, Long.MAX_VALUE);
      List<String> visible = labelValues(Labels.METRIC_NAME, List.of(ever), names);
      names.charge((long) BudgetScope.ENTRY_BYTES * visible.size());
      Set<String> metrics = new HashSet<>(visible);
      return new SelectedMetadata(
          all.index(),
          all.families().stream().filter(each -> isOf(each.family(), metrics)).toList());
    }
  }

  /**
   * With the tenants in the families' names; throws on a restricted view.
   *
   * @param tenant null for all, empty for the entries of no tenant
   */
  SelectedMetadata storedMetadata(@Nullable String tenant, BudgetScope budget) {
    requireUnrestricted();
    if (tenant == null) {
      return shards.metadata(budget);
    }
    SelectedMetadata own = shards.metadataOfTenant(tenant);
    List<MetricMetadata> stored = new ArrayList<>();
    for (MetricMetadata each : own.families()) {
      budget.charge(
          BudgetScope.ENTRY_BYTES + BudgetScope.bytesOf(each.family()) + 2L * tenant.length());
      stored.add(each.withTenant(tenant));
    }
    return new SelectedMetadata(own.index(), stored);
  }

  private static boolean isOf(String family, Set<String> metrics) {
    return metrics.contains(family)
        || SUFFIXES.stream().anyMatch(suffix -> metrics.contains(family + suffix));
  }

  private List<String> union(FindLabels lookup, BudgetScope budget) {
    List<List<String>> ofOnlyShard = new ArrayList<>(1);
    int limit = Selection.limitOf(lookup.selections());
    ChargedStrings found = new ChargedStrings(limit, budget);
    shards.ask(
        FindFirst.of(limit, lookup),
        only,
        budget.request(),
        answer -> {
          try (answer) {
            if (shards.numbers().size() == 1) { // known only now, as the shard may have split
              ofOnlyShard.add(answer.moveTo(budget));
            } else {
              answer.result().forEach(found::add);
            }
          }
        });
    return ofOnlyShard.isEmpty() ? found.toSorted() : ofOnlyShard.getFirst();
  }

  /** See {@link ShardSet#indexes}. */
  List<Long> indexes() {
    return shards.indexes();
  }

  /** See {@link ShardSet#warnings}. */
  List<String> warnings(Supplier<List<Selection>> selections) {
    return shards.warnings(selections);
  }

  /** The same for a read that selects no time. */
  List<String> warnings() {
    return warnings(List::of);
  }

  /** See {@link ShardSet#marks}. */
  Map<Integer, Mark> marks() {
    return shards.marks();
  }

  /** See {@link ShardSet#watchChanges}. */
  void watchChanges(Map<Integer, Mark> since, RequestBudget budget) {
    shards.watchChanges(since, budget);
  }

  /** See {@link ShardSet#changedFromMs}. */
  long changedFromMs() {
    return shards.changedFromMs();
  }

  /** See {@link FindUnchanged#since}. */
  Unchanged unchangedSince(Map<Integer, Mark> marks, RequestBudget budget) {
    return FindUnchanged.since(marks, shards, budget);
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
    private final boolean withChunks;
    private final List<ShardAnswer<?>> selected = new ArrayList<>(1);
    private List<Long> indexes = List.of();
    private long count;
    private boolean hasFailed;
    private boolean isAsking;

    private Querier(RequestBudget request, int seriesMax, boolean withChunks) {
      this.withChunks = withChunks;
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
      SelectSeries select = new SelectSeries(distinct, seriesMax, withChunks);
      List<SelectedSeries> ofShards =
          ask(FindFirst.of(Selection.limitOf(distinct), select), ShardedStorage::count);
      // A shard makes views on each access but charges them once, so repeats must share them.
      boolean hasRepeats = distinct.size() < selections.size();
      List<List<SeriesView>> found =
          ofShards.size() == 1 && !hasRepeats ? ofShards.getFirst().series() : merged(ofShards);
      hasFailed = false;
      return Arrays.stream(placeOf).mapToObj(found::get).toList();
    }

    /**
     * Each shard's result in the order of the pieces, valid until this querier is closed. Throws
     * {@link LimitExceeded} above the limit on all shards' series together.
     */
    <T> List<T> ask(ShardOperation<T> operation, ToLongFunction<T> seriesCount) {
      List<T> results = new ArrayList<>();
      long before = count;
      isAsking = true;
      shards.ask(
          operation,
          only,
          request,
          answer -> {
            selected.add(answer);
            results.add(answer.result());
            count += seriesCount.applyAsLong(answer.result());
            if (count - before > seriesMax) {
              throw new LimitExceeded(seriesMax);
            }
          });
      isAsking = false;
      indexes = shards.indexes();
      return results;
    }

    List<List<SeriesView>> merged(List<SelectedSeries> shards) {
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

    /** Only shards on other nodes compute columns: see {@link EvaluateSeries}. */
    boolean getsColumns() {
      return hasRemoteShards();
    }

    /** What to tell the user, if memory ran out while other nodes' answers arrived. */
    Optional<String> remoteRefusal(MemoryRefused refusal, long steps) {
      if (!isAsking || !hasRemoteShards()) {
        return Optional.empty();
      }
      return Optional.of(
          "the query has to hold what shards on other nodes send, and needs more than "
              + (refusal.neededBytes() >> 20)
              + " MiB of memory, which is above the limit of one request: ask for fewer series"
              + (steps > 1 && !hasFailed ? ", a larger step" : "")
              + " or a shorter time, or give this node more heap (-Xmx)");
    }

    /** Releases what was selected; the querier may then select again. */
    @Override
    public void close() {
      selected.forEach(ShardAnswer::close);
      selected.clear();
      budget.close();
      count = 0;
    }
  }
}
