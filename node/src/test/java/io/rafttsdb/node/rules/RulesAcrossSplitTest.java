package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.RecordingAlertmanager;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.GroupStatus;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Slow;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * One node with two shards, of which shard 0 is sealed. Its wall clock moves only when told to, so
 * that a slow split is no outage; rules may run a few seconds ahead of it.
 */
@Slow
final class RulesAcrossSplitTest {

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
    long soonMs = nowMs + 4000;
    String untilSoon = "input and on() vector(time()) < " + soonMs / 1000.0;
    load("g", "1s", "{record: copy, expr: input}", "{record: brief, expr: " + untilSoon + "}");
    long firstMs = slotMs("g");
    load("hourly", "1h", "{record: rare, expr: input}");
    while (slotMs("g") <= soonMs) {
      advance("g", 1000);
    }
    assertThat(value("count(copy)"))
        .as("those of the open shard")
        .isStrictlyBetween(0.0, 1.0 * SERIES);
    nodes.stop(0);
    nodes.startAll();
    advance("g", 1000);

    nodes.scaleOut(4);

    awaitEverySlot("copy", firstMs, 1000, SERIES);
    awaitValue("count(rare)", SERIES);
    awaitValue("count(last_over_time(brief[5m]))", SERIES);
    assertThat(value("count(brief)")).as("after their stale markers").isNaN();
    advance("g", 1000);
    awaitEverySlot("copy", firstMs, 1000, SERIES);

    AtomicInteger series = new AtomicInteger(); // a repeated sample is no backlog
    until(
        "the backlog is published for nodes without series",
        () -> {
          // An outage. A slot that runs during the jump ends after it, so then there was none.
          if (series.get() % 100 == 0) {
            nowMs = slotMs("g") + Duration.ofSeconds(50).toMillis();
          }
          write("buffered", series.incrementAndGet(), "");
          return !stored("rule-backlog").isEmpty();
        });
  }

  @Test
  void slotsOfSeveralEntriesWaitOrAreRecordedAgain() throws Exception {
    int series = 240; // each shard's half fits into a value, but not both, and not two slots
    write("wide", series, "x".repeat(10_000));
    seal();
    String untilNow = "input and on() vector(time()) <= " + nowMs / 1000.0;
    load("g", "7s", "{record: copy, expr: wide}", "{alert: Brief, expr: " + untilNow + "}");
    long firstMs = slotMs("g");
    assertThat(stored("rule-samples/")).isNotEmpty();
    advance("g", 7000);
    assertThat(stored("rule-slots/")).contains("gapFirstMs");

    nodes.scaleOut(4);

    awaitEverySlot("copy", firstMs, 7000, series);
    until(
        "the alerts end with the slot that could not wait",
        () -> Double.isNaN(value("count({alertname='Brief'})")));
  }

  @Test
  @Nightly
  void alertsFireThroughoutAPauseOfFiveMinutes() throws Exception {
    long beginMs = nowMs;
    load(
        "g",
        "30s",
        "{alert: Old, expr: 'last_over_time(input[3m])'}",
        "{alert: New, expr: vector(time()) > " + (beginMs / 1000 + 200) + "}");
    until("the old alert", () -> !alertmanager.sent("Old").isEmpty());
    seal();
    long firstMs = slotMs("g");
    while (nowMs - beginMs < Duration.ofMinutes(5).toMillis()) {
      advance("g", 30_000);
      assertThat(alertmanager.sent("Old").getLast().endsMs()).isGreaterThan(nowMs);
    }
    assertThat(alertmanager.sent("New")).isNotEmpty();

    nodes.abortSplit();

    awaitEverySlot("ALERTS{alertname='Old'}", firstMs, 30_000, SERIES);
  }

  private ShardReplica home() {
    return nodes.replica(0).orElseThrow();
  }

  private void seal() {
    nodes.holdSplit(List.of(2, 3));
  }

  private String stored(String prefix) {
    return home().storage().keyValues(prefix).stream()
        .map(KeyValue::value)
        .collect(Collectors.joining());
  }

  /** Waits until a group's last slot has written all it can, and returns its time. */
  private long slotMs(String group) {
    String key = new GroupKey("ns", group).slotKey();
    until("the first slot", () -> !stored(key).isEmpty());
    return await()
        .atMost(NodesInProcess.LIMIT)
        .until(
            () -> JsonRecords.read(stored(key), GroupStatus.class),
            status -> !status.carryover().isWriting())
        .slotMs();
  }

  /** Moves the clock just past the group's next slot, and waits for that. */
  private void advance(String group, long intervalMs) {
    long nextMs = slotMs(group) + intervalMs;
    nowMs = nextMs + 100;
    until("the next slot", () -> slotMs(group) >= nextMs);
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
    var _ = slotMs(group);
  }

  private void post(String path, String body) {
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() -> {
          HttpResponse<String> reply = nodes.post(0, path, body.getBytes(UTF_8));
          assertThat(reply.statusCode() / 100).as(reply.body()).isEqualTo(2);
        });
  }

  private void awaitEverySlot(String selector, long firstMs, long intervalMs, int series) {
    long lastMs = slotMs("g");
    awaitValue(
        "sum(count_over_time(%s[%dms] @ %s))"
            .formatted(selector, lastMs - firstMs + 100, (lastMs + 50) / 1000.0),
        series * ((lastMs - firstMs) / intervalMs + 1));
  }

  private void awaitValue(String expr, long expected) {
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
