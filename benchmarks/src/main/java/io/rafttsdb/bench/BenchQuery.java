package io.rafttsdb.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;

/**
 * A query of a benchmark.
 *
 * @param rangeMs how far it reaches back from the end of the data; 0 for an instant
 * @param stepMs of a range query
 * @param text an expression, a selector, or a label's name
 */
record BenchQuery(String name, Kind kind, long rangeMs, long stepMs, String text) {

  /** Which endpoint answers it. */
  enum Kind {
    INSTANT,
    RANGE,
    /** A repeated range query, as from a dashboard. It may be served from the result cache. */
    REFRESHED,
    LABEL_VALUES,
    SERIES
  }

  static final String REFRESHED_SUFFIX = "_again";

  private static final long SECOND = 1000;
  private static final long MINUTE = 60 * SECOND;
  private static final long HOUR = 60 * MINUTE;
  private static final String EIGHT_HOSTS = "hostname=~\"host_(1|2|3|4|5|6|7|8)\"";

  /** Queries for 1,000 hosts over half an hour. */
  private static final List<BenchQuery> WIDE =
      List.of(
          instant("one_series", "cpu_usage_user{hostname=\"host_7\"}"),
          instant("one_host_100", "{hostname=\"host_7\"}"),
          instant("rate_by_region", "sum by (region) (rate(net_bytes_recv[5m]))"),
          range(
              "max_8_hosts_30m",
              30 * MINUTE,
              MINUTE,
              "max by (hostname) (cpu_usage_user{" + EIGHT_HOSTS + "})"),
          range("avg_by_dc_30m", 30 * MINUTE, MINUTE, "avg by (datacenter) (cpu_usage_user)"),
          instant("topk_rate", "topk(10, rate(diskio_read_bytes[5m]))"),
          instant(
              "topk_high_cardinality",
              "topk(10, sum by (hostname) ({__name__=~\"cpu_.*\",job=\"devops\"}))"),
          instant(
              "histogram_quantile",
              "histogram_quantile(0.99, sum by (le, region)"
                  + " (rate(http_request_duration_seconds_bucket[5m])))"),
          instant("regex_count", "count({hostname=~\"host_1.*7\"})"),
          instant("count_100k", "count({job=\"devops\"})"),
          new BenchQuery("label_values_hostname", Kind.LABEL_VALUES, HOUR, 0, "hostname"),
          new BenchQuery("label_values_name", Kind.LABEL_VALUES, HOUR, 0, "__name__"),
          new BenchQuery("series_of_host", Kind.SERIES, HOUR, 0, "{hostname=\"host_7\"}"));

  /** Queries for 100 hosts over half a day. */
  private static final List<BenchQuery> LONG =
      List.of(
          range("single_12h", 12 * HOUR, MINUTE, "cpu_usage_user{hostname=\"host_7\"}"),
          range(
              "single_rate_12h",
              12 * HOUR,
              MINUTE,
              "rate(net_bytes_recv{hostname=\"host_7\"}[5m])"),
          range(
              "max_8_hosts_1h",
              HOUR,
              MINUTE,
              "max by (hostname) (max_over_time(cpu_usage_user{" + EIGHT_HOSTS + "}[1m]))"),
          range(
              "cpu_max_all_8h",
              8 * HOUR,
              MINUTE,
              "max by (hostname) ({__name__=~\"cpu_usage_.*\"," + EIGHT_HOSTS + "})"),
          range(
              "double_groupby_12h",
              12 * HOUR,
              HOUR,
              "avg by (hostname) (avg_over_time(cpu_usage_user[1h]))"),
          range(
              "rate_by_region_12h",
              12 * HOUR,
              5 * MINUTE,
              "sum by (region) (rate(net_bytes_recv[5m]))"),
          range(
              "histogram_quantile_6h",
              6 * HOUR,
              5 * MINUTE,
              "histogram_quantile(0.99, sum by (le)"
                  + " (rate(http_request_duration_seconds_bucket[5m])))"),
          range("topk_6h", 6 * HOUR, HOUR, "topk(5, avg_over_time(mem_used_percent[1h]))"),
          range(
              "regex_count_6h",
              6 * HOUR,
              10 * MINUTE,
              "count by (region) ({__name__=~\"redis_.*\",hostname=~\"host_.*[37]\"})"));

  /** Appends a {@link Kind#REFRESHED} variant of each named query. */
  private static List<BenchQuery> withRefreshed(List<BenchQuery> queries, String... names) {
    List<BenchQuery> all = new ArrayList<>(queries);
    for (BenchQuery query : queries) {
      if (List.of(names).contains(query.name)) {
        String name = query.name + REFRESHED_SUFFIX;
        all.add(new BenchQuery(name, Kind.REFRESHED, query.rangeMs, query.stepMs, query.text));
      }
    }
    return List.copyOf(all);
  }

  private static BenchQuery instant(String name, String text) {
    return new BenchQuery(name, Kind.INSTANT, 0, 0, text);
  }

  private static BenchQuery range(String name, long rangeMs, long stepMs, String text) {
    return new BenchQuery(name, Kind.RANGE, rangeMs, stepMs, text);
  }

  /** The queries that suit a workload: many hosts over a short time, or few over a long time. */
  static List<BenchQuery> of(Workload workload) {
    long durationMs = workload.samplesPerSeries() * Workload.STEP_MS;
    return durationMs >= 12 * HOUR
        ? withRefreshed(
            LONG, "single_12h", "cpu_max_all_8h", "rate_by_region_12h", "histogram_quantile_6h")
        : withRefreshed(WIDE, "avg_by_dc_30m");
  }

  /**
   * Path and query of the URL.
   *
   * @param endMs the end of the data
   */
  String target(long endMs) {
    String end = seconds(endMs);
    String start = seconds(endMs - rangeMs);
    String escaped = URLEncoder.encode(text, UTF_8);
    return "/api/v1/"
        + switch (kind) {
          case INSTANT -> "query?query=" + escaped + "&time=" + end;
          case RANGE, REFRESHED ->
              "query_range?query="
                  + escaped
                  + "&start="
                  + start
                  + "&end="
                  + end
                  + "&step="
                  + stepMs / SECOND;
          case LABEL_VALUES -> "label/" + escaped + "/values?start=" + start + "&end=" + end;
          case SERIES -> "series?match%5B%5D=" + escaped + "&start=" + start + "&end=" + end;
        };
  }

  private static String seconds(long ms) {
    return Long.toString(ms / SECOND);
  }
}
