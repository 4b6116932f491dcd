package io.rafttsdb.promql.ast;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node of a query's syntax tree. Immutable.
 *
 * <p>The engine never compares nodes with {@code equals}, which would walk both trees; passes key
 * their per-node state by identity.
 */
public sealed interface Expr {

  Span span();

  /** A selector or subquery: what can have modifiers. */
  sealed interface Modifiable extends Expr {
    Modifiers modifiers();

    Modifiable with(Modifiers modifiers, Span span);
  }

  /** The samples of a time range, stored or computed. */
  sealed interface Range extends Modifiable {
    long rangeMs();
  }

  /**
   * A number, or a duration in seconds; one written as a duration ({@code 5m}) is printed as one.
   */
  record NumberLiteral(double value, boolean duration, Span span) implements Expr {}

  /** If not {@code unicode}, the literal had invalid UTF-8 bytes, which were replaced. */
  record StringLiteral(String value, boolean unicode, Span span) implements Expr {

    public boolean isLabelName() {
      return unicode && !value.isEmpty();
    }
  }

  /** The newest sample of each series at a time; the metric's name is among the matchers. */
  record VectorSelector(List<Matcher> matchers, Modifiers modifiers, Span span)
      implements Modifiable {
    public VectorSelector {
      matchers = List.copyOf(matchers);
    }

    @Override
    public VectorSelector with(Modifiers modifiers, Span span) {
      return new VectorSelector(matchers, modifiers, span);
    }

    /** The metric name of all its series, or null if they may have several. */
    public @Nullable String metricName() {
      for (Matcher matcher : matchers) {
        if (matcher.name().equals(Labels.METRIC_NAME)
            && matcher.type() == Matcher.Type.EQUAL
            && !matcher.value().isEmpty()) {
          return matcher.value();
        }
      }
      return null;
    }
  }

  /**
   * All samples in a time range; the modifiers are on the selector.
   *
   * @param rangeExpr the range if it is a duration expression ({@code rangeMs} is then 0), else
   *     null
   */
  record MatrixSelector(
      VectorSelector selector, long rangeMs, @Nullable DurationExpr rangeExpr, Span span)
      implements Range {
    public MatrixSelector {
      if (rangeMs < 0 || (rangeExpr != null && rangeMs != 0)) {
        throw new IllegalArgumentException(
            "invalid range: " + rangeMs + " ms, expression " + rangeExpr);
      }
    }

    @Override
    public Modifiers modifiers() {
      return selector.modifiers();
    }

    @Override
    public MatrixSelector with(Modifiers modifiers, Span span) {
      return new MatrixSelector(
          selector.with(modifiers, selector.span()), rangeMs, rangeExpr, span);
    }
  }

  /**
   * An expression evaluated at every multiple of a step within a time range.
   *
   * @param rangeExpr the range if it is a duration expression ({@code rangeMs} is then 0), else
   *     null
   * @param stepMs 0: the query's default
   * @param stepExpr the step if it is a duration expression ({@code stepMs} is then 0), else null
   * @param stepSpan all that is between the colon and the closing bracket
   */
  record Subquery(
      Expr operand,
      long rangeMs,
      @Nullable DurationExpr rangeExpr,
      long stepMs,
      @Nullable DurationExpr stepExpr,
      Span stepSpan,
      Modifiers modifiers,
      Span span)
      implements Range {
    public Subquery {
      if (rangeMs < 0 || (rangeExpr != null && rangeMs != 0)) {
        throw new IllegalArgumentException(
            "invalid range: " + rangeMs + " ms, expression " + rangeExpr);
      }
      if (stepMs < 0 || (stepExpr != null && stepMs != 0)) {
        throw new IllegalArgumentException(
            "invalid step: " + stepMs + " ms, expression " + stepExpr);
      }
    }

    @Override
    public Subquery with(Modifiers modifiers, Span span) {
      return new Subquery(operand, rangeMs, rangeExpr, stepMs, stepExpr, stepSpan, modifiers, span);
    }
  }

  record Call(String function, List<Expr> arguments, Span span) implements Expr {
    public Call {
      arguments = List.copyOf(arguments);
    }
  }

  /**
   * Aggregates the series of each group.
   *
   * @param parameter the argument before the vector: k, a quantile or a label name
   * @param without whether {@code grouping} lists the labels to drop rather than those to keep
   */
  record Aggregation(
      AggregateOp op,
      @Nullable Expr parameter,
      Expr operand,
      boolean without,
      List<String> grouping,
      Span span)
      implements Expr {
    public Aggregation {
      grouping = List.copyOf(grouping);
    }
  }

  /** {@code matching} is ignored if an operand is a scalar. */
  record Binary(
      BinaryOp op, Expr left, Expr right, boolean returnBool, VectorMatching matching, Span span)
      implements Expr {}

  record Unary(boolean minus, Expr operand, Span span) implements Expr {}

  record Paren(Expr inner, Span span) implements Expr {}

  /** The nodes directly below; as in Prometheus an aggregation's operand precedes its parameter. */
  default List<Expr> children() {
    return switch (this) {
      case NumberLiteral _, StringLiteral _, VectorSelector _ -> List.of();
      case MatrixSelector matrix -> List.of(matrix.selector());
      case Subquery subquery -> List.of(subquery.operand());
      case Unary unary -> List.of(unary.operand());
      case Paren paren -> List.of(paren.inner());
      case Call call -> call.arguments();
      case Binary binary -> List.of(binary.left(), binary.right());
      case Aggregation(_, Expr parameter, Expr operand, _, _, _) ->
          parameter == null ? List.of(operand) : List.of(operand, parameter);
    };
  }

  /** Its selectors, in the order of {@link #children}. */
  static List<VectorSelector> selectors(Expr expr) {
    return expr instanceof VectorSelector selector
        ? List.of(selector)
        : expr.children().stream().flatMap(child -> selectors(child).stream()).toList();
  }

  /** The literal of an expression of type string; there is no other way to make a string. */
  static StringLiteral string(Expr expr) {
    return (StringLiteral) unwrap(expr);
  }

  static Expr unwrap(Expr expr) {
    Expr inner = expr;
    while (inner instanceof Paren paren) {
      inner = paren.inner();
    }
    return inner;
  }

  /** A duration expression, in seconds. Its value is known once the query's range and step are. */
  public sealed interface DurationExpr {

    /** A number of seconds; {@code duration} if it was written with a unit. */
    record Literal(double seconds, boolean duration) implements DurationExpr {}

    /**
     * An operator or function.
     *
     * @param left null for a unary sign, and for functions without arguments
     * @param wrapped whether it is in parentheses
     */
    record Operation(
        Op op,
        @Nullable DurationExpr left,
        @Nullable DurationExpr right,
        boolean wrapped,
        Span span)
        implements DurationExpr {

      public Operation inParentheses() {
        return new Operation(op, left, right, true, span);
      }
    }

    enum Op {
      ADD("+"),
      SUBTRACT("-"),
      MULTIPLY("*"),
      DIVIDE("/"),
      MODULO("%"),
      POWER("^"),
      /** Step of the whole query. */
      STEP("step"),
      /** Length of the whole query. */
      RANGE("range"),
      MIN_OF("min_of"),
      MAX_OF("max_of");

      private final String symbol;

      Op(String symbol) {
        this.symbol = symbol;
      }

      public static @Nullable Op of(String text) {
        for (Op op : values()) {
          if (op.symbol.equalsIgnoreCase(text)) {
            return op;
          }
        }
        return null;
      }

      public String symbol() {
        return symbol;
      }
    }
  }

  /**
   * How the series of two vectors are matched.
   *
   * @param on whether {@code labels} are those to compare rather than those to ignore
   * @param include labels copied from the "one" side to the result
   * @param fillLeft replaces a missing value on the left; null: no filling
   * @param fillRight likewise on the right
   * @param implied a series with this label matches like one without it; no query's text sets it
   */
  public record VectorMatching(
      Cardinality cardinality,
      boolean on,
      List<String> labels,
      List<String> include,
      @Nullable Double fillLeft,
      @Nullable Double fillRight,
      @Nullable Label implied) {

    public record Label(String name, String value) {}

    public enum Cardinality {
      ONE_TO_ONE,
      MANY_TO_ONE,
      ONE_TO_MANY,
      MANY_TO_MANY
    }

    public VectorMatching {
      labels = List.copyOf(labels);
      include = List.copyOf(include);
    }

    public VectorMatching(
        Cardinality cardinality,
        boolean on,
        List<String> labels,
        List<String> include,
        @Nullable Double fillLeft,
        @Nullable Double fillRight) {
      this(cardinality, on, labels, include, fillLeft, fillRight, null);
    }

    public VectorMatching implying(Label label) {
      return new VectorMatching(cardinality, on, labels, include, fillLeft, fillRight, label);
    }

    public boolean isFilled() {
      return fillLeft != null || fillRight != null;
    }
  }

  public enum ValueType {
    SCALAR("scalar"),
    STRING("string"),
    INSTANT_VECTOR("instant vector"),
    RANGE_VECTOR("range vector");

    private final String words;

    ValueType(String words) {
      this.words = words;
    }

    public String words() {
      return words;
    }

    /** The type as Prometheus's API names it. */
    public String word() {
      return switch (this) {
        case SCALAR, STRING -> words;
        case INSTANT_VECTOR -> "vector";
        case RANGE_VECTOR -> "matrix";
      };
    }
  }

  /**
   * A node's position in the query text.
   *
   * @param start first character, in UTF-16 units from 0
   * @param end one past the last character
   */
  record Span(int start, int end) {
    public Span {
      if (start < 0 || end < start) {
        throw new IllegalArgumentException("invalid source span [" + start + ", " + end + ")");
      }
    }

    public Span to(Span last) {
      return new Span(start, last.end);
    }

    /**
     * The start in Prometheus's format: {@code line:column}, from 1, with columns in UTF-8 bytes.
     */
    public String place(String query) {
      String before = query.substring(0, Math.min(start, query.length()));
      int lineFrom = before.lastIndexOf('\n') + 1;
      long line = before.chars().filter(c -> c == '\n').count() + 1;
      return line + ":" + (before.substring(lineFrom).getBytes(UTF_8).length + 1);
    }
  }
}
