package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.Node;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.config.ConfigReader;
import io.rafttsdb.testing.FreePorts;
import io.rafttsdb.testing.Slow;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The commands that change the members, against nodes of this process: one grows to two. */
@Slow
final class MembersCommandTest {

  private static final Duration START_MAX = Duration.ofSeconds(30);

  @TempDir Path directory;
  private final List<Node> nodes = new ArrayList<>();
  private final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();

  @AfterEach
  void close() {
    nodes.forEach(Node::close);
    assertThat(failures).isEmpty();
  }

  private record Ports(int http, int raft) {
    static Ports take() throws Exception {
      List<Integer> ports = FreePorts.take(2);
      return new Ports(ports.get(0), ports.get(1));
    }

    String url() {
      return "http://127.0.0.1:" + http;
    }
  }

  private Node start(String name, Ports ports, boolean join) throws Exception {
    return start(name, directory.resolve(name), ports, join);
  }

  private Node start(String name, Path data, Ports ports, boolean join) throws Exception {
    String conf =
        """
        raft-tsdb {
          name = %s
          http-address = "127.0.0.1:%d"
          raft-address = "127.0.0.1:%d"
          storage.path = "%s"
          self-monitoring.enabled = %s
          join = %s
        }
        """
            .formatted(name, ports.http, ports.raft, data, join, join);
    Path file = Files.writeString(directory.resolve(name + ".conf"), conf);
    Node node =
        Node.start(
            ConfigReader.read(file, Map.of()),
            InstantSource.system(),
            new Random(nodes.size()),
            (reason, cause) -> failures.add(reason));
    nodes.add(node);
    return node;
  }

  private static Program.Run asked(Ports ports, String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(List.of("--url", ports.url()));
    return Program.run(all.toArray(String[]::new));
  }

  private static void done(Program.Run run, String text) {
    assertThat(run.out()).contains(text);
    assertThat(run.exitCode()).isZero();
  }

  private static void notDone(Program.Run run, String text) {
    assertThat(run.out()).contains("not done: ").contains(text);
    assertThat(run.exitCode()).isEqualTo(ExitCode.NOT_DONE);
  }

  @Test
  void oneGrowsToTwoAndShrinksAgain() throws Exception {
    Ports first = Ports.take();
    Ports second = Ports.take();
    start("node1", first, false);
    start("node2", second, true);
    await().atMost(START_MAX).until(() -> asked(first, "members").out().contains("leads"));
    notDone(asked(second, "members"), "waiting to be added to a cluster");
    notDone(asked(first, "remove-node", "node1"), "node1 is the last voter");
    notDone(asked(first, "remove-node", "node2"), "no member node2");
    notDone(asked(first, "replace-node", "node2"), "no member node2");
    notDone(asked(first, "drain-node", "node2"), "no member node2");
    notDone(asked(first, "drain-node", "node1"), "have nowhere to go");
    done(asked(first, "drain-node", "node1", "--cancel"), "node1 is not draining");
    notDone(asked(first, "move-leader"), "there is no other voter");

    String http = "localhost:" + second.http; // it does not know this name itself
    String raft = "127.0.0.1:" + second.raft;
    notDone(
        asked(first, "add-node", "node3", "--http", http, "--raft", raft),
        "got a response from node2");
    String wrong = "127.0.0.1:" + FreePorts.take(1).getFirst();
    notDone(
        asked(first, "add-node", "node2", "--http", http, "--raft", wrong),
        "can't be reached for Raft at " + wrong);
    String[] add = {"add-node", "node2", "--http", http, "--raft", raft};
    Program.Run added = asked(first, add);
    done(added, "node2 is a voter now");
    assertThat(added.err()).contains("join = true", "members lack node2");
    done(asked(second, add), "node2 is a voter");
    done(asked(second, "replace-node", "node2"), "node2 is a voter");
    assertThat(asked(second, "members").out().lines())
        .anyMatch(line -> line.matches("node1 +voter +leads .*"))
        .anyMatch(line -> line.matches("node2 +voter +" + http + " +" + raft + " .*"));
    assertThat(asked(second, "members", "--json").out()).contains("\"settled\" : true");
    await().atMost(START_MAX).until(() -> asked(first, "query", "up").out().contains(http));

    done(asked(first, "move-leader", "node2"), "node2 leads now");
    done(asked(first, "move-leader", "node2"), "node2 leads");
    notDone(asked(first, "move-leader", "node7"), "no voter node7");
    done(asked(second, "remove-node", "node2"), "node2 is no longer a member");
    await()
        .atMost(START_MAX)
        .until(() -> asked(second, "members").out().contains("was removed from the cluster"));
    assertThat(asked(first, "members").out())
        .containsPattern("node1 +voter +leads")
        .doesNotContain("node2");
    notDone(asked(first, add), "it was removed from the cluster");
  }

  @Test
  void aVoterThatStillRunsIsNotReplaced() throws Exception {
    Ports old = Ports.take();
    Ports fresh = Ports.take();
    start("node1", old, false);
    start("node1", directory.resolve("fresh"), fresh, true);
    await().atMost(START_MAX).until(() -> asked(old, "members").out().contains("leads"));
    String http = "127.0.0.1:" + fresh.http;

    notDone(
        asked(old, "replace-node", "node1", "--http", http, "--raft", "127.0.0.1:" + fresh.raft),
        "node1 is still running at 127.0.0.1:" + old.http);
    assertThat(asked(old, "members").out()).doesNotContain(http);
  }

  @Test
  void aChangeWaitsForTheSuccessorOfAStoppedLeader() throws Exception {
    try (NodesInProcess cluster = new NodesInProcess(directory, 3, "")) {
      cluster.startAll();
      int leader = cluster.leader();
      int follower = (leader + 1) % 3;
      await().atMost(START_MAX).until(() -> cluster.get(follower, "/-/ready").statusCode() == 200);
      cluster.stop(leader);

      done(
          Program.run("move-leader", "n" + follower, "--url", cluster.uri(follower, "").toString()),
          "n" + follower + " leads");
    }
  }

  /** The new one has not answered yet, so that only the lost one is a member. */
  @Test
  void anAbortedChangeRemovesNoMember() throws Exception {
    Ports first = Ports.take();
    start("node1", first, false);
    await().atMost(START_MAX).until(() -> asked(first, "members").out().contains("leads"));
    try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      Map<String, String> node =
          Map.of("name", "node9", "http", "127.0.0.1:" + silent.getLocalPort(), "wait", "1ms");
      ClusterClient cluster =
          CommandLine.populateCommand(new ClusterOptions(), "--url", first.url()).client();
      assertThatThrownBy(() -> asked(cluster, ClusterClient.memberPath("node1") + "/replace", node))
          .hasMessageContaining("202: replacing node1");
      notDone(asked(first, "remove-node", "node9"), "another membership change is in progress");
      notDone(asked(first, "remove-node", "node1"), "replace-node node1 --cancel");
      done(asked(first, "replace-node", "node1", "--cancel"), "node1 is no longer being replaced");
      done(asked(first, "replace-node", "node1", "--cancel"), "node1 is not being replaced");
      assertThatThrownBy(() -> asked(cluster, ClusterClient.MEMBERS, node))
          .hasMessageContaining("202: adding node9");
      done(asked(first, "remove-node", "node9"), "node9 is no longer being added");
      notDone(asked(first, "remove-node", "node9"), "no member node9");
    }
    assertThat(asked(first, "members").out()).containsPattern("node1 +voter +leads");
  }

  private static String asked(ClusterClient cluster, String path, Map<String, String> parameters)
      throws Exception {
    ClusterClient.Request request = cluster.request("POST", path);
    parameters.forEach(request::with);
    return request.send().text();
  }

  @Test
  void anUnreachableNodeIsReported() throws Exception {
    Ports nobody = Ports.take();
    notDone(asked(nobody, "members"), "can't be reached");
    notDone(asked(nobody, "move-leader"), "can't be reached");
  }
}
