package io.rafttsdb.bench;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.rafttsdb.bench.RunningContender.Scrape;
import io.rafttsdb.raft.log.DurableFiles;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Node processes on loopback with three replicas of each shard, to which more can be added. */
final class LocalNodes implements AutoCloseable {

  static final int REPLICAS = 3;

  private static final Duration WAIT_MAX = Duration.ofMinutes(10);
  private static final long POLL_MS = 500;

  private final Path home;
  private final int shards;
  private final int port = RunningContender.freePort();
  private final List<Process> processes = new CopyOnWriteArrayList<>();
  private int members;

  /** Empties {@code home}, and starts nothing yet. */
  LocalNodes(Path home, int shards) throws IOException {
    DurableFiles.delete(home);
    this.home = Files.createDirectories(home).toAbsolutePath();
    this.shards = shards;
    Runtime.getRuntime().addShutdownHook(new Thread(this::close)); // Ctrl-C does not reach them
  }

  /** Creates the cluster, and waits until it has split and spread its shards. */
  void found(int nodes) throws IOException, InterruptedException {
    String list =
        IntStream.range(0, nodes)
            .mapToObj(node ->
                "{ name = "
                    + name(node)
                    + ", http = \""
                    + http(node)
                    + "\", raft = \""
                    + raft(node)
                    + "\" }")
            .collect(Collectors.joining(", "));
    start(nodes, "members = [" + list + "], shards = " + shards + ", replicas = " + REPLICAS);
    members = nodes;
    awaitEven();
  }

  /** Starts nodes that wait for {@link #addSpares}. */
  void startSpares(int nodes) throws IOException, InterruptedException {
    start(nodes, "join = true");
  }

  /** Returns once they have their share. */
  void addSpares() throws IOException, InterruptedException {
    for (; members < processes.size(); members++) {
      add(members);
    }
    awaitEven();
  }

  void drainAndRefillLast() throws IOException, InterruptedException {
    change("members/" + name(members - 1) + "/drain");
    add(members - 1);
    awaitEven();
  }

  private void add(int node) throws IOException, InterruptedException {
    change("members?name=" + name(node) + "&http=" + http(node));
  }

  /** Not by the command line, whose JVM would disturb a measurement. */
  void change(String target) throws IOException, InterruptedException {
    await(
        target,
        () -> {
          new NodeBlocks(url(0)).post("/api/v1/cluster/" + target);
          return true;
        });
  }

  private void start(int nodes, String settings) throws IOException, InterruptedException {
    for (int i = 0; i < nodes; i++) {
      int node = processes.size();
      Path config = home.resolve(name(node) + ".conf");
      Files.write(
          config,
          List.of(
              "raft-tsdb {",
              "name = " + name(node),
              "http-address = \"" + http(node) + "\"",
              "raft-address = \"" + raft(node) + "\"",
              "storage.path = \"" + home.resolve(name(node)) + "\"",
              "admin-api = true, self-monitoring.enabled = false",
              settings,
              "}"));
      // Linux divides the CPU among sessions, so a busy node can't take the others' share.
      processes.add(
          new ProcessBuilder(
                  "setsid", Contender.RaftTsdb.LAUNCHER.toString(), "server", "--config=" + config)
              .redirectErrorStream(true)
              .redirectOutput(home.resolve(name(node) + ".log").toFile())
              .start());
      await(name(node) + " to start", () -> !HttpConnection.get(url(node), "/-/healthy").isEmpty());
    }
  }

  private void awaitEven() throws IOException, InterruptedException {
    await(
        shards + " shards to be spread over " + members + " nodes",
        () -> {
          List<? extends Config> rows = placement(url(0));
          List<String> copies =
              rows.stream().flatMap(row -> row.getStringList("holders").stream()).toList();
          return rows.size() == shards
              && copies.size() == REPLICAS * shards
              && IntStream.range(0, members)
                  .allMatch(node ->
                      Collections.frequency(copies, name(node))
                          <= Math.ceilDiv(copies.size(), members));
        });
    // A node reports shard 0 too.
    await("nodes to delete what has moved", () -> replicas() == REPLICAS * shards + members);
  }

  /** A row for each shard that holds series. */
  static List<? extends Config> placement(URI node) throws IOException {
    return ConfigFactory.parseString(HttpConnection.get(node, "/api/v1/cluster/placement"))
        .getConfigList("shards");
  }

  private long replicas() throws IOException {
    long replicas = 0;
    for (int node = 0; node < members; node++) {
      replicas +=
          Scrape.of(url(node))
              .text()
              .lines()
              .filter(line -> line.startsWith("raft_tsdb_raft_term{"))
              .count();
    }
    return replicas;
  }

  interface Condition {
    boolean holds() throws IOException, InterruptedException;
  }

  /** A request that fails counts as "not yet". */
  void await(String what, Condition condition) throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + WAIT_MAX.toNanos();
    IOException last = null;
    while (System.nanoTime() - deadlineNanos < 0 && processes.stream().allMatch(Process::isAlive)) {
      try {
        if (condition.holds()) {
          return;
        }
      } catch (IOException e) {
        last = e;
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MS);
    }
    throw new IOException("gave up waiting for " + what + "; see the logs in " + home, last);
  }

  /** The highest value that a member has, summed over its shards. */
  double highest(String metric) throws IOException {
    double highest = 0;
    for (int node = 0; node < members; node++) {
      highest = Math.max(highest, Scrape.of(url(node)).value(metric));
    }
    return highest;
  }

  /** Runs a command of the launcher against the first node. */
  void command(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(arguments));
    command.addFirst(Contender.RaftTsdb.LAUNCHER.toString());
    command.add("--url=http://" + http(0));
    Path log = home.resolve(arguments[0] + ".log");
    if (new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start()
            .waitFor()
        != 0) {
      throw new IOException(command + " failed: " + Files.readString(log));
    }
  }

  /** For remote write. */
  URI url(int node) {
    return URI.create("http://" + http(node) + "/api/v1/write");
  }

  ProcessTree tree() {
    return new ProcessTree(processes.stream().map(Process::toHandle).toList());
  }

  private static String name(int node) {
    return "node" + (node + 1);
  }

  private String http(int node) {
    return "127.0.0.1:" + (port + node);
  }

  private String raft(int node) {
    return "127.0.0.1:" + (port + 1000 + node);
  }

  @Override
  public void close() {
    processes.forEach(Process::destroyForcibly);
    processes.forEach(process -> process.onExit().join());
  }
}
