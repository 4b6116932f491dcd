package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.Expr;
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
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates arithmetic and comparison between two vectors. The series of both sides fall into match
 * groups; in a group, at each step, one side has at most one series.
 */
final class VectorMatch {

  /** Up to so many series on the "one" side of a group, trying each is cheaper than an index. */
  private static final int FEW_ONES = 2;

  /** Up to so many labels are set one by one, which copies the others but does not decode them. */
  private static final int FEW_LABELS = 8;

  private final Evaluator evaluator;
  private final Binary binary;
  private final Grid grid;
  private final VectorMatching matching;
  private final Grouping grouping;
  private final Set<String> matchingLabels;
  private final Operators operators;
  private final @Nullable DeltaSum deltaSum; // if deltas pass the operator
  private final boolean manyOnTheRight;
  private final Kept kept; // the groups
  private final Kept ofGroup; // what checking or matching one group takes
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
    this.deltaSum =
        evaluator.plan.carriesDeltas(binary) ? new DeltaSum(evaluator, binary, grid) : null;
    this.kept = new Kept(evaluator.budget);
    this.ofGroup = new Kept(evaluator.budget);
    this.manyOnTheRight = matching.cardinality() == Cardinality.ONE_TO_MANY;
  }

  private record Group(Labels key, long bytes, List<Series> ones, List<Series> manys) {

    /** Memory of a group with its lists and map entry, without its key. */
    static final long BYTES = 160;

    Group(Labels key, long bytes) {
      this(key, bytes, new ArrayList<>(1), new ArrayList<>(1));
    }
  }

  void evaluate(SeriesSink sink) {
    List<Series> many = collect(manyOnTheRight ? binary.right() : binary.left());
    List<Series> one = collect(manyOnTheRight ? binary.left() : binary.right());
    SequencedMap<Labels, Group> groups = new LinkedHashMap<>();
    for (Series series : many) {
      group(groups, series).manys.add(series);
    }
    for (Series series : one) {
      group(groups, series).ones.add(series);
    }
    SeriesMerge merge = new SeriesMerge(evaluator.budget, grid);
    for (Group group : groups.values()) {
      checkOnes(group, many);
    }
    many.clear();
    one.clear();
    // After an error at step 0, no earlier one is possible.
    while (!groups.isEmpty() && problemStep > 0) {
      Group group = groups.pollFirstEntry().getValue();
      match(group, merge);
      ofGroup.dropAll();
      drop(group.manys);
      drop(group.ones);
      kept.add(-group.bytes);
    }
    if (problem != null) {
      throw new EvaluationError(problem);
    }
    if (deltaSum != null) {
      deltaSum.release();
    }
    merge.flush(sink);
  }

  private List<Series> collect(Expr operand) {
    return deltaSum == null
        ? new Deltas(evaluator, operand, grid).collect()
        : deltaSum.collect(operand);
  }

  private void drop(List<Series> side) {
    if (deltaSum != null) {
      deltaSum.forget(side);
    }
    side.forEach(series -> evaluator.dropHistograms(series.column));
    Series.drop(evaluator.budget, side);
  }

  private Group group(Map<Labels, Group> groups, Series series) {
    evaluator.budget.work(series.labels, 1);
    Labels key = grouping.key(series.labels);
    Group group = groups.get(key);
    if (group == null) {
      // A key with all the labels is the series' own object.
      boolean isCopy = key.canonical().length < series.labels.canonical().length;
      group = new Group(key, Group.BYTES + (isCopy ? Kept.of(key) : 0));
      kept.add(group.bytes);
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
    StepTable firsts = firsts(group.ones);
    Series earlier = null;
    Series later = null;
    int end = problemStep;
    for (int place = 1; place < group.ones.size(); place++) {
      Column column = group.ones.get(place).column;
      for (int i = 0; i < column.size() && column.step(i) < end; i++) {
        int step = column.step(i);
        if (matters[step] && column.has(i) && firsts.at(step) < place) {
          earlier = group.ones.get((int) firsts.at(step));
          later = group.ones.get(place);
          end = step; // only an earlier step matters now
        }
      }
    }
    firsts.free();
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

  /** At each step, the place of the first series that has a value. */
  private StepTable firsts(List<Series> side) {
    StepTable firsts = new StepTable(1, grid, ofGroup);
    for (int place = side.size() - 1; place >= 0; place--) {
      Column column = side.get(place).column;
      evaluator.budget.work(column.size() + 1L);
      double[] rows = firsts.reserve(column);
      for (int i = 0; i < column.size(); i++) {
        if (column.has(i)) {
          rows[firsts.row(column.step(i))] = place;
        }
      }
    }
    return firsts;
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
    StepTable own = firsts(missing);
    Column column = firsts(present).column();
    for (int i = 0; i < column.size(); i++) {
      boolean isMissing = column.has(i) && Column.isAbsent(own.at(column.step(i)));
      column.set(i, isMissing ? value : Column.absent());
    }
    ofGroup.dropAll();
    return new Series(key, column).hold(evaluator.budget);
  }

  private void match(Group group, SeriesMerge merge) {
    int unfilled = group.manys.size();
    fill(group);
    if (deltaSum != null) {
      deltaSum.begin(group.manys, group.ones, ofGroup);
    }
    boolean oneToOne = matching.cardinality() == Cardinality.ONE_TO_ONE;
    StepSet matched = oneToOne && group.manys.size() > 1 ? new StepSet(ofGroup) : null;
    StepTable firsts = group.ones.size() > FEW_ONES && unfilled > 1 ? firsts(group.ones) : null;
    Map<Labels, Series> results = new HashMap<>();
    for (int place = 0; place < group.manys.size(); place++) {
      Series many = group.manys.get(place);
      // Only a fill value can meet duplicates that checkOnes has let pass.
      List<Series> ones =
          firsts == null || place == unfilled
              ? group.ones
              : partners(many.column, group.ones, firsts);
      for (Series one : ones) {
        Series left = manyOnTheRight ? one : many;
        Series right = manyOnTheRight ? many : one;
        Column column = operators.apply(left.column, right.column);
        evaluator.budget.work(column.size() + 1L);
        if (matched != null) {
          checkOneToOne(matched, column, many.column, one.column);
        }
        if (column.isEmpty()) {
          continue;
        }
        Labels labels = resultLabels(many.labels, one.labels);
        if (deltaSum == null) {
          addResult(new Series(labels, column), results, merge);
        } else {
          deltaSum.split(
              labels, column, left, binary.op(), right, part -> addResult(part, results, merge));
        }
      }
    }
  }

  /** The series that are the first at some step of the column, in their order. */
  private List<Series> partners(Column column, List<Series> ones, StepTable firsts) {
    evaluator.budget.work(column.size() + 1L);
    Map<Integer, Series> partners = new TreeMap<>();
    double last = -1;
    for (int i = 0; i < column.size(); i++) {
      double place = firsts.at(column.step(i));
      if (!Column.isAbsent(place) && place != last) {
        partners.put((int) place, ones.get((int) place));
        last = place;
      }
    }
    return List.copyOf(partners.values());
  }

  private void addResult(Series result, Map<Labels, Series> results, SeriesMerge merge) {
    evaluator.budget.work(result.labels, matching.include().size());
    if (matching.cardinality() != Cardinality.ONE_TO_ONE) {
      Series before = results.putIfAbsent(result.labels, result);
      if (before != null) {
        problemAt(
            before.overlap(result.column),
            "multiple matches for labels: grouping labels must ensure unique matches");
      } else if (problem != null) {
        ofGroup.add(Kept.of(result.labels, result.column));
      }
    }
    if (problem == null) {
      merge.add(result);
    }
  }

  private void checkOneToOne(StepSet matched, Column result, Column many, Column one) {
    // For a comparison, two matches are an error even if it filters one of them out.
    boolean isComparison = binary.op().isComparison();
    for (int i = 0; i < result.size(); i++) {
      int step = result.step(i);
      boolean isMatch =
          isComparison ? operators.canCompare(many.at(step), one.at(step)) : result.has(i);
      if (isMatch && !matched.add(step)) {
        problemAt(
            step,
            "multiple matches for labels: many-to-one matching must be explicit"
                + " (group_left/group_right)");
        return;
      }
    }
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
    if (matching.cardinality() == Cardinality.ONE_TO_ONE
        && (matching.on() || !matchingLabels.isEmpty())) {
      labels = matching.on() ? labels.keep(matchingLabels) : labels.drop(matchingLabels);
    }
    if (matching.include().size() <= FEW_LABELS) {
      for (String name : matching.include()) {
        labels = labels.with(name, one.get(name));
      }
    } else {
      Labels.Builder builder = labels.toBuilder();
      for (String name : matching.include()) {
        builder.set(name, one.get(name));
      }
      labels = builder.build();
    }
    return binary.returnBool() ? evaluator.names.without(labels) : labels;
  }
}
