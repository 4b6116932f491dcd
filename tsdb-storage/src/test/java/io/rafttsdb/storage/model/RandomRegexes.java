package io.rafttsdb.storage.model;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.StringJoiner;

/** Regular expressions that RE2/J accepts, and short values that many of them match. */
public final class RandomRegexes {

  /** Syntax for which shortcuts are taken. */
  private static final List<String> COMMON =
      words(
          "a b ab ba L é 🦊 1 - , : . .* .+ \\. \\| \\{ \\) \\\\ \\d \\W \\n \\b ^ $ [ab] [^a] [|)]"
              + " [\\]a] [a-] b? a+ a* a+? 🦊? a{2} a{0} a{0,1} b{1,} (a|b) (?:b|) () (?:)* (ab)?"
              + " (?i:b) (a(b|1)*)");

  /** All other syntax, and fragments that change the meaning of their neighbours. */
  private static final List<String> RARE =
      words(
          "* + ? {2} {0} {,1} {01} { } ] ( ) [ | \\pL \\pL+ \\PL \\pN \\p{L} \\p{^L} \\Q\\E \\Q\\E*"
              + " \\Qa|b\\E \\Qab\\E? \\x61 \\x{62} \\141 \\0 \\A \\z (?i) (?i)* (?-s) (?U)? (?s)"
              + " (?P<n>a) []|] [[:alpha:]] [[a] [\\pL]");

  private static final List<String> CHARACTERS = words("a a a b b B L é 🦊 1 - . | { } ) \n");

  /** Syntax that means the same to RE2/J and the JDK. */
  private static final List<String> MIXED_CASE =
      words(
          "A A a B b 1 . [Aa] [Aa] [bB] [A] [AB] [^a] A{2} [Aa]{2} A+ b? (?i:a) (?i:ab) (?i:[a])"
              + " (?:A|a) (?:b|B) (?:A|B) (A|a) (?:A1|[Aa]b) (?i:a|(?-i:A)b) \\x41 [\\x41\\x61]");

  private final SplittableRandom random;

  public RandomRegexes(long seed) {
    random = new SplittableRandom(seed);
  }

  private static List<String> words(String text) {
    return List.of(text.split(" "));
  }

  /** What a matcher must agree with. */
  public static Pattern plain(String expression) {
    return Pattern.compile("^(?s:" + expression + ")$");
  }

  public String expression() {
    while (true) {
      String expression = candidate();
      try {
        var _ = Pattern.compile(expression);
        var _ = plain(expression);
        return expression;
      } catch (PatternSyntaxException _) {
        // Draw another one.
      }
    }
  }

  /** One alternative may get a prefix, a few may be literal, and eight or more are split. */
  private String candidate() {
    int count = List.of(1, 1, 3, 8, 10).get(random.nextInt(5));
    int rarePercent = List.of(0, 5, 40).get(random.nextInt(3));
    StringJoiner alternatives =
        switch (random.nextInt(8)) {
          case 0 -> new StringJoiner("|", "(", ")");
          case 1 -> new StringJoiner("|", "(?:", ")");
          case 2 -> new StringJoiner("|", "a(", ")b");
          default -> new StringJoiner("|");
        };
    for (int i = 0; i < count; i++) {
      StringBuilder alternative = new StringBuilder(count == 1 ? pick(List.of("", "a", "ab")) : "");
      for (int parts = random.nextInt(4); parts > 0; parts--) {
        alternative.append(pick(random.nextInt(100) < rarePercent ? RARE : COMMON));
      }
      alternatives.add(alternative);
    }
    return alternatives.toString();
  }

  public String value() {
    StringBuilder value = new StringBuilder();
    for (int length = random.nextInt(5); length > 0; length--) {
      value.append(pick(CHARACTERS));
    }
    return value.toString();
  }

  public String mixedCaseExpression() {
    StringJoiner alternatives = new StringJoiner("|");
    for (int count = List.of(2, 2, 3, 4, 9).get(random.nextInt(5)); count > 0; count--) {
      alternatives.add(some(MIXED_CASE));
    }
    return pick(List.of("%s", "%s", "(%s)", "A(?:%s)+", "(?i)%s")).formatted(alternatives);
  }

  public String mixedCaseValue() {
    return some(words("A a a B b 1"));
  }

  private String some(List<String> choices) {
    StringBuilder text = new StringBuilder();
    for (int count = random.nextInt(4); count > 0; count--) {
      text.append(pick(choices));
    }
    return text.toString();
  }

  private String pick(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
