package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.QueryResult;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.ServerProcess;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The launcher as a user types it. */
@Integration
class CommandLineTest {

  private static final Duration START_MAX = Duration.ofMinutes(3); // it may have to build first
  private static final Duration TRAINING_MAX = Duration.ofMinutes(5);
  private static final int BAD_USAGE = 2;

  @RegisterExtension final Workshop workshop = new Workshop();

  @Test
  @Slow
  void demoAnswersAQueryWithLiveDataAndEndsOnCtrlC() throws Exception {
    int port = workshop.ports().nextWith(1, 2, 1000, 1001, 1002);
    Path data = workshop.directory().resolve("data");
    // A shell's background job, and all that it starts, ignores Ctrl-C; a user's terminal does not.
    ServerProcess demo =
        workshop.process(
            "demo",
            List.of(
                "env",
                "--default-signal=INT",
                "RAFT_TSDB_JAVA_OPTS=-XX:TieredStopAtLevel=1", // it ends before optimizing pays
                launcher(),
                "demo",
                "--nodes",
                "3",
                "--port",
                "" + port,
                "--data",
                "" + data));
    demo.start();
    demo.awaitOutput("remote_write", START_MAX);
    URI third = URI.create("http://127.0.0.1:" + (port + 2));
    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(third)))) {
      demo.await(
          "live data of each node",
          START_MAX,
          () ->
              client.query("up", InstantSource.system().instant(), ReadOptions.DEFAULT).value()
                      instanceof QueryResult.Vector vector
                  && vector.series().size() >= 3);
    }
    long shipped =
        Files.readAllLines(Path.of(launcher()).resolveSibling("deploy/prometheus/alerts.yaml"))
            .stream()
            .filter(line -> line.contains("- alert:"))
            .count();
    demo.await(
        "all " + shipped + " shipped alerts and the shop's are evaluated",
        START_MAX,
        () -> healthyRules(third) == shipped + 1);
    assertThat(data.resolve("node2").resolve("node.conf")).exists();
    List<ProcessHandle> nodes = ProcessHandle.of(demo.pid()).orElseThrow().descendants().toList();
    assertThat(nodes).hasSizeGreaterThanOrEqualTo(3);

    demo.signal("INT");
    assertThat(demo.awaitExit()).as("exit code of %s", demo.describe()).isZero();
    Awaitility.await("all processes have ended")
        .atMost(Duration.ofSeconds(20))
        .until(() -> nodes.stream().noneMatch(ProcessHandle::isAlive));
  }

  private static long healthyRules(URI node) throws IOException {
    try (InputStream in = node.resolve("/api/v1/rules").toURL().openStream()) {
      // A group's own health follows its limit.
      return Pattern.compile("(?<!\"limit\":0,)\"health\":\"ok\"")
          .matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8))
          .results()
          .count();
    }
  }

  @Test
  void aFlagWithAWrongValueIsRefused() {
    ServerProcess server =
        workshop.process(
            "server",
            List.of(launcher(), "server", "--storage.tsdb.retention.time", "a fortnight"));
    server.start();
    assertThat(server.awaitExit()).as("exit code of %s", server.describe()).isEqualTo(BAD_USAGE);
    assertThat(server.output()).contains("--storage.tsdb.retention.time");
  }

  /** A signal is obeyed at once, whatever the start waits for, and is no failure of it. */
  @Test
  void aNodeStoppedDuringStartupExitsCleanly() {
    ServerProcess server = server("stopped", List.of());
    server.start();
    server.awaitOutput("node1 listens on", START_MAX);
    assertThat(server.terminate()).as(server.describe()).isZero();
    assertThat(server.output()).doesNotContain("ERROR", "exit code");
  }

  /** What was learnt fits the program: with these options a node would not start otherwise. */
  @Test
  @Nightly
  void aNodeStartsWithTheTrainedAotCache() {
    ServerProcess training = workshop.process("train", List.of(launcher(), "train"));
    training.start();
    Awaitility.await("the training ends").atMost(TRAINING_MAX).until(() -> !training.isRunning());
    assertThat(training.awaitExit()).as(training.describe()).isZero();
    ServerProcess server = server("trained", List.of("env", "RAFT_TSDB_JAVA_OPTS=-XX:AOTMode=on"));
    server.start();
    server.awaitOutput("node1 listens on", START_MAX);
    assertThat(server.terminate()).as(server.describe()).isZero();
    assertNoMachineCodeIsCached(workshop, List.of(launcher()));
  }

  /** Such code may use instructions that another processor lacks, and the JVM does not check. */
  static void assertNoMachineCodeIsCached(Workshop workshop, List<String> launcher) {
    String options = "-XX:AOTMode=on -XX:+AOTAdapterCaching -Xlog:aot+codecache+init";
    List<String> command = new ArrayList<>(List.of("env", "RAFT_TSDB_JAVA_OPTS=" + options));
    command.addAll(launcher);
    command.add("--version");
    ServerProcess version = workshop.process("cache", command);
    version.start();
    assertThat(version.awaitExit()).as(version.describe()).isZero();
    assertThat(version.output()).contains("AOT Code Cache is empty");
  }

  /** A node on a directory of its own, started through the launcher after these words. */
  private ServerProcess server(String name, List<String> before) {
    List<String> command = new ArrayList<>(before);
    command.addAll(
        List.of(
            launcher(),
            "server",
            "--storage.tsdb.path=" + workshop.directory().resolve(name + "-data"),
            "--web.listen-address=127.0.0.1:" + workshop.ports().nextWith(1000)));
    return workshop.process(name, command);
  }

  /** The launcher at the top of the repository, above the directory of this module. */
  static String launcher() {
    for (Path at = Path.of("").toAbsolutePath(); at != null; at = at.getParent()) {
      if (Files.isExecutable(at.resolve("raft-tsdb")) && Files.exists(at.resolve("pom.xml"))) {
        return at.resolve("raft-tsdb").toString();
      }
    }
    throw new AssertionError("no launcher raft-tsdb above " + Path.of("").toAbsolutePath());
  }
}
