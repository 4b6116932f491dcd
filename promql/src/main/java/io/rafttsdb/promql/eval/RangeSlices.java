package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.ast.Expr.Binary;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.DurationExpr;
import io.rafttsdb.promql.ast.Expr.DurationExpr.Operation;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.NumberLiteral;
import io.rafttsdb.promql.ast.Expr.Paren;
import io.rafttsdb.promql.ast.Expr.StringLiteral;
import io.rafttsdb.promql.ast.Expr.Subquery;
import io.rafttsdb.promql.ast.Expr.Unary;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Modifiers;
import io.rafttsdb.promql.ast.Modifiers.At;
import io.rafttsdb.promql.function.Function;
import io.rafttsdb.promql.function.Functions;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a query gives a bit-identical result when slices of its range are evaluated
 * separately.
 *
 * <p>It does not if it refers to the range itself, or if it sums floats in a series order that
 * depends on which series have a value at some step.
 */
public final class RangeSlices {

  /** Annotations give times in seconds, and those of two steps must differ. */
  private static final long STEP_MIN_MS = 1_000;

  private RangeSlices() {}

  /**
   * Assumes that names are dropped at once, without type and unit labels, and that slices have at
   * least two steps.
   */
  public static boolean areIndependent(Expr expr, long stepMs, long subqueryStepMs) {
    boolean all = stepMs >= STEP_MIN_MS && allowsSlices(expr, stepMs, subqueryStepMs);
    for (Expr child : expr.children()) { // a stream would need several stack frames a level
      all = all && areIndependent(child, stepMs, subqueryStepMs);
    }
    return all;
  }

  /** Whether the node itself does, whatever its children are. */
  private static boolean allowsSlices(Expr expr, long stepMs, long subqueryStepMs) {
    return switch (expr) {
      case VectorSelector selector -> areOfStep(selector.modifiers());
      case MatrixSelector matrix -> !isExpression(matrix.rangeExpr());
      case Subquery subquery ->
          areOfStep(subquery.modifiers())
              && !isExpression(subquery.rangeExpr())
              && !isExpression(subquery.stepExpr())
              && isContinuous(subquery, stepMs, subqueryStepMs);
      case Call call -> allowsSlices(call);
      case Aggregation aggregation -> allowsSlices(aggregation);
      case NumberLiteral _, StringLiteral _, Unary _, Paren _, Binary _ -> true;
    };
  }

  /**
   * Otherwise the operand is also evaluated between two steps' ranges, or not at all within one.
   */
  private static boolean isContinuous(Subquery subquery, long stepMs, long defaultStepMs) {
    long ownStepMs = subquery.stepMs() > 0 ? subquery.stepMs() : defaultStepMs;
    return ownStepMs >= STEP_MIN_MS && subquery.rangeMs() >= Math.max(stepMs, ownStepMs);
  }

  private static boolean areOfStep(Modifiers modifiers) {
    return !(modifiers.at() instanceof At.Start)
        && !(modifiers.at() instanceof At.End)
        && !isExpression(modifiers.offsetExpr());
  }

  private static boolean isExpression(@Nullable DurationExpr duration) {
    return duration instanceof Operation;
  }

  private static boolean allowsSlices(Call call) {
    return switch (call.function()) {
      case "start", "end", "range", "info" -> false;
      case "histogram_quantile", "histogram_quantiles", "histogram_fraction" ->
          call.arguments().stream().allMatch(RangeSlices::isOrdered);
      default -> true;
    };
  }

  private static boolean allowsSlices(Aggregation aggregation) {
    Expr parameter = aggregation.parameter();
    boolean isConstant =
        parameter == null
            || Expr.unwrap(parameter) instanceof NumberLiteral
            || Expr.unwrap(parameter) instanceof StringLiteral;
    return isConstant && (!dependsOnOrder(aggregation.op()) || isOrdered(aggregation.operand()));
  }

  private static boolean dependsOnOrder(AggregateOp op) {
    return switch (op) {
      case SUM, AVG, STDDEV, STDVAR, MIN, MAX -> true; // min and max: the first of 0 and -0 wins
      case COUNT, GROUP, TOPK, BOTTOMK, LIMITK, LIMIT_RATIO, QUANTILE, COUNT_VALUES -> false;
    };
  }

  /** Whether the order of the series is independent of which of them have values. */
  private static boolean isOrdered(Expr expr) {
    SeriesMapping mapping = SeriesMapping.of(expr);
    if (mapping != null) {
      return isOrdered(mapping.operand());
    }
    return switch (expr) {
      case Binary binary when binary.op() == BinaryOp.AND || binary.op() == BinaryOp.UNLESS ->
          isOrdered(binary.left());
      case Call call when Functions.of(call.function()) instanceof Function.Special ->
          isOrdered(call);
      case Aggregation aggregation ->
          switch (aggregation.op()) {
            case TOPK, BOTTOMK -> false;
            case LIMIT_RATIO -> isOrdered(aggregation.operand());
            default -> true;
          };
      // Series that are selected, matched or merged are emitted in label order.
      default -> true;
    };
  }

  private static boolean isOrdered(Call call) {
    return switch (call.function()) {
      case "time", "pi", "scalar", "vector", "absent", "absent_over_time" -> true;
      case "histogram_quantile", "histogram_quantiles", "histogram_fraction" -> true;
      case "timestamp",
          "histogram_count",
          "histogram_sum",
          "histogram_avg",
          "histogram_stddev",
          "histogram_stdvar" ->
          isOrdered(call.arguments().getFirst());
      default -> false;
    };
  }
}
