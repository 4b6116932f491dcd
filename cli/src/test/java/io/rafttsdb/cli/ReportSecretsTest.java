package io.rafttsdb.cli;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.config.NodeConfig.SecurityFiles;
import io.rafttsdb.node.security.TestAuthority;
import io.rafttsdb.node.security.TestIssuer;
import io.rafttsdb.node.security.User.Role;
import io.rafttsdb.testing.JavaCommand;
import io.rafttsdb.testing.ServerProcess;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node has every kind of secret, and each use of them fails, since it is failures that are
 * logged. It is a real process, because only that keeps the log lines of a report.
 */
@Slow
final class ReportSecretsTest {

  /** Those that the page's views Configuration, Overview and Rules show to any reader. */
  private static final List<String> ROUTES =
      List.of(
          "status/config",
          "status/flags",
          "status/runtimeinfo",
          "cluster/settings",
          "cluster/overview",
          "alertmanagers",
          "rules");

  /** A hash in the users file, or a line of a key. */
  private static final Pattern KEY_MATERIAL = Pattern.compile("[\\w+/]{40,}");

  @TempDir Path directory;

  private final List<String> secrets = new ArrayList<>();

  @Test
  void noSecretIsInAReportOrOnThePage() throws Exception {
    TestAuthority authority = TestAuthority.in(directory.resolve("certificates"));
    SecurityFiles files = authority.certify("node");
    String admin = authority.add("admin", Role.ADMIN);
    String reader = authority.add("reader", Role.READ);
    secrets.addAll(List.of(admin, reader));
    for (Path file : List.of(files.users(), files.privateKey())) {
      assertThat(KEY_MATERIAL.matcher(Files.readString(file)).results().map(MatchResult::group))
          .isNotEmpty()
          .allMatch(secrets::add);
    }
    HttpServer echo =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    echo.createContext("/", ReportSecretsTest::refuseAndRepeatHeaders);
    echo.start();
    String echoUrl = "http://127.0.0.1:" + echo.getAddress().getPort();
    try (TestIssuer issuer = new TestIssuer(files);
        NodesInProcess nodes =
            new NodesInProcess(
                directory,
                1,
                TestAuthority.configuration(files) + others(issuer, authority, echoUrl),
                authority.client(),
                admin);
        ServerProcess node = server(nodes)) {
      node.start();
      node.await("it is ready", LIMIT, () -> nodes.get(0, "/-/ready").statusCode() == 200);
      misuse(nodes, issuer, reader);
      String alert = "{name: g, interval: 1s, rules: [{alert: Always, expr: vector(1)}]}";
      assertThat(set(nodes, "alertmanagers", echoUrl)).isEqualTo(200);
      assertThat(nodes.post(0, "/config/v1/rules/n", alert.getBytes(UTF_8)).statusCode())
          .isEqualTo(202);
      List<String> failures = List.of("fetching the keys", "scheduled backup to", "status 403");
      failures.forEach(line -> node.awaitOutput(line, LIMIT));

      Map<String, String> shown = report(nodes, authority, admin);
      assertThat(shown.get("n0/log.txt")).contains(failures);
      for (String route : ROUTES) {
        var answer = nodes.get(0, "/api/v1/" + route);
        assertThat(answer.statusCode()).as(route).isEqualTo(200);
        shown.put(route, answer.body());
      }
      shown.put("the whole log", node.output());
      SoftAssertions.assertSoftly(softly ->
          shown.forEach((name, text) ->
              softly
                  .assertThat(secrets)
                  .as("secrets in " + name)
                  .filteredOn(text::contains)
                  .isEmpty()));
    } finally {
      echo.stop(0);
    }
  }

  private String secret(String name) {
    String secret = name + "-Qx7Lm2Vb9Tz4Kw8R";
    secrets.add(secret);
    return secret;
  }

  private String basic(String user, String password) {
    String encoded = Base64.getEncoder().encodeToString((user + ":" + password).getBytes(UTF_8));
    secrets.add(encoded);
    return "Basic " + encoded;
  }

  /** The configuration of the servers to which the node logs in. */
  private String others(TestIssuer issuer, TestAuthority authority, String bucketUrl)
      throws IOException {
    String password = secret("alertmanager");
    var _ = basic("tsdb", password);
    return """
    security.issuers = [{
      name = sso, issuer = "%1$s", audience = tsdb, keys-url = "%1$s/keys?token=%2$s"
      authorities = "%3$s", secret-file = "%4$s"
      mappings = [{ claims { sub = ann }, may = [send] }]
    }]
    alertmanager { user = tsdb, secret-file = "%5$s" }
    backup { directory = "s3://backups/a", interval = 1s, s3 { endpoint = "%6$s", path-style = true, region = r } }
    """
        .formatted(
            issuer.url(),
            secret("keys-url"),
            authority.certificate(),
            Files.writeString(directory.resolve("issuer.token"), secret("issuer")),
            Files.writeString(directory.resolve("alertmanager.secret"), password),
            bucketUrl);
  }

  private ServerProcess server(NodesInProcess nodes) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(
                "env",
                "AWS_ACCESS_KEY_ID=" + secret("key-id"),
                "AWS_SECRET_ACCESS_KEY=" + secret("access-key"),
                "AWS_SESSION_TOKEN=" + secret("session"),
                "AWS_EC2_METADATA_DISABLED=true",
                "RAFT_TSDB_SECRET=" + secret("variable")));
    command.addAll(
        JavaCommand.raftTsdb(
            List.of(
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-Djavax.net.ssl.keyStorePassword=" + secret("option")),
            "server",
            "--config=" + nodes.configuration(0, nodes.dataOf(0), NodesInProcess.ALONE)));
    return new ServerProcess("node", command, directory.resolve("node.log"));
  }

  /** Requests that are refused, with secrets wherever a client may put one. */
  private void misuse(NodesInProcess nodes, TestIssuer issuer, String reader) throws Exception {
    String token =
        TestIssuer.sign(
            TestIssuer.newKey("k"),
            TestIssuer.claims(issuer.url(), "ann", Instant.now().plusSeconds(3600)));
    secrets.add(token.substring(token.lastIndexOf('.') + 1));
    byte[] line = "broken".getBytes(UTF_8);
    for (String login :
        List.of(
            basic("reader", reader),
            basic("admin", secret("wrong")),
            basic(reader, "swapped"),
            "Bearer " + secret("bearer"),
            "Bearer " + token)) {
      assertThat(nodes.post(0, "/write", line, "Authorization", login).statusCode())
          .isIn(401, 403, 503);
    }
    assertThat(nodes.post(0, "/write?u=admin&p=" + secret("parameter"), line).statusCode())
        .isIn(400, 401);
    for (String setting : List.of("alertmanagers", "external_url")) {
      assertThat(set(nodes, setting, "http://u:" + secret("password") + "@127.0.0.1"))
          .isEqualTo(400);
      assertThat(set(nodes, setting, "http://127.0.0.1?token=" + secret("query"))).isEqualTo(400);
    }
    String query = "up{instance=\"https://u:" + secret("label") + "@127.0.0.1\"}";
    assertThat(nodes.get(0, "/api/v1/query?query=" + URLEncoder.encode(query, UTF_8)).statusCode())
        .isEqualTo(200);
  }

  private static int set(NodesInProcess nodes, String name, String value) throws Exception {
    String path = "/api/v1/cluster/settings?" + name + "=" + URLEncoder.encode(value, UTF_8);
    return nodes.post(0, path, new byte[0]).statusCode();
  }

  /** As the error pages of some proxies do. */
  private static void refuseAndRepeatHeaders(HttpExchange exchange) throws IOException {
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      byte[] body = ("denied: " + exchange.getRequestHeaders().entrySet()).getBytes(UTF_8);
      exchange.sendResponseHeaders(403, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  /** The texts of its files, by their names. */
  private Map<String, String> report(NodesInProcess nodes, TestAuthority authority, String admin)
      throws IOException {
    Path archive = directory.resolve("report.zip");
    Program.Run run =
        Program.run(
            "report",
            "--to=" + archive,
            "--url=" + nodes.uri(0, ""),
            "--authorities=" + authority.certificate(),
            "--secret-file=" + Files.writeString(directory.resolve("admin.secret"), admin));
    assertThat(run.out()).as(run.err()).contains("wrote").doesNotContain("Missing");
    Map<String, String> texts = new TreeMap<>();
    try (ZipFile zip = new ZipFile(archive.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        texts.put(entry.getName(), new String(zip.getInputStream(entry).readAllBytes(), UTF_8));
      }
    }
    return texts;
  }
}
