package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.Expr.Binary;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.function.Elementary;
import io.rafttsdb.promql.value.Annotations;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.Histogram.Fit;
import io.rafttsdb.promql.value.HistogramAnnotations;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import java.util.function.DoubleBinaryOperator;
import java.util.function.IntToDoubleFunction;

/** Applies a binary operator to columns, whose values are floats or cells of native histograms. */
final class Operators {

  private final Binary binary;
  private final HistogramTable table;
  private final Annotations annotations;
  private final DoubleBinaryOperator ofFloats; // trimming a float yields no value

  Operators(Binary binary, Evaluator evaluator) {
    this.binary = binary;
    table = evaluator.histograms;
    annotations = evaluator.annotations;
    ofFloats =
        binary.op().isTrim()
            ? (_, _) -> incompatible("float", "float")
            : of(binary.op(), binary.returnBool());
  }

  /** A comparison yields its left value or absent; with {@code bool}, 1 or 0. */
  static DoubleBinaryOperator of(BinaryOp op, boolean returnBool) {
    return switch (op) {
      case ADD -> (l, r) -> l + r;
      case SUBTRACT -> (l, r) -> l - r;
      case MULTIPLY -> (l, r) -> l * r;
      case DIVIDE -> (l, r) -> l / r;
      case MODULO -> (l, r) -> l % r;
      case POWER -> Elementary::pow;
      case ATAN2 -> Math::atan2;
      case EQUAL -> comparison((l, r) -> l == r, returnBool);
      case NOT_EQUAL -> comparison((l, r) -> l != r, returnBool);
      case GREATER -> comparison((l, r) -> l > r, returnBool);
      case LESS -> comparison((l, r) -> l < r, returnBool);
      case GREATER_OR_EQUAL -> comparison((l, r) -> l >= r, returnBool);
      case LESS_OR_EQUAL -> comparison((l, r) -> l <= r, returnBool);
      case TRIM_ABOVE, TRIM_BELOW ->
          throw new EvaluationError(
              "operator " + Quoting.quote(op.symbol()) + " not allowed for Scalar operations");
      case AND, OR, UNLESS ->
          throw new IllegalStateException(
              op + " is a set operator and cannot be applied to single values");
    };
  }

  private interface Comparison {
    boolean holds(double left, double right);
  }

  private static DoubleBinaryOperator comparison(Comparison comparison, boolean returnBool) {
    return returnBool
        ? (l, r) -> comparison.holds(l, r) ? 1 : 0
        : (l, r) -> comparison.holds(l, r) ? l : Column.absent();
  }

  /** Changes the column in place. A filter keeps the vector's value, whichever side it is on. */
  void withScalar(Column column, IntToDoubleFunction scalar, boolean scalarLeft) {
    boolean filter = binary.op().isComparison() && !binary.returnBool();
    for (int i = 0; i < column.size(); i++) {
      double value = column.value(i);
      if (Column.isAbsent(value)) {
        continue;
      }
      double other = scalar.applyAsDouble(column.step(i));
      if (HistogramTable.isHistogram(value)) {
        Histogram histogram = table.take(value);
        column.set(i, scalarLeft ? floatFirst(other, histogram) : floatSecond(histogram, other));
      } else {
        double result =
            scalarLeft
                ? ofFloats.applyAsDouble(other, value)
                : ofFloats.applyAsDouble(value, other);
        column.set(i, filter && !Column.isAbsent(result) ? value : result);
      }
    }
  }

  /**
   * Returns a new column, with a cell at least wherever both have one. The operands keep the cells
   * of their histograms.
   */
  Column apply(Column left, Column right) {
    boolean isLeftShorter = left.size() <= right.size();
    Column shorter = isLeftShorter ? left : right;
    Column longer = isLeftShorter ? right : left;
    double[] cells = new double[shorter.size()];
    for (int i = 0; i < cells.length; i++) {
      double own = shorter.value(i);
      double other = longer.at(shorter.step(i));
      cells[i] = isLeftShorter ? ofCells(own, other) : ofCells(other, own);
    }
    return shorter.with(cells);
  }

  /** Whether the comparison is defined for two cells, whatever its result. */
  boolean canCompare(double one, double other) {
    if (Column.isAbsent(one) || Column.isAbsent(other)) {
      return false;
    }
    boolean isHistogram = HistogramTable.isHistogram(one);
    return isHistogram == HistogramTable.isHistogram(other)
        && (!isHistogram || binary.op() == BinaryOp.EQUAL || binary.op() == BinaryOp.NOT_EQUAL);
  }

  private double ofCells(double left, double right) {
    if (Column.isAbsent(left) || Column.isAbsent(right)) {
      return Column.absent();
    }
    if (HistogramTable.isHistogram(left)) {
      return HistogramTable.isHistogram(right)
          ? both(table.get(left), table.get(right))
          : floatSecond(table.get(left), right);
    }
    return HistogramTable.isHistogram(right)
        ? floatFirst(left, table.get(right))
        : ofFloats.applyAsDouble(left, right);
  }

  private double floatFirst(double left, Histogram right) {
    return binary.op() == BinaryOp.MULTIPLY
        ? table.add(right.times(left))
        : incompatible("float", "histogram");
  }

  private double floatSecond(Histogram left, double right) {
    return switch (binary.op()) {
      case MULTIPLY -> table.add(left.times(right));
      case DIVIDE -> table.add(left.by(right));
      case TRIM_ABOVE -> table.add(left.below(right));
      case TRIM_BELOW -> table.add(left.above(right));
      default -> incompatible("histogram", "float");
    };
  }

  private double both(Histogram left, Histogram right) {
    return switch (binary.op()) {
      case ADD -> fits(left, right) ? table.add(left.plus(right)) : Column.absent();
      case SUBTRACT ->
          fits(left, right)
              ? table.add(left.minus(right).with(CounterResetHint.GAUGE))
              : Column.absent();
      case EQUAL -> compared(left.sameAs(right), left);
      case NOT_EQUAL -> compared(!left.sameAs(right), left);
      default -> incompatible("histogram", "histogram");
    };
  }

  private double compared(boolean holds, Histogram left) {
    if (binary.returnBool()) {
      return holds ? 1 : 0;
    }
    return holds ? table.add(left) : Column.absent();
  }

  private boolean fits(Histogram left, Histogram right) {
    if (left.fit(right) != Fit.CUSTOM_AND_EXPONENTIAL) {
      String operation = binary.op() == BinaryOp.ADD ? "addition" : "subtraction";
      new HistogramAnnotations(annotations, "", binary.span()).added(left, right, operation);
      return true;
    }
    annotations.warning(
        "incompatible bucket layout encountered for binary operator " + binary.op().symbol(),
        binary.span());
    return false;
  }

  private double incompatible(String left, String right) {
    String op = binary.op().symbol();
    annotations.info(
        "incompatible sample types encountered for binary operator "
            + Quoting.quote(op)
            + ": "
            + left
            + " "
            + op
            + " "
            + right,
        binary.span());
    return Column.absent();
  }
}
