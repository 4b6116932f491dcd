package io.rafttsdb.promql.parse;

import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.parse.Parser.ParseError;
import io.rafttsdb.promql.parse.Tokens.Token.Kind;
import java.util.Locale;

/** The tokens of a query, lexed on demand. */
final class Tokens {

  private final String query;
  private final Lexer lexer;
  private int at;

  Tokens(String query) {
    this.query = query;
    this.lexer = new Lexer(query);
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
      REGEX,
      NOT_REGEX,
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
      String word = text.toLowerCase(Locale.ROOT);
      return kind == Kind.WORD
          && switch (word) {
            case "on", "ignoring", "group_left", "group_right", "bool", "atan2" -> true;
            default -> false;
          };
    }

    /** Whether it is a label matching operator. */
    boolean isMatching() {
      return switch (kind) {
        case ASSIGN, REGEX, NOT_REGEX -> true;
        default -> isOperator("!=");
      };
    }

    boolean canBeginExpression() {
      return switch (kind) {
        case NUMBER, DURATION, STRING, LEFT_PAREN, LEFT_BRACE, METRIC_WORD -> true;
        case WORD -> !isReserved();
        case OPERATOR -> isOperator("+") || isOperator("-");
        default -> false;
      };
    }

    /** For messages, as Prometheus names it. */
    String describe() {
      return switch (kind) {
        case END -> "end of input";
        case OPERATOR, REGEX, NOT_REGEX -> "<op:" + text + ">";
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
