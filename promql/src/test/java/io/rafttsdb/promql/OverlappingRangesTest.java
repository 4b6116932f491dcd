package io.rafttsdb.promql;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.testing.SeededTest;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Steps whose long ranges overlap share their work, and still have the bits of instant queries. */
class OverlappingRangesTest {

  private static final int SAMPLES = 3_000;
  private static final double[] ODD = {
    Double.NaN, Double.POSITIVE_INFINITY, -0.0, 1.7e308, -1.7e308, 0x1p53, 1e-320
  };

  static final List<String> CALLS =
      List.of(
          "increase(%s)",
          "rate(%s anchored)",
          "increase(%s smoothed)",
          "resets(%s)",
          "changes(%s)",
          "sum_over_time(%s)",
          "avg_over_time(%s)",
          "min_over_time(%s)",
          "max_over_time(%s)",
          "ts_of_min_over_time(%s)",
          "ts_of_max_over_time(%s)",
          "stddev_over_time(%s)",
          "quantile_over_time(time() % 7 / 6, %s)");

  private final PromQl engine = new PromQl(QueryLimits.DEFAULT, EnumSet.allOf(Feature.class));

  @SeededTest(value = 24, quick = 8)
  void eachStepHasTheBitsOfAnInstantQuery(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    SeriesSource source = source(seed, random);
    for (String call : CALLS) {
      String query = call.replace("%s", "m[" + random.nextInt(550, 900) + "s]");
      Expr expr = engine.parse(query);
      long stepMs = random.nextLong(15_000, 35_000);
      long endMs = 2_000L * SAMPLES;
      Map<Long, Double> expected = new TreeMap<>();
      for (long timeMs = 0; timeMs <= endMs; timeMs += stepMs) {
        for (Value.Element each :
            ((Value.Vector) engine.instant(expr, timeMs, source).value()).elements()) {
          expected.put(timeMs, each.value());
        }
      }
      Value.Points points =
          ((Value.Matrix) engine.range(expr, 0, endMs, stepMs, source).value()).series().getFirst();
      Map<Long, Double> actual = new TreeMap<>();
      for (int i = 0; i < points.count(); i++) {
        actual.put(points.timeMs(i), points.value(i));
      }
      assertThat(actual).as("%s in steps of %d ms", query, stepMs).isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"changes", "max_over_time", "ts_of_min_over_time", "avg_over_time"})
  void aRangeIsNotScannedAtEveryStep(String function) {
    long[] timesMs = LongStream.range(0, 86_400).map(minute -> minute * 60_000).toArray();
    long monthMs = Duration.ofDays(30).toMillis();
    CountingBudget request = new CountingBudget();
    var _ =
        engine.range(
            engine.parse(function + "(m[30d])"),
            monthMs,
            2 * monthMs,
            monthMs / 500,
            only(timesMs, new long[timesMs.length]),
            QueryLimits.DEFAULT,
            request);
    assertThat(request.checks).isLessThan(20);
  }

  /** A sample a second, with a gap that may be longer than the range. */
  static SeriesSource source(long seed, SplittableRandom random) {
    long[] timesMs = new long[SAMPLES];
    long[] bits = new long[SAMPLES];
    long gapMs = random.nextLong(1_800_000);
    double value = 0;
    for (int i = 0; i < SAMPLES; i++) {
      value =
          switch (Math.floorMod(seed, 4)) {
            case 0 -> random.nextInt(2) * (random.nextBoolean() ? 1.0 : -1.0);
            case 1 -> (random.nextInt(200) == 0 ? 0 : value) + random.nextDouble();
            case 2 -> Math.scalb(random.nextGaussian(), random.nextInt(-60, 60));
            default -> (double) random.nextLong(1L << 45);
          };
      boolean isOdd = seed % 8 >= 4 && random.nextInt(400) == 0;
      timesMs[i] = 1_000L * i + (i < SAMPLES / 2 ? 0 : gapMs);
      bits[i] = Double.doubleToRawLongBits(isOdd ? ODD[random.nextInt(ODD.length)] : value);
    }
    return only(timesMs, bits);
  }

  private static SeriesSource only(long[] timesMs, long[] bits) {
    return _ -> List.of(List.of(MemorySource.view(Labels.of("__name__", "m"), timesMs, bits)));
  }
}
