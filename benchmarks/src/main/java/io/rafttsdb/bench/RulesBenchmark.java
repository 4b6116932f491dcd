package io.rafttsdb.bench;

import io.rafttsdb.bench.Contender.RaftTsdb;
import io.rafttsdb.bench.RunningContender.Scrape;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * {@code benchmarks/run rules}: the cost of a thousand recording rules, compared with running the
 * same expressions as queries.
 */
final class RulesBenchmark {

  private static final int GROUPS = 50;
  private static final int RULES = 20;
  private static final Duration INTERVAL = Duration.ofSeconds(15);
  private static final Duration WARM_UP = Duration.ofSeconds(45);
  private static final Duration MEASURED = Duration.ofSeconds(60);
  private static final List<String> METRICS =
      List.of("cpu_usage_user", "cpu_usage_system", "mem_used", "disk_used_percent");
  private static final Pattern HTTP = Pattern.compile("\"http\" : \"([^\"]+)\"");

  private final HttpClient http = HttpClient.newHttpClient();
  private final RunningContender running;
  private final List<URI> nodes = new ArrayList<>();

  private RulesBenchmark(RunningContender running) throws IOException, InterruptedException {
    this.running = running;
    Matcher each = HTTP.matcher(get(running.url().resolve("/api/v1/cluster/members")));
    while (each.find()) {
      nodes.add(URI.create("http://" + each.group(1)));
    }
  }

  /**
   * Runs the benchmark.
   *
   * @param arguments as for {@link IngestBenchmark}; the first workload is written beforehand
   */
  public static void main(String[] arguments) throws Exception {
    IngestOptions options = IngestOptions.parse(arguments);
    Contender contender =
        options.present().stream().filter(RaftTsdb.class::isInstance).findFirst().orElseThrow();
    try (RunningContender running = RunningContender.start(contender, options.data())) {

      IngestRun.write(options.workloads().getFirst(), running.url(), InstantSource.system());
      new RulesBenchmark(running).run();
    }
  }

  private static String expression(int group, int rule) {
    return "sum by (region) (rate(%s{hostname=~\"host_%d.*\"}[%dm]))"
        .formatted(METRICS.get(rule % METRICS.size()), group % 10, 5 + rule / METRICS.size());
  }

  private void run() throws IOException, InterruptedException {
    for (int group = 0; group < GROUPS; group++) {
      StringBuilder yaml = new StringBuilder("interval: 15s\nname: g").append(group);
      yaml.append("\nrules:\n");
      for (int rule = 0; rule < RULES; rule++) {
        yaml.append("- {record: r").append(group).append('_').append(rule);
        yaml.append(", expr: '").append(expression(group, rule)).append("'}\n");
      }
      send("POST", "/config/v1/rules/bench", yaml.toString());
    }
    TimeUnit.NANOSECONDS.sleep(WARM_UP.toNanos());
    List<Scrape> before = scrapes();
    double ofRules = cores(() -> TimeUnit.NANOSECONDS.sleep(MEASURED.toNanos()));
    List<Scrape> after = scrapes();
    send("DELETE", "/config/v1/rules/bench", "");
    ask(WARM_UP);
    double ofQueries = cores(() -> ask(MEASURED));
    // Measured last, because the JIT stays busy for a while after the writes.
    double atRest = cores(() -> TimeUnit.NANOSECONDS.sleep(MEASURED.toNanos()));
    List<Long> slots = new ArrayList<>();
    for (int node = 0; node < nodes.size(); node++) {
      slots.add(slots(after.get(node)) - slots(before.get(node)));
    }
    System.out.printf(
        Locale.ROOT,
        "%d rules in %d groups: %d slots (%s by node) and %d log entries in %d s%n"
            + "cores at rest %.3f, with rules %.3f, with the same as queries %.3f%n",
        GROUPS * RULES,
        GROUPS,
        slots.stream().mapToLong(Long::longValue).sum(),
        slots.stream().map(String::valueOf).collect(Collectors.joining(", ")),
        (long) after.getFirst().since(before.getFirst(), "raft_tsdb_raft_commit_index"),
        MEASURED.toSeconds(),
        atRest,
        ofRules,
        ofQueries);
  }

  /** The average number of cores that all nodes together use during the work. */
  private double cores(IngestRun.Action work) throws IOException, InterruptedException {
    double before = running.tree().cpuSeconds();
    long begin = System.nanoTime();
    work.run();
    return (running.tree().cpuSeconds() - before) / ((System.nanoTime() - begin) / 1e9);
  }

  /** Queries each expression once per interval, round-robin across the nodes. */
  private void ask(Duration length) throws IOException, InterruptedException {
    long begin = System.nanoTime();
    for (int i = 0; System.nanoTime() - begin < length.toNanos(); i++) {
      long dueNanos = begin + i * (INTERVAL.toNanos() / (GROUPS * RULES));
      TimeUnit.NANOSECONDS.sleep(Math.max(0, dueNanos - System.nanoTime()));
      String query = expression(i / RULES % GROUPS, i % RULES);
      String path = "/api/v1/query?query=" + URLEncoder.encode(query, StandardCharsets.UTF_8);
      String _ = get(nodes.get(i % nodes.size()).resolve(path));
    }
  }

  /** A node without groups lacks the metric. */
  private static long slots(Scrape node) {
    return node.sum("prometheus_rule_group_iterations_total").orElse(0.0).longValue();
  }

  private List<Scrape> scrapes() throws IOException {
    List<Scrape> scrapes = new ArrayList<>();
    for (URI node : nodes) {
      scrapes.add(Scrape.of(node));
    }
    return scrapes;
  }

  private String get(URI address) throws IOException, InterruptedException {
    return http.send(HttpRequest.newBuilder(address).build(), BodyHandlers.ofString()).body();
  }

  private void send(String method, String path, String body)
      throws IOException, InterruptedException {
    HttpResponse<String> answer =
        http.send(
            HttpRequest.newBuilder(nodes.getFirst().resolve(path))
                .method(method, BodyPublishers.ofString(body))
                .build(),
            BodyHandlers.ofString());
    if (answer.statusCode() != 202) {
      throw new IOException("status " + answer.statusCode() + ": " + answer.body());
    }
  }
}
