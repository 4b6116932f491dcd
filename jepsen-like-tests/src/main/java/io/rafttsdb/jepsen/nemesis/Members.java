package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.Machine.Means;
import io.rafttsdb.jepsen.environment.Network;
import io.rafttsdb.jepsen.environment.Network.Harm;
import io.rafttsdb.jepsen.environment.Network.Link;
import io.rafttsdb.jepsen.environment.Shell;
import io.rafttsdb.jepsen.nemesis.Fault.Group;
import io.rafttsdb.jepsen.nemesis.Fault.Remedy;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/** Leadership transfers and replacement of members under load. */
final class Members {

  private static final int DONE = 200;
  private static final int UNDER_WAY = 202;
  private static final Duration SEEN_MAX = Duration.ofMinutes(2);

  /** The number and id of a start (docs/format/starts.md). */
  private static final Pattern START = Pattern.compile("(?m)^start = (\\d+ \\p{XDigit}+)");

  /** Longer than Ratis waits for a newcomer. */
  private static final long STALL_MS = 10_000;

  private Members() {}

  static List<Fault> all() {
    return List.of(
        new Fault("move-leader", Group.MEMBERS, Means.PROCESSES, 3, Members::moveLeader),
        new Fault("wiped-disk", Group.MEMBERS, Means.PROCESSES, 3, Members::wipe),
        new Fault("older-disk", Group.MEMBERS, Means.PROCESSES, 3, Members::putBack),
        new Fault("join-stalls", Group.MEMBERS, Means.NETWORK, 3, Members::stallJoin));
  }

  private static Remedy moveLeader(Scene scene, RandomGenerator random) {
    NodeProcess target = scene.follower(random);
    change(target, "POST", "leader?to=" + target.name());
    return () -> {};
  }

  private static Remedy wipe(Scene scene, RandomGenerator random) {
    scene.healings().awaitFullCopies();
    NodeProcess node = random.nextBoolean() ? scene.leader() : scene.follower(random);
    node.kill();
    empty(node.data());
    return () -> {
      // Only for this start, since other faults wipe a node to test the operator's command.
      scene.cluster().configure(node, "self-healing.empty-directory = true");
      scene.healings().startAndDemand(node);
      scene.cluster().configure(node, "self-healing.empty-directory = false");
    };
  }

  /** Rolls a node's disk back to a copy that lacks entries it has since acknowledged. */
  private static Remedy putBack(Scene scene, RandomGenerator random) throws Exception {
    scene.healings().awaitFullCopies();
    NodeProcess node = random.nextBoolean() ? scene.leader() : scene.follower(random);
    Path copy = node.data().resolveSibling(node.name() + "-older");
    node.kill();
    Shell.run("cp", "-a", node.data().toString(), copy.toString());
    node.start();
    node.awaitReady();
    awaitStartSeen(scene, node);
    Scene.pause(random.nextInt(200, 2_000));
    node.kill();
    empty(node.data());
    Shell.run("cp", "-a", copy + "/.", node.data().toString());
    Shell.run("rm", "-r", copy.toString());
    return () -> scene.healings().startAndDemand(node);
  }

  /** Only a member that remembers a later start can tell that a copy is old. */
  private static void awaitStartSeen(Scene scene, NodeProcess node) throws IOException {
    String start = START.matcher(startsOf(node)).results().toList().getLast().group(1);
    for (NodeProcess other : scene.cluster().others(node)) {
      Scene.await(
          other.name() + " remembers the last start of " + node.name(),
          SEEN_MAX,
          () -> startsOf(other).contains(start));
    }
  }

  private static String startsOf(NodeProcess node) throws IOException {
    return Files.readString(node.data().resolve("starts"));
  }

  /**
   * One follower is replaced, and then the replacement of another stalls: its Raft port accepts
   * connections and answers nothing. All other nodes must go on, the first newcomer too.
   */
  private static Remedy stallJoin(Scene scene, RandomGenerator random) {
    NodeProcess earlier = scene.follower(random);
    earlier.kill();
    replaceWiped(scene, earlier);
    earlier.awaitReady();

    List<NodeProcess> candidates = new ArrayList<>(scene.cluster().others(earlier));
    candidates.remove(scene.leader());
    NodeProcess stalled = candidates.get(random.nextInt(candidates.size()));
    List<NodeProcess> others = scene.cluster().others(stalled);
    String path = "members/" + stalled.name() + "/replace";
    Network network = scene.site().network();
    stalled.kill();
    startWiped(stalled);
    try {
      network.set(
          Harm.STALLED,
          others.stream().map(other -> new Link(other.name(), stalled.name())).toList());
      awaitStall(earlier, path);
      long before = network.dropped(Harm.STALLED);
      Scene.pause(STALL_MS);
      awaitStall(earlier, path);
      Scene.await("requests are lost", SEEN_MAX, () -> network.dropped(Harm.STALLED) > before);
      scene.demandProgress(others);
    } catch (RuntimeException | Error e) {
      network.set(Harm.STALLED, List.of()); // the runs that follow share the network
      throw e;
    }
    return () -> {
      network.set(Harm.STALLED, List.of());
      change(earlier, "POST", path);
    };
  }

  /** Starts the join unless it is under way, and waits until the leader tries to send its log. */
  private static void awaitStall(NodeProcess asked, String path) {
    Scene.await(
        "the join is under way and the newcomer has not received the log",
        SEEN_MAX,
        () -> {
          HttpResponse<String> answer = asked.post("/api/v1/cluster/" + path + "?wait=1s");
          return answer.statusCode() == UNDER_WAY && answer.body().contains("receives the log");
        });
  }

  private static void empty(Path directory) {
    Shell.run("find", directory.toString(), "-mindepth", "1", "-delete");
  }

  /** Wipes the disk of a stopped node and replaces it as an operator does. */
  private static void replaceWiped(Scene scene, NodeProcess node) {
    startWiped(node);
    NodeProcess other = scene.cluster().others(node).getFirst();
    change(other, "POST", "members/" + node.name() + "/replace");
  }

  static void startWiped(NodeProcess node) {
    empty(node.data());
    node.start();
    node.awaitNotReady("replace-node " + node.name());
  }

  private static void change(NodeProcess asked, String method, String path) {
    HttpResponse<String> answer = asked.change(method, path);
    if (answer.statusCode() != DONE) {
      throw new AssertionError(
          method + " " + path + ": " + answer.statusCode() + " " + answer.body().strip());
    }
  }
}
