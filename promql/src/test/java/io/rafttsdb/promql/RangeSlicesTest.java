package io.rafttsdb.promql;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.value.Annotations;
import io.rafttsdb.promql.value.Annotations.Annotation;
import io.rafttsdb.promql.value.JoinedRanges;
import io.rafttsdb.promql.value.QueryException;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.promql.value.Value.Matrix;
import io.rafttsdb.promql.value.Value.Points;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.testing.SeededTest;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Slices of a divisible range, joined, are the answer to all of it. */
class RangeSlicesTest {

  private static final int QUERIES = 200;
  private static final int STEPS = 12;
  private static final long START_MS = 300_000;

  private final PromQl engine =
      new PromQl(
          QueryLimits.DEFAULT,
          EnumSet.complementOf(
              EnumSet.of(Feature.DELAYED_NAME_REMOVAL, Feature.TYPE_AND_UNIT_LABELS)));

  @SeededTest(28)
  void joinedSlicesEqualTheWholeRange(long seed) {
    MemorySource source = RandomData.source(seed);
    RandomQueries queries = new RandomQueries(seed);
    int divided = 0;
    for (int i = 0; i < QUERIES; i++) {
      String query = queries.query(1 + i % 4);
      long stepMs = new long[] {15_000, 60_000, 150_000}[i % 3];
      Expr expr = engine.parse(query);
      if (engine.isDivisible(expr, stepMs, QueryLimits.DEFAULT)) {
        long laterMs = START_MS + (1 + i % (STEPS - 2)) * stepMs;
        divided += isWhole(query, expr, stepMs, laterMs, source) ? 1 : 0;
      }
    }
    assertThat(divided).as("queries compared").isGreaterThan(QUERIES / 2);
  }

  /** False where a slice fails, or has what can't be joined. */
  private boolean isWhole(String query, Expr expr, long stepMs, long laterMs, MemorySource source) {
    long endMs = START_MS + (STEPS - 1) * stepMs;
    QueryResult earlier = result(expr, START_MS, laterMs, stepMs, source);
    QueryResult later = result(expr, laterMs, endMs, stepMs, source);
    if (earlier == null || later == null || hasHistograms(earlier) || hasHistograms(later)) {
      return false;
    }
    List<Annotation> warnings =
        Annotations.join(earlier.warnings(), START_MS, later.warnings(), laterMs);
    List<Annotation> infos = Annotations.join(earlier.infos(), START_MS, later.infos(), laterMs);
    if (warnings == null || infos == null) {
      return false;
    }
    QueryResult whole = engine.range(expr, START_MS, endMs, stepMs, source);
    Matrix joined =
        JoinedRanges.join((Matrix) earlier.value(), START_MS, (Matrix) later.value(), laterMs);
    assertThat(text(joined)).as(query).isEqualTo(text((Matrix) whole.value()));
    assertThat(warnings).as(query).isEqualTo(whole.warnings());
    assertThat(infos).as(query).isEqualTo(whole.infos());
    return true;
  }

  /** Their last bits tell in which order numbers were added up, of series that come and go. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "stdvar(m * on (g) group_left o)",
        "stdvar(o * on (g) group_right m)",
        "stdvar(m or on (a) o)",
        "stdvar(-{__name__=~\"m|o\"})",
        "stdvar(abs({__name__=~\"m|o\"}))",
        "stdvar({__name__=~\"m|o\"} * 3)",
        "stdvar(avg_over_time({__name__=~\"m|o\"}[2m]))",
        "stdvar(m > bool on (g) group_left o * 0.3)",
        "stdvar(max_over_time(avg_over_time({__name__=~\"m|o\"}[5m])[5m:5m]))",
      })
  void seriesComeInTheSameOrderInAnySlice(String query) {
    Expr expr = engine.parse(query);
    assertThat(engine.isDivisible(expr, 60_000, QueryLimits.DEFAULT)).isTrue();
    long endMs = START_MS + (STEPS - 1) * 60_000;
    int whole = 0;
    for (int seed = 0; seed < 50; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      MemorySource source = new MemorySource();
      for (int n = 0; n < 16; n++) {
        String g = "g" + random.nextInt(4);
        for (long timeMs = START_MS; timeMs <= endMs; timeMs += 60_000) {
          long value = Double.doubleToRawLongBits(random.nextDouble());
          boolean isThere = random.nextInt(4) == 0;
          source.add(
              Labels.of("__name__", "m", "a", "n" + n, "g", g),
              timeMs,
              isThere ? value : Samples.STALE);
          if (n < 4) {
            source.add(Labels.of("__name__", "o", "a", "a" + n, "g", "g" + n), timeMs, value);
          }
        }
      }
      whole += isWhole(query, expr, 60_000, endMs - 60_000, source) ? 1 : 0;
    }
    assertThat(whole).isEqualTo(50);
  }

  /** Buckets fall at each step, and a remark tells in how many of them; here up to 1,200. */
  @ParameterizedTest
  @ValueSource(ints = {12, 1_200})
  void annotationsThatCountStepsAreJoined(int steps) {
    MemorySource source = new MemorySource();
    for (int i = 0; i < steps; i++) {
      long timeMs = START_MS + i * 60_000L;
      Labels first = Labels.of("__name__", "d_bucket", "le", "1");
      Labels last = Labels.of("__name__", "d_bucket", "le", "+Inf");
      source.add(first, timeMs, Double.doubleToRawLongBits(i + 2));
      source.add(last, timeMs, Double.doubleToRawLongBits(1));
    }
    Expr expr = engine.parse("histogram_quantile(0.9, d_bucket)");
    long endMs = START_MS + (steps - 1) * 60_000L;
    long startMs = START_MS + 120_000;
    long laterMs = endMs - 180_000;
    QueryResult earlier = engine.range(expr, START_MS, endMs - 60_000, 60_000, source);
    QueryResult later = engine.range(expr, laterMs, endMs, 60_000, source);
    QueryResult whole = engine.range(expr, startMs, endMs, 60_000, source);
    assertThat(whole.infos()).hasSize(1);
    assertThat(whole.infos().getFirst().message()).contains("over " + (steps - 2) + " samples");
    assertThat(Annotations.join(earlier.infos(), startMs, later.infos(), laterMs))
        .isEqualTo(steps < Annotations.KEPT_MAX ? whole.infos() : null);
  }

  private @Nullable QueryResult result(
      Expr expr, long startMs, long endMs, long stepMs, MemorySource source) {
    try {
      return engine.range(expr, startMs, endMs, stepMs, source);
    } catch (QueryException e) {
      return null;
    }
  }

  private static boolean hasHistograms(QueryResult result) {
    return ((Matrix) result.value()).series().stream().anyMatch(Points::hasHistograms);
  }

  private static String text(Matrix matrix) {
    StringJoiner text = new StringJoiner("\n");
    for (Points points : matrix.series()) {
      text.add(points.labels().toString());
      for (int i = 0; i < points.count(); i++) {
        text.add(points.timeMs(i) + " " + Double.doubleToLongBits(points.value(i)));
      }
    }
    return text.toString();
  }

  @SeededTest(28)
  void newerSamplesDoNotAffectEarlierSteps(long seed) {
    long endMs = START_MS + 25 * 60_000;
    long changedMs = START_MS + 13 * 60_000 + 1;
    MemorySource all = RandomData.source(seed);
    MemorySource old = new MemorySource();
    RandomData.fillWithDeltas(
        seed,
        new RandomData.Sink() {
          @Override
          public void add(Labels labels, long timeMs, long valueBits) {
            if (timeMs < changedMs) {
              old.add(labels, timeMs, valueBits);
            }
          }

          @Override
          public void add(Labels labels, long timeMs, NativeHistogram histogram) {
            if (timeMs < changedMs) {
              old.add(labels, timeMs, histogram);
            }
          }
        });
    RandomQueries queries = new RandomQueries(seed);
    for (int i = 0; i < QUERIES; i++) {
      String query = queries.query(1 + i % 4);
      Expr expr = engine.parse(query);
      long stepMs = 60_000;
      long lastMs = endMs;
      while (lastMs >= START_MS
          && engine.newestSampleMs(expr, lastMs, stepMs, QueryLimits.DEFAULT) >= changedMs) {
        lastMs -= stepMs;
      }
      if (lastMs > START_MS && engine.isDivisible(expr, stepMs, QueryLimits.DEFAULT)) {
        QueryResult before = result(expr, START_MS, lastMs, stepMs, old);
        QueryResult after = result(expr, START_MS, lastMs, stepMs, all);
        assertThat(after == null).as(query).isEqualTo(before == null);
        if (before != null && after != null) {
          assertThat(text((Matrix) after.value()))
              .as(query)
              .isEqualTo(text((Matrix) before.value()));
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "up",
        "sum by (job) (rate(requests_total[5m]))",
        "sum(rate(a[5m])) / sum(rate(b[5m]))",
        "histogram_quantile(0.9, sum by (le) (rate(d_bucket[5m])))",
        "topk(5, avg_over_time(load[1h]))",
        "label_replace(up, \"a\", \"$1\", \"b\", \"(.*)\")",
        "max_over_time(sum(up)[5m:15s])",
        "up - up offset 1d",
        "up or vector(0)",
        "sum(rate({job=\"a\"}[5m]))",
        "sum by (team) (rate(cpu_total[5m]) * on (pod) group_left (team) pod_labels)",
        "max(histogram_quantile(0.9, sum by (le, job) (rate(d_bucket[5m]))))",
      })
  void typicalDashboardQueriesAreDivisible(String query) {
    assertThat(engine.isDivisible(engine.parse(query), 60_000, QueryLimits.DEFAULT)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "up @ start()",
        "sum(up offset (range() / 2))",
        "sum(label_join(up, \"a\", \"\", \"b\"))",
        "max_over_time(up[30s:15s])",
        "max_over_time(up[1m:100s])",
        "max_over_time(up[5m:500ms])",
        "topk(scalar(up), up)",
      })
  void queriesThatDependOnOtherStepsAreNotDivisible(String query) {
    assertThat(engine.isDivisible(engine.parse(query), 60_000, QueryLimits.DEFAULT)).isFalse();
  }

  @Test
  void aSubqueryShorterThanTheDefaultStepIsNotDivisible() {
    Expr expr = engine.parse("max_over_time(up[2m:])");
    QueryLimits coarse = QueryLimits.DEFAULT.withSubqueryStep(Duration.ofMinutes(5));
    assertThat(engine.isDivisible(expr, 60_000, QueryLimits.DEFAULT)).isTrue();
    assertThat(engine.isDivisible(expr, 60_000, coarse)).isFalse();
  }

  @Test
  void queriesAreNotDivisibleWithTypeAndUnitLabels() {
    PromQl other = new PromQl(QueryLimits.DEFAULT, Set.of(Feature.TYPE_AND_UNIT_LABELS));
    assertThat(other.isDivisible(other.parse("up"), 60_000, QueryLimits.DEFAULT)).isFalse();
  }
}
