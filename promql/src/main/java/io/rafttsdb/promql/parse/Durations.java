package io.rafttsdb.promql.parse;

import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.DurationText;
import io.rafttsdb.promql.ast.Expr.DurationExpr;
import io.rafttsdb.promql.ast.Expr.DurationExpr.Literal;
import io.rafttsdb.promql.ast.Expr.DurationExpr.Op;
import io.rafttsdb.promql.ast.Expr.DurationExpr.Operation;
import io.rafttsdb.promql.ast.Expr.NumberLiteral;
import io.rafttsdb.promql.parse.Tokens.Token;
import io.rafttsdb.promql.parse.Tokens.Token.Kind;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Parses the durations of ranges, steps and offsets: literals or duration expressions. */
final class Durations {

  private static final String EXPECTED = "number or duration";

  private final Tokens tokens;
  private final Selectors selectors;
  private String context = "";
  private String expected = EXPECTED;
  private int parts; // terms in the current duration

  Durations(Tokens tokens, Selectors selectors) {
    this.tokens = tokens;
    this.selectors = selectors;
  }

  /** {@code ms} is 0 if the duration is an expression. */
  record Duration(long ms, @Nullable DurationExpr expr) {}

  /** A range or step, which ends before a bracket or colon. */
  Duration inBrackets(String words) {
    begin("subquery selector", words);
    Token first = tokens.peek();
    Duration duration = of(first, binary(BinaryOp.LOOSEST));
    if (duration.expr == null && duration.ms <= 0) {
      throw tokens.error(first.start(), "duration must be greater than 0");
    }
    return duration;
  }

  /**
   * The duration after {@code offset}: a single term, or an expression that starts with a
   * parenthesis.
   */
  Duration offset() {
    begin("offset", EXPECTED);
    Token first = tokens.peek();
    return of(first, first.kind() == Kind.LEFT_PAREN ? binary(BinaryOp.LOOSEST) : signed(false));
  }

  private void begin(String where, String words) {
    context = where;
    expected = words;
    parts = 0;
  }

  private Duration of(Token first, DurationExpr expr) {
    if (!(expr instanceof Literal(double seconds, boolean _))) {
      return new Duration(0, expr);
    }
    if (!(Math.abs(seconds) <= DurationText.MAX_MS / 1000.0)) {
      throw tokens.error(first.start(), "duration out of range");
    }
    return new Duration(Math.round(seconds * 1000), null);
  }

  private DurationExpr binary(int loosest) {
    int start = tokens.peek().start();
    DurationExpr left = signed(true);
    while (true) {
      BinaryOp operator = BinaryOp.of(tokens.peek().text());
      Op op = operator == null ? null : op(operator);
      if (operator == null || op == null || operator.precedence() < loosest) {
        return left;
      }
      tokens.take();
      int precedence = operator.precedence();
      DurationExpr right = binary(operator.isRightAssociative() ? precedence : precedence + 1);
      left = new Operation(op, left, right, false, tokens.spanFrom(start));
    }
  }

  private static @Nullable Op op(BinaryOp operator) {
    return switch (operator) {
      case ADD -> Op.ADD;
      case SUBTRACT -> Op.SUBTRACT;
      case MULTIPLY -> Op.MULTIPLY;
      case DIVIDE -> Op.DIVIDE;
      case MODULO -> Op.MODULO;
      case POWER -> Op.POWER;
      default -> null;
    };
  }

  /** A term with optional signs; with {@code powers}, a sign applies to a whole power. */
  private DurationExpr signed(boolean powers) {
    if (++parts > Parser.DEPTH_MAX) {
      throw Parser.tooDeep(tokens);
    }
    Token sign = tokens.peek();
    boolean minus = sign.isOperator("-");
    if (!minus && !sign.isOperator("+")) {
      return term();
    }
    tokens.take();
    DurationExpr operand = powers ? binary(BinaryOp.POWER.precedence()) : signed(false);
    return switch (operand) {
      case Literal(double seconds, boolean duration) when minus -> new Literal(-seconds, duration);
      case Operation _ when minus ->
          new Operation(Op.SUBTRACT, null, operand, false, tokens.spanFrom(sign.start()));
      default -> operand;
    };
  }

  private DurationExpr term() {
    Token token = tokens.peek();
    switch (token.kind()) {
      case NUMBER, DURATION -> {
        tokens.take();
        NumberLiteral number = selectors.number(token);
        return new Literal(number.value(), number.duration());
      }
      case LEFT_PAREN -> {
        tokens.take();
        DurationExpr inner = binary(BinaryOp.LOOSEST);
        take(Kind.RIGHT_PAREN);
        return inner instanceof Operation operation ? operation.inParentheses() : inner;
      }
      case WORD -> {
        if (tokens.peekSecond().kind() == Kind.LEFT_PAREN) {
          return call(token);
        }
      }
      default -> {}
    }
    throw tokens.unexpected(context, expected);
  }

  private DurationExpr call(Token name) {
    Op op =
        switch (name.text().toLowerCase(Locale.ROOT)) {
          case "step" -> Op.STEP;
          case "range" -> Op.RANGE;
          case "min_of" -> Op.MIN_OF;
          case "max_of" -> Op.MAX_OF;
          default -> throw tokens.unexpected(context, expected);
        };
    tokens.take();
    take(Kind.LEFT_PAREN);
    DurationExpr left = null;
    DurationExpr right = null;
    if (op == Op.MIN_OF || op == Op.MAX_OF) {
      left = binary(BinaryOp.LOOSEST);
      take(Kind.COMMA);
      right = binary(BinaryOp.LOOSEST);
    }
    take(Kind.RIGHT_PAREN);
    return new Operation(op, left, right, false, tokens.spanFrom(name.start()));
  }

  private void take(Kind kind) {
    tokens.take(kind, context, EXPECTED);
  }
}
