package io.rafttsdb.storage.shard.part;

import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ComputedList;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SeriesView;
import java.util.List;
import java.util.function.BinaryOperator;

/**
 * Merges two sorted lists of series and keeps only their positions; see {@link ComputedList} for
 * why.
 *
 * @param sharedLabelsBytes the size of the label sets that are in both lists
 */
record SortedUnion(List<SeriesView> series, long sharedLabelsBytes) {

  private static final int ABSENT = -1;

  /** {@code join} is called on each access to a series that is in both lists, on any thread. */
  static SortedUnion of(
      List<SeriesView> left,
      List<SeriesView> right,
      BinaryOperator<SeriesView> join,
      BudgetScope budget) {
    int capacity = left.size() + right.size();
    budget.charge(2L * Integer.BYTES * capacity);
    int[] inLeft = new int[capacity];
    int[] inRight = new int[capacity];
    Cursor one = new Cursor(left);
    Cursor other = new Cursor(right);
    long sharedBytes = 0;
    int count = 0;
    for (; one.hasMore() || other.hasMore(); count++) {
      budget.work(1);
      int order =
          one.hasMore() && other.hasMore()
              ? one.labels.compareTo(other.labels)
              : Boolean.compare(other.hasMore(), one.hasMore());
      sharedBytes += order == 0 ? BudgetScope.bytesOf(one.labels) : 0;
      inLeft[count] = order <= 0 ? one.take() : ABSENT;
      inRight[count] = order >= 0 ? other.take() : ABSENT;
    }
    return new SortedUnion(
        new ComputedList<>(
            count,
            i -> {
              if (inLeft[i] == ABSENT) {
                return right.get(inRight[i]);
              }
              SeriesView first = left.get(inLeft[i]);
              return inRight[i] == ABSENT ? first : join.apply(first, right.get(inRight[i]));
            }),
        sharedBytes);
  }

  private static final class Cursor {
    private final List<SeriesView> series;
    private int position;
    private Labels labels;

    Cursor(List<SeriesView> series) {
      this.series = series;
      this.labels = series.isEmpty() ? Labels.EMPTY : series.getFirst().labels();
    }

    boolean hasMore() {
      return position < series.size();
    }

    int take() {
      if (++position < series.size()) {
        labels = series.get(position).labels();
      }
      return position - 1;
    }
  }
}
