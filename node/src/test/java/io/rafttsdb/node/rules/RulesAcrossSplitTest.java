package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.RecordingAlertmanager;
import io.rafttsdb.node.Slow;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Seal;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One node with two shards, of which shard 0 is sealed. Its clock moves only when told to. */
@Slow
final class RulesAcrossSplitTest {

  private static final Seal SEAL = new Seal(new Piece(0, 2), List.of(2, 3));
  private static final int SERIES = 20;

  private volatile long nowMs = System.currentTimeMillis();
  private RecordingAlertmanager alertmanager;
  private NodesInProcess nodes;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    alertmanager = new RecordingAlertmanager();
    nodes = new NodesInProcess(directory, 1, "shards = 2");
    nodes.setClock(0, () -> nowMs - System.currentTimeMillis());
    nodes.startAll();
    post("/api/v1/cluster/settings?alertmanagers=" + alertmanager.url(), "");
    write("input", SERIES, "");
  }

  @AfterEach
  void stop() {
    nodes.close();
    alertmanager.close();
  }

  @Test
  void slotsThatAreStoredBeforeASplitAreDeliveredAfterIt() throws Exception {
    seal();
    String untilSoon = "input and on() vector(time()) < " + (nowMs + 1500) / 1000.0;
    load("g", "1s", "{record: copy, expr: input}", "{record: brief, expr: " + untilSoon + "}");
    load("hourly", "1h", "{record: rare, expr: input}");
    for (int slot = 0; slot < 3; slot++) {
      advance("g", 1000);
    }
    assertThat(value("count(copy)"))
        .as("those of the open shard")
        .isStrictlyBetween(0.0, 1.0 * SERIES);
    nodes.stop(0);
    nodes.startAll();
    advance("g", 1000);

    nodes.scaleOut(4);

    awaitValue("sum(count_over_time(copy[5m]))", 5 * SERIES);
    awaitValue("count(rare)", SERIES);
    awaitValue("count(last_over_time(brief[5m]))", SERIES);
    assertThat(value("count(brief)")).as("after their stale markers").isNaN();
    advance("g", 1000);
    awaitValue("sum(count_over_time(copy[5m]))", 6 * SERIES);
  }

  @Test
  void slotsOfSeveralEntriesWaitOrAreRecordedAgain() throws Exception {
    int series = 240; // each shard's half fits into a value, but not both, and not two slots
    write("wide", series, "x".repeat(10_000));
    seal();
    load("g", "1s", "{record: copy, expr: wide}");
    assertThat(stored("rule-samples/")).isNotEmpty();
    advance("g", 1000);
    assertThat(stored("rule-slots/")).contains("gapFirstMs");

    nodes.scaleOut(4);

    awaitValue("sum(count_over_time(copy[5m]))", 2 * series);
  }

  @Test
  void alertsFireThroughoutAPauseOfFiveMinutes() throws Exception {
    long beginMs = nowMs;
    load(
        "g",
        "30s",
        "{alert: Old, expr: 'last_over_time(input[3m])'}",
        "{alert: New, expr: vector(time()) > " + (beginMs / 1000 + 200) + "}");
    until("the old alert", () -> !alertmanager.sent("Old").isEmpty());
    seal();
    int slots = 1;
    for (; nowMs - beginMs < Duration.ofMinutes(5).toMillis(); slots++) {
      advance("g", 30_000);
      assertThat(alertmanager.sent("Old").getLast().endsMs()).isGreaterThan(nowMs);
    }
    assertThat(alertmanager.sent("New")).isNotEmpty();

    var _ = home().unseal(SEAL).get();

    awaitValue("sum(count_over_time(ALERTS{alertname='Old'}[10m]))", slots * SERIES);
  }

  private ShardReplica home() {
    return nodes.replica(0).orElseThrow();
  }

  private void seal() throws Exception {
    var _ = home().seal(SEAL).get();
    assertThat(home().storage().seal()).isPresent();
  }

  private String stored(String prefix) {
    return home().storage().keyValues(prefix).stream()
        .map(KeyValue::value)
        .collect(Collectors.joining());
  }

  /** The time of a group's last slot, once that has written all it can; otherwise 0. */
  private long slotMs(String group) throws Exception {
    String json = stored(new GroupKey("ns", group).slotKey());
    GroupStatus status =
        json.isEmpty() ? null : JsonObject.parse(json.getBytes(UTF_8), GroupStatus::of);
    return status == null || status.carryover().isWriting() ? 0 : status.slotMs();
  }

  /** Moves the clock just past the group's next slot, and waits for that. */
  private void advance(String group, long intervalMs) throws Exception {
    long nextMs = slotMs(group) + intervalMs;
    nowMs = nextMs + 100;
    until("the next slot", () -> slotMs(group) == nextMs);
  }

  private void write(String metric, int count, String padding) {
    post(
        "/api/v1/import/prometheus",
        IntStream.range(0, count)
            .mapToObj(i -> metric + "{i=\"" + i + padding + "\"} 1 " + (nowMs - 90_000) + "\n")
            .collect(Collectors.joining()));
  }

  private void load(String group, String interval, String... rules) {
    post(
        "/config/v1/rules/ns",
        "{name: %s, interval: %s, query_offset: 0s, rules: [%s]}"
            .formatted(group, interval, String.join(", ", rules)));
    until("the first slot", () -> slotMs(group) > 0);
  }

  private void post(String path, String body) {
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() -> {
          HttpResponse<String> reply = nodes.post(0, path, body.getBytes(UTF_8));
          assertThat(reply.statusCode() / 100).as(reply.body()).isEqualTo(2);
        });
  }

  private void awaitValue(String expr, int expected) {
    await(expr).atMost(NodesInProcess.LIMIT).until(() -> value(expr), found -> found == expected);
  }

  /** The value of the first result; NaN without one. */
  private double value(String expr) throws Exception {
    String body = nodes.get(0, "/api/v1/query?query=" + URLEncoder.encode(expr, UTF_8)).body();
    return body.contains("\"value\"")
        ? Double.parseDouble(body.replaceAll("(?s).*?\"value\":\\[[^,]*,\"([^\"]*)\".*", "$1"))
        : Double.NaN;
  }

  private static void until(String what, Callable<Boolean> condition) {
    await(what).atMost(NodesInProcess.LIMIT).until(condition);
  }
}
