package io.rafttsdb.promql.parse;

import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.ast.Expr.Binary;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.NumberLiteral;
import io.rafttsdb.promql.ast.Expr.Paren;
import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.ast.Expr.StringLiteral;
import io.rafttsdb.promql.ast.Expr.Unary;
import io.rafttsdb.promql.ast.Expr.ValueType;
import io.rafttsdb.promql.ast.Expr.VectorMatching;
import io.rafttsdb.promql.ast.Expr.VectorMatching.Cardinality;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.function.Functions;
import io.rafttsdb.promql.parse.Tokens.Token;
import io.rafttsdb.promql.parse.Tokens.Token.Kind;
import io.rafttsdb.storage.model.RegexCompiler;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Recursive descent over the tokens, precedence climbing over the binary operators. {@link
 * Selectors} reads selectors and what may follow an expression.
 */
public final class Parser {

  /** Maximum depth of the syntax tree; every pass recurses that deep. */
  public static final int DEPTH_MAX = 256;

  /** The height that one level of nesting adds. */
  private static final int LEVEL = 2;

  /** The height that one more operator in a chain adds; passes need less stack for it. */
  private static final int LINK = 1;

  /** Longest query, in UTF-16 units. */
  public static final int LENGTH_MAX = 1 << 20;

  private final Tokens tokens;
  private final Set<Feature> features;
  private final Selectors selectors;
  private int nesting;
  private int aggregations; // enclosing aggregations
  private int height; // of the last tree returned, in the units of LEVEL and LINK

  private Parser(Tokens tokens, Set<Feature> features, RequestBudget request) {
    this.tokens = tokens;
    this.features = features;
    this.selectors =
        new Selectors(tokens, new RegexCompiler(request), features.contains(Feature.RANGE_ENDS));
  }

  /** For a query that does not come from a request. */
  public static Expr parse(String query, Set<Feature> features) {
    return parse(query, features, RequestBudget.UNLIMITED);
  }

  /** The memory of the tree and its regular expressions stays charged to the request. */
  public static Expr parse(String query, Set<Feature> features, RequestBudget request) {
    if (query.length() > LENGTH_MAX) {
      throw new ParseError(
          query,
          0,
          "query of " + query.length() + " characters exceeds the limit of " + LENGTH_MAX);
    }
    Tokens tokens = new Tokens(query, request);
    if (tokens.peek().kind() == Kind.END) {
      throw tokens.error(0, "no expression found in input");
    }
    Expr expr = new Parser(tokens, features, request).binary(BinaryOp.LOOSEST);
    if (tokens.peek().kind() != Kind.END) {
      throw tokens.unexpected("", "");
    }
    new Analyzer(query).check(expr);
    return expr;
  }

  private Expr binary(int loosest) {
    if (++nesting > DEPTH_MAX) {
      throw tooDeep(tokens);
    }
    Expr left = unary();
    while (true) {
      BinaryOp op = BinaryOp.of(tokens.peek().text());
      if (op == null || op.precedence() < loosest) {
        nesting--;
        return left;
      }
      int leftHeight = height;
      tokens.take();
      boolean returnBool = tokens.takeWord("bool");
      VectorMatching matching = matching(op);
      Expr right = binary(op.isRightAssociative() ? op.precedence() : op.precedence() + 1);
      height = Math.max(leftHeight + LINK, height + LEVEL);
      checkHeight();
      left = new Binary(op, left, right, returnBool, matching, left.span().to(right.span()));
    }
  }

  private void grow(int childHeight) {
    height = childHeight + LEVEL;
    checkHeight();
  }

  private void checkHeight() {
    if (height > DEPTH_MAX * LEVEL) {
      throw tooDeep(tokens);
    }
  }

  static ParseError tooDeep(Tokens tokens) {
    return tokens.error(
        tokens.peek().start(),
        String.format(
            Locale.ROOT,
            "expression is nested more than %s levels deep, where %s operators in a row count as"
                + " one",
            DEPTH_MAX,
            LEVEL));
  }

  private VectorMatching matching(BinaryOp op) {
    Cardinality cardinality = op.isSet() ? Cardinality.MANY_TO_MANY : Cardinality.ONE_TO_ONE;
    List<String> labels = List.of();
    List<String> include = List.of();
    boolean on = tokens.takeWord("on");
    if (on || tokens.takeWord("ignoring")) {
      labels = groupingLabels();
      boolean groupLeft = tokens.takeWord("group_left");
      if (groupLeft || tokens.takeWord("group_right")) {
        cardinality = groupLeft ? Cardinality.MANY_TO_ONE : Cardinality.ONE_TO_MANY;
        include = tokens.peek().kind() == Kind.LEFT_PAREN ? groupingLabels() : include;
      }
    }
    int start = tokens.peek().start();
    Double both = fill("fill");
    Double left = both == null ? fill("fill_left") : both;
    Double right = both == null ? fill("fill_right") : both;
    if (left == null && right != null) {
      left = fill("fill_left");
    }
    if ((left != null || right != null) && !features.contains(Feature.FILL_MODIFIERS)) {
      throw tokens.error(start, "binop fill modifiers are experimental and not enabled");
    }
    return new VectorMatching(cardinality, on, labels, include, left, right);
  }

  /**
   * Parses {@code word(value)}; null if it is not there. Without a parenthesis the word is a metric
   * name.
   */
  private @Nullable Double fill(String word) {
    if (tokens.peekSecond().kind() != Kind.LEFT_PAREN || !tokens.takeWord(word)) {
      return null;
    }
    tokens.take();
    double value = tokens.signedNumber("fill modifier", "number or duration");
    tokens.take(Kind.RIGHT_PAREN, "fill modifier", "\")\"");
    return value;
  }

  private List<String> groupingLabels() {
    tokens.take(Kind.LEFT_PAREN, "grouping opts", "\"(\"");
    List<String> labels = new ArrayList<>();
    while (!tokens.takeIf(Kind.RIGHT_PAREN)) {
      Token token = tokens.peek();
      switch (token.kind()) {
        case WORD -> labels.add(token.text());
        case STRING -> labels.add(tokens.labelName(token));
        default -> throw tokens.unexpected("grouping opts", "label");
      }
      tokens.take();
      if (!tokens.takeIf(Kind.COMMA) && tokens.peek().kind() != Kind.RIGHT_PAREN) {
        throw tokens.unexpected("grouping opts", "\",\" or \")\"");
      }
    }
    return labels;
  }

  private Expr unary() {
    Token sign = tokens.peek();
    if (!sign.isSign()) {
      return suffixes(primary());
    }
    boolean minus = tokens.take().isOperator("-");
    Expr operand = binary(BinaryOp.POWER.precedence());
    Span span = sign.span().to(operand.span());
    if (operand instanceof NumberLiteral number) {
      double value = minus ? -number.value() : number.value();
      return new NumberLiteral(value, number.duration(), span);
    }
    grow(height);
    return new Unary(minus, operand, span);
  }

  private Expr suffixes(Expr first) {
    Expr expr = first;
    while (true) {
      boolean isRange = tokens.peek().kind() == Kind.LEFT_BRACKET;
      Expr longer = selectors.withSuffix(expr);
      if (longer == null) {
        return expr;
      }
      if (isRange) {
        grow(height);
      }
      expr = longer;
    }
  }

  private Expr primary() {
    height = LEVEL;
    Token token = tokens.peek();
    if (token.isNumber()) {
      return tokens.takeNumber();
    }
    return switch (token.kind()) {
      case STRING -> {
        tokens.take();
        yield new StringLiteral(
            tokens.string(token), Literals.isUnicode(token.text()), token.span());
      }
      case LEFT_PAREN -> paren(token);
      case LEFT_BRACE, METRIC_WORD -> selectors.vectorSelector();
      case WORD -> word(token);
      default -> throw unexpected();
    };
  }

  private Expr paren(Token open) {
    tokens.take();
    Expr inner = binary(BinaryOp.LOOSEST);
    if (!tokens.takeIf(Kind.RIGHT_PAREN)) {
      throw unexpected();
    }
    grow(height);
    return new Paren(inner, tokens.spanFrom(open.start()));
  }

  private Expr word(Token word) {
    if (word.isReserved()) {
      throw unexpected();
    }
    Token after = tokens.peekSecond();
    AggregateOp op = AggregateOp.of(word.text());
    boolean grouped = after.isWord("by") || after.isWord("without");
    if (op != null && (grouped || after.kind() == Kind.LEFT_PAREN)) {
      return aggregation(op);
    }
    return after.kind() == Kind.LEFT_PAREN ? call() : selectors.vectorSelector();
  }

  private Expr call() {
    Token name = tokens.take();
    List<Expr> arguments = arguments();
    if (Functions.find(name.text()) == null) {
      throw tokens.error(name.start(), "unknown function with name " + Quoting.quote(name.text()));
    }
    if (Functions.isExperimental(name.text()) && lacksExperimental()) {
      throw tokens.error(
          name.start(), "function " + Quoting.quote(name.text()) + " is not enabled");
    }
    return new Call(name.text(), arguments, tokens.spanFrom(name.start()));
  }

  private ParseError unexpected() {
    return tokens.unexpected(aggregations > 0 ? "aggregation" : "", "");
  }

  private boolean lacksExperimental() {
    return !features.contains(Feature.EXPERIMENTAL_FUNCTIONS);
  }

  private List<Expr> arguments() {
    if (!tokens.takeIf(Kind.LEFT_PAREN)) {
      throw unexpected();
    }
    List<Expr> arguments = new ArrayList<>();
    int tallest = 0;
    while (!tokens.takeIf(Kind.RIGHT_PAREN)) {
      arguments.add(binary(BinaryOp.LOOSEST));
      tallest = Math.max(tallest, height);
      if (tokens.takeIf(Kind.COMMA)) {
        Token comma = tokens.last();
        if (!tokens.peek().canBeginExpression()) {
          throw tokens.error(comma.start(), "trailing commas not allowed in function call args");
        }
      } else if (tokens.peek().kind() != Kind.RIGHT_PAREN) {
        throw unexpected();
      }
    }
    grow(tallest);
    return arguments;
  }

  private Expr aggregation(AggregateOp op) {
    Token word = tokens.take();
    @Nullable Token modifier = grouping();
    List<String> labels = modifier == null ? List.<String>of() : groupingLabels();
    aggregations++;
    List<Expr> arguments = arguments();
    aggregations--;
    if (modifier == null) {
      modifier = grouping();
      labels = modifier == null ? List.<String>of() : groupingLabels();
    }
    Span span = tokens.spanFrom(word.start());
    if (op.isExperimental() && lacksExperimental()) {
      throw tokens.error(
          span.start(),
          String.format(
              Locale.ROOT,
              "%s() is experimental and must be enabled with --enable-feature=%s",
              op.word(),
              Feature.EXPERIMENTAL_FUNCTIONS.word()));
    }
    ValueType parameterType = op.parameterType();
    int wanted = parameterType == null ? 1 : 2;
    if (arguments.isEmpty()) {
      throw tokens.error(span.start(), "no arguments for aggregate expression provided");
    }
    if (arguments.size() != wanted) {
      throw tokens.error(
          span.start(),
          String.format(
              Locale.ROOT,
              "wrong number of arguments for aggregate expression provided, expected %s, got %s",
              wanted,
              arguments.size()));
    }
    return new Aggregation(
        op,
        wanted == 2 ? arguments.getFirst() : null,
        arguments.getLast(),
        modifier != null && modifier.isWord("without"),
        labels,
        span);
  }

  private @Nullable Token grouping() {
    Token token = tokens.peek();
    return token.isWord("by") || token.isWord("without") ? tokens.take() : null;
  }
}
