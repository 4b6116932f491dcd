package io.rafttsdb.jepsen.nemesis;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.Machine.Means;
import io.rafttsdb.jepsen.environment.Network.SlowDownloads;
import io.rafttsdb.jepsen.nemesis.Fault.Group;
import io.rafttsdb.jepsen.nemesis.Fault.Remedy;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;

/**
 * Adds, replaces and removes nodes of a cluster that was never scaled out, while nodes crash and
 * other faults strike. Each round begins and ends with three voters.
 */
public final class MemberChanges {

  public static final int NODES = 3;

  private static final Duration COPY_TIME = Duration.ofMinutes(1);
  private static final Duration SETTLED_MAX = Duration.ofMinutes(3);
  private static final Duration BUILT_MAX = Duration.ofSeconds(45);
  private static final long STEP_POLL_MS = 25;
  private static final long COPY_POLL_MS = 500;
  private static final String CLUSTER = "/api/v1/cluster/";
  private static final String VOTER = "voter";

  /** Those that lose no further disk, and do not wait for the newcomer to be ready. */
  private static final List<String> FAULTS_DURING_COPY =
      List.of(
          "partition-leader",
          "partition-follower",
          "partition-halves",
          "leader-hears-nobody",
          "nobody-hears-leader",
          "packet-loss",
          "link-of-leader-flaps",
          "connections-reset",
          "kill-majority",
          "kill-all",
          "pause-leader",
          "pause-majority",
          "power-loss-of-all");

  private static final List<Fault> ALL =
      List.of(
          round("replace-node", MemberChanges::replace),
          round("add-then-remove", MemberChanges::add, MemberChanges::remove),
          round("remove-then-add", MemberChanges::remove, MemberChanges::add));

  @FunctionalInterface
  private interface Change {
    void make(MemberChanges changes) throws Exception;
  }

  /** A line in the list of members. */
  private record Seat(String name, String incarnation, String role) {}

  private final Scene scene;
  private final RandomGenerator random;

  private MemberChanges(Scene scene, RandomGenerator random) {
    this.scene = scene;
    this.random = random;
  }

  public static List<Fault> all() {
    return ALL;
  }

  private static Fault round(String name, Change... changes) {
    return new Fault(
        name,
        Group.MEMBERS,
        Means.NETWORK,
        NODES,
        (scene, random) -> {
          for (Change change : changes) {
            change.make(new MemberChanges(scene, random));
          }
          return () -> {};
        });
  }

  private void add() throws Exception {
    List<Seat> before = awaitAllVote();
    NodeProcess node = scene.startStranger();
    join(node, before, "members?wait=2s&" + node.asParameters());
  }

  private void replace() throws Exception {
    List<Seat> before = awaitAllVote();
    NodeProcess node = anyOf(scene.cluster().nodes());
    node.kill();
    scene.cluster().configure(node, "join = true"); // the founders that it knows may all have left
    Members.startWiped(node);
    join(node, before, "members/" + node.name() + "/replace?wait=2s");
  }

  private void join(NodeProcess node, List<Seat> before, String path) throws Exception {
    List<NodeProcess> others = scene.cluster().others(node);
    Map<String, Long> sizes = blocks();
    long bytes = sizes.values().stream().mapToLong(Long::longValue).sum();
    Set<String> due = new HashSet<>(sizes.keySet());
    BlockCopies copies;
    try (SlowDownloads link =
            scene.site().network().slowDownloads(node.name(), bytes / COPY_TIME.toSeconds());
        RepeatedCommand command = new RepeatedCommand(others, "POST", path)) {
      disturbCopy(node, command, link, bytes);
      Set<String> later = command.isDone() ? Set.of() : blocks().keySet();
      if (hasSeats(
          others, before::equals)) { // it is not even a listener, so these precede its vote
        due.addAll(later);
      }
      // Merges replace the one-minute blocks so often that a slow copy might never end.
      link.lift();
      crashAtLateStep(node, before, command);
      awaitUnlessDone(command, scene.cluster().nodes(), STEP_POLL_MS, () -> false);
      copies = BlockCopies.onDisks(scene.cluster().nodes(), due);
    }
    check(copies, List.of(node.name()));
  }

  /** Crashes a node at the start of the copy or in its first half, and then injects a fault. */
  private void disturbCopy(
      NodeProcess node, RepeatedCommand command, SlowDownloads link, long bytes) throws Exception {
    long startNs = System.nanoTime();
    if (random.nextInt(3) == 0) {
      Scene.pause(random.nextInt(2_000));
      crash(node, "at the invitation");
    } else if (awaitCopied(command, link, bytes * random.nextInt(5, 40) / 100)) {
      crash(node, "during the copy");
    }
    if (awaitCopied(command, link, bytes * random.nextInt(50, 80) / 100)
        && awaitUnlessDone(command, scene.cluster().nodes(), COPY_POLL_MS, this::allAnswer)) {
      injectFault();
    }
    boolean _ = awaitCopied(command, link, bytes * 95 / 100);
    Scene.note(
        "%d kB came over the slow link in %d s; the blocks had %d kB"
            .formatted(
                link.passedBytes() / 1000,
                Duration.ofNanos(System.nanoTime() - startNs).toSeconds(),
                bytes / 1000));
    if (link.passedBytes() == 0) {
      throw new AssertionError(node.name() + " joined without a download over its slow link");
    }
  }

  private boolean awaitCopied(RepeatedCommand command, SlowDownloads link, long bytes) {
    return awaitUnlessDone(
        command, scene.cluster().nodes(), COPY_POLL_MS, () -> link.passedBytes() >= bytes);
  }

  private boolean allAnswer() {
    return scene.watch().leader().isPresent()
        && scene.cluster().nodes().stream().allMatch(node -> node.status() != null);
  }

  private void injectFault() throws Exception {
    Fault fault =
        anyOf(
            FAULTS_DURING_COPY.stream()
                .map(Faults::named)
                .filter(each -> each.means() != Means.DISKS || scene.site().hasDisks())
                .toList());
    Scene.note(fault.name() + " during the copy");
    Remedy remedy = fault.injection().inject(scene, random);
    Scene.pause(random.nextInt(2_000, 6_000));
    remedy.heal();
  }

  /** In a replacement, the first change of the voters is the removal of the lost one. */
  private void crashAtLateStep(NodeProcess node, List<Seat> before, RepeatedCommand command) {
    record Step(String text, Predicate<List<Seat>> isReached) {}
    Step step =
        anyOf(
            List.of(
                new Step("once the newcomer is listed", seats -> !seats.equals(before)),
                new Step("at the first change of voters", seats -> !voters(seats).equals(before)),
                new Step("at the promotion", seats -> !before.containsAll(voters(seats)))));
    List<NodeProcess> others = scene.cluster().others(node);
    boolean isInTime =
        awaitUnlessDone(
            command,
            scene.cluster().nodes(),
            STEP_POLL_MS,
            () -> hasSeats(others, step.isReached()));
    crash(node, isInTime ? step.text() : "after the answer");
  }

  private void remove() {
    List<Seat> before = awaitAllVote();
    NodeProcess node = random.nextBoolean() ? scene.leader() : scene.follower(random);
    List<NodeProcess> others = scene.cluster().others(node);
    Set<String> due = blocks().keySet();
    int step = random.nextInt(3);
    if (step == 0) {
      crash(node, "before the removal");
    }
    BlockCopies copies;
    try (RepeatedCommand command =
        new RepeatedCommand(others, "DELETE", "members/" + node.name() + "?wait=2s")) {
      if (step == 1) {
        Scene.pause(random.nextInt(200));
      } else if (step == 2) {
        awaitUnlessDone(
            command, others, STEP_POLL_MS, () -> hasSeats(others, seats -> !seats.equals(before)));
      }
      if (step > 0) {
        crash(node, command.isDone() ? "after the answer" : "during the removal");
      }
      awaitUnlessDone(command, others, STEP_POLL_MS, () -> false);
      copies = BlockCopies.onDisks(others, due);
    }
    scene.cluster().retire(node);
    check(copies, List.of());
  }

  /** Any node, but most often the leader or the one that comes or goes. */
  private void crash(NodeProcess changing, String when) {
    NodeProcess any = anyOf(scene.cluster().nodes());
    NodeProcess node = anyOf(List.of(scene.presentLeader().orElse(any), changing, any));
    scene.crash(random, "role " + scene.watch().latest(node).role() + ", " + when, node);
  }

  /** False if the command is done first. Fails as soon as it does, or one of the nodes exits. */
  private static boolean awaitUnlessDone(
      RepeatedCommand command, List<NodeProcess> nodes, long pollMs, BooleanSupplier condition) {
    while (!command.isDone()) {
      nodes.forEach(Scene::demandRunning);
      if (condition.getAsBoolean()) {
        return true;
      }
      Scene.pause(pollMs);
    }
    return false;
  }

  private void check(BlockCopies copies, List<String> newcomers) {
    List<Seat> _ = awaitAllVote();
    Awaitility.await()
        .atMost(BUILT_MAX)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() -> {
          int count = copies.demandEnough(blocks().keySet(), newcomers);
          Scene.note(count + " blocks had their copies when the command succeeded");
        });
  }

  /** Waits until the cluster's nodes are ready, and are its voters and its only members. */
  private List<Seat> awaitAllVote() {
    List<NodeProcess> nodes = scene.cluster().nodes();
    nodes.forEach(NodeProcess::awaitReady);
    List<String> names = nodes.stream().map(NodeProcess::name).sorted().toList();
    return Scene.found(
        "the members are the voters " + names,
        SETTLED_MAX,
        () ->
            Optional.of(seats(scene.leader()))
                .filter(seats -> voters(seats).equals(seats))
                .filter(seats -> seats.stream().map(Seat::name).toList().equals(names)));
  }

  /** Asks a follower, since the leader would first ask every member. */
  private boolean hasSeats(List<NodeProcess> nodes, Predicate<List<Seat>> condition) {
    Optional<NodeProcess> follower =
        nodes.stream()
            .filter(node -> scene.watch().latest(node).ready())
            .filter(node -> !scene.watch().latest(node).leads())
            .findFirst();
    try {
      return follower.isPresent() && condition.test(seats(follower.get()));
    } catch (IOException e) {
      return false;
    }
  }

  private static List<Seat> seats(NodeProcess node) throws IOException {
    return ask(node, CLUSTER + "members?local=true").getConfigList("members").stream()
        .map(each ->
            new Seat(each.getString("name"), each.getString("incarnation"), each.getString("role")))
        .sorted(Comparator.comparing(Seat::name))
        .toList();
  }

  private static List<Seat> voters(List<Seat> seats) {
    return seats.stream().filter(seat -> seat.role().equals(VOTER)).toList();
  }

  /** The sizes of the blocks that a majority has built, by ULID. */
  private Map<String, Long> blocks() {
    return Scene.found(
        "a leader lists the blocks",
        SETTLED_MAX,
        () -> {
          NodeProcess leader = scene.leader();
          Config _ = ask(leader, "/api/v1/query?query=up"); // it applies all that is committed
          return Optional.of(
              ask(leader, CLUSTER + "blocks").getConfigList("blocks").stream()
                  .filter(block -> block.hasPath("checksum") && block.getLong("samples") > 0)
                  .collect(
                      Collectors.toMap(
                          block -> block.getString("ulid"), block -> block.getLong("sizeBytes"))));
        });
  }

  private static Config ask(NodeProcess node, String path) throws IOException {
    HttpResponse<String> answer = node.get(path);
    if (answer.statusCode() != 200) {
      throw new IOException(node.name() + ": " + answer.statusCode() + " " + answer.body());
    }
    return ConfigFactory.parseString(answer.body());
  }

  private <T> T anyOf(List<T> choice) {
    return choice.get(random.nextInt(choice.size()));
  }
}
