package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A package runs wherever it is unpacked, as a user who is not root, where neither Java nor Maven
 * is installed, with the data that the package of the commit before wrote.
 */
@Nightly
class PackageTest {

  /** Builds, links a Java runtime and trains it. */
  private static final Duration PACKED_MAX = Duration.ofMinutes(10);

  private static final Duration READY_MAX = Duration.ofSeconds(60);

  /** All that the launcher calls; /usr/bin may have a java. */
  private static final List<String> TOOLS = List.of("bash", "dirname", "readlink", "grep");

  private static final String NOBODY = "65534";

  /** Otherwise Java would start without an unusable cache, and nobody would see it. */
  private static final String NEEDS_CACHE = "RAFT_TSDB_JAVA_OPTS=-XX:AOTMode=on";

  @RegisterExtension final Workshop workshop = new Workshop();

  private final HttpClient client = HttpClient.newHttpClient();

  @Test
  void aPackageIsUpdatedAndShowsTheDemoWithoutJava() throws Exception {
    Path home = Files.createTempDirectory("raft-tsdb-package-");
    try {
      Path earlier = unpack(earlierPackage(), Files.createDirectory(home.resolve("earlier")));
      Path present =
          unpack(
              packed("present", Path.of(CommandLineTest.launcher())),
              Files.createDirectory(home.resolve("present")));
      assertThat(
              List.of(
                  "reference.conf",
                  "docs/operations.md",
                  "deploy/systemd/raft-tsdb.service",
                  "deploy/prometheus/alerts.yaml",
                  "deploy/grafana/raft-tsdb.json"))
          .allSatisfy(file -> assertThat(present.resolveSibling(file)).isNotEmptyFile());
      assertThat(present.resolveSibling("local.conf")).content().contains("storage.path = data\n");
      CommandLineTest.assertNoMachineCodeIsCached(
          workshop, List.of("env", "-u", "RAFT_TSDB_JAVA_HOME", present.toString()));
      List<String> anybody = anybody(home);
      Path data = home.resolve("data");
      int port = workshop.ports().nextWith(1, 2, 1000, 1001, 1002);
      URI http = URI.create("http://127.0.0.1:" + port);

      // Built without Git, as here, a package of 0.4.0 can't use its startup cache.
      List<String> uncached = anybody.stream().filter(each -> !each.equals(NEEDS_CACHE)).toList();
      ServerProcess before = server("before", uncached, earlier, data, port);
      awaitReady(before, http);
      long nowMs = System.currentTimeMillis();
      var answer =
          new WriteBody().series("__name__", "kept").sample(nowMs, 21.5).send(client, http);
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(204);
      assertThat(before.terminate()).as(before.describe()).isZero();

      ServerProcess updated = server("updated", anybody, present, data, port);
      awaitReady(updated, http);
      assertThat(get(http, "/api/v1/query?query=kept&time=" + (nowMs / 1000 + 1)))
          .contains("\"21.5\"");
      assertThat(updated.terminate()).as(updated.describe()).isZero();

      ServerProcess demo =
          start("demo", anybody, present, "demo", "--port", "" + port, "--data", home + "/demo");
      demo.await(
          "live data of all nodes",
          READY_MAX,
          () -> get(http, "/api/v1/query?query=count(up)").contains("\"3\""));
      assertThat(demo.terminate()).as(demo.describe()).isZero();
    } finally {
      Workshop.delete(home);
    }
  }

  private Path earlierPackage() throws IOException {
    return packed("earlier", new EarlierProgram(workshop, "last").launcher());
  }

  private Path packed(String name, Path launcher) throws IOException {
    Path out = workshop.directory().resolve(name);
    ServerProcess packing =
        workshop.process(
            "package-" + name, List.of(launcher.toString(), "package", "--out", out.toString()));
    packing.start();
    assertThat(packing.endsWithin(PACKED_MAX)).as(packing.describe()).isTrue();
    return archive(out);
  }

  private static Path archive(Path out) throws IOException {
    try (Stream<Path> made = Files.list(out)) {
      return made.filter(path -> path.toString().endsWith(".tar.gz")).findFirst().orElseThrow();
    }
  }

  private Path unpack(Path archive, Path home) throws IOException {
    ServerProcess tar =
        workshop.process(
            "unpack", List.of("tar", "-xzf", archive.toString(), "-C", home.toString()));
    tar.start();
    assertThat(tar.awaitExit()).as(tar.describe()).isZero();
    String name = archive.getFileName().toString().replace(".tar.gz", "");
    return home.resolve(name).resolve("raft-tsdb");
  }

  /** Without java on the PATH, and as nobody where this test is root. */
  private static List<String> anybody(Path home) throws IOException {
    Path tools = Files.createDirectory(home.resolve("bin"));
    for (String tool : TOOLS) {
      Files.createSymbolicLink(tools.resolve(tool), Path.of("/usr/bin", tool));
    }
    List<String> command = new ArrayList<>(List.of("env", "-i", "JAVA_HOME=/nowhere"));
    command.addAll(List.of("PATH=" + tools, NEEDS_CACHE));
    if (System.getProperty("user.name").equals("root")) {
      Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxrwxrwx"));
      command.addAll(
          List.of("/usr/bin/setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"));
    }
    return command;
  }

  private ServerProcess server(
      String name, List<String> anybody, Path program, Path data, int port) {
    return start(
        name,
        anybody,
        program,
        "server",
        "--storage.tsdb.path=" + data,
        "--web.listen-address=127.0.0.1:" + port);
  }

  private ServerProcess start(
      String name, List<String> anybody, Path program, String... arguments) {
    List<String> command = new ArrayList<>(anybody);
    command.add(program.toString());
    command.addAll(List.of(arguments));
    ServerProcess process = workshop.process(name, command);
    process.start();
    return process;
  }

  private void awaitReady(ServerProcess server, URI http) {
    server.await("ready", READY_MAX, () -> get(http, "/-/ready").contains("is Ready"));
  }

  private String get(URI http, String path) throws IOException, InterruptedException {
    return client
        .send(HttpRequest.newBuilder(http.resolve(path)).build(), BodyHandlers.ofString())
        .body();
  }
}
