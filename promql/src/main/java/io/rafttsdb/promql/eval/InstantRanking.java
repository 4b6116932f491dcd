package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;

/**
 * Evaluates topk and bottomk at a single step, keeping only the best k series of each group. NaN
 * ranks below any number; ties go to the series whose labels sort first. Groups are emitted in the
 * order of their first label sets, each with its best series first.
 */
final class InstantRanking {

  /** A group with its queue and its entry in the table. */
  private static final long GROUP_BYTES = 144;

  private final Evaluator evaluator;
  private final Grouping grouping;
  private final boolean greatest;
  private final long k;
  private final Kept kept;
  private final Comparator<Ranked> bestFirst = this::compare;
  private final Comparator<Ranked> worstFirst = bestFirst.reversed();
  private final Map<Labels, Group> groups = new LinkedHashMap<>();
  private long arrivals;
  private boolean hasIgnoredHistograms;

  InstantRanking(Evaluator evaluator, Grouping grouping, AggregateOp op, long k) {
    this.evaluator = evaluator;
    this.grouping = grouping;
    this.greatest = op == AggregateOp.TOPK;
    this.k = k;
    this.kept = new Kept(evaluator.budget);
  }

  private record Ranked(Labels labels, double value, long arrival) {}

  private final class Group {
    final PriorityQueue<Ranked> best = new PriorityQueue<>(1, worstFirst);
    Labels first;

    Group(Labels first) {
      this.first = first;
    }
  }

  void add(Labels labels, Column column) {
    kept.hold(
        column.count(), 0); // all input counts towards the limit on samples, as in a range query
    evaluator.budget.work(labels, 1);
    hasIgnoredHistograms |= evaluator.dropHistograms(column) && k > 0;
    PriorityQueue<Ranked> best = groupOf(labels).best;
    if (k == 0 || Column.isAbsent(column.at(0))) {
      return;
    }
    Ranked series = new Ranked(labels, column.at(0), arrivals++);
    if (best.size() == k) {
      if (compare(series, best.element()) > 0) {
        return;
      }
      kept.add(-Kept.of(best.remove().labels, 1));
    }
    kept.add(Kept.of(labels, 1));
    best.add(series);
  }

  private Group groupOf(Labels labels) {
    Labels key = grouping.key(labels);
    Group group = groups.get(key);
    if (group == null) {
      kept.add(GROUP_BYTES + Kept.of(key) + Kept.of(labels));
      group = new Group(labels);
      groups.put(key, group);
    } else if (labels.compareTo(group.first) < 0) {
      kept.add(Kept.of(labels) - Kept.of(group.first));
      group.first = labels;
    }
    return group;
  }

  boolean hasIgnoredHistograms() {
    return hasIgnoredHistograms;
  }

  void emit(SeriesSink sink) {
    kept.release();
    List<Group> sorted = new ArrayList<>(groups.values());
    sorted.sort(evaluator.budget.counting((a, b) -> a.first.compareTo(b.first)));
    for (Group group : sorted) {
      List<Ranked> best = new ArrayList<>(group.best);
      best.sort(evaluator.budget.counting(bestFirst));
      for (Ranked series : best) {
        evaluator.budget.work(series.labels, 1);
        sink.accept(series.labels, Column.from(0, new double[] {series.value}));
      }
    }
    kept.dropAll();
  }

  /** Negative if the first is the better one. */
  private int compare(Ranked one, Ranked other) {
    if (one.value < other.value || one.value > other.value) {
      return (one.value > other.value) == greatest ? -1 : 1;
    }
    int order = Boolean.compare(Double.isNaN(one.value), Double.isNaN(other.value));
    if (order == 0) {
      order = one.labels.compareTo(other.labels);
    }
    return order == 0 ? Long.compare(one.arrival, other.arrival) : order;
  }
}
