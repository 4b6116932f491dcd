package io.rafttsdb.storage.head;

import io.rafttsdb.storage.api.AdmissionState;
import io.rafttsdb.storage.api.AppendResult.Unordered;
import io.rafttsdb.storage.api.HeadGrowth;
import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.HeadStats.AttachmentStats;
import io.rafttsdb.storage.api.HeadStats.LabelCounts;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.LateStats;
import io.rafttsdb.storage.api.QueryFailure.LimitExceeded;
import io.rafttsdb.storage.api.QueryFailure.QueryOvertaken;
import io.rafttsdb.storage.api.SampleChanges;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.head.ExemplarBuffer.ExemplarSlice;
import io.rafttsdb.storage.head.Isolation.NotesSince;
import io.rafttsdb.storage.head.Isolation.SeriesCounts;
import io.rafttsdb.storage.index.LabelIndex;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ChargedStrings;
import io.rafttsdb.storage.model.LabelTally;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.SelectedMetadata;
import io.rafttsdb.storage.model.ProcessMark;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SelectedExemplars;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Ulid;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Answers queries on a {@link Head}, each from the state after exactly one log entry. Thread-safe;
 * never blocks the apply thread.
 */
public final class HeadQuerier {

  /** Attempts before a query that writes keep overtaking gives up. */
  static final int QUERY_TRIES_MAX = 64;

  /** Reading the labels of this many series costs as much as probing one postings list. */
  private static final long SERIES_PER_LIST = 8;

  private final Head head;

  public HeadQuerier(Head head) {
    this.head = head;
  }

  public long publishedIndex() {
    return head.published().index();
  }

  public SampleChanges.Mark mark() {
    HeadState state = head.published();
    return state.changes().mark(state.index());
  }

  public long changedFromMs(SampleChanges.Mark since) {
    return head.published().changes().fromMsSince(since);
  }

  public SampleChanges.Unchanged unchangedSince(SampleChanges.Mark since) {
    return head.published().changes().unchangedSince(since);
  }

  public @Nullable Settings settings() {
    return head.published().settings();
  }

  public int clusterVersion() {
    return head.published().clusterVersion();
  }

  public Optional<Seal> seal() {
    return head.published().phase() instanceof Phase.Sealed sealed
        ? Optional.of(sealed.seal())
        : Optional.empty();
  }

  public boolean isReleased() {
    return head.published().phase() instanceof Phase.Released;
  }

  /** Whether the shard was released by an entry after this one. */
  public boolean isReleasedAfter(long index) {
    return head.published().phase() instanceof Phase.Released released && released.index() > index;
  }

  public boolean isSealedOrReleased() {
    return !head.published().phase().isOpen();
  }

  public LabelCounts labelCounts() {
    HeadState state = head.published();
    return head.contents.index.countsOfLive(
        state.nextRef(), state.stats().seriesCount(), head.contents.table::isLive);
  }

  public LabelTally countLabels(List<Matcher> matchers, BudgetScope budget) {
    return LabelCensus.of(head, matchers, budget);
  }

  public AdmissionState admission() {
    return new AdmissionState(
        head.contents.limits.shownDeleted,
        head.contents.limits.shownLargest,
        head.contents.limits.shownTenants);
  }

  public Manifest manifest() {
    return head.published().manifest();
  }

  public HeadStats stats() {
    return head.published().stats();
  }

  public HeadGrowth growth() {
    return head.growth;
  }

  public LateStats late() {
    return head.published().late();
  }

  /** The samples before this are in immutable heads or blocks, unless they are late. */
  public long cutUpToMs() {
    return head.published().cutUpToMs();
  }

  /** Parts that wait for their blocks, in cut order. */
  public List<ImmutableHeadRange> waiting() {
    return head.published().waiting();
  }

  /**
   * Returns the exemplars in [minMs, maxMs] of the series matching any selector, from one state.
   */
  public SelectedExemplars exemplars(
      List<List<Matcher>> selectors, long minMs, long maxMs, BudgetScope budget) {
    HeadState state = head.published();
    return new SelectedExemplars(
        state.index(), state.exemplars().select(selectors, minMs, maxMs, budget));
  }

  public SelectedMetadata metadata(BudgetScope budget) {
    HeadState state = head.published();
    return new SelectedMetadata(state.index(), state.metadata().stored(budget));
  }

  public SelectedMetadata metadataOfTenant(@Nullable String tenant) {
    HeadState state = head.published();
    return new SelectedMetadata(state.index(), state.metadata().ofTenant(tenant));
  }

  public @Nullable MetricMetadata metadataOf(String family) {
    return head.published().metadata().get(family);
  }

  public AttachmentStats attachmentStats() {
    HeadState state = head.published();
    ExemplarSlice exemplars = state.exemplars();
    MetadataTable metadata = state.metadata();
    return new AttachmentStats(
        exemplars.count(),
        exemplars.bytes(),
        metadata.size(state.rules()).entries(),
        metadata.memoryBytes(),
        metadata.isFull(state.rules()));
  }

  /** Starts of the block ranges in which the Head has out-of-order samples, ascending. */
  public List<Long> outOfOrderRanges() {
    return head.published().outOfOrderRanges();
  }

  /** The immutable heads in memory: in-order ones by time, then out-of-order ones in cut order. */
  public List<ImmutableHead> parts() {
    return head.published().immutableHeads();
  }

  /**
   * Selects series from one state. A series counts against the limit once per selection. Samples
   * are readable until the result is closed. Only the result stays charged.
   */
  public SelectedHeadSeries select(List<Selection> selections, int seriesMax, BudgetScope budget) {
    return capture(
        selections,
        (each, endRef, refs) -> head.select(each.matchers(), endRef, refs),
        seriesMax,
        budget);
  }

  /** Selects the live series with exactly these labels, if there is one, without the index. */
  public SelectedHeadSeries selectOne(Labels labels, long minMs, long maxMs) {
    long ref = head.refOf(labels);
    return capture(
        List.of(new Selection(List.of(), minMs, maxMs)),
        (_, endRef, _) ->
            ref == SampleBatch.NO_REF || ref >= endRef
                ? Refs.NONE
                : Refs.ofSorted(new long[] {ref}),
        1,
        BudgetScope.unlimited());
  }

  /** Selects the series with exactly these labels, with their samples that were cut off. */
  public SelectedHeadSeries selectExactly(
      List<Labels> wanted, Selection range, BudgetScope budget) {
    return capture(
        List.of(range),
        (_, endRef, refs) ->
            head.contents.index.selectExactly(wanted, endRef, head::labelsOfAny, refs),
        Integer.MAX_VALUE,
        budget);
  }

  /** The labels of a series, also if it was dropped; empty once it has left memory. */
  public Labels labelsOfAny(long ref) {
    return head.labelsOfAny(ref);
  }

  /**
   * What is stored of a sample whose turn has left the Head or was restored; null unless that turn
   * has a base.
   */
  public Unordered.@Nullable Value asInPastTurn(Labels labels, SampleBatch batch, int sample) {
    long mark = batch.mark(sample);
    if (mark == ProcessMark.NONE) {
      return null;
    }
    CounterValue base =
        head.published().pastTurns().of(labels).baseAt(mark, batch.timestampMs(sample));
    CounterValue value =
        base == null
            ? null
            : new CounterValue(batch.valueBits(sample), batch.histogram(sample)).since(base);
    return value == null ? null : new Unordered.Value(value.bits(), value.histogram());
  }

  /** Finds the series of a selection among the refs below {@code endRef}. */
  @FunctionalInterface
  private interface Finder {
    Refs find(Selection selection, long endRef, BudgetScope budget);
  }

  private static List<List<HeadSeriesView>> sorted(
      List<CapturedSeries> captured, int seriesMax, BudgetScope budget) {
    List<List<HeadSeriesView>> result = new ArrayList<>(captured.size());
    int left = seriesMax;
    long readBytes = 0; // series are read one after the other
    for (CapturedSeries series : captured) {
      List<HeadSeriesView> views = series.sorted(budget);
      left -= views.size();
      if (left < 0) {
        throw new LimitExceeded(seriesMax);
      }
      result.add(views);
      readBytes = Math.max(readBytes, series.readBytes());
    }
    budget.charge(readBytes);
    return result;
  }

  /**
   * Reads series in portions, each while it is in the processor's cache. Returns null if notes were
   * overwritten too soon.
   */
  private @Nullable CapturedSeries read(
      Refs refs,
      Selection selection,
      HeadState state,
      NotesSince notes,
      ChunkLease lease,
      BudgetScope budget) {
    int capacity = Math.min(refs.count(), selection.limit());
    CapturedSeries found = new CapturedSeries(capacity, selection, state.rangeMs(), lease, budget);
    FirstSeries limited = new FirstSeries(capacity, budget);
    try (BudgetScope portions = budget.nested()) {
      for (int from = 0; from < refs.count(); from += SeriesCounts.PORTION_SERIES) {
        int size = Math.min(SeriesCounts.PORTION_SERIES, refs.count() - from);
        int first = from;
        SeriesCounts counts = new SeriesCounts(size, i -> refs.get(first + i), portions);
        if (!counts.read(head.contents.table, notes)) {
          return null;
        }
        long countsBytes = portions.usedBytes();
        for (int i = 0; i < size; i++) {
          HeadSeriesView series = counts.view(i, selection, state, lease);
          if (series != null && capacity < refs.count()) {
            limited.add(series);
          } else if (series != null) {
            found.add(series, budget);
          }
        }
        long hiddenBytes = portions.usedBytes() - countsBytes; // intervals that the views keep
        portions.shrinkTo(0);
        budget.charge(hiddenBytes);
      }
    }
    limited.moveTo(found);
    return found;
  }

  /** The newest published state, without series. */
  public SelectedHeadSeries state() {
    return SelectedHeadSeries.of(head.published(), List.of(), ChunkLease.MEMORY);
  }

  public ChargedStrings labelNames(List<Selection> selections, BudgetScope budget) {
    return labels(
        selections,
        head.contents.index.labelCount(),
        (live, found, _) ->
            live.addTo(found, head.contents.index.seriesByName(live.state().nextRef())),
        (labels, found) -> labels.forEach((name, _) -> found.add(name)),
        budget);
  }

  public ChargedStrings labelValues(String name, List<Selection> selections, BudgetScope budget) {
    LabelIndex index = head.contents.index;
    return labels(
        selections,
        index.valueCount(name),
        // The ring of notes might not outlast a sort, which each new value makes necessary again.
        (live, found, isRetry) ->
            isRetry
                ? live.addTo(found, index.seriesByUnsortedValue(name, live.state().nextRef()))
                : live.addValues(found, index.sortedValues(name, live.budget())),
        (labels, found) -> {
          if (labels.has(name)) {
            found.add(labels.get(name));
          }
        },
        budget);
  }

  /** Checks the label names or values of the index. Returns false if notes were overwritten. */
  @FunctionalInterface
  private interface Candidates {
    boolean addTo(LiveLabels live, ChargedStrings found, boolean isRetry);
  }

  /**
   * Finds label names or values. {@code listCount} is the number of postings lists of all
   * candidates; {@code texts} adds the names or values of one label set.
   */
  private ChargedStrings labels(
      List<Selection> selections,
      long listCount,
      Candidates candidates,
      BiConsumer<Labels, ChargedStrings> texts,
      BudgetScope budget) {
    long beforeBytes = budget.usedBytes();
    for (int tries = 0; tries < QUERY_TRIES_MAX; tries++) {
      ChargedStrings found = new ChargedStrings(Selection.limitOf(selections), budget);
      boolean complete = true;
      HeadState state;
      try (ChunkLease lease = head.contents.chunks.lease();
          BudgetScope attempt = budget.nested()) {
        state = head.published();
        NotesSince notes = new NotesSince(head.contents.ring, state.ringPosition(), attempt);
        for (int k = 0; k < selections.size() && complete; k++) {
          if (state.beginsAfter(selections.get(k).maxMs())) {
            continue;
          }
          try (BudgetScope one = budget.nested()) {
            Selection selection = selections.get(k);
            List<Matcher> matchers = selection.matchers();
            Refs within = matchers.isEmpty() ? null : head.select(matchers, state.nextRef(), one);
            LiveLabels live =
                new LiveLabels(head.contents.table, state, notes, lease, selection, within, one);
            // A selection's cost must not depend on how many other series exist.
            boolean isSmall = within != null && within.count() <= SERIES_PER_LIST * listCount;
            complete =
                isSmall
                    ? live.addOfSelected(found, texts)
                    : candidates.addTo(live, found, tries > 0);
          }
        }
      }
      if (complete && head.published().forgottenCount() == state.forgottenCount()) { // see capture
        return found;
      }
      budget.shrinkTo(beforeBytes);
    }
    throw new QueryOvertaken(QUERY_TRIES_MAX);
  }

  /**
   * Selects series from one state. Meanwhile head GC may free cut-off data that a later state no
   * longer needs: it unlinks chunks and removes series from the table and the index. The apply
   * thread does so only after publishing a state with a higher forgottenCount, and with release or
   * volatile writes. So a query that saw any of it finds that state at its end, and retries.
   */
  private SelectedHeadSeries capture(
      List<Selection> selections, Finder finder, int seriesMax, BudgetScope budget) {
    ChunkLease lease = head.contents.chunks.lease();
    try {
      long beforeBytes = budget.usedBytes();
      for (int tries = 0; tries < QUERY_TRIES_MAX; tries++) {
        SelectedHeadSeries answer = tryCapture(selections, finder, seriesMax, lease, budget);
        if (answer != null) {
          return answer;
        }
        budget.shrinkTo(beforeBytes);
      }
      throw new QueryOvertaken(QUERY_TRIES_MAX);
    } catch (RuntimeException e) {
      lease.close();
      throw e;
    }
  }

  /** Null if writes overtook it. */
  private @Nullable SelectedHeadSeries tryCapture(
      List<Selection> selections,
      Finder finder,
      int seriesMax,
      ChunkLease lease,
      BudgetScope budget) {
    try (BudgetScope attempt = budget.nested()) {
      HeadState state = head.published();
      long endRef = state.nextRef();
      List<Refs> refs = new ArrayList<>(selections.size());
      List<Selection> skipped = new ArrayList<>();
      for (Selection each : selections) {
        if (state.beginsAfter(each.maxMs())) {
          skipped.add(each);
          refs.add(Refs.NONE);
        } else {
          refs.add(finder.find(each, endRef, attempt));
        }
      }
      HeadState later = head.published();
      if (later.nextRef() == endRef
          && later.forgottenCount() == state.forgottenCount()
          && skipped.stream().allMatch(each -> later.beginsAfter(each.maxMs()))) {
        state = later; // same series, fewer notes to read
      }
      NotesSince notes = new NotesSince(head.contents.ring, state.ringPosition(), attempt);
      // All are read before any is sorted: the ring of notes might not outlast a sort.
      List<CapturedSeries> captured = new ArrayList<>(selections.size());
      for (int k = 0; k < selections.size(); k++) {
        CapturedSeries found = read(refs.get(k), selections.get(k), state, notes, lease, budget);
        if (found == null) {
          return null;
        }
        captured.add(found);
      }
      SelectedHeadSeries answer =
          SelectedHeadSeries.of(state, sorted(captured, seriesMax, budget), lease);
      return head.published().forgottenCount() == state.forgottenCount() ? answer : null;
    }
  }

  /**
   * A query's view of the Head and the immutable heads, with the manifest of the same state.
   *
   * @param inMemory the parts of the manifest whose samples {@code series} includes
   * @param series one list per selection, each sorted by labels; readable until this is closed
   */
  public record SelectedHeadSeries(
      long index,
      Manifest manifest,
      Set<Ulid> inMemory,
      List<List<HeadSeriesView>> series,
      ChunkLease lease)
      implements AutoCloseable {

    static SelectedHeadSeries of(
        HeadState state, List<List<HeadSeriesView>> series, ChunkLease lease) {
      Set<Ulid> inMemory = new HashSet<>();
      state.immutableHeads().forEach(part -> inMemory.add(part.range().ulid()));
      return new SelectedHeadSeries(state.index(), state.manifest(), inMemory, series, lease);
    }

    @Override
    public void close() {
      lease.close();
    }
  }
}
