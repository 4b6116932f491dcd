package io.rafttsdb.storage.regex;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;

/**
 * Compiles regular expressions as users write them for Prometheus. Go accepts three things that
 * RE2/J refuses, so they are spelled differently first: a repeated literal brace, a {@code \Q}
 * without its {@code \E}, and several groups of one name. Alternatives that RE2/J would merge
 * wrongly are kept apart.
 */
public final class RegexSyntax {

  private static final java.util.regex.Pattern NAMED_GROUP =
      java.util.regex.Pattern.compile("\\(\\?P?<(\\w+)>");

  /** At the start of an alternative, this keeps RE2/J from looking for a common prefix. */
  static final String EMPTY_GROUP = "(?:)";

  /** Flags or an empty quote: an operator after them applies to what precedes them. */
  private static final java.util.regex.Pattern NO_OPERAND =
      java.util.regex.Pattern.compile("\\(\\?[a-zA-Z-]*\\)|\\\\Q\\\\E");

  private static final java.util.regex.Pattern REPETITION =
      java.util.regex.Pattern.compile("[*+?]|\\{(0|[1-9][0-9]*)(,(0|[1-9][0-9]*)?)?}");

  private final String expression;
  private final RegexCases cases;
  private final StringBuilder translated = new StringBuilder();
  private final Map<String, Integer> groupCounts = new HashMap<>();
  private final int lastNameEnd; // of a class such as [:digit:]
  private int at;

  private RegexSyntax(String expression) {
    this.expression = expression;
    this.cases = RegexCases.of(expression);
    this.lastNameEnd = expression.lastIndexOf(":]");
  }

  /** A pattern that may match anywhere in a text. Check {@link RegexLimits} first. */
  public static Pattern compile(String expression) {
    return Pattern.compile(translate(expression));
  }

  /** A pattern for whole values, whose dot matches a newline. Check {@link RegexLimits} first. */
  public static Pattern compileAnchored(String expression) {
    return RegexAlternatives.compile(translate(expression));
  }

  /** The same expression in the syntax of RE2/J. */
  public static String translate(String expression) {
    return new RegexSyntax(expression).translate();
  }

  /** The name in a compiled pattern of a group that follows {@code earlier} groups of its name. */
  static String groupName(String name, int earlier) {
    return earlier == 0 ? name : name + "__repeated_" + earlier;
  }

  private String translate() {
    if (cases.foldsForever()) {
      throw new PatternSyntaxException(
          "cannot ignore the case of U+1C80 to U+1C88; put the character or class in (?-i:...)",
          expression);
    }
    while (at < expression.length()) {
      switch (expression.charAt(at)) {
        case '\\' -> escape();
        case '[' -> characterClass();
        case '(' -> group();
        case '{' -> brace();
        case '|' -> alternative();
        default -> copyTo(at + 1);
      }
    }
    return translated.toString();
  }

  private void escape() {
    if (!expression.startsWith("\\Q", at)) {
      copyTo(at + 2);
      return;
    }
    int end = expression.indexOf("\\E", at);
    copyTo(end < 0 ? expression.length() : end + 2);
    if (end < 0) {
      translated.append("\\E"); // otherwise the anchor that follows would be quoted too
    }
  }

  /** A class ends at the first closing bracket that is not its first character. */
  private void characterClass() {
    int first = at + (expression.startsWith("[^", at) ? 2 : 1);
    int end = first;
    while (end < expression.length() && (end == first || expression.charAt(end) != ']')) {
      int named =
          end < lastNameEnd && expression.startsWith("[:", end)
              ? expression.indexOf(":]", end + 2)
              : -1;
      end = named >= 0 ? named + 2 : end + (expression.charAt(end) == '\\' ? 2 : 1);
    }
    copyTo(end + 1);
  }

  private void group() {
    Matcher named = NAMED_GROUP.matcher(expression).region(at, expression.length());
    if (!named.lookingAt()) {
      copyTo(at + 1);
      return;
    }
    String name = named.group(1);
    copyTo(named.start(1));
    translated.append(groupName(name, groupCounts.merge(name, 1, Integer::sum) - 1));
    at = named.end(1);
  }

  /** RE2/J takes even a literal brace for a repetition operator, which no other may follow. */
  private void brace() {
    if (at + 1 < expression.length() && "*+?{".indexOf(expression.charAt(at + 1)) >= 0) {
      translated.append('\\');
    }
    copyTo(at + 1);
  }

  private void alternative() {
    copyTo(at + 1);
    if (cases.mixesAlternatives() && !expression.startsWith(EMPTY_GROUP, at) && !repeatsNothing()) {
      translated.append(EMPTY_GROUP);
    }
  }

  /** Whether a repetition operator is next. That is an error, which an empty group would hide. */
  private boolean repeatsNothing() {
    int next = at;
    Matcher skipped = NO_OPERAND.matcher(expression);
    while (skipped.region(next, expression.length()).lookingAt()) {
      next = skipped.end();
    }
    return REPETITION.matcher(expression).region(next, expression.length()).lookingAt();
  }

  private void copyTo(int end) {
    translated.append(expression, at, Math.min(end, expression.length()));
    at = end;
  }
}
