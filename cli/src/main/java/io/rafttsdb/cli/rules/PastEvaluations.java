package io.rafttsdb.cli.rules;

import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.Refused;
import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.Recorded.Result;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.model.HistogramEncoding;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What a recording rule yields at past times, which are asked for in ascending order. Fetches many
 * with one range query.
 */
final class PastEvaluations {

  private static final int STEPS_MAX = 1_000;

  /** The number of points to aim for in one answer, which is held in memory as a whole. */
  private static final int POINTS_TARGET = 200_000;

  /** These mean the evaluation's own time only in a query of one step. */
  private static final Pattern OF_RANGE = Pattern.compile("(?i)\\b(start|end|range)\\s*\\(");

  private final ClusterOptions cluster;
  private final HttpClient client;
  private final RuleGroup group;
  private final Rule rule;
  private final Slots slots;
  private final String tenantLabel;
  private final int stepsMax;
  private final Map<Long, Map<Labels, Result>> results = new HashMap<>();
  private final Map<Long, String> failures = new HashMap<>();
  private long fetchedToMs = Long.MIN_VALUE;
  private int steps = 1;

  /**
   * Times at which a group is evaluated, and how far its selectors look back from each. {@code
   * newestMs} is the last that has passed.
   */
  record Slots(long firstMs, long lastMs, long newestMs, long intervalMs, Duration lookback) {}

  /** A failed evaluation has no results. */
  record Evaluation(Map<Labels, Result> results, @Nullable String failure) {}

  record Matrix(List<Points> result) {}

  /** Each point is a time in seconds, and a text. */
  record Points(
      Map<String, String> metric,
      @Nullable List<List<Object>> values,
      @Nullable List<List<Object>> histograms) {}

  PastEvaluations(
      ClusterOptions cluster,
      HttpClient client,
      RuleGroup group,
      Rule rule,
      Slots slots,
      String tenantLabel) {
    this.tenantLabel = tenantLabel;
    this.cluster = cluster;
    this.client = client;
    this.group = group;
    this.rule = rule;
    this.slots = slots;
    this.stepsMax = OF_RANGE.matcher(rule.expr()).find() ? 1 : STEPS_MAX;
  }

  Evaluation at(long timeMs) throws IOException, InterruptedException {
    while (timeMs > fetchedToMs) {
      fetchFrom(timeMs);
    }
    Map<Labels, Result> found = results.getOrDefault(timeMs, Map.of());
    String failure =
        group.limit() > 0 && found.size() > group.limit()
            ? "exceeded limit of " + group.limit() + " with " + found.size() + " series"
            : failures.get(timeMs);
    return new Evaluation(failure == null ? found : Map.of(), failure);
  }

  /**
   * After a failure the next call asks for less: the answer may be too large, or one step may fail.
   */
  private void fetchFrom(long fromMs) throws IOException, InterruptedException {
    results.clear();
    failures.clear();
    long toMs = Math.min(slots.lastMs + slots.intervalMs, fromMs + (steps - 1) * slots.intervalMs);
    List<Points> answer;
    try {
      answer = query(fromMs, toMs);
    } catch (IOException e) {
      if (steps > 1) {
        steps = Math.ceilDiv(steps, 8);
        return;
      }
      if (!(e instanceof Refused)) {
        throw e;
      }
      failures.put(fromMs, "the node " + e.getMessage());
      fetchedToMs = fromMs;
      return;
    }
    for (Points series : answer) {
      add(series);
    }
    fetchedToMs = toMs;
    steps =
        Math.clamp(POINTS_TARGET / Math.max(1, answer.size()), 1, Math.min(8 * steps, stepsMax));
  }

  private List<Points> query(long fromMs, long toMs) throws IOException, InterruptedException {
    byte[] answer =
        cluster
            .client()
            .request("POST", "/api/v1/query_range")
            .asTenant(cluster.tenant().orElse(null))
            .with("start", Instant.ofEpochMilli(fromMs))
            .with("end", Instant.ofEpochMilli(toMs))
            .with("step", slots.intervalMs + "ms")
            .with("lookback_delta", slots.lookback.toMillis() + "ms")
            .with("nocache", 1)
            .with("histograms", "stored")
            .contentType("application/x-www-form-urlencoded")
            .body(BodyPublishers.ofString("query=" + ClusterClient.escaped(rule.expr())))
            .sendWithRetries(client);
    return JsonRecords.readData(answer, Matrix.class).result;
  }

  private void add(Points series) throws IOException {
    Labels.Builder ofSeries = Labels.EMPTY.toBuilder();
    series.metric.forEach(ofSeries::set);
    Labels recorded = group.recorded(rule, ofSeries.build());
    Labels labels =
        cluster
            .tenant()
            .map(name -> TenantSettings.withTenant(recorded, tenantLabel, name))
            .orElse(recorded);
    for (List<Object> point : requireNonNullElse(series.values, List.<List<Object>>of())) {
      add(
          labels,
          point,
          Result.of(Double.parseDouble(point.getLast().toString().replace("Inf", "Infinity"))));
    }
    for (List<Object> point : requireNonNullElse(series.histograms, List.<List<Object>>of())) {
      if (!(point.getLast() instanceof String stored)) {
        throw new IOException("did not return a native histogram in its stored form");
      }
      add(
          labels,
          point,
          new Result(0, HistogramEncoding.decode(Base64.getDecoder().decode(stored))));
    }
  }

  private void add(Labels labels, List<Object> point, Result result) {
    long timeMs = Math.round(((Number) point.getFirst()).doubleValue() * 1000);
    if (results.computeIfAbsent(timeMs, _ -> new LinkedHashMap<>()).put(labels, result) != null) {
      failures.put(
          timeMs, "vector contains metrics with the same labelset after applying rule labels");
    }
  }
}
