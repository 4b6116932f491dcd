package io.rafttsdb.promql;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.Histogram.Bucket;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.promql.value.Value.Points;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.testing.SeededTest;
import java.util.EnumSet;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A range query answers at each of its steps what an instant query answers at that time. */
class RangeEqualsInstantsTest {

  private static final int QUERIES = 60;
  private static final double TOLERANCE = 1e-9;

  private final PromQl engine =
      new PromQl(
          QueryLimits.DEFAULT, EnumSet.complementOf(EnumSet.of(Feature.DELAYED_NAME_REMOVAL)));

  private static final Pattern SUBQUERY = Pattern.compile("\\[[^\\]]*:");

  @SeededTest(28)
  void everyStep(long seed) {
    MemorySource source = RandomData.source(seed);
    RandomQueries queries = new RandomQueries(seed);
    for (int i = 0; i < QUERIES; i++) {
      String query = queries.vector(1 + i % 4);
      long startMs = 300_000 + i * 7_000L;
      long stepMs = new long[] {15_000, 60_000, 333_000, 700_000}[i % 4];
      check(query, startMs, stepMs, 9, source);
    }
  }

  /** Random queries seldom add a total to deltas, whose change needs the step before. */
  @SeededTest(2)
  void sumsWithDeltasInSubqueries(long seed) {
    MemorySource source = RandomData.source(2 * seed + 1);
    for (String function : new String[] {"rate", "irate", "idelta", "changes"}) {
      for (String operand :
          new String[] {
            "c_total - ignoring (a) group_left sum without (a) (c_total)",
            "nh + on () group_left sum(nh)",
            "sum(c_total + g) - (sum(g{a='3'}) or vector(1))",
            "avg by (b) (g + 1)"
          }) {
        String query = function + "((" + operand + ")[100s:45s])";
        Value all = engine.range(engine.parse(query), 300_000, 2_827_000, 133_000, source).value();
        assertThat(((Value.Matrix) all).series()).as(query).isNotEmpty();
        check(query, 300_000, 133_000, 20, source);
      }
    }
  }

  private void check(String query, long startMs, long stepMs, int steps, MemorySource source) {
    Expr expr = engine.parse(query);
    long endMs = startMs + (steps - 1) * stepMs;
    Map<Long, Map<Labels, Point>> range = new TreeMap<>();
    @Nullable EvaluationError rangeError = null;
    try {
      Value.Matrix matrix =
          (Value.Matrix) engine.range(expr, startMs, endMs, stepMs, source).value();
      for (Points points : matrix.series()) {
        for (int p = 0; p < points.count(); p++) {
          range
              .computeIfAbsent(points.timeMs(p), _ -> new TreeMap<>())
              .put(points.labels(), new Point(points.value(p), points.histogram(p)));
        }
      }
    } catch (EvaluationError e) {
      rangeError = e;
    }
    boolean instantFailed = false;
    for (long timeMs = startMs; timeMs <= endMs; timeMs += stepMs) {
      Map<Labels, Point> instant;
      try {
        instant = instant(expr, timeMs, source);
      } catch (EvaluationError e) {
        instantFailed = true;
        assertThat(rangeError).as("%s at %s: %s", query, timeMs, e.getMessage()).isNotNull();
        continue;
      }
      if (rangeError == null) {
        String place = query + " at " + timeMs + " of " + startMs + ".." + endMs + "/" + stepMs;
        same(place, range.getOrDefault(timeMs, Map.of()), instant);
      }
    }
    // As in Prometheus, a subquery is evaluated also where no instant looks.
    if (rangeError != null && !SUBQUERY.matcher(query).find()) {
      assertThat(instantFailed).as("%s: only the range fails: %s", query, rangeError).isTrue();
    }
  }

  private Map<Labels, Point> instant(Expr expr, long timeMs, MemorySource source) {
    Map<Labels, Point> instant = new TreeMap<>();
    Value.Vector vector = (Value.Vector) engine.instant(expr, timeMs, source).value();
    for (Value.Element element : vector.elements()) {
      assertThat(instant.put(element.labels(), new Point(element.value(), element.histogram())))
          .isNull();
    }
    return instant;
  }

  private static void same(String place, Map<Labels, Point> range, Map<Labels, Point> instant) {
    assertThat(range.keySet()).as(place).isEqualTo(instant.keySet());
    instant.forEach((labels, value) -> {
      Point found = range.getOrDefault(labels, new Point(Double.NaN, null));
      assertThat(found.isNear(value)).as("%s %s: %s, not %s", place, labels, found, value).isTrue();
    });
  }

  /** A float, or a histogram where there is one. */
  private record Point(double value, @Nullable Histogram histogram) {

    boolean isNear(Point other) {
      Histogram mine = histogram;
      Histogram others = other.histogram;
      if (mine == null || others == null) {
        return mine == null && others == null && isNear(value, other.value);
      }
      return isNear(mine.count(), others.count())
          && isNear(mine.sum(), others.sum())
          && mine.buckets().size() == others.buckets().size()
          && IntStream.range(0, mine.buckets().size())
              .allMatch(i -> isNear(mine.buckets().get(i), others.buckets().get(i)));
    }

    private static boolean isNear(Bucket a, Bucket b) {
      return a.lower() == b.lower() && a.upper() == b.upper() && isNear(a.count(), b.count());
    }

    private static boolean isNear(double a, double b) {
      return Double.compare(a, b) == 0 || Math.abs(a - b) <= TOLERANCE * Math.abs(b);
    }
  }
}
