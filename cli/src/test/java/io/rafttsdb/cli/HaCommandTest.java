package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.testing.Integration;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code raft-tsdb ha} of a node of this process. */
@Integration
final class HaCommandTest {

  private static final long SCRAPE_MS = 15_000;
  private static final int PAIRS_AT_ONCE = 30;

  private static Program.Run asked(NodesInProcess nodes, String... words) {
    List<String> all = new ArrayList<>(List.of("ha"));
    all.addAll(List.of(words));
    all.addAll(List.of("--url", nodes.uri(0, "").toString()));
    return Program.run(all.toArray(String[]::new));
  }

  private static void write(NodesInProcess nodes, String replica, long timeMs) throws Exception {
    Map<String, String> labels =
        Map.of("__name__", "jobs_total", "cluster", "eu", "__replica__", replica);
    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(nodes.uri(0, ""))))) {
      assertThat(
              client.write(
                  RemoteWriteRequest.of(List.of(TimeSeries.of(labels, timeMs, 1))),
                  NodesInProcess.LIMIT))
          .isEqualTo(new WriteOutcome.Acknowledged());
    }
  }

  private static List<String> row(Program.Run run, int line) {
    assertThat(run.exitCode()).as(run.out()).isZero();
    return List.of(run.out().lines().skip(line).findFirst().orElse("").split(" {2,}"));
  }

  @Test
  void sendersAreListedAndOneIsPreferred(@TempDir Path directory) throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      assertThat(asked(nodes).out())
          .contains("No HA pair writes here", "external_labels: {cluster: eu, __replica__: a}");
      String url = nodes.uri(0, "").toString();
      assertThat(Program.run("settings", "ha_replica_label=", "--url", url).exitCode()).isZero();
      String turnOn = "raft-tsdb settings ha_replica_label=__replica__ --url " + url;
      assertThat(asked(nodes).out()).contains("HA pairs is turned off", turnOn);
      assertThat(Program.run(turnOn.substring("raft-tsdb ".length()).split(" ")).exitCode())
          .isZero();
      Program.Run nobody = asked(nodes, "prefer", "b", "--for", "1h");
      assertThat(nobody.out()).contains("not done: ", "has no HA sender b", "there are none");
      assertThat(nobody.exitCode()).isEqualTo(ExitCode.NOT_DONE);

      long startMs = System.currentTimeMillis() - 20 * SCRAPE_MS;
      for (int i = 0; i < 4; i++) {
        write(nodes, "a", startMs + i * SCRAPE_MS);
        write(nodes, "b", startMs + i * SCRAPE_MS + 5_000);
      }
      assertThat(row(asked(nodes), 1).subList(0, 2)).containsExactly("eu", "a");
      assertThat(row(asked(nodes), 1).get(2)).endsWith(" s ago");
      assertThat(row(asked(nodes), 1).get(3).strip()).isEqualTo("1");
      assertThat(row(asked(nodes), 2).get(4).strip()).as("left out of b").matches("[1-4]");
      write(nodes, "b", startMs + 10 * SCRAPE_MS);
      assertThat(row(asked(nodes), 2)).last().isEqualTo("1 late");
      assertThat(asked(nodes, "--json").out()).contains("\"takeovers\" : {", "\"late\" : 1");

      Program.Run mistyped = asked(nodes, "prefer", "aa", "--cluster", "eu", "--for", "1h");
      assertThat(mistyped.out()).contains("has no HA sender aa of eu, expected one of a of eu, b");
      assertThat(mistyped.exitCode()).isEqualTo(ExitCode.NOT_DONE);
      Program.Run tooLong = asked(nodes, "prefer", "a", "--cluster", "eu", "--for", "8d");
      assertThat(tooLong.out()).contains("not done: ", "expected at most 7d");
      Program.Run preferred = asked(nodes, "prefer", "a", "--cluster", "eu", "--for", "1h");
      assertThat(preferred.out()).isEqualTo("a of eu writes all series that it sends, for 1h\n");
      assertThat(asked(nodes).out()).contains("\na of eu is preferred, for 59 min");
      write(nodes, "a", startMs + 10 * SCRAPE_MS + 5_000);
      write(nodes, "a", startMs + 11 * SCRAPE_MS + 5_000);
      assertThat(row(asked(nodes), 1)).contains("1 preferred");

      Program.Run ended = asked(nodes, "prefer", "a", "--cluster", "eu", "--for", "0s");
      assertThat(ended.out()).isEqualTo("no sender of eu is preferred any more\n");
      assertThat(asked(nodes).out()).doesNotContain("is preferred");

      assertThatPreferencesAtOnceAllHold(nodes);
    }
  }

  private static void assertThatPreferencesAtOnceAllHold(NodesInProcess nodes) throws Exception {
    List<Callable<Integer>> requests = new ArrayList<>();
    for (int i = 0; i < PAIRS_AT_ONCE; i++) {
      String path = "/api/v1/cluster/ha?replica=a&for=1h&cluster=c" + i;
      requests.add(() -> nodes.post(0, path, new byte[0]).statusCode());
    }
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Integer> status : threads.invokeAll(requests)) {
        assertThat(status.get()).isEqualTo(200);
      }
    }
    assertThat(asked(nodes).out().lines().filter(line -> line.contains("is preferred")))
        .hasSize(PAIRS_AT_ONCE);
  }

  @Test
  void usageErrorsAreReportedBeforeAnyRequest() {
    assertMistake("--for", "ha", "prefer", "b");
    assertMistake("soon", "ha", "prefer", "b", "--for", "soon");
    assertMistake("There is no command 'prefr'", "ha", "prefr", "b");
    assertMistake("all options after prefer", "ha", "--url", "b1", "prefer", "b", "--for", "1h");
  }

  private static void assertMistake(String told, String... words) {
    Program.Run run = Program.run(words);
    assertThat(run.err()).contains(told, "Help: raft-tsdb ha");
    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
  }
}
