package io.rafttsdb.promql;

import java.util.List;
import java.util.SplittableRandom;

/**
 * Random queries that pass the type checker, on the series of {@link RandomData}. The same seed
 * gives the same queries.
 */
public final class RandomQueries {

  private static final List<String> SELECTORS =
      List.of(
          "c_total",
          "g",
          "h",
          "one",
          "g{a=\"1\"}",
          "g{b!=\"x\"}",
          "c_total{a=~\"1|2\"}",
          "h{c=\"z\",b!~\"y\"}",
          "{__name__=\"g\"}",
          "d_bucket",
          "pod_total",
          "pod_total",
          "pod_total{a=\"1\"}",
          "pod_bucket",
          "nothing",
          "nh",
          "nh",
          "ng",
          "nc",
          "mx",
          "{__name__=~\"n.|mx\"}",
          "{__name__=~\"g|nh\",a!=\"3\"}");
  private static final List<String> RANGE_FUNCTIONS =
      List.of(
          "rate",
          "increase",
          "delta",
          "irate",
          "idelta",
          "changes",
          "resets",
          "deriv",
          "avg_over_time",
          "sum_over_time",
          "min_over_time",
          "max_over_time",
          "count_over_time",
          "last_over_time",
          "present_over_time",
          "absent_over_time",
          "stddev_over_time",
          "stdvar_over_time",
          "mad_over_time",
          "ts_of_min_over_time",
          "ts_of_max_over_time",
          "ts_of_last_over_time");
  private static final List<String> POINT_FUNCTIONS =
      List.of(
          "abs",
          "ceil",
          "floor",
          "exp",
          "sqrt",
          "ln",
          "log2",
          "log10",
          "sgn",
          "round",
          "sin",
          "cos",
          "atan",
          "timestamp",
          "absent",
          "sort",
          "sort_desc",
          "deg");
  private static final List<String> HISTOGRAM_FUNCTIONS =
      List.of(
          "histogram_count",
          "histogram_sum",
          "histogram_avg",
          "histogram_stddev",
          "histogram_stdvar");

  /** Of times only: what Prometheus gives for other numbers depends on its processor. */
  private static final List<String> DATE_FUNCTIONS =
      List.of("minute", "hour", "day_of_week", "day_of_year", "days_in_month", "month", "year");

  private static final List<String> AGGREGATIONS =
      List.of("sum", "avg", "min", "max", "count", "group", "stddev", "stdvar");
  private static final List<String> ARITHMETIC = List.of("+", "-", "*", "/", "%", "^", "atan2");
  private static final List<String> COMPARISONS = List.of("==", "!=", "<", ">", "<=", ">=");
  private static final List<String> RANGES = List.of("30s", "1m", "90s", "5m", "7m", "12m");

  private final SplittableRandom random;
  private final long beginS;
  private final boolean comparable;

  RandomQueries(long seed) {
    this(seed, 0, false);
  }

  private RandomQueries(long seed, long beginS, boolean comparable) {
    this.random = new SplittableRandom(seed);
    this.beginS = beginS;
    this.comparable = comparable;
  }

  /**
   * Queries whose answers two engines must share: an aggregation that may choose among equal
   * values, or that makes labels of computed numbers, stands outermost or not at all.
   *
   * @param beginS when the data begins, in seconds since 1970
   */
  public static RandomQueries comparable(long seed, long beginS) {
    return new RandomQueries(seed, beginS, true);
  }

  /** Any query of a vector. */
  public String query(int depth) {
    return random.nextInt(8) == 0 ? choice(depth) : vector(depth);
  }

  private String choice(int depth) {
    String inner = vector(depth - 1);
    return random.nextInt(4) == 0
        ? "count_values" + grouping() + "(\"v\", " + inner + ")"
        : pick(List.of("topk", "bottomk", "limitk"))
            + grouping()
            + "("
            + pick(List.of("1", "2", "3", "time() - time() + 2", "-1", "2.5"))
            + ", "
            + inner
            + ")";
  }

  private String grouping() {
    return pick(List.of("", " by (a) ", " by (b) ", " without (a) ", " by (a, b) ", " by () "));
  }

  private String pick(List<String> from) {
    return from.get(random.nextInt(from.size()));
  }

  String vector(int depth) {
    if (depth <= 0) {
      return pick(SELECTORS) + modifiers();
    }
    return switch (random.nextInt(comparable ? 14 : 16)) {
      case 14, 15 -> newer(depth);
      case 13 -> ofHistograms(depth);
      case 0 -> pick(SELECTORS) + modifiers();
      case 1, 2 -> pick(RANGE_FUNCTIONS) + "(" + range(depth - 1) + ")";
      case 3 -> "quantile_over_time(" + scalar(1) + ", " + range(depth - 1) + ")";
      case 4 ->
          random.nextInt(3) == 0
              ? "double_exponential_smoothing(" + range(depth - 1) + ", 0.3, 0.6)"
              : "predict_linear(" + range(depth - 1) + ", " + scalar(1) + ")";
      case 5 -> pick(POINT_FUNCTIONS) + "(" + vector(depth - 1) + ")";
      case 6, 7 -> aggregation(depth);
      case 8, 9 -> vectors(depth);
      case 10 -> withScalar(depth);
      case 11 -> other(depth);
      default -> "-" + "(" + vector(depth - 1) + ")";
    };
  }

  /** What Prometheus 3.5 does not know. */
  private String newer(int depth) {
    String selector = pick(SELECTORS);
    String match = pick(List.of("", " on (a) ", " on (a, b) ", " ignoring (c) "));
    return switch (random.nextInt(8)) {
      case 0 -> selector + " smoothed" + modifiers();
      case 1 -> withEnds(pick(List.of("rate", "increase", "delta")), selector, "smoothed");
      case 2 ->
          withEnds(
              pick(List.of("rate", "increase", "delta", "changes", "resets")),
              selector,
              "anchored");
      case 3 -> "(" + vector(depth - 1) + ") " + pick(List.of("</ ", ">/ ")) + scalar(1);
      case 4 -> "histogram_quantiles(" + counts(depth - 1) + ", \"q\", 0.5, " + scalar(0) + ")";
      case 5 -> "max_over_time(" + selector + "[1m * " + random.nextInt(1, 9) + " + 30])";
      default ->
          "("
              + vector(depth - 1)
              + ") "
              + pick(ARITHMETIC)
              + match
              + pick(List.of(" fill(0)", " fill_left(2)", " fill_right(-1)"))
              + " ("
              + vector(depth - 1)
              + ")";
    };
  }

  private String withEnds(String function, String selector, String ends) {
    return function + "(" + selector + "[" + pick(RANGES) + "] " + ends + modifiers() + ")";
  }

  private String other(int depth) {
    String inner = vector(depth - 1);
    return switch (random.nextInt(10)) {
      case 6 -> "sort_by_label(" + inner + ", \"a\", \"b\")";
      case 7 -> "sort_by_label_desc(" + inner + ", \"b\")";
      case 8 -> "limit_ratio(" + pick(List.of("0.4", "-0.6", "0.01", "1.5")) + ", " + inner + ")";
      case 0 -> "clamp(" + inner + ", -2, " + scalar(0) + ")";
      case 1 -> "clamp_min(" + inner + ", 1)";
      case 2 -> "label_replace(" + inner + ", \"d\", \"<$1>\", \"a\", \"([12])\")";
      case 3 -> "label_join(" + inner + ", \"d\", \"-\", \"a\", \"b\")";
      case 4 -> "vector(" + scalar(depth - 1) + ")";
      case 5 -> pick(DATE_FUNCTIONS) + "(timestamp(" + inner + "))";
      default -> "histogram_quantile(" + scalar(0) + ", rate(d_bucket[" + pick(RANGES) + "]))";
    };
  }

  private String ofHistograms(int depth) {
    String inner = vector(depth - 1);
    return switch (random.nextInt(4)) {
      case 0 -> "histogram_quantile(" + scalar(0) + ", " + counts(depth - 1) + ")";
      case 1 -> "histogram_fraction(" + pick(List.of("-Inf", "0", "0.7")) + ", 1.5, " + inner + ")";
      default -> pick(HISTOGRAM_FUNCTIONS) + "(" + inner + ")";
    };
  }

  /**
   * Histograms of which no bucket is negative: of others quantiles depend on how the empty buckets
   * are stored.
   */
  private String counts(int depth) {
    String function =
        pick(List.of("rate", "increase", "sum_over_time", "avg_over_time", "last_over_time"));
    return switch (random.nextInt(depth <= 0 ? 2 : 4)) {
      case 0 -> pick(SELECTORS) + modifiers();
      case 1 -> function + "(" + pick(SELECTORS) + "[" + pick(RANGES) + "]" + modifiers() + ")";
      default -> pick(List.of("sum", "avg")) + grouping() + "(" + counts(depth - 1) + ")";
    };
  }

  String scalar(int depth) {
    return switch (random.nextInt(depth <= 0 ? 3 : 6)) {
      case 0 -> String.valueOf(random.nextInt(4));
      case 1 -> "0." + random.nextInt(1, 10);
      case 2 -> pick(List.of("time()", "pi()", "-1", "1e3"));
      case 3 -> "scalar(" + vector(depth - 1) + ")";
      case 4 -> "(" + scalar(depth - 1) + " " + pick(ARITHMETIC) + " " + scalar(depth - 1) + ")";
      default -> scalar(depth - 1) + " <= bool " + scalar(0);
    };
  }

  private String range(int depth) {
    if (random.nextInt(4) > 0) {
      return pick(SELECTORS) + "[" + pick(RANGES) + "]" + modifiers();
    }
    String step = random.nextInt(3) == 0 ? "" : pick(List.of("45s", "1m", "100s", "7s"));
    return "(" + vector(depth) + ")[" + pick(RANGES) + ":" + step + "]" + modifiers();
  }

  private String modifiers() {
    return switch (random.nextInt(12)) {
      case 0 -> " offset 1m";
      case 1 -> " offset -90s";
      case 2 -> " @ " + (beginS + 1200);
      case 3 -> " @ " + (beginS + 777) + ".7 offset 10s";
      default -> "";
    };
  }

  private String aggregation(int depth) {
    String inner = vector(depth - 1);
    return switch (random.nextInt(6)) {
      case 0 -> "quantile" + grouping() + "(" + quantile() + ", " + inner + ")";
      case 1 -> "count_values" + grouping() + "(\"v\", " + pick(SELECTORS) + modifiers() + ")";
      case 2 -> comparable ? "sum" + grouping() + "(" + inner + ")" : choice(depth);
      default -> pick(AGGREGATIONS) + grouping() + "(" + inner + ")";
    };
  }

  /**
   * Of a vector at a fixed time Prometheus looks at the parameter at the first step alone: so what
   * is to be compared has one that does not change.
   */
  private String quantile() {
    return comparable ? pick(List.of("0", "0.3", "0.5", "0.9", "1", "1.5", "-1")) : scalar(0);
  }

  private String vectors(int depth) {
    String left = "(" + vector(depth - 1) + ")";
    String right = "(" + vector(depth - 1) + ")";
    String match = pick(List.of("", " on (a) ", " on (a, b) ", " ignoring (c) ", " ignoring (b) "));
    if (random.nextInt(3) == 0) {
      return left + " " + pick(List.of("and", "or", "unless")) + match + " " + right;
    }
    String op = random.nextBoolean() ? pick(ARITHMETIC) : pick(COMPARISONS);
    if (COMPARISONS.contains(op) && random.nextBoolean()) {
      op += " bool";
    }
    if (!match.isEmpty() && random.nextInt(3) == 0) {
      match += pick(List.of("group_left ()", "group_right ()", "group_left (c)"));
    }
    return left + " " + op + match + " " + right;
  }

  private String withScalar(int depth) {
    String op = random.nextBoolean() ? pick(ARITHMETIC) : pick(COMPARISONS);
    String vector = "(" + vector(depth - 1) + ")";
    return random.nextBoolean()
        ? vector + " " + op + " " + scalar(1)
        : "(" + scalar(1) + ") " + op + " " + vector;
  }
}
