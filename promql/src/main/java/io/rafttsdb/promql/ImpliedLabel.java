package io.rafttsdb.promql;

import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.ast.Expr.Binary;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.NumberLiteral;
import io.rafttsdb.promql.ast.Expr.Paren;
import io.rafttsdb.promql.ast.Expr.StringLiteral;
import io.rafttsdb.promql.ast.Expr.Subquery;
import io.rafttsdb.promql.ast.Expr.Unary;
import io.rafttsdb.promql.ast.Expr.ValueType;
import io.rafttsdb.promql.ast.Expr.VectorMatching;
import io.rafttsdb.promql.ast.Expr.VectorMatching.Cardinality;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.function.Functions.Types;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Makes a query over series that all have one label, such as their tenant's, give the values that
 * it would give without that label. Parts of a query lose the label, as {@code sum} and {@code
 * vector} do, and their series must still meet those that have it.
 *
 * <p>Only the places where both kinds can meet are changed. None of them is inside what a shard
 * computes, which has a single selector, so shards go on parsing the query's text.
 */
public final class ImpliedLabel {

  /** Of a node's copy, with the nodes that may be put around it. */
  private static final long NODE_BYTES = 512;

  /** They group buckets by all other labels. */
  private static final Set<String> OF_BUCKETS =
      Set.of("histogram_quantile", "histogram_quantiles", "histogram_fraction");

  /** Which series of an expression have the label. */
  private enum Has {
    /** It is a scalar or a string. */
    NO_SERIES,
    NONE,
    ALL,
    SOME,
    /** The query sets the label itself, and its choice stands. */
    OWN
  }

  private record Part(Expr expr, Has has) {}

  private final String name;
  private final String value;
  private final RequestBudget budget;

  private ImpliedLabel(String name, String value, RequestBudget budget) {
    this.name = name;
    this.value = value;
    this.budget = budget;
  }

  /**
   * The query with matching and grouping that ignore {@code name="value"}. No result loses the
   * label by that. The new tree stays charged.
   */
  public static Expr ignoredIn(Expr query, String name, String value, RequestBudget budget) {
    return new ImpliedLabel(name, value, budget).rewrite(query).expr;
  }

  private Part rewrite(Expr expr) {
    if (!expr.children().isEmpty()) {
      budget.charge(NODE_BYTES);
    }
    return switch (expr) {
      case NumberLiteral _, StringLiteral _ -> new Part(expr, Has.NO_SERIES);
      case VectorSelector _, MatrixSelector _ -> new Part(expr, Has.ALL);
      case Paren paren -> {
        Part inner = rewrite(paren.inner());
        yield new Part(new Paren(inner.expr, paren.span()), inner.has);
      }
      case Unary unary -> {
        Part operand = rewrite(unary.operand());
        yield new Part(new Unary(unary.minus(), operand.expr, unary.span()), operand.has);
      }
      case Subquery subquery -> subquery(subquery);
      case Call call -> call(call);
      case Aggregation aggregation -> aggregation(aggregation);
      case Binary binary -> binary(binary);
    };
  }

  /** A series must be the same one at all steps of a window. */
  private Part subquery(Subquery subquery) {
    Part operand = uniform(rewrite(subquery.operand()));
    return new Part(
        new Subquery(
            operand.expr,
            subquery.rangeMs(),
            subquery.rangeExpr(),
            subquery.stepMs(),
            subquery.stepExpr(),
            subquery.stepSpan(),
            subquery.modifiers(),
            subquery.span()),
        operand.has);
  }

  private Part call(Call call) {
    List<Expr> arguments = new ArrayList<>();
    Has input = Has.NO_SERIES;
    for (Expr each : call.arguments()) {
      Part argument = OF_BUCKETS.contains(call.function()) ? uniform(rewrite(each)) : rewrite(each);
      arguments.add(argument.expr);
      input = input == Has.NO_SERIES ? argument.has : input;
    }
    return new Part(new Call(call.function(), arguments, call.span()), resultOf(call, input));
  }

  private Has resultOf(Call call, Has input) {
    if (Types.of(call) != ValueType.INSTANT_VECTOR) {
      return Has.NO_SERIES;
    }
    return switch (call.function()) {
      case "label_replace", "label_join" -> isName(call.arguments().get(1)) ? Has.OWN : input;
      case "absent", "absent_over_time" ->
          matchedIn(call.arguments().getFirst()).contains(name) ? Has.OWN : Has.NONE;
      case "info" -> input == Has.NONE && copiesLabel(call) ? Has.SOME : input;
      default -> input == Has.NO_SERIES ? Has.NONE : input;
    };
  }

  private boolean copiesLabel(Call info) {
    List<String> wanted =
        info.arguments().size() == 1 ? List.of() : matchedIn(info.arguments().getLast());
    return wanted.contains(name) || wanted.stream().allMatch(Labels.METRIC_NAME::equals);
  }

  /** The names in the matchers of a selector; none for another expression. */
  private static List<String> matchedIn(Expr expr) {
    return switch (Expr.unwrap(expr)) {
      case VectorSelector selector -> selector.matchers().stream().map(Matcher::name).toList();
      case MatrixSelector matrix -> matchedIn(matrix.selector());
      default -> List.of();
    };
  }

  private boolean isName(Expr expr) {
    return Expr.unwrap(expr) instanceof StringLiteral text && text.value().equals(name);
  }

  private Part aggregation(Aggregation aggregation) {
    boolean groupsByLabel = aggregation.without() != aggregation.grouping().contains(name);
    Part written = rewrite(aggregation.operand());
    Part operand = groupsByLabel ? uniform(written) : written;
    Expr parameter = aggregation.parameter();
    Has kept = groupsByLabel || aggregation.op().choosesSeries() ? operand.has : Has.NONE;
    return new Part(
        new Aggregation(
            aggregation.op(),
            parameter == null ? null : rewrite(parameter).expr,
            operand.expr,
            aggregation.without(),
            aggregation.grouping(),
            aggregation.span()),
        parameter != null && isName(parameter) ? Has.OWN : kept);
  }

  private Part binary(Binary binary) {
    Part left = rewrite(binary.left());
    Part right = rewrite(binary.right());
    VectorMatching matching = binary.matching();
    boolean comparesLabel = matching.on() == matching.labels().contains(name);
    boolean areVectors = left.has != Has.NO_SERIES && right.has != Has.NO_SERIES;
    boolean areAlike = left.has == right.has && (left.has == Has.ALL || left.has == Has.NONE);
    if (areVectors && comparesLabel && !areAlike) {
      if (matching.isFilled()) { // a filled result has only the labels that were compared
        left = labeled(left);
        right = labeled(right);
      } else {
        matching = matching.implying(new VectorMatching.Label(name, value));
      }
    }
    Has ofVector = left.has == Has.NO_SERIES ? right.has : left.has;
    return new Part(
        new Binary(
            binary.op(), left.expr, right.expr, binary.returnBool(), matching, binary.span()),
        areVectors ? resultOf(binary, comparesLabel, left.has, right.has) : ofVector);
  }

  private Has resultOf(Binary binary, boolean comparesLabel, Has left, Has right) {
    VectorMatching matching = binary.matching();
    if (binary.op().isSet()) {
      return binary.op() == BinaryOp.OR ? either(left, right) : left;
    }
    if (matching.cardinality() == Cardinality.ONE_TO_ONE) {
      return comparesLabel ? left : Has.NONE;
    }
    boolean isManyLeft = matching.cardinality() == Cardinality.MANY_TO_ONE;
    Has source = isManyLeft != matching.include().contains(name) ? left : right;
    return matching.isFilled() && !comparesLabel ? either(source, Has.NONE) : source;
  }

  private static Has either(Has one, Has other) {
    if (one == Has.OWN || other == Has.OWN) {
      return Has.OWN;
    }
    return one == other ? one : Has.SOME;
  }

  /** For what tells series apart by all their labels. */
  private Part uniform(Part part) {
    return part.has == Has.SOME ? labeled(part) : part;
  }

  /** Gives the label to the series that lack it. */
  private Part labeled(Part part) {
    if (part.has == Has.ALL) {
      return part;
    }
    List<Expr> arguments = new ArrayList<>(List.of(part.expr));
    for (String text : List.of(name, value.replace("$", "$$"), name, "")) {
      arguments.add(new StringLiteral(text, true, part.expr.span()));
    }
    return new Part(
        new Call("label_replace", arguments, part.expr.span()),
        part.has == Has.OWN ? Has.OWN : Has.ALL);
  }
}
