package io.rafttsdb.storage.regex;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.model.Matcher;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RegexLimitsTest {

  /** What a thread has by default on 64-bit Linux. */
  private static final long STACK_BYTES = 1 << 20;

  @ParameterizedTest
  @CsvSource(
      delimiter = ' ',
      value = {
        "((x{1000}){1000}){1000} {1000}",
        "((a?){100}){100}b {100}",
        "x{1001} {1001}",
        "(x{2}){600} {600}",
        "((x{10,})*y){101,} {101,}",
        "(x{2,30}|y){2,40} {2,40}",
        "x{1000}(?i){3} {3}",
        "(x{1000})\\Q\\E{3} {3}",
        "(?P<n>[(]]{1000}){2} {2}",
        "([^]()]{1000}){2} {2}",
        "([[:alpha:]\\]]{1000}){2} {2}",
        "(\\Q[\\E{1000}){2} {2}",
        "(\\({1000}){2} {2}",
      })
  void repeatsWithinRepeatsAreCounted(String expression, String operator) {
    assertThatThrownBy(() -> RegexLimits.check(expression))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("error parsing regexp: invalid repeat count: `" + operator + "`");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        ".*",
        "x{1000}y{1000}",
        "(x{10}){100}",
        "(x{1000}){0}",
        "(x{1000}){1}",
        "(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}",
        "[\\p{L}\\p{N}_.-]{1,63}",
        "[(((]{1000}",
        "x{,1000}{y",
        "a{1000",
        "(",
        "a)",
        "[a",
        "\\",
        "\\Qa",
      })
  void expressionsWithinTheLimitsAreAccepted(String expression) {
    assertThatCode(() -> RegexLimits.check(expression)).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @ValueSource(strings = {"(", "(?:b|", "(a|ab|abc|", "(a{0,30}b"})
  void deepNestingIsRefused(String open) {
    assertThatThrownBy(() -> RegexLimits.check(open.repeat(1000)))
        .hasMessageStartingWith("error parsing regexp: expression nests too deeply: `(");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a?", "(a?){100}", "(b){1000}", "^", "a*|", "\\pL{1000}", "ab", "[^a]"})
  void aLongExpressionIsRefused(String part) {
    assertThatThrownBy(() -> RegexLimits.check(part.repeat(40_000)))
        .hasMessageStartingWith("error parsing regexp: expression too large: `");
  }

  /** As long as each may be. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "a?",
        "(a?)",
        "(?:|a)",
        "(a|(?:))",
        "[Aa].|A.|",
        "()",
        "^",
        "a{0,100}",
        "(a?){100}",
        "a.|b.|",
        "(a*|b?)*",
        "(a|)+",
        "(a{0,2}){0,30}",
        "a{0,490}",
      })
  void whatPassesCanBeMatchedOnAnyThread(String part) throws InterruptedException {
    assertFits(longest(part::repeat));
  }

  @ParameterizedTest
  @ValueSource(strings = {"(", "(b?", "(?:b|c", "(?:b", "(.|..|...|....|"})
  void theDeepestThatPassCanBeMatchedOnAnyThread(String open) throws InterruptedException {
    assertFits(longest(count -> open.repeat(count) + "a{0,100}" + ")?".repeat(count)));
  }

  @Test
  void commonPrefixesCanBeMatchedOnAnyThread() throws InterruptedException {
    assertFits(
        longest(count ->
            IntStream.rangeClosed(1, Math.min(count, 1000))
                .mapToObj(length -> "a".repeat(length) + ".")
                .collect(Collectors.joining("|"))));
  }

  @Test
  void namesInAnyNumberCanBeMatchedOnAnyThread() throws InterruptedException {
    assertFits(
        IntStream.range(0, 20_000)
            .mapToObj(i -> (char) ('a' + i % 26) + "-" + i)
            .collect(Collectors.joining("|", "(", ")")));
  }

  /** The longest that passes of expressions that grow with a number. */
  private static String longest(IntFunction<String> expressions) {
    int passes = 1;
    int refused = 10_000;
    while (refused - passes > 1) {
      int count = (passes + refused) / 2;
      if (passes(expressions.apply(count))) {
        passes = count;
      } else {
        refused = count;
      }
    }
    return expressions.apply(passes);
  }

  private static boolean passes(String expression) {
    try {
      RegexLimits.check(expression);
      return true;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  private static void assertFits(String expression) throws InterruptedException {
    AtomicReference<@Nullable Throwable> problem = new AtomicReference<>();
    Thread thread =
        new Thread(
            null,
            () -> {
              Matcher matcher = new Matcher(Matcher.Type.REGEX, "x", expression);
              boolean _ = matcher.matchesEmpty();
              boolean _ = matcher.matches("aabaac");
            },
            "one stack",
            STACK_BYTES);
    thread.setUncaughtExceptionHandler((_, e) -> problem.set(e));
    thread.start();
    thread.join();
    assertThat(problem.get()).isNull();
  }
}
