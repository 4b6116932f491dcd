package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.samples.QueryCommand;
import io.rafttsdb.cli.samples.QueryOutput;
import io.rafttsdb.cli.samples.QueryOutput.Sparkline;
import io.rafttsdb.client.HistogramSeries;
import io.rafttsdb.client.QueryResult;
import io.rafttsdb.node.Node;
import io.rafttsdb.node.cluster.moves.PlacementEndpoint;
import io.rafttsdb.node.config.ConfigReader;
import io.rafttsdb.testing.FreePorts;
import io.rafttsdb.testing.Integration;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code raft-tsdb status} and {@code raft-tsdb query} of a node of this process. */
@Integration
final class AskingCommandsTest {

  private static final long T0_S = System.currentTimeMillis() / 1000 - 600;

  @TempDir static Path directory;
  private static final ConcurrentLinkedQueue<String> FAILURES = new ConcurrentLinkedQueue<>();
  private static final List<Node> NODES = new ArrayList<>();
  private static String url = "";

  @BeforeAll
  static void start() throws Exception {
    List<Integer> ports = FreePorts.take(2);
    url = "http://127.0.0.1:" + ports.get(0);
    Path file =
        Files.writeString(
            directory.resolve("node.conf"),
            """
            raft-tsdb {
              name = only
              http-address = "127.0.0.1:%d"
              raft-address = "127.0.0.1:%d"
              storage.path = "%s"
              self-monitoring.enabled = false
            }
            """
                .formatted(ports.get(0), ports.get(1), directory.resolve("data")));
    NODES.add(
        Node.start(
            ConfigReader.read(file, Map.of()),
            InstantSource.system(),
            new Random(1),
            (reason, cause) -> FAILURES.add(reason)));
    await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> Program.run("status", "--url", url).exitCode() == ExitCode.OK);
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < 4; i++) {
      text.append("temp{room=\"a, \\\"b\\\"\"} ").append(i * 10).append(' ');
      text.append((T0_S + i * 60L) * 1000).append('\n');
    }
    text.append("temp{floor=\"1\"} -0.5 ").append(T0_S * 1000).append('\n');
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url + "/api/v1/import/prometheus"))
            .POST(BodyPublishers.ofString(text.toString()))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpResponse<String> answer = client.send(request, BodyHandlers.ofString());
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(204);
    }
  }

  @AfterAll
  static void close() {
    NODES.forEach(Node::close);
    assertThat(FAILURES).isEmpty();
  }

  private Program.Run query(String... more) {
    String[] all = new String[more.length + 3];
    all[0] = "query";
    all[1] = "--url";
    all[2] = url;
    System.arraycopy(more, 0, all, 3, more.length);
    return Program.run(all);
  }

  @Test
  void statusShowsEachNode() {
    Program.Run run = Program.run("status", "--url", url);
    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(run.out().lines()).hasSize(2);
    assertThat(run.out().lines().findFirst().orElseThrow().split(" {2,}"))
        .containsExactly(
            "NODE",
            "ROLE",
            "TERM",
            "COMMIT",
            "APPLIED",
            "BEHIND",
            "SERIES",
            "BLOCKS",
            "DISK",
            "CLOCK",
            "BYTES/SAMPLE",
            "VERSION",
            "HEALTH");
    assertThat(run.out().lines().skip(1).findFirst().orElseThrow())
        .startsWith("only  leader")
        .containsPattern(" 2 +0  ok .* - ")
        .endsWith("ready");
  }

  @Test
  void statusWarnsThatASingleMemberIsNotReplicated() {
    Program.Run run = Program.run("status", "--url", url);
    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(run.err()).contains("its data is not replicated", "add-node");
  }

  @Test
  void anUnreachableNodeIsReported() {
    Program.Run run = Program.run("status", "--url", "http://127.0.0.1:1");
    assertThat(run.exitCode()).isEqualTo(ExitCode.NOT_DONE);
    assertThat(run.out()).isEqualTo("not done: http://127.0.0.1:1 can't be reached\n");
    assertThat(run.err()).contains("Expected a running node at", "raft-tsdb server", "--url");
  }

  @Test
  void aMistakeInAQueryIsMarked() {
    String answer = "invalid parameter \"query\": 1:7: parse error: unclosed left parenthesis";
    assertThat(QueryCommand.mistake("sum(up", answer)).isEqualTo("  sum(up\n        ^");
    assertThat(QueryCommand.mistake("a +\n\tb c", "2:4: parse error: x"))
        .isEqualTo("  \tb c\n  \t  ^");
    assertThat(QueryCommand.mistake("up", "9:9: parse error: x")).isEmpty();
    assertThat(QueryCommand.mistake("up", "too many samples")).isEmpty();
  }

  /** As from outside of a network of containers, which has names of its own. */
  @Test
  void anUnresolvableMemberIsReachedThroughAnotherNode() throws Exception {
    Map<String, String> answers =
        Map.of(
            "/api/v1/cluster/members",
            """
            {"clusterId":"c","index":1,"settled":true,"change":"","members":[
              {"name":"n1","incarnation":"a1","http":"n1.invalid:9090","raft":"n1.invalid:9091",
               "role":"voter","leader":true,"commitIndex":5,"appliedIndex":5,"lag":0,"silentMs":0},
              {"name":"n2","incarnation":"b2","http":"n2.invalid:9090","raft":"n2.invalid:9091",
               "role":"voter","leader":false,"commitIndex":5,"appliedIndex":5,"lag":0,"silentMs":9}]}
            """,
            PlacementEndpoint.PATH,
            PlayedNode.PLACEMENT,
            "/api/v1/cluster/status",
            PlayedNode.status("n1", "a1", "leader"),
            "/api/v1/cluster/members/n2/status",
            PlayedNode.status("n2", "b2", "follower"));
    HttpServer asked =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    asked.createContext(
        "/",
        exchange -> {
          byte[] answer =
              answers
                  .getOrDefault(exchange.getRequestURI().getPath(), "")
                  .getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(answer.length == 0 ? 404 : 200, answer.length);
          exchange.getResponseBody().write(answer);
          exchange.close();
        });
    asked.start();
    try {
      Program.Run run =
          Program.run("status", "--url", "http://127.0.0.1:" + asked.getAddress().getPort());
      assertThat(run.out().lines().skip(1).toList())
          .hasSize(2)
          .allSatisfy(line -> assertThat(line).endsWith("ready"));
      assertThat(run.err()).isEmpty();
      assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    } finally {
      asked.stop(0);
    }
  }

  @Test
  void aNodeOfTheLastReleaseIsSaidToLackTheNewCommands() throws Exception {
    HttpServer old =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    old.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(404, -1);
          exchange.close();
        });
    old.start();
    try {
      for (String command :
          List.of("metrics", "relabel list", "relabel add {action:drop}", "relabel remove 1")) {
        Program.Run run =
            Program.run(
                (command + " --url http://127.0.0.1:" + old.getAddress().getPort()).split(" "));
        assertThat(run.out()).as(command).contains("0.4.0", "lacks", "finish the upgrade");
        assertThat(run.exitCode()).as(command).isEqualTo(ExitCode.NOT_DONE);
      }
    } finally {
      old.stop(0);
    }
  }

  @Test
  void verifyClaimsNoAgreementWhenNothingWasChecked() throws Exception {
    HttpServer starting =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    starting.createContext(
        "/",
        exchange -> {
          byte[] answer =
              """
              {"node":"n1","version":"1","ready":false,"reason":"it starts","disk":"room",
               "clock":"fit","commitIndex":-1,"clusterId":"c","index":1,"settled":true,"change":"",
               "shards":[],"members":[]}
              """
                  .getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(200, answer.length);
          exchange.getResponseBody().write(answer);
          exchange.close();
        });
    starting.createContext(
        PlacementEndpoint.PATH,
        exchange -> {
          exchange.sendResponseHeaders(503, -1);
          exchange.close();
        });
    starting.start();
    try {
      Program.Run run =
          Program.run("verify", "--url", "http://127.0.0.1:" + starting.getAddress().getPort());
      assertThat(run.out()).contains("not done: ", "has not started its shards yet");
      assertThat(run.exitCode()).isEqualTo(ExitCode.NOT_DONE);
    } finally {
      starting.stop(0);
    }
  }

  @Test
  void nativeHistogramsAreShownByCountAndSumAndInCsvWithTheirBuckets() {
    List<HistogramSeries> histograms =
        List.of(
            new HistogramSeries(
                Map.of("__name__", "took"),
                List.of(
                    new HistogramSeries.Point(1000, 1, 0.5, List.of()),
                    new HistogramSeries.Point(
                        2000,
                        3,
                        1.5,
                        List.of(new HistogramSeries.Bucket(0.25, 0.5, false, true, 3))))));
    StringWriter out = new StringWriter();
    PrintWriter printer = new PrintWriter(out);
    QueryOutput.Table table = new QueryOutput.Table(printer, Instant.EPOCH, Duration.ofSeconds(1));
    table.print(new QueryResult.Vector(List.of(), histograms));
    table.print(new QueryResult.Matrix(List.of(), histograms));
    new QueryOutput.Csv(printer, true).print(new QueryResult.Matrix(List.of(), histograms));
    assertThat(out.toString())
        .containsPattern("took +\\{count:1, sum:0.5}")
        .containsPattern("took .* 1 +3 +\\{count:3, sum:1.5}")
        .contains("took,2,\"{count:3, sum:1.5, (0.25,0.5]:3}\"");
  }

  @Test
  void anInstantQueryPrintsATable() {
    Program.Run run = query("--time", Long.toString(T0_S + 60), "temp");
    assertThat(run.out())
        .isEqualTo(
            """
            SERIES                 VALUE
            temp{floor="1"}         -0.5
            temp{room="a, \\"b\\""}     10
            """);
    assertThat(query("1 + 1").out()).isEqualTo("2\n");
    assertThat(query("nothing").out()).isEqualTo("no series\n");
    assertThat(query("'a'").out()).isEqualTo("a\n");
  }

  @Test
  void aRangeIsDrawn() {
    Program.Run run =
        query(
            "--start", Long.toString(T0_S), "--last", "3m", "--step", "1m", "temp{room!=\"\"} * 2");
    assertThat(run.out().lines().findFirst().orElseThrow())
        .matches("SERIES +TREND +MIN +MAX +LAST");
    assertThat(run.out().lines().skip(1).findFirst().orElseThrow())
        .startsWith("{room=")
        .matches(".*}  \\S{4} +0 +60 +60");
  }

  @Test
  void csvHasAColumnForEachLabel() {
    Program.Run run = query("--csv", "--time", Long.toString(T0_S), "temp");
    assertThat(run.out())
        .isEqualTo(
            """
            __name__,floor,room,time,value
            temp,1,,%d,-0.5
            temp,,"a, ""b""\",%d,0
            """
                .formatted(T0_S, T0_S));
  }

  @Test
  void jsonPrintsTheRawResponse() {
    Program.Run run = query("--json", "--stale", "--last", "1h", "vector(1)");
    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(run.out()).startsWith("{\"status\":\"success\",\"data\":{\"resultType\":\"matrix\"");
  }

  @Test
  void wrongQueriesAreRefused() {
    Program.Run run = query("temp{");
    assertThat(run.exitCode()).isEqualTo(ExitCode.NOT_DONE);
    assertThat(run.out()).startsWith("not done: ").contains("parse error");
    for (List<String> words :
        List.of(
            List.of("--end", "5", "up"),
            List.of("--step", "5s", "up"),
            List.of("--time", "1", "--last", "5m", "up"),
            List.of("--start", "5", "--end", "4", "up"),
            List.of("--start", "1", "--end", "4", "--last", "3s", "up"),
            List.of("--json", "--csv", "up"),
            List.of("--last", "5", "up"),
            List.of("--time", "noon", "up"))) {
      Program.Run wrong = query(words.toArray(String[]::new));
      assertThat(wrong.exitCode()).as(words.toString()).isEqualTo(ExitCode.USAGE);
      assertThat(wrong.err()).as(words.toString()).endsWith("Help: raft-tsdb query --help\n");
    }
  }

  @Test
  void sparklinesShowTheTrend() {
    assertThat(Sparkline.of(new double[] {0, 1, Double.NaN, 7, 8}, "_.-~=+*#")).isEqualTo("_. ##");
    assertThat(Sparkline.of(new double[] {5, 5}, "_.-~=+*#")).isEqualTo("==");
    assertThat(Sparkline.of(new double[0], "_.-~=+*#")).isEmpty();
    double[] many = new double[600];
    many[599] = Double.MAX_VALUE;
    many[0] = -Double.MAX_VALUE;
    assertThat(Sparkline.of(many, "_.-~=+*#")).hasSize(Sparkline.WIDTH_MAX).endsWith("=#");
  }
}
