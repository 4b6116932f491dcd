package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.testing.CortexProcess;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A tenant's HA pair moves from a running Thanos or Cortex to a scaled-out cluster, by the steps of
 * docs/moving.md. It writes to the old system, then to both, and then only to the cluster.
 */
@Nightly
final class LiveMoveTest {

  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String TENANT = "shop";
  private static final String TENANT_HEADER = "X-Scope-OrgID";
  private static final int PODS = 8;
  private static final int PHASE_S = 12;
  private static final List<String> QUERIES =
      List.of("sum(up)", "count({job='web'})", "count by (__name__, cluster, pod) ({job='web'})");

  @RegisterExtension final Workshop workshop = new Workshop();

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Map<Prometheus, String> pair = new LinkedHashMap<>();
  private int commands;

  /** A system as the tenant uses it. */
  private record Store(URI write, String tenantHeader, URI queryRange) {

    String remoteWriteEntry() {
      return "{ url: '%s', headers: { %s: %s }, queue_config: { batch_send_deadline: 1s } }"
          .formatted(write, tenantHeader, TENANT);
    }

    static Store of(URI server) {
      return new Store(
          server.resolve("/api/v1/write"), TENANT_HEADER, server.resolve("/api/v1/query_range"));
    }
  }

  private interface Import {
    void into(NodeProcess node) throws Exception;
  }

  @Test
  void fromThanosReceive() throws Exception {
    Path bucket = workshop.directory().resolve("bucket");
    String writes = "127.0.0.1:" + workshop.ports().next();
    Thanos receive =
        Thanos.start(
            workshop,
            "receive",
            "--remote-write.address=" + writes,
            "--receive.capnproto-address=127.0.0.1:" + workshop.ports().next(),
            "--tsdb.path=" + workshop.directory().resolve("receive"),
            "--label=receive_replica=\"0\"",
            "--label=receive_cluster=\"eu\"",
            Thanos.bucketOption(bucket));
    Store thanos =
        new Store(
            URI.create("http://" + writes + "/api/v1/receive"),
            "THANOS-TENANT",
            Thanos.query(workshop, receive).http().resolve("/api/v1/query_range"));

    move(
        thanos,
        "replica",
        node -> {
          receive.restart();
          String advice = "--label receive_cluster= --label receive_replica=";
          assertThat(run(node, 5, "import", "" + bucket)).contains("add: " + advice);
          importAfterDryRun(node, bucket, advice.split(" "));
        });
  }

  /** Three servers, so that the bucket has each sample three times. */
  @Test
  void fromCortex() throws Exception {
    List<CortexProcess> servers =
        CortexProcess.cluster(CortexProcess.PROGRAM.orSkip(), workshop.directory(), 3);
    servers.forEach(server -> workshop.process(server).start());
    servers.forEach(CortexProcess::awaitReady);
    URI first = servers.getFirst().http();
    Store cortex =
        new Store(
            first.resolve(CortexProcess.WRITE_PATH),
            TENANT_HEADER,
            first.resolve(CortexProcess.QUERY_PREFIX + "/api/v1/query_range"));

    move(
        cortex,
        "__replica__",
        node -> {
          for (CortexProcess server : servers) {
            HttpRequest flush =
                HttpRequest.newBuilder(server.http().resolve("/ingester/flush?wait=true"))
                    .POST(BodyPublishers.noBody())
                    .build();
            assertThat(client.send(flush, BodyHandlers.discarding()).statusCode()).isEqualTo(204);
          }
          importAfterDryRun(node, CortexProcess.bucket(workshop.directory()));
        });
  }

  private void move(Store old, String replicaLabel, Import history) throws Exception {
    Path prometheus = Prometheus.programOrSkip();
    Cluster cluster = scaledOutCluster();
    NodeProcess node = cluster.node(1);
    run(node, 0, "settings", "retention_time=2y");
    if (!replicaLabel.equals("__replica__")) {
      run(node, 0, "settings", "ha_replica_label=" + replicaLabel);
    }
    run(node, 0, "settings", "tenant_label=tenant");
    Store fresh = Store.of(cluster.node(2).http());

    startPair(prometheus, replicaLabel);
    writeTo(old);
    // Until both servers scrape, an answer depends on which of them a system has chosen.
    pair.keySet().forEach(server -> awaitSamples(Store.of(server.http()), 0));
    long beginS = awaitSamples(old, 1);
    awaitSamples(old, PHASE_S);

    writeTo(old, fresh);
    awaitSamples(fresh, PHASE_S);
    awaitSamples(old, 1);
    assertThat(points(fresh, "sum(up)", beginS, beginS + PHASE_S)).isEmpty();
    history.into(node);
    awaitSamples(old, 2);

    writeTo(fresh);
    long endS = awaitSamples(fresh, PHASE_S);

    // After the overlap, the old system answers from its last samples.
    for (String query : QUERIES) {
      Map<String, Double> expected = points(old, query, beginS, endS);
      assertThat(expected).as(query).hasSizeGreaterThan((int) (endS - beginS));
      for (NodeProcess each : cluster.nodes()) {
        assertThat(points(Store.of(each.http()), query, beginS, endS))
            .as("%s on %s", query, each.name())
            .isEqualTo(expected);
      }
    }
    assertThat(points(fresh, "sum(up)", beginS, endS).values()).containsOnly((double) PODS);
    assertEachScrapeIsStoredOnce(fresh, beginS, endS);
  }

  private Cluster scaledOutCluster() throws IOException {
    Cluster cluster = workshop.cluster(4, "shards = 4", "replicas = 3", "admin-api = true").start();
    await("each node lacks one of the shards 1 to 4")
        .atMost(LIMIT)
        .until(() ->
            cluster.nodes().stream()
                .allMatch(node -> node.shards().stream().filter(shard -> shard > 0).count() == 3));
    return cluster;
  }

  private void startPair(Path program, String replicaLabel) throws IOException {
    CountingTarget target = workshop.use(new CountingTarget());
    String pods =
        IntStream.range(0, PODS)
            .mapToObj(
                n -> "{ targets: [ '%s' ], labels: { pod: p%d } }".formatted(target.address(), n))
            .collect(Collectors.joining(", "));
    for (String name : List.of("a", "b")) {
      pair.put(
          workshop.use(Prometheus.startUnconfigured(workshop, program, name)),
          """
          global: { scrape_interval: 1s, external_labels: { cluster: eu, %s: %s } }
          scrape_configs: [ { job_name: web, params: { from: [ %s ] }, static_configs: [ %s ] } ]
          """
              .formatted(replicaLabel, name, name, pods));
    }
  }

  private void writeTo(Store... stores) throws Exception {
    String entries =
        Stream.of(stores)
            .map(Store::remoteWriteEntry)
            .collect(Collectors.joining(", ", "remote_write: [ ", " ]\n"));
    for (Map.Entry<Prometheus, String> server : pair.entrySet()) {
      server.getKey().configure(server.getValue() + entries);
    }
  }

  /** Waits until every pod has a sample so many seconds from now, and returns a time after it. */
  private long awaitSamples(Store store, int seconds) {
    long wantedS = Instant.now().getEpochSecond() + seconds;
    String query = "count(count by (pod) (timestamp(up) > " + wantedS + "))";
    return await("samples in " + store.write)
        .atMost(LIMIT)
        .pollInterval(Duration.ofSeconds(1))
        .until(
            () -> {
              long nowS = Instant.now().getEpochSecond();
              ApiAnswer answer = ask(store, query, nowS, nowS);
              return points(answer).containsValue((double) PODS) ? nowS : 0;
            },
            timeS -> timeS > 0);
  }

  /** Sums hide both gaps and doubled samples, so this counts against the pair's own storage. */
  private void assertEachScrapeIsStoredOnce(Store store, long beginS, long endS) throws Exception {
    String query = "sum by (pod) (count_over_time(up[%ds]))".formatted(endS - beginS);
    Store own = Store.of(pair.keySet().iterator().next().http());
    Map<String, Double> scraped = points(own, query, endS, endS);
    Map<String, Double> stored = points(store, query, endS, endS);
    assertThat(stored).hasSize(PODS).containsOnlyKeys(scraped.keySet());
    // The servers scrape at different moments, so each change between them can add or drop one.
    scraped.forEach(
        (pod, count) -> assertThat(stored.get(pod)).as(pod).isCloseTo(count, within(3.0)));
  }

  private void importAfterDryRun(NodeProcess node, Path bucket, String... options) {
    List<String> command = new ArrayList<>(List.of("import", "" + bucket));
    command.addAll(List.of(options));
    for (String last : List.of("--dry-run", "--scratch=" + workshop.directory())) {
      run(node, 0, Stream.concat(command.stream(), Stream.of(last)).toArray(String[]::new));
    }
  }

  private String run(NodeProcess node, int exitCode, String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--url=" + node.http());
    commands++;
    ServerProcess command =
        workshop.process(commands + "-" + arguments[0], NodeProcess.command(all));
    command.start();
    assertThat(command.awaitExit()).as(command::describe).isEqualTo(exitCode);
    return command.output();
  }

  private ApiAnswer ask(Store store, String query, long beginS, long endS) throws Exception {
    return ApiAnswer.of(
        client,
        store.queryRange,
        store.queryRange.getPath(),
        Map.of("query", query, "start", "" + beginS, "end", "" + endS, "step", "1"),
        Map.of(store.tenantHeader, TENANT));
  }

  private Map<String, Double> points(Store store, String query, long beginS, long endS)
      throws Exception {
    ApiAnswer answer = ask(store, query, beginS, endS);
    assertThat(answer.isSuccess() && !answer.hasRemarks()).as("%s", answer).isTrue();
    return points(answer);
  }

  private static Map<String, Double> points(ApiAnswer answer) {
    Map<String, Double> points = new TreeMap<>();
    for (Map<?, ?> series : answer.series()) {
      for (List<?> point : ApiAnswer.points(series)) {
        points.put(
            new TreeMap<>(ApiAnswer.labels(series))
                + " "
                + (long) ApiAnswer.number(point.getFirst()),
            ApiAnswer.number(point.getLast()));
      }
    }
    return points;
  }
}
