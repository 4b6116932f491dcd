package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rafttsdb.testing.ServerProcess;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Types the commands of README.md into a shell, and compares what they print. Only ports and
 * process ids are replaced: those of the README's leader by those of the real one, and so on.
 */
@Slow
class ReadmeExamplesTest {

  private static final Duration START_MAX = Duration.ofMinutes(3); // it may have to build first
  private static final Path TOP = Path.of(CommandLineTest.launcher()).resolveSibling("");
  private static final Pattern STEP = Pattern.compile("(?m)^\\$ (.*)\\n((?:(?!\\$ ).*\\n)*)");
  private static final Pattern ROW =
      Pattern.compile("node\\d +http://127.0.0.1:(\\d+) +(leader|follower) +\\d+ +yes +(\\d+)");

  @RegisterExtension final Workshop workshop = new Workshop();

  private record Step(String command, String shown) {}

  private record Row(String port, String role, String pid) {}

  @Test
  void theExamplesPrintWhatTheReadmeShows() throws Exception {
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
    List<Row> shown = leaderLast(steps.getFirst().shown());
    List<Row> real = leaderLast(demo.output());
    // With a number that is not in the table, this would kill some other process.
    assertThat(steps)
        .map(Step::command)
        .filteredOn(command -> command.contains("kill"))
        .containsExactly("kill -9 " + shown.getLast().pid());
    String java = blocks("java").findFirst().orElseThrow();
    Files.writeString(workshop.directory().resolve("Rooms.java"), translate(java, shown, real));

    for (int i = 1; i < steps.size(); i++) {
      Step step = steps.get(i);
      ServerProcess typed = shell("step" + i, translate(step.command(), shown, real));
      assertThat(typed.awaitExit()).as(step.command()).isZero();
      assertThat(withoutTimes(typed.output()))
          .as(step.command())
          .isEqualTo(withoutTimes(step.shown()));
    }

    assertThat(steps.getLast().command()).endsWith("Rooms.java");
    demo.awaitOutput("has ended with exit code 137", START_MAX);
  }

  private static Stream<String> blocks(String language) throws IOException {
    return Pattern.compile("(?s)```" + language + "\n(.*?)```")
        .matcher(Files.readString(TOP.resolve("README.md")))
        .results()
        .map(block -> block.group(1));
  }

  /** Of the last table: a slow start prints several. */
  private static List<Row> leaderLast(String output) {
    List<Row> rows =
        ROW.matcher(output.substring(output.lastIndexOf("NODE ")))
            .results()
            .map(row -> new Row(row.group(1), row.group(2), row.group(3)))
            .sorted(Comparator.comparing(Row::role))
            .toList();
    assertThat(rows).as(output).map(Row::role).containsExactly("follower", "follower", "leader");
    return rows;
  }

  private static String translate(String text, List<Row> shown, List<Row> real) {
    Map<String, String> numbers = new HashMap<>();
    for (int i = 0; i < shown.size(); i++) {
      numbers.put(shown.get(i).port(), real.get(i).port());
      numbers.put(shown.get(i).pid(), real.get(i).pid());
    }
    return Pattern.compile("\\d+")
        .matcher(text)
        .replaceAll(number -> numbers.getOrDefault(number.group(), number.group()));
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
