package io.rafttsdb.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * {@code benchmarks/run tenant-rules}: what ten times the tenants' rules cost, and whether they are
 * evaluated in time beside a ruinous rule and when the leader dies. It fails if one is not.
 */
final class TenantRulesBenchmark {
  private static final int NODES = 3;
  private static final int GROUPS = 30;
  private static final int RULES = 200;
  private static final int SERIES = 20;
  private static final int LOADERS = 8;
  private static final int ATTEMPTS_MAX = 120;
  private static final Duration SCRAPE_INTERVAL = Duration.ofSeconds(15);
  private static final String NAMESPACE = "/config/v1/rules/team";

  /** Runs until its time is up, again and again. */
  private static final String RUINOUS =
      "{name: g, interval: 10s, rules: [{record: r, expr: 'max_over_time(stddev_over_time(vector(time())[10d:1s])[1d:1s])'}]}";

  /** Of the evaluations that were due in a time; each tenant has one alert in each interval. */
  private record Phase(
      String name, double cores, long alertsDue, long missed, LongSummaryStatistics delaysMs) {
    boolean isWhole() {
      return missed == 0 && delaysMs.getCount() == alertsDue;
    }
  }

  private final LocalNodes cluster;
  private final HttpClient http;
  private final AlertDelays alerts;
  private final Duration interval;
  private final InstantSource clock = InstantSource.system();
  private volatile int senders;

  private TenantRulesBenchmark(
      LocalNodes cluster, HttpClient http, AlertDelays alerts, Duration interval) {
    this.cluster = cluster;
    this.http = http;
    this.alerts = alerts;
    this.interval = interval;
  }

  public static void main(String[] arguments) throws Exception {
    Arguments given = Arguments.parse(arguments, "--tenants", "--interval", "--data");
    try (LocalNodes cluster = new LocalNodes(given.path("--data", "data").resolve("rules"), 1);
        HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        AlertDelays alerts = new AlertDelays();
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      cluster.foundUnsplit(NODES, "-Xmx2g", "");
      new NodeBlocks(cluster.url(0)).set("tenant_label=tenant&alertmanagers=" + alerts.url());
      Duration interval = Duration.ofSeconds(given.number("--interval", 120));
      try {
        new TenantRulesBenchmark(cluster, http, alerts, interval)
            .run(given.number("--tenants", 200), threads);
      } finally {
        threads.shutdownNow();
      }
    }
  }

  private void run(int many, ExecutorService threads) throws Exception {
    int few = many / 10;
    senders = many;
    Future<Void> scrapes = threads.submit(this::sendSamples);
    load(0, many, threads);
    pause("starting the groups");
    Phase large = measure(many + " tenants", many);

    // The small run comes second, so that it pays nothing for a cold JVM.
    senders = few;
    for (int tenant = few; tenant < many; tenant++) {
      var _ = send("DELETE", name(tenant), NAMESPACE, "");
    }
    pause("ending the deleted groups");
    Phase small = measure(few + " tenants", few);

    senders = many;
    load(few, many, threads);
    var _ = send("POST", "ruinous", NAMESPACE, RUINOUS);
    pause("starting the groups");
    Phase ruined = measure(many + " tenants and a ruinous rule", many);

    cluster.kill(leader());
    Phase killed = measure("the same after SIGKILL of the leader", many);
    if (scrapes.isDone()) {
      scrapes.get();
    }
    report(large, small, ruined, killed);
  }

  private void report(Phase large, Phase small, Phase ruined, Phase killed) throws IOException {
    Markdown.header(
        "load", List.of("cores", "evaluations", "missed", "alerts", "longest delay, s"));
    List<String> faults = new ArrayList<>();
    for (Phase phase : List.of(small, large, ruined, killed)) {
      Markdown.row(
          phase.name,
          List.of(
              Markdown.number(phase.cores, 2),
              Markdown.number((double) phase.alertsDue * GROUPS, 0),
              Markdown.number((double) phase.missed, 0),
              phase.delaysMs.getCount() + " of " + phase.alertsDue,
              Markdown.number(phase.delaysMs.getMax() / 1e3, 1)));
      if (!phase.isWhole() || phase.delaysMs.getMax() > interval.toMillis()) {
        faults.add(phase.name);
      }
    }
    System.out.println(
        "\nTen times the tenants take "
            + Markdown.number(large.cores / small.cores, 1)
            + " times the CPU time.");
    if (!faults.isEmpty()) {
      throw new IOException("evaluations or alerts were missing or late with " + faults);
    }
  }

  /** Measures one interval, and gives its evaluations another to arrive. */
  private Phase measure(String name, int tenants) throws IOException, InterruptedException {
    System.err.println("measuring " + name);
    ProcessTree nodes = cluster.tree();
    double before = nodes.cpuSecondsWithoutCompilers();
    long endMs = clock.millis() + interval.toMillis();
    TimeUnit.MILLISECONDS.sleep(interval.toMillis());
    double cores = (nodes.cpuSecondsWithoutCompilers() - before) / interval.toSeconds();
    while (true) {
      long missed = (long) tenants * GROUPS - evaluations(endMs);
      Phase phase =
          new Phase(
              name, cores, tenants, missed, alerts.millis(endMs - interval.toMillis(), endMs));
      if (phase.isWhole() || clock.millis() > endMs + interval.toMillis()) {
        System.err.println(phase);
        return phase;
      }
      TimeUnit.SECONDS.sleep(1);
    }
  }

  private void pause(String why) throws InterruptedException {
    System.err.println(why);
    TimeUnit.MILLISECONDS.sleep(interval.toMillis());
  }

  /** Counts the stored results of each group's last rule. */
  private long evaluations(long endMs) throws IOException, InterruptedException {
    String query = "sum(count_over_time(evaluated[" + interval.toMillis() + "ms])) or vector(0)";
    String target =
        "/api/v1/query?query="
            + URLEncoder.encode(query, UTF_8)
            + "&time="
            + Instant.ofEpochMilli(endMs);
    return ConfigFactory.parseString(send("GET", "", target, ""))
        .getConfigList("data.result")
        .getFirst()
        .getLongList("value")
        .getLast();
  }

  private int leader() throws IOException {
    for (int node = 0; node < NODES; node++) {
      String status = HttpConnection.get(cluster.url(node), "/api/v1/cluster/status");
      if (ConfigFactory.parseString(status).getString("role").equals("leader")) {
        return node;
      }
    }
    throw new IOException("the cluster has no leader");
  }

  private void load(int first, int end, ExecutorService threads) throws Exception {
    System.err.println("loading the rules of " + (end - first) + " tenants");
    List<Future<Void>> loaders = new ArrayList<>();
    for (int loader = 0; loader < LOADERS; loader++) {
      int start = first + loader;
      loaders.add(threads.submit(() -> loadEvery(start, end)));
    }
    for (Future<Void> loader : loaders) {
      loader.get();
    }
  }

  private Void loadEvery(int first, int end) throws IOException, InterruptedException {
    for (int tenant = first; tenant < end; tenant += LOADERS) {
      var _ =
          send(
              "PUT",
              name(tenant),
              NAMESPACE,
              "groups: " + IntStream.range(0, GROUPS).mapToObj(this::group).toList());
    }
    return null;
  }

  /** Sums of rates, each with an alert that reads it and stays silent. */
  private String group(int group) {
    int size = RULES / GROUPS + (group < RULES % GROUPS ? 1 : 0);
    List<String> rules = new ArrayList<>(group == 0 ? List.of(AlertDelays.RULE) : List.of());
    for (int rule = 0; rules.size() < size - 1; rule++) {
      String metric = "job:requests:rate_" + group + "_" + rule / 2;
      rules.add(
          rule % 2 == 0
              ? "{record: '" + metric + "', expr: 'sum by (job) (rate(requests_total[5m]))'}"
              : "{alert: Busy, expr: '" + metric + " > 1000', for: 5m}");
    }
    rules.add("{record: evaluated, expr: 'sum(requests_total)', labels: {group: g" + group + "}}");
    return "{name: g%d, interval: %ds, query_offset: 0s, rules: %s}"
        .formatted(group, interval.toSeconds(), rules);
  }

  private Void sendSamples() throws IOException, InterruptedException {
    for (long round = 0; true; round++) {
      StringBuilder lines = new StringBuilder();
      for (int series = 0; series < SERIES; series++) {
        lines.append(
            "requests_total{job=\"j%d\",pod=\"p%d\"} %d\n".formatted(series % 2, series, round));
      }
      int count = senders;
      long startNanos = System.nanoTime();
      for (int tenant = 0; tenant < count; tenant++) {
        var _ = send("POST", name(tenant), "/api/v1/import/prometheus", lines.toString());
        long nextNanos = startNanos + SCRAPE_INTERVAL.toNanos() * (tenant + 1) / count;
        TimeUnit.NANOSECONDS.sleep(nextNanos - System.nanoTime());
      }
    }
  }

  private static String name(int tenant) {
    return "team-" + tenant;
  }

  /** Tries the next node while one is down or answers 503. An empty tenant is the operator. */
  private String send(String method, String tenant, String target, String body)
      throws IOException, InterruptedException {
    String problem = "";
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      int node = Math.floorMod(tenant.hashCode() + attempt, NODES);
      HttpRequest.Builder request =
          HttpRequest.newBuilder(cluster.url(node).resolve(target))
              .method(method, BodyPublishers.ofString(body));
      if (!tenant.isEmpty()) {
        request.header("X-Scope-OrgID", tenant);
      }
      HttpResponse<String> answer;
      try {
        answer = http.send(request.build(), BodyHandlers.ofString());
      } catch (IOException e) {
        problem = e.toString();
        continue;
      }
      if (answer.statusCode() / 100 == 2) {
        return answer.body();
      }
      problem = answer.statusCode() + " " + answer.body();
      if (answer.statusCode() != 503) {
        break;
      }
      TimeUnit.MILLISECONDS.sleep(500);
    }
    throw new IOException(method + " " + target + " of " + tenant + " failed: " + problem);
  }
}
