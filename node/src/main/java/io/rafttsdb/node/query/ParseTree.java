package io.rafttsdb.node.query;

import io.rafttsdb.node.api.JsonOutput;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.ast.Expr.Binary;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.DurationExpr;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.NumberLiteral;
import io.rafttsdb.promql.ast.Expr.Paren;
import io.rafttsdb.promql.ast.Expr.StringLiteral;
import io.rafttsdb.promql.ast.Expr.Subquery;
import io.rafttsdb.promql.ast.Expr.Unary;
import io.rafttsdb.promql.ast.Expr.ValueType;
import io.rafttsdb.promql.ast.Expr.VectorMatching;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Modifiers;
import io.rafttsdb.promql.ast.Modifiers.RangeEnds;
import io.rafttsdb.promql.ast.NumberText;
import io.rafttsdb.promql.function.Function.Signature;
import io.rafttsdb.promql.function.Functions;
import io.rafttsdb.promql.function.Functions.Types;
import io.rafttsdb.storage.model.Matcher;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A parsed query as Prometheus's JSON of its syntax tree, the keys in alphabetical order. */
record ParseTree(String query, JsonOutput json) {

  void write(@Nullable Expr expr) throws IOException {
    if (expr == null) {
      json.raw("null");
      return;
    }
    json.open();
    switch (expr) {
      case NumberLiteral number -> number(number.value());
      case StringLiteral string -> json.field("type", "stringLiteral").field("val", string.value());
      case VectorSelector selector -> selector(selector, null).field("type", "vectorSelector");
      case MatrixSelector matrix ->
          selector(matrix.selector(), matrix).field("type", "matrixSelector");
      case Subquery subquery -> subquery(subquery);
      case Call call -> call(call);
      case Aggregation aggregation -> aggregation(aggregation);
      case Binary binary -> binary(binary);
      case Unary unary ->
          child("expr", unary.operand())
              .field("op", unary.minus() ? "-" : "+")
              .field("type", "unaryExpr");
      case Paren paren -> child("expr", paren.inner()).field("type", "parenExpr");
    }
    json.close();
  }

  private JsonOutput child(String key, @Nullable Expr expr) throws IOException {
    json.key(key);
    write(expr);
    return json;
  }

  private void number(double value) throws IOException {
    json.field("type", "numberLiteral").field("val", NumberText.plain(value));
  }

  private JsonOutput selector(VectorSelector selector, @Nullable MatrixSelector matrix)
      throws IOException {
    // Prometheus reports a name only if it precedes the braces, and then lists its matcher last.
    String name = query.charAt(selector.span().start()) == '{' ? null : selector.metricName();
    List<Matcher> matchers = new ArrayList<>(selector.matchers());
    if (name != null) {
      matchers.addLast(matchers.removeFirst());
    }
    Modifiers modifiers = selector.modifiers();
    json.field("anchored", modifiers.ends() == RangeEnds.ANCHORED);
    json.key("matchers").array(matchers, this::matcher);
    json.field("name", name == null ? "" : name);
    duration("offset", modifiers.offsetMs(), modifiers.offsetExpr());
    if (matrix != null) {
      duration("range", matrix.rangeMs(), matrix.rangeExpr());
    }
    json.field("smoothed", modifiers.ends() == RangeEnds.SMOOTHED);
    startOrEnd(modifiers);
    return timestamp(modifiers);
  }

  private void matcher(Matcher matcher) throws IOException {
    json.open().field("name", matcher.name()).field("type", matcher.type().symbol());
    json.field("value", matcher.value()).close();
  }

  private void startOrEnd(Modifiers modifiers) throws IOException {
    json.key("startOrEnd");
    switch (modifiers.at()) {
      case Modifiers.At.Start() -> json.string("start");
      case Modifiers.At.End() -> json.string("end");
      case null, default -> json.raw("null");
    }
  }

  private JsonOutput timestamp(Modifiers modifiers) throws IOException {
    json.key("timestamp")
        .raw(
            modifiers.at() instanceof Modifiers.At.Time(long timeMs)
                ? Long.toString(timeMs)
                : "null");
    return json;
  }

  private void subquery(Subquery subquery) throws IOException {
    Modifiers modifiers = subquery.modifiers();
    child("expr", subquery.operand());
    duration("offset", modifiers.offsetMs(), modifiers.offsetExpr());
    duration("range", subquery.rangeMs(), subquery.rangeExpr());
    startOrEnd(modifiers);
    duration("step", subquery.stepMs(), subquery.stepExpr());
    timestamp(modifiers).field("type", "subquery");
  }

  /** A duration has two fields: its value, and the expression that gave it. */
  private void duration(String key, long durationMs, @Nullable DurationExpr expr)
      throws IOException {
    json.field(key, durationMs);
    duration(key + "Expr", expr);
  }

  private void duration(String key, @Nullable DurationExpr expr) throws IOException {
    json.key(key);
    switch (expr) {
      case null -> json.raw("null");
      case DurationExpr.Literal(double seconds, boolean duration) -> {
        json.open().field("duration", duration);
        number(seconds);
        json.close();
      }
      case DurationExpr.Operation operation -> {
        json.open();
        duration("lhs", operation.left());
        json.field("op", operation.op().symbol());
        duration("rhs", operation.right());
        json.field("type", "durationExpr").field("wrapped", operation.wrapped()).close();
      }
    }
  }

  private void call(Call call) throws IOException {
    Signature signature = Functions.of(call.function()).signature();
    json.key("args").array(call.arguments(), this::write);
    json.key("func").open();
    json.key("argTypes").array(signature.arguments(), type -> json.string(type.word()));
    json.field("name", call.function()).field("returnType", signature.result().word());
    json.field("variadic", signature.optional()).close().field("type", "call");
  }

  private void aggregation(Aggregation aggregation) throws IOException {
    child("expr", aggregation.operand());
    json.key("grouping").strings(aggregation.grouping());
    json.field("op", aggregation.op().word());
    child("param", aggregation.parameter());
    json.field("type", "aggregation").field("without", aggregation.without());
  }

  private void binary(Binary binary) throws IOException {
    json.field("bool", binary.returnBool());
    child("lhs", binary.left()).key("matching");
    if (Types.of(binary.left()) == ValueType.SCALAR
        || Types.of(binary.right()) == ValueType.SCALAR) {
      json.raw("null");
    } else {
      matching(binary.matching());
    }
    json.field("op", binary.op().symbol());
    child("rhs", binary.right()).field("type", "binaryExpr");
  }

  private void matching(VectorMatching matching) throws IOException {
    String cardinality = matching.cardinality().name().toLowerCase(Locale.ROOT).replace('_', '-');
    json.open().field("card", cardinality).key("fillValues").open();
    fillValue("lhs", matching.fillLeft());
    fillValue("rhs", matching.fillRight());
    json.close().key("include").strings(matching.include());
    json.key("labels").strings(matching.labels());
    json.field("on", matching.on()).close();
  }

  /** NaN and infinities are written as strings. */
  private void fillValue(String key, @Nullable Double value) throws IOException {
    if (value == null || Double.isFinite(value)) {
      json.key(key).raw(value == null ? "null" : NumberText.plain(value));
    } else {
      json.field(key, NumberText.plain(value));
    }
  }
}
