package io.rafttsdb.storage.regex;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rejects regular expressions that are too large to compile or match, judging by their text alone.
 * RE2/J expands repetitions, and recurses on every step that consumes no character.
 *
 * <p>Only for external input: an expression that is already in a log must be read alike by every
 * replica. Not needed for expressions that {@link LiteralRegex} expands, which are never compiled.
 */
public final class RegexLimits {

  /** Limit on the product of nested repeat counts, as in Prometheus. */
  private static final int REPEATS_MAX = 1000;

  /** Levels of the expression's tree. A thread's stack of 1 MiB has room for some 2,500. */
  private static final int HEIGHT_MAX = 1000;

  /** Steps that consume no character. A thread's stack of 1 MiB has room for some 4,800. */
  private static final int BRANCHES_MAX = 3000;

  /** Characters, with repetitions expanded. */
  private static final int LENGTH_MAX = 1 << 16;

  /** Total characters of the alternatives that are compiled separately. */
  private static final int ALL_LENGTH_MAX = 1 << 18;

  /** The length charged for a character class, reflecting its memory and parse time. */
  private static final int CLASS_LENGTH = 32;

  /** Memory of a compiled pattern without its steps. */
  private static final long PATTERN_BYTES = 1024;

  /** Memory of one step: its instruction, and its place and thread in the matching machine. */
  private static final long STEP_BYTES = 128;

  /** Memory per character of the text, for the tree that is parsed and the ranges of classes. */
  private static final long CHARACTER_BYTES = 32;

  /** Memory of the ranges of a class such as {@code \pL}. */
  private static final long UNICODE_CLASS_BYTES = 8 << 10;

  /** Memory per step and group: each step may have two threads, which record each group's ends. */
  private static final long CAPTURE_BYTES = 4 * Integer.BYTES;

  private static final Pattern REPEAT =
      Pattern.compile("\\{(0|[1-9][0-9]{0,8})(,(0|[1-9][0-9]{0,8})?)?}");

  private static final Pattern FLAGS = Pattern.compile("\\(\\?[a-zA-Z-]*\\)");

  private final String expression;
  private final Deque<Group> open = new ArrayDeque<>();
  private Group group = new Group();
  private final int lastNameEnd; // of a class such as [:digit:]
  private int at;
  private int groups;
  private int unicodeClasses;

  private RegexLimits(String expression) {
    this.expression = expression;
    this.lastNameEnd = expression.lastIndexOf(":]");
  }

  /**
   * Upper bounds on the size of a subexpression.
   *
   * @param consuming the steps that consume a character; unlike in the length, a class is one
   */
  private record Subexpression(
      long length, long consuming, long branches, int height, int repeats) {

    static final Subexpression EMPTY = new Subexpression(0, 0, 0, 0, 1);

    Subexpression and(Subexpression other) {
      return new Subexpression(
          length + other.length,
          consuming + other.consuming,
          branches + other.branches,
          Math.max(height, other.height),
          Math.max(repeats, other.repeats));
    }

    /** Repeated {@code times} times, of which the last {@code optional} may be skipped. */
    Subexpression times(int times, int optional) {
      return new Subexpression(
          length * times,
          consuming * times,
          branches * times + optional,
          height + 1 + 2 * optional,
          repeats * times);
    }
  }

  /** A group as parsed so far; a repetition operator applies to its last part. */
  private static final class Group {
    Subexpression before = Subexpression.EMPTY;
    Subexpression last = Subexpression.EMPTY;
    int parts;
    boolean hasAlternatives;

    void add(long length, long branches) {
      add(new Subexpression(length, length, branches, 1, 1));
    }

    void addClass(long length) {
      add(new Subexpression(length, 1, 0, 1, 1));
    }

    void add(Subexpression part) {
      before = before.and(last);
      last = part;
      parts++;
    }

    /** The finished group. Common prefixes of alternatives add levels to the tree. */
    Subexpression closed() {
      Subexpression all = before.and(last);
      int common = hasAlternatives ? 2 * (int) Math.sqrt(2.0 * parts) : 0;
      return new Subexpression(
          all.length, all.consuming, all.branches + 3, all.height + 3 + common, all.repeats);
    }
  }

  /** Rejects an oversized expression with Prometheus's message. Does not check the syntax. */
  public static void check(String expression) {
    var _ = size(expression);
  }

  /** Checks the expression of a label matcher, and estimates the memory of its compiled form. */
  public static long matcherBytes(String expression, List<String> alternatives) {
    if (alternatives.size() == 1) {
      return size(expression).bytes;
    }
    long length = 0;
    long bytes = RegexAlternatives.ENTRY_BYTES * alternatives.size();
    for (String alternative : alternatives) {
      if (hasOnlyDots(alternative)) {
        continue;
      }
      Size size = size(alternative);
      length += size.length;
      bytes += WildcardRegex.isWildcard(alternative) ? 0 : size.bytes;
      if (length > ALL_LENGTH_MAX) {
        throw refused("expression too large", expression);
      }
    }
    return bytes;
  }

  /** Like {@link #matcherBytes} for an expression that may be older than the limits. */
  public static long storedBytes(String expression) {
    try {
      return matcherBytes(expression, RegexAlternatives.split(expression));
    } catch (IllegalArgumentException e) {
      return STEP_BYTES * Math.max(LENGTH_MAX, expression.length());
    }
  }

  /** Whether it is literal except for dots, like an unescaped address, and so cheap to match. */
  private static boolean hasOnlyDots(String alternative) {
    return alternative.chars().noneMatch(c -> "\\+*?()|[]{}^$".indexOf(c) >= 0);
  }

  /** Checks an expression whose groups are read, and estimates the memory of its compiled form. */
  public static long capturingBytes(String expression) {
    Size size = size(expression);
    return size.bytes + size.captureBytes;
  }

  private record Size(long length, long bytes, long captureBytes) {}

  private static Size size(String expression) {
    if (expression.length() > LENGTH_MAX) {
      throw refused("expression too large", expression);
    }
    RegexLimits limits = new RegexLimits(expression);
    Subexpression all = limits.read();
    long bytes =
        PATTERN_BYTES
            + STEP_BYTES * (all.consuming + all.branches)
            + CHARACTER_BYTES * expression.length()
            + UNICODE_CLASS_BYTES * limits.unicodeClasses;
    return new Size(all.length, bytes, CAPTURE_BYTES * all.consuming * limits.groups);
  }

  private Subexpression read() {
    while (at < expression.length()) {
      switch (expression.charAt(at)) {
        case '(' -> open();
        case ')' -> close();
        case '[' -> characterClass();
        case '\\' -> escape();
        case '{' -> repeat();
        case '*', '+', '?' -> {
          group.last = group.last.times(1, 1);
          at++;
        }
        case '|' -> {
          group.hasAlternatives = true;
          group.add(0, 1);
          at++;
          if (expression.startsWith(RegexSyntax.EMPTY_GROUP, at)) {
            at += RegexSyntax.EMPTY_GROUP.length(); // a rewritten delete must still fit
          }
        }
        case '^', '$' -> {
          group.add(0, 1);
          at++;
        }
        default -> {
          group.add(1, 0);
          at++;
        }
      }
      check(group.before.and(group.last));
    }
    while (!open.isEmpty()) {
      close();
    }
    Subexpression all = group.closed();
    check(all);
    return all;
  }

  private void check(Subexpression part) {
    if (part.height > HEIGHT_MAX) {
      throw refused("expression nests too deeply", expression);
    }
    if (part.length > LENGTH_MAX || part.branches > BRANCHES_MAX) {
      throw refused("expression too large", expression);
    }
  }

  private static IllegalArgumentException refused(String problem, String part) {
    return new IllegalArgumentException("error parsing regexp: " + problem + ": `" + part + "`");
  }

  private void open() {
    Matcher flags = FLAGS.matcher(expression).region(at, expression.length());
    if (flags.lookingAt()) {
      at = flags.end(); // not a part: a following operator repeats what precedes it
      return;
    }
    if (open.size() > HEIGHT_MAX) {
      throw refused("expression nests too deeply", expression);
    }
    open.push(group);
    groups++;
    group = new Group();
    at += expression.startsWith("(?", at) ? 2 : 1;
  }

  private void close() {
    if (!open.isEmpty()) {
      Subexpression closed = group.closed();
      group = open.pop();
      group.add(closed);
    }
    at++;
  }

  private void repeat() {
    Matcher repeat = REPEAT.matcher(expression).region(at, expression.length());
    if (!repeat.lookingAt()) {
      group.add(1, 0);
      at++;
      return;
    }
    at = repeat.end();
    int min = Integer.parseInt(repeat.group(1));
    boolean isEndless = repeat.group(2) != null && repeat.group(3) == null;
    int max = repeat.group(3) == null ? min : Integer.parseInt(repeat.group(3));
    if (max == 0 && !isEndless) {
      group.last = Subexpression.EMPTY;
      return;
    }
    int times = Math.max(1, max);
    if (times > 1 && (long) group.last.repeats * times > REPEATS_MAX) {
      throw refused("invalid repeat count", repeat.group());
    }
    group.last = group.last.times(times, isEndless ? 1 : Math.max(0, max - min));
  }

  private void escape() {
    if (expression.startsWith("\\Q", at)) {
      int end = expression.indexOf("\\E", at);
      int next = end < 0 ? expression.length() : end + 2;
      if (end != at + 2) { // after an empty quote, an operator repeats what precedes it
        group.add(next - at, 0);
      }
      at = next;
      return;
    }
    char escaped = at + 1 < expression.length() ? expression.charAt(at + 1) : ' ';
    switch (escaped) {
      case 'A', 'b', 'B', 'z' -> group.add(0, 1);
      case 'p', 'P' -> {
        unicodeClasses++;
        group.addClass(CLASS_LENGTH);
      }
      default -> group.add(1, 0);
    }
    at += 2;
    if (escaped == 'x' && expression.startsWith("{", at)) {
      at++; // a character's code follows, not a repeat count
    }
  }

  /** Skips to the end of the class: the first closing bracket that is not its first character. */
  private void characterClass() {
    long length = CLASS_LENGTH;
    at += expression.startsWith("[^", at) ? 2 : 1;
    int first = at;
    while (at < expression.length() && (at == first || expression.charAt(at) != ']')) {
      int named =
          at < lastNameEnd && expression.startsWith("[:", at)
              ? expression.indexOf(":]", at + 2)
              : -1;
      if (named >= 0) {
        at = named + 2;
      } else if (expression.charAt(at) == '\\') {
        if (expression.regionMatches(true, at, "\\p", 0, 2)) {
          unicodeClasses++;
          length += CLASS_LENGTH;
        }
        at += 2;
      } else {
        at++;
      }
    }
    at++;
    group.addClass(length);
  }
}
