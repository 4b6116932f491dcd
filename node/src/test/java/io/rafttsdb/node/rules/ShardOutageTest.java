package io.rafttsdb.node.rules;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.RecordingAlertmanager;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.GroupStatus;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.testing.Nightly;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With three copies on five nodes, the shard with the series can fail while shard 0 works. */
@Nightly
final class ShardOutageTest {
  private static final int NODES = 5;
  private static final long OUTAGE_MS = 35_000;

  private RecordingAlertmanager alertmanager;
  private NodesInProcess nodes;
  private int survivor;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    alertmanager = new RecordingAlertmanager();
    nodes = new NodesInProcess(directory, NODES, "");
    nodes.startAll();
    nodes.startScaleOut("shards=1&replicas=3");
    nodes.awaitScaleOut();
    await().atMost(LIMIT).until(() -> holders().size() == 3);
  }

  @AfterEach
  void stop() {
    nodes.close();
    alertmanager.close();
  }

  @Test
  void theWatchdogStopsAndFiringAlertsOutlastTheOutage() throws Exception {
    List<Integer> holders = holders();
    survivor = holders.getLast();
    nodes.stop(holders.get(0));
    post("/api/v1/cluster/settings?alertmanagers=" + alertmanager.url(), "");
    load("watchdog", "{alert: Watchdog, expr: vector(1)}");
    load("g", "{alert: Firing, expr: 'last_over_time(input[30s])'}");
    post("/api/v1/import/prometheus", "input 1\n");
    await()
        .atMost(LIMIT)
        .until(() ->
            !alertmanager.sent("Firing").isEmpty() && !alertmanager.sent("Watchdog").isEmpty());

    nodes.stop(holders.get(1));
    await("the watchdog stands still")
        .atMost(LIMIT)
        .until(() -> System.currentTimeMillis() - status("watchdog").finishedMs() > OUTAGE_MS);
    long endMs = System.currentTimeMillis();
    nodes.start(holders.get(1));

    await().atMost(LIMIT).until(() -> status("g").slotMs() > endMs);
    assertThat(status("g").carryover().outageMs()).isPositive();
    assertThat(nodes.get(survivor, "/api/v1/alerts").body()).contains("\"Firing\"");
  }

  private List<Integer> holders() {
    return IntStream.range(0, NODES)
        .filter(node -> nodes.shards(node).localReplicas().size() > 1)
        .boxed()
        .toList();
  }

  private GroupStatus status(String group) throws IOException {
    String key = new GroupKey("ns", group).slotKey();
    String json = nodes.shards(survivor).home().storage().keyValues(key).getFirst().value();
    return JsonRecords.read(json, GroupStatus.class);
  }

  private void load(String group, String rule) {
    post(
        "/config/v1/rules/ns",
        "{name: " + group + ", interval: 2s, query_offset: 0s, rules: [" + rule + "]}");
  }

  private void post(String path, String body) {
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> {
          HttpResponse<String> reply = nodes.post(survivor, path, body.getBytes(UTF_8));
          assertThat(reply.statusCode() / 100).as(reply.body()).isEqualTo(2);
        });
  }
}
