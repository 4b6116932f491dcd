package io.rafttsdb.node.overload;

import static io.rafttsdb.node.overload.Request.parameter;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.node.http.PeerName;
import io.rafttsdb.node.ingest.RawRequest;
import io.rafttsdb.node.read.ShardReadServer;
import io.rafttsdb.node.read.ShardReadTarget;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesExemplar;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** The rows of all routes but those of queries, writes and rules. */
final class RouteRows {

  /** As in the manual. */
  private static final int PARAMETERS_MAX = 10_000;

  private static final String ULID = "01ARZ3NDEKTSV4RRFFQ69G5FAV";

  /** The routes between nodes want the name of the node that is meant. */
  private static final String NODE_NAME = PeerName.called("node1").toString();

  private static final String BINARY = "application/octet-stream";
  private static final String EXEMPLARS = "/api/v1/cluster/restore/exemplars";

  private final List<Row> rows = new ArrayList<>();

  private RouteRows() {}

  static List<Row> all() {
    RouteRows table = new RouteRows();
    table.lookups();
    table.parsers();
    table.remoteRead();
    table.shardRead();
    table.bodies();
    table.fixedCosts();
    return table.rows;
  }

  private void lookups() {
    for (String route :
        List.of(
            "GET,POST /api/v1/series",
            "GET,POST /api/v1/labels",
            "GET /api/v1/label/{name}/values",
            "GET,POST /api/v1/search/metric_names",
            "GET,POST /api/v1/search/label_names",
            "GET,POST /api/v1/search/label_values",
            "GET /federate")) {
      withParameters(route, "many selectors", limits -> "label=id&" + manySelectors(limits));
      withParameters(
          route, "many regular expressions", limits -> "label=id&" + manyRegexes(limits));
    }
    withParameters(
        "GET,POST /api/v1/query_exemplars",
        "many selectors",
        limits ->
            parameter(
                "query", QueryRows.sum(QueryRows.selectorCount(limits), QueryRows::selector)));
    withParameters("GET /api/v1/status/cardinality", "all values", _ -> "metric=m&limit=10000");
  }

  private static String manySelectors(Limits limits) {
    return IntStream.range(0, QueryRows.selectorCount(limits))
        .mapToObj(i -> parameter("match[]", QueryRows.selector(i)))
        .collect(Collectors.joining("&"));
  }

  /** In several parameters, so that a limit on each of them is not enough. */
  private static String manyRegexes(Limits limits) {
    List<String> matchers = List.of(QueryRows.regexSelector(limits).split("^m\\{|,|}$", -1));
    List<String> selectors = new ArrayList<>();
    for (int i = 1; i < matchers.size() - 1; i += 10) {
      List<String> some = matchers.subList(i, Math.min(i + 10, matchers.size() - 1));
      selectors.add(parameter("match[]", "m{" + String.join(",", some) + "}"));
    }
    return String.join("&", selectors);
  }

  private void parsers() {
    for (String route :
        List.of(
            "GET,POST /api/v1/format_query",
            "GET,POST /api/v1/parse_query",
            "GET,POST /api/v1/query_exemplars")) {
      withParameters(
          route,
          "many regular expressions",
          limits -> parameter("query", QueryRows.regexSelector(limits)));
      withParameters(
          route.replace("GET,", ""),
          "the longest query",
          _ -> parameter("query", QueryRows.longestQuery()));
    }
    withParameters(
        "GET /api/v1/targets/metadata",
        "many regular expressions",
        limits -> parameter("match_target", QueryRows.regexSelector(limits)));
    withParameters("GET /api/v1/rules", "many regular expressions", RouteRows::manyRegexes);
    withParameters(
        "POST,PUT /api/v1/admin/tsdb/delete_series",
        "many regular expressions",
        RouteRows::manyRegexes);
    withParameters(
        "POST /api/v1/cluster/settings",
        "nested YAML aliases",
        limits -> parameter("receive_relabel_configs", nestedAliases(limits)));
    withParameters(
        "POST,DELETE /api/v1/cluster/relabeling",
        "nested YAML aliases",
        limits -> parameter("rule", nestedAliases(limits)));
    withParameters(
        "POST /api/v1/cluster/settings",
        "nested YAML aliases for alerts",
        limits -> parameter("alert_relabel_configs", nestedAliases(limits)));
    withParameters(
        "POST /api/v1/cluster/settings",
        "retention filters with large regular expressions",
        _ ->
            parameter(
                "retention_filter", ("{a=~\"" + "b{1000}".repeat(60) + "\"}:1d ").repeat(32)));
  }

  /** Relabeling rules that take ten times the memory for reads once their aliases are expanded. */
  static String nestedAliases(Limits limits) {
    StringBuilder yaml = new StringBuilder("- source_labels: [&a0 [" + "x".repeat(100) + "]");
    int level = 0;
    for (long bytes = 100; bytes < limits.tenTimesReadMemory(1); bytes *= 3) {
      yaml.append(", &a%d [*a%d,*a%2$d,*a%2$d]".formatted(level + 1, level));
      level++;
    }
    return yaml.append("]\n  action: drop").toString();
  }

  /** The clients take turns with the methods of a route, which is written "GET,POST /path". */
  private void withParameters(String route, String what, Function<Limits, String> parameters) {
    List<String> routes = each(route);
    String path = target(routes.getFirst());
    rows.add(
        new Row(
            route + ": " + what,
            routes,
            Setup.SERIES,
            (limits, clients) -> {
              String text = parameters.apply(limits);
              return IntStream.range(0, clients)
                  .mapToObj(client -> method(routes.get(client % routes.size())))
                  .<Row.Attempt>map(method -> Request.withParameters(method, path, text))
                  .toList();
            },
            false,
            false,
            what));
  }

  private void remoteRead() {
    for (int type = 0; type <= 1; type++) {
      int responseType = type;
      String name = "POST /api/v1/read: " + (type == 0 ? "samples of " : "chunks of ");
      rows.add(
          Row.of(
                  name + "many selectors",
                  Setup.SERIES,
                  limits -> remoteRead(responseType, "m", QueryRows.selectorCount(limits)))
              .covering("POST /api/v1/read"));
      rows.add(
          Row.of(
              name + "a long histogram",
              Setup.LONG_HISTOGRAM,
              _ -> remoteRead(responseType, "latency", Long.BYTES))); // a bucket is sent as a byte
      for (String metric : List.of("long", "wide")) {
        rows.add(
            Row.of(
                    name + "dense blocks, " + metric,
                    Setup.DENSE,
                    _ -> remoteRead(responseType, metric, 1))
                .inFamily("remote read"));
      }
    }
  }

  private void shardRead() {
    String route = "POST " + ShardReadServer.PATH;
    rows.add(
        Row.of(route + ": many selectors", Setup.SERIES, RouteRows::shardReadOfAll)
            .covering(route));
  }

  private static Request shardReadOfAll(Limits limits) {
    Selection all =
        new Selection(List.of(new Matcher(Matcher.Type.EQUAL, "__name__", "m")), 0, Long.MAX_VALUE);
    byte[] body =
        ShardReadTarget.selecting(Collections.nCopies(QueryRows.selectorCount(limits), all));
    return Request.post(ShardReadServer.PATH, BINARY, body).withHeader("X-Raft-Tsdb-To", NODE_NAME);
  }

  private static Request remoteRead(int responseType, String metric, int queries) {
    RawRequest request = new RawRequest();
    for (int i = 0; i < queries; i++) {
      RawRequest query = new RawRequest().varint(1, 0).varint(2, Long.MAX_VALUE);
      query.field(3, matcher(0, "__name__", metric)).field(3, matcher(1, "id", "x" + i));
      request.field(1, query.bytes());
    }
    return Request.post("/api/v1/read", Request.PROTOBUF, request.varint(2, responseType).body());
  }

  private static byte[] matcher(int type, String name, String value) {
    return new RawRequest()
        .varint(1, type)
        .field(2, name.getBytes(UTF_8))
        .field(3, value.getBytes(UTF_8))
        .bytes();
  }

  /** Bodies as large as the node accepts, of which a parsed form is many times the size. */
  private void bodies() {
    for (String path :
        List.of(
            "/api/v1/cluster/bootstrap/prepare",
            "/api/v1/cluster/bootstrap/invitation",
            "/api/v1/cluster/bootstrap/starts")) {
      withBody(
          "POST " + path,
          "",
          "application/json",
          limits -> (emptyObjects(limits.bodyBytes()) + "}").getBytes(UTF_8));
    }
    for (String method : List.of("POST", "PUT")) {
      withBody(
          method + " /api/v1/admin/tsdb/restore",
          "?dir=/nowhere&sets_missing=true",
          BINARY,
          limits -> backupDescription(limits.bodyBytes() - 100));
    }
    rows.add(
        Row.of("POST " + EXEMPLARS + ": the largest body", Setup.EMPTY, _ -> manyExemplars())
            .covering("POST " + EXEMPLARS)
            .inFamily("the largest body"));
    withBody(
        "POST /api/v1/admin/tsdb/upload",
        "?block=" + ULID + "&file=index&offset=0",
        BINARY,
        limits -> new byte[limits.bodyBytes()]);
    withBody(
        "POST /api/v1/cluster/transaction", "", BINARY, limits -> manyChanges(limits.bodyBytes()));
    rows.add(
        Row.of(
            "POST /api/v1/cluster/transaction: many changes in one entry",
            Setup.EMPTY,
            _ ->
                Request.post(
                    "/api/v1/cluster/transaction", BINARY, manyChanges(RuleRows.ENTRY_BYTES_MAX))));
    withBody(
        "POST /query",
        "",
        Request.FORM,
        limits ->
            ("q=create+database" + "+".repeat(limits.bodyBytes() - 20) + "d").getBytes(UTF_8));
  }

  /** A JSON object without its closing brace. */
  private static String emptyObjects(int bytes) {
    return "{\"list\":[" + "{},".repeat(bytes / 3 - 10) + "{}]";
  }

  /** Nearly as many as fit into a log entry. */
  private static Request manyExemplars() {
    var each = new SeriesExemplar(Labels.of("a", "b"), new Exemplar(Labels.EMPTY, 0, 0));
    byte[] body =
        CommandCodec.encode(new LogCommand.RestoreExemplars(Collections.nCopies(350_000, each)));
    return Request.post(EXEMPLARS, BINARY, body).withHeader("X-Raft-Tsdb-To", NODE_NAME);
  }

  /** With the right checksum, so that it is parsed. */
  private static byte[] backupDescription(int bytes) {
    String fields = emptyObjects(bytes);
    CRC32C crc = new CRC32C();
    crc.update(fields.getBytes(UTF_8));
    String checksum = HexFormat.of().toHexDigits((int) crc.getValue());
    return (fields + ",\n  \"crc32c\" : \"" + checksum + "\"\n}\n").getBytes(UTF_8);
  }

  private static byte[] manyChanges(int bytes) {
    // A change is a key of one byte, its length, and the mark of a deletion.
    List<Transaction.Change> changes =
        Collections.nCopies(bytes / 3 - 10, new Transaction.Change("k", null));
    return CommandCodec.encode(new LogCommand.Commit(new Transaction(List.of(), changes, null)));
  }

  private void withBody(String route, String query, String type, Function<Limits, byte[]> body) {
    Request request = Request.of(method(route), target(route) + query);
    rows.add(
        Row.of(
                route + ": the largest body",
                Setup.EMPTY,
                limits -> request.withBody(type, body.apply(limits)))
            .covering(route)
            .inFamily("the largest body"));
  }

  private void fixedCosts() {
    fixed(
        "reports from tables of a fixed size",
        "GET /api/v1/cluster/overview",
        "GET /api/v1/cluster/senders",
        "GET /api/v1/cluster/tenants",
        "GET /api/v1/cluster/metrics/reads",
        "GET /api/v1/cluster/queries",
        "GET /api/v1/cluster/diagnostics",
        "GET /api/v1/admin/log",
        "GET /api/v1/admin/threads");
    fixed("charges each metric to the budget of a read", "GET /api/v1/cluster/metrics");
    fixed(
        "evaluates a query within the budget of one, and has a short answer",
        "GET /api/v1/query_trace",
        "POST /api/v1/query_trace");
    fixed(
        "serves a file",
        "GET /",
        "GET /graph",
        "GET /index.html",
        "GET /page.css",
        "GET /page.js",
        "GET /editor.js",
        "GET /worker.js",
        "GET /icon.svg",
        "GET /licenses.txt");
    fixed(
        "has a constant answer",
        "GET /ping",
        "GET /query",
        "GET /api/v1/features",
        "GET /api/v1/notifications",
        "GET /api/v1/scrape_pools",
        "GET /api/v1/targets",
        "GET /api/v1/status/buildinfo",
        "GET /api/v1/status/walreplay");
    fixed(
        "only names the right path",
        "GET /api/v1/rules/{names...}",
        "POST /api/v1/rules/{names...}",
        "DELETE /api/v1/rules/{names...}");
    fixed(
        "reports a fixed set of values",
        "GET /api/v1/status/tenants",
        "GET /-/healthy",
        "GET /-/ready",
        "GET /health",
        "GET /api/v1/alertmanagers",
        "GET /api/v1/status/config",
        "GET /api/v1/status/flags",
        "GET /api/v1/status/runtimeinfo",
        "GET /api/v1/cluster/bootstrap/identity",
        "GET /api/v1/cluster/check",
        "GET /api/v1/cluster/digest",
        "GET /api/v1/cluster/healing",
        "GET /api/v1/cluster/report",
        "POST /api/v1/cluster/copy",
        "GET /api/v1/cluster/members",
        "GET /api/v1/cluster/members/{name}/status",
        "GET /api/v1/cluster/members/{name}/verify/{step}",
        "POST /api/v1/cluster/members/{name}/verify/{step}",
        "GET /api/v1/cluster/scrub",
        "GET /api/v1/cluster/relabeling",
        "GET /api/v1/cluster/settings",
        "GET /api/v1/cluster/status");
    fixed("has a limited number of series", "GET /metrics");
    fixed(
        "has a short entry for each block, file or backup",
        "GET /api/v1/status/tsdb/blocks",
        "GET /api/v1/admin/tsdb/lost_blocks",
        "GET /api/v1/admin/tsdb/restore",
        "GET /api/v1/admin/tsdb/snapshot",
        "GET /api/v1/admin/tsdb/upload",
        "GET /api/v1/cluster/block/{ulid}",
        "GET /api/v1/cluster/blocks",
        "GET /api/v1/cluster/blocks/built",
        "POST /api/v1/cluster/blocks/missing",
        "GET /api/v1/cluster/snapshot");
    fixed(
        "sends a file in pieces of a fixed size",
        "GET /api/v1/admin/tsdb/snapshot/file",
        "GET /api/v1/cluster/backup-share",
        "GET /api/v1/cluster/block/{ulid}/file",
        "GET /api/v1/cluster/snapshot/file");
    fixed(
        "takes a few short parameters",
        "POST /api/v1/cluster/queries/cancel",
        "DELETE /api/v1/admin/tsdb/snapshot",
        "POST /api/v1/admin/tsdb/drop_block",
        "DELETE /api/v1/cluster/backup-share",
        "POST /api/v1/cluster/shard-job",
        "POST /api/v1/cluster/blocks/confirm",
        "POST /api/v1/cluster/blocks/drop",
        "POST /api/v1/cluster/blocks/enter",
        "POST /api/v1/cluster/blocks/stage",
        "POST /api/v1/cluster/freeze",
        "POST /api/v1/cluster/ha",
        "POST /api/v1/cluster/healing",
        "POST /api/v1/cluster/healing/spare",
        "POST /api/v1/cluster/leader",
        "GET /api/v1/cluster/placement",
        "GET,POST,DELETE /api/v1/cluster/scale-out",
        "GET,POST /api/v1/cluster/recover-shard",
        "POST /api/v1/cluster/members",
        "DELETE /api/v1/cluster/members/{name}",
        "POST,DELETE /api/v1/cluster/members/{name}/drain",
        "POST,DELETE /api/v1/cluster/members/{name}/replace",
        "POST /api/v1/cluster/restore");
    fixed(
        "starts background work on files, one job at a time",
        "POST,PUT /api/v1/admin/tsdb/clean_tombstones",
        "POST /api/v1/admin/tsdb/remove_tenant",
        "POST,PUT /api/v1/admin/tsdb/import",
        "POST,PUT /api/v1/admin/tsdb/snapshot",
        "POST /api/v1/cluster/scrub");
  }

  /** Routes whose memory does not grow with the request or the series, for the given reason. */
  private void fixed(String reason, String... routes) {
    for (String route : Stream.of(routes).flatMap(both -> each(both).stream()).toList()) {
      rows.add(
          Row.of(route + ": " + reason, Setup.MORE_SERIES, limits -> oversized(route, limits))
              .inFamily("fixed cost")
              .covering(route));
    }
  }

  /**
   * Sends ten times the limits on a body and on parameters, which is refused. A large request
   * within the limits reaches the handler, and has to get the same status as an empty one.
   */
  private static Row.Attempt oversized(String route, Limits limits) {
    Function<String, Request> request =
        query ->
            Request.of(method(route), target(route) + query)
                .withHeader("X-Raft-Tsdb-To", NODE_NAME);
    Request empty = request.apply("");
    Request body = empty.withZeros(Limits.tenTimes(limits.bodyBytes(), 1 << 20));
    Request parameters = request.apply("?" + "a&".repeat(Limits.TIMES * PARAMETERS_MAX));
    Request large =
        request
            .apply("?" + "a=1&".repeat(PARAMETERS_MAX / 2))
            .withBody(Request.FORM, ("b=" + "x".repeat(100_000)).getBytes(UTF_8));
    return node -> {
      int usual = node.send(empty).status();
      NodeProcess.Reply reply = node.send(large);
      Outcome ofLarge =
          reply.status() == usual && usual != 500 ? Outcome.answered("") : Outcome.of(reply);
      return Outcome.worst(List.of(body.run(node), parameters.run(node), ofLarge));
    };
  }

  /** "GET,POST /path" stands for two routes. */
  private static List<String> each(String route) {
    return Stream.of(method(route).split(",", -1))
        .map(method -> method + route.substring(route.indexOf(' ')))
        .toList();
  }

  private static String method(String route) {
    return route.substring(0, route.indexOf(' '));
  }

  private static String target(String route) {
    return route
        .substring(route.indexOf(' ') + 1)
        .replace("{name}", "id")
        .replace("{names...}", "team")
        .replace("{ulid}", ULID)
        .replace("{step}", "status");
  }
}
