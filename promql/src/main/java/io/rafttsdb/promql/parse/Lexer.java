package io.rafttsdb.promql.parse;

import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.parse.Tokens.Token;
import io.rafttsdb.promql.parse.Tokens.Token.Kind;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;

/** Splits a query into tokens. What a colon or word means depends on the enclosing brackets. */
final class Lexer {

  private static final Pattern DURATION_WORDS =
      Pattern.compile("(?i)(step|range|min_of|max_of)\\b");

  /** Memory of a token without its text, and of the part of the tree that is made of it. */
  private static final long TOKEN_BYTES = 192;

  /** Memory per character: in its token, in the literal's value, and in a copy being decoded. */
  private static final long CHARACTER_BYTES = 8;

  private static final int TOKENS_PER_CHARGE = 64;

  private final String text;
  private final RequestBudget request;
  private final List<Token> tokens = new ArrayList<>();
  private int at;
  private boolean inBraces;
  private boolean inBrackets;
  private boolean colonInBrackets;
  private boolean afterNumber; // the last token is a number or duration
  private int parens;

  Lexer(String text, RequestBudget request) {
    this.text = text;
    this.request = request;
    request.charge(CHARACTER_BYTES * text.length());
  }

  /** The token at an index, or {@link Kind#END} past the last. Lexes no further than needed. */
  Token token(int place) {
    while (tokens.size() <= place && (tokens.isEmpty() || tokens.getLast().kind() != Kind.END)) {
      next();
    }
    return tokens.get(Math.min(place, tokens.size() - 1));
  }

  private void next() {
    if (tokens.size() % TOKENS_PER_CHARGE == 0) {
      request.checkDeadline();
      request.charge(TOKEN_BYTES * Math.min(TOKENS_PER_CHARGE, text.length() - at + 1));
    }
    skipSpaceAndComments();
    if (at == text.length()) {
      checkClosed();
      tokens.add(new Token(Kind.END, "", at));
      return;
    }
    char c = text.charAt(at);
    if (inBrackets && (!afterNumber || isWordStart(c))) {
      insideBrackets(c);
    } else if (isWordStart(c)) {
      word(!inBraces);
    } else if (c == '"' || c == '\'' || c == '`') {
      string(c);
    } else if (inBraces) {
      insideBraces(c);
    } else if (isAtNumber()) {
      number();
    } else {
      punctuation(c);
    }
  }

  /** Square brackets contain duration expressions. */
  private void insideBrackets(char c) {
    if (isAtNumber()) {
      number();
    } else if ("]:(),+-*/%^".indexOf(c) >= 0) {
      punctuation(c);
    } else if (isWordStart(c)
        && DURATION_WORDS.matcher(text).region(at, text.length()).lookingAt()) {
      word(false);
    } else if (isWordStart(c) && colonInBrackets) {
      throw error(at, "unexpected colon " + shown(at));
    } else {
      throw error(at, "unexpected character in duration expression: " + shown(at));
    }
  }

  private void skipSpaceAndComments() {
    while (at < text.length()) {
      char c = text.charAt(at);
      if (c == '#') {
        int lineEnd = text.indexOf('\n', at);
        at = lineEnd < 0 ? text.length() : lineEnd;
      } else if (c == ' ' || c == '\t' || c == '\n' || c == '\r') {
        at++;
      } else {
        return;
      }
    }
  }

  private void checkClosed() {
    if (inBraces) {
      throw error(at, "unexpected end of input inside braces");
    }
    if (inBrackets && !afterNumber) {
      throw error(at, "unexpected end of input in duration expression");
    }
    if (parens > 0) {
      throw error(at, "unclosed left parenthesis");
    }
    if (inBrackets) {
      throw error(at, "unclosed left bracket");
    }
  }

  private void insideBraces(char c) {
    if (text.startsWith("=~", at) || text.startsWith("!~", at) || text.startsWith("!=", at)) {
      add(Kind.OPERATOR, 2);
      return;
    }
    switch (c) {
      case ',' -> add(Kind.COMMA, 1);
      case '=' -> add(Kind.ASSIGN, 1);
      case '}' -> {
        inBraces = false;
        add(Kind.RIGHT_BRACE, 1);
      }
      case '{' -> throw error(at, "unexpected left brace '{'");
      case '!' -> throw error(at, "unexpected character after '!' inside braces: " + shown(at + 1));
      default -> throw error(at, "unexpected character inside braces: " + shown(at));
    }
  }

  private void punctuation(char c) {
    switch (c) {
      case ',' -> add(Kind.COMMA, 1);
      case '(' -> {
        parens++;
        add(Kind.LEFT_PAREN, 1);
      }
      case ')' -> {
        if (--parens < 0) {
          throw error(at + 1, "unexpected right parenthesis ')'");
        }
        add(Kind.RIGHT_PAREN, 1);
      }
      case '{' -> {
        inBraces = true;
        add(Kind.LEFT_BRACE, 1);
      }
      case '[' -> {
        inBrackets = true;
        colonInBrackets = false;
        add(Kind.LEFT_BRACKET, 1);
      }
      case ']' -> {
        if (!inBrackets) {
          throw error(at, "unexpected right bracket ']'");
        }
        inBrackets = false;
        add(Kind.RIGHT_BRACKET, 1);
      }
      case ':' -> {
        if (!inBrackets) {
          word(true);
        } else {
          colonInBrackets = true;
          add(Kind.COLON, 1);
        }
      }
      case '@' -> add(Kind.AT, 1);
      case '+', '-', '*', '/', '%', '^' -> add(Kind.OPERATOR, 1);
      case '=' -> equalsSign();
      case '!' -> {
        if (peek(1) != '=') {
          throw error(at, "unexpected character after '!': " + shown(at + 1));
        }
        add(Kind.OPERATOR, 2);
      }
      case '<', '>' -> add(Kind.OPERATOR, peek(1) == '=' || peek(1) == '/' ? 2 : 1);
      default -> throw error(at, "unexpected character: " + shown(at));
    }
  }

  private void equalsSign() {
    switch (peek(1)) {
      case '=' -> add(Kind.OPERATOR, 2);
      case '~' -> throw error(at, "unexpected character after '=': '~'");
      default -> add(Kind.ASSIGN, 1);
    }
  }

  private void word(boolean colons) {
    int end = endOfRun(at, c -> isWordPart(c) || (colons && c == ':'));
    add(text.indexOf(':', at, end) < 0 ? Kind.WORD : Kind.METRIC_WORD, end - at);
  }

  private void string(char quote) {
    int end = at + 1;
    while (end < text.length() && text.charAt(end) != quote) {
      if (quote != '`') {
        if (text.charAt(end) == '\n') {
          throw error(at, "unterminated quoted string");
        }
        if (text.charAt(end) == '\\') {
          end++;
        }
      }
      end++;
    }
    if (end >= text.length()) {
      throw error(at, quote == '`' ? "unterminated raw string" : "unterminated quoted string");
    }
    add(Kind.STRING, end + 1 - at);
  }

  private boolean isAtNumber() {
    return isDigit(peek(0)) || (peek(0) == '.' && isDigit(peek(1)));
  }

  private void number() {
    int end = numberEnd();
    if (!isWordPart(charAt(end))) {
      add(Kind.NUMBER, end - at);
      return;
    }
    int durationEnd = durationEnd(end);
    if (durationEnd > end && isUnit(charAt(durationEnd - 1))) {
      if (!isWordPart(charAt(durationEnd))) {
        add(Kind.DURATION, durationEnd - at);
        return;
      }
      durationEnd++; // include the offending character in the message
    }
    String word = text.substring(at, durationEnd);
    throw error(at, "bad number or duration syntax: " + Quoting.quote(word));
  }

  /** Accepts digits, points and exponents in any order; the parser validates the number. */
  private int numberEnd() {
    if (peek(0) == '0' && (peek(1) == 'x' || peek(1) == 'X')) {
      return endOfRun(at + 2, c -> Character.digit(c, 16) >= 0 || c == '_');
    }
    int end = at;
    while (isDigit(charAt(end)) || "_.eE".indexOf(charAt(end)) >= 0) {
      boolean isSigned = "eE".indexOf(charAt(end)) >= 0 && "+-".indexOf(charAt(end + 1)) >= 0;
      end += isSigned ? 2 : 1;
    }
    return end;
  }

  /** The end of a unit and any further digits and units, which are not validated here. */
  private int durationEnd(int from) {
    int end = from;
    boolean more = true;
    while (more && isUnit(charAt(end))) {
      int digits = end + (charAt(end + 1) == 's' ? 2 : 1);
      end = endOfRun(digits, Lexer::isDigit);
      more = end > digits;
    }
    return end;
  }

  private int endOfRun(int from, IntPredicate isPart) {
    int end = from;
    while (end < text.length() && isPart.test(text.charAt(end))) {
      end++;
    }
    return end;
  }

  private static boolean isUnit(char c) {
    return "smhdwy".indexOf(c) >= 0;
  }

  private void add(Kind kind, int length) {
    tokens.add(new Token(kind, text.substring(at, at + length), at));
    at += length;
    afterNumber = kind == Kind.NUMBER || kind == Kind.DURATION;
  }

  private char peek(int ahead) {
    return charAt(at + ahead);
  }

  /** 0 past the end. */
  private char charAt(int offset) {
    return offset < text.length() ? text.charAt(offset) : 0;
  }

  private String shown(int offset) {
    if (offset >= text.length()) {
      return "end of input";
    }
    String character = Character.toString(text.codePointAt(offset));
    return "'" + (character.equals("'") || character.equals("\\") ? "\\" : "") + character + "'";
  }

  private ParseError error(int offset, String problem) {
    return new ParseError(text, offset, problem);
  }

  private static boolean isDigit(int c) {
    return c >= '0' && c <= '9';
  }

  private static boolean isWordStart(int c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
  }

  private static boolean isWordPart(int c) {
    return isWordStart(c) || isDigit(c);
  }
}
