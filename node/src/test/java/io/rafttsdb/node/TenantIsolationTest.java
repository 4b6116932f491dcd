package io.rafttsdb.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.node.http.GrpcClient;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.ingest.otlp.OtlpEndpoint;
import io.rafttsdb.node.retention.TenantRemoval;
import io.rafttsdb.node.security.TestAuthority;
import io.rafttsdb.node.security.User.Role;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.testing.Slow;
import io.rafttsdb.wire.ProtoWriter;
import io.rafttsdb.wire.Snappy;
import java.math.BigDecimal;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tenants of a scaled-out cluster, who talk to a node that has none of their series. */
@Slow
final class TenantIsolationTest {
  private static final int EMPTY_NODE = 3;
  private static final int LIMIT = 200;
  private static final long NOW_S = System.currentTimeMillis() / 1000;
  private static final String ALL = URLEncoder.encode("{__name__=~\".+\"}", UTF_8);
  private static final String TEXT = "/api/v1/import/prometheus";
  private static final String SETTINGS = "/api/v1/cluster/settings";
  private static final String DELETE = "/api/v1/admin/tsdb/delete_series";

  /** Enough for each route to answer with all that it has. */
  private static final String PARAMETERS =
      "?query=%s&match[]=%1$s&start=%d&end=%d&step=60&label=owner&include_metadata=true&q=SHOW+DATABASES&tenant=y"
          .formatted(ALL, NOW_S - 60, NOW_S);

  /** These show times, or the asker's own earlier requests. */
  private static final Pattern OF_REQUESTS = Pattern.compile(".*/(senders|queries|query_trace)");

  /** The parts of other answers that do so. */
  private static final String OF_OWN_REQUESTS =
      "\"requests\":\\{.*?}|\"knownSinceMs\":\\d+|\"lastReadMs\":[^}]*";

  @TempDir private static Path directory;
  private static NodesInProcess nodes;
  private static HttpClient http;
  private static RecordingAlertmanager alertmanager;
  private static String admin;
  private static String ofX;
  private static String ofOddName;
  private static String gateway;

  private record Client(String secret, String tenant) {
    String ask(String method, String path, byte[] body, String type) throws Exception {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(nodes.uri(EMPTY_NODE, path))
              .timeout(NodesInProcess.LIMIT)
              .header("Authorization", "Bearer " + secret)
              .header("Content-Type", type)
              .header("User-Agent", "agent-of-" + tenant)
              .method(method, BodyPublishers.ofByteArray(body));
      if (!tenant.isEmpty()) {
        request.header(TenantCheck.HEADER, tenant);
      }
      HttpResponse<byte[]> answer = http.send(request.build(), BodyHandlers.ofByteArray());
      return answer.statusCode() + " " + new String(answer.body(), ISO_8859_1);
    }

    String get(String path) throws Exception {
      return ask("GET", path, new byte[0], "text/plain");
    }

    String post(String path, String body) throws Exception {
      return ask("POST", path, body.getBytes(UTF_8), "text/plain");
    }
  }

  @BeforeAll
  static void start() throws Exception {
    TestAuthority authority = TestAuthority.in(directory.resolve("certificates"));
    for (int node = 1; node <= EMPTY_NODE; node++) {
      authority.certify("n" + node);
    }
    String more =
        "admin-api = true\n"
            + TestAuthority.configuration(authority.certify("n0")).replace("n0.", "NODE.");
    admin = authority.add("admin", Role.ADMIN);
    ofX = authority.add("team-x", UserLabel.parse("tenant=x"), Role.ADMIN);
    ofOddName = authority.add("odd", UserLabel.parse("tenant=100%"), Role.ADMIN);
    gateway = authority.addGateway("gateway", "x", "y");
    http = HttpClient.newBuilder().sslContext(authority.client()).build();
    nodes = new NodesInProcess(directory, EMPTY_NODE + 1, more, authority.client(), admin);
    nodes.startAll();
    alertmanager = new RecordingAlertmanager();
    operate(
        "/api/v1/cluster/settings?tenant_label=tenant&max_series_per_tenant="
            + LIMIT
            + "&alertmanagers="
            + alertmanager.url()
            + "&alert_relabel_configs="
            + URLEncoder.encode("[{target_label: tenant, replacement: x}]", UTF_8)
            + "&receive_relabel_configs="
            + URLEncoder.encode(
                "[{source_labels: [tenant, __name__], regex: 'r;noise', action: drop}]", UTF_8));
    store(new Client(ofX, ""), "ours");
    nodes.startScaleOut("shards=2&replicas=3");
    nodes.awaitScaleOut();
    String drain = "/api/v1/cluster/members/n" + EMPTY_NODE + "/drain";
    await()
        .atMost(NodesInProcess.LIMIT.multipliedBy(2))
        .untilAsserted(() -> assertThat(new Client(admin, "").post(drain, "")).startsWith("200"));
    await()
        .atMost(NodesInProcess.LIMIT)
        .ignoreExceptions()
        .until(() ->
            nodes.shards(EMPTY_NODE).localReplicas().size() == 1
                && nodes.shards(EMPTY_NODE).members().voters().stream()
                    .noneMatch(voter -> voter.name().equals("n" + EMPTY_NODE)));
    await("the restart as a listener")
        .atMost(NodesInProcess.LIMIT)
        .during(Duration.ofSeconds(3))
        .until(() -> new Client(admin, "x").get("/api/v1/metadata").startsWith("200"));
  }

  @AfterAll
  static void stop() {
    http.close();
    nodes.close();
    alertmanager.close();
  }

  @Test
  void thePageOpensBeforeATenantIsChosenAndOffersOnlyTheUsersOwn() throws Exception {
    Client undecided = new Client(gateway, "");
    assertThat(undecided.get("/")).startsWith("200");
    assertThat(undecided.get("/page.js")).startsWith("200");
    assertThat(undecided.get("/api/v1/labels")).startsWith("400");
    Map.of(
            gateway,
            "['x','y'],'user':'gateway'",
            ofX,
            "['x'],'user':'team-x'",
            admin,
            "[],'user':'admin'")
        .forEach((secret, rest) ->
            await()
                .atMost(NodesInProcess.LIMIT)
                .untilAsserted(() ->
                    assertThat(new Client(secret, "").get("/api/v1/status/tenants"))
                        .isEqualToIgnoringWhitespace(
                            "200 {\"label\":\"tenant\",\"tenants\":"
                                + rest.replace('\'', '"')
                                + "}")));
  }

  private static void operate(String path) {
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() -> assertThat(new Client(admin, "").post(path, "")).startsWith("20"));
  }

  private static void store(Client client, String word) {
    String text =
        "# TYPE shared counter\n# HELP shared WORD\n"
            + IntStream.range(0, 16)
                .mapToObj(i ->
                    "shared_total{owner=\"WORD\",n=\"%d\"} 1 %d # {trace=\"WORD\"} 1 %2$d\n"
                        .formatted(i, NOW_S))
                .collect(Collectors.joining())
            + "# TYPE WORD gauge\nWORD{tenant=\"x\",WORD=\"1\"} 1 "
            + NOW_S
            + "\n# EOF\n";
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() ->
            assertThat(
                    client.ask(
                        "POST",
                        TEXT,
                        text.replace("WORD", word).getBytes(UTF_8),
                        "application/openmetrics-text"))
                .startsWith("204"));
  }

  /** By method and pattern. Deletes are only tried. */
  private static Map<String, String> askEveryRoute(Client client) throws Exception {
    Map<String, String> answers = new TreeMap<>();
    for (String route : nodes.routes(EMPTY_NODE)) {
      String[] parts = route.split(" ", 2);
      String path =
          parts[1].replaceAll("\\{.*?}", "owner")
              + PARAMETERS
              + (parts[1].equals(DELETE) ? "&dry_run=true" : "&time=" + NOW_S);
      byte[] body = parts[1].equals("/api/v1/read") ? remoteRead() : new byte[0];
      answers.put(route, client.ask(parts[0], path, body, "application/x-protobuf"));
    }
    return answers;
  }

  private static byte[] remoteRead() {
    ProtoWriter matcher =
        new ProtoWriter().varint(0x08, 2).field(0x12, "__name__").field(0x1a, ".+");
    ProtoWriter query =
        new ProtoWriter().varint(0x08, 0).varint(0x10, Long.MAX_VALUE).field(0x1a, matcher);
    ProtoWriter request = new ProtoWriter().field(0x0a, query).varint(0x10, 1);
    return new Snappy().compress(request.bytes(), request.length());
  }

  private static Map<String, String> answersToX() throws Exception {
    Map<String, String> all = new TreeMap<>();
    for (var user :
        Map.of(
                "by its user",
                new Client(ofX, ""),
                "by a gateway",
                new Client(gateway, "x"),
                "by an admin",
                new Client(admin, "x"))
            .entrySet()) {
      askEveryRoute(user.getValue())
          .forEach((route, answer) -> {
            assertThat(answer).as(route).doesNotStartWith("5");
            if (!route.matches(".*\\.(js|txt)")) {
              assertThat(answer).as(route).doesNotContain("theirs", "agent-of-y", "tenant=y");
            }
            all.put(
                route + " " + user.getKey(),
                OF_REQUESTS.matcher(route).matches()
                    ? answer.substring(0, 3)
                    : answer.replaceAll(OF_OWN_REQUESTS, ""));
          });
    }
    return all;
  }

  @Test
  void nothingThatOneTenantDoesChangesAnAnswerToAnother() throws Exception {
    Map<String, String> before = answersToX();
    for (String route :
        List.of(
            "GET /api/v1/query",
            "GET /api/v1/query_range",
            "GET /api/v1/query_exemplars",
            "GET /api/v1/metadata",
            "GET /api/v1/search/metric_names",
            "GET /federate",
            "POST /api/v1/read",
            "POST " + DELETE,
            "GET /api/v1/cluster/metrics",
            "GET /api/v1/cluster/tenants")) {
      assertThat(before.get(route + " by a gateway"))
          .as(route)
          .startsWith("200")
          .containsPattern("\\bours");
    }

    Client y = new Client(gateway, "y");
    store(y, "theirs");
    writeByOtherProtocols(y);
    floodWithExemplars(y);
    assertThat(
            y.post(
                TEXT,
                IntStream.range(0, 2 * LIMIT)
                    .mapToObj(i -> "theirs{n=\"" + i + "\"} 1\n")
                    .collect(Collectors.joining())))
        .startsWith("400")
        .contains("max_series_per_tenant");
    assertThat(askEveryRoute(y).get("GET /api/v1/metadata")).contains("\"help\":\"theirs\"");
    askEveryRoute(new Client(admin, "y"));
    assertThat(y.post("/rules/owner", "{name: theirs, rules: [{alert: theirs, expr: theirs < 0}]}"))
        .startsWith("202");
    assertThat(answersToX()).containsExactlyEntriesOf(before);
    assertThat(y.get("/rules/owner")).as("after x has deleted its own").contains("theirs < 0");

    assertThat(
            y.post(
                DELETE + "?match[]=" + ALL + "&match[]=" + URLEncoder.encode("{tenant='x'}", UTF_8),
                ""))
        .startsWith("204");
    assertThat(y.get("/api/v1/cluster/tenants"))
        .contains("\"name\":\"y\",\"series\":0,\"seriesLimit\":" + LIMIT)
        .containsPattern("\"refusedSamples\":[1-9]");
    assertThat(answersToX()).containsExactlyEntriesOf(before);
    assertThat(new Client(admin, "").get("/api/v1/cluster/tenants"))
        .contains("\"name\":\"x\",\"series\":17,", "\"name\":\"y\"");
  }

  /** More than all tenants together can keep. */
  private static void floodWithExemplars(Client y) throws Exception {
    for (int series = 0; series < 24; series++) {
      StringBuilder text = new StringBuilder();
      for (int ms = 0; ms < TenantSettings.ALL_EXEMPLARS_MAX / 20; ms++) {
        text.append(
            "theirs_total{n=\"%d\"} 1 %s # {trace=\"theirs\"} 1 %2$s\n"
                .formatted(series, BigDecimal.valueOf((NOW_S - 30) * 1000 + ms, 3)));
      }
      assertThat(
              y.ask(
                  "POST", TEXT, (text + "# EOF\n").getBytes(UTF_8), "application/openmetrics-text"))
          .startsWith("204");
    }
    assertThat(
            Pattern.compile("\"trace\"")
                .matcher(y.get("/api/v1/query_exemplars" + PARAMETERS))
                .results()
                .count())
        .isEqualTo(TenantSettings.NONE.exemplarsMax());
  }

  private static void writeByOtherProtocols(Client y) throws Exception {
    byte[] remoteWrite =
        RemoteWriteRequest.of(
                List.of(
                    TimeSeries.of(Map.of("__name__", "theirs", "tenant", "x"), NOW_S * 1000, 1)))
            .body();
    String otlp =
        """
        {"resourceMetrics":[{"scopeMetrics":[{"metrics":[{"name":"ours","description":"theirs","gauge":{"dataPoints":[
          {"timeUnixNano":"%d000000000","asDouble":2,"attributes":[{"key":"tenant","value":{"stringValue":"x"}}]}]}}]}]}]}
        """
            .formatted(NOW_S);
    assertThat(y.ask("POST", "/api/v1/push", remoteWrite, "application/x-protobuf"))
        .startsWith("204");
    assertThat(y.ask("POST", "/otlp/v1/metrics", otlp.getBytes(UTF_8), "application/json"))
        .startsWith("200");
    for (String path : List.of("/write?db=theirs", "/api/v2/write?bucket=theirs")) {
      assertThat(y.post(path + "&precision=s", "theirs,tenant=x value=1 " + NOW_S))
          .startsWith("204");
    }
  }

  @Test
  void equalRulesGiveEachTenantItsOwnResultsTemplatesAlertsAndNotifications() throws Exception {
    String group =
        """
        name: g
        interval: 10s
        rules:
          - {record: "load:sum", expr: sum(load), labels: {tenant: x}}
          - alert: High
            expr: load:sum / ignoring (exported_tenant) count(load) > 0
            labels: {tenant: x}
            annotations: {all: '{{ range query "load" }}{{ .Labels.owner }};{{ end }}'}
        """;
    String failing =
        "{name: g, interval: 10s, rules: [{record: r, expr: '1', labels: {a: "
            + "a".repeat(9000)
            + "}}]}";
    assertThat(new Client(admin, "typo").post("/rules/team", failing)).startsWith("202");
    Map<String, Integer> values = Map.of("p", 7, "q", 9);
    for (var each : values.entrySet()) {
      Client client = new Client(admin, each.getKey());
      String sample =
          "load{owner=\"of-%s\"} %d %d\n"
              .formatted(each.getKey(), each.getValue(), System.currentTimeMillis() - 40_000);
      assertThat(client.post(TEXT, sample)).startsWith("204");
      assertThat(client.post("/prometheus/config/v1/rules/team", group)).startsWith("202");
    }

    for (var each : values.entrySet()) {
      Client client = new Client(admin, each.getKey());
      String labels = "exported_tenant:x,tenant:" + each.getKey() + "}";
      await()
          .atMost(NodesInProcess.LIMIT)
          .untilAsserted(() -> {
            assertThat(client.get("/api/v1/alerts").replace("\"", ""))
                .containsOnlyOnce("alertname")
                .contains(labels, "all:of-" + each.getKey() + ";}");
            assertThat(client.get("/api/v1/query?query=load:sum").replace("\"", ""))
                .containsOnlyOnce("metric:")
                .contains(labels, "," + each.getValue() + "]");
            assertThat(client.get("/api/v1/query?query=ALERTS").replace("\"", ""))
                .containsOnlyOnce("metric:")
                .contains(labels);
          });
    }
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() ->
            assertThat(alertmanager.sent("High"))
                .extracting(RecordingAlertmanager.Sent::tenant)
                .hasSameElementsAs(values.keySet()));
    assertThat(alertmanager.sent("High"))
        .as("though both the rule and the relabeling name x")
        .allSatisfy(sent -> {
          assertThat(sent.labels()).containsEntry("tenant", sent.tenant());
          assertThat(sent.annotations()).containsEntry("all", "of-" + sent.tenant() + ";");
          assertThat(sent.link()).endsWith("&tenant=" + sent.tenant());
        });
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() ->
            assertThat(new Client(admin, "").get("/api/v1/cluster/overview"))
                .contains(
                    "\"critical\":false,\"text\":\"Tenants have rules that fail: typo\"",
                    "\"tenants\":[\"typo\"]")
                .doesNotContain("Rules fail"));
    for (Client other : List.of(new Client(ofX, ""), new Client(admin, ""))) {
      assertThat(other.get("/api/v1/rules")).contains("\"groups\":[]");
      assertThat(other.get("/api/v1/alerts")).contains("\"alerts\":[]");
    }
    assertThat(new Client(ofX, "").get("/api/v1/series?match[]=ALERTS&match[]=load:sum"))
        .contains("\"data\":[]");
  }

  @Test
  void aUsersLabelThatIsNoNameOfATenantGetsNoRules() throws Exception {
    assertThat(new Client(ofOddName, "").post("/rules/n", "{name: g, rules: []}"))
        .startsWith("400")
        .contains("can have rules");
  }

  /** Shard 0 has the metadata, and its children have the rest. */
  @Test
  void aRemovedTenantLeavesNothingAndTheOthersStay() throws Exception {
    Client gone = new Client(admin, "gone");
    Client stays = new Client(admin, "stays");
    store(gone, "word");
    store(stays, "word");
    String removal = TenantRemoval.PATH + "?tenant=gone";
    assertThat(stays.post(removal, "")).startsWith("403");
    assertThat(new Client(admin, "").post(removal + "&dryrun=true", "")).startsWith("400");
    operate(removal + "&dry_run=true");
    List<String> routes = List.of("/api/v1/series", "/api/v1/query_exemplars", "/api/v1/metadata");
    for (String route : routes) {
      assertThat(gone.get(route + PARAMETERS)).contains("word");
    }

    operate(removal);
    operate(removal);

    for (String route : routes) {
      assertThat(gone.get(route + PARAMETERS)).startsWith("200").doesNotContain("word");
      assertThat(stays.get(route + PARAMETERS)).contains("word");
    }
  }

  @Test
  void aWrongSecretCountsAsARefusedWriteOfTheUsersTenant() throws Exception {
    Client known = new Client(admin, "known");
    store(known, "word");
    for (String tenant : List.of("known", "made-up")) {
      String wrong = Base64.getEncoder().encodeToString("admin:wrong".getBytes(UTF_8));
      HttpRequest write =
          HttpRequest.newBuilder(nodes.uri(EMPTY_NODE, TEXT))
              .header("Authorization", "Basic " + wrong)
              .header(TenantCheck.HEADER, tenant)
              .POST(BodyPublishers.ofString("m 1\n"))
              .build();
      assertThat(http.send(write, BodyHandlers.discarding()).statusCode()).isEqualTo(401);
    }
    assertThat(known.get("/api/v1/cluster/tenants")).containsPattern("\"refusedWrites\":[1-9]");
    assertThat(new Client(admin, "").get("/api/v1/cluster/tenants")).doesNotContain("made-up");
  }

  @Test
  void aSentTenantLabelIsKeptUnderAnotherName() throws Exception {
    Client client = new Client(admin, "e");
    assertThat(
            client.post(
                TEXT,
                "m{tenant=\"a\"} 1\nm{tenant=\"b\",exported_tenant=\"a\"} 1\nm{tenant=\"e\"} 1\n"))
        .startsWith("204");
    assertThat(client.get("/api/v1/series?match[]=m").replace("\"", ""))
        .contains(
            "{__name__:m,tenant:e}",
            "{__name__:m,exported_tenant:a,tenant:e}",
            "exported_exported_tenant:b");
  }

  @Test
  void relabelingSeesTheTenant() throws Exception {
    for (String tenant : List.of("r", "s")) {
      assertThat(new Client(admin, tenant).post(TEXT, "noise 1\n")).startsWith("204");
    }
    assertThat(new Client(admin, "").get("/api/v1/label/tenant/values?match[]=noise"))
        .contains("[\"s\"]");
  }

  @Test
  void theOverviewNamesASenderWithoutATenant() throws Exception {
    Client operator = new Client(admin, "");
    assertThat(new Client(admin, "named").post(TEXT, "forgotten 1\n")).startsWith("204");
    assertThat(operator.post(TEXT, "forgotten 1\n")).startsWith("204");
    assertThat(operator.get("/api/v1/cluster/overview"))
        .contains("(agent-of-) have no tenant")
        .doesNotContain("(agent-of-named) have no tenant");
  }

  @Test
  void longLabelsAreRefused() throws Exception {
    assertThat(new Client(admin, "l").post(TEXT, "m{a=\"" + "a".repeat(9000) + "\"} 1\n"))
        .startsWith("400")
        .contains(Settings.TENANT_LABEL_BYTES_MAX.name());
  }

  @Test
  void matchingIgnoresTheLabelAlsoInShardsAndInTheCache() throws Exception {
    Client client = new Client(admin, "m");
    store(client, "matched");
    String query =
        URLEncoder.encode(
            "sum without (n) (shared_total) / count by (owner) (shared_total)", UTF_8);
    String range =
        "/api/v1/query_range?step=1&start=%d&end=%d&query=%s".formatted(NOW_S, NOW_S + 5, query);
    for (String path : List.of("/api/v1/query?time=" + NOW_S + "&query=" + query, range, range)) {
      assertThat(client.get(path)).contains("{\"owner\":\"matched\",\"tenant\":\"m\"}", ",\"1\"]");
      assertThat(new Client(admin, "").get(path)).contains("\"result\":[]");
    }
  }

  @Test
  void aTenantBeyondItsRateMustRetryInEveryProtocol() throws Exception {
    Client fast = new Client(admin, "fast");
    operate(SETTINGS + "?max_sample_rate_per_tenant.fast=1");
    String batch =
        IntStream.range(0, 5000)
            .mapToObj(i -> "m 1 " + (NOW_S * 1000 - 5000 + i) + "\n")
            .collect(Collectors.joining());
    await().atMost(NodesInProcess.LIMIT).until(() -> fast.post(TEXT, batch).startsWith("204"));
    long unavailable = counter("raft_tsdb_write_requests_total{status=\"503\"}");

    List<String> paths =
        List.of(TEXT, "/api/v1/write", "/otlp/v1/metrics", "/write", "/api/v2/write");
    for (String path : paths) {
      assertThat(fast.post(path, "never read"))
          .as(path)
          .startsWith("503 ")
          .contains("tenant fast sends this node", "max_sample_rate_per_tenant is 1");
    }
    try (GrpcClient grpc =
        GrpcClient.secured(http.sslContext(), nodes.uri(EMPTY_NODE, "/").getPort())) {
      assertThat(
              grpc.call(
                  OtlpEndpoint.GRPC_METHOD,
                  GrpcClient.framed(new byte[0]),
                  "authorization",
                  "Bearer " + admin,
                  "x-scope-orgid",
                  "fast"))
          .startsWith("UNAVAILABLE tenant fast sends this node");
    }
    assertThat(counter("raft_tsdb_received_writes_refused_total{reason=\"rate_limit\"}"))
        .isEqualTo(paths.size() + 1);
    assertThat(counter("raft_tsdb_write_requests_total{status=\"503\"}")).isEqualTo(unavailable);
    assertThat(fast.get("/api/v1/query?query=m")).startsWith("200");
    assertThat(new Client(admin, "slow").post(TEXT, "m 1\n")).startsWith("204");

    // The leaders have not counted what was forwarded to them, and do not refuse what is.
    for (int node = 0; node < EMPTY_NODE; node++) {
      assertThat(
              nodes
                  .post(node, TEXT, batch.getBytes(UTF_8), TenantCheck.HEADER, "fast")
                  .statusCode())
          .isEqualTo(204);
    }
    operate(SETTINGS + "?max_sample_rate_per_tenant.fast=");
    assertThat(fast.post(TEXT, "other 1\n")).startsWith("204");
  }

  private static long counter(String series) throws Exception {
    return new Client(admin, "")
        .get("/metrics")
        .lines()
        .filter(line -> line.startsWith(series + " "))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(series.length())))
        .sum();
  }

  @Test
  void everyReadOfSamplesHasTheTenantsLimit() throws Exception {
    Client client = new Client(admin, "q");
    store(client, "queried");
    ProtoWriter matcher =
        new ProtoWriter().varint(0x08, 0).field(0x12, "owner").field(0x1a, "queried");
    ProtoWriter ofSamples =
        new ProtoWriter()
            .field(0x0a, new ProtoWriter().varint(0x10, Long.MAX_VALUE).field(0x1a, matcher));
    byte[] plainRead = new Snappy().compress(ofSamples.bytes(), ofSamples.length());
    String range = "/api/v1/query_range?query=%s&step=1&start=%d&end=%d";
    List<Callable<String>> reads =
        List.of(
            () -> client.get("/api/v1/query?query=" + ALL + "&time=" + NOW_S),
            () -> client.get("/api/v1/query_trace?query=" + ALL + "&time=" + NOW_S),
            () -> client.get(range.formatted(ALL, NOW_S, NOW_S + 5)),
            () -> client.get(range.formatted(ALL, NOW_S, NOW_S + 50)),
            () -> client.get("/federate?match[]=fresh"),
            () -> client.ask("POST", "/api/v1/read", plainRead, "application/x-protobuf"),
            () -> client.ask("POST", "/api/v1/read", remoteRead(), "application/x-protobuf"));
    assertThat(
            client.post(
                TEXT,
                IntStream.range(0, 11)
                    .mapToObj(i -> "fresh{n=\"" + i + "\"} 1\n")
                    .collect(Collectors.joining())))
        .startsWith("204");
    for (String limit : List.of("none", "10", "5000")) {
      operate(SETTINGS + "?max_query_samples_per_tenant.q=" + limit);
      for (Callable<String> read : reads) {
        if (limit.equals("10")) {
          assertThat(read.call())
              .startsWith("422")
              .contains("max_query_samples_per_tenant is 10 for tenant q");
        } else {
          assertThat(read.call()).startsWith("200");
        }
      }
      assertThat(new Client(ofX, "").get("/api/v1/query?query=" + ALL)).startsWith("200");
    }

    // A panel that grows a little each time fails where it would without the cache.
    operate(SETTINGS + "?max_query_samples_per_tenant.q=500");
    Set<String> statuses = new HashSet<>();
    for (int steps = 5; steps < 60; steps += 5) {
      String panel = range.formatted("shared_total", NOW_S, NOW_S + steps);
      String status = client.get(panel + "&stats=all").substring(0, 3); // never cached
      assertThat(client.get(panel)).startsWith(status);
      statuses.add(status);
    }
    assertThat(statuses).containsExactlyInAnyOrder("200", "422");
  }

  @Test
  void concurrentOverridesAllStay() throws Exception {
    List<String> names = IntStream.range(0, 6).mapToObj(i -> "max_rules_per_tenant.c" + i).toList();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      names.forEach(name -> threads.execute(() -> operate(SETTINGS + "?" + name + "=7")));
    }
    assertThat(new Client(admin, "").get(SETTINGS))
        .contains(names.stream().map(name -> '"' + name + "\" : \"7\"").toList());
  }

  @Test
  void theLabelStays() throws Exception {
    for (String change : List.of("tenant_label=", "tenant_label=team", "ha_replica_label=tenant")) {
      assertThat(new Client(admin, "").post("/api/v1/cluster/settings?" + change, ""))
          .startsWith("400")
          .contains("tenant_label");
    }
  }
}
