package io.rafttsdb.storage.regex;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The syntax for which {@link LiteralRegex#prefix} and {@link RegexAlternatives#of} are known to
 * give the same answers as RE2/J. An expression with anything else in it is translated first.
 *
 * <ul>
 *   <li>characters other than {@code \.+*?()|[]{}^$}, escaped punctuation, {@code \n \r \t}
 *   <li>{@code .} and {@code \d \D \s \S \w \W}
 *   <li>classes of these, without an unescaped bracket inside
 *   <li>balanced groups that open with {@code (}, {@code (?:} or {@code (?i:}
 *   <li>one repetition operator, greedy or not, directly after any of the above
 *   <li>{@code |}, {@code ^}, {@code $}, {@code \b} and {@code \B}
 * </ul>
 *
 * <p>Expressions in which RE2/J itself goes wrong are excluded: see {@link RegexCases}.
 *
 * <p>Deletes in this subset go into the log unchanged, so add only syntax that release 0.1.0
 * evaluates correctly too.
 */
public final class RegexSubset {

  private static final Pattern REPETITION =
      Pattern.compile("([*+?]|\\{(0|[1-9][0-9]{0,3})(,(0|[1-9][0-9]{0,3})?)?})\\??");

  private static final Pattern GROUP = Pattern.compile("\\((\\?i?:|(?!\\?))");

  private static final int UNLISTED = -1;

  private final String expression;
  private final Matcher repetition;
  private final Matcher group;
  private int depth;

  private RegexSubset(String expression) {
    this.expression = expression;
    this.repetition = REPETITION.matcher(expression);
    this.group = GROUP.matcher(expression);
  }

  /** Whether the expression uses only the listed syntax. It may still be invalid, as [z-a] is. */
  public static boolean contains(String expression) {
    RegexSubset scan = new RegexSubset(expression);
    int at = 0;
    while (at != UNLISTED && at < expression.length()) {
      at = scan.endOfElement(at);
    }
    if (at == UNLISTED || scan.depth != 0) {
      return false;
    }
    RegexCases cases = RegexCases.of(expression);
    return !cases.mixesAlternatives() && !cases.foldsForever();
  }

  private int endOfElement(int at) {
    return switch (expression.charAt(at)) {
      case '|', '^', '$' -> at + 1;
      case '(' -> {
        depth++;
        yield group.region(at, expression.length()).lookingAt() ? group.end() : UNLISTED;
      }
      case ')' -> --depth < 0 ? UNLISTED : afterRepetition(at + 1);
      case '[' -> afterRepetition(endOfClass(at));
      case '\\' -> isOneOf(at + 1, "bB") ? at + 2 : afterRepetition(endOfEscape(at));
      case '*', '+', '?', '{', '}', ']' -> UNLISTED;
      default -> afterRepetition(at + Character.charCount(expression.codePointAt(at)));
    };
  }

  private int afterRepetition(int at) {
    return at != UNLISTED
            && isOneOf(at, "*+?{")
            && repetition.region(at, expression.length()).lookingAt()
        ? repetition.end()
        : at;
  }

  private int endOfEscape(int at) {
    boolean isListed =
        isOneOf(at + 1, "dDsSwWnrt")
            || (at + 1 < expression.length()
                && LiteralRegex.isPunctuation(expression.charAt(at + 1)));
    return isListed ? at + 2 : UNLISTED;
  }

  private int endOfClass(int start) {
    int first = start + (expression.startsWith("[^", start) ? 2 : 1);
    int at = first;
    while (at != UNLISTED && at < expression.length() && !isOneOf(at, "[]")) {
      at = expression.charAt(at) == '\\' ? endOfEscape(at) : at + 1;
    }
    return at > first && isOneOf(at, "]") ? at + 1 : UNLISTED;
  }

  private boolean isOneOf(int at, String characters) {
    return at < expression.length() && characters.indexOf(expression.charAt(at)) >= 0;
  }
}
