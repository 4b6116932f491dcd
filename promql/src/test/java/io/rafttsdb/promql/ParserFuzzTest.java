package io.rafttsdb.promql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Printer;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.parse.ParseError;
import io.rafttsdb.promql.parse.Parser;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testing.SeededTest;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever the text: a tree or a ParseError, soon. */
@Integration
class ParserFuzzTest {

  /** What a thread has by default on 64-bit Linux. */
  private static final long STACK_BYTES = 1 << 20;

  private static final List<String> PIECES =
      List.of(
          "sum",
          "by",
          "(",
          ")",
          "{",
          "}",
          "[",
          "]",
          ":",
          ",",
          "x",
          "a=\"b\"",
          "=~",
          "!~",
          "==",
          "\"",
          "'",
          "`",
          "\\",
          "5m",
          "1",
          "0x",
          "1e",
          "_",
          "offset",
          "@",
          "start()",
          "-",
          "+",
          "^",
          "and",
          "on",
          "ignoring",
          "group_left",
          "bool",
          "rate",
          "#",
          "\n",
          " ",
          "é",
          "\uD800",
          "\"\\x\"",
          "9999999999999999999y",
          "1e999",
          "inf",
          "topk",
          "</",
          "fill(",
          "anchored",
          "step()",
          "min_of(",
          "%",
          "histogram_count",
          "//");

  @SeededTest(20)
  void arbitraryTextIsParsedOrRefused(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    RandomQueries queries = new RandomQueries(seed);
    for (int i = 0; i < 500; i++) {
      tryParse(i % 2 == 0 ? pieces(random) : broken(queries.vector(2), random));
    }
  }

  private static String pieces(SplittableRandom random) {
    StringBuilder text = new StringBuilder();
    for (int n = random.nextInt(20); n >= 0; n--) {
      text.append(
          random.nextInt(10) == 0
              ? Character.toString(random.nextInt(0x10ffff))
              : PIECES.get(random.nextInt(PIECES.size())));
    }
    return text.toString();
  }

  private static String broken(String query, SplittableRandom random) {
    StringBuilder text = new StringBuilder(query);
    for (int n = random.nextInt(3); n >= 0; n--) {
      int at = random.nextInt(text.length());
      switch (random.nextInt(3)) {
        case 0 -> text.deleteCharAt(at);
        case 1 -> text.insert(at, PIECES.get(random.nextInt(PIECES.size())));
        default -> text.setCharAt(at, (char) random.nextInt(32, 127));
      }
      if (text.isEmpty()) {
        break;
      }
    }
    return text.toString();
  }

  private static @Nullable Expr tryParse(String text) {
    try {
      return Parser.parse(text, EnumSet.allOf(Feature.class));
    } catch (ParseError e) {
      assertThat(e.getMessage()).matches("(?s)[0-9]+:[0-9]+: parse error: .+");
      assertThat(e.offset()).isBetween(0, text.length());
      return null;
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"(", "-", "abs(", "1^", "sum by (a) (", "x[5m:][5m:]", "x + ", "{a='"})
  void repetitionEndsWithAnError(String piece) {
    assertThatThrownBy(() -> Parser.parse(piece.repeat(100_000), Feature.none()))
        .isInstanceOf(ParseError.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"(", "-(", "1+", "1^("})
  void durationsAreRefusedHoweverTheyNest(String piece) {
    for (String before : List.of("x[", "x[1 + ", "x[5m:", "x offset ")) {
      assertThatThrownBy(() -> Parser.parse(before + piece.repeat(100_000), Feature.none()))
          .isInstanceOf(ParseError.class);
    }
  }

  @Test
  void longChainsAreRefusedLikeDeepNesting() {
    String chain = "x" + " + x".repeat(2 * Parser.DEPTH_MAX);
    assertThatThrownBy(() -> Parser.parse(chain, Feature.none()))
        .isInstanceOf(ParseError.class)
        .hasMessageContaining("nested more than " + Parser.DEPTH_MAX + " levels");
  }

  @ParameterizedTest
  @ValueSource(strings = {" or x", " + x", " and on (room) x", " * 2", " > -1", " + 1 + x"})
  void longRowsOfOperatorsFitAThreadsStack(String piece) throws InterruptedException {
    assertFits("x" + piece.repeat(250));
  }

  @ParameterizedTest
  @ValueSource(strings = {"x or ", "x + ", "1 + ", "2 * ", "x > "})
  void theLongestRowsFitAThreadsStack(String piece) throws InterruptedException {
    assertFits(piece.repeat(2 * Parser.DEPTH_MAX - 3) + "x");
  }

  @ParameterizedTest
  @ValueSource(strings = {"abs(", "-(", "sum((", "1 + ("})
  void theDeepestTreesFitAThreadsStack(String piece) throws InterruptedException {
    String deep = "";
    for (int n = Parser.DEPTH_MAX; deep.isEmpty() && n > 0; n--) {
      String text =
          piece.repeat(n) + "x" + ")".repeat((int) piece.chars().filter(c -> c == '(').count() * n);
      if (tryParse(text) != null) {
        deep = text;
      }
    }
    assertThat(deep.length()).isGreaterThan(200);
    assertFits(deep);
  }

  private static void assertFits(String query) throws InterruptedException {
    AtomicReference<@Nullable Throwable> problem = new AtomicReference<>();
    Thread thread =
        new Thread(
            null,
            () -> {
              Expr expr = Parser.parse(query, Feature.none());
              assertThat(Printer.print(expr)).isNotEmpty();
              var _ =
                  new PromQl(QueryLimits.DEFAULT)
                      .range(expr, 300_000, 600_000, 60_000, RandomData.source(1));
            },
            "one stack",
            STACK_BYTES);
    thread.setUncaughtExceptionHandler((_, e) -> problem.set(e));
    thread.start();
    thread.join();
    assertThat(problem.get()).isNull();
  }
}
