package io.rafttsdb.promql.parse;

import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.DurationText;
import io.rafttsdb.promql.ast.Expr.NumberLiteral;
import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.parse.Tokens.Token.Kind;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The tokens of a query, lexed on demand, and the values of its literals. */
final class Tokens {

  private final String query;
  private final Lexer lexer;
  private int at;

  Tokens(String query, RequestBudget request) {
    this.query = query;
    this.lexer = new Lexer(query, request);
  }

  Token peek() {
    return lexer.token(at);
  }

  Token peekSecond() {
    return lexer.token(at + 1);
  }

  Token last() {
    return lexer.token(Math.max(at - 1, 0));
  }

  /** From an offset to the end of the token taken last. */
  Span spanFrom(int start) {
    return new Span(start, last().span().end());
  }

  Token take() {
    Token token = lexer.token(at);
    if (token.kind() != Kind.END) {
      at++;
    }
    return token;
  }

  /** Consumes a token of the given kind; the other arguments are for the error message. */
  Token take(Kind kind, String context, String expected) {
    if (peek().kind() != kind) {
      throw unexpected(context, expected);
    }
    return take();
  }

  boolean takeIf(Kind kind) {
    if (peek().kind() != kind) {
      return false;
    }
    take();
    return true;
  }

  boolean takeWord(String lowerCase) {
    if (!peek().isWord(lowerCase)) {
      return false;
    }
    take();
    return true;
  }

  /** Consumes a token that {@link Token#isNumber}. */
  NumberLiteral takeNumber() {
    Token token = take();
    String text = token.text();
    double value =
        switch (token.kind()) {
          case NUMBER -> read(token, () -> Literals.number(text));
          case DURATION -> read(token, () -> DurationText.parseMs(text) / 1000.0);
          default -> token.isWord("nan") ? Double.NaN : Double.POSITIVE_INFINITY;
        };
    return new NumberLiteral(value, token.kind() == Kind.DURATION, token.span());
  }

  /** Consumes an optionally signed number or duration; the arguments are for the error message. */
  double signedNumber(String context, String expected) {
    boolean minus = peek().isSign() && take().isOperator("-");
    if (!peek().isNumber()) {
      throw unexpected(context, expected);
    }
    double value = takeNumber().value();
    return minus ? -value : value;
  }

  String string(Token token) {
    return read(token, () -> Literals.string(token.text()));
  }

  String labelName(Token token) {
    String name = string(token);
    if (name.isEmpty() || !Literals.isUnicode(token.text())) {
      throw error(token.start(), "invalid label name " + token.text());
    }
    return name;
  }

  /** Reports an invalid value at its token. */
  <T> T read(Token token, Supplier<T> value) {
    try {
      return value.get();
    } catch (IllegalArgumentException e) {
      throw error(token.start(), String.valueOf(e.getMessage()));
    }
  }

  ParseError unexpected(String context, String expected) {
    return error(
        peek().start(),
        "unexpected "
            + (peek().kind() == Kind.WORD && context.equals(Selectors.LABEL_MATCHING)
                ? peek().describeName()
                : peek().describe())
            + (context.isEmpty() ? "" : " in " + context)
            + (expected.isEmpty() ? "" : ", expected " + expected));
  }

  ParseError error(int offset, String problem) {
    return new ParseError(query, offset, problem);
  }

  /** A token as written; strings include their quotes. */
  record Token(Kind kind, String text, int start) {

    private static final Set<String> RESERVED =
        Set.of("on", "ignoring", "group_left", "group_right", "bool", "atan2");

    enum Kind {
      END,
      /** A name without a colon, or a keyword: only the position distinguishes them. */
      WORD,
      /** A name with a colon, which only a metric can have. */
      METRIC_WORD,
      NUMBER,
      DURATION,
      STRING,
      LEFT_PAREN,
      RIGHT_PAREN,
      LEFT_BRACE,
      RIGHT_BRACE,
      LEFT_BRACKET,
      RIGHT_BRACKET,
      COMMA,
      COLON,
      AT,
      ASSIGN,
      OPERATOR
    }

    Span span() {
      return new Span(start, start + text.length());
    }

    boolean isWord(String lowerCase) {
      return kind == Kind.WORD && text.equalsIgnoreCase(lowerCase);
    }

    boolean isOperator(String symbol) {
      return kind == Kind.OPERATOR && text.equals(symbol);
    }

    /** Whether it is a word that can't name a metric or function. */
    boolean isReserved() {
      return kind == Kind.WORD && RESERVED.contains(text.toLowerCase(Locale.ROOT));
    }

    /** Null unless it is a label matching operator. */
    Matcher.@Nullable Type matcherType() {
      for (Matcher.Type type : Matcher.Type.values()) {
        if (type.symbol().equals(text)) {
          return type;
        }
      }
      return null;
    }

    boolean isSign() {
      return isOperator("+") || isOperator("-");
    }

    boolean isNumber() {
      return kind == Kind.NUMBER || kind == Kind.DURATION || isWord("inf") || isWord("nan");
    }

    boolean canBeginExpression() {
      return switch (kind) {
        case NUMBER, DURATION, STRING, LEFT_PAREN, LEFT_BRACE, METRIC_WORD -> true;
        case WORD -> !isReserved();
        default -> isSign();
      };
    }

    /** For messages, as Prometheus names it. */
    String describe() {
      return switch (kind) {
        case END -> "end of input";
        case OPERATOR -> "<op:" + text + ">";
        case WORD -> describeWord();
        case METRIC_WORD -> describeName();
        case NUMBER -> "number " + shortened();
        case DURATION -> "duration " + shortened();
        case STRING -> "string " + shortened();
        default -> Quoting.quote(text); // punctuation
      };
    }

    private String describeWord() {
      String word = text.toLowerCase(Locale.ROOT);
      if (BinaryOp.of(word) != null) {
        return "<op:" + text + ">";
      }
      if (Quoting.KEYWORDS.contains(word)) {
        return "<" + text + ">";
      }
      if (AggregateOp.of(text) != null) {
        return "<aggr:" + text + ">";
      }
      return switch (word) {
        case "inf", "nan" -> "number " + Quoting.quote(text);
        case "start", "end" -> Quoting.quote(text);
        default -> describeName();
      };
    }

    /** Describes it as a name, even if it is spelled like a keyword. */
    String describeName() {
      String kindOfName = kind == Kind.METRIC_WORD ? "metric identifier " : "identifier ";
      return kindOfName + Quoting.quote(text);
    }

    private String shortened() {
      boolean isLong = text.length() > 10;
      return isLong ? Quoting.quote(text.substring(0, 10)) + "..." : Quoting.quote(text);
    }
  }
}
