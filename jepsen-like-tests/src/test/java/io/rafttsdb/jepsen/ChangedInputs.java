package io.rafttsdb.jepsen;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.jepsen.Agreement.Known;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Printer;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.parse.Parser;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds out whether one step of a query gives a function an input whose meaning changed between
 * Prometheus 3.5 and 3.14. The inputs come from Prometheus, so a node can't excuse itself.
 */
record ChangedInputs(Oracle prometheus) {

  /** A rate is extrapolated by less than this many sample intervals. */
  private static final double INTERVALS_MAX = 1.1;

  static Expr parse(String query) {
    return Parser.parse(query, EnumSet.allOf(Feature.class));
  }

  Optional<Known> find(Expr expr, long timeMs) {
    if (expr instanceof Expr.Subquery subquery) {
      return first(steps(subquery, timeMs).map(stepMs -> find(subquery.operand(), stepMs)));
    }
    Optional<Known> own = expr instanceof Expr.Call call ? of(call, timeMs) : Optional.empty();
    return own.or(() -> first(expr.children().stream().map(child -> find(child, timeMs))));
  }

  private static Optional<Known> first(Stream<Optional<Known>> changes) {
    return changes.flatMap(Optional::stream).findFirst();
  }

  private Stream<Long> steps(Expr.Subquery of, long timeMs) {
    Expr everyStep =
        new Expr.Subquery(
            parse("vector(1)"),
            of.rangeMs(),
            of.rangeExpr(),
            of.stepMs(),
            of.stepExpr(),
            of.modifiers(),
            of.span());
    return prometheus.ask(Printer.print(everyStep), timeMs).timesMs().stream();
  }

  private Optional<Known> of(Expr.Call call, long timeMs) {
    return switch (call.function()) {
      case "rate", "increase" ->
          input(call, timeMs)
              .filter(ChangedInputs::beginsNearZero)
              .findAny()
              .map(_ -> Known.HISTOGRAM_RATE);
      case "mad_over_time" ->
          input(call, timeMs)
              .flatMap(series -> ApiAnswer.points(series).stream())
              .filter(point -> point.get(1).equals("NaN"))
              .findAny()
              .map(_ -> Known.MEDIAN_OF_NAN);
      case "histogram_fraction" ->
          firstBounds(input(call, timeMs))
              .filter(bound -> hasLimitBelow(call, bound))
              .findAny()
              .map(_ -> Known.FIRST_BUCKET);
      default -> Optional.empty();
    };
  }

  private Stream<Map<?, ?>> input(Expr.Call call, long timeMs) {
    return prometheus.ask(Printer.print(call.arguments().getLast()), timeMs).series().stream();
  }

  /** Whether extrapolating these histograms backwards could take their count below zero. */
  private static boolean beginsNearZero(Map<?, ?> series) {
    if (series.containsKey("values")) {
      return false;
    }
    List<Map<?, ?>> histograms =
        ApiAnswer.points(series).stream()
            .<Map<?, ?>>map(point -> (Map<?, ?>) point.get(1))
            .toList();
    double increase = 0;
    for (int i = 1; i < histograms.size(); i++) {
      Map<?, ?> before = histograms.get(i - 1);
      Map<?, ?> next = histograms.get(i);
      increase += count(next) - (mayBeReset(before, next) ? 0 : count(before));
    }
    return increase > 0
        && count(histograms.getFirst()) < INTERVALS_MAX * increase / (histograms.size() - 1);
  }

  private static boolean mayBeReset(Map<?, ?> before, Map<?, ?> next) {
    Map<List<?>, Double> later = buckets(next);
    return count(next) < count(before)
        || buckets(before).entrySet().stream()
            .anyMatch(each -> later.getOrDefault(each.getKey(), 0.0) < each.getValue());
  }

  private static double count(Map<?, ?> histogram) {
    return ApiAnswer.number(requireNonNull(histogram.get("count")));
  }

  /** Counts by lower and upper bound. */
  private static Map<List<?>, Double> buckets(Map<?, ?> histogram) {
    Map<List<?>, Double> counts = new HashMap<>();
    if (histogram.get("buckets") instanceof List<?> buckets) {
      for (Object each : buckets) {
        List<?> bucket = (List<?>) each;
        counts.put(bucket.subList(1, 3), ApiAnswer.number(bucket.get(3)));
      }
    }
    return counts;
  }

  /** The upper bound of each bucket that has no lower one, in classic and native histograms. */
  private static Stream<Double> firstBounds(Stream<Map<?, ?>> vector) {
    Map<Map<?, ?>, Double> bounds = new HashMap<>();
    vector.forEach(series -> {
      Map<?, ?> labels = new HashMap<>((Map<?, ?>) requireNonNull(series.get("metric")));
      if (series.get("histogram") instanceof List<?> point) {
        buckets((Map<?, ?>) point.get(1)).keySet().stream()
            .filter(bucket -> bucket.getFirst().equals("-Inf"))
            .forEach(bucket -> bounds.put(labels, ApiAnswer.number(bucket.getLast())));
      } else if (labels.remove("le") instanceof String bound) {
        bounds.merge(labels, ApiAnswer.number(bound), Math::min);
      }
    });
    return bounds.values().stream();
  }

  private static boolean hasLimitBelow(Expr.Call fraction, double bound) {
    return fraction.arguments().stream()
        .anyMatch(each ->
            each instanceof Expr.NumberLiteral limit
                && Double.isFinite(limit.value())
                && limit.value() < bound);
  }
}
