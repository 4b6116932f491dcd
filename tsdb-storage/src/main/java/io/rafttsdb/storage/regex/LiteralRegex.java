package io.rafttsdb.storage.regex;

import io.rafttsdb.storage.model.Matcher;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Extracts the literal text of a regular expression, so that no pattern has to be compiled. {@link
 * Matcher#stored Stored deletes} depend on every answer, so none may change.
 */
public final class LiteralRegex {

  /** Limit on the characters of all expanded values; larger expressions are compiled instead. */
  private static final int LENGTH_MAX = 1 << 16;

  /** Memory of a value in a set, without its characters. */
  private static final long VALUE_BYTES = 128;

  private LiteralRegex() {}

  /** An upper bound on the memory that {@link #values} takes. */
  public static long memoryBytes(String expression) {
    long values = 1;
    for (int at = expression.indexOf('|'); at >= 0; at = expression.indexOf('|', at + 1)) {
      values++;
    }
    long repeated =
        expression.contains("(") ? Math.min(LENGTH_MAX, values * expression.length()) : 0;
    return VALUE_BYTES * values + Character.BYTES * (2L * expression.length() + repeated);
  }

  /**
   * All values that an expression matches if alternation is its only operator, as in {@code a|b\.c}
   * or {@code a(b|c)d}; otherwise null.
   */
  public static @Nullable Set<String> values(String expression) {
    Set<String> alternatives = alternatives(expression);
    return alternatives == null ? aroundGroup(expression) : alternatives;
  }

  /** Like {@link #values}, but only for alternatives without a common prefix or suffix. */
  public static @Nullable Set<String> alternatives(String expression) {
    Set<String> literals = new HashSet<>();
    String inner = withoutGroup(expression);
    for (int start = 0; start <= inner.length(); ) {
      StringBuilder literal = new StringBuilder();
      int end = readLiteral(inner, start, literal);
      if (end < inner.length() && inner.charAt(end) != '|') {
        return null;
      }
      literals.add(literal.toString());
      start = end + 1;
    }
    // Not Set.copyOf, which takes quadratic time for many similar values, such as numbers.
    return Collections.unmodifiableSet(literals);
  }

  private static @Nullable Set<String> aroundGroup(String expression) {
    StringBuilder before = new StringBuilder();
    StringBuilder behind = new StringBuilder();
    int open = readLiteral(expression, 0, before);
    int end = expression.lastIndexOf(')') + 1;
    if (end <= open
        || expression.charAt(open) != '('
        || readLiteral(expression, end, behind) < expression.length()) {
      return null;
    }
    Set<String> inner = alternatives(expression.substring(open, end));
    long around = (long) before.length() + behind.length();
    return inner == null || around * inner.size() > LENGTH_MAX
        ? null
        : Collections.unmodifiableSet(
            inner.stream().map(value -> before + value + behind).collect(Collectors.toSet()));
  }

  /** Strips outer parentheses. If they were not one group, the rest fails to parse as literals. */
  private static String withoutGroup(String expression) {
    for (String open : new String[] {"(?:", "("}) {
      if (expression.startsWith(open) && expression.endsWith(")")) {
        return expression.substring(open.length(), expression.length() - 1);
      }
    }
    return expression;
  }

  /**
   * The literal prefix of every match; empty if there is no obvious one. Correct only within {@link
   * RegexSubset}.
   */
  public static String prefix(String expression) {
    if (expression.indexOf('|') >= 0) {
      return "";
    }
    StringBuilder literal = new StringBuilder();
    int end = readLiteral(expression, 0, literal);
    boolean repeats = end < expression.length() && "*+?{".indexOf(expression.charAt(end)) >= 0;
    if (repeats && !literal.isEmpty()) {
      literal.setLength(literal.offsetByCodePoints(literal.length(), -1));
    }
    return literal.toString();
  }

  /** Appends the literal characters starting at {@code from} and returns where they end. */
  private static int readLiteral(String expression, int from, StringBuilder literal) {
    int at = from;
    while (at < expression.length()) {
      char c = expression.charAt(at);
      if (c == '\\' && at + 1 < expression.length() && isPunctuation(expression.charAt(at + 1))) {
        at++;
        c = expression.charAt(at);
      } else if ("\\.+*?()|[]{}^$".indexOf(c) >= 0) {
        break;
      }
      literal.append(c);
      at++;
    }
    return at;
  }

  static boolean isPunctuation(char c) {
    return c > ' ' && c < 0x7f && !Character.isLetterOrDigit(c);
  }
}
