package io.rafttsdb.node.read;

import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import java.util.AbstractList;
import java.util.List;

/** Hides the samples before a time from one operation on one shard. Not thread-safe. */
final class HiddenPast {
  private static final List<Matcher> NO_SERIES =
      List.of(
          new Matcher(Matcher.Type.EQUAL, Labels.METRIC_NAME, "none"),
          new Matcher(Matcher.Type.NOT_EQUAL, Labels.METRIC_NAME, "none"));

  private final long upToMs;
  private long oldestAskedMs = Long.MAX_VALUE;

  HiddenPast(long upToMs) {
    this.upToMs = upToMs;
  }

  long oldestAskedMs() {
    return oldestAskedMs;
  }

  List<Selection> narrowed(List<Selection> selections) {
    selections.forEach(each -> oldestAskedMs = Math.min(oldestAskedMs, each.minMs()));
    return oldestAskedMs >= upToMs ? selections : selections.stream().map(this::narrowed).toList();
  }

  private Selection narrowed(Selection asked) {
    return asked.maxMs() < upToMs
        ? asked.withMatchers(NO_SERIES).withRange(upToMs, upToMs)
        : asked.withRange(Math.max(asked.minMs(), upToMs), asked.maxMs());
  }

  /**
   * Stored chunks may begin before a narrowed selection, and their reader knows only the wide one.
   */
  SelectedSeries withExactChunks(SelectedSeries selected) {
    return oldestAskedMs >= upToMs
        ? selected
        : new SelectedSeries(
            selected.index(),
            selected.series().stream().map(HiddenPast::reencoded).toList(),
            selected::close);
  }

  private static List<SeriesView> reencoded(List<SeriesView> series) {
    return new AbstractList<>() {
      @Override
      public SeriesView get(int index) {
        return ShardReader.reencoded(series.get(index));
      }

      @Override
      public int size() {
        return series.size();
      }
    };
  }
}
