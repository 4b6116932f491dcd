package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.Cluster;
import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.Site;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import org.awaitility.Awaitility;

/** The cluster and its environment, as a fault sees them. */
public record Scene(Site site, Cluster cluster, NodeWatch watch, Healings healings) {

  private static final Duration LEADER_MAX = Duration.ofSeconds(60);
  private static final Duration PROGRESS_MAX = Duration.ofMinutes(3);

  /** As long as Prometheus's remote write and Grafana wait. */
  private static final Duration SLOW_ANSWER_MAX = Duration.ofSeconds(30);

  /** Until entries in flight are applied, and the nodes have been polled again. */
  private static final long SETTLE_MS = 1_000;

  private static final Duration EXIT_MAX = Duration.ofSeconds(60);

  /** The current leader. Waits until there is one. */
  NodeProcess leader() {
    return found("a node leads", LEADER_MAX, this::presentLeader);
  }

  Optional<NodeProcess> presentLeader() {
    String name = watch.leader().orElse("");
    return cluster.nodes().stream().filter(node -> node.name().equals(name)).findFirst();
  }

  /** A random node other than the leader. */
  NodeProcess follower(RandomGenerator random) {
    List<NodeProcess> others = cluster.others(leader());
    return others.get(random.nextInt(others.size()));
  }

  /** The nodes in random order. */
  List<NodeProcess> shuffled(RandomGenerator random) {
    List<NodeProcess> nodes = new ArrayList<>(cluster.nodes());
    Collections.shuffle(nodes, Random.from(random));
    return nodes;
  }

  /** A node whose process has exited. There should be none once all faults are healed. */
  public Optional<NodeProcess> ended() {
    return cluster.nodes().stream().filter(node -> !node.isRunning()).findFirst();
  }

  /** A random majority that includes the leader. */
  List<NodeProcess> majority(RandomGenerator random) {
    NodeProcess leader = leader();
    List<NodeProcess> others = shuffled(random);
    others.remove(leader);
    others.addFirst(leader);
    return others.subList(0, cluster.nodes().size() / 2 + 1);
  }

  /** Starts one more node, which waits to be added. */
  NodeProcess startStranger() throws IOException {
    NodeProcess node = cluster.stranger();
    site.addDisk(node);
    watch.add(node);
    node.start();
    node.awaitNotReady("add-node");
    return node;
  }

  /** Kills a node or cuts its power, and starts it again without waiting for it. */
  void crash(RandomGenerator random, String who, NodeProcess node) {
    demandRunning(node);
    boolean losesPower = random.nextBoolean() && site.hasDisks();
    if (losesPower) {
      site.disks().cutPower(node.data());
    }
    node.kill();
    if (losesPower) {
      site.disks().restorePower(node.name(), node.data());
    }
    note(node.name() + (losesPower ? " lost power: " : " was killed: ") + who);
    node.start();
  }

  static void demandRunning(NodeProcess node) {
    if (!node.isRunning()) {
      throw new AssertionError("exited by itself: " + node.describe());
    }
  }

  /** Prints an event within a round, with the time in the form of the nodes' logs. */
  static void note(String text) {
    Instant now = InstantSource.system().instant().truncatedTo(ChronoUnit.SECONDS);
    System.out.println(" ".repeat(14) + now + " " + text);
  }

  /** Fails unless each node applies entries that are written from now on, and answers a query. */
  void demandProgress(List<NodeProcess> nodes) {
    pause(SETTLE_MS);
    long applied =
        cluster.nodes().stream()
            .mapToLong(node -> watch.latest(node).appliedIndex())
            .max()
            .orElse(0);
    for (NodeProcess node : nodes) {
      await(
          node.name() + " applies new entries and answers a query while the fault lasts",
          PROGRESS_MAX,
          () ->
              watch.latest(node).appliedIndex() > applied
                  && node.get("/api/v1/query?query=up").statusCode() == 200);
    }
  }

  /** Fails unless each node acknowledges more samples, and answers a query. */
  void demandAcknowledgements(List<NodeProcess> nodes) {
    for (NodeProcess node : nodes) {
      String before =
          found(node.name() + " reports its metrics", PROGRESS_MAX, () -> acknowledged(node));
      await(
          node.name() + " acknowledges samples and answers a query while the fault lasts",
          PROGRESS_MAX,
          () ->
              !acknowledged(node).orElse(before).equals(before)
                  && node.get("/api/v1/query?query=up", SLOW_ANSWER_MAX).statusCode() == 200);
    }
  }

  private static Optional<String> acknowledged(NodeProcess node) throws IOException {
    return node.get("/metrics", SLOW_ANSWER_MAX)
        .body()
        .lines()
        .filter(line -> line.startsWith("raft_tsdb_received_samples_accepted_total"))
        .findFirst();
  }

  /** Waits for a node to exit by itself, and fails unless it has the given exit code. */
  void demandExit(NodeProcess node, int code) {
    await(node.name() + " ends by itself", EXIT_MAX, () -> !node.isRunning());
    int found = node.awaitExit();
    if (found != code) {
      throw new AssertionError(
          node.name()
              + " exited with code "
              + found
              + ", expected "
              + code
              + "\n"
              + node.describe());
    }
  }

  /** Waits for a condition that shows that a fault is in effect, or is over. */
  public static void await(String what, Duration atMost, Callable<Boolean> condition) {
    Awaitility.await(what)
        .atMost(atMost)
        .pollInterval(Duration.ofMillis(50))
        .ignoreExceptions()
        .until(condition);
  }

  /** Waits until a search finds something. */
  static <T> T found(String what, Duration atMost, Callable<Optional<T>> search) {
    AtomicReference<Optional<T>> result = new AtomicReference<>(Optional.empty());
    await(
        what,
        atMost,
        () -> {
          result.set(search.call());
          return result.get().isPresent();
        });
    return result.get().orElseThrow();
  }

  /** Sleeps, for example while a fault lasts. */
  public static void pause(long millis) {
    try {
      boolean isOver = new CountDownLatch(1).await(millis, TimeUnit.MILLISECONDS);
      assert !isOver;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }
}
