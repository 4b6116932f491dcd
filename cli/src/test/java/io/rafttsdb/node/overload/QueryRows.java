package io.rafttsdb.node.overload;

import static io.rafttsdb.node.overload.Request.parameter;

import io.rafttsdb.promql.parse.Parser;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The rows of PromQL. In a template, NAME is the function or operator, and LONG is a subquery range
 * with so many steps that its floats take ten times the memory for reads. A range query over {@code
 * m} or {@code h} has that size too; see {@link Setup#seriesCount}.
 */
final class QueryRows {

  private static final int STEP_MS = 10;

  /** What a selection takes at least for each series. */
  static final int SELECTED_SERIES_BYTES = 28;

  /** What a compiled {@code [a-z]{1000}} takes at least. */
  private static final int REGEX_BYTES = 32_000;

  private final List<Row> rows = new ArrayList<>();

  private QueryRows() {}

  static List<Row> all() {
    QueryRows table = new QueryRows();
    table.functionsOfPoints();
    table.functionsOfRanges();
    table.functionsOfVectors();
    table.aggregations();
    table.operators();
    table.selectors();
    table.labels();
    table.texts();
    table.longHistogram();
    table.denseBlocks();
    return table.rows;
  }

  private void functionsOfPoints() {
    overSteps(
        "function",
        "NAME(m)",
        "abs ceil floor exp sqrt ln log2 log10 sgn sin cos tan asin acos atan sinh cosh tanh asinh"
            + " acosh atanh rad deg round year month day_of_month day_of_year day_of_week"
            + " days_in_month hour minute timestamp");
    overSteps("function", "NAME(m, 0, 1)", "clamp");
    overSteps("function", "NAME(m, 1)", "clamp_min clamp_max");
  }

  private void functionsOfRanges() {
    overRanges(
        "NAME(RANGE)",
        "rate increase delta irate idelta changes resets deriv count_over_time present_over_time"
            + " first_over_time last_over_time sum_over_time avg_over_time min_over_time"
            + " max_over_time mad_over_time stddev_over_time stdvar_over_time ts_of_first_over_time"
            + " ts_of_last_over_time ts_of_min_over_time ts_of_max_over_time");
    overRanges("NAME(RANGE) or m", "absent_over_time");
    overRanges("NAME(RANGE, 60)", "predict_linear");
    overRanges("NAME(RANGE, 0.5, 0.5)", "double_exponential_smoothing");
    overRanges("NAME(0.5, RANGE)", "quantile_over_time");
    rows.add(overSteps("a range function over many subqueries", _ -> "max_over_time(m[1m:10ms])"));
    rows.add(instant("a subquery as the result", limits -> "vector(1)[" + longRange(limits) + "]"));
  }

  private void functionsOfVectors() {
    instant("function", "vector(NAME())[LONG]", "time pi start end step range");
    instant("function", "vector(NAME(time(), 1))[LONG]", "min_of max_of");
    instant("function", "NAME(time())[LONG]", "vector");
    instant("function", "vector(NAME(small))[LONG]", "scalar");
    instant("function", "NAME(nothing)[LONG]", "absent");
    overSteps("function", "NAME(m)", "sort sort_desc");
    overSteps("function", "NAME(m, \"id\")", "sort_by_label sort_by_label_desc");
    overSteps(
        "function",
        "NAME(h)",
        "histogram_count histogram_sum histogram_avg histogram_stddev histogram_stdvar");
    // Two buckets give one value, hence the second half.
    overSteps("function", "NAME(0.9, m) or m", "histogram_quantile");
    overSteps("function", "NAME(0, 1, h)", "histogram_fraction");
    overSteps("function", "NAME(m, \"q\", 0.5, 0.9)", "histogram_quantiles");
  }

  private void aggregations() {
    overSteps("aggregation", "NAME by (id, le) (m)", "sum avg min max count group stddev stdvar");
    overSteps("aggregation", "NAME(1e9, m)", "topk bottomk limitk");
    overSteps("aggregation", "NAME(1, m)", "limit_ratio");
    overSteps("aggregation", "NAME(0.5, m)", "quantile");
    overSteps("aggregation", "NAME by (id, le) (\"value\", m * time())", "count_values");
    rows.add(overSteps("sum of native histograms", _ -> "sum by (id, side) (h)"));
    rows.add(overSteps("sum of all series", _ -> "sum(m)").answered());
  }

  private void operators() {
    overSteps("operator", "m NAME m", "+ - * / % ^ atan2 and or == >= <=");
    overSteps("operator", "m NAME bool m", "!= > <");
    overSteps("operator", "m NAME small", "unless");
    overSteps("operator", "h NAME 1", "</ >/");
    rows.add(overSteps("unary minus", _ -> "-m"));
    rows.add(overSteps("sum of two native histograms", _ -> "h + h"));
    rows.add(overSteps("fill", _ -> "m + fill (0) small"));
  }

  private void selectors() {
    rows.add(overSteps("floats", _ -> "m").covering("POST /api/v1/query_range"));
    rows.add(
        Row.of("floats by GET", Setup.SERIES, limits -> rangeQuery("GET", limits, "m"))
            .covering("GET /api/v1/query_range"));
    rows.add(overSteps("native histograms", _ -> "h"));
    rows.add(overSteps("@ and offset", limits -> "m @ " + limits.timeSeconds() + " offset 1s"));
    rows.add(overSteps("anchored", _ -> "increase(m[5m] anchored)"));
    rows.add(overSteps("smoothed", _ -> "rate(m[5m] smoothed)"));
    rows.add(
        instant("many selectors", limits -> sum(selectorCount(limits), i -> count(selector(i))))
            .covering("POST /api/v1/query"));
    rows.add(
        Row.of(
                "many equal selectors",
                Setup.SERIES,
                limits -> instantQuery("GET", limits, sum(selectorCount(limits), _ -> count("m"))))
            .covering("GET /api/v1/query"));
  }

  /** Each series gets a label as large as its floats in a range query. */
  private void labels() {
    String value = '"' + Setup.longValue() + '"';
    instant("function", "NAME(m, \"big\", " + value + ", \"\", \"\")", "label_replace");
    instant("function", "NAME(m, \"big\", " + value + ", \"id\", \"le\")", "label_join");
    instant("function", "NAME(m)", "info");
    rows.add(instant("group_left", _ -> "m * on (instance) group_left (big) target_info"));
    rows.add(instant("group_right", _ -> "target_info * on (instance) group_right (big) m"));
    rows.add(
        instant(
            "count_values with a long name", _ -> "count_values by (id, le) (" + value + ", m)"));
    rows.add(
        tenfold("nested label_join", "label_join(%s, \"a\", \"\"" + ", \"a\"".repeat(10) + ")"));
    rows.add(
        tenfold(
            "nested label_replace",
            "label_replace(%s, \"a\", \"" + "$1".repeat(10) + "\", \"a\", \"(.*)\")"));
  }

  /** Nests a call that makes a label ten times as long. */
  private static Row tenfold(String name, String call) {
    return instant(
        name,
        limits -> {
          String query = "label_replace(vector(1), \"a\", \"x\", \"\", \"\")";
          for (long length = 1; length < limits.tenTimesReadMemory(1); length *= 10) {
            query = call.replace("%s", query);
          }
          return count(query);
        });
  }

  private void texts() {
    rows.add(instant("many regular expressions", limits -> regexSelector(limits) + " or small"));
    rows.add(instant("the longest query", _ -> longestQuery()));
    rows.add(
        instant(
            "a query nested too deeply",
            _ -> {
              int depth = Limits.TIMES * Parser.DEPTH_MAX;
              return "(".repeat(depth) + "small" + ")".repeat(depth);
            }));
    rows.add(
        Row.of(
            "a query that is too long",
            Setup.MORE_SERIES,
            limits ->
                instantQuery(
                    "POST", limits, "small" + " ".repeat(Limits.TIMES * Parser.LENGTH_MAX))));
  }

  private void longHistogram() {
    for (String query :
        List.of("histogram_quantile(0.99, rate(latency[30d]))", "sum_over_time(latency[30d])")) {
      rows.add(ofLongHistogram(query).answered());
    }
    // One of each kind: every row decodes the whole series, which takes seconds.
    for (String function :
        List.of("avg_over_time(", "changes(", "last_over_time(", "quantile_over_time(0.5, ")) {
      rows.add(ofLongHistogram(function + "latency[30d]) or small"));
    }
    rows.add(ofLongHistogram("latency[30d]"));
    rows.add(ofLongHistogram("rate(latency[30d:10ms])"));
  }

  private void denseBlocks() {
    rows.add(ofDenseBlocks("sum(rate(wide[2d]))").answered());
    for (String query :
        List.of(
            "long[2d]",
            "wide[2d]",
            "sum_over_time(long[2d])",
            "quantile_over_time(0.5, long[2d])",
            "topk(3, wide offset 23h59m)",
            "max_over_time(sum(wide)[2d:1m])")) {
      rows.add(ofDenseBlocks(query));
    }
  }

  private static Row ofDenseBlocks(String query) {
    return Row.of(
            "dense blocks: " + query, Setup.DENSE, limits -> instantQuery("POST", limits, query))
        .inFamily("dense blocks");
  }

  private static Row ofLongHistogram(String query) {
    return Row.of(query, Setup.LONG_HISTOGRAM, limits -> instantQuery("POST", limits, query))
        .inFamily("long histogram");
  }

  private void overSteps(String kind, String template, String names) {
    for (String name : names.split(" ", -1)) {
      String query = template.replace("NAME", name);
      rows.add(overSteps(kind + " " + name, _ -> query).covering(kind + " " + name).inFamily(kind));
    }
  }

  private void instant(String kind, String template, String names) {
    for (String name : names.split(" ", -1)) {
      String query = template.replace("NAME", name);
      rows.add(
          instant(kind + " " + name, limits -> query.replace("LONG", longRange(limits)))
              .covering(kind + " " + name)
              .inFamily(kind));
    }
  }

  /** The long subquery is refused before the function runs, hence the row of many series. */
  private void overRanges(String template, String names) {
    instant("function", template.replace("RANGE", "vector(time())[LONG]") + " or small", names);
    for (String name : names.split(" ", -1)) {
      String query = template.replace("NAME", name).replace("RANGE", "m[5m]");
      rows.add(overSteps(name + " over many series", _ -> query).inFamily("many series"));
    }
  }

  private static Row overSteps(String name, Function<Limits, String> query) {
    return Row.of(name, Setup.SERIES, limits -> rangeQuery("POST", limits, query.apply(limits)));
  }

  private static Row instant(String name, Function<Limits, String> query) {
    return Row.of(name, Setup.SERIES, limits -> instantQuery("POST", limits, query.apply(limits)));
  }

  private static Request rangeQuery(String method, Limits limits, String query) {
    long start = limits.timeSeconds();
    String range =
        "&step=" + STEP_MS + "ms&start=" + start + "&end=" + (start + Setup.STEPS * STEP_MS / 1000);
    return Request.withParameters(method, "/api/v1/query_range", parameter("query", query) + range);
  }

  static Request instantQuery(String method, Limits limits, String query) {
    return Request.withParameters(
        method, "/api/v1/query", parameter("query", query) + "&time=" + limits.timeSeconds());
  }

  static String longRange(Limits limits) {
    return limits.tenTimesReadMemory(Double.BYTES) + "ms:1ms";
  }

  /** So many selectors of {@code m} that their series take ten times the memory for reads. */
  static int selectorCount(Limits limits) {
    return limits.tenTimesReadMemory((long) SELECTED_SERIES_BYTES * Setup.seriesCount(limits));
  }

  /** One of many different selectors of all series of {@code m}. */
  static String selector(int number) {
    return "m{id!=\"x" + number + "\"}";
  }

  /** A selector whose regular expressions, compiled, take ten times the memory for reads. */
  static String regexSelector(Limits limits) {
    return IntStream.range(0, limits.tenTimesReadMemory(REGEX_BYTES))
        .mapToObj(i -> "a=~\"[a-z]{1000}" + i + "\"")
        .collect(Collectors.joining(",", "m{", "}"));
  }

  /** As many terms as the parser takes; its tree is many times the size of the text. */
  static String longestQuery() {
    return sum(Parser.LENGTH_MAX / "(1+)".length() - 1, _ -> "1");
  }

  private static String count(String query) {
    return "count(" + query + ")";
  }

  /** A balanced sum, which no limit on nesting refuses. */
  static String sum(int terms, IntFunction<String> term) {
    return sum(0, terms, term);
  }

  private static String sum(int from, int to, IntFunction<String> term) {
    int middle = (from + to) / 2;
    return to - from == 1
        ? term.apply(from)
        : "(" + sum(from, middle, term) + "+" + sum(middle, to, term) + ")";
  }
}
