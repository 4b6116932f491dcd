package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.CpuLimit;
import io.rafttsdb.jepsen.environment.Disks;
import io.rafttsdb.jepsen.environment.Machine.Means;
import io.rafttsdb.jepsen.nemesis.Fault.Group;
import io.rafttsdb.jepsen.nemesis.Fault.Remedy;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** Process faults: kills, pauses, power losses and starvation. */
final class Crashes {

  static final Fault STARVATION =
      new Fault("leader-without-cpu", Group.LOAD, Means.LIMITS, 1, Crashes::starveLeader);

  static final Fault SHORTAGE =
      new Fault("all-short-of-cpu", Group.LOAD, Means.LIMITS, 1, Crashes::starveAll);

  static final Fault LONG_OUTAGE =
      new Fault("long-outage", Group.CRASH, Means.PROCESSES, 1, Crashes::longOutage);

  private static final int CPU_LEFT_PERCENT = 5;
  private static final int CPU_SHORT_PERCENT = 10;

  /** Longer than the silence after which nodes reconnect. */
  private static final long SHORTAGE_MS = 20_000;

  /** Leaves every rule group more than a minute behind, which no failover does. */
  private static final long LONG_OUTAGE_MS = 75_000;

  /** Chooses the affected nodes. */
  @FunctionalInterface
  private interface Choice {
    List<NodeProcess> nodes(Scene scene, RandomGenerator random);
  }

  private Crashes() {}

  static List<Fault> all() {
    return List.of(
        kill("kill-leader", (scene, random) -> List.of(scene.leader())),
        kill("kill-follower", (scene, random) -> List.of(scene.follower(random))),
        kill("kill-majority", Scene::majority),
        kill("kill-all", Scene::shuffled),
        new Fault("rolling-restart", Group.CRASH, Means.PROCESSES, 1, Crashes::rollingRestart),
        new Fault("kill-while-starting", Group.CRASH, Means.PROCESSES, 1, Crashes::killStarting),
        pause("pause-leader", (scene, random) -> List.of(scene.leader())),
        pause("pause-majority", Scene::majority),
        pause("pause-all", Scene::shuffled),
        power("power-loss-of-all", Scene::shuffled),
        power("power-loss-of-leader", (scene, random) -> List.of(scene.leader())),
        power("power-loss-of-majority", Scene::majority));
  }

  private static Fault kill(String name, Choice choice) {
    return new Fault(
        name,
        Group.CRASH,
        Means.PROCESSES,
        1,
        (scene, random) -> {
          List<NodeProcess> nodes = List.copyOf(choice.nodes(scene, random));
          nodes.forEach(node -> node.signal("KILL"));
          nodes.forEach(NodeProcess::awaitExit);
          return () -> nodes.forEach(NodeProcess::start);
        });
  }

  private static Fault pause(String name, Choice choice) {
    return new Fault(
        name,
        Group.PAUSE,
        Means.PROCESSES,
        1,
        (scene, random) -> {
          List<NodeProcess> nodes = List.copyOf(choice.nodes(scene, random));
          nodes.forEach(node -> node.signal("STOP"));
          return () -> nodes.forEach(node -> node.signal("CONT"));
        });
  }

  private static Remedy longOutage(Scene scene, RandomGenerator random) {
    scene.cluster().killAll();
    Scene.pause(LONG_OUTAGE_MS);
    return () -> scene.shuffled(random).forEach(NodeProcess::start);
  }

  /** Restarts one node at a time, as in an upgrade: each is ready before the next one stops. */
  private static Remedy rollingRestart(Scene scene, RandomGenerator random) {
    for (NodeProcess node : scene.shuffled(random)) {
      int code = node.terminate();
      if (code != 0) {
        throw new AssertionError(node.name() + " exited with code " + code + " after SIGTERM");
      }
      node.start();
      node.awaitReady();
    }
    return () -> {};
  }

  /** Kills a node repeatedly while it loads its snapshot and log. */
  private static Remedy killStarting(Scene scene, RandomGenerator random) {
    NodeProcess node = scene.follower(random);
    node.kill();
    for (int i = 0; i < 3; i++) {
      node.start();
      Scene.pause(random.nextInt(200, 2500));
      node.kill();
    }
    return node::start;
  }

  private static Remedy starveLeader(Scene scene, RandomGenerator random) {
    return CpuLimit.of(scene.leader().pid(), CPU_LEFT_PERCENT)::close;
  }

  /** The cluster may slow down, but must not stop. */
  private static Remedy starveAll(Scene scene, RandomGenerator random) throws Exception {
    List<NodeProcess> nodes = scene.shuffled(random);
    List<CpuLimit> limits = new ArrayList<>();
    try {
      nodes.forEach(node -> limits.add(CpuLimit.of(node.pid(), CPU_SHORT_PERCENT)));
      Scene.pause(SHORTAGE_MS);
      scene.demandAcknowledgements(nodes);
    } finally {
      for (CpuLimit limit : limits) {
        limit.close();
      }
    }
    return () -> {};
  }

  /** Cuts the power: whatever was not fsynced is lost. */
  private static Fault power(String name, Choice choice) {
    return new Fault(
        name,
        Group.POWER,
        Means.DISKS,
        1,
        (scene, random) -> {
          Disks disks = scene.site().disks();
          List<NodeProcess> nodes = List.copyOf(choice.nodes(scene, random));
          nodes.forEach(node -> disks.cutPower(node.data()));
          nodes.forEach(NodeProcess::kill);
          return () -> {
            for (NodeProcess node : nodes) {
              disks.restorePower(node.name(), node.data());
              node.start();
            }
          };
        });
  }
}
