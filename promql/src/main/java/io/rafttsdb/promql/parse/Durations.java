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
import org.jspecify.annotations.Nullable;

/** Parses the durations of ranges, steps and offsets: literals or duration expressions. */
final class Durations {

  private static final String EXPECTED = "number or duration";

  private final Tokens tokens;
  private String context = "";
  private String expected = EXPECTED;
  private int parts; // terms in the current duration

  Durations(Tokens tokens) {
    this.tokens = tokens;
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
      Op op = Op.of(tokens.peek().text());
      if (operator == null || op == null || operator.precedence() < loosest) {
        return left;
      }
      tokens.take();
      int precedence = operator.precedence();
      DurationExpr right = binary(operator.isRightAssociative() ? precedence : precedence + 1);
      left = new Operation(op, left, right, false, tokens.spanFrom(start));
    }
  }

  /** A term with optional signs; with {@code powers}, a sign applies to a whole power. */
  private DurationExpr signed(boolean powers) {
    if (++parts > Parser.DEPTH_MAX) {
      throw Parser.tooDeep(tokens);
    }
    Token sign = tokens.peek();
    if (!sign.isSign()) {
      return term();
    }
    boolean minus = tokens.take().isOperator("-");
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
    if (token.kind() == Kind.NUMBER || token.kind() == Kind.DURATION) {
      NumberLiteral number = tokens.takeNumber();
      return new Literal(number.value(), number.duration());
    }
    if (tokens.takeIf(Kind.LEFT_PAREN)) {
      DurationExpr inner = binary(BinaryOp.LOOSEST);
      take(Kind.RIGHT_PAREN);
      return inner instanceof Operation operation ? operation.inParentheses() : inner;
    }
    if (token.kind() == Kind.WORD && tokens.peekSecond().kind() == Kind.LEFT_PAREN) {
      return call(token);
    }
    throw tokens.unexpected(context, expected);
  }

  private DurationExpr call(Token name) {
    Op op = Op.of(name.text());
    if (op == null) {
      throw tokens.unexpected(context, expected);
    }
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
