package io.rafttsdb.node.query;

import io.rafttsdb.node.http.ServerSecurity.UserLabel;
import io.rafttsdb.node.monitor.MemoryPool;
import io.rafttsdb.promql.PromQl.SeriesSource;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.model.Exemplar.SelectedExemplars;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Labels.Bytewise;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.MetricMetadata.SelectedMetadata;
import io.rafttsdb.storage.model.QueryFailure.LimitExceeded;
import io.rafttsdb.storage.model.SampleChanges.Mark;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Settings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A single view of all shards. Each series is in exactly one shard, and each shard is read at its
 * own log index. Thread-safe.
 *
 * @param only a matcher added to every selection; null for no restriction
 */
record ShardedStorage(List<Shard> shards, @Nullable Matcher only) {

  /** Suffixes that the series of a metric family may add to its name. */
  private static final List<String> SUFFIXES =
      List.of("_total", "_bucket", "_sum", "_count", "_gsum", "_gcount", "_created", "_info");

  ShardedStorage {
    shards = List.copyOf(shards);
  }

  ShardedStorage(List<Shard> shards) {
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
  public List<Shard> shards() {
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

  /** A querier for one read, charged to its memory. */
  Querier querier(MemoryPool.Share memory) {
    return querier(memory, Querier.SERIES_MAX);
  }

  Querier querier(MemoryPool.Share memory, int seriesMax) {
    return new Querier(memory, seriesMax);
  }

  /** Selects in each shard; throws LimitExceeded above {@code seriesMax} series in total. */
  private List<SelectedSeries> select(List<Selection> selections, int seriesMax) {
    List<SelectedSeries> selected = new ArrayList<>(shards.size());
    List<Selection> visible = visible(selections);
    int left = seriesMax;
    try {
      for (Shard shard : shards) {
        SelectedSeries ofShard = shard.select(visible, left);
        selected.add(ofShard);
        left -= count(ofShard);
      }
      return selected;
    } catch (RuntimeException | Error e) {
      selected.forEach(SelectedSeries::close);
      throw e;
    }
  }

  private static int count(SelectedSeries selected) {
    return selected.series().stream().mapToInt(List::size).sum();
  }

  /** Label names of the series that any of the selections has, sorted bytewise. */
  List<String> labelNames(List<Selection> selections) {
    List<Selection> visible = visible(selections);
    return union(shard -> shard.labelNames(visible));
  }

  /** Values of a label in the series that any of the selections has, sorted bytewise. */
  List<String> labelValues(String name, List<Selection> selections) {
    List<Selection> visible = visible(selections);
    return union(shard -> shard.labelValues(name, visible));
  }

  List<SelectedExemplars> exemplars(List<List<Matcher>> selectors, long minMs, long maxMs) {
    List<List<Matcher>> visible = selectors.stream().map(this::visibleBy).toList();
    return shards.stream().map(shard -> shard.exemplars(visible, minMs, maxMs)).toList();
  }

  /**
   * The metadata of each shard; a family is in at most one. A restricted view has the metadata of
   * its visible metrics, whoever wrote it.
   */
  List<SelectedMetadata> metadata() {
    List<SelectedMetadata> all = shards.stream().map(Shard::metadata).toList();
    if (only == null) {
      return all;
    }
    Selection ever = new Selection(List.of(), Long.MIN_VALUE, Long.MAX_VALUE);
    Set<String> metrics = new HashSet<>(labelValues(Labels.METRIC_NAME, List.of(ever)));
    return all.stream()
        .map(shard ->
            new SelectedMetadata(
                shard.index(),
                shard.families().stream().filter(each -> isOf(each.family(), metrics)).toList()))
        .toList();
  }

  private static boolean isOf(String family, Set<String> metrics) {
    return metrics.contains(family)
        || SUFFIXES.stream().anyMatch(suffix -> metrics.contains(family + suffix));
  }

  private List<String> union(Function<Shard, List<String>> lookup) {
    if (shards.size() == 1) {
      return lookup.apply(shards.getFirst());
    }
    TreeSet<String> found = new TreeSet<>(Bytewise.ORDER);
    shards.forEach(shard -> found.addAll(lookup.apply(shard)));
    return List.copyOf(found);
  }

  /** Each shard's current log index; a later read sees this one or a higher one. */
  List<Long> publishedIndexes() {
    return shards.stream().map(Shard::publishedIndex).toList();
  }

  /** The states of all shards, for {@link #changedFromMs}. */
  List<Mark> marks() {
    return shards.stream().map(Shard::mark).toList();
  }

  /** Samples before this time are unchanged since the marks; Long.MIN_VALUE if any may differ. */
  long changedFromMs(List<Mark> since) {
    long changedMs = since.size() == shards.size() ? Long.MAX_VALUE : Long.MIN_VALUE;
    for (int i = 0; i < shards.size() && changedMs > Long.MIN_VALUE; i++) {
      changedMs = Math.min(changedMs, shards.get(i).changedFromMs(since.get(i)));
    }
    return changedMs;
  }

  /** Selects the series of one query within its memory, and records each shard's log index. */
  final class Querier implements SeriesSource, AutoCloseable {
    /** Maximum series over all selectors of a query. */
    static final int SERIES_MAX = 2_000_000;

    /** Memory of a selected series: where its samples are, in the Head and in blocks. */
    static final long SERIES_BYTES = 384;

    /** The first attempt reserves 1/16 of the free memory: enough for all but huge selections. */
    private static final int FIRST_PART = 16;

    private final MemoryPool.Share memory;
    private final int seriesMax;
    private final List<SelectedSeries> selected = new ArrayList<>(1);
    private List<Long> indexes = List.of();
    private long bytes;

    private Querier(MemoryPool.Share memory, int seriesMax) {
      this.memory = memory;
      this.seriesMax = seriesMax;
    }

    @Override
    public List<List<SeriesView>> select(List<Selection> selections) {
      List<SelectedSeries> ofShards = selectWithinMemory(selections);
      selected.addAll(ofShards);
      indexes = ofShards.stream().map(SelectedSeries::index).toList();
      return ofShards.size() == 1 ? ofShards.getFirst().series() : merged(ofShards);
    }

    private static List<List<SeriesView>> merged(List<SelectedSeries> shards) {
      List<List<SeriesView>> merged = new ArrayList<>();
      for (int k = 0; k < shards.getFirst().series().size(); k++) {
        List<SeriesView> all = new ArrayList<>();
        for (SelectedSeries shard : shards) {
          all.addAll(shard.series().get(k));
        }
        all.sort(Comparator.comparing(SeriesView::labels));
        merged.add(all);
      }
      return merged;
    }

    /** Reserves memory up front, since the number of series is only known afterwards. */
    private List<SelectedSeries> selectWithinMemory(List<Selection> selections) {
      long beforeBytes = memory.bytes();
      for (int part = FIRST_PART; ; part = Math.max(1, part / 8)) {
        long reserved = memory.addPartOfFree(part);
        int fit = (int) Math.min(seriesMax, reserved / SERIES_BYTES);
        try {
          List<SelectedSeries> found = ShardedStorage.this.select(selections, fit);
          bytes = found.stream().mapToLong(ShardedStorage::count).sum() * SERIES_BYTES;
          return found;
        } catch (LimitExceeded e) {
          if (fit == seriesMax) {
            throw e;
          }
        } finally {
          memory.remove(reserved - bytes);
          memory.keep(beforeBytes);
        }
        if (part == 1) { // all the free memory was not enough
          memory.add(reserved + SERIES_BYTES);
          memory.remove(reserved + SERIES_BYTES);
        }
      }
    }

    /** Each shard's log index at the last selection; empty before the first. */
    List<Long> indexes() {
      return indexes;
    }

    /** Number of series selected, over all selectors. */
    long count() {
      return bytes / SERIES_BYTES;
    }

    @Override
    public void close() {
      selected.forEach(SelectedSeries::close);
      selected.clear();
      memory.remove(bytes);
      bytes = 0;
    }
  }
}
