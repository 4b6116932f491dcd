package io.rafttsdb.jepsen;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.jepsen.Agreement.Known;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.VectorMatching.Cardinality;
import io.rafttsdb.promql.ast.Printer;
import io.rafttsdb.promql.function.Function;
import io.rafttsdb.promql.function.Functions;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.parse.Parser;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the results of one step of a query that depend on an input whose meaning changed between
 * Prometheus 3.5 and 3.14. The inputs come from Prometheus, so a node can't excuse itself.
 */
record ChangedInputs(Oracle prometheus) {

  /** Any result that has all these labels may differ. */
  record Change(Known reason, Map<?, ?> labels) {
    boolean reaches(Map<?, ?> result) {
      return result.entrySet().containsAll(labels.entrySet());
    }
  }

  static final Pattern CUSTOM_BUCKETS = Pattern.compile("incompatible (custom|bucket)");

  /** A rate is extrapolated by less than this many sample intervals. */
  private static final double INTERVALS_MAX = 1.1;

  static Expr parse(String query) {
    return Parser.parse(query, EnumSet.allOf(Feature.class));
  }

  /** Lazy, since each step of a subquery takes questions of its own. */
  Stream<Change> find(Expr expr, long timeMs) {
    if (expr instanceof Expr.Subquery subquery) {
      return steps(subquery, timeMs).flatMap(stepMs -> find(subquery.operand(), stepMs));
    }
    return Stream.of(
            expr instanceof Expr.Call call ? of(call, timeMs) : Stream.<Change>empty(),
            leftOut(expr, timeMs).map(labels -> new Change(Known.CUSTOM_BUCKETS, labels)),
            expr.children().stream().flatMap(child -> find(child, timeMs)))
        .flatMap(changes -> changes)
        .map(change -> new Change(change.reason(), inherited(expr, change.labels())));
  }

  /**
   * Whether a range function drops the names of two series that differ in nothing else, and
   * Prometheus answers it at each of several steps alone.
   */
  boolean joinsRenamed(Expr expr, Set<Long> timesMs) {
    if (expr instanceof Expr.Subquery subquery) {
      return joinsRenamed(
          subquery.operand(),
          timesMs.stream().flatMap(timeMs -> steps(subquery, timeMs)).collect(Collectors.toSet()));
    }
    return (timesMs.size() > 1
            && expr instanceof Expr.Call call
            && Functions.of(call.function()) instanceof Function.OverRange function
            && function.traits() != Function.Traits.KEEPS_NAME
            && readsTwins(call, timesMs)
            && timesMs.stream().allMatch(timeMs -> ask(call, timeMs).isSuccess()))
        || expr.children().stream().anyMatch(child -> joinsRenamed(child, timesMs));
  }

  private boolean readsTwins(Expr.Call call, Set<Long> timesMs) {
    Set<Map<?, ?>> unnamed = new HashSet<>();
    return call.arguments().stream()
        .filter(argument -> Expr.unwrap(argument) instanceof Expr.Range)
        .flatMap(range -> timesMs.stream().flatMap(timeMs -> ask(range, timeMs).series().stream()))
        .map(ApiAnswer::labels)
        .distinct()
        .anyMatch(labels -> !unnamed.add(inherited(call, labels)));
  }

  /** The labels that an input shares with every result that it can affect, such as its group's. */
  static Map<?, ?> inherited(Expr expr, Map<?, ?> input) {
    Map<?, ?> labels = new HashMap<>(input);
    labels.keySet().removeIf(name -> !keeps(expr, name.toString()));
    return labels;
  }

  private static boolean keeps(Expr expr, String label) {
    if (label.equals("__name__")) {
      return expr instanceof Expr.Aggregation by && !by.without() && by.grouping().contains(label);
    }
    return switch (expr) {
      case Expr.Aggregation aggregation ->
          aggregation.without() != aggregation.grouping().contains(label)
              && !(aggregation.parameter() instanceof Expr.StringLiteral target
                  && target.value().equals(label));
      case Expr.Binary(_, _, _, _, var matching, _) ->
          matching.on() == matching.labels().contains(label);
      case Expr.Call call ->
          switch (call.function()) {
            case "scalar", "absent", "absent_over_time" -> false;
            case "label_replace", "label_join" ->
                !Expr.string(call.arguments().get(1)).value().equals(label);
            case "histogram_quantile", "histogram_fraction" -> !label.equals("le");
            default -> true;
          };
      default -> true;
    };
  }

  /** The labels of the histograms that give no result where Prometheus warns of their buckets. */
  private Stream<Map<?, ?>> leftOut(Expr expr, long timeMs) {
    boolean combines =
        expr instanceof Expr.Aggregation
            || expr instanceof Expr.Binary
            || expr.children().stream().anyMatch(Expr.Range.class::isInstance);
    if (!combines) {
      return Stream.empty();
    }
    ApiAnswer answer = ask(expr, timeMs);
    if (!answer.has(CUSTOM_BUCKETS)) {
      return Stream.empty();
    }
    // Of many that match one, some may have a result and others none.
    boolean matchesMany =
        expr instanceof Expr.Binary(_, _, _, _, var matching, _)
            && EnumSet.of(Cardinality.MANY_TO_ONE, Cardinality.ONE_TO_MANY)
                .contains(matching.cardinality());
    return expr.children().stream()
        .flatMap(child -> ask(child, timeMs).series().stream())
        .filter(series -> series.containsKey("histogram") || series.containsKey("histograms"))
        .<Map<?, ?>>map(series -> inherited(expr, ApiAnswer.labels(series)))
        .filter(group -> matchesMany || !inGroup(expr, group, answer).hasResult());
  }

  static ApiAnswer inGroup(Expr expr, Map<?, ?> group, ApiAnswer vector) {
    return vector.where(labels -> inherited(expr, labels).equals(group));
  }

  private ApiAnswer ask(Expr expr, long timeMs) {
    return prometheus.ask(Printer.print(expr), timeMs);
  }

  private Stream<Long> steps(Expr.Subquery of, long timeMs) {
    Expr everyStep =
        new Expr.Subquery(
            parse("vector(1)"),
            of.rangeMs(),
            of.rangeExpr(),
            of.stepMs(),
            of.stepExpr(),
            of.stepSpan(),
            of.modifiers(),
            of.span());
    return ask(everyStep, timeMs).timesMs().stream();
  }

  private Stream<Change> of(Expr.Call call, long timeMs) {
    return switch (call.function()) {
      case "rate", "increase" ->
          input(call, timeMs)
              .filter(ChangedInputs::beginsNearZero)
              .map(series -> new Change(Known.HISTOGRAM_RATE, ApiAnswer.labels(series)));
      case "mad_over_time" ->
          input(call, timeMs)
              .filter(series ->
                  ApiAnswer.points(series).stream().anyMatch(point -> point.get(1).equals("NaN")))
              .map(series -> new Change(Known.MEDIAN_OF_NAN, ApiAnswer.labels(series)));
      case "histogram_fraction" ->
          firstBounds(input(call, timeMs)).entrySet().stream()
              .filter(bound -> hasLimitBelow(call, bound.getValue()))
              .map(bound -> new Change(Known.FIRST_BUCKET, bound.getKey()));
      default -> Stream.empty();
    };
  }

  private Stream<Map<?, ?>> input(Expr.Call call, long timeMs) {
    return ask(call.arguments().getLast(), timeMs).series().stream();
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
  private static Map<Map<?, ?>, Double> firstBounds(Stream<Map<?, ?>> vector) {
    Map<Map<?, ?>, Double> bounds = new HashMap<>();
    vector.forEach(series -> {
      Map<?, ?> labels = new HashMap<>(ApiAnswer.labels(series));
      if (series.get("histogram") instanceof List<?> point) {
        buckets((Map<?, ?>) point.get(1)).keySet().stream()
            .filter(bucket -> bucket.getFirst().equals("-Inf"))
            .forEach(bucket -> bounds.put(labels, ApiAnswer.number(bucket.getLast())));
      } else if (labels.remove("le") instanceof String bound) {
        bounds.merge(labels, ApiAnswer.number(bound), Math::min);
      }
    });
    return bounds;
  }

  private static boolean hasLimitBelow(Expr.Call fraction, double bound) {
    return fraction.arguments().stream()
        .anyMatch(each ->
            each instanceof Expr.NumberLiteral limit
                && Double.isFinite(limit.value())
                && limit.value() < bound);
  }
}
