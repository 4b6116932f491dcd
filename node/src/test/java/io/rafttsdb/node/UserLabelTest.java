package io.rafttsdb.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.node.http.GrpcClient;
import io.rafttsdb.node.http.PeerName;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.ingest.otlp.OtlpBodies;
import io.rafttsdb.node.ingest.otlp.OtlpEndpoint;
import io.rafttsdb.node.security.TestAuthority;
import io.rafttsdb.node.security.User.Role;
import io.rafttsdb.testing.Slow;
import io.rafttsdb.wire.ProtoWriter;
import io.rafttsdb.wire.Snappy;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What a user gets who is restricted to {@code tenant="x"}, on each route. All names and values of
 * his series have the word "ours", those of tenant y "theirs", those of no tenant "nobodys".
 */
@Slow
final class UserLabelTest {

  private static final String ALL = encoded("{__name__=~\".+\"}");

  /** By the route's path a request that tells an admin of everybody's series. */
  private static final Map<String, String> READS =
      Map.ofEntries(
          Map.entry("/api/v1/query", "/api/v1/query?query=" + ALL),
          Map.entry(
              "/api/v1/query_range",
              "/api/v1/query_range?step=60&start=START&end=END&query=" + ALL),
          Map.entry("/api/v1/query_exemplars", "/api/v1/query_exemplars?query=" + ALL),
          Map.entry("/api/v1/series", "/api/v1/series?match[]=" + ALL),
          Map.entry("/api/v1/labels", "/api/v1/labels"),
          Map.entry("/api/v1/label/{name}/values", "/api/v1/label/owner/values"),
          Map.entry("/api/v1/metadata", "/api/v1/metadata"),
          Map.entry("/api/v1/status/cardinality", "/api/v1/status/cardinality?metric=load"),
          Map.entry(
              "/api/v1/search/metric_names", "/api/v1/search/metric_names?include_metadata=true"),
          Map.entry("/api/v1/search/label_names", "/api/v1/search/label_names"),
          Map.entry("/api/v1/search/label_values", "/api/v1/search/label_values?label=owner"),
          Map.entry("/api/v1/cluster/metrics", "/api/v1/cluster/metrics"),
          Map.entry("/federate", "/federate?match[]=" + ALL));

  /** Tested by methods of their own. */
  private static final Set<String> OTHERWISE_RESTRICTED =
      Set.of(
          "/api/v1/read",
          "/api/v1/cluster/senders",
          "/api/v1/cluster/tenants", // in TenantIsolationTest
          "/api/v1/cluster/queries",
          "/api/v1/query_trace",
          "/api/v1/rules/{names...}", // always 400, in TenantRulesTest
          "/api/v1/admin/tsdb/delete_series");

  /** What they store gets the label; {@code /query} stores nothing. */
  private static final Set<String> WRITES =
      Set.of(
          "/api/v1/write",
          "/api/v1/otlp/v1/metrics",
          OtlpEndpoint.GRPC_METHOD,
          "/api/v1/import/prometheus",
          "/write",
          "/api/v2/write",
          "/query");

  private static final Set<String> WITHOUT_DATA =
      Set.of(
          "/",
          "/graph",
          "/index.html",
          "/page.css",
          "/page.js",
          "/editor.js",
          "/worker.js",
          "/icon.svg",
          "/licenses.txt",
          "/-/healthy",
          "/-/ready",
          "/ping",
          "/health",
          "/api/v1/format_query",
          "/api/v1/parse_query",
          "/api/v1/features",
          "/api/v1/rules",
          "/api/v1/alerts",
          "/api/v1/alertmanagers",
          "/api/v1/notifications",
          "/api/v1/scrape_pools",
          "/api/v1/targets",
          "/api/v1/targets/metadata",
          "/api/v1/status/buildinfo",
          "/api/v1/status/tenants",
          "/api/v1/status/walreplay");

  /** They tell of all series, of the node or of the cluster, or change these. */
  private static final Set<String> REFUSED =
      Set.of(
          "/metrics",
          "/api/v1/cluster/overview",
          "/api/v1/cluster/queries/cancel",
          "/api/v1/cluster/diagnostics",
          "/api/v1/admin/log",
          "/api/v1/admin/threads",
          "/config/v1/rules",
          "/config/v1/rules/{names...}",
          "/rules",
          "/rules/{names...}",
          "/api/v1/status/config",
          "/api/v1/status/flags",
          "/api/v1/status/runtimeinfo",
          "/api/v1/status/tsdb",
          "/api/v1/status/tsdb/blocks",
          "/api/v1/admin/tsdb/clean_tombstones",
          "/api/v1/admin/tsdb/drop_block",
          "/api/v1/admin/tsdb/import",
          "/api/v1/admin/tsdb/lost_blocks",
          "/api/v1/admin/tsdb/remove_tenant",
          "/api/v1/admin/tsdb/restore",
          "/api/v1/admin/tsdb/snapshot",
          "/api/v1/admin/tsdb/snapshot/file",
          "/api/v1/admin/tsdb/upload",
          "/api/v1/cluster/block/{ulid}",
          "/api/v1/cluster/block/{ulid}/file",
          "/api/v1/cluster/backup-share",
          "/api/v1/cluster/shard-job",
          "/api/v1/cluster/blocks",
          "/api/v1/cluster/blocks/built",
          "/api/v1/cluster/blocks/confirm",
          "/api/v1/cluster/blocks/drop",
          "/api/v1/cluster/blocks/enter",
          "/api/v1/cluster/blocks/missing",
          "/api/v1/cluster/blocks/stage",
          "/api/v1/cluster/bootstrap/identity",
          "/api/v1/cluster/bootstrap/invitation",
          "/api/v1/cluster/bootstrap/prepare",
          "/api/v1/cluster/bootstrap/starts",
          "/api/v1/cluster/check",
          "/api/v1/cluster/copy",
          "/api/v1/cluster/digest",
          "/api/v1/cluster/report",
          "/api/v1/cluster/freeze",
          "/api/v1/cluster/ha",
          "/api/v1/cluster/healing",
          "/api/v1/cluster/healing/spare",
          "/api/v1/cluster/leader",
          "/api/v1/cluster/members",
          "/api/v1/cluster/members/{name}",
          "/api/v1/cluster/members/{name}/drain",
          "/api/v1/cluster/members/{name}/replace",
          "/api/v1/cluster/members/{name}/status",
          "/api/v1/cluster/members/{name}/verify/{step}",
          "/api/v1/cluster/metrics/reads",
          "/api/v1/cluster/read",
          "/api/v1/cluster/relabeling",
          "/api/v1/cluster/restore",
          "/api/v1/cluster/restore/exemplars",
          "/api/v1/cluster/scale-out",
          "/api/v1/cluster/recover-shard",
          "/api/v1/cluster/placement",
          "/api/v1/cluster/scrub",
          "/api/v1/cluster/settings",
          "/api/v1/cluster/snapshot",
          "/api/v1/cluster/snapshot/file",
          "/api/v1/cluster/status",
          "/api/v1/cluster/tenant-rules/{names...}",
          "/api/v1/cluster/transaction");

  private static final String STORED =
      """
      # TYPE WORD counter
      # HELP WORD Told by WORD.
      WORD_total{TENANTowner="WORD",WORD_shelf="1"} 1 # {trace="WORD"} 1
      # TYPE load gauge
      load{TENANTowner="WORD"} 1
      # TYPE old gauge
      """;

  /** Series {@code old} of each, so many that both shards have some. */
  private static final int OLD = 16;

  @TempDir private static Path directory;
  private static NodesInProcess nodes;
  private static SSLContext tls;
  private static HttpClient http;
  private static String admin;

  /** May do everything, but to the series of x alone. */
  private static String ofBackups;

  private static String ofX;

  @BeforeAll
  static void store() throws Exception {
    TestAuthority authority = TestAuthority.in(directory.resolve("certificates"));
    authority.certify("n1");
    String more =
        "shards = 2\nadmin-api = true\n"
            + TestAuthority.configuration(authority.certify("n0")).replace("n0.", "NODE.");
    admin = authority.add("admin", Role.ADMIN);
    ofBackups = authority.add("nightly", Role.BACKUP);
    ofX = authority.add("team-x", UserLabel.parse("tenant=x"), Role.ADMIN);
    tls = authority.client();
    http = HttpClient.newBuilder().sslContext(tls).build();
    nodes = new NodesInProcess(directory, 2, more, authority.client(), admin);
    nodes.startAll();
    store("ours", "tenant=\"x\",");
    store("theirs", "tenant=\"y\",");
    store("nobodys", "");
  }

  @AfterAll
  static void stop() {
    http.close();
    nodes.close();
  }

  private static void store(String word, String tenant) {
    StringBuilder lines = new StringBuilder(STORED);
    for (int i = 0; i < OLD; i++) {
      lines.append("old{TENANTowner=\"WORD\",asked=\"%d\",n=\"%d\"} 1\n".formatted(i % 2, i));
    }
    String all = lines.append("# EOF\n").toString();
    byte[] text = all.replace("WORD", word).replace("TENANT", tenant).getBytes(UTF_8);
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() ->
            assertThat(
                    nodes.post(
                        0,
                        "/api/v1/import/prometheus",
                        text,
                        "Content-Type",
                        "application/openmetrics-text"))
                .returns(204, HttpResponse::statusCode));
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, UTF_8);
  }

  /** The status and what was answered, each byte a character. */
  private static String ask(
      int node, String secret, String method, String path, byte[] body, String... headers)
      throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(nodes.uri(node, path))
            .timeout(NodesInProcess.LIMIT)
            .header("Authorization", "Bearer " + secret)
            .method(method, BodyPublishers.ofByteArray(body));
    for (int i = 0; i < headers.length; i += 2) {
      request.header(headers[i], headers[i + 1]);
    }
    HttpResponse<byte[]> answer = http.send(request.build(), BodyHandlers.ofByteArray());
    byte[] bytes =
        answer.headers().firstValue("Content-Encoding").equals(Optional.of("snappy"))
            ? Snappy.decompress(answer.body())
            : answer.body();
    return answer.statusCode() + " " + new String(bytes, ISO_8859_1);
  }

  private static String ask(int node, String secret, String method, String path) throws Exception {
    return ask(node, secret, method, path, new byte[0]);
  }

  private static Set<String> methodsOf(String path) {
    Set<String> methods =
        nodes.routes(0).stream()
            .filter(route -> route.endsWith(" " + path))
            .map(route -> route.substring(0, route.indexOf(' ')))
            .collect(Collectors.toCollection(TreeSet::new));
    assertThat(methods).as(path).isNotEmpty();
    return methods;
  }

  /**
   * A new route belongs into one of the sets above. Users with a label are refused it unless its
   * Access allows a label.
   */
  @Test
  void everyRouteIsClassifiedForRestrictedUsers() {
    Set<String> known = new TreeSet<>(READS.keySet());
    known.addAll(OTHERWISE_RESTRICTED);
    known.addAll(WRITES);
    known.addAll(WITHOUT_DATA);
    known.addAll(REFUSED);

    assertThat(
            nodes.routes(0).stream()
                .map(route -> route.substring(route.indexOf(' ') + 1))
                .collect(Collectors.toSet()))
        .containsExactlyInAnyOrderElementsOf(known);
  }

  @Test
  void readsReturnOnlyTheUsersSeries() throws Exception {
    long nowS = System.currentTimeMillis() / 1000;
    for (Map.Entry<String, String> read : READS.entrySet()) {
      String path =
          read.getValue()
              .replace("START", Long.toString(nowS - 120))
              .replace("END", Long.toString(nowS + 60));
      for (String method : methodsOf(read.getKey())) {
        assertThat(ask(0, admin, method, path))
            .as("%s %s", method, path)
            .startsWith("200 ")
            .contains("ours", "theirs", "nobodys");
        assertThat(ask(0, ofX, method, path))
            .as("%s %s", method, path)
            .startsWith("200 ")
            .contains("ours")
            .doesNotContain("theirs", "nobodys");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "load, 1, 3",
    "'load{tenant=\"x\"}', 1, 1",
    "'load{tenant=\"y\"}', 0, 1",
    "'load{tenant=\"\"}', 0, 1",
    "'load{tenant!=\"x\"}', 0, 2",
    "'load{tenant=~\".*\"}', 1, 3",
    "'load or load{tenant=\"y\"}', 1, 3",
    "'max_over_time(load[5m])', 1, 3",
  })
  void matchingOnTheLabelDoesNotBypassTheRestriction(String query, int ofHis, int ofAll)
      throws Exception {
    String path = "/api/v1/query?query=" + encoded("count(" + query + ") or vector(0)");

    assertThat(ask(0, admin, "GET", path)).contains(",\"" + ofAll + "\"]");
    assertThat(ask(0, ofX, "GET", path)).contains(",\"" + ofHis + "\"]");
  }

  /** In one message, and as a stream of chunks. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void remoteReadReturnsOnlyTheUsersSeries(int responseType) throws Exception {
    ProtoWriter matcher = new ProtoWriter();
    matcher.varint(0x08, 2).field(0x12, "__name__").field(0x1a, ".+");
    ProtoWriter query = new ProtoWriter();
    query.varint(0x08, 0).varint(0x10, Long.MAX_VALUE).field(0x1a, matcher);
    ProtoWriter request = new ProtoWriter();
    request.field(0x0a, query).varint(0x10, responseType);
    byte[] body = new Snappy().compress(request.bytes(), request.length());

    assertThat(ask(0, admin, "POST", "/api/v1/read", body))
        .startsWith("200 ")
        .contains("ours", "theirs", "nobodys");
    assertThat(ask(0, ofX, "POST", "/api/v1/read", body))
        .startsWith("200 ")
        .contains("ours")
        .doesNotContain("theirs", "nobodys");
  }

  /** The leader of a shard hears of the user's label also from another node. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void deletesAffectOnlyTheUsersSeries(int node) throws Exception {
    String selector = "old{asked=\"" + node + "\"}";
    String delete = "/api/v1/admin/tsdb/delete_series?match[]=";
    String left = "/api/v1/query?query=" + encoded("count by (owner) (" + selector + ")");
    String each = "\"" + OLD / 2 + "\"]";

    assertThat(ask(node, ofX, "POST", delete + encoded("old{tenant=\"y\"}"))).startsWith("204 ");
    assertThat(ask(node, admin, "GET", left).split(each, -1)).as("all of three").hasSize(4);

    assertThat(ask(node, ofX, "POST", delete + encoded(selector))).startsWith("204 ");
    assertThat(ask(node, admin, "GET", left)).contains("theirs", "nobodys").doesNotContain("ours");
  }

  /** The selector is printed and parsed again, here and on the leader that it is forwarded to. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aDeleteWithRareSyntaxSparesWhatItExcludes(int node) throws Exception {
    String name = "spared" + node;
    String text = name + "{v=\"x\"} 1\n" + name + "{v=\"{\"} 1\n" + name + "{v=\"8\"} 1\n";
    write(node, "/api/v1/import/prometheus", text.getBytes(UTF_8), "text/plain");
    String selector = name + "{v!~`1|2|3|4|5|6|7|\\pL+`,v!~`{*?`}";

    assertThat(
            ask(node, ofX, "POST", "/api/v1/admin/tsdb/delete_series?match[]=" + encoded(selector)))
        .startsWith("204 ");
    assertThat(ask(node, admin, "GET", "/api/v1/query?query=" + name))
        .contains("\"v\":\"x\"", "\"v\":\"{\"")
        .doesNotContain("\"v\":\"8\"");
  }

  /** Whatever they say of it, by every protocol; the leader also hears of it from another node. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void writesGetTheUsersLabel(int node) throws Exception {
    long nowMs = System.currentTimeMillis();
    Map<String, String> labels =
        Map.of("__name__", "written", "tenant", "y", "by", "remote write", "node", "" + node);
    byte[] remoteWrite = RemoteWriteRequest.of(List.of(TimeSeries.of(labels, nowMs, 1))).body();
    String otlp =
        """
        {"resourceMetrics":[{"scopeMetrics":[{"metrics":[{"name":"written","gauge":{"dataPoints":[
          {"timeUnixNano":"%d000000","asDouble":1,"attributes":[
            {"key":"tenant","value":{"stringValue":"y"}},
            {"key":"node","value":{"stringValue":"%d"}}]}]}}]}]}]}
        """
            .formatted(nowMs, node);
    String text = "written{tenant=\"y\",by=\"text\",node=\"" + node + "\"} 1\n";
    String line = "written,tenant=y,node=" + node + ",by=";

    write(node, "/api/v1/write", remoteWrite, "application/x-protobuf");
    write(node, "/api/v1/otlp/v1/metrics", otlp.getBytes(UTF_8), "application/json");
    write(node, "/api/v1/import/prometheus", text.getBytes(UTF_8), "text/plain");
    write(node, "/write?db=d", (line + "influx1 value=1").getBytes(UTF_8), "text/plain");
    write(node, "/api/v2/write", (line + "influx2 value=1").getBytes(UTF_8), "text/plain");

    String stored = "count by (tenant) ({__name__=~\"written.*\",node=\"" + node + "\"})";
    assertThat(ask(node, admin, "GET", "/api/v1/query?query=" + encoded(stored)))
        .contains("[{\"metric\":{\"tenant\":\"x\"},")
        .endsWith(",\"5\"]}]}}");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void grpcCallsAreCheckedLabeledAndCountedLikeOtherWrites(int node) throws Exception {
    String[] attributes = {"tenant", "y", "node", "" + node};
    byte[] body =
        GrpcClient.framed(
            OtlpBodies.gauges("called", List.<String[]>of(attributes), System.currentTimeMillis()));
    byte[] tooOld =
        GrpcClient.framed(OtlpBodies.gauges("called", List.<String[]>of(attributes), 1));
    String method = OtlpEndpoint.GRPC_METHOD;
    String[] asX = {"authorization", "Bearer " + ofX};
    int port = nodes.uri(node, "/").getPort();
    try (GrpcClient plain = GrpcClient.plain(port);
        GrpcClient client = GrpcClient.secured(tls, port)) {
      assertThat(plain.call(method, body, asX)).startsWith("INVALID_ARGUMENT expected HTTPS");
      assertThat(client.call(method, body)).startsWith("UNAUTHENTICATED");
      assertThat(client.call(method, body, "authorization", "Bearer " + ofBackups))
          .startsWith("PERMISSION_DENIED");
      assertThat(client.call(method, body, asX)).isEqualTo("OK");
      assertThat(client.call(method, tooOld, asX))
          .startsWith("OK")
          .contains("expected a time in nanoseconds");
    }
    String stored = "count by (tenant) (called{node=\"" + node + "\"})";
    assertThat(ask(node, admin, "GET", "/api/v1/query?query=" + encoded(stored)))
        .contains("[{\"metric\":{\"tenant\":\"x\"},")
        .endsWith(",\"1\"]}]}}");
    assertThat(ask(node, ofX, "GET", "/api/v1/cluster/senders")).contains("OTLP/gRPC");
  }

  @Test
  void influxRoutesTakeCredentialsFromTheUrl() throws Exception {
    String credentials = "?u=team-x&p=" + ofX;
    for (String path : List.of("/write", "/api/v2/write", "/prometheus/write")) {
      assertThat(postWithoutHeader(path + credentials)).as(path).startsWith("204");
    }
    assertThat(ask(0, admin, "GET", "/api/v1/query?query=ours_by_url"))
        .contains("\"tenant\":\"x\"");
    assertThat(postWithoutHeader("/query" + credentials + "&q=CREATE+DATABASE+d"))
        .startsWith("200");
    for (String refused :
        List.of(
            "/write" + credentials + "x",
            "/write?u=admin&p=" + ofX,
            "/write?p=" + ofX,
            "/write?u=team-x",
            "/api/v1/labels" + credentials)) {
      assertThat(postWithoutHeader(refused)).as(refused).startsWith("401").doesNotContain(ofX);
    }
    assertThat(ask(0, ofX, "POST", "/write?u=root&p=root")).as("the header wins").startsWith("204");
  }

  private static String postWithoutHeader(String path) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(nodes.uri(0, path))
            .timeout(NodesInProcess.LIMIT)
            .POST(BodyPublishers.ofString("ours by_url=1"))
            .build();
    HttpResponse<String> answer = http.send(request, BodyHandlers.ofString());
    return answer.statusCode() + " " + answer.body();
  }

  @Test
  void showDatabasesListsOnlyThoseOfTheUsersSeries() throws Exception {
    byte[] line = "ours in_database=1".getBytes(UTF_8);
    assertThat(ask(0, ofX, "POST", "/write?db=ours", line)).startsWith("204");
    assertThat(ask(0, admin, "POST", "/write?db=nobodys", line)).startsWith("204");

    String show = "/query?q=SHOW+DATABASES";
    assertThat(ask(1, admin, "GET", show)).contains("ours", "nobodys");
    assertThat(ask(1, ofX, "GET", show)).contains("ours").doesNotContain("nobodys");
  }

  private static void write(int node, String path, byte[] body, String type) throws Exception {
    assertThat(ask(node, ofX, "POST", path, body, "Content-Type", type)).as(path).startsWith("20");
  }

  @Test
  void routesThatCannotBeRestrictedAreRejected() throws Exception {
    for (String path : REFUSED) {
      for (String method : methodsOf(path)) {
        assertThat(ask(0, ofX, method, path.replaceAll("\\{.*?}", "n0")))
            .as("%s %s", method, path)
            .startsWith("403 ")
            .contains("user team-x is restricted to series with tenant=x, which this path cannot");
      }
    }
  }

  @Test
  void routesWithoutSeriesDataAreAllowed() throws Exception {
    for (String path : WITHOUT_DATA) {
      for (String method : methodsOf(path)) {
        assertThat(ask(0, ofX, method, path + "?query=up"))
            .as("%s %s", method, path)
            .startsWith("20")
            .doesNotContain("theirs", "nobodys");
      }
    }
  }

  @Test
  void headersCannotChangeTheUser() throws Exception {
    String asNode =
        ask(
            0,
            ofX,
            "GET",
            "/api/v1/query?query=" + ALL,
            new byte[0],
            "X-Raft-Tsdb-To",
            PeerName.called("n0").toString(),
            "X-Raft-Tsdb-Hops",
            "1");

    assertThat(asNode).startsWith("200 ").contains("ours").doesNotContain("theirs", "nobodys");
  }

  @Test
  void theRoleBackupDeletesOnlyItsOwnTemporaryBackups() throws Exception {
    for (String node : List.of("n0", "n1")) {
      String path = "/api/v1/admin/tsdb/snapshot?node=" + node;
      for (String maker : List.of(admin, ofBackups)) {
        for (boolean isTemporary : List.of(true, false)) {
          if (!isTemporary && maker.equals(ofBackups)) {
            assertThat(ask(0, maker, "POST", path, new byte[0])).startsWith("403");
            continue;
          }
          String name =
              ask(0, maker, "POST", path + "&temporary=" + isTemporary, new byte[0])
                  .replaceFirst("(?s).*\"name\":\"([^\"]+).*", "$1");
          assertThat(ask(0, ofBackups, "GET", path + "&name=" + name, new byte[0]))
              .startsWith("200");
          assertThat(ask(0, ofBackups, "DELETE", path + "&owner=&name=" + name, new byte[0]))
              .startsWith(isTemporary && maker.equals(ofBackups) ? "200" : "403");
        }
      }
    }
    assertThat(ask(0, ofBackups, "GET", "/api/v1/cluster/members", new byte[0])).startsWith("200");
    assertThat(
            ask(0, ofBackups, "POST", "/api/v1/admin/tsdb/delete_series?match[]=up", new byte[0]))
        .startsWith("403");
  }

  @Test
  void sendersQueriesAndTracesShowNothingOfOthers() throws Exception {
    byte[] none = new byte[0];
    for (int node = 0; node < 2; node++) {
      for (String word : List.of("ours", "theirs")) {
        String secret = word.equals("ours") ? ofX : admin;
        ask(node, secret, "POST", "/write", word.getBytes(UTF_8), "User-Agent", word);
        ask(node, secret, "GET", "/api/v1/query?query=" + word, none);
      }
    }
    for (String report : List.of("/api/v1/cluster/senders", "/api/v1/cluster/queries")) {
      assertThat(ask(0, admin, "GET", report, none)).contains("\"user\":\"admin\"", "team-x");
      for (String asked : List.of("", "?label=&user=admin", "?local=true&label=&user=")) {
        assertThat(ask(0, ofX, "GET", report + asked, none))
            .contains("team-x")
            .doesNotContain("\"user\":\"admin\"");
      }
    }
    assertThat(ask(0, ofBackups, "GET", "/api/v1/cluster/queries", none))
        .startsWith("200")
        .doesNotContain("team-x");
    assertThat(ask(0, ofBackups, "GET", "/api/v1/cluster/diagnostics?node=n1&file=log.txt", none))
        .startsWith("403");
    String trace = "/api/v1/query_trace?query=" + encoded("{tenant=\"y\"}");
    assertThat(ask(0, admin, "GET", trace, none)).containsPattern("\"series\":[1-9]");
    assertThat(ask(0, ofX, "GET", trace, none))
        .startsWith("200")
        .doesNotContainPattern("\"series\":[1-9]");
    ask(1, "mistaken", "POST", "/write", none, "User-Agent", "stranger");
    assertThat(ask(0, admin, "GET", "/api/v1/cluster/senders?search=stranger", none))
        .contains("wrong secret")
        .doesNotContain("mistaken");
  }
}
