package io.rafttsdb.example;

import io.rafttsdb.client.NodeStatus;
import io.rafttsdb.client.RaftTsdbClient;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A node of the cluster: a process on this machine. */
final class LocalNode {

  private static final Duration ANSWER_MAX = Duration.ofSeconds(2);

  private final String name;
  private final URI address;
  private final List<String> command;
  private final Path log;
  private final RaftTsdbClient client;
  private @Nullable Process process;

  LocalNode(String name, URI address, List<String> command, Path log, RaftTsdbClient client) {
    this.name = name;
    this.address = address;
    this.command = List.copyOf(command);
    this.log = log;
    this.client = client;
  }

  String name() {
    return name;
  }

  URI address() {
    return address;
  }

  Path log() {
    return log;
  }

  synchronized void start() throws IOException {
    process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
  }

  synchronized boolean isRunning() {
    return process != null && process.isAlive();
  }

  /** Sends SIGKILL, so the process cannot flush or close anything. */
  synchronized void kill() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }

  /** Sends SIGSTOP or SIGCONT, to pause or resume the process. */
  synchronized void signal(String name) throws IOException, InterruptedException {
    if (process != null) {
      String pid = Long.toString(process.pid());
      int _ = new ProcessBuilder("kill", "-" + name, pid).inheritIO().start().waitFor();
    }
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
