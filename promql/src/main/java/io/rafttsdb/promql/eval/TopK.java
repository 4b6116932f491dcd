package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.NumberText;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Evaluates topk and bottomk: at each step the k best series of each group. NaN ranks below any
 * number; ties go to the series whose labels sort first.
 */
@SuppressWarnings("ArrayRecordComponent") // k has one entry per step
record TopK(Evaluator evaluator, Grouping grouping, long[] k, boolean greatest, Grid grid) {

  private static final double TWO_63 = 0x1p63;

  /** Runs {@code ignoredHistograms} if a histogram is dropped at a step with k above 0. */
  void evaluate(Expr operand, Runnable ignoredHistograms, SeriesSink sink) {
    List<Series> all = Series.collect(evaluator, operand, grid);
    for (Series series : all) {
      for (int i = 0; i < k.length; i++) {
        if (k[i] > 0 && HistogramTable.isHistogram(series.column[i])) {
          ignoredHistograms.run();
          break;
        }
      }
      evaluator.dropHistograms(series.column);
    }
    all.sort(evaluator.budget.counting(Comparator.comparing(series -> series.labels)));
    Map<Labels, List<Series>> groups = new LinkedHashMap<>();
    for (Series series : all) {
      groups.computeIfAbsent(grouping.key(series.labels), _ -> new ArrayList<>()).add(series);
    }
    Series.release(evaluator, all, grid);
    for (List<Series> group : groups.values()) {
      if (grid.count() == 1) {
        instant(group, sink);
      } else {
        range(group);
      }
    }
    if (grid.count() == 1) {
      Series.drop(evaluator, all);
    } else {
      all.clear();
      groups.values().forEach(all::addAll);
      groups.clear();
      Series.emitAll(evaluator.budget, all, sink);
    }
  }

  /** Converts the parameter to a count at each step; an invalid value at any step is an error. */
  static long[] counts(double[] parameters) {
    if (Arrays.stream(parameters).anyMatch(Double::isNaN)) {
      throw new EvaluationError("Parameter value is NaN");
    }
    boolean none = Arrays.stream(parameters).allMatch(k -> k < 1);
    long[] counts = new long[parameters.length];
    for (int i = 0; i < counts.length && !none; i++) {
      double k = parameters[i];
      if (Math.abs(k) >= TWO_63) {
        String problem = k > 0 ? " overflows int64" : " underflows int64";
        throw new EvaluationError("Scalar value " + NumberText.general(k) + problem);
      }
      counts[i] = Math.max(0, (long) k);
    }
    return counts;
  }

  /** In order of value, best first. */
  private void instant(List<Series> group, SeriesSink sink) {
    Heap heap = new Heap(group.size());
    choose(group, 0, heap);
    for (int place : heap.bestFirst()) {
      sink.accept(group.get(place).labels, group.get(place).column);
    }
  }

  /** Removes the values that were not chosen from the group's columns. */
  private void range(List<Series> group) {
    Heap heap = new Heap(group.size());
    for (int step = 0; step < grid.count(); step++) {
      choose(group, step, heap);
      int[] chosen = heap.bestFirst();
      double[] values = new double[chosen.length];
      for (int i = 0; i < chosen.length; i++) {
        values[i] = group.get(chosen[i]).column[step];
      }
      for (Series series : group) {
        series.column[step] = Column.absent();
      }
      for (int i = 0; i < chosen.length; i++) {
        group.get(chosen[i]).column[step] = values[i];
      }
      evaluator.budget.work(group.size());
    }
  }

  private void choose(List<Series> group, int step, Heap heap) {
    heap.clear((int) Math.min(k[step], group.size()));
    for (int place = 0; place < group.size(); place++) {
      double value = group.get(place).column[step];
      if (!Column.isAbsent(value)) {
        heap.offer(place, value);
      }
    }
  }

  /** The indexes of the best series so far, with the worst on top for eviction. */
  private final class Heap {
    private final int[] places;
    private final double[] values;
    private int size;
    private int capacity;

    Heap(int capacityMax) {
      places = new int[capacityMax];
      values = new double[capacityMax];
    }

    void clear(int newCapacity) {
      size = 0;
      capacity = newCapacity;
    }

    void offer(int place, double value) {
      if (size < capacity) {
        set(size, place, value);
        up(size++);
      } else if (capacity > 0 && isWorse(values[0], places[0], value, place)) {
        set(0, place, value);
        down(0);
      }
    }

    /** Empties the heap. */
    int[] bestFirst() {
      int[] sorted = new int[size];
      for (int i = size - 1; i >= 0; i--) {
        sorted[i] = places[0];
        size--;
        set(0, places[size], values[size]);
        down(0);
      }
      return sorted;
    }

    private boolean isWorse(double value, int place, double than, int thanPlace) {
      if (Double.isNaN(value) || Double.isNaN(than)) {
        return Double.isNaN(value) && (!Double.isNaN(than) || place > thanPlace);
      }
      if (value == than) {
        return place > thanPlace;
      }
      return greatest ? value < than : value > than;
    }

    private boolean isWorse(int node, int than) {
      return isWorse(values[node], places[node], values[than], places[than]);
    }

    private void set(int node, int place, double value) {
      places[node] = place;
      values[node] = value;
    }

    private void swap(int a, int b) {
      int place = places[a];
      double value = values[a];
      set(a, places[b], values[b]);
      set(b, place, value);
    }

    private void up(int start) {
      int node = start;
      while (node > 0 && isWorse(node, (node - 1) / 2)) {
        swap(node, (node - 1) / 2);
        node = (node - 1) / 2;
      }
    }

    private void down(int start) {
      int node = start;
      while (true) {
        int worst = node;
        for (int child = 2 * node + 1; child <= 2 * node + 2 && child < size; child++) {
          if (isWorse(child, worst)) {
            worst = child;
          }
        }
        if (worst == node) {
          return;
        }
        swap(node, worst);
        node = worst;
      }
    }
  }
}
