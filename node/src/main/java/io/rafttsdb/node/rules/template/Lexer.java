package io.rafttsdb.node.rules.template;

import io.rafttsdb.node.rules.template.Template.TemplateError;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Splits a template into literal text and the tokens of its actions. */
final class Lexer {

  private static final String OPEN = "{{";
  private static final String CLOSE = "}}";
  private static final String COMMENT_OPEN = "/*";
  private static final String COMMENT_CLOSE = "*/";
  private static final String SPACES = " \t\r\n";

  private final String template;
  private final List<Token> tokens = new ArrayList<>();
  private int at;
  private int parentheses;

  private Lexer(String template) {
    this.template = template;
  }

  enum Kind {
    TEXT,
    OPEN,
    CLOSE,
    WORD,
    FIELD,
    VARIABLE,
    NUMBER,
    CHARACTER,
    STRING,
    /** One of {@code . | , = := ( )}. */
    SYMBOL,
    END
  }

  /**
   * @param text a field without its dot; a string with its quotes
   * @param spaced whether white space precedes it
   */
  record Token(Kind kind, String text, int offset, boolean spaced) {
    boolean is(Kind other, String word) {
      return kind == other && text.equals(word);
    }

    boolean isSymbol(String symbol) {
      return is(Kind.SYMBOL, symbol);
    }
  }

  static List<Token> tokens(String template) {
    Lexer lexer = new Lexer(template);
    lexer.run();
    return lexer.tokens;
  }

  private void run() {
    boolean trims = false;
    while (true) {
      int open = template.indexOf(OPEN, at);
      int end = open < 0 ? template.length() : open;
      int from = at;
      while (trims && from < end && isSpace(from)) {
        from++;
      }
      boolean trimsBefore = open >= 0 && isTrim(open + OPEN.length());
      while (trimsBefore && end > from && isSpace(end - 1)) {
        end--;
      }
      if (end > from) {
        tokens.add(new Token(Kind.TEXT, template.substring(from, end), from, false));
      }
      if (open < 0) {
        tokens.add(new Token(Kind.END, "", template.length(), false));
        return;
      }
      at = open + OPEN.length() + (trimsBefore ? 2 : 0);
      trims = template.startsWith(COMMENT_OPEN, at) ? comment(open) : action(open);
    }
  }

  private boolean isSpace(int index) {
    return SPACES.indexOf(template.charAt(index)) >= 0;
  }

  /** Whether a left trim marker (minus, space) starts here. */
  private boolean isTrim(int index) {
    return template.startsWith("-", index) && index + 1 < template.length() && isSpace(index + 1);
  }

  /** Whether a right trim marker (space, minus) and the closing braces start here. */
  private boolean isTrimmedClose(int index) {
    return index < template.length() && isSpace(index) && template.startsWith("-}}", index + 1);
  }

  /** Skips a comment; returns whether the text after it is trimmed. */
  private boolean comment(int open) {
    int end = template.indexOf(COMMENT_CLOSE, at + COMMENT_OPEN.length());
    if (end < 0) {
      throw error(open, "expected */ at the end of the comment");
    }
    at = end + COMMENT_CLOSE.length();
    boolean trims = isTrimmedClose(at);
    at += trims ? 2 : 0;
    if (!template.startsWith(CLOSE, at)) {
      throw error(at, "expected }} directly after the comment");
    }
    at += CLOSE.length();
    return trims;
  }

  private boolean action(int open) {
    tokens.add(new Token(Kind.OPEN, OPEN, open, false));
    parentheses = 0;
    while (true) {
      boolean trims = isTrimmedClose(at);
      if (trims || template.startsWith(CLOSE, at)) {
        if (parentheses > 0) {
          throw error(at, "expected ) before the end of the action");
        }
        at += trims ? 2 : 0;
        tokens.add(new Token(Kind.CLOSE, CLOSE, at, false));
        at += CLOSE.length();
        return trims;
      }
      int from = at;
      while (at < template.length() && isSpace(at) && !isTrimmedClose(at)) {
        at++;
      }
      if (at == template.length()) {
        throw error(open, "expected }} at the end of the action");
      }
      if (!template.startsWith(CLOSE, at) && !isTrimmedClose(at)) {
        token(at > from);
      }
    }
  }

  private void token(boolean spaced) {
    int start = at;
    Kind kind = scan();
    int from = kind == Kind.FIELD ? start + 1 : start;
    tokens.add(new Token(kind, template.substring(from, at), start, spaced));
  }

  /** Moves past the next token. */
  private Kind scan() {
    char c = template.charAt(at);
    char next = at + 1 < template.length() ? template.charAt(at + 1) : ' ';
    if (c == '"' || c == '\'' || c == '`') {
      quoted(c);
      return c == '\'' ? Kind.CHARACTER : Kind.STRING;
    }
    if (isDigit(c) || c == '+' || c == '-' || (c == '.' && isDigit(next))) {
      do {
        at++;
      } while (at < template.length() && isNumberPart(at));
      return Kind.NUMBER;
    }
    if (isWordPart(c) || c == '$' || (c == '.' && isWordPart(next))) {
      word();
      return switch (c) {
        case '$' -> Kind.VARIABLE;
        case '.' -> Kind.FIELD;
        default -> Kind.WORD;
      };
    }
    symbol(c, next);
    return Kind.SYMBOL;
  }

  private void quoted(char quote) {
    int start = at++;
    while (at < template.length() && template.charAt(at) != quote) {
      if (template.charAt(at) == '\n' && quote != '`') {
        break;
      }
      at += template.charAt(at) == '\\' && quote != '`' ? 2 : 1;
    }
    if (at >= template.length() || template.charAt(at) != quote) {
      throw error(start, "expected " + quote + " at the end of the string");
    }
    at++;
  }

  private void word() {
    do {
      at++;
    } while (at < template.length() && isWordPart(template.charAt(at)));
    boolean ends =
        at == template.length() || isSpace(at) || ".,|:)(".indexOf(template.charAt(at)) >= 0;
    if (!ends && !template.startsWith(CLOSE, at)) {
      throw unexpected();
    }
  }

  private void symbol(char c, char next) {
    parentheses += c == '(' ? 1 : c == ')' ? -1 : 0;
    if (parentheses < 0) {
      throw error(at, "expected ( before )");
    }
    if (c == ':' && next == '=') {
      at += 2;
    } else if (".|,=()".indexOf(c) >= 0) {
      at++;
    } else {
      throw unexpected();
    }
  }

  private static boolean isDigit(char c) {
    return c >= '0' && c <= '9';
  }

  private static boolean isWordPart(char c) {
    return c == '_' || Character.isLetterOrDigit(c);
  }

  /** A sign is part of a number only in its exponent. */
  private boolean isNumberPart(int index) {
    char c = template.charAt(index);
    char before = Character.toLowerCase(template.charAt(index - 1));
    return isWordPart(c)
        || c == '.'
        || ((c == '+' || c == '-') && (before == 'e' || before == 'p'));
  }

  private TemplateError unexpected() {
    int found = template.codePointAt(at);
    return error(
        at,
        String.format(
            Locale.ROOT, "unexpected character U+%04X '%s'", found, Character.toString(found)));
  }

  private TemplateError error(int offset, String problem) {
    return new TemplateError(template, offset, problem);
  }
}
