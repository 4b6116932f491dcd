package io.rafttsdb.promql.eval;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.ast.NumberText;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.Labels;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Evaluates the aggregations that choose some of their input series at each step. */
@SuppressWarnings("ArrayRecordComponent") // the parameters are k or the ratio at each step
record SeriesChoice(Evaluator evaluator, Aggregation aggregation, double[] parameters, Grid grid) {

  private static final double TWO_63 = 0x1p63;
  private static final double TWO_64 = 0x1p64;

  /** Longest string whose length Prometheus encodes in one byte. */
  private static final int SHORT_MAX = 254;

  private static final int LONG_MARK = 255;

  /**
   * topk and bottomk: at each step the k best series of each group. A single step has them in order
   * of value. Runs {@code ignoredHistograms} if a histogram is dropped at a step with k above 0.
   */
  void best(Grouping grouping, Runnable ignoredHistograms, SeriesSink sink) {
    long[] k = counts();
    if (grid.count() == 1) {
      InstantRanking ranking = new InstantRanking(evaluator, grouping, aggregation.op(), k[0]);
      evaluator.vector(aggregation.operand(), grid, ranking::add);
      if (ranking.hasIgnoredHistograms()) {
        ignoredHistograms.run();
      }
      ranking.emit(sink);
      return;
    }
    List<Series> all = inLabelOrder();
    Kept ofGroups = new Kept(evaluator.budget);
    Map<Labels, List<Series>> groups = new LinkedHashMap<>();
    for (Series series : all) {
      evaluator.budget.work(series.labels, series.column.size() + 1L);
      for (int i = 0; i < series.column.size() && !evaluator.histograms.isEmpty(); i++) {
        if (k[series.column.step(i)] > 0 && HistogramTable.isHistogram(series.column.value(i))) {
          ignoredHistograms.run();
          break;
        }
      }
      evaluator.dropHistograms(series.column);
      groups
          .computeIfAbsent(
              grouping.key(series.labels),
              key -> {
                ofGroups.add(Kept.ENTRY_BYTES + Kept.of(key));
                return new ArrayList<>(1);
              })
          .add(series);
    }
    all.clear();
    for (List<Series> group : groups.values()) {
      new Ranking(group).keepBest(k);
      all.addAll(group);
    }
    groups.clear();
    ofGroups.dropAll();
    Series.emitAll(evaluator.budget, all, sink);
  }

  /** limitk: at each step the first k series of each group in the order of their labels. */
  void first(Grouping grouping, SeriesSink sink) {
    long[] k = counts();
    Kept kept = new Kept(evaluator.budget);
    Map<Labels, StepTable> taken = new HashMap<>();
    SeriesSink limit =
        (labels, column) -> {
          Labels key = grouping.key(labels);
          StepTable ofGroup = taken.get(key);
          if (ofGroup == null) {
            kept.add(Kept.ENTRY_BYTES + Kept.of(key));
            ofGroup = new StepTable(1, grid, kept);
            taken.put(key, ofGroup);
          }
          ofGroup.reserve(column);
          for (int i = 0; i < column.size(); i++) {
            if (column.has(i) && ofGroup.increment(column.step(i)) > k[column.step(i)]) {
              evaluator.drop(column, i);
            }
          }
          emit(labels, column, sink);
        };
    Series.emitAll(evaluator.budget, inLabelOrder(), limit);
    kept.dropAll();
  }

  /**
   * limit_ratio: the series whose Prometheus label hash is below the ratio; a negative ratio
   * selects from the other end.
   */
  void ratio(SeriesSink sink) {
    if (Arrays.stream(parameters).anyMatch(Double::isNaN)) {
      throw new EvaluationError("Ratio value is NaN");
    }
    evaluator.vector(
        aggregation.operand(),
        grid,
        (labels, column) -> {
          double place = place(labels);
          for (int i = 0; i < column.size(); i++) {
            double ratio = parameters[column.step(i)];
            boolean chosen = ratio >= 0 ? place < Math.min(1, ratio) : place >= 1 + ratio;
            if (!chosen) {
              evaluator.drop(column, i);
            }
          }
          emit(labels, column, sink);
        });
  }

  private static void emit(Labels labels, Column column, SeriesSink sink) {
    if (!column.isEmpty()) {
      sink.accept(labels, column);
    }
  }

  private List<Series> inLabelOrder() {
    List<Series> all = Series.collect(evaluator, aggregation.operand(), grid);
    all.sort(evaluator.budget.counting(Series.BY_LABELS));
    return all;
  }

  /** Converts the parameter to a count at each step; an invalid value at any step is an error. */
  private long[] counts() {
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

  /** A label set's hash, scaled to the range from 0 to 1. */
  private static double place(Labels labels) {
    long hash = XxHash64.of(prometheusBytes(labels));
    double unsigned = hash >= 0 ? hash : ((hash >>> 1) | (hash & 1)) * 2.0;
    return unsigned / TWO_64;
  }

  /**
   * Like {@link Labels#canonical}, but a string's length is one byte, or 255 and three more bytes.
   */
  private static byte[] prometheusBytes(Labels labels) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    labels.forEach((name, value) -> {
      append(name, bytes);
      append(value, bytes);
    });
    return bytes.toByteArray();
  }

  private static void append(String text, ByteArrayOutputStream bytes) {
    byte[] utf8 = text.getBytes(UTF_8);
    if (utf8.length <= SHORT_MAX) {
      bytes.write(utf8.length);
    } else {
      bytes.write(LONG_MARK);
      bytes.write(utf8.length);
      bytes.write(utf8.length >> 8);
      bytes.write(utf8.length >> 16);
    }
    bytes.writeBytes(utf8);
  }

  /**
   * Ranks the series of a group, which are in label order, by their values at a step. NaN ranks
   * below any number; ties go to the series whose labels sort first.
   */
  private final class Ranking {

    private final StepSweep sweep;
    private final boolean greatest = aggregation.op() == AggregateOp.TOPK;
    private final double[] values; // at the step, by place in the sweep
    private final int[] heap; // the places of the best so far, with the worst on top for eviction
    private int size;

    Ranking(List<Series> group) {
      sweep =
          new StepSweep(
              group.stream().map(series -> series.column).toList(), evaluator.budget.costs());
      values = new double[group.size()];
      heap = new int[group.size()];
    }

    /** Removes all values but the k best of each step from the columns. */
    void keepBest(long[] k) {
      while (sweep.next()) {
        takeBest(k[sweep.step()]);
        for (int node = 0; node < size; node++) {
          sweep.set(heap[node], values[heap[node]]);
        }
      }
    }

    /** Takes the step's values from the columns, and leaves the k best in the heap. */
    private void takeBest(long k) {
      size = 0;
      for (int place = 0; place < sweep.size(); place++) {
        values[place] = sweep.value(place);
        sweep.set(place, Column.absent());
        if (Column.isAbsent(values[place])) {
          continue;
        }
        if (size < k) {
          add(place);
        } else if (size > 0 && isWorse(heap[0], place)) {
          replaceWorst(place);
        }
      }
    }

    private void add(int place) {
      int node = size++;
      while (node > 0 && isWorse(place, heap[(node - 1) / 2])) {
        heap[node] = heap[(node - 1) / 2];
        node = (node - 1) / 2;
      }
      heap[node] = place;
    }

    private void replaceWorst(int place) {
      int node = 0;
      while (2 * node + 1 < size) {
        int left = 2 * node + 1;
        int child = left + 1 < size && isWorse(heap[left + 1], heap[left]) ? left + 1 : left;
        if (!isWorse(heap[child], place)) {
          break;
        }
        heap[node] = heap[child];
        node = child;
      }
      heap[node] = place;
    }

    private boolean isWorse(int place, int thanPlace) {
      double value = values[place];
      double than = values[thanPlace];
      if (Double.isNaN(value) || Double.isNaN(than)) {
        return Double.isNaN(value) && (!Double.isNaN(than) || place > thanPlace);
      }
      if (value == than) {
        return place > thanPlace;
      }
      return greatest ? value < than : value > than;
    }
  }
}
