package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.Node;
import io.rafttsdb.node.config.ConfigReader;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.testing.FreePorts;
import io.rafttsdb.testing.Slow;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code raft-tsdb settings} and its endpoint on two nodes of this process: one of them follows.
 */
@Slow
final class SettingsCommandTest {

  private static final Duration START_MAX = Duration.ofSeconds(30);

  @TempDir Path directory;
  private final List<Node> nodes = new ArrayList<>();
  private final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();
  private List<Integer> ports = List.of();

  @BeforeEach
  void start() throws Exception {
    ports = FreePorts.take(4);
    for (int i = 0; i < 2; i++) {
      String conf =
          """
          raft-tsdb {
            name = node%d
            http-address = "127.0.0.1:%d"
            raft-address = "127.0.0.1:%d"
            storage.path = "%s"
            storage.retention-size = 3GB
            storage.block-encoding = dense
            self-monitoring.enabled = false
            members = [
              { name = node0, http = "127.0.0.1:%d", raft = "127.0.0.1:%d" }
              { name = node1, http = "127.0.0.1:%d", raft = "127.0.0.1:%d" }
            ]
          }
          """
              .formatted(
                  i,
                  ports.get(2 * i),
                  ports.get(2 * i + 1),
                  directory.resolve("node" + i),
                  ports.get(0),
                  ports.get(1),
                  ports.get(2),
                  ports.get(3));
      Path file = Files.writeString(directory.resolve(i + ".conf"), conf);
      nodes.add(
          Node.start(
              ConfigReader.read(file, Map.of()),
              InstantSource.system(),
              new Random(i),
              (reason, cause) -> failures.add(reason)));
    }
    await().atMost(START_MAX).until(() -> asked(0).exitCode() + asked(1).exitCode() == 0);
    await().atMost(START_MAX).until(() -> status(0).contains("\"ready\" : true"));
    await().atMost(START_MAX).until(() -> status(1).contains("\"ready\" : true"));
  }

  @AfterEach
  void close() {
    nodes.forEach(Node::close);
    assertThat(failures).isEmpty();
  }

  private String url(int node) {
    return "http://127.0.0.1:" + ports.get(2 * node);
  }

  private Program.Run asked(int node, String... words) {
    List<String> all = new ArrayList<>(List.of("settings", "--url", url(node)));
    all.addAll(List.of(words));
    return Program.run(all.toArray(String[]::new));
  }

  private Program.Run as(String tenant, String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(List.of("--tenant", tenant, "--url", url(1)));
    return Program.run(all.toArray(String[]::new));
  }

  @Test
  void aTenantCanBeChosenOnceTheLabelIsSetAndNeverForTheWholeCluster() {
    for (String command : List.of("write m\t1", "delete m --yes", "rules delete all", "bench")) {
      Program.Run refused = as("shop", command.split(" "));
      assertThat(refused.out()).as(command).contains("the cluster has no tenants");
      assertThat(refused.exitCode()).as(command).isEqualTo(ExitCode.NOT_DONE);
    }
    for (String command : List.of("settings retention_time=1d", "status", "queries --cancel a/b")) {
      Program.Run refused = as("shop", command.split(" "));
      assertThat(refused.err()).as(command).contains("takes no tenant: leave out --tenant");
      assertThat(refused.exitCode()).as(command).isEqualTo(ExitCode.USAGE);
    }
    assertThat(as("shop|blog", "query", "m").err()).contains("--tenant: expected 1 to 128");

    await().atMost(START_MAX).until(() -> asked(1, "tenant_label=team", "--yes").exitCode() == 0);
    await().atMost(START_MAX).until(() -> as("shop", "write", "m 1").exitCode() == 0);
    assertThat(as("blog", "write", "m 2").exitCode()).isZero();
    assertThat(as("shop", "query", "m").out()).contains("team=\"shop\"").doesNotContain("blog");
    assertThat(as("blog", "delete", "m", "--dry-run").out())
        .contains("team=\"blog\"")
        .doesNotContain("shop");
  }

  private String status(int node) throws Exception {
    return send(HttpRequest.newBuilder(URI.create(url(node) + "/api/v1/cluster/status"))).body();
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request.build(), BodyHandlers.ofString(UTF_8));
    }
  }

  private HttpResponse<String> post(int node, String form) throws Exception {
    return send(
        HttpRequest.newBuilder(URI.create(url(node) + "/api/v1/cluster/settings"))
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(BodyPublishers.ofString(form)));
  }

  @Test
  void anyNodeShowsAndChangesSettings() throws Exception {
    assertThat(asked(1).out().lines())
        .containsExactly(
            "block_range                  2h",
            "out_of_order_window          0s",
            "retention_time               none",
            "retention_size               3GB",
            "block_range_factor           2",
            "ha_replica_label             __replica__",
            "ha_cluster_label             cluster",
            "ha_failover_timeout          1m",
            "ha_max_clusters              100",
            "receive_relabel_configs      ",
            "max_global_series_per_user   none",
            "max_global_series_per_metric none",
            "influx_bucket_label          bucket",
            "promote_resource_attributes  *",
            "ignore_resource_attributes   telemetry.*,os.*,process.*,webengine.*,service.version,"
                + "host.arch,host.cpu.*,host.image.*,host.ip,host.mac,host.type,container.command*,"
                + "container.image.*,container.runtime*,k8s.pod.start_time",
            "otlp_instance_from_host      true",
            "distinct_sources             true",
            "start_time_zeros             true",
            "block_encoding               dense",
            "retention_filter             ",
            "tenant_label                 ",
            "max_series_per_tenant        none",
            "max_series_overrides         ",
            "max_tenants                  1000",
            "max_tenant_label_bytes       8192",
            "max_exemplars_per_tenant     10000",
            "max_rules_per_tenant         1000",
            "max_sample_rate_per_tenant   none",
            "max_query_samples_per_tenant none",
            "evaluation_interval          1m",
            "rule_query_offset            10s",
            "rules_catch_up               1h",
            "rule_lookback_delta          5m",
            "external_url                 ",
            "external_labels              ",
            "alert_relabel_configs        ",
            "alertmanagers                ",
            "replicas                     all",
            "balance                      on",
            "replace_after                30m",
            "move_rate                    64MB");
    for (int node = 0; node < 2; node++) {
      Program.Run changed =
          asked(node, "retention_time=" + (30 + node) + "d", "out_of_order_window=30m");
      assertThat(changed.out())
          .contains("retention_time               " + (30 + node) + "d")
          .contains("out_of_order_window          30m")
          .contains("retention_size               3GB");
      assertThat(changed.exitCode()).isZero();
    }
    for (int node = 0; node < 2; node++) {
      int asked = node;
      await().atMost(START_MAX).until(() -> asked(asked).out().contains("31d"));
    }
    assertThat(asked(0, "--json").out()).containsPattern("\"appliedIndex\" : \\d+");

    assertThat(asked(1, "block_encoding=dense").out())
        .containsPattern("block_encoding +dense")
        .contains("raft-tsdb convert");
    assertThat(asked(0, "block_encoding=prometheus").out()).contains("stay dense");

    HttpResponse<String> form = post(1, "retention_size=10GB&retention_time=none");
    assertThat(form.statusCode()).isEqualTo(200);
    assertThat(form.body())
        .contains("\"retention_size\" : \"10GB\"")
        .contains("\"retention_time\" : \"none\"")
        .contains("\"out_of_order_window\" : \"30m\"");
  }

  @Test
  void aRefusedRequestChangesNothing() throws Exception {
    assertThat(post(0, "rules_catch_up=7m&retention_filter=up%7B%7D:1s").statusCode())
        .isEqualTo(400);
    assertThat(post(0, "balance=on").body()).contains("\"rules_catch_up\" : \"1h\"");
  }

  @Test
  void anInvalidSettingIsRejectedWithTheExpectedForm() throws Exception {
    assertThat(post(0, "retention=1d").body())
        .contains("expected one or more of [out_of_order_window, retention_time")
        .contains("got [retention]");
    assertThat(post(0, "retention=1d").statusCode()).isEqualTo(400);
    assertThat(post(0, "retention_time=soon").body()).contains("retention_time: \"soon\"");
    assertThat(post(1, "retention_time=0s").statusCode()).isEqualTo(400);
    Program.Run fixed = asked(1, "block_range=1h");
    assertThat(fixed.out()).contains("not done: ").contains("block_range cannot be changed");
    assertThat(fixed.exitCode()).isEqualTo(ExitCode.NOT_DONE);
  }

  @Test
  void theVersionIsRaisedOnceBothKnowIt() {
    await()
        .atMost(START_MAX)
        .until(() -> status(0).contains("\"clusterVersion\" : " + ClusterVersions.KNOWN));
    await()
        .atMost(START_MAX)
        .until(() -> status(1).contains("\"clusterVersion\" : " + ClusterVersions.KNOWN));
  }
}
