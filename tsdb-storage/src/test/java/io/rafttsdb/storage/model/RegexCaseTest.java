package io.rafttsdb.storage.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.re2j.Pattern;
import io.rafttsdb.storage.regex.RegexCases;
import io.rafttsdb.storage.regex.RegexLimits;
import io.rafttsdb.storage.regex.RegexSyntax;
import io.rafttsdb.testing.SeededTest;
import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Expressions that ignore case, in which RE2/J has faults. The JDK's engine is the oracle. */
class RegexCaseTest {

  private static Matcher matcher(String expression) {
    return new Matcher(Matcher.Type.REGEX, "x", expression);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ' ',
      value = {
        "E[0-9]+|[Ee]rror error true",
        "[Ee]rror|E[0-9]+ e5 false",
        "W|[Ww]arn warn true",
        "E\\d|(?:E|e)r+ er true",
        "E\\d|(?:[E]|\\145)r+ er true",
        "E\\d|(?:\\QE\\E|\\x65)r+ er true",
        "E\\d|[^\\x00-DF-df-\\x{10FFFF}]r er true",
        "E{2}a|[eE]{2}b eeb true",
        "xE\\d|x[Ee]r xer true",
        "A.|(?i:a)b ab true",
        "A.|(?i)ab* ab true",
        "(?i)a.|(?-i)A[bc]d abd false",
        "Ā.|[Ā-ā]bc ābc true",
        "a.|b.|c.|d.|f.|g.|h.|(E[0-9]+|[Ee]rror) error true",
      })
  void alternativesKeepTheirCase(String expression, String value, boolean matches) {
    check(expression, List.of(value), List.of(matches));
  }

  @SeededTest(4)
  void matchesWhatTheJdkDoes(long seed) {
    RandomRegexes random = new RandomRegexes(seed);
    for (int i = 0; i < 500; i++) {
      String expression = random.mixedCaseExpression();
      List<String> values = IntStream.range(0, 40).mapToObj(_ -> random.mixedCaseValue()).toList();
      var jdk = java.util.regex.Pattern.compile(expression).asMatchPredicate();
      check(expression, values, values.stream().map(jdk::test).toList());
    }
  }

  private static void check(String expression, List<String> values, List<Boolean> expected) {
    Matcher ofQuery = matcher(expression);
    String logged = ofQuery.toStored().value();
    Matcher ofDelete = Matcher.stored(Matcher.Type.REGEX, "x", logged);
    Pattern ofRelabeling = RegexSyntax.compileAnchored(expression);
    String what = expression + " on " + values;
    assertThat(values.stream().map(ofQuery::matches).toList()).as(what).isEqualTo(expected);
    assertThat(values.stream().map(ofDelete::matches).toList()).as(what).isEqualTo(expected);
    assertThat(values.stream().map(ofRelabeling::matches).toList()).as(what).isEqualTo(expected);
    assertThat(matcher(logged).toStored().value()).isEqualTo(logged);
  }

  @Test
  void groupsKeepTheirNumbers() {
    var match = RegexSyntax.compileAnchored("E(\\d+)|[Ee](rror)").matcher("error");
    assertThat(match.matches()).isTrue();
    assertThat(match.groupCount()).isEqualTo(2);
    assertThat(match.group(2)).isEqualTo("rror");
  }

  @Test
  void aDeleteOfAnOlderReleaseIsEvaluatedAsItWas() {
    assertThat(Matcher.stored(Matcher.Type.REGEX, "x", "W|[Ww]arn").matches("warn")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"*", "{2}", "(?i)+", "\\Q\\E?"})
  void aRepetitionOfNothingStaysInvalid(String alternative) {
    assertThatThrownBy(() -> matcher("E|[Ee]r|" + alternative))
        .hasMessageContaining("missing argument to repetition operator");
  }

  /** Common prefixes make long lists fast. */
  @ParameterizedTest
  @ValueSource(strings = {"(?i)web1|web2", "(?:web1|web2)[a-z]|db[^a]", "[Ww]eb.*"})
  void otherExpressionsAreLeftAlone(String expression) {
    assertThat(RegexSyntax.translate(expression)).isEqualTo(expression);
  }

  /** The leader checks the text that another node has rewritten. */
  @Test
  void aLongDeleteIsStillWithinTheLimitsOnceRewritten() {
    String list =
        IntStream.range(0, 2000)
            .mapToObj(i -> "|E" + i)
            .collect(Collectors.joining("", "[Ee]", ""));
    Matcher stored = matcher(list).toStored();
    RegexLimits.check(stored.value());
    assertThat(stored.matches("E1999")).isTrue();
  }

  @ParameterizedTest
  @Timeout(value = 30, threadMode = ThreadMode.SEPARATE_THREAD)
  @ValueSource(
      strings = {
        "(?i)[\\x{80}-\\x{FFFF}]+",
        "(?i)\u1c80",
        "(?i:\u1c88)",
        "(?si)a(\\\u1c81)",
        "(?i)\\Q\u1c82\\E",
        "(?i)[^\\x{0001c83}]",
        "(?i)[]-\\x{10FFFF}]",
        "(?i)(?-i:a)\u1c84",
        "a.|b.|c.|d.|e.|f.|g.|(?i:[\u0400-\u2000])",
      })
  void whatWouldNeverFinishCompilingIsRefused(String expression) {
    String problem = "cannot ignore the case of U+1C80 to U+1C88";
    assertThatThrownBy(() -> matcher(expression))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(problem);
    assertThatThrownBy(() -> RegexSyntax.compile(expression)).hasMessageContaining(problem);
    assertThatThrownBy(() -> RegexSyntax.compileAnchored(expression)).hasMessageContaining(problem);
  }

  @ParameterizedTest
  @Timeout(value = 30, threadMode = ThreadMode.SEPARATE_THREAD)
  @ValueSource(
      strings = {
        "[\\x{80}-\\x{FFFF}]",
        "(?i:a)?\u1c80",
        "(?i)(?-i:[\\x{80}-\\x{FFFF}])",
        "(?i)[\\t-\\x{10FFFF}]",
        "(?i)[^\\x00-\\x7f]",
        "(?i)\\p{Any}",
        "(?i)\u0432|.",
      })
  void otherUsesOfTheseLettersAreAccepted(String expression) {
    assertThat(matcher(expression).matches("\u1c80")).isTrue();
  }

  /** RE2/J mixes its own tables with the JDK's, so a new JDK may add such letters. */
  @Test
  void allLettersWhoseCasesFormNoCycleAreKnown() throws ReflectiveOperationException {
    Method nextCase =
        Class.forName("com.google.re2j.Unicode").getDeclaredMethod("simpleFold", int.class);
    nextCase.setAccessible(true);
    for (int letter = 0; letter <= Character.MAX_CODE_POINT; letter++) {
      int next = (int) nextCase.invoke(null, letter);
      for (int steps = 0; next != letter && steps < 10; steps++) {
        next = (int) nextCase.invoke(null, next);
      }
      if (next != letter) {
        assertThat(RegexCases.of("(?i)" + Character.toString(letter)).foldsForever())
            .as("U+%X", letter)
            .isTrue();
      }
    }
  }
}
