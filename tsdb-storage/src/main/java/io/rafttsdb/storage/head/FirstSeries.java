package io.rafttsdb.storage.head;

import io.rafttsdb.storage.index.LabelBytes;
import io.rafttsdb.storage.model.BudgetScope;
import java.util.TreeMap;

/** Keeps the first series by labels of those that the Head finds in ref order. Not thread-safe. */
final class FirstSeries {

  private final TreeMap<byte[][], HeadSeriesView> kept = new TreeMap<>(LabelBytes::compare);
  private final int limit;
  private final BudgetScope budget;

  FirstSeries(int limit, BudgetScope budget) {
    this.limit = limit;
    this.budget = budget;
  }

  /** A dropped series and its re-created one count once. */
  void add(HeadSeriesView series) {
    byte[][] labels = series.labelBytes();
    if (kept.size() == limit && LabelBytes.compare(kept.lastKey(), labels) < 0) {
      return;
    }
    budget.charge(bytesOf(series));
    kept.merge(labels, series, HeadSeriesView::and);
    if (kept.size() > limit) {
      budget.release(bytesOf(kept.pollLastEntry().getValue()));
    }
  }

  void moveTo(CapturedSeries result) {
    while (!kept.isEmpty()) {
      HeadSeriesView series = kept.pollFirstEntry().getValue();
      budget.release(bytesOf(series));
      result.add(series, budget);
    }
  }

  private static long bytesOf(HeadSeriesView series) {
    return BudgetScope.ENTRY_BYTES + series.memoryBytes();
  }
}
