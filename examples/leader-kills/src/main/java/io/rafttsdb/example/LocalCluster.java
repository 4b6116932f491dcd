package io.rafttsdb.example;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.NodeStatus;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.testing.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Three nodes on loopback, each in its own subdirectory. */
final class LocalCluster implements AutoCloseable {

  private static final int NODES = 3;
  private static final int RAFT_PORT_OFFSET = 1000;
  private static final Duration READY_MAX = Duration.ofMinutes(5);
  private static final Duration POLL = Duration.ofMillis(100);

  private final Path launcher;
  private final RaftTsdbClient client;
  private final List<LocalNode> nodes = new ArrayList<>();

  /**
   * Writes the configurations and starts the nodes.
   *
   * @param launcher the program {@code raft-tsdb}
   * @param directory for all files of the nodes; must not exist yet
   * @param port of the first node; the others have the next ones
   */
  LocalCluster(Path launcher, Path directory, int port) throws IOException {
    if (Files.exists(directory)) {
      throw new IOException(directory + " already exists; expected a new directory");
    }
    this.launcher = launcher;
    this.client =
        new RaftTsdbClient(
            ClientOptions.of(
                IntStream.rangeClosed(1, NODES).mapToObj(number -> uri(port, number)).toList()));
    for (int number = 1; number <= NODES; number++) {
      Path home = Files.createDirectories(directory.resolve("node" + number));
      Files.write(home.resolve("node.conf"), configuration(home, number, port));
      nodes.add(new LocalNode(home, uri(port, number)));
    }
    for (LocalNode node : nodes) {
      node.killedAtExit().start();
    }
  }

  private static List<String> configuration(Path home, int self, int port) {
    List<String> members =
        IntStream.rangeClosed(1, NODES)
            .mapToObj(number ->
                "{ name = node"
                    + number
                    + ", http = \""
                    + address(port, number)
                    + "\", raft = \""
                    + address(port + RAFT_PORT_OFFSET, number)
                    + "\" }")
            .toList();
    return List.of(
        "raft-tsdb {",
        "  name = node" + self,
        "  http-address = \"" + address(port, self) + "\"",
        "  members = [" + String.join(", ", members) + "]",
        "  storage.path = \"" + home.resolve("data") + "\"",
        "  self-monitoring.enabled = false",
        "}");
  }

  private static String address(int firstPort, int number) {
    return "127.0.0.1:" + (firstPort + number - 1);
  }

  private static URI uri(int firstPort, int number) {
    return URI.create("http://" + address(firstPort, number));
  }

  /** A client for all nodes, which is closed with the cluster. */
  RaftTsdbClient client() {
    return client;
  }

  List<LocalNode> nodes() {
    return nodes;
  }

  /**
   * Waits until every node is ready.
   *
   * @throws IOException if a node has exited or is not ready in time
   */
  void awaitReady() throws IOException, InterruptedException {
    long start = System.nanoTime();
    for (LocalNode node : nodes) {
      while (!node.isReady()) {
        if (!node.isRunning()) {
          throw new IOException(node.name() + " exited unexpectedly; see " + node.log());
        }
        pause(start, node.name() + " is not ready");
      }
    }
  }

  /**
   * Waits until a node leads.
   *
   * @throws IOException if no leader is elected in time
   */
  LocalNode awaitLeader() throws IOException, InterruptedException {
    long start = System.nanoTime();
    while (true) {
      for (LocalNode node : nodes) {
        if (node.isLeader()) {
          return node;
        }
      }
      pause(start, "there is no leader");
    }
  }

  private void pause(long startNanos, String trouble) throws IOException, InterruptedException {
    if (System.nanoTime() - startNanos > READY_MAX.toNanos()) {
      throw new IOException(trouble + " after " + READY_MAX + "; see " + nodes.getFirst().log());
    }
    Thread.sleep(POLL);
  }

  @Override
  public void close() {
    nodes.forEach(LocalNode::close);
    client.close();
  }

  /** A node of the cluster: a process on this machine. */
  final class LocalNode extends ServerProcess {

    private static final Duration ANSWER_MAX = Duration.ofSeconds(2);

    private final URI address;

    LocalNode(Path home, URI address) {
      super(
          String.valueOf(home.getFileName()),
          List.of(launcher.toString(), "server", "--config", home.resolve("node.conf").toString()),
          home.resolve("node.log"));
      this.address = address;
    }

    URI address() {
      return address;
    }

    boolean isReady() throws InterruptedException {
      return status().filter(NodeStatus::ready).isPresent();
    }

    boolean isLeader() throws InterruptedException {
      return status().stream()
          .flatMap(status -> status.shards().stream())
          .anyMatch(shard -> shard.role().equals("leader"));
    }

    /** Empty if the node does not answer. */
    private Optional<NodeStatus> status() throws InterruptedException {
      try {
        return Optional.of(client.admin().status(address, ANSWER_MAX));
      } catch (IOException e) {
        return Optional.empty();
      }
    }
  }
}
