package io.rafttsdb.storage.regex;

import com.google.re2j.Pattern;
import io.rafttsdb.storage.model.Matcher;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Matches a regex of many alternatives, such as {@code web1.*|web2.*|...}. Each alternative is
 * compiled separately and tried only on values that contain its rarest literal substring. The cost
 * of a match thus depends on the value's length, not on the number of alternatives.
 *
 * <p>{@link #of} is correct only within {@link RegexSubset}. {@link Matcher#stored Stored deletes}
 * depend on its answers for other expressions too, so even the wrong ones must not change.
 */
public final class RegexAlternatives {

  /** Fewer alternatives are matched as one expression. */
  private static final int COUNT_MIN = 8;

  private static final int TEXT_MAX = 16;

  /** Memory of an alternative's entry in {@link #byText}. */
  static final long ENTRY_BYTES = 192;

  /** Memory per character for the literal substrings, of which only the rarest are kept. */
  private static final long TEXTS_BYTES = 32;

  private final Set<String> literals = new HashSet<>();
  private final Map<String, List<Predicate<CharSequence>>> byText = new HashMap<>();
  private final int[] lengths; // of the keys of byText
  private final List<Predicate<CharSequence>> others = new ArrayList<>(); // no literal substring

  private RegexAlternatives(
      List<String> alternatives, Function<String, List<String>> textsOf, Runnable checkDeadline) {
    List<List<String>> texts = new ArrayList<>();
    Map<String, Integer> counts = new HashMap<>();
    for (String alternative : alternatives) {
      List<String> ofOne = textsOf.apply(alternative);
      texts.add(ofOne);
      ofOne.forEach(text -> counts.merge(text, 1, Integer::sum));
    }
    Comparator<String> rarestThenLongest =
        Comparator.comparingInt((String text) -> counts.getOrDefault(text, 0))
            .thenComparingInt(text -> -text.length());
    for (int i = 0; i < alternatives.size(); i++) {
      checkDeadline.run();
      String alternative = alternatives.get(i);
      Set<String> values = LiteralRegex.values(alternative);
      if (values != null) {
        literals.addAll(values);
      } else if (texts.get(i).isEmpty()) {
        others.add(matcher(alternative));
      } else {
        String text = Collections.min(texts.get(i), rarestThenLongest);
        byText.computeIfAbsent(text, _ -> new ArrayList<>(1)).add(matcher(alternative));
      }
    }
    lengths = byText.keySet().stream().mapToInt(String::length).distinct().toArray();
  }

  /** The memory that is needed only while the alternatives are being indexed. */
  public static long buildingBytes(String expression, int alternatives) {
    return ENTRY_BYTES * alternatives + TEXTS_BYTES * expression.length();
  }

  /** Splits and compiles an expression; null if it has too few alternatives. */
  public static @Nullable RegexAlternatives of(String expression, Runnable checkDeadline) {
    List<String> alternatives = split(expression);
    return alternatives.size() == 1
        ? null
        : new RegexAlternatives(alternatives, RegexAlternatives::texts, checkDeadline);
  }

  /** Like {@link #of}, but correct for any syntax. */
  public static @Nullable RegexAlternatives ofAnySyntax(String expression, Runnable checkDeadline) {
    List<String> alternatives = split(expression);
    return alternatives.size() == 1
        ? null
        : new RegexAlternatives(
            alternatives.stream().map(RegexSyntax::translate).toList(),
            RegexAlternatives::textsOfAnySyntax,
            checkDeadline);
  }

  /**
   * Avoids what {@link #texts} misreads: an empty quote, which hides an operator from its operand,
   * and the one-letter name in {@code \pL}.
   */
  private static List<String> textsOfAnySyntax(String alternative) {
    if (alternative.contains("\\Q\\E")) {
      return List.of();
    }
    StringBuilder readable = new StringBuilder();
    RegexScan whole = RegexScan.of(alternative);
    for (int at = 0; at < alternative.length(); ) {
      int next = whole.at(at).next();
      if (next < 0) {
        return List.of(); // invalid, as compiling it will show
      }
      String element = alternative.substring(at, next);
      boolean isNameNext = element.equalsIgnoreCase("\\p");
      readable.append(isNameNext ? "." : element);
      at = isNameNext ? next + 1 : next;
    }
    return texts(readable.toString());
  }

  public static Pattern compile(String expression) {
    return Pattern.compile("^(?s:" + expression + ")$");
  }

  private static Predicate<CharSequence> matcher(String alternative) {
    if (WildcardRegex.isWildcard(alternative)) {
      return value -> WildcardRegex.matches(alternative, value);
    }
    Pattern pattern = compile(alternative);
    return value -> pattern.matcher(value).matches();
  }

  public boolean matches(CharSequence input) {
    String value = input.toString();
    if (literals.contains(value) || isMatch(others, input)) {
      return true;
    }
    // A long value may contain the same text many times.
    Set<String> tried = RegexInput.isLong(value) ? new HashSet<>() : null;
    for (int length : lengths) {
      for (int from = 0; from + length <= value.length(); from++) {
        String text = value.substring(from, from + length);
        List<Predicate<CharSequence>> matchers = byText.get(text);
        if (matchers != null && (tried == null || tried.add(text)) && isMatch(matchers, input)) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean isMatch(List<Predicate<CharSequence>> matchers, CharSequence value) {
    for (Predicate<CharSequence> matcher : matchers) {
      if (matcher.test(value)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Splits an expression into its top-level alternatives, which may be enclosed in one group.
   * Returns the expression itself if they are few or can't be split safely.
   */
  public static List<String> split(String expression) {
    String inner = expression;
    for (String open : new String[] {"(?:", "("}) {
      if (inner.startsWith(open) && RegexScan.of(inner).next() == inner.length()) {
        inner = inner.substring(open.length(), inner.length() - 1);
        break;
      }
    }
    if (inner.startsWith("?")) {
      return List.of(expression); // a named group, or one with flags
    }
    List<String> alternatives = new ArrayList<>();
    RegexScan whole = RegexScan.of(inner);
    int start = 0;
    for (int at = 0; at < inner.length(); ) {
      if (inner.charAt(at) == '|') {
        alternatives.add(inner.substring(start, at));
        start = at + 1;
      }
      RegexScan scan = whole.at(at);
      boolean isOpen = inner.charAt(at) == ')';
      at = scan.next();
      if (isOpen || at < 0 || scan.isFlags()) { // flags also apply to later alternatives
        return List.of(expression);
      }
    }
    alternatives.add(inner.substring(start));
    return alternatives.size() < COUNT_MIN ? List.of(expression) : alternatives;
  }

  /** Literal substrings that every match of an expression without alternatives contains. */
  private static List<String> texts(String expression) {
    List<String> texts = new ArrayList<>();
    StringBuilder text = new StringBuilder();
    RegexScan whole = RegexScan.of(expression);
    int at = 0;
    while (at < expression.length()) {
      RegexScan scan = whole.at(at);
      int next = scan.next();
      String literal = scan.literal();
      boolean isOptional =
          next < expression.length() && "*?{".indexOf(expression.charAt(next)) >= 0;
      boolean isRepeated = next < expression.length() && expression.charAt(next) == '+';
      if (literal != null && !isOptional) {
        text.append(literal);
      }
      if (literal == null || isOptional || isRepeated) {
        addTo(texts, text);
      }
      at = next;
    }
    addTo(texts, text);
    return texts;
  }

  private static void addTo(List<String> texts, StringBuilder text) {
    if (!text.isEmpty()) {
      texts.add(text.substring(0, Math.min(text.length(), TEXT_MAX)));
      text.setLength(0);
    }
  }

  /**
   * One element of a regular expression: a character, an escape, a class, or a group as a whole.
   *
   * @param lastNameEnd where the last {@code :]} is, so that no class searches for one in vain
   */
  private record RegexScan(String expression, int start, int lastNameEnd) {

    private static final String OPERATORS = ".+*?|^$){";

    static RegexScan of(String expression) {
      return new RegexScan(expression, 0, expression.lastIndexOf(":]"));
    }

    RegexScan at(int element) {
      return new RegexScan(expression, element, lastNameEnd);
    }

    /** Where the next element begins; -1 if this one is unterminated. */
    int next() {
      return switch (expression.charAt(start)) {
        case '(' -> endOfGroup();
        case '[' -> endOfClass(start);
        case '\\' -> endOfEscape(start);
        case '{' -> endOfRepeat();
        default -> start + Character.charCount(expression.codePointAt(start));
      };
    }

    /** Whether the element sets flags for everything after it. */
    boolean isFlags() {
      int end = start + 2;
      while (end < expression.length() && isFlag(expression.charAt(end))) {
        end++;
      }
      return expression.startsWith("(?", start) && expression.startsWith(")", end);
    }

    private static boolean isFlag(char c) {
      return Character.isLetter(c) || c == '-';
    }

    /** The element's text if it is a literal character, otherwise null. */
    @Nullable String literal() {
      char c = expression.charAt(start);
      if (c == '\\') {
        char escaped = start + 1 < expression.length() ? expression.charAt(start + 1) : 'a';
        return LiteralRegex.isPunctuation(escaped) ? String.valueOf(escaped) : null;
      }
      return c == '(' || c == '[' || OPERATORS.indexOf(c) >= 0
          ? null
          : expression.substring(start, next());
    }

    private int endOfGroup() {
      int depth = 0;
      int at = start;
      while (at >= 0 && at < expression.length()) {
        char c = expression.charAt(at);
        if (c == '[') {
          at = endOfClass(at);
          continue;
        }
        if (c == '\\') {
          at = endOfEscape(at);
          continue;
        }
        at++;
        depth += c == '(' ? 1 : c == ')' ? -1 : 0;
        if (depth == 0) {
          return at;
        }
      }
      return -1;
    }

    /** A closing bracket at the start of a class is a literal. */
    private int endOfClass(int from) {
      int at = from + (expression.startsWith("[^", from) ? 2 : 1);
      int first = at;
      while (at < expression.length()) {
        int named =
            at < lastNameEnd && expression.startsWith("[:", at)
                ? expression.indexOf(":]", at + 2)
                : -1;
        if (named >= 0) {
          at = named + 2;
        } else if (expression.charAt(at) == '\\') {
          at += 2;
        } else if (expression.charAt(at) == ']' && at > first) {
          return at + 1;
        } else {
          at++;
        }
      }
      return -1;
    }

    private int endOfEscape(int from) {
      if (expression.startsWith("\\Q", from)) {
        int end = expression.indexOf("\\E", from);
        return end < 0 ? expression.length() : end + 2;
      }
      boolean hasBraces =
          expression.startsWith("\\x{", from)
              || expression.startsWith("\\p{", from)
              || expression.startsWith("\\P{", from);
      if (hasBraces) {
        int end = expression.indexOf('}', from);
        return end < 0 ? -1 : end + 1;
      }
      boolean isCode = expression.startsWith("\\x", from);
      int end = from + (isCode ? 4 : 2);
      while (isOctal(from, end)) {
        end++;
      }
      return end <= expression.length() ? end : -1;
    }

    private boolean isOctal(int from, int end) {
      return end < expression.length()
          && end < from + 4
          && isOctalDigit(expression.charAt(from + 1))
          && isOctalDigit(expression.charAt(end));
    }

    private static boolean isOctalDigit(char c) {
      return c >= '0' && c <= '7';
    }

    /** A brace that does not start a repetition is a literal. */
    private int endOfRepeat() {
      int end = start + 1;
      while (end < expression.length()
          && (Character.isDigit(expression.charAt(end)) || expression.charAt(end) == ',')) {
        end++;
      }
      return expression.startsWith("}", end) ? end + 1 : start + 1;
    }
  }
}
