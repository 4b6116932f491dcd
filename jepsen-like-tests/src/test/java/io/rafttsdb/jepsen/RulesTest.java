package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.QueryResult;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.testing.Executable;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Scope;
import io.rafttsdb.testing.ServerProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Rules of a cluster whose nodes are killed one after the other, with two real Alertmanagers that
 * tell a webhook.
 */
@Nightly
class RulesTest {

  private static final int MINUTES = Scope.size(1, 1, 10);
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long INTERVAL_MS = 2_000;
  private static final long SEED = 20_261_222;

  private static final String RULES =
      """
      groups:
        - name: always
          interval: 2s
          rules:
            - {record: tick, expr: vector(1)}
            - {alert: Watchdog, expr: vector(1), for: 40s}
      """;

  private static final String LATER =
      "groups: [{name: later, interval: 2s, rules: [{alert: Later, expr: vector(1)}]}]\n";

  /** So long it takes until an alert has ended and is active again. */
  private static final Duration PERIOD = Duration.ofSeconds(30);

  private static final String ALERTS =
      """
      groups:
        - name: alerts
          interval: 2s
          rules:
            - &plain
              alert: Plain
              expr: max by () (max_over_time(live_load[10s])) > 0 and on () vector(time()) % 30 < 15
              labels: { by: WHO }
            - { <<: *plain, alert: After, for: 6s }
            - { <<: *plain, alert: Kept, keep_firing_for: 5s }
      """;

  /** Rules in the manner of public mixins, and what a Prometheus is asked in place of each. */
  private static final Map<String, String> EXPRESSIONS =
      Map.of(
          "path:live_requests:rate10s",
          "sum by (path) (rate(live_requests_total[10s]))",
          "cpu:live_load:max10s",
          "max by (cpu) (max_over_time(live_load[10s]))",
          "live_load:quantile",
          "quantile by (job) (0.9, live_load)",
          "live_flapping:count",
          "count by (slot) (live_flapping offset 2s)");

  @RegisterExtension final Workshop workshop = new Workshop();

  private final ConcurrentLinkedQueue<String> notifications = new ConcurrentLinkedQueue<>();
  private final HttpClient http = workshop.use(HttpClient.newHttpClient());

  private static Path alertmanagerOrSkip() {
    return Executable.onPath("prometheus-alertmanager").orSkip();
  }

  @Test
  void noSlotIsMissingAndAnAlertIsSentOnceWhicheverNodeDies() throws Exception {
    Path program = alertmanagerOrSkip();
    String webhook = webhook();
    List<URI> addresses = new ArrayList<>();
    List<ServerProcess> alertmanagers = new ArrayList<>();
    int gossip = workshop.ports().next();
    for (int i = 0; i < 2; i++) {
      URI address = URI.create("http://127.0.0.1:" + workshop.ports().next());
      addresses.add(address);
      int own = i == 0 ? gossip : workshop.ports().next();
      alertmanagers.add(alertmanager(program, i, address, own, gossip, webhook));
    }
    Cluster cluster = workshop.cluster(3).start();
    cluster.nodes().forEach(NodeProcess::awaitReady);
    String settings = "alertmanagers=" + addresses.get(0) + "," + addresses.get(1);
    assertThat(cluster.node(1).post("/api/v1/cluster/settings?" + settings).statusCode())
        .isEqualTo(200);
    put(cluster.node(2), "always", RULES);

    long slots = Duration.ofMinutes(MINUTES).toMillis() / INTERVAL_MS;
    int kills = 0;
    while (ticks(cluster.node(1)).size() <= slots) {
      NodeProcess node = cluster.node(1 + kills++ % 3);
      node.kill();
      int before = ticks(cluster.others(node).getFirst()).size();
      await("slots without " + node.name())
          .atMost(LIMIT)
          .until(() -> ticks(cluster.others(node).getFirst()).size() > before + 2);
      node.start();
      node.awaitReady();
    }

    List<Sample> ticks = ticks(cluster.node(1));
    for (int i = 1; i < ticks.size(); i++) {
      assertThat(ticks.get(i).timestampMs() - ticks.get(i - 1).timestampMs())
          .as("after slot %d of %d", i, ticks.size())
          .isEqualTo(INTERVAL_MS);
    }
    String counted =
        get(
            cluster
                .node(2)
                .http()
                .resolve(
                    "/api/v1/query?query=count_over_time(tick%%5B%dm%%5D)&time=%s"
                        .formatted(MINUTES, ticks.getLast().timestampMs() / 1000.0)));
    assertThat(counted).contains(",\"" + slots + "\"]");
    System.out.println(
        ticks.size() + " slots in a row, " + kills + " nodes killed: " + notifications);
    assertThat(notifications).containsExactly("firing Watchdog");
    long firstMs = ticks.getFirst().timestampMs();
    assertThat(runs(cluster, Map.of("alertname", "Watchdog", "alertstate", "pending"), 0))
        .as("pending once, for exactly its time")
        .containsExactly(new Run(firstMs, firstMs + 40_000));

    alertmanagers.getFirst().signal("STOP");
    long loadedNanos = System.nanoTime();
    put(cluster.node(3), "later", LATER);
    await("the Alertmanager that answers")
        .atMost(LIMIT)
        .until(() -> get(addresses.get(1).resolve("/api/v2/alerts")).contains("Later"));
    System.out.println(
        "beside one that hangs, an Alertmanager heard of a new rule's alert after "
            + Duration.ofNanos(System.nanoTime() - loadedNanos).toMillis()
            + " ms");
    alertmanagers.getFirst().signal("CONT");
  }

  @Test
  void recordedSamplesMatchPrometheus() throws Exception {
    Path program = Prometheus.programOrSkip();
    Cluster cluster = workshop.cluster(3).start();
    cluster.nodes().forEach(NodeProcess::awaitReady);
    LiveTarget target = workshop.use(new LiveTarget(SEED));
    Prometheus prometheus =
        workshop.use(Prometheus.start(workshop, program, target, cluster.node(1).http()));
    StringBuilder rules = new StringBuilder("groups:\n- name: g\n  interval: 2s\n  rules:\n");
    EXPRESSIONS.forEach((name, expr) ->
        rules
            .append("  - {record: '")
            .append(name)
            .append("', expr: '")
            .append(expr)
            .append("'}\n"));
    target.awaitScrapes(15);
    put(cluster.node(2), "live", rules.toString());
    target.awaitScrapes(40);

    int compared = 0;
    for (Map.Entry<String, String> each : EXPRESSIONS.entrySet()) {
      Map<Long, Map<Map<String, String>, Double>> recorded = new TreeMap<>();
      for (TimeSeries series :
          Stored.read(cluster.node(3), each.getKey(), Consistency.LINEARIZABLE).series()) {
        Map<String, String> labels = new HashMap<>(series.labels());
        labels.remove("__name__");
        for (Sample sample : series.samples()) {
          Map<Map<String, String>, Double> atTime =
              recorded.computeIfAbsent(sample.timestampMs(), _ -> new HashMap<>());
          if (!sample.isStale()) {
            atTime.put(labels, sample.value());
          }
        }
      }
      assertThat(recorded).as(each.getKey()).hasSizeGreaterThan(10);
      for (Map.Entry<Long, Map<Map<String, String>, Double>> slot : recorded.entrySet()) {
        assertThat(slot.getValue())
            .as("%s at %d", each.getKey(), slot.getKey())
            .isEqualTo(answer(prometheus, each.getValue(), slot.getKey()));
        compared += slot.getValue().size();
      }
    }
    System.out.println(compared + " recorded samples are a Prometheus's answers");
  }

  /** Both write their ALERTS into the cluster, and tell them apart by a label. */
  @Test
  void alertsChangeTheirStateWhenThoseOfAPrometheusDo() throws Exception {
    Path program = Prometheus.programOrSkip();
    Cluster cluster = workshop.cluster(3).start();
    cluster.nodes().forEach(NodeProcess::awaitReady);
    LiveTarget target = workshop.use(new LiveTarget(SEED));
    Path file =
        Files.writeString(
            workshop.directory().resolve("alerts.yml"), ALERTS.replace("WHO", "prometheus"));
    var _ =
        workshop.use(
            Prometheus.startWithRules(workshop, program, target, file, cluster.node(1).http()));
    target.awaitScrapes(5);
    put(cluster.node(2), "alerts", ALERTS.replace("WHO", "cluster"));

    long fromMs = System.currentTimeMillis() + PERIOD.toMillis(); // both are at work by then
    int changes = 0;
    for (String alert : List.of("Plain", "After", "Kept")) {
      for (String state : List.of("pending", "firing")) {
        if (alert.equals("After") || state.equals("firing")) {
          await(state + " " + alert)
              .atMost(PERIOD.multipliedBy(5))
              .until(() ->
                  runs(cluster, "cluster", alert, state, fromMs).size() > 1
                      && runs(cluster, "prometheus", alert, state, fromMs).size() > 1);
          List<Run> here = runs(cluster, "cluster", alert, state, fromMs);
          List<Run> there = runs(cluster, "prometheus", alert, state, fromMs);
          for (int i = 0; i < 2; i++) {
            assertThat(here.get(i).beginMs)
                .as("%s is %s", alert, state)
                .isCloseTo(there.get(i).beginMs, within(INTERVAL_MS));
            assertThat(here.get(i).endMs)
                .as("%s is no more %s", alert, state)
                .isCloseTo(there.get(i).endMs, within(INTERVAL_MS));
            changes += 2;
          }
        }
      }
    }
    System.out.println(changes + " changes of alerts within an interval of a Prometheus's");
  }

  /** A time in which an alert had a state; {@code endMs}: when its series ended. */
  private record Run(long beginMs, long endMs) {}

  /** Those that are over, and began after a time. */
  private static List<Run> runs(
      Cluster cluster, String who, String alert, String state, long fromMs) throws Exception {
    return runs(cluster, Map.of("alertname", alert, "alertstate", state, "by", who), fromMs);
  }

  private static List<Run> runs(Cluster cluster, Map<String, String> alert, long fromMs)
      throws Exception {
    Map<String, String> labels = new HashMap<>(alert);
    labels.put("__name__", "ALERTS");
    List<Run> runs = new ArrayList<>();
    for (TimeSeries series :
        Stored.read(cluster.node(3), "ALERTS", Consistency.LINEARIZABLE).series()) {
      long beginMs = 0;
      for (Sample sample : series.labels().equals(labels) ? series.samples() : List.<Sample>of()) {
        if (!sample.isStale()) {
          beginMs = beginMs == 0 ? sample.timestampMs() : beginMs;
        } else if (beginMs > fromMs) {
          runs.add(new Run(beginMs, sample.timestampMs()));
          beginMs = 0;
        } else {
          beginMs = 0;
        }
      }
    }
    return runs;
  }

  private static Map<Map<String, String>, Double> answer(
      Prometheus prometheus, String query, long timeMs) throws Exception {
    Map<Map<String, String>, Double> values = new HashMap<>();
    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(prometheus.http())))) {
      QueryResult result = client.query(query, Instant.ofEpochMilli(timeMs), ReadOptions.DEFAULT);
      if (result.value() instanceof QueryResult.Vector vector) {
        for (TimeSeries series : vector.series()) {
          values.put(series.labels(), series.samples().getFirst().value());
        }
      }
    }
    return values;
  }

  private String webhook() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          Config told =
              ConfigFactory.parseString(
                  new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          for (Config alert : told.getConfigList("alerts")) {
            notifications.add(
                alert.getString("status") + " " + alert.getString("labels.alertname"));
          }
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    server.start();
    var _ = workshop.use((AutoCloseable) () -> server.stop(0));
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
  }

  private ServerProcess alertmanager(
      Path program, int number, URI address, int ownGossip, int gossip, String webhook)
      throws IOException {
    String name = "alertmanager" + number;
    Path directory = Files.createDirectories(workshop.directory().resolve(name));
    Path config =
        Files.writeString(
            directory.resolve("config.yml"),
            """
            route: { receiver: hook, group_by: [ alertname ], group_wait: 1s, group_interval: 2s }
            receivers: [ { name: hook, webhook_configs: [ { url: "URL" } ] } ]
            """
                .replace("URL", webhook));
    List<String> command =
        new ArrayList<>(
            List.of(
                program.toString(),
                "--config.file=" + config,
                "--storage.path=" + directory,
                "--web.listen-address=" + address.getAuthority(),
                "--cluster.listen-address=127.0.0.1:" + ownGossip,
                "--cluster.advertise-address=127.0.0.1:" + ownGossip));
    if (ownGossip != gossip) { // one that is told to join itself waits for others
      command.add("--cluster.peer=127.0.0.1:" + gossip);
    }
    ServerProcess process = workshop.process(name, command);
    process.start();
    await(name)
        .atMost(LIMIT)
        .ignoreExceptions()
        .until(() -> get(address.resolve("/-/ready")).contains("OK"));
    return process;
  }

  private String get(URI address) throws IOException, InterruptedException {
    return http.send(HttpRequest.newBuilder(address).build(), BodyHandlers.ofString()).body();
  }

  private void put(NodeProcess node, String namespace, String rules) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(node.http().resolve("/config/v1/rules/" + namespace))
            .PUT(HttpRequest.BodyPublishers.ofString(rules))
            .build();
    assertThat(http.send(request, BodyHandlers.ofString()).statusCode()).isEqualTo(202);
  }

  private static List<Sample> ticks(NodeProcess node) throws Exception {
    List<TimeSeries> found = Stored.read(node, "tick", Consistency.LINEARIZABLE).series();
    return found.isEmpty() ? List.of() : found.getFirst().samples();
  }
}
