package io.rafttsdb.bench;

import static io.rafttsdb.bench.GeneratedSeries.DAY_MS;
import static io.rafttsdb.bench.GeneratedSeries.HOUR_MS;
import static io.rafttsdb.bench.GeneratedSeries.MINUTE_MS;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.bench.BenchQuery.Kind;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;

/** The panels and lookups of {@link YearBenchmark}, each over three ranges. */
final class YearQueries {

  /** A name and an expression on each line. */
  private static final String PANELS =
      """
      steady_rate sum by (job) (rate(http_requests_total[STEP]))
      steady_rate_5m sum by (job) (rate(http_requests_total[5m]))
      steady_quantile histogram_quantile(0.5, sum by (le) (rate(http_seconds_bucket[STEP])))
      steady_avg avg(avg_over_time(load[STEP]))
      steady_max max(max_over_time(queue_length[STEP]))
      steady_gauge avg(load)
      slo sum(increase(http_requests_total{job="api-0",code="500"}[30d])) \
      / sum(increase(http_requests_total{job="api-0"}[30d]))
      pods_rate sum by (namespace) (rate(container_cpu_periods_total[STEP]))
      pods_regex sum(rate(container_cpu_periods_total{job="kubelet",image!="",pod=~"app-7-.*"}[STEP]))
      pods_by_pod sum by (pod) (rate(container_cpu_periods_total[STEP]))
      pods_topk topk(5, sum by (pod) (rate(container_cpu_periods_total[STEP])))
      pods_ratio avg(rate(container_cpu_throttled_periods_total[STEP]) \
      / rate(container_cpu_periods_total[STEP]))
      pods_and count(container_memory_bytes and on (pod) container_cpu_periods_total)
      """;

  private static final List<Span> SPANS =
      List.of(
          new Span(7, 10 * MINUTE_MS), new Span(30, 30 * MINUTE_MS), new Span(365, 12 * HOUR_MS));

  private YearQueries() {}

  /** The target is the path and query of a URL. */
  record Query(String name, boolean isPanel, String target) {}

  private record Span(int days, long stepMs) {

    Query query(String name, Kind kind, String text, String parameters) {
      BenchQuery query =
          new BenchQuery(
              name, kind, days * DAY_MS, stepMs, text.replace("STEP", stepMs / 1000 + "s"));
      return new Query(
          name + "_" + days + "d",
          kind == Kind.RANGE,
          query.target(YearSeries.END_MS) + parameters);
    }
  }

  static List<Query> all() {
    String job = "{job=\"kubelet\"}";
    List<Query> all = new ArrayList<>();
    for (Span span : SPANS) {
      PANELS
          .lines()
          .map(line -> line.split(" ", 2))
          .forEach(panel -> all.add(span.query(panel[0], Kind.RANGE, panel[1], "&nocache=1")));
      all.add(span.query("lookup_names", Kind.LABEL_VALUES, "__name__", ""));
      all.add(span.query("lookup_pods", Kind.LABEL_VALUES, "pod", ""));
      all.add(
          span.query(
              "lookup_namespaces",
              Kind.LABEL_VALUES,
              "namespace",
              "&match%5B%5D=" + URLEncoder.encode(job, UTF_8)));
      all.add(
          span.query(
              "lookup_series", Kind.SERIES, "container_memory_bytes{namespace=\"team-3\"}", ""));
      all.add(span.query("lookup_limit", Kind.SERIES, job, "&limit=100"));
    }
    return all;
  }
}
