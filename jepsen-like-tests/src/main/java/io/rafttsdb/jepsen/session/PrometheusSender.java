package io.rafttsdb.jepsen.session;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.Sample;
import io.rafttsdb.jepsen.LoopbackPorts;
import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.checker.Checker.Verdict.Violation;
import io.rafttsdb.testing.PrometheusProcess;
import io.rafttsdb.testing.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** A real Prometheus that scrapes itself, and writes to the first node of a run. */
final class PrometheusSender implements AutoCloseable {

  static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String SENT = "prometheus_remote_storage_";

  /** With one queue, a sent timestamp means that all older samples are sent too. */
  private static final String CONFIGURATION =
      """
      global: { scrape_interval: 2s }
      scrape_configs: [ { job_name: prometheus, static_configs: [ { targets: [ "SELF" ] } ] } ]
      remote_write:
        - url: NODE
          remote_timeout: 10s
          metadata_config: { send_interval: 5s }
          queue_config: { batch_send_deadline: 1s, max_shards: 1 }
      """;

  private final Stage stage;
  private final URI http =
      URI.create("http://127.0.0.1:" + new LoopbackPorts(new SplittableRandom()).next());
  private final ServerProcess process;

  /** Takes the program from {@code PROMETHEUS_HOME}, else from the PATH. */
  PrometheusSender(Stage stage) throws IOException {
    this.stage = stage;
    Path config = stage.directory().resolve("prometheus.yml");
    URI node = stage.cluster().node(1).http().resolve("/api/v1/write");
    Files.writeString(
        config,
        CONFIGURATION.replace("SELF", http.getAuthority()).replace("NODE", node.toString()));
    Path program =
        PrometheusProcess.PROGRAM
            .path()
            .orElseThrow(() -> new IOException(PrometheusProcess.PROGRAM.ifMissing()));
    Path data = stage.directory().resolve("prometheus");
    this.process = new PrometheusProcess(List.of(program.toString()), config, data, http.getPort());
  }

  /** Returns once the cluster has its first samples. */
  void start() {
    process.start();
    long _ = awaitSent();
  }

  /** Returns the time up to which everything is sent. */
  long awaitSent() {
    long nowMs = InstantSource.system().millis();
    process.await(
        "it has sent what it scraped",
        LIMIT,
        () -> metric(SENT + "queue_highest_sent_timestamp_seconds") > nowMs / 1e3);
    return nowMs;
  }

  /** Compares each node with Prometheus's own storage, and stops Prometheus. */
  Verdict finish() throws IOException, InterruptedException {
    long untilMs = awaitSent();
    long nowNs = stage.recorder().nowNs();
    List<Violation> violations = new ArrayList<>();
    for (String counter : List.of(SENT + "samples_failed_total", SENT + "samples_dropped_total")) {
      if (metric(counter) > 0) {
        violations.add(new Violation(nowNs, counter + " is " + metric(counter)));
      }
    }
    Map<Map<String, String>, List<Sample>> scraped = samples(http, untilMs);
    process.kill();
    for (NodeProcess node : stage.cluster().nodes()) {
      Map<Map<String, String>, List<Sample>> stored = samples(node.http(), untilMs);
      if (!stored.equals(scraped)) {
        violations.add(
            new Violation(
                nowNs,
                node.name()
                    + " differs: "
                    + count(stored)
                    + " samples, expected "
                    + count(scraped)));
      }
    }
    return new Verdict(
        "Prometheus drops nothing, and every node has exactly what it scraped",
        count(scraped),
        0,
        violations);
  }

  private static long count(Map<?, List<Sample>> series) {
    return series.values().stream().mapToLong(List::size).sum();
  }

  private static Map<Map<String, String>, List<Sample>> samples(URI server, long untilMs)
      throws IOException, InterruptedException {
    Map<Map<String, String>, List<Sample>> samples = new HashMap<>();
    ReadQuery query = new ReadQuery(0, untilMs, List.of(Matcher.regex("job", "prometheus")));
    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(server)))) {
      client.remoteRead(query, new ReadOptions(Consistency.LINEARIZABLE, LIMIT)).series().stream()
          .filter(series -> !series.samples().isEmpty())
          .forEach(series ->
              samples
                  .computeIfAbsent(series.labels(), _ -> new ArrayList<>())
                  .addAll(series.samples()));
    }
    return samples;
  }

  private double metric(String name) throws IOException {
    try (InputStream text = http.resolve("/metrics").toURL().openStream()) {
      return new String(text.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith(name + "{"))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }
  }

  @Override
  public void close() {
    process.close();
  }
}
