package io.rafttsdb.node.query;

import io.rafttsdb.node.query.Cardinality.Count;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels.Bytewise;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/** Keeps the top N of the counts that it is given. They stay charged. */
final class LargestCounts {

  /** Larger ones first, equal ones by name. */
  private static final Comparator<Count> LARGEST_FIRST =
      Comparator.comparingLong(Count::value).reversed().thenComparing(Count::name, Bytewise.ORDER);

  private final int limit;
  private final BudgetScope budget;
  private final PriorityQueue<Count> smallestFirst = new PriorityQueue<>(LARGEST_FIRST.reversed());

  LargestCounts(int limit, BudgetScope budget) {
    this.budget = budget;
    this.limit = limit;
  }

  /** Whether a count can enter the top N; avoids building a name for the many that can't. */
  boolean mayTake(long value) {
    Count smallest = smallestFirst.peek();
    return smallestFirst.size() < limit || smallest == null || value >= smallest.value();
  }

  void add(Count count) {
    budget.charge(count.memoryBytes());
    smallestFirst.add(count);
    if (smallestFirst.size() > limit) {
      budget.release(smallestFirst.remove().memoryBytes());
    }
  }

  List<Count> sorted() {
    return smallestFirst.stream().sorted(LARGEST_FIRST).toList();
  }
}
