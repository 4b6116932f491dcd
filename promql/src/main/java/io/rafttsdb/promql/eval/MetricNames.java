package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.ast.Expr.Binary;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.value.Annotations;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Temporality;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Drops the metric name where an operation changes a metric's meaning: at once or, with delayed
 * name removal, by marking it and dropping it at the end of the query. Series that may become equal
 * go through {@code Series.SeriesMerge}, which joins them, or fails if they share a step.
 */
public final class MetricNames {

  /** The label that marks a name for removal; no real label has this name. */
  private static final String MARK = Labels.METRIC_NAME + "\0";

  private static final String TYPE = "__type__";
  private static final String UNIT = "__unit__";

  final boolean atEnd;
  private final boolean withType;
  final Set<String> removed;

  /**
   * {@code atEnd}: delayed name removal. {@code withType}: type and unit labels are dropped with
   * the name.
   */
  public MetricNames(boolean atEnd, boolean withType) {
    this.atEnd = atEnd;
    this.withType = withType;
    this.removed =
        withType
            ? Set.of(Labels.METRIC_NAME, MARK, TYPE, UNIT)
            : atEnd ? Set.of(Labels.METRIC_NAME, MARK) : Set.of(Labels.METRIC_NAME);
  }

  /** Drops the name, or marks it for removal. The label of {@link Deltas} goes with it. */
  Labels without(Labels named) {
    Labels labels = Deltas.marked(named);
    if (!atEnd) {
      return withType ? labels.drop(removed) : labels.without(Labels.METRIC_NAME);
    }
    return labels.has(Labels.METRIC_NAME) ? marked(labels) : labels;
  }

  static Labels marked(Labels labels) {
    return labels.with(MARK, "1");
  }

  static boolean isMarked(Labels labels) {
    return labels.has(MARK);
  }

  /** Unmarks a name that the query has set explicitly. */
  static Labels renamed(Labels labels) {
    return isMarked(labels) ? labels.without(MARK) : labels;
  }

  Labels finished(Labels labels) {
    return isMarked(labels) ? labels.drop(removed) : labels;
  }

  /** The suffix of an annotation that names the metric, with delayed name removal. */
  String annotationSuffix(Labels labels) {
    String name = labels.metricName();
    return atEnd && !name.isEmpty() ? " for metric name " + Quoting.quote(name) : "";
  }

  /** Annotates a counter function's input that does not look like a counter. */
  void annotateNonCounter(Labels labels, Annotations annotations, Span span) {
    String name = labels.metricName();
    String type = labels.get(TYPE);
    if (name.isEmpty() || Deltas.areIn(labels)) {
      return;
    }
    if (!withType
        && !name.endsWith("_total")
        && !name.endsWith("_sum")
        && !name.endsWith("_count")
        && !name.endsWith("_bucket")) {
      annotations.info(
          "metric might not be a counter, name does not end in _total/_sum/_count/_bucket: "
              + Quoting.quote(name),
          span);
    }
    if (withType && !type.equals("counter") && !type.equals("histogram")) {
      annotations.info(
          "metric might not be a counter, __type__ label is not set to \"counter\" or"
              + " \"histogram\", got "
              + Quoting.quote(type)
              + ": "
              + Quoting.quote(name),
          span);
    }
  }

  /** Whether the series certainly stay distinct after {@link #without}. */
  boolean keepsDistinct(Expr expr, Function<VectorSelector, List<SeriesView>> selected) {
    if (atEnd || !withType) {
      return areDroppable(expr);
    }
    return new Removal(removed, selector -> haveOneType(selected.apply(selector))).isSafe(expr);
  }

  private static boolean haveOneType(List<SeriesView> series) {
    return series.stream()
            .map(SeriesView::labels)
            .map(labels -> List.of(labels.get(TYPE), labels.get(UNIT)))
            .distinct()
            .limit(2)
            .count()
        < 2;
  }

  /** Whether the series certainly stay distinct without their names. */
  static boolean areDroppable(Expr expr) {
    return new Removal(Set.of(Labels.METRIC_NAME), _ -> true).isSafe(expr);
  }

  /**
   * The removal of the name and of labels that go with it; safe if no two series become equal.
   *
   * @param isUniform whether the series of a selector with one name agree in those other labels
   */
  private record Removal(Set<String> labels, Predicate<VectorSelector> isUniform) {

    boolean isSafe(Expr expr) {
      // No record pattern: with one, javac 25.0.2 compiles this method to invalid bytecode.
      SeriesMapping mapping = SeriesMapping.of(expr);
      if (mapping != null) {
        return !mapping.keepsNames() || isSafe(mapping.operand());
      }
      if (expr instanceof Binary binary && (binary.op().isArithmetic() || binary.returnBool())) {
        List<String> included = binary.matching().include();
        return Collections.disjoint(included, labels) && !included.contains(Temporality.LABEL);
      }
      return switch (expr) {
        case VectorSelector selector -> selector.metricName() != null && isUniform.test(selector);
        case Aggregation aggregation -> isSafe(aggregation);
        case Binary binary ->
            (binary.op() == BinaryOp.AND || binary.op() == BinaryOp.UNLESS)
                && isSafe(binary.left());
        case Call call -> isSafe(call);
        default -> true; // a literal
      };
    }

    private boolean isSafe(Aggregation aggregation) {
      if (aggregation.op().choosesSeries()) {
        return isSafe(aggregation.operand());
      }
      return aggregation.op() != AggregateOp.COUNT_VALUES
          && (aggregation.without() || Collections.disjoint(aggregation.grouping(), labels));
    }

    private boolean isSafe(Call call) {
      return switch (call.function()) {
        case "label_replace", "label_join", "info" -> false;
        case "sort", "sort_desc", "sort_by_label", "sort_by_label_desc" ->
            isSafe(call.arguments().getFirst());
        default -> true;
      };
    }
  }
}
