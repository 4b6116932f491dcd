package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.jepsen.Agreement.Known;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** No known difference excuses a wrong answer beside it. */
class AgreementTest {

  private static final Map<String, String> A = Map.of("a", "1");
  private static final Map<String, String> B = Map.of("a", "2");

  /** What Prometheus answers to further questions, by query and, if it has one, time. */
  private final Map<String, ApiAnswer> answers =
      new HashMap<>(Map.of("vector(1)", matrix("1", "1")));

  private final Oracle prometheus =
      asked ->
          answers.getOrDefault(
              asked.get("query") + (asked.containsKey("time") ? " at " + asked.get("time") : ""),
              vector());

  @Test
  void aHistogramsRateMayDifferOnlyAtStepsWhereItBeginsNearZero() {
    answers.put("nh[1m] at 1.000", matrix(histogram("1"), histogram("50")));
    answers.put("nh[1m] at 2.000", matrix(histogram("50"), histogram("60")));
    assertOnlyTheFirstPointMayDiffer("histogram_count(rate(nh[1m]))", Known.HISTOGRAM_RATE);
    assertOnlyTheFirstPointMayDiffer("histogram_sum(increase(nh[1m]))", Known.HISTOGRAM_RATE);
    assertThat(range("histogram_sum(delta(nh[1m]))", matrix("1"), matrix("9")).agrees()).isFalse();
  }

  @Test
  void aNegatedHistogramExcusesOnlyTheWarningAboutItsKind() {
    answers.put("irate((-nh)[7m:])", matrix("1"));
    answers.put("-irate(nh[7m:])", matrix("1"));
    String warning = "this native histogram metric is not a counter";
    ApiAnswer ours = warned(matrix("1"), warning);
    assertThat(range("irate((-nh)[7m:])", matrix("1"), ours).agrees()).isTrue();
    assertThat(range("irate((-nh)[7m:])", matrix("1"), warned(matrix("2"), warning)).agrees())
        .isFalse();
    assertThat(range("-irate(nh[7m:])", matrix("1"), ours).agrees()).isFalse();
  }

  @Test
  void aMedianMayDifferOnlyAtStepsThatReadNan() {
    answers.put("g[1m] at 1.000", matrix("NaN", "1"));
    answers.put("g[1m] at 2.000", matrix("1", "+Inf"));
    assertOnlyTheFirstPointMayDiffer("mad_over_time(g[1m])", Known.MEDIAN_OF_NAN);
  }

  @Test
  void aFractionMayDifferOnlyWithALimitInTheFirstBucket() {
    answers.put("d at 1.000", vector(sample(Map.of("a", "1", "le", "1"), "4")));
    answers.put(
        "d at 2.000", vector(sample(Map.of("le", "0.1"), "2"), sample(Map.of("le", "1"), "4")));
    assertOnlyTheFirstPointMayDiffer("histogram_fraction(0.7, 2, d)", Known.FIRST_BUCKET);
    assertThat(range("histogram_fraction(-Inf, 2, d)", matrix("1"), matrix("9")).agrees())
        .isFalse();
  }

  @Test
  void otherCustomBucketsExcuseOnlyTheStepsThatMeetThem() {
    String query = "histogram_count(sum by (a) (nc))";
    answers.put("nc at 1.000", vector(sample(A, histogram("1")), sample(B, histogram("2"))));
    answers.put(
        "sum by (a) (nc) at 1.000",
        warned(vector(sample(B, histogram("2"))), "incompatible custom buckets"));
    answers.put(query + " at 1.000", warned(vector(sample(B, "2")), "incompatible custom buckets"));
    assertOnlyTheFirstPointMayDiffer(query, Known.CUSTOM_BUCKETS);
  }

  @Test
  void aChangedInputReachesOnlyTheResultsThatDependOnIt() {
    answers.put("g[1m] at 1.000", matrix("NaN", "1"));
    Map.of(
            "sum by (a) (%s)", false,
            "topk by (a) (1, %s)", false,
            "h * on (a) %s", false,
            "label_join(%s, 'b', '', 'c')", false,
            "topk(1, %s)", true,
            "h and ignoring (a) %s", true,
            "h * scalar(%s)", true,
            "label_join(%s, 'a', '', 'c')", true)
        .forEach((outer, reachesOthers) ->
            assertThat(
                    agreeAtOnce(
                        outer.formatted("mad_over_time(g[1m])"),
                        vector(sample(B, "1")),
                        vector(sample(B, "9"))))
                .as(outer)
                .isEqualTo(reachesOthers));
  }

  @Test
  void aChoiceIsMadeInEachGroup() {
    Object first = sample(Map.of("a", "1", "i", "1"), "1");
    Object second = sample(Map.of("a", "1", "i", "2"), "1");
    Object other = sample(B, "1");
    answers.put("g at 1.000", vector(first, second, other));
    for (String choice : List.of("limitk by (a)", "topk by (a)", "bottomk without (i)")) {
      String query = choice + " (1, g)";
      assertThat(agreeAtOnce(query, vector(first, other), vector(second, other)))
          .as(query)
          .isTrue();
      assertThat(agreeAtOnce(query, vector(first, other), vector(first, second)))
          .as(query)
          .isFalse();
    }
  }

  @Test
  void onlyPrometheusMayHaveExtraNanBuckets() {
    ApiAnswer with = vector(sample(A, histogram("NaN")));
    ApiAnswer without = vector(sample(A, Map.of("count", "NaN")));
    for (String query : List.of("g", "limitk(1, g)")) {
      answers.put("g at 1.000", with);
      assertThat(agreeAtOnce(query, with, without)).as(query).isTrue();
      answers.put("g at 1.000", without);
      assertThat(agreeAtOnce(query, without, with)).as(query).isFalse();
    }
  }

  @Test
  void seriesThatBecomeEqualHaveTheValuesOfInstantQueries() {
    ApiAnswer refusal = error("vector cannot contain metrics with the same labelset");
    answers.put("-g at 1.000", vector(sample(A, "1")));
    assertThat(range("-g", refusal, matrix("1")).agrees()).isTrue();
    assertThat(range("-g", refusal, matrix("9")).agrees()).isFalse();
    answers.put("-g at 2.000", refusal);
    assertThat(range("-g", refusal, matrix("1")).agrees()).isFalse();
  }

  @Test
  void aRangeFunctionMayAnswerOnlyForTwoNamesWithoutACommonStep() {
    ApiAnswer refusal = error("vector cannot contain metrics with the same labelset");
    String query = "deriv({a=\"1\"}[1m])";
    answers.put(query + " at 1.000", vector(sample(A, "1")));
    answers.put("{a=\"1\"}[1m] at 1.000", vector(sample(Map.of("__name__", "old", "a", "1"), "1")));
    assertThat(range(query, refusal, matrix("1")).agrees()).isFalse();

    answers.put("{a=\"1\"}[1m] at 2.000", vector(sample(Map.of("__name__", "new", "a", "1"), "1")));
    assertThat(range(query, refusal, matrix("1")).agrees()).isTrue();
    assertThat(range(query, refusal, matrix("9")).agrees()).isFalse();

    answers.put(query + " at 2.000", refusal);
    assertThat(range(query, refusal, matrix("1")).agrees()).isFalse();
  }

  @Test
  void aComparisonMayFailOnlyIfItFailsWithBool() {
    ApiAnswer refusal = error("multiple matches for labels: many-to-one matching must be explicit");
    assertThat(range("g > on (a) h", matrix("1"), refusal).agrees()).isFalse();
    answers.put("g > bool on (a) h", refusal);
    assertThat(range("g > on (a) h", matrix("1"), refusal).agrees()).isTrue();
  }

  @Test
  void aTimestampWithAnOffsetIsThatOfTheEarlierTime() {
    String query = "timestamp(g @ 30 offset 10s)";
    answers.put("timestamp(g @ 20           )", matrix("15"));
    assertThat(range(query, matrix("25"), matrix("15")).agrees()).isTrue();
    assertThat(range(query, matrix("25"), matrix("16")).agrees()).isFalse();
  }

  @Test
  void aChoiceIsAmongTheOperandsSeries() {
    ApiAnswer theirs = vector(sample(A, "1"));
    answers.put("g at 1.000", vector(sample(A, "1"), sample(B, "+Inf")));
    assertThat(agreeAtOnce("limitk(1, g)", theirs, vector(sample(B, "+Inf")))).isTrue();
    assertThat(agreeAtOnce("limitk(1, g)", theirs, vector(sample(B, "7")))).isFalse();
    assertThat(agreeAtOnce("bottomk(1, g)", theirs, vector(sample(B, "1")))).isFalse();
    assertThat(agreeAtOnce("bottomk(1, g)", theirs, vector(sample(B, "+Inf")))).isFalse();
  }

  @Test
  void theOrderCountsWhereItWasAskedFor() {
    ApiAnswer rising = vector(sample(A, "1"), sample(B, "2"));
    ApiAnswer falling = vector(sample(B, "2"), sample(A, "1"));
    assertThat(agreeAtOnce("abs(g)", rising, falling)).isTrue();
    assertThat(agreeAtOnce("sort(g)", rising, falling)).isFalse();
    assertThat(agreeAtOnce("sort_by_label(g, \"a\")", rising, falling)).isFalse();
  }

  @Test
  void aSeriesWithoutTheSortedLabelExcusesOnlyItsOwnPlace() {
    Object one = sample(A, "1");
    Object two = sample(B, "2");
    Object none = sample(Map.of(), "3");
    answers.put("sort_by_label((g) unless on (a) vector(1), \"a\") at 1.000", vector(one, two));
    String query = "sort_by_label(g, \"a\")";
    assertThat(agreeAtOnce(query, vector(two, none, one), vector(none, one, two))).isTrue();
    assertThat(agreeAtOnce(query, vector(two, none, one), vector(none, two, one))).isFalse();
    assertThat(agreeAtOnce(query, vector(two, one), vector(one, two))).isFalse();
  }

  @Test
  void anErrorAnotherTypeOrALostWarningDisagrees() {
    assertThat(agreeAtOnce("rate(nh[1m])", vector(), error("a defect"))).isFalse();
    assertThat(agreeAtOnce("g", vector(), result("matrix", List.of()))).isFalse();
    assertThat(agreeAtOnce("rate(g[1m:])", warned(vector(), "mixed"), vector())).isFalse();
  }

  @Test
  void onlyASortExcusesOneMoreOmittedWarning() {
    String omitted = " more warning annotations omitted";
    ApiAnswer theirs = tenWarnings("w");
    assertThat(range("sort(a)", theirs, tenWarnings("w", 1 + omitted)).agrees()).isTrue();
    assertThat(range("sort(a)", theirs, tenWarnings("w", 2 + omitted)).agrees()).isFalse();
    assertThat(range("sort(a)", theirs, tenWarnings("other", 1 + omitted)).agrees()).isFalse();
    assertThat(range("abs(a)", theirs, tenWarnings("w", 1 + omitted)).agrees()).isFalse();
    answers.put("vector(1)", matrix("1")); // a single step is sorted without a warning
    assertThat(range("sort(a)", theirs, tenWarnings("w", 1 + omitted)).agrees()).isFalse();
  }

  private static ApiAnswer tenWarnings(String text, String... more) {
    Stream<String> ten = IntStream.rangeClosed(1, 10).mapToObj(text::repeat);
    return warned(matrix("1"), Stream.concat(ten, Stream.of(more)).toArray(String[]::new));
  }

  private void assertOnlyTheFirstPointMayDiffer(String query, Known change) {
    assertThat(range(query, matrix("1", "2"), matrix("9", "2")))
        .isEqualTo(new Agreement(true, Set.of(change)));
    assertThat(range(query, matrix("1", "2"), matrix("9", "2.001")).agrees()).isFalse();
    assertThat(range(query, matrix("1", "2"), matrix("1")).agrees()).isFalse();
    ApiAnswer both = vector(sample(A, "1"), sample(B, "2"));
    assertThat(agreeAtOnce(query, both, vector(sample(A, "9"), sample(B, "2")))).isTrue();
    assertThat(agreeAtOnce(query, both, vector(sample(A, "1"), sample(B, "-999")))).isFalse();
    assertThat(agreeAtOnce(query, both, vector())).isFalse();
  }

  private Agreement range(String query, ApiAnswer theirs, ApiAnswer ours) {
    return Agreement.of(
        prometheus, Map.of("query", query, "start", "1", "end", "2", "step", "1"), theirs, ours);
  }

  private boolean agreeAtOnce(String query, ApiAnswer theirs, ApiAnswer ours) {
    return Agreement.of(prometheus, Map.of("query", query, "time", "1.000"), theirs, ours).agrees();
  }

  private static Object histogram(String count) {
    return Map.of("count", count, "buckets", List.of(List.of(0, "1", "2", count)));
  }

  private static Object sample(Map<String, String> labels, Object value) {
    return Map.of(
        "metric", labels, value instanceof String ? "value" : "histogram", List.of(1, value));
  }

  private static ApiAnswer vector(Object... samples) {
    return result("vector", List.of(samples));
  }

  /** One series, with a point each second from 1 on. */
  private static ApiAnswer matrix(Object... values) {
    List<?> points =
        IntStream.range(0, values.length).mapToObj(i -> List.of(i + 1, values[i])).toList();
    return result(
        "matrix",
        List.of(
            Map.of("metric", A, values[0] instanceof String ? "values" : "histograms", points)));
  }

  private static ApiAnswer result(String type, List<?> series) {
    return new ApiAnswer(200, Map.of("data", Map.of("resultType", type, "result", series)));
  }

  private static ApiAnswer warned(ApiAnswer answer, String... warnings) {
    Map<String, Object> body = new HashMap<>(answer.body());
    body.put("warnings", List.of(warnings));
    return new ApiAnswer(answer.status(), body);
  }

  private static ApiAnswer error(String message) {
    return new ApiAnswer(422, Map.of("errorType", "execution", "error", message));
  }
}
