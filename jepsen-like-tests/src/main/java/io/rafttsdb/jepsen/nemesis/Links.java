package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.Detour;
import io.rafttsdb.jepsen.environment.Means;
import io.rafttsdb.jepsen.environment.Network;
import io.rafttsdb.jepsen.environment.Network.Harm;
import io.rafttsdb.jepsen.environment.Shell;
import io.rafttsdb.jepsen.nemesis.Fault.Group;
import io.rafttsdb.jepsen.nemesis.Fault.Remedy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** Links that work badly. */
final class Links {

  private static final Duration SEEN_MAX = Duration.ofSeconds(10);

  private Links() {}

  static List<Fault> all() {
    return List.of(
        link("packet-loss", Links::lose),
        link("link-of-leader-flaps", Links::flap),
        link("narrow-link-of-leader", Links::narrow),
        link("connections-reset", Links::reset),
        new Fault("late-doubled-frames", Group.LINK, Means.DETOURS, 3, Links::detour));
  }

  private static Fault link(String name, Fault.Injection injection) {
    return new Fault(name, Group.LINK, Means.NETWORK, 3, injection);
  }

  private static Remedy lose(Scene scene, RandomGenerator random) {
    return Partitions.harm(scene, Harm.LOSSY, Partitions.everyLink(scene));
  }

  private static Remedy flap(Scene scene, RandomGenerator random) {
    Network network = scene.site().network();
    NodeProcess leader = scene.leader();
    long before = network.dropped(Harm.CUT);
    Remedy remedy =
        Pulse.start(
            random.nextInt(100, 900),
            random.nextInt(50, 400),
            isOn -> network.set(Harm.CUT, isOn ? Partitions.isolated(scene, leader) : List.of()));
    Scene.await("frames are lost", SEEN_MAX, () -> network.dropped(Harm.CUT) > before);
    return remedy;
  }

  /** Throttles the leader to 512 kbit/s, which is less than the load needs. */
  private static Remedy narrow(Scene scene, RandomGenerator random) {
    List<String> device = List.of("dev", "eth0", "root");
    NodeProcess leader = scene.leader();
    at(leader, "tc", "qdisc", "add", device, "tbf rate 512kbit burst 8kb latency 400ms");
    return () -> at(leader, "tc", "qdisc", "del", device, "");
  }

  /** Delays, reorders and sometimes duplicates what the leader sends. */
  private static Remedy detour(Scene scene, RandomGenerator random) throws Exception {
    NodeProcess leader = scene.leader();
    Detour detour =
        scene
            .site()
            .network()
            .detour(
                leader.name(), leader.data().resolveSibling("detour"), random.nextLong(1L << 31));
    return detour::close;
  }

  /** Repeatedly resets all TCP connections of the leader. */
  private static Remedy reset(Scene scene, RandomGenerator random) {
    NodeProcess leader = scene.leader();
    return Pulse.start(
        400,
        400,
        isOn -> {
          if (isOn) {
            at(leader, "ss", "-K", "-t", List.of(), "state established");
          }
        });
  }

  private static void at(
      NodeProcess node,
      String program,
      String first,
      String second,
      List<String> more,
      String last) {
    List<String> command = new ArrayList<>(Network.at(node.name()));
    command.addAll(List.of(program, first, second));
    command.addAll(more);
    if (!last.isEmpty()) {
      command.addAll(List.of(last.split(" ", -1)));
    }
    Shell.run("", command);
  }
}
