package io.rafttsdb.promql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Temporality;
import io.rafttsdb.testing.SeededTest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** A subquery says of deltas what it says of the same events as cumulative counters. */
class DeltasAsCountersTest {

  private static final long START_MS = 20 * 60_000;
  private static final long END_MS = 30 * 60_000;
  private static final long STEP_MS = 2 * 60_000;

  /** These never fall as counters, since m grows faster than n. */
  private static final List<String> RISING =
      List.of(
          "m + n",
          "m - n",
          "-n + m",
          "-(n - m)",
          "m + n + m - n",
          "m + (n + m) / 2",
          "2 * (m - n) + 7",
          "1e6 - (n - m)",
          "(m or n) + n",
          "(m + n) and n",
          "sum(m) - sum(n)",
          "sum by (job) (m - n)",
          "sum(m + n) + sum(m - n)",
          "m - on (i) n",
          "m + ignoring (i) group_left sum by (job) (n)",
          "sum(n) + on () group_right m",
          "label_replace(m - n, 'x', '$1', 'i', '(.*)')",
          "last_over_time(m[3m]) - n offset 1m");

  private final PromQl engine = new PromQl(QueryLimits.DEFAULT);

  /** Deltas cover the whole range, so nothing is extrapolated. */
  @SeededTest(3)
  void deltasGiveTheDifferenceBetweenTheEndsOfTheRange(long seed) {
    MemorySource deltas = source(seed, Set.of("m", "n"));
    MemorySource counters = source(seed, Set.of());
    for (List<String> operands :
        List.of(RISING, List.of("n - m", "5 - m", "m - 5", "avg(m)", "avg by (job) (m - n)"))) {
      for (String operand : operands) {
        String ends = "(%1$s) - last_over_time((%1$s)[15s:15s] offset 10m)".formatted(operand);
        assertAgree("increase((" + operand + ")[10m:15s])", deltas, ends, counters);
      }
    }
  }

  @SeededTest(3)
  void deltasBesideCountersGiveWhatCountersGive(long seed) {
    MemorySource counters = source(seed, Set.of());
    for (String withDeltas : List.of("m", "n")) {
      MemorySource mixed = source(seed, Set.of(withDeltas));
      for (String function :
          List.of("rate", "increase", "irate", "delta", "idelta", "deriv", "changes", "resets")) {
        for (String operand : RISING) {
          String query = function + "((" + operand + ")[10m:30s])";
          assertAgree(query, mixed, query, counters);
        }
      }
    }
  }

  @SeededTest(3)
  void theLastStepIsThatOfCounters(long seed) {
    MemorySource deltas = source(seed, Set.of("m", "n"));
    MemorySource counters = source(seed, Set.of());
    for (String function : List.of("irate", "idelta")) {
      for (String operand : List.of("m or n", "m + n", "avg(m)")) {
        String query = function + "((" + operand + ")[10m:30s])";
        assertAgree(query, deltas, query, counters);
      }
    }
  }

  /** Each series is sent once a minute, and n a little after m. */
  private static MemorySource source(long seed, Set<String> withDeltas) {
    SplittableRandom random = new SplittableRandom(seed);
    MemorySource source = new MemorySource();
    for (int i = 0; i < 3; i++) {
      long phaseMs = 30_000L * i + 1 + random.nextInt(10_000);
      for (String name : List.of("m", "n")) {
        boolean isM = name.equals("m");
        boolean isDelta = withDeltas.contains(name);
        Labels labels = Labels.of("__name__", name, "i", "" + i, "job", "j" + i / 2);
        double total = isM ? 100_000 : 10_000;
        for (long timeMs = phaseMs + (isM ? 0 : 16_000); timeMs < END_MS; timeMs += 60_000) {
          double delta = random.nextInt(1, 10) + (isM ? 100 : 0);
          total += delta;
          source.add(
              isDelta ? labels.with(Temporality.LABEL, Temporality.DELTA) : labels,
              timeMs,
              Double.doubleToRawLongBits(isDelta ? delta : total));
        }
      }
    }
    return source;
  }

  private void assertAgree(String query, MemorySource source, String plain, MemorySource counters) {
    Map<String, Double> expected = points(plain, counters);
    Map<String, Double> actual = points(query, source);
    assertThat(actual.keySet()).as(query).isNotEmpty().isEqualTo(expected.keySet());
    expected.forEach((point, value) ->
        assertThat(actual.get(point)).as("%s: %s", query, point).isCloseTo(value, within(1e-6)));
  }

  private Map<String, Double> points(String query, MemorySource source) {
    QueryResult result = engine.range(engine.parse(query), START_MS, END_MS, STEP_MS, source);
    assertThat(result.warnings()).as(query).isEmpty();
    Map<String, Double> points = new TreeMap<>();
    for (Value.Points each : ((Value.Matrix) result.value()).series()) {
      for (int i = 0; i < each.count(); i++) {
        points.put(each.labels() + " at " + each.timeMs(i), each.value(i));
      }
    }
    return points;
  }
}
