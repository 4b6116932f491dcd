package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Binary;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesMerge;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Evaluates and, or, unless: values don't matter, only at which steps a match group has any. */
final class SetOperation {

  private final Evaluator evaluator;
  private final Binary binary;
  private final Grid grid;
  private final Grouping grouping;
  private final Kept kept;
  private final Map<Labels, StepSet> present = new HashMap<>(); // by match group

  SetOperation(Evaluator evaluator, Binary binary, Grid grid) {
    this.evaluator = evaluator;
    this.binary = binary;
    this.grid = grid;
    this.grouping = Grouping.of(binary.matching(), evaluator.names);
    this.kept = new Kept(evaluator.budget);
  }

  void evaluate(SeriesSink sink) {
    if (binary.op() == BinaryOp.OR) {
      union(sink);
      return;
    }
    boolean unless = binary.op() == BinaryOp.UNLESS;
    try {
      evaluator.vector(
          binary.right(),
          grid,
          (labels, column) -> {
            note(labels, column);
            evaluator.dropHistograms(column);
          });
    } catch (EvaluationError e) {
      // An error on the left takes precedence.
      evaluator.vector(binary.left(), grid, (_, column) -> evaluator.dropHistograms(column));
      throw e;
    }
    evaluator.vector(
        binary.left(),
        grid,
        (labels, column) -> {
          StepSet steps = present.get(grouping.key(labels));
          for (int i = 0; i < column.size(); i++) {
            boolean matched = steps != null && steps.contains(column.step(i));
            if (matched == unless) {
              evaluator.drop(column, i);
            }
          }
          sink.accept(labels, column);
        });
    kept.dropAll();
  }

  private void note(Labels labels, Column column) {
    Labels key = grouping.key(labels);
    StepSet steps = present.get(key);
    if (steps == null) {
      kept.add(Kept.ENTRY_BYTES + Kept.of(key));
      steps = new StepSet(kept);
      present.put(key, steps);
    }
    kept.hold(steps.addAll(column), 0);
  }

  /**
   * The chain of {@code or} that ends in {@code last} and has the same matching; it is evaluated as
   * one union.
   */
  static Deque<Binary> unions(Evaluator evaluator, Binary last) {
    Deque<Binary> chain = new ArrayDeque<>();
    chain.push(last);
    while (last.op() == BinaryOp.OR
        && chain.element().left() instanceof Binary before
        && before.op() == BinaryOp.OR
        && before.matching().equals(last.matching())
        && !evaluator.isPrepared(before)) {
      chain.push(before);
    }
    return chain;
  }

  /** At each step, an operand contributes the series whose match group no earlier operand has. */
  private void union(SeriesSink sink) {
    Deque<Binary> unions = unions(evaluator, binary);
    Deque<Expr> operands = new ArrayDeque<>();
    operands.add(unions.element().left());
    unions.forEach(union -> operands.add(union.right()));
    SeriesMerge merge = new SeriesMerge(evaluator.budget, grid);
    while (operands.size() > 1) {
      List<Series> series = Series.collect(evaluator, operands.pop(), grid);
      series.forEach(each -> dropPresent(each.labels, each.column));

      Series.emitAll(
          evaluator.budget,
          series,
          (labels, column) -> {
            if (!column.isEmpty()) {
              note(labels, column);
              merge.accept(inUnion(labels), column);
            }
          });
    }
    evaluator.vector(
        operands.pop(),
        grid,
        (labels, column) -> {
          dropPresent(labels, column);
          merge.accept(inUnion(labels), column);
        });
    present.clear();
    kept.dropAll();
    if (evaluator.plan.carriesDeltas(binary)) {
      merge.flush(sink); // the function above the subquery tells deltas by their marks
    } else {
      new Deltas(evaluator, binary, grid).flush(merge, sink);
    }
  }

  /** Deltas that still have their label must merge with those that have the mark instead. */
  private Labels inUnion(Labels labels) {
    return evaluator.plan.carriesDeltas(binary) ? Deltas.marked(labels) : labels;
  }

  private void dropPresent(Labels labels, Column column) {
    StepSet steps = present.isEmpty() ? null : present.get(grouping.key(labels));
    for (int i = 0; steps != null && i < column.size(); i++) {
      if (steps.contains(column.step(i))) {
        evaluator.drop(column, i);
      }
    }
  }
}
