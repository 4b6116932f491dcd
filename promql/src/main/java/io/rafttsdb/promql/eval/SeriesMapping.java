package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Binary;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.Paren;
import io.rafttsdb.promql.ast.Expr.Subquery;
import io.rafttsdb.promql.ast.Expr.Unary;
import io.rafttsdb.promql.function.Function;
import io.rafttsdb.promql.function.Functions;
import io.rafttsdb.promql.function.Functions.Types;
import org.jspecify.annotations.Nullable;

/**
 * An expression that maps the series of one operand one to one, in their order. It changes no label
 * but may drop the name.
 */
record SeriesMapping(Expr operand, boolean keepsNames) {

  /** Null for any other expression, and where the mapping is not obvious. */
  static @Nullable SeriesMapping of(Expr expr) {
    return switch (expr) {
      case MatrixSelector matrix -> new SeriesMapping(matrix.selector(), true);
      case Subquery subquery -> new SeriesMapping(subquery.operand(), true);
      case Paren paren -> new SeriesMapping(paren.inner(), true);
      case Unary unary -> new SeriesMapping(unary.operand(), !unary.minus());
      case Binary binary when Types.isScalar(binary.left()) -> of(binary, binary.right());
      case Binary binary when Types.isScalar(binary.right()) -> of(binary, binary.left());
      case Call call -> of(call);
      default -> null;
    };
  }

  private static SeriesMapping of(Binary binary, Expr vector) {
    return new SeriesMapping(vector, !binary.op().isArithmetic() && !binary.returnBool());
  }

  private static @Nullable SeriesMapping of(Call call) {
    return switch (Functions.of(call.function())) {
      case Function.OverRange range ->
          new SeriesMapping(RangeCall.range(call), range.traits() == Function.Traits.KEEPS_NAME);
      case Function.PerPoint _ when !call.arguments().isEmpty() ->
          new SeriesMapping(call.arguments().getFirst(), false);
      case Function.PerPoint _, Function.Special _ -> null;
    };
  }
}
