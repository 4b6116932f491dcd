package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.testing.ServerProcess;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Types the commands of README.md into a shell, once with each node as the leader, and compares
 * what they print. Only the ports, the leader's process id and the metric's name are replaced.
 */
@Slow
class ReadmeExamplesTest {

  private static final Duration START_MAX = Duration.ofMinutes(3); // it may have to build first
  private static final Duration ANSWER_MAX = Duration.ofSeconds(20);
  private static final Path TOP = Path.of(CommandLineTest.launcher()).resolveSibling("");
  private static final Pattern STEP = Pattern.compile("(?m)^\\$ (.*)\\n((?:(?!\\$ ).*\\n)*)");
  private static final Pattern ROW =
      Pattern.compile("(node\\d) +http://127.0.0.1:(\\d+) +(leader|follower) +\\d+ +yes +(\\d+)");

  @RegisterExtension final Workshop workshop = new Workshop();

  private record Step(String command, String shown) {}

  private record Row(String name, String port, String role, String pid) {
    URI url() {
      return URI.create("http://127.0.0.1:" + port);
    }
  }

  @Test
  void theExamplesPrintWhatTheReadmeShowsWhicheverNodeLeads() throws Exception {
    assumeTrue(shell("curl", "command -v curl").awaitExit() == 0, "curl is not on the PATH");
    List<Step> steps =
        blocks("console")
            .flatMap(block -> STEP.matcher(block).results())
            .map(step -> new Step(step.group(1), step.group(2)))
            .toList();
    for (String name : List.of("raft-tsdb", "cli")) {
      Path link = Files.createSymbolicLink(workshop.directory().resolve(name), TOP.resolve(name));
      workshop.use(() -> Files.delete(link));
    }
    int port = workshop.ports().nextWith(1, 2, 1000, 1001, 1002);
    ServerProcess demo =
        shell("demo", "exec " + steps.getFirst().command() + " --data data --port " + port);
    demo.awaitOutput("remote_write", START_MAX);
    List<ProcessHandle> nodes = ProcessHandle.of(demo.pid()).orElseThrow().children().toList();
    workshop.use(() -> nodes.forEach(ProcessHandle::destroyForcibly));
    List<Row> shown = rows(steps.getFirst().shown());
    List<Row> real = rows(demo.output());
    String shownPid =
        shown.stream().filter(row -> row.role().equals("leader")).findFirst().orElseThrow().pid();
    // With a number that is not in the table, this would kill some other process.
    assertThat(steps)
        .map(Step::command)
        .filteredOn(command -> command.contains("kill"))
        .containsExactly("kill -9 " + shownPid);
    assertThat(steps.getLast().command()).endsWith("Rooms.java");
    Map<String, String> replacements = new HashMap<>();
    for (int i = 0; i < shown.size(); i++) {
      replacements.put(shown.get(i).port(), real.get(i).port());
    }
    List<URI> urls = real.stream().map(Row::url).toList();

    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(urls))) {
      for (Row leader : real) {
        Awaitility.await(leader.name() + " leads three ready nodes")
            .atMost(START_MAX)
            .ignoreExceptionsInstanceOf(IOException.class)
            .until(() -> makeLeader(client, leader, urls));
        replacements.put(shownPid, leader.pid());
        // A new metric for each round; its name is as long, so that tables keep their layout.
        replacements.put("room_celsius", leader.name() + "celsius");
        type(leader.name(), steps.subList(1, steps.size()), replacements);
        demo.awaitOutput(leader.name() + " has ended with exit code 137", START_MAX);
        String newer =
            "count(timestamp(shop_visitors) > " + Instant.now().getEpochSecond() + ") or vector(0)";
        demo.await(
            "the shop's three servers write on",
            START_MAX,
            () -> client.query(newer, Instant.now(), ReadOptions.DEFAULT).onlyValue() == 3);
        if (!leader.equals(real.getLast())) {
          shell(
              leader.name(),
              "exec ./raft-tsdb server --config data/" + leader.name() + "/node.conf");
        }
      }
    }
  }

  private static boolean makeLeader(RaftTsdbClient client, Row node, List<URI> all)
      throws IOException, InterruptedException {
    for (URI url : all) {
      if (!client.admin().status(url, ANSWER_MAX).ready()) {
        return false;
      }
    }
    var _ = client.admin().moveLeader(node.name(), 0, ANSWER_MAX);
    return client
        .admin()
        .status(node.url(), ANSWER_MAX)
        .shards()
        .getFirst()
        .role()
        .equals("leader");
  }

  private void type(String round, List<Step> steps, Map<String, String> replacements)
      throws IOException {
    String java = blocks("java").findFirst().orElseThrow();
    Files.writeString(workshop.directory().resolve("Rooms.java"), translate(java, replacements));
    StringBuilder exports = new StringBuilder(); // each step has a new shell
    for (int i = 0; i < steps.size(); i++) {
      String command = translate(steps.get(i).command(), replacements);
      ServerProcess typed = shell(round + "-step" + i, exports + command);
      assertThat(typed.awaitExit()).as(typed.describe()).isZero();
      assertThat(withoutTimes(typed.output()))
          .as("%s, with %s as the leader", command, round)
          .isEqualTo(withoutTimes(translate(steps.get(i).shown(), replacements)));
      if (command.startsWith("export ")) {
        exports.append(command).append(" && ");
      }
    }
  }

  private static Stream<String> blocks(String language) throws IOException {
    return Pattern.compile("(?s)```" + language + "\n(.*?)```")
        .matcher(Files.readString(TOP.resolve("README.md")))
        .results()
        .map(block -> block.group(1));
  }

  /** Of the last table: a slow start prints several. */
  private static List<Row> rows(String output) {
    List<Row> rows =
        ROW.matcher(output.substring(output.lastIndexOf("NODE ")))
            .results()
            .map(row -> new Row(row.group(1), row.group(2), row.group(3), row.group(4)))
            .toList();
    assertThat(rows)
        .as(output)
        .map(Row::role)
        .containsExactlyInAnyOrder("follower", "follower", "leader");
    return rows;
  }

  private static String translate(String text, Map<String, String> replacements) {
    return Pattern.compile("\\w+")
        .matcher(text)
        .replaceAll(word -> replacements.getOrDefault(word.group(), word.group()));
  }

  private static String withoutTimes(String output) {
    return output.replaceAll("\\d{10}(\\.\\d+)?", "TIME").replaceAll("Picked up .*\n", "").strip();
  }

  private ServerProcess shell(String name, String command) {
    ServerProcess shell =
        workshop.process(
            name,
            List.of(
                "env",
                "RAFT_TSDB_JAVA_OPTS=-XX:TieredStopAtLevel=1", // it ends before optimizing pays
                "no_proxy=127.0.0.1",
                "bash",
                "-c",
                "cd \"$0\" && " + command,
                workshop.directory().toString()));
    shell.start();
    return shell;
  }
}
