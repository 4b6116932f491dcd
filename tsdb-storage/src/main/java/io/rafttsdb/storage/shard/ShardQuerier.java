package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.head.HeadQuerier;
import io.rafttsdb.storage.head.HeadQuerier.SelectedHeadSeries;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Labels.Bytewise;
import io.rafttsdb.storage.model.QueryFailure.MissingBlock;
import io.rafttsdb.storage.model.QueryFailure.QueryOvertaken;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.shard.part.Blocks;
import io.rafttsdb.storage.shard.part.BlocksView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Answers queries from the Head and the blocks of the same state. Thread-safe. */
public record ShardQuerier(HeadQuerier head, Blocks blocks) {

  /** Attempts before a query gives up. A retry is needed when an entry made its state stale. */
  private static final int TRIES_MAX = 64;

  public SelectedSeries select(List<Selection> selections, int seriesMax) {
    for (int tries = 1; ; tries++) {
      SelectedHeadSeries captured = head.select(selections, seriesMax);
      try {
        Optional<BlocksView> view = blocksOf(captured, selections, tries);
        if (view.isPresent()) {
          return merged(captured, view.get(), selections, seriesMax);
        }
      } catch (RuntimeException e) {
        captured.close();
        throw e;
      }
      captured.close();
    }
  }

  private static SelectedSeries merged(
      SelectedHeadSeries captured, BlocksView view, List<Selection> selections, int seriesMax) {
    try {
      List<List<SeriesView>> series = new ArrayList<>(selections.size());
      int left = seriesMax;
      for (int k = 0; k < selections.size(); k++) {
        List<SeriesView> merged = view.merge(selections.get(k), captured.series().get(k), left);
        left -= merged.size();
        series.add(merged);
      }
      return new SelectedSeries(
          captured.index(),
          series,
          () -> {
            view.close();
            captured.close();
          });
    } catch (RuntimeException e) {
      view.close();
      throw e;
    }
  }

  /**
   * Opens the blocks that a captured state needs. Returns empty if one is gone because the state is
   * stale, so that the caller retries. Throws {@link MissingBlock} if the current state needs it
   * too.
   */
  private Optional<BlocksView> blocksOf(
      SelectedHeadSeries captured, List<Selection> selections, int tries) {
    try {
      return Optional.of(
          BlocksView.of(captured.manifest(), captured.inMemory(), blocks, selections));
    } catch (MissingBlock e) {
      if (tries == TRIES_MAX || isCurrent(captured)) {
        throw e;
      }
      return Optional.empty();
    }
  }

  private boolean isCurrent(SelectedHeadSeries captured) {
    SelectedHeadSeries now = head.state();
    return now.manifest().equals(captured.manifest()) && now.inMemory().equals(captured.inMemory());
  }

  public List<Labels> series(List<Selection> selections) {
    return List.copyOf(
        lookUp(
            selections,
            () -> new TreeSet<>(head.series(selections)),
            (view, found) -> selections.forEach(each -> view.addSeries(each, found))));
  }

  public List<String> labelNames(List<Selection> selections) {
    return sorted(
        lookUp(
            selections,
            () -> head.labelNames(selections),
            (view, found) -> selections.forEach(each -> view.addLabelNames(each, found))));
  }

  public List<String> labelValues(String name, List<Selection> selections) {
    return sorted(
        lookUp(
            selections,
            () -> head.labelValues(name, selections),
            (view, found) -> selections.forEach(each -> view.addLabelValues(name, each, found))));
  }

  private static List<String> sorted(Set<String> strings) {
    List<String> sorted = new ArrayList<>(strings);
    sorted.sort(Bytewise.ORDER);
    return sorted;
  }

  /** Combines the Head's result with that of the blocks of the same state. */
  private <T> T lookUp(
      List<Selection> selections, Supplier<T> inHead, BiConsumer<BlocksView, T> addBlocks) {
    for (int tries = 1; ; tries++) {
      SelectedHeadSeries before = head.state();
      T found = inHead.get();
      if (!isCurrent(before)) {
        if (tries == TRIES_MAX) {
          throw new QueryOvertaken(TRIES_MAX);
        }
        continue;
      }
      Optional<BlocksView> view = blocksOf(before, selections, tries);
      if (view.isPresent()) {
        try (BlocksView open = view.get()) {
          addBlocks.accept(open, found);
        }
        return found;
      }
    }
  }
}
