package io.rafttsdb.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.api.Transaction.Change;
import io.rafttsdb.storage.api.Transaction.Outcome;
import io.rafttsdb.testing.Nightly;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Groups that exceed a limit show that in their health, and their alerts are still sent. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Nightly
final class RuleLimitsTest {

  private static final String NAMESPACE = "/config/v1/rules/ns";

  /** An expression with 60 results. */
  private static final String MANY =
      IntStream.range(0, 60)
          .mapToObj(i -> "label_replace(vector(1), \"i\", \"" + i + "\", \"\", \"\")")
          .collect(Collectors.joining(" or "));

  private final List<String> fillers = new ArrayList<>();
  private RecordingAlertmanager alertmanager;
  private NodesInProcess nodes;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    alertmanager = new RecordingAlertmanager();
    nodes = new NodesInProcess(directory, 1, "shards = 2");
    nodes.startAll();
    set("alertmanagers=" + alertmanager.url());
  }

  @AfterEach
  void deleteRules() throws Exception {
    emptyStore();
    nodes.delete(0, NAMESPACE);
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> nodes.replica(0).orElseThrow().storage().keyValues("rule-slots/").isEmpty());
  }

  @AfterAll
  void stop() {
    nodes.close();
    alertmanager.close();
  }

  @Test
  void resultsThatExceedALogEntryAreStored() throws Exception {
    load(
        "g",
        "{record: large, expr: '" + MANY + "', labels: {a: " + "x".repeat(80_000) + "}}",
        "{record: small, expr: vector(1)}",
        "{alert: BesideLarge, expr: small}");

    awaitSent("BesideLarge");
    awaitQuery("count(large)", "\"60\"");
    assertThat(errors()).containsExactly("", "", "");
    awaitQuery("small", "\"1\"");
  }

  @Test
  void aFloodThatCompressesBadlyIsCountedAndLeavesRoomForOtherRules() throws Exception {
    Random random = new Random(1);
    for (int i = 0; i < 100; i++) {
      byte[] noise = new byte[30_000];
      random.nextBytes(noise);
      String line = "noise{id=\"" + Base64.getEncoder().encodeToString(noise) + "\"} 1\n";
      assertThat(nodes.post(0, "/api/v1/import/prometheus", line.getBytes(UTF_8)).statusCode())
          .isEqualTo(204);
    }
    load("g", "{alert: Calm, expr: late_trouble}", "{alert: Flood, expr: noise}");
    awaitQuery("count(ALERTS{alertname='Flood', alerts_omitted='true'})", "\"1\"");
    assertThat(errors().getLast()).contains("alerts are only counted", "exceed the limit of");

    var _ = nodes.write(0, "late_trouble", System.currentTimeMillis(), 1, NodesInProcess.LIMIT);

    awaitSent("Calm");
    awaitSent("Flood");
  }

  @Test
  void alertsAndSamplesThatDoNotFitIntoOneEntryAreBothStored() throws Exception {
    load(
        "g",
        "{record: beside, expr: vector(1)}",
        "{alert: LongLabels, for: 1s, expr: '"
            + MANY
            + "', labels: {a: '{{ printf `%40000d` 1 }}'}}");

    awaitSent("LongLabels");
    awaitQuery(
        "count(ALERTS{alertname='LongLabels', alertstate='firing'}) * on () beside", "\"60\"");
    assertThat(errors()).containsExactly("", "");
  }

  @Test
  void refusedResultsShowInTheirRuleAlone() throws Exception {
    set("max_global_series_per_metric=5");
    try {
      load(
          "g",
          "{record: limited, expr: '" + MANY + "'}",
          "{record: twice, expr: vector(1)}",
          "{record: twice, expr: vector(2)}");

      await()
          .atMost(NodesInProcess.LIMIT)
          .until(() -> errors().getFirst().contains("of 60 results"));
      assertThat(errors().getFirst()).contains("not stored", "max_global_series_per_metric");
      assertThat(errors().get(1)).isEmpty();
      assertThat(errors().get(2)).contains("duplicate sample");
      assertThat(nodes.get(0, "/metrics").body())
          .contains("raft_tsdb_rule_groups{health=\"err\"} 1");
    } finally {
      set("max_global_series_per_metric=none");
    }
    await().atMost(NodesInProcess.LIMIT).until(() -> errors().getFirst().isEmpty());
  }

  @Test
  void aStoredGroupWhoseNameIsTooLongForAKeyStillAlerts() throws Exception {
    String file =
        "groups: [{name: %s, interval: 500ms, rules: [{alert: LongName, for: 1s, expr: vector(1)}]}]"
            .formatted("\u4e16".repeat(120));
    assertThat(store(List.of(new Change("rules/ns", file)))).isTrue();

    awaitSent("LongName");
    assertThat(errors().getFirst()).contains("expected at most 1024", "shorten its name");
    assertThat(nodes.get(0, "/api/v1/alerts").body()).contains("LongName", "firing");
  }

  @Test
  void aGroupAlertsWhileTheStoreIsFullAndRecoversAfterwards() throws Exception {
    load("g", "{alert: Full, for: 1s, expr: trouble}");
    await().atMost(NodesInProcess.LIMIT).until(() -> errors().equals(List.of("")));
    for (int length = 2 << 20; length > 0; length /= 2) {
      while (store(List.of(new Change("filler/" + fillers.size(), "x".repeat(length))))) {
        fillers.add("filler/" + fillers.size());
      }
    }
    var _ = nodes.write(0, "trouble", System.currentTimeMillis(), 1, NodesInProcess.LIMIT);

    awaitSent("Full");
    assertThat(errors().getFirst()).contains("were not stored: all values would have");
    String firing = nodes.get(0, "/api/v1/alerts").body();

    emptyStore();
    await().atMost(NodesInProcess.LIMIT).until(() -> errors().equals(List.of("")));
    assertThat(nodes.get(0, "/api/v1/alerts").body()).isEqualTo(firing);
    awaitQuery("ALERTS{alertname='Full'}", "firing");
  }

  @Test
  void rulesLookBackAsFarAsTheClusterSettingSays() throws Exception {
    long timeMs = System.currentTimeMillis() - Duration.ofMinutes(10).toMillis();
    var _ = nodes.write(0, "old", timeMs, 7, NodesInProcess.LIMIT);
    load("g", "{record: seen, expr: old or on () vector(0)}");
    awaitQuery("seen", "\"0\"");

    set("rule_lookback_delta=1h");
    awaitQuery("seen", "\"7\"");
    assertThat(query("old")).contains("\"result\":[]");
    assertThat(postSetting("rule_lookback_delta=0s").body()).contains("a duration above 0");
  }

  @Test
  void aBodyFarAboveTheLimitIsRefusedUnread() throws Exception {
    HttpResponse<String> answer = nodes.post(0, NAMESPACE, new byte[4 << 20]);

    assertThat(answer.statusCode()).isEqualTo(400);
    assertThat(answer.body()).contains("the limit of 1048576 characters");
  }

  private void emptyStore() throws Exception {
    assertThat(store(fillers.stream().map(key -> new Change(key, null)).toList())).isTrue();
    fillers.clear();
  }

  private boolean store(List<Change> changes) throws Exception {
    Transaction transaction = new Transaction(List.of(), changes, null);
    return nodes.replica(0).orElseThrow().proposals().commit(transaction).get()
        instanceof Outcome.Taken;
  }

  private HttpResponse<String> postSetting(String setting) throws Exception {
    return nodes.post(0, "/api/v1/cluster/settings?" + setting, new byte[0]);
  }

  private void set(String setting) {
    await().atMost(NodesInProcess.LIMIT).until(() -> postSetting(setting).statusCode() == 200);
  }

  private void load(String name, String... rules) throws Exception {
    String group =
        "{name: %s, interval: 500ms, query_offset: 0s, rules: [%s]}"
            .formatted(name, String.join(", ", rules));
    HttpResponse<String> answer = nodes.post(0, NAMESPACE, group.getBytes(UTF_8));
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
  }

  private void awaitSent(String alert) {
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() ->
            assertThat(alertmanager.sent(alert))
                .as("sent, with the errors %s", errors())
                .isNotEmpty());
  }

  private String query(String expr) throws Exception {
    return nodes.get(0, "/api/v1/query?query=" + URLEncoder.encode(expr, UTF_8)).body();
  }

  private void awaitQuery(String expr, String part) {
    await(expr).atMost(NodesInProcess.LIMIT).until(() -> query(expr).contains(part));
  }

  /** The error of each rule; empty if it is healthy. */
  private List<String> errors() throws Exception {
    byte[] body = nodes.get(0, "/api/v1/rules?exclude_alerts=true").body().getBytes(UTF_8);
    return JsonRecords.read(body, JsonNode.class)
        .requiredAt("/data/groups/0/rules")
        .valueStream()
        .map(rule ->
            switch (rule.required("health").asText()) {
              case "ok" -> "";
              case "err" -> rule.required("lastError").asText();
              default -> "not evaluated";
            })
        .toList();
  }
}
