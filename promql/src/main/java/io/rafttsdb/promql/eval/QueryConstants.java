package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.DurationText;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.ast.Expr.Binary;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.DurationExpr;
import io.rafttsdb.promql.ast.Expr.DurationExpr.Literal;
import io.rafttsdb.promql.ast.Expr.DurationExpr.Operation;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.NumberLiteral;
import io.rafttsdb.promql.ast.Expr.Paren;
import io.rafttsdb.promql.ast.Expr.StringLiteral;
import io.rafttsdb.promql.ast.Expr.Subquery;
import io.rafttsdb.promql.ast.Expr.Unary;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Modifiers;
import io.rafttsdb.promql.function.Elementary;
import io.rafttsdb.promql.value.QueryException.InvalidQuery;
import org.jspecify.annotations.Nullable;

/**
 * Replaces what is constant for a whole query with numbers: duration expressions, {@code start()},
 * {@code end()}, {@code step()} and {@code range()}.
 */
record QueryConstants(double startSeconds, double endSeconds, double stepSeconds) {

  /** Returns the rewritten expression; throws {@link InvalidQuery} for an invalid duration. */
  Expr in(Expr expr) {
    return switch (expr) {
      case NumberLiteral _, StringLiteral _ -> expr;
      case VectorSelector selector -> selector(selector);
      case MatrixSelector(VectorSelector selector, long rangeMs, var rangeExpr, var span) ->
          new MatrixSelector(selector(selector), positive(rangeMs, rangeExpr), null, span);
      case Subquery subquery -> subquery(subquery);
      case Call call -> call(call);
      case Aggregation(var op, var parameter, Expr operand, boolean without, var names, var span) ->
          new Aggregation(
              op, parameter == null ? null : in(parameter), in(operand), without, names, span);
      case Binary(var op, Expr left, Expr right, boolean returnBool, var matching, var span) ->
          new Binary(op, in(left), in(right), returnBool, matching, span);
      case Unary(boolean minus, Expr operand, var span) -> new Unary(minus, in(operand), span);
      case Paren(Expr inner, var span) -> new Paren(in(inner), span);
    };
  }

  private Subquery subquery(Subquery subquery) {
    Modifiers modifiers = modifiers(subquery.modifiers());
    long stepMs = positive(subquery.stepMs(), subquery.stepExpr());
    Expr operand = in(subquery.operand());
    long rangeMs = positive(subquery.rangeMs(), subquery.rangeExpr());
    return new Subquery(
        operand, rangeMs, null, stepMs, null, subquery.stepSpan(), modifiers, subquery.span());
  }

  private Expr call(Call call) {
    return switch (call.function()) {
      case "start" -> new NumberLiteral(startSeconds, false, call.span());
      case "end" -> new NumberLiteral(endSeconds, false, call.span());
      case "step" -> new NumberLiteral(stepSeconds, false, call.span());
      case "range" -> new NumberLiteral(endSeconds - startSeconds, false, call.span());
      default ->
          new Call(call.function(), call.arguments().stream().map(this::in).toList(), call.span());
    };
  }

  private VectorSelector selector(VectorSelector selector) {
    return selector.with(modifiers(selector.modifiers()), selector.span());
  }

  private Modifiers modifiers(Modifiers modifiers) {
    return modifiers.offsetExpr() instanceof Operation offset
        ? modifiers.withOffset(milliseconds(offset), null)
        : modifiers;
  }

  /** The duration; if it comes from an expression, it must be positive. */
  private long positive(long durationMs, @Nullable DurationExpr expr) {
    if (!(expr instanceof Operation operation)) {
      return durationMs;
    }
    if (seconds(operation) <= 0) {
      throw wrong(operation, "duration must be greater than 0");
    }
    return milliseconds(operation);
  }

  /** Fractions of a millisecond are cut off. */
  private long milliseconds(Operation operation) {
    double seconds = seconds(operation);
    if (Double.isNaN(seconds) || Double.isInfinite(seconds)) {
      throw wrong(operation, "duration is NaN or infinite");
    }
    if (Math.abs(seconds) > DurationText.MAX_MS / 1000.0) {
      throw wrong(operation, "duration is out of range");
    }
    return (long) (seconds * 1000);
  }

  private double seconds(@Nullable DurationExpr expr) {
    return switch (expr) {
      case null -> 0;
      case Literal literal -> literal.seconds();
      case Operation operation -> calculated(operation);
    };
  }

  private double calculated(Operation operation) {
    double left = seconds(operation.left());
    double right = seconds(operation.right());
    return switch (operation.op()) {
      case ADD -> left + right;
      case SUBTRACT -> left - right;
      case MULTIPLY -> left * right;
      case DIVIDE -> left / divisor(right, operation, "division");
      case MODULO -> left % divisor(right, operation, "modulo");
      case POWER -> Elementary.pow(left, right);
      case STEP -> stepSeconds;
      case RANGE -> endSeconds - startSeconds;
      case MIN_OF -> Math.min(left, right);
      case MAX_OF -> Math.max(left, right);
    };
  }

  private static double divisor(double value, Operation operation, String name) {
    if (value == 0) {
      throw wrong(operation, name + " by zero");
    }
    return value;
  }

  private static InvalidQuery wrong(Operation operation, String problem) {
    return new InvalidQuery(
        operation.span().start() + ":" + operation.span().end() + ": " + problem);
  }
}
