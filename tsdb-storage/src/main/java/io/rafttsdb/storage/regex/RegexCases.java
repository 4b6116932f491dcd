package io.rafttsdb.storage.regex;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds where a regular expression ignores case, which RE2/J 1.8 gets wrong in places. Does not
 * check the syntax.
 */
public final class RegexCases {

  private static final Pattern FLAGS = Pattern.compile("\\(\\?([imsU]*)(?:-([imsU]+))?([:)])");

  private static final Pattern NAMED_CLASS =
      Pattern.compile("\\\\[dDsSwW]|\\\\[pP](?:\\{[^}]{0,64}}|.)|\\[:\\^?[a-z]+:]");

  /** The named classes that contain ASCII characters only. */
  private static final Pattern ASCII_CLASS = Pattern.compile("\\\\[dsw]|\\[:[a-z]+:]");

  private static final Pattern CODE =
      Pattern.compile("\\\\(?:x\\{0*(\\p{XDigit}{1,6})}|x(\\p{XDigit}{2})|([0-7]{1,3}))");

  private static final String CONTROL_ESCAPES = "afnrtv";
  private static final String CONTROLS = "\007\f\n\r\t\013";

  /** RE2/J follows the cases of a letter until it returns to it. For these it never does. */
  private static final int ENDLESS_FIRST = 0x1C80;

  private static final int ENDLESS_LAST = 0x1C88;

  /** RE2/J does not fold a range that includes all of these. */
  private static final int FOLDED_FIRST = 'A';

  private static final int FOLDED_LAST = 0x1044F;

  private final String expression;
  private final Deque<Scope> outer = new ArrayDeque<>();
  private Scope scope = new Scope(false);
  private int at;
  private boolean hasAlternatives;
  private boolean hasFoldedLetter;
  private boolean hasExactLetter;
  private boolean foldsForever;

  /** A group or a class, as read so far. */
  private static final class Scope {
    /** Its first three different characters, which are enough to tell whether it has two. */
    final List<Integer> characters = new ArrayList<>();

    boolean ignoresCase;

    Scope(boolean ignoresCase) {
      this.ignoresCase = ignoresCase;
    }

    void add(int character) {
      if (characters.size() < 3 && !characters.contains(character)) {
        characters.add(character);
      }
    }

    /** RE2/J turns {@code [Ee]} and {@code (?:E|e)} into a letter that ignores case. */
    boolean isOneLetterInBothCases() {
      return characters.size() == 2 && folded(characters.get(0)) == folded(characters.get(1));
    }
  }

  private RegexCases(String expression) {
    this.expression = expression;
  }

  public static RegexCases of(String expression) {
    RegexCases cases = new RegexCases(expression);
    while (cases.at < expression.length()) {
      cases.element();
    }
    return cases;
  }

  /**
   * Whether one alternative may have a letter that ignores case where another has one that does
   * not. RE2/J takes the two for a common prefix, so that {@code W|[Ww]arn} misses "warn".
   */
  boolean mixesAlternatives() {
    return hasAlternatives && hasFoldedLetter && hasExactLetter;
  }

  /** Whether RE2/J would never finish compiling the expression. */
  public boolean foldsForever() {
    return foldsForever;
  }

  private void element() {
    if (skip("|")) {
      hasAlternatives = true;
    } else if (skip(")")) {
      close();
    } else if (skip("[")) {
      characterClass();
    } else if (skip("\\Q")) {
      while (at < expression.length() && !skip("\\E")) {
        literal(codePoint());
      }
    } else if (expression.charAt(at) == '(') {
      group();
    } else if (expression.charAt(at) != '\\' || namedClass().isEmpty()) {
      literal(character());
    }
  }

  private void group() {
    Matcher flags = ahead(FLAGS);
    if (!flags.lookingAt()) {
      at++;
      open();
      return;
    }
    at = flags.end();
    if (flags.group(3).equals(":")) {
      open();
    }
    boolean clears = flags.group(2) != null && flags.group(2).contains("i");
    scope.ignoresCase = !clears && (scope.ignoresCase || flags.group(1).contains("i"));
  }

  private void open() {
    outer.push(scope);
    scope = new Scope(scope.ignoresCase);
  }

  private void close() {
    if (!outer.isEmpty()) {
      Scope closed = scope;
      scope = outer.pop();
      closed.characters.forEach(scope::add);
      hasFoldedLetter |= closed.isOneLetterInBothCases();
    }
  }

  private void characterClass() {
    open();
    boolean isNegated = skip("^");
    boolean mayReachLastCharacter = false;
    int first = at;
    while (at < expression.length() && (at == first || !skip("]"))) {
      String named = namedClass();
      if (named.isEmpty()) {
        int low = character();
        int high = !expression.startsWith("-]", at) && skip("-") ? character() : low;
        range(low, high);
        mayReachLastCharacter |= high == Character.MAX_CODE_POINT;
      } else {
        mayReachLastCharacter |= !ASCII_CLASS.matcher(named).matches();
      }
    }
    if (isNegated && mayReachLastCharacter) { // one letter may be all that remains
      hasFoldedLetter = true;
      hasExactLetter |= !scope.ignoresCase;
    }
    close();
  }

  private void literal(int character) {
    range(character, character);
  }

  private void range(int low, int high) {
    boolean isFolded = scope.ignoresCase && (low > FOLDED_FIRST || high < FOLDED_LAST);
    foldsForever |= isFolded && low <= ENDLESS_LAST && high >= ENDLESS_FIRST;
    scope.add(low);
    scope.add(Math.min(low + 1, high));
    scope.add(high);
    if (Character.isLetter(low) || Character.isUpperCase(low) || Character.isLowerCase(low)) {
      hasFoldedLetter |= scope.ignoresCase;
      hasExactLetter |= !scope.ignoresCase;
    }
  }

  private static int folded(int character) {
    return Character.toLowerCase(Character.toUpperCase(character));
  }

  /** Reads a class such as {@code \d} or {@code [:digit:]}; empty if none is next. */
  private String namedClass() {
    Matcher named = ahead(NAMED_CLASS);
    if (!named.lookingAt()) {
      return "";
    }
    at = named.end();
    return named.group();
  }

  /** Reads a character, which may be escaped. */
  private int character() {
    if (!expression.startsWith("\\", at)) {
      return codePoint();
    }
    Matcher code = ahead(CODE);
    if (code.lookingAt()) {
      at = code.end();
      return code.group(3) != null
          ? Integer.parseInt(code.group(3), 8)
          : Integer.parseInt(code.group(code.group(1) != null ? 1 : 2), 16);
    }
    at++;
    int escaped = codePoint();
    int control = CONTROL_ESCAPES.indexOf(escaped);
    return control < 0 ? escaped : CONTROLS.charAt(control);
  }

  /** Zero at the end of the expression. */
  private int codePoint() {
    if (at == expression.length()) {
      return 0;
    }
    int codePoint = expression.codePointAt(at);
    at += Character.charCount(codePoint);
    return codePoint;
  }

  private boolean skip(String text) {
    boolean isNext = expression.startsWith(text, at);
    at += isNext ? text.length() : 0;
    return isNext;
  }

  private Matcher ahead(Pattern pattern) {
    return pattern.matcher(expression).region(at, expression.length());
  }
}
