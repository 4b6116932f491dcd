package io.rafttsdb.promql.function;

import static io.rafttsdb.promql.ast.Expr.ValueType.INSTANT_VECTOR;
import static io.rafttsdb.promql.ast.Expr.ValueType.RANGE_VECTOR;
import static io.rafttsdb.promql.ast.Expr.ValueType.SCALAR;
import static io.rafttsdb.promql.ast.Expr.ValueType.STRING;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.ast.Expr.Binary;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.NumberLiteral;
import io.rafttsdb.promql.ast.Expr.Paren;
import io.rafttsdb.promql.ast.Expr.StringLiteral;
import io.rafttsdb.promql.ast.Expr.Subquery;
import io.rafttsdb.promql.ast.Expr.Unary;
import io.rafttsdb.promql.ast.Expr.ValueType;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.function.Function.OverRange;
import io.rafttsdb.promql.function.Function.PerPoint;
import io.rafttsdb.promql.function.Function.PointFunction;
import io.rafttsdb.promql.function.Function.Signature;
import io.rafttsdb.promql.function.Function.Special;
import io.rafttsdb.promql.function.Function.Traits;
import io.rafttsdb.promql.function.Function.WindowFunction;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.DoubleUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * All functions by name.
 *
 * <p>To add a function over a range, write a static {@code double f(Window, double[] parameters)}
 * and list it in {@link #ranges}; for one of a single value, list a {@code double f(double,
 * double[] parameters)} in {@link #points}. The parameters are the scalar arguments; {@code
 * Column.absent()} means no value. If a running value is enough, add a {@link Fold} too, so that
 * long ranges are not held. List any other function in {@link #specials} and add a case to {@code
 * Calls}; also to {@code Plan.usesTime} if it depends on the step's time, and to {@code
 * MetricNames} if it changes label sets. An experimental one goes into {@link #EXPERIMENTAL}.
 * {@code ScriptTest} fails until it has a case; extend {@code RandomQueries} where it fits.
 */
public final class Functions {

  private static final Set<String> EXPERIMENTAL =
      Set.of(
          "double_exponential_smoothing",
          "end",
          "histogram_quantiles",
          "mad_over_time",
          "max_of",
          "min_of",
          "range",
          "sort_by_label",
          "sort_by_label_desc",
          "start",
          "step",
          "ts_of_first_over_time",
          "ts_of_last_over_time",
          "ts_of_max_over_time",
          "ts_of_min_over_time");

  private static final Set<String> SCANS_OF_SAMPLES =
      Set.of(
          "avg_over_time",
          "changes",
          "deriv",
          "mad_over_time",
          "max_over_time",
          "min_over_time",
          "stddev_over_time",
          "stdvar_over_time",
          "sum_over_time",
          "ts_of_max_over_time",
          "ts_of_min_over_time");

  /** Quantiles that one call of histogram_quantiles may have. */
  private static final int QUANTILES_MAX = 10;

  private static final Map<String, Function> BY_NAME = byName();

  private Functions() {}

  public static Set<String> names() {
    return BY_NAME.keySet();
  }

  public static @Nullable Function find(String name) {
    return BY_NAME.get(name);
  }

  public static boolean isExperimental(String name) {
    return EXPERIMENTAL.contains(name);
  }

  /** Whether a function reads all samples of its range, and depends on nothing else. */
  public static boolean scansOnlySamples(String name) {
    return SCANS_OF_SAMPLES.contains(name);
  }

  /** Looks up a function that the parser has already checked. */
  public static Function of(String name) {
    Function function = BY_NAME.get(name);
    if (function == null) {
      throw new IllegalStateException("unknown function " + name);
    }
    return function;
  }

  private static Map<String, Function> byName() {
    Map<String, Function> map = new HashMap<>();
    ranges(map);
    points(map);
    dates(map);
    specials(map);
    return Map.copyOf(map);
  }

  private static void ranges(Map<String, Function> map) {
    map.put("rate", range((w, _) -> Rates.extrapolated(w, true, true), Traits.FOR_COUNTERS));
    map.put("increase", range((w, _) -> Rates.extrapolated(w, true, false), Traits.FOR_COUNTERS));
    map.put("delta", range((w, _) -> Rates.extrapolated(w, false, false)));
    map.put("irate", range(Rates::irate));
    map.put("idelta", range(Rates::idelta));
    map.put("changes", range(Rates::changes));
    map.put("resets", range(Rates::resets));
    map.put("deriv", range(OverTime::deriv));
    map.put("predict_linear", range(OverTime::predictLinear, RANGE_VECTOR, SCALAR));
    map.put("count_over_time", range((w, _) -> w.size()));
    map.put("present_over_time", range((_, _) -> 1));
    map.put("first_over_time", range((w, _) -> w.first(), Traits.KEEPS_NAME));
    map.put("last_over_time", range((w, _) -> w.last(), Traits.KEEPS_NAME));
    map.put("sum_over_time", range(OverTime::sum));
    map.put("avg_over_time", range(OverTime::avg));
    map.put("min_over_time", range(OverTime::min));
    map.put("max_over_time", range(OverTime::max));
    map.put("mad_over_time", range(OverTime::medianDeviation));
    map.put("ts_of_first_over_time", range((w, _) -> w.firstMs() / 1000.0));
    map.put("ts_of_last_over_time", range((w, _) -> w.lastMs() / 1000.0));
    map.put("ts_of_min_over_time", range((w, _) -> OverTime.timeOfExtreme(w, -1)));
    map.put("ts_of_max_over_time", range((w, _) -> OverTime.timeOfExtreme(w, 1)));
    map.put(
        "double_exponential_smoothing",
        range(OverTime::doubleExponential, RANGE_VECTOR, SCALAR, SCALAR));
    map.put("stddev_over_time", range((w, none) -> Math.sqrt(OverTime.stdvar(w, none))));
    map.put("stdvar_over_time", range(OverTime::stdvar));
    map.put("quantile_over_time", range(OverTime::quantile, SCALAR, RANGE_VECTOR));
  }

  private static void points(Map<String, Function> map) {
    map.put("abs", point(Math::abs));
    map.put("ceil", point(Math::ceil));
    map.put("floor", point(Math::floor));
    map.put("exp", point(Math::exp));
    map.put("sqrt", point(Math::sqrt));
    map.put("ln", point(Math::log));
    map.put("log2", point(Elementary::log2));
    map.put("log10", point(Elementary::log10));
    map.put("sgn", point(v -> v < 0 ? -1 : v > 0 ? 1 : v));
    map.put("sin", point(Math::sin));
    map.put("cos", point(Math::cos));
    map.put("tan", point(Math::tan));
    map.put("asin", point(Math::asin));
    map.put("acos", point(Math::acos));
    map.put("atan", point(Math::atan));
    map.put("sinh", point(Math::sinh));
    map.put("cosh", point(Math::cosh));
    map.put("tanh", point(Math::tanh));
    map.put("asinh", point(Elementary::asinh));
    map.put("acosh", point(Elementary::acosh));
    map.put("atanh", point(Elementary::atanh));
    map.put("rad", point(v -> v * Math.PI / 180));
    map.put("deg", point(v -> v * 180 / Math.PI));
    Signature rounding = new Signature(List.of(INSTANT_VECTOR, SCALAR), 1, INSTANT_VECTOR);
    map.put("round", new PerPoint(rounding, Elementary::round));
    Signature twoBounds = signature(INSTANT_VECTOR, INSTANT_VECTOR, SCALAR, SCALAR);
    map.put("clamp", new PerPoint(twoBounds, (v, p) -> Elementary.clamp(v, p[0], p[1])));
    Signature oneBound = signature(INSTANT_VECTOR, INSTANT_VECTOR, SCALAR);
    map.put(
        "clamp_min",
        new PerPoint(oneBound, (v, p) -> Elementary.clamp(v, p[0], Double.POSITIVE_INFINITY)));
    map.put(
        "clamp_max",
        new PerPoint(oneBound, (v, p) -> Elementary.clamp(v, Double.NEGATIVE_INFINITY, p[0])));
  }

  private static void dates(Map<String, Function> map) {
    map.put("year", date(Elementary.dated(LocalDate::getYear)));
    map.put("month", date(Elementary.dated(LocalDate::getMonthValue)));
    map.put("day_of_month", date(Elementary.dated(LocalDate::getDayOfMonth)));
    map.put("day_of_year", date(Elementary.dated(LocalDate::getDayOfYear)));
    map.put("day_of_week", date(Elementary.dated(day -> day.getDayOfWeek().getValue() % 7)));
    map.put("days_in_month", date(Elementary.dated(LocalDate::lengthOfMonth)));
    map.put("hour", date(Elementary::hour));
    map.put("minute", date(Elementary::minute));
  }

  private static void specials(Map<String, Function> map) {
    // QueryConstants replaces the last four with numbers before evaluation.
    for (String name : List.of("time", "pi", "start", "end", "step", "range")) {
      map.put(name, special(SCALAR));
    }
    map.put("min_of", special(SCALAR, SCALAR, SCALAR));
    map.put("max_of", special(SCALAR, SCALAR, SCALAR));
    map.put("scalar", special(SCALAR, INSTANT_VECTOR));
    map.put("vector", special(INSTANT_VECTOR, SCALAR));
    map.put("absent_over_time", special(INSTANT_VECTOR, RANGE_VECTOR));
    for (String name :
        List.of(
            "timestamp",
            "absent",
            "sort",
            "sort_desc",
            "histogram_count",
            "histogram_sum",
            "histogram_avg",
            "histogram_stddev",
            "histogram_stdvar")) {
      map.put(name, special(INSTANT_VECTOR, INSTANT_VECTOR));
    }
    map.put("histogram_quantile", special(INSTANT_VECTOR, SCALAR, INSTANT_VECTOR));
    map.put("histogram_fraction", special(INSTANT_VECTOR, SCALAR, SCALAR, INSTANT_VECTOR));
    List<ValueType> ofQuantiles = new ArrayList<>(List.of(INSTANT_VECTOR, STRING));
    ofQuantiles.addAll(Collections.nCopies(QUANTILES_MAX, SCALAR));
    map.put(
        "histogram_quantiles",
        new Special(new Signature(ofQuantiles, QUANTILES_MAX - 1, INSTANT_VECTOR)));
    Signature byLabels =
        new Signature(List.of(INSTANT_VECTOR, STRING), Signature.ANY, INSTANT_VECTOR);
    map.put("sort_by_label", new Special(byLabels));
    map.put("sort_by_label_desc", new Special(byLabels));
    map.put(
        "info",
        new Special(new Signature(List.of(INSTANT_VECTOR, INSTANT_VECTOR), 1, INSTANT_VECTOR)));
    map.put(
        "label_replace", special(INSTANT_VECTOR, INSTANT_VECTOR, STRING, STRING, STRING, STRING));
    List<ValueType> ofJoin = List.of(INSTANT_VECTOR, STRING, STRING, STRING);
    map.put("label_join", new Special(new Signature(ofJoin, Signature.ANY, INSTANT_VECTOR)));
  }

  private static Signature signature(ValueType result, ValueType... arguments) {
    return new Signature(List.of(arguments), 0, result);
  }

  private static Function special(ValueType result, ValueType... arguments) {
    return new Special(signature(result, arguments));
  }

  private static Function range(WindowFunction compute) {
    return range(compute, Traits.PLAIN);
  }

  private static Function range(WindowFunction compute, Traits traits) {
    return new OverRange(signature(INSTANT_VECTOR, RANGE_VECTOR), compute, traits);
  }

  private static Function range(WindowFunction compute, ValueType... arguments) {
    return new OverRange(signature(INSTANT_VECTOR, arguments), compute, Traits.PLAIN);
  }

  private static Function point(DoubleUnaryOperator compute) {
    return new PerPoint(
        signature(INSTANT_VECTOR, INSTANT_VECTOR), (value, _) -> compute.applyAsDouble(value));
  }

  /** Without an argument it applies to the evaluation time. */
  private static Function date(PointFunction compute) {
    return new PerPoint(new Signature(List.of(INSTANT_VECTOR), 1, INSTANT_VECTOR), compute);
  }

  public static final class Types {

    private Types() {}

    public static ValueType of(Expr expr) {
      return switch (expr) {
        case NumberLiteral _ -> ValueType.SCALAR;
        case StringLiteral _ -> ValueType.STRING;
        case VectorSelector _, Aggregation _ -> ValueType.INSTANT_VECTOR;
        case MatrixSelector _, Subquery _ -> ValueType.RANGE_VECTOR;
        case Call call -> Functions.of(call.function()).signature().result();
        case Unary unary -> of(unary.operand());
        case Paren paren -> of(paren.inner());
        case Binary binary -> isScalar(binary) ? ValueType.SCALAR : ValueType.INSTANT_VECTOR;
      };
    }

    public static boolean isScalar(Expr expr) {
      return switch (expr) {
        case Binary binary -> isScalar(binary.right()) && isScalar(binary.left());
        default -> of(expr) == ValueType.SCALAR;
      };
    }
  }
}
