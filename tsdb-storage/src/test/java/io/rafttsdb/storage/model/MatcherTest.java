package io.rafttsdb.storage.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.regex.RegexAlternatives;
import io.rafttsdb.storage.regex.RegexLimits;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MatcherTest {

  @ParameterizedTest
  @CsvSource({
    "EQUAL, a, a, true",
    "EQUAL, a, ab, false",
    "NOT_EQUAL, a, '', true",
    "NOT_EQUAL, a, a, false",
    "REGEX, a|b, b, true",
    "REGEX, a|b, ab, false",
    "REGEX, a.*, abc, true",
    "REGEX, '', '', true",
    "REGEX, 'a|', '', true",
    "REGEX, (a\\.b|c), a.b, true",
    "REGEX, (a\\.b|c), a-b, false",
    "NOT_REGEX, (?:a|b), b, false",
    "NOT_REGEX, (?:a|b), '', true",
    "REGEX, a\\.(?:b|)c, a.c, true",
    "REGEX, a\\.(?:b|)c, a.b, false",
    "NOT_REGEX, a(b|c), ac, false",
    "REGEX, a(b|c)|d, ad, false",
    "REGEX, (?i)AB, ab, true",
    "NOT_REGEX, a.+, a, true",
    "NOT_REGEX, a.+, ab, false",
  })
  void matchesTheWholeValue(Matcher.Type type, String value, String label, boolean matches) {
    assertThat(new Matcher(type, "x", value).matches(label)).isEqualTo(matches);
  }

  @Test
  void aDotMatchesANewline() {
    assertThat(new Matcher(Matcher.Type.REGEX, "x", "a.b").matches("a\nb")).isTrue();
    assertThat(new Matcher(Matcher.Type.REGEX, "x", "a|b").matches("a\n")).isFalse();
  }

  @Test
  void errorsDescribeTheInvalidExpression() {
    assertThatThrownBy(() -> new Matcher(Matcher.Type.REGEX, "x", "a("))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("error parsing regexp: ");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ' ',
      value = {
        "1|2|3|4|5|6|7|\\pL+ x 8",
        "xa(?i)* x xb",
        "xa\\Q\\E* x xb",
        "{*? {{ a",
        "a{{2} a{{ a{",
        "\\{{+ {{{ {",
        "[{*]\\Q{*\\E *{* \\{*",
        "\\Qa.b a.b a-b",
        "(?P<n>a)(?<n>b)[(?P<n>] ab> ab_",
        "\\x{2603} ☃ x",
      })
  void rareSyntaxMeansWhatItDoesInPrometheus(String expression, String matched, String other) {
    boolean _ = checkAlternatives(expression);
    Matcher matcher = new Matcher(Matcher.Type.REGEX, "x", expression);
    assertThat(matcher.matches(matched)).isTrue();
    assertThat(matched).startsWith(matcher.prefix());
    assertThat(matcher.matches(other)).isFalse();
  }

  @Test
  void commonSyntaxKeepsItsShortcutsAndItsText() {
    Matcher matcher = new Matcher(Matcher.Type.REGEX, "x", "web-\\d{1,3}[a-z_]*(?:\\.eu)?.+");
    assertThat(matcher.prefix()).isEqualTo("web-");
    assertThat(matcher.toStored()).isEqualTo(matcher);
  }

  /** A node that forwards a delete rewrites it, and so does the leader. */
  @Test
  void aRewrittenTextIsNotRewrittenAgain() {
    String once = new Matcher(Matcher.Type.REGEX, "x", "(?P<n>{*)(?P<n>a)\\Qb").toStored().value();
    assertThat(new Matcher(Matcher.Type.REGEX, "x", once).toStored().value()).isEqualTo(once);
  }

  @Test
  void flagsHoldForAllAlternativesAfterThem() {
    String expression = "a.|b.|(?i)c.|d.|e.|f.|g.|h.|i.";
    assertThat(new Matcher(Matcher.Type.REGEX, "x", expression).matches("I1")).isTrue();
    assertThat(new Matcher(Matcher.Type.REGEX, "x", expression).matches("A1")).isFalse();
  }

  /** As dashboards make them: names with dots that nobody escaped. */
  @Test
  void thousandsOfAlternativesAreMatched() {
    String names =
        IntStream.range(0, 5000)
            .mapToObj(i -> "web" + i + ".example.com")
            .collect(Collectors.joining("|"));
    assertThat(checkAlternatives(names)).isFalse();
    Matcher matcher = new Matcher(Matcher.Type.REGEX, "x", names);
    assertThat(matcher.matches("web4999.example.com")).isTrue();
    assertThat(matcher.matches("web5000.example.com")).isFalse();
    assertThat(new Matcher(Matcher.Type.REGEX, "x", names + "|a..").matches("a\ud83e\udd8ab"))
        .isTrue();
    assertThat(checkAlternatives((names + "|").repeat(10))).isFalse();
    String longer = names.replace("|", ".*|") + "|"; // these count towards the limit
    assertThatThrownBy(() -> checkAlternatives(longer.repeat(10)))
        .hasMessageStartingWith("error parsing regexp: expression too large: `");
  }

  /** As Grafana makes them of a variable with many values. */
  @ParameterizedTest
  @CsvSource({
    "host\\ %d, host 3099",
    "/v%d/{id}, /v3099/{id}",
    "n%d-[[:digit:]], n3099-7",
    "n%d\\pL, n3099x",
    "n%dx+\\Q\\E*, n3099",
    "[Nn]%d, n3099",
  })
  void longListsMayUseAnySyntax(String alternative, String value) {
    String list =
        IntStream.range(0, 3100).mapToObj(alternative::formatted).collect(Collectors.joining("|"));
    assertThat(checkAlternatives(list)).isFalse();
    Matcher matcher = new Matcher(Matcher.Type.REGEX, "x", list);
    assertThat(matcher.matches(value)).isTrue();
    assertThat(matcher.matches(value.replace("3099", "3100"))).isFalse();
  }

  /** Checks the limits as for a query, and returns whether the expression is compiled whole. */
  private static boolean checkAlternatives(String expression) {
    List<String> alternatives = RegexAlternatives.split(expression);
    long _ = RegexLimits.matcherBytes(expression, alternatives);
    return alternatives.size() == 1;
  }
}
