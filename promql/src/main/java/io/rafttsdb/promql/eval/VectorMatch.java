package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.Expr.Binary;
import io.rafttsdb.promql.ast.Expr.VectorMatching;
import io.rafttsdb.promql.ast.Expr.VectorMatching.Cardinality;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesMerge;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates arithmetic and comparison between two vectors. The series of both sides fall into match
 * groups; in a group, at each step, one side has at most one series.
 */
final class VectorMatch {

  private final Evaluator evaluator;
  private final Binary binary;
  private final Grid grid;
  private final VectorMatching matching;
  private final Grouping grouping;
  private final Set<String> matchingLabels;
  private final Operators operators;
  private final boolean manyOnTheRight;
  private final Kept kept; // the groups, their fill values, and results that are not merged
  private @Nullable String problem; // the error at the earliest step
  private int problemStep;
  private boolean @Nullable [] manyPresent; // at which steps the "many" side has any series

  VectorMatch(Evaluator evaluator, Binary binary, Grid grid) {
    this.evaluator = evaluator;
    this.binary = binary;
    this.problemStep = grid.count();
    this.grid = grid;
    this.matching = binary.matching();
    this.grouping = Grouping.of(matching, evaluator.names);
    this.matchingLabels = Grouping.setOf(matching.labels());
    this.operators = new Operators(binary, evaluator);
    this.kept = new Kept(evaluator.budget);
    this.manyOnTheRight = matching.cardinality() == Cardinality.ONE_TO_MANY;
  }

  private record Group(Labels key, List<Series> ones, List<Series> manys) {

    /** Memory of a group with its lists and map entry, without its key. */
    static final long BYTES = 160;

    Group(Labels key) {
      this(key, new ArrayList<>(1), new ArrayList<>(1));
    }
  }

  void evaluate(SeriesSink sink) {
    List<Series> many =
        Series.collect(evaluator, manyOnTheRight ? binary.right() : binary.left(), grid);
    List<Series> one =
        Series.collect(evaluator, manyOnTheRight ? binary.left() : binary.right(), grid);
    Map<Labels, Group> groups = new LinkedHashMap<>();
    for (Series series : many) {
      group(groups, series).manys.add(series);
    }
    for (Series series : one) {
      group(groups, series).ones.add(series);
    }
    SeriesMerge merge = new SeriesMerge(evaluator.budget);
    for (Group group : groups.values()) {
      checkOnes(group, many);
    }
    for (Group group : groups.values()) {
      if (problemStep > 0) { // otherwise no earlier error is possible
        fill(group);
        match(group, merge);
      }
    }
    if (problem != null) {
      throw new EvaluationError(problem);
    }
    groups.clear();
    kept.dropAll();
    for (List<Series> side : List.of(many, one)) {
      side.forEach(series -> evaluator.dropHistograms(series.column));
      Series.release(evaluator.budget, side);
      Series.drop(evaluator.budget, side);
    }
    merge.flush(sink);
  }

  private Group group(Map<Labels, Group> groups, Series series) {
    evaluator.budget.work(series.labels, 1);
    Labels key = grouping.key(series.labels);
    Group group = groups.get(key);
    if (group == null) {
      // A key with all the labels is the series' own object.
      boolean isCopy = key.canonical().length < series.labels.canonical().length;
      kept.add(Group.BYTES + (isCopy ? Kept.of(key) : 0));
      group = new Group(key);
      groups.put(key, group);
    }
    return group;
  }

  /**
   * Duplicates on the "one" side of a group are an error at steps where the other side has any
   * series.
   */
  private void checkOnes(Group group, List<Series> many) {
    if (group.ones.size() < 2) {
      return;
    }
    if (manyPresent == null) {
      manyPresent = Series.presence(many, grid);
    }
    boolean[] matters = manyPresent;
    @Nullable Series[] firsts = new Series[problemStep];
    Series earlier = null;
    Series later = null;
    int end = problemStep;
    for (Series series : group.ones) {
      for (int i = 0; i < end; i++) {
        if (matters[i] && !Column.isAbsent(series.column[i])) {
          if (firsts[i] == null) {
            firsts[i] = series;
          } else {
            earlier = firsts[i];
            later = series;
            end = i; // only an earlier step matters now
          }
        }
      }
      evaluator.budget.work(end + 1);
    }
    if (earlier != null && later != null) {
      problemAt(
          end,
          String.format(
              Locale.ROOT,
              "found duplicate series for the match group %s on the %s hand-side of the operation:"
                  + " [%s, %s];many-to-many matching not allowed: matching labels must be unique"
                  + " on one side",
              group.key,
              manyOnTheRight ? "left" : "right",
              later.labels,
              earlier.labels));
    }
  }

  /** Adds the fill values to a group, as one extra series on each side. */
  private void fill(Group group) {
    Double ofMany = manyOnTheRight ? matching.fillRight() : matching.fillLeft();
    Double ofOne = manyOnTheRight ? matching.fillLeft() : matching.fillRight();
    Series many = ofMany == null ? null : filler(group.key, ofMany, group.manys, group.ones);
    Series one = ofOne == null ? null : filler(group.key, ofOne, group.ones, group.manys);
    if (many != null) {
      group.manys.add(many);
    }
    if (one != null) {
      group.ones.add(one);
    }
  }

  /** A series with a value at each step at which only the other side has any. */
  private Series filler(Labels key, double value, List<Series> missing, List<Series> present) {
    kept.add(Kept.of(key, grid.count()));
    double[] column = Column.empty(grid.count());
    for (int i = 0; i < column.length; i++) {
      evaluator.budget.work(present.size() + missing.size());
      int step = i;
      if (present.stream().anyMatch(series -> !Column.isAbsent(series.column[step]))
          && missing.stream().allMatch(series -> Column.isAbsent(series.column[step]))) {
        column[i] = value;
      }
    }
    return new Series(key, column);
  }

  private void match(Group group, SeriesMerge merge) {
    boolean oneToOne = matching.cardinality() == Cardinality.ONE_TO_ONE;
    boolean[] matched = oneToOne && group.manys.size() > 1 ? new boolean[grid.count()] : null;
    Map<Labels, double[]> results = new HashMap<>();
    for (Series many : group.manys) {
      for (Series one : group.ones) {
        evaluator.budget.work(grid.count());
        double[] column =
            manyOnTheRight
                ? operators.apply(one.column, many.column)
                : operators.apply(many.column, one.column);
        if (matched != null) {
          // For a comparison, two matches are an error even if it filters one of them out.
          boolean isComparison = binary.op().isComparison();
          checkOneToOne(matched, isComparison ? many.column : column, one.column);
        }
        if (Column.isEmpty(column)) {
          continue;
        }
        Labels labels = resultLabels(many.labels, one.labels);
        evaluator.budget.work(labels, matching.include().size());
        double[] before = results.putIfAbsent(labels, column);
        if (before != null && !oneToOne) {
          problemAt(
              overlap(before, column),
              "multiple matches for labels: grouping labels must ensure unique matches");
        }
        if (problem == null) {
          merge.accept(labels, column);
        } else if (before == null) {
          kept.add(Kept.of(labels, column));
        }
      }
    }
  }

  private void checkOneToOne(boolean[] matched, double[] many, double[] one) {
    for (int i = 0; i < matched.length; i++) {
      if (!Column.isAbsent(many[i]) && !Column.isAbsent(one[i])) {
        if (matched[i]) {
          problemAt(
              i,
              "multiple matches for labels: many-to-one matching must be explicit"
                  + " (group_left/group_right)");
          return;
        }
        matched[i] = true;
      }
    }
  }

  /** The first step at which both have a value; the column's length if there is none. */
  private static int overlap(double[] a, double[] b) {
    int step = 0;
    while (step < a.length && (Column.isAbsent(a[step]) || Column.isAbsent(b[step]))) {
      step++;
    }
    return step;
  }

  /** Keeps the error of the earliest step; within a step, the first one found. */
  private void problemAt(int step, String message) {
    if (step < problemStep) {
      problemStep = step;
      problem = message;
    }
  }

  private Labels resultLabels(Labels many, Labels one) {
    BinaryOp op = binary.op();
    Labels labels = op.isArithmetic() ? evaluator.names.without(many) : many;
    if (matching.cardinality() == Cardinality.ONE_TO_ONE) {
      labels = matching.on() ? labels.keep(matchingLabels) : labels.drop(matchingLabels);
    }
    if (!matching.include().isEmpty()) {
      Labels.Builder builder = labels.toBuilder();
      for (String name : matching.include()) {
        builder.set(name, one.get(name));
      }
      labels = builder.build();
    }
    return binary.returnBool() ? evaluator.names.without(labels) : labels;
  }
}
