package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.testing.Integration;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The rules of tenants on one node: their limits, and their end. Each test has its own tenants. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Integration
final class TenantRulesTest {
  private static final String RULE = "{record: r, expr: nothing}";

  private final HttpClient http = HttpClient.newHttpClient();
  private NodesInProcess nodes;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    nodes = new NodesInProcess(directory, 1, "admin-api = true");
    nodes.startAll();
    eventually(() ->
        assertThat(
                ask(
                    "",
                    "POST",
                    "/api/v1/cluster/settings?tenant_label=tenant&max_rules_per_tenant=3&max_query_samples_per_tenant=100",
                    ""))
            .startsWith("200"));
  }

  @AfterAll
  void stop() {
    http.close();
    nodes.close();
  }

  private String ask(String tenant, String method, String path, String body) throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(nodes.uri(0, path))
            .method(method, BodyPublishers.ofString(body, UTF_8));
    if (!tenant.isEmpty()) {
      request.header(TenantCheck.HEADER, tenant);
    }
    HttpResponse<String> answer = http.send(request.build(), BodyHandlers.ofString());
    return answer.statusCode() + " " + answer.body();
  }

  private String get(String tenant, String path) throws Exception {
    return ask(tenant, "GET", path, "");
  }

  private String load(String tenant, String namespace, String... rules) throws Exception {
    return ask(tenant, "POST", "/rules/" + namespace, group(rules));
  }

  private static String group(String... rules) {
    return "{name: g, interval: 10s, query_offset: 0s, rules: " + List.of(rules) + "}";
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(NodesInProcess.LIMIT).untilAsserted(assertion);
  }

  private List<String> keys(String prefix) {
    return nodes.replica(0).orElseThrow().storage().keyValues(prefix).stream()
        .map(KeyValue::key)
        .toList();
  }

  @Test
  void theLimitOnRulesSpansNamespacesThatAreLoadedAtOnce() throws Exception {
    List<Future<String>> answers = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      IntStream.range(0, 8)
          .forEach(i -> answers.add(threads.submit(() -> load("many", "n" + i, RULE))));
    }

    assertThat(answers.stream().map(Future::resultNow).filter(each -> !each.startsWith("202")))
        .hasSize(5)
        .allSatisfy(
            each -> assertThat(each).startsWith("400").contains("max_rules_per_tenant.many"));
    assertThat(keys("tenant-rules/many/")).hasSize(3);
    assertThat(load("", "own", RULE, RULE, RULE, RULE)).startsWith("202");
    assertThat(keys("rules/")).containsExactly("rules/own");
  }

  @Test
  void onlyTheOperatorRestoresMoreRulesAndTheyCanBeReplaced() throws Exception {
    String path = "/api/v1/cluster/tenant-rules/back/n";
    String file = "groups: [" + group(RULE, RULE, RULE, RULE, RULE) + "]";

    assertThat(ask("back", "PUT", path, file)).startsWith("403");
    assertThat(ask("", "PUT", path, file)).startsWith("202");
    assertThat(
            load("back", "n", RULE, RULE, RULE, RULE, "{record: other, expr: longer_than_before}"))
        .startsWith("202");
    assertThat(load("back", "n", RULE, RULE, RULE, RULE)).startsWith("202");
    assertThat(load("back", "n", RULE, RULE, RULE, RULE, RULE)).startsWith("400");
  }

  @Test
  void aShortIntervalIsRefused() throws Exception {
    assertThat(ask("fast", "POST", "/rules/n", group(RULE).replace("10s", "9s")))
        .startsWith("400")
        .contains("at least 10s");
  }

  @Test
  void namesThatTheStatusRepeatsAreLimited() throws Exception {
    assertThat(load("named", "n", "{record: " + "r".repeat(257) + ", expr: nothing}"))
        .startsWith("400")
        .contains("more than 256 characters");
    assertThat(load("named", "n".repeat(1_000), RULE)).startsWith("400").contains("shorten them");
  }

  @Test
  void rulesAreCompressedAndTakeOnlyTheTenantsShareOfTheStore() throws Exception {
    byte[] noise = new byte[400_000];
    new SplittableRandom(1).nextBytes(noise);
    String rule = "{record: r, expr: nothing, labels: {a: x%s}}";
    String large = rule.formatted(HexFormat.of().formatHex(noise));

    assertThat(load("wordy", "repeats", rule.formatted("ab".repeat(450_000)))).startsWith("202");
    assertThat(load("wordy", "first", large)).startsWith("202");
    assertThat(load("wordy", "second", large)).startsWith("400").contains("its share of the store");
    assertThat(get("wordy", "/rules/repeats").length()).isGreaterThan(900_000);

    String plain = rule.formatted("ab".repeat(225_000));
    assertThat(load("wordy", "repeats", plain, plain)).startsWith("202");
    assertThat(load("wordy", "repeats", large)).as("fewer rules").startsWith("400");
  }

  @Test
  void aFloodOfAlertsTakesOnlyTheTenantsShareOfTheStore() throws Exception {
    SplittableRandom random = new SplittableRandom(2);
    long timeMs = System.currentTimeMillis() - 20_000;
    String series =
        IntStream.range(0, 500)
            .mapToObj(_ -> {
              byte[] noise = new byte[3_000];
              random.nextBytes(noise);
              return "m{id=\"" + HexFormat.of().formatHex(noise) + "\"} 1 " + timeMs + "\n";
            })
            .collect(Collectors.joining());
    assertThat(
            ask("", "POST", "/api/v1/cluster/settings?max_query_samples_per_tenant.flood=none", ""))
        .startsWith("200");
    assertThat(ask("flood", "POST", "/api/v1/import/prometheus", series)).startsWith("204");
    assertThat(load("flood", "n", "{alert: a, expr: m}")).startsWith("202");

    eventually(
        () -> assertThat(get("flood", "/api/v1/alerts").contains("alerts_omitted")).isTrue());
    assertThat(
            nodes.replica(0).orElseThrow().storage().keyValues("tenant-rule-alerts/flood/").stream()
                .mapToInt(each -> each.value().length())
                .sum())
        .isBetween(KeyValue.ALL_LENGTH_MAX / 80, KeyValue.ALL_LENGTH_MAX / 20);
    assertThat(get("", "/metrics")).contains("raft_tsdb_rule_alerts_omitted 0");
    assertThat(ask("flood", "DELETE", "/rules/n", "")).startsWith("202");
  }

  @Test
  void aRuleBeyondItsTenantsLimitsFailsWithoutPagingTheOperator() throws Exception {
    assertThat(
            load(
                "greedy",
                "n",
                "{record: r, expr: 'quantile_over_time(0.5, vector(time())[1h:1s])'}",
                "{record: s, expr: vector(1), labels: {a: " + "a".repeat(9_000) + "}}"))
        .startsWith("202");

    eventually(() -> {
      assertThat(get("greedy", "/api/v1/rules"))
          .contains("max_query_samples_per_tenant is 100", "max_tenant_label_bytes");
      assertThat(get("", "/metrics"))
          .contains(
              "prometheus_rule_evaluation_failures_total 0",
              "raft_tsdb_rule_groups{health=\"err\"} 0")
          .containsPattern("raft_tsdb_tenant_rule_evaluation_failures_total [1-9]")
          .containsPattern("raft_tsdb_tenant_rule_groups\\{health=\"err\"} [1-9]");
    });
  }

  @Test
  void aTenantNeitherInheritsAnothersAlertsNorKeepsItsSeriesAlive() throws Exception {
    String[] rules = {
      "{record: shared, expr: vector(1)}", "{alert: a, expr: 'present or vector(1)', for: 1h}"
    };
    String sample = "present{owner=\"gone\"} 1 " + (System.currentTimeMillis() - 20_000) + "\n";
    assertThat(ask("gone", "POST", "/api/v1/import/prometheus", sample)).startsWith("204");
    assertThat(load("gone", "n", rules)).startsWith("202");
    eventually(() -> assertThat(get("gone", "/api/v1/alerts")).contains("\"owner\":\"gone\""));
    String remove = "/api/v1/admin/tsdb/remove_tenant?tenant=gone";
    assertThat(ask("", "POST", remove, "")).startsWith("400").contains("still has rules");

    assertThat(ask("gone", "DELETE", "/rules/n", "")).startsWith("202");
    assertThat(load("stays", "n", rules)).startsWith("202");

    eventually(() -> assertThat(get("stays", "/api/v1/alerts")).contains("pending"));
    assertThat(get("stays", "/api/v1/series?match[]=ALERTS")).doesNotContain("gone");
    eventually(() ->
        assertThat(get("", "/api/v1/query?query=shared")).contains("stays").doesNotContain("gone"));
    eventually(() -> assertThat(ask("", "POST", remove, "")).startsWith("204"));
    assertThat(keys("tenant-")).noneMatch(key -> key.contains("/gone"));
    assertThat(get("gone", "/api/v1/query?query=last_over_time(shared[1h])"))
        .contains("\"result\":[]");
  }

  @Test
  void cortexsPathsWorkOrNameTheFlag() throws Exception {
    assertThat(ask("old", "POST", "/api/prom/rules/team%2Fa", group(RULE))).startsWith("202");

    assertThat(get("old", "/api/prom/rules/team%2Fa/g")).startsWith("200").contains("nothing");
    assertThat(get("old", "/api/prom/api/v1/rules")).contains("\"file\":\"team/a\"");
    assertThat(get("old", "/api/v1/rules/team%2Fa/g"))
        .startsWith("400")
        .contains("--use-legacy-routes");
    assertThat(get("old", "/api/v1/status/buildinfo")).contains("\"ruler_config_api\":\"true\"");
  }
}
