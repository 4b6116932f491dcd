package io.rafttsdb.storage.model;

import static io.rafttsdb.storage.model.Matcher.Type.NOT_REGEX;
import static io.rafttsdb.storage.model.Matcher.Type.REGEX;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.re2j.Pattern;
import io.rafttsdb.storage.model.RegexCompiler.TooManyRegexes;
import io.rafttsdb.storage.regex.RegexAlternatives;
import io.rafttsdb.storage.regex.RegexTemplate;
import io.rafttsdb.storage.regex.WildcardRegex;
import io.rafttsdb.testing.SeededTest;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The regular expressions of a request are limited and charged together. */
class RegexCompilerTest {

  private final Counting request = new Counting();
  private final RegexCompiler compiler = new RegexCompiler(request);

  private static final class Counting implements RequestBudget {
    long bytes;
    int checksLeft = Integer.MAX_VALUE;

    @Override
    public void charge(long more) {
      bytes += more;
    }

    @Override
    public void release(long less) {
      bytes -= less;
    }

    @Override
    public void checkDeadline() {
      if (checksLeft-- <= 0) {
        throw new CancellationException();
      }
    }
  }

  private static String list(String alternative, int count) {
    return IntStream.range(0, count)
        .mapToObj(alternative::formatted)
        .collect(Collectors.joining("|"));
  }

  /** The leader judges a delete by the first, and every replica holds the second. */
  @Test
  void aWildcardCountsAsCompiledForADelete() {
    assertThat(new Matcher(Matcher.Type.REGEX, "a", "b.*c").regexBytes())
        .isEqualTo(Matcher.stored(Matcher.Type.REGEX, "a", "b.*c").regexBytes())
        .isPositive();
  }

  @Test
  void expressionsThatAreTooLargeTogetherAreRefused() {
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 30_000; i++) {
                var _ = compiler.matcher(REGEX, "a", "[a-z]{1000}" + i);
              }
            })
        .isInstanceOf(TooManyRegexes.class)
        .hasMessageContaining("limit of 128 MiB");
    assertThat(request.bytes).isBetween(RegexCompiler.BYTES_MAX / 2, RegexCompiler.BYTES_MAX);
  }

  @Test
  void theCapturesOfManyGroupsAreCharged() {
    assertThatThrownBy(() -> compiler.anchored(".*" + "(.)".repeat(900) + ".{1000}".repeat(60)))
        .isInstanceOf(TooManyRegexes.class);
  }

  @Test
  void anExpressionThatIsRepeatedIsChargedOnce() {
    Matcher first = compiler.matcher(REGEX, "a", "x[0-9]+");
    long bytes = request.bytes;
    Matcher second = compiler.matcher(NOT_REGEX, "bb", "x[0-9]+");
    assertThat(request.bytes).isPositive().isEqualTo(bytes);
    assertThat(second).isEqualTo(new Matcher(NOT_REGEX, "bb", "x[0-9]+"));
    assertThat(second.textBytes()).isEqualTo(first.textBytes() + 1);
    assertThat(first.matches("x1")).isTrue();
    assertThat(second.matches("x1")).isFalse();
  }

  @Test
  void aDashboardsListOfPrefixesIsCheap() {
    Matcher matcher = compiler.matcher(REGEX, "a", list("pod-%d-.*", 18_000));
    assertThat(matcher.matches("pod-17999-x")).isTrue();
    assertThat(matcher.matches("pod-18000-x")).isFalse();
    assertThat(request.bytes).isLessThan(8 << 20);
  }

  @Test
  void compilingManyAlternativesEndsAtTheDeadline() {
    request.checksLeft = 10;
    assertThatThrownBy(() -> compiler.matcher(REGEX, "a", list("a%d\\d", 1000)))
        .isInstanceOf(CancellationException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {".*a{100}b", "1|2|3|4|5|6|7|.*aaab", "1|2|3|4|5|6|7|.*a+b"})
  void matchingALongValueEndsAtTheDeadline(String expression) {
    Matcher matcher = compiler.matcher(NOT_REGEX, "a", expression);
    String value = "a".repeat(5000) + "b";
    assertThat(matcher.matches(value, request)).isFalse();
    assertThat(matcher.matches(value + "c", request)).isTrue();
    request.checksLeft = 3;
    assertThatThrownBy(() -> matcher.matches(value, request))
        .isInstanceOf(CancellationException.class);
  }

  @SeededTest(4)
  void wildcardsMatchWhatTheCompiledPatternDoes(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<String> elements =
        List.of("a", "b", "🦊", ".", ".*", ".+", "\\.", "\\\\", "\\_", "*", "?");
    List<String> characters = List.of("a", "a", "b", "🦊", "\ud83e", ".", "\\", "_", "\n");
    int matches = 0;
    for (int i = 0; i < 1000; i++) {
      String expression = text(elements, random);
      if (WildcardRegex.isWildcard(expression)) {
        Pattern pattern = RegexAlternatives.compile(expression);
        for (int j = 0; j < 30; j++) {
          String value = text(characters, random);
          boolean expected = pattern.matches(value);
          assertThat(WildcardRegex.matches(expression, value))
              .as("%s on %s", expression, value)
              .isEqualTo(expected);
          matches += expected ? 1 : 0;
        }
      }
    }
    assertThat(matches).isGreaterThan(500);
  }

  private static String text(List<String> parts, SplittableRandom random) {
    return random
        .ints(random.nextInt(6), 0, parts.size())
        .mapToObj(parts::get)
        .collect(Collectors.joining());
  }

  @ParameterizedTest
  @CsvSource({"$1$1-${n}x,abab-cx", "$$1 $ ${1 ${},$1 $ ${1 ${}", "$2$9$other$1x.$0$,.abc$"})
  void aReplacementsLengthIsKnownBeforeItIsMade(String text, String expected) {
    Pattern pattern = compiler.anchored("(ab)(x)?(?P<n>c)");
    var match = pattern.matcher("abc");
    assertThat(match.matches()).isTrue();
    RegexTemplate template = new RegexTemplate(text);
    assertThat(template.expand(match, pattern)).isEqualTo(expected);
    assertThat(template.length(match, pattern)).isEqualTo(expected.length());
  }
}
