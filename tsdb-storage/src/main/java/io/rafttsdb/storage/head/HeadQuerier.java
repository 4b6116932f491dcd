package io.rafttsdb.storage.head;

import io.rafttsdb.storage.head.ChunkStore.ChunkLease;
import io.rafttsdb.storage.head.ExemplarBuffer.ExemplarSlice;
import io.rafttsdb.storage.head.Isolation.NotesSince;
import io.rafttsdb.storage.head.Isolation.SeriesCounts;
import io.rafttsdb.storage.index.LabelBytes;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.model.Exemplar.SelectedExemplars;
import io.rafttsdb.storage.model.HeadStats;
import io.rafttsdb.storage.model.HeadStats.AttachmentStats;
import io.rafttsdb.storage.model.HeadStats.LabelCounts;
import io.rafttsdb.storage.model.ImmutableHeadRange;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.SelectedMetadata;
import io.rafttsdb.storage.model.QueryFailure.LimitExceeded;
import io.rafttsdb.storage.model.QueryFailure.QueryOvertaken;
import io.rafttsdb.storage.model.SampleChanges;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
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

  public @Nullable Settings settings() {
    return head.published().settings();
  }

  public int clusterVersion() {
    return head.published().clusterVersion();
  }

  public LabelCounts labelCounts() {
    return head.contents.index.counts(head.published().nextRef());
  }

  public HeadStats stats() {
    return head.published().stats();
  }

  /** Samples before this are in immutable heads or blocks, or nowhere. */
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
  public SelectedExemplars exemplars(List<List<Matcher>> selectors, long minMs, long maxMs) {
    HeadState state = head.published();
    return new SelectedExemplars(state.index(), state.exemplars().select(selectors, minMs, maxMs));
  }

  public SelectedMetadata metadata() {
    HeadState state = head.published();
    return new SelectedMetadata(state.index(), state.metadata().all());
  }

  public @Nullable MetricMetadata metadataOf(String family) {
    return head.published().metadata().get(family);
  }

  public AttachmentStats attachmentStats() {
    HeadState state = head.published();
    ExemplarSlice exemplars = state.exemplars();
    MetadataTable metadata = state.metadata();
    return new AttachmentStats(
        exemplars.count(), exemplars.bytes(), metadata.count(), metadata.bytes());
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
   * are readable until the result is closed.
   */
  public SelectedHeadSeries select(List<Selection> selections, int seriesMax) {
    ChunkLease lease = head.contents.chunks.lease();
    try {
      return capture(selections, seriesMax, lease);
    } catch (RuntimeException e) {
      lease.close();
      throw e;
    }
  }

  private static SelectedHeadSeries selectedSeries(
      HeadState state,
      List<SeriesCounts> counts,
      List<Selection> selections,
      int seriesMax,
      ChunkLease lease) {
    List<List<HeadSeriesView>> result = new ArrayList<>(selections.size());
    int left = seriesMax;
    for (int k = 0; k < selections.size(); k++) {
      List<HeadSeriesView> views = views(state, counts.get(k), selections.get(k), lease);
      left -= views.size();
      if (left < 0) {
        throw new LimitExceeded(seriesMax);
      }
      result.add(views);
    }
    return SelectedHeadSeries.of(state, result, lease);
  }

  /** Returns the sorted series of a selection, joining a dropped series with its re-created one. */
  private static List<HeadSeriesView> views(
      HeadState state, SeriesCounts counts, Selection selection, ChunkLease lease) {
    List<HeadSeriesView> found = new ArrayList<>();
    for (int i = 0; i < counts.count(); i++) {
      HeadSeriesView series = counts.view(i, selection, state, lease);
      if (series != null) {
        found.add(series);
      }
    }
    // The sort is stable, so equal label sets stay in ref order.
    found.sort((a, b) -> LabelBytes.compare(a.labelBytes(), b.labelBytes()));
    List<HeadSeriesView> views = new ArrayList<>(found.size());
    HeadSeriesView last = null;
    for (HeadSeriesView view : found) {
      if (last != null && LabelBytes.compare(view.labelBytes(), last.labelBytes()) == 0) {
        last = last.and(view);
        views.removeLast();
      } else {
        last = view;
      }
      views.add(last);
    }
    return views;
  }

  /** The newest published state, without series. */
  public SelectedHeadSeries state() {
    return SelectedHeadSeries.of(head.published(), List.of(), ChunkLease.MEMORY);
  }

  public List<Labels> series(List<Selection> selections) {
    TreeSet<Labels> labels = new TreeSet<>();
    for (List<HeadSeriesView> views :
        capture(selections, Integer.MAX_VALUE, ChunkLease.MEMORY).series) {
      views.forEach(series -> labels.add(series.labels()));
    }
    return List.copyOf(labels);
  }

  public Set<String> labelNames(List<Selection> selections) {
    return labels(
        selections,
        head.contents.index.labelCount(),
        endRef -> head.contents.index.seriesByName(endRef),
        (labels, found) -> labels.forEach((name, _) -> found.add(name)));
  }

  public Set<String> labelValues(String name, List<Selection> selections) {
    return labels(
        selections,
        head.contents.index.valueCount(name),
        endRef -> head.contents.index.seriesByValue(name, endRef),
        (labels, found) -> {
          if (labels.has(name)) {
            found.add(labels.get(name));
          }
        });
  }

  /**
   * Finds label names or values. {@code listCount} is the number of postings lists of all
   * candidates; {@code texts} adds the names or values of one label set.
   */
  private Set<String> labels(
      List<Selection> selections,
      long listCount,
      LongFunction<Map<String, ? extends Iterable<Refs>>> candidates,
      BiConsumer<Labels, Set<String>> texts) {
    for (int tries = 0; tries < QUERY_TRIES_MAX; tries++) {
      HeadState state = head.published();
      NotesSince notes = new NotesSince(head.contents.ring, state.ringPosition());
      Set<String> found = new HashSet<>();
      boolean complete = true;
      for (Selection selection : selections) {
        List<Matcher> matchers = selection.matchers();
        Refs within = matchers.isEmpty() ? null : head.select(matchers, state.nextRef());
        LiveLabels live = new LiveLabels(head.contents.table, state, notes, selection, within);
        // A selection's cost must not depend on how many other series exist.
        boolean isSmall = within != null && within.count() <= SERIES_PER_LIST * listCount;
        complete =
            complete
                && (isSmall
                    ? live.addOfSelected(found, texts)
                    : live.addTo(found, candidates.apply(state.nextRef())));
      }
      if (complete && head.published().forgottenCount() == state.forgottenCount()) { // see capture
        return found;
      }
    }
    throw new QueryOvertaken(QUERY_TRIES_MAX);
  }

  /**
   * Selects series from one state. Meanwhile head GC may free cut-off data that a later state no
   * longer needs: it unlinks chunks and removes series from the table and the index. The apply
   * thread does so only after publishing a state with a higher forgottenCount, and with release or
   * volatile writes. So a query that saw any of it finds that state at its end, and retries.
   */
  private SelectedHeadSeries capture(List<Selection> selections, int seriesMax, ChunkLease lease) {
    for (int tries = 0; tries < QUERY_TRIES_MAX; tries++) {
      HeadState state = head.published();
      long endRef = state.nextRef();
      List<Refs> refs =
          selections.stream().map(each -> head.select(each.matchers(), endRef)).toList();
      HeadState later = head.published();
      if (later.nextRef() == endRef && later.forgottenCount() == state.forgottenCount()) {
        state = later; // same series, fewer notes to read
      }
      NotesSince notes = new NotesSince(head.contents.ring, state.ringPosition());
      List<SeriesCounts> counts = refs.stream().map(SeriesCounts::new).toList();
      if (counts.stream().allMatch(each -> each.read(head.contents.table, notes))) {
        SelectedHeadSeries answer = selectedSeries(state, counts, selections, seriesMax, lease);
        if (head.published().forgottenCount() == state.forgottenCount()) {
          return answer;
        }
      }
    }
    throw new QueryOvertaken(QUERY_TRIES_MAX);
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
