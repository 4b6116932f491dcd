package io.rafttsdb.storage.regex;

import io.rafttsdb.storage.model.Matcher;

/**
 * Matches expressions of literal text, {@code .}, {@code .*} and {@code .+} without compiling them,
 * since a compiled pattern takes a hundred times the memory of its text. Dashboards send thousands
 * of these as alternatives. {@link Matcher#stored Stored deletes} need the same answers as RE2/J's.
 */
public final class WildcardRegex {

  private static final int NONE = -1;

  private WildcardRegex() {}

  /** Whether the expression has no other syntax. */
  public static boolean isWildcard(String expression) {
    int at = 0;
    while (at < expression.length()) {
      char c = expression.charAt(at);
      char next = charAt(expression, at + 1);
      if ((c == '.' && (next == '*' || next == '+'))
          || (c == '\\' && LiteralRegex.isPunctuation(next))) {
        at += 2;
      } else if ("\\+*?()|[]{}^$".indexOf(c) < 0) {
        at++;
      } else {
        return false;
      }
    }
    return true;
  }

  /** Whether the whole value matches. After a mismatch, the latest repetition takes one more. */
  public static boolean matches(String expression, CharSequence value) {
    int at = 0;
    int read = 0;
    int afterRepetition = NONE;
    int repeatedTo = 0;
    while (read < value.length()) {
      int found = Character.codePointAt(value, read);
      if (expression.startsWith(".*", at)) {
        at += 2;
        afterRepetition = at;
        repeatedTo = read;
      } else if (expression.startsWith(".+", at)) {
        at += 2;
        read += Character.charCount(found);
        afterRepetition = at;
        repeatedTo = read;
      } else if (accepts(expression, at, found)) {
        at += expression.charAt(at) == '\\' ? 2 : Character.charCount(expression.codePointAt(at));
        read += Character.charCount(found);
      } else if (afterRepetition != NONE) {
        repeatedTo += Character.charCount(Character.codePointAt(value, repeatedTo));
        at = afterRepetition;
        read = repeatedTo;
      } else {
        return false;
      }
    }
    while (expression.startsWith(".*", at)) {
      at += 2;
    }
    return at == expression.length();
  }

  private static boolean accepts(String expression, int at, int found) {
    if (at == expression.length()) {
      return false;
    }
    int wanted = expression.codePointAt(at);
    return wanted == '\\' ? expression.charAt(at + 1) == found : wanted == '.' || wanted == found;
  }

  /** 0 past the end. */
  private static char charAt(String expression, int at) {
    return at < expression.length() ? expression.charAt(at) : 0;
  }
}
