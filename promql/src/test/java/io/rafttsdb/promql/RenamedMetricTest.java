package io.rafttsdb.promql;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.ValueType;
import io.rafttsdb.promql.function.Function;
import io.rafttsdb.promql.function.Functions;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Samples;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A range query over a metric that has changed its name answers what its steps do. */
class RenamedMetricTest {

  static final long END_MS = 3_600_000;

  static final MemorySource UNRELATED = unrelated();

  private static final long STEP_MS = 300_000;
  private static final String BOTH = "{__name__=~\"drops|drops_total\"}";

  /** An operand for each way in which series reach a subquery with their names. */
  private static final List<String> OPERANDS =
      List.of(
          "%s",
          "%s smoothed",
          "%s > 0",
          "%s and on () other",
          "%s unless nothing" + " > 0 and on () other".repeat(70),
          "last_over_time(%s[1m])",
          "last_over_time(%s[1m:20s])",
          "limit_ratio(0.9, %s)",
          "sort(%s)",
          "sort_desc(%s @ 600)",
          "label_join(%s, \"A\", \"\", \"le\", \"A\")",
          "label_join(rate(drops[1m]), \"A\", \"\", \"le\", \"A\")",
          "label_join(-drops, \"A\", \"\", \"le\", \"A\")",
          "label_join(-%s, \"A\", \"\", \"le\", \"A\")",
          "label_join(rate(%s[1m]), \"A\", \"\", \"le\", \"A\")",
          "drops or drops_total",
          "(drops @ 600 or other @ 600) > 3",
          "last_over_time((drops or drops_total)[4m:4m])",
          "%s > on () group_left other",
          "topk(1000, %s)",
          "sum by (__name__, A, B, le) (%s)",
          "info(%s)");

  private static final List<String> OTHERS =
      List.of(
          "-%s",
          "%s * 2",
          "%s > bool 2",
          "%s / %s",
          "%s * on (A) group_left other",
          "other * on (A) group_right %s",
          "rate(%s[2m]) or other",
          "rate(%s[2m] anchored)",
          "rate(%s[2m] smoothed)",
          "stdvar(rate(%s[2m]))",
          "limitk(2, rate(%s[2m]))",
          "max_over_time((%s > 0)[4m:10s])",
          "max(sum_over_time(rate(%s[1m])[1h:1m]))",
          "max(max_over_time((rate(%s[1m]) * on () group_left (__name__) 2)[1h:1m]))",
          "label_replace(rate(%s[2m]), \"C\", \"$1\", \"le\", \"(.*)\")",
          "histogram_quantile(0.9, rate(%s[2m]))");

  /** Each way to treat names. */
  static Stream<Set<Feature>> features() {
    return Stream.of(
        EnumSet.complementOf(
            EnumSet.of(Feature.DELAYED_NAME_REMOVAL, Feature.TYPE_AND_UNIT_LABELS)),
        EnumSet.complementOf(EnumSet.of(Feature.DELAYED_NAME_REMOVAL)),
        EnumSet.complementOf(EnumSet.of(Feature.TYPE_AND_UNIT_LABELS)));
  }

  /** No step sees both names. Without them, some of the series sort differently. */
  static MemorySource source() {
    MemorySource source = new MemorySource();
    List<Labels> all =
        List.of(
            Labels.of("A", "1"),
            Labels.of("A", "1", "B", "2"),
            Labels.of("A", "1", "le", "1"),
            Labels.of("A", "1", "le", "+Inf"),
            Labels.of("le", "2"));
    for (long timeMs = 0; timeMs <= END_MS; timeMs += 5000) {
      source.add(Labels.of("A", "1", "__name__", "other"), timeMs, Double.doubleToRawLongBits(3));
      for (int i = 0; i < all.size() && (timeMs < 1_200_000 || timeMs > 2_100_000); i++) {
        source.add(
            all.get(i).with("__name__", timeMs < 1_200_000 ? "drops" : "drops_total"),
            timeMs,
            Double.doubleToRawLongBits((i + 1) * Math.sqrt((double) timeMs)));
      }
    }
    return source;
  }

  /** Every function of one vector or range, and the operators. */
  static List<String> queries() {
    List<String> queries = new ArrayList<>(OTHERS);
    OPERANDS.forEach(operand -> queries.add("sum_over_time((" + operand + ")[4m:1m])"));
    for (String name : Functions.names().stream().sorted().toList()) {
      List<ValueType> types = Functions.of(name).signature().arguments();
      if (Functions.of(name) instanceof Function.OverRange) {
        queries.add(call(name, types, "%s[2m]"));
        queries.add(call(name, types, "%s[2m:10s]"));
      } else if (types.stream().filter(ValueType.INSTANT_VECTOR::equals).count() == 1
          && !types.contains(ValueType.STRING)
          && !name.equals("scalar")) {
        queries.add(call(name, types, "%s"));
      }
    }
    return queries.stream().map(query -> query.replace("%s", BOTH)).toList();
  }

  private static String call(String name, List<ValueType> types, String operand) {
    return types.stream()
        .map(type -> type == ValueType.SCALAR ? "0.5" : operand)
        .collect(Collectors.joining(", ", name + "(", ")"));
  }

  @ParameterizedTest
  @MethodSource("features")
  void everyFunctionAndOperatorAnswers(Set<Feature> features) {
    PromQl engine = new PromQl(QueryLimits.DEFAULT, features);
    MemorySource source = source();
    for (String query : queries()) {
      Expr expr = engine.parse(query);
      List<String> ofSteps = new ArrayList<>();
      for (long timeMs = 0; timeMs <= END_MS; timeMs += STEP_MS) {
        Value.Vector vector = (Value.Vector) engine.instant(expr, timeMs, source).value();
        for (Value.Element each : vector.elements()) {
          ofSteps.add(point(each.labels(), timeMs, each.value()));
        }
      }
      List<String> ofRange = new ArrayList<>();
      Value.Matrix matrix = (Value.Matrix) engine.range(expr, 0, END_MS, STEP_MS, source).value();
      for (Value.Points each : matrix.series()) {
        for (int i = 0; i < each.count(); i++) {
          ofRange.add(point(each.labels(), each.timeMs(i), each.value(i)));
        }
      }
      assertThat(ofRange).as(query).containsExactlyInAnyOrderElementsOf(ofSteps);
      assertThat(matrix.series()).extracting(Value.Points::labels).doesNotHaveDuplicates();
    }
  }

  /** Rounded, since an instant query adds up its series in another order. */
  private static String point(Labels labels, long timeMs, double value) {
    return labels + " " + timeMs + " " + (float) value;
  }

  /** Two metrics that share no labels, so that nothing has to be merged. */
  private static MemorySource unrelated() {
    MemorySource source = new MemorySource();
    for (long timeMs = 0; timeMs <= END_MS; timeMs += 10_000) {
      source.add(Labels.of("__name__", "other"), timeMs, 0);
      for (int i = 0; i < 100; i++) {
        Labels labels = Labels.of("__name__", i % 2 == 0 ? "drops" : "drops_total", "le", "" + i);
        source.add(labels, timeMs, Double.doubleToRawLongBits(i + 4));
      }
    }
    return source;
  }

  /** The subqueries have fewer steps than the query, so that holding their results would show. */
  static Stream<String> ranges() {
    return Stream.concat(Stream.of("%s[5m]"), OPERANDS.stream().map(o -> "(" + o + ")[10m:5m]"))
        .map(range -> range.replace("%s", BOTH));
  }

  @ParameterizedTest
  @MethodSource("ranges")
  void droppingNamesHoldsNoValues(String range) {
    assertDroppingNamesHoldsNoValues(range, _ -> UNRELATED);
  }

  /** Compares with a function that keeps the names, as a range query and as an instant query. */
  static void assertDroppingNamesHoldsNoValues(String range, Sources sources) {
    String dropping = "stddev(max_over_time(" + range + "))";
    String keeping = "stddev(last_over_time(" + range + "))";
    for (long startMs : new long[] {0, END_MS}) {
      assertThat(peakSamples(dropping, startMs, sources))
          .as("from %d", startMs)
          .isLessThanOrEqualTo(peakSamples(keeping, startMs, sources));
    }
  }

  interface Sources {
    SeriesSource of(String query);
  }

  private static long peakSamples(String query, long startMs, Sources sources) {
    PromQl engine = new PromQl(QueryLimits.DEFAULT, features().findFirst().orElseThrow());
    Expr expr = engine.parse(query);
    return engine.range(expr, startMs, END_MS, 60_000, sources.of(query)).stats().peakSamples();
  }

  @ParameterizedTest
  @ValueSource(strings = {"[1m]", "[1m:1m]"})
  void aSumDoesNotHoldAllItsRates(String range) {
    int count = 500;
    MemorySource source = new MemorySource();
    for (int i = 0; i < count; i++) {
      for (long timeMs = 0; timeMs <= END_MS; timeMs += 60_000) {
        String name = timeMs < END_MS / 2 ? "drops" : "drops_total";
        source.add(Labels.of("__name__", name, "i", "" + i), timeMs, 0);
      }
      source.add(Labels.of("__name__", "drops", "i", "" + i), END_MS / 2 - 1, Samples.STALE);
    }
    PromQl engine = new PromQl(QueryLimits.DEFAULT);
    Expr expr = engine.parse("sum(count_over_time(" + BOTH + range + "))");

    var result = engine.range(expr, 0, END_MS, 60_000, source);

    Value.Points sums = ((Value.Matrix) result.value()).series().getFirst();
    assertThat(sums.count()).isEqualTo(61);
    assertThat(sums.value(60)).isEqualTo(count);
    assertThat(result.stats().peakSamples()).isLessThan(count);
  }
}
