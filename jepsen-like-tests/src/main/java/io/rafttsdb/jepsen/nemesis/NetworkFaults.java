package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.Machine.Means;
import io.rafttsdb.jepsen.environment.Network;
import io.rafttsdb.jepsen.environment.Network.Harm;
import io.rafttsdb.jepsen.environment.Network.Link;
import io.rafttsdb.jepsen.nemesis.Fault.Group;
import io.rafttsdb.jepsen.nemesis.Fault.Remedy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Network faults: partitions and unreliable links. Unless a fault says otherwise, clients can still
 * reach every node.
 */
final class NetworkFaults {

  private static final Duration SEEN_MAX = Duration.ofSeconds(10);

  /** Chooses the links that fail. */
  @FunctionalInterface
  private interface Choice {
    Collection<Link> links(Scene scene, RandomGenerator random);
  }

  private NetworkFaults() {}

  static List<Fault> all() {
    return List.of(
        cut("partition-leader", 3, (scene, random) -> isolated(scene, scene.leader())),
        cut("partition-follower", 3, (scene, random) -> isolated(scene, scene.follower(random))),
        cut("partition-halves", 3, NetworkFaults::halves),
        cut("partition-bridge", 3, NetworkFaults::bridge),
        cut("partition-ring", 5, NetworkFaults::ring),
        cut(
            "leader-hears-nobody",
            3,
            (scene, random) ->
                oneWay(scene.cluster().others(scene.leader()), List.of(scene.leader()))),
        cut(
            "nobody-hears-leader",
            3,
            (scene, random) ->
                oneWay(List.of(scene.leader()), scene.cluster().others(scene.leader()))),
        cut("clients-cut-from-leader", 3, NetworkFaults::clients),
        link("packet-loss", NetworkFaults::lose),
        link("link-of-leader-flaps", NetworkFaults::flap),
        link("narrow-link-of-leader", NetworkFaults::narrow),
        link("connections-reset", NetworkFaults::reset),
        link("connections-go-silent", NetworkFaults::silence),
        new Fault("late-doubled-frames", Group.LINK, Means.DETOURS, 3, NetworkFaults::detour));
  }

  private static Fault cut(String name, int nodesMin, Choice choice) {
    return new Fault(
        name,
        Group.PARTITION,
        Means.NETWORK,
        nodesMin,
        (scene, random) -> harm(scene, Harm.CUT, choice.links(scene, random)));
  }

  private static Remedy harm(Scene scene, Harm harm, Collection<Link> links) {
    Network network = scene.site().network();
    long before = network.dropped(harm);
    network.set(harm, links);
    Scene.await("frames are lost", SEEN_MAX, () -> network.dropped(harm) > before);
    return () -> network.set(harm, List.of());
  }

  private static Set<Link> isolated(Scene scene, NodeProcess node) {
    return between(List.of(node), scene.cluster().others(node));
  }

  /** Splits into a majority and a minority. The leader may be on either side. */
  private static Set<Link> halves(Scene scene, RandomGenerator random) {
    List<NodeProcess> nodes = scene.shuffled(random);
    int majority = nodes.size() / 2 + 1;
    return between(nodes.subList(0, majority), nodes.subList(majority, nodes.size()));
  }

  /** Splits the nodes into two groups, with one node that still reaches both. */
  private static Set<Link> bridge(Scene scene, RandomGenerator random) {
    List<NodeProcess> nodes = scene.shuffled(random);
    List<NodeProcess> others = nodes.subList(1, nodes.size());
    int half = others.size() / 2;
    return between(others.subList(0, half), others.subList(half, others.size()));
  }

  /** Each node reaches only its two neighbours, so each sees a different majority. */
  private static Set<Link> ring(Scene scene, RandomGenerator random) {
    List<NodeProcess> nodes = scene.shuffled(random);
    Set<Link> links = new HashSet<>();
    for (int i = 0; i < nodes.size(); i++) {
      for (int j = 0; j < nodes.size(); j++) {
        int distance = Math.floorMod(i - j, nodes.size());
        if (distance > 1 && distance < nodes.size() - 1) {
          links.add(new Link(nodes.get(i).name(), nodes.get(j).name()));
        }
      }
    }
    return links;
  }

  private static Set<Link> clients(Scene scene, RandomGenerator random) {
    String leader = scene.leader().name();
    return Set.of(new Link(Link.CLIENTS, leader), new Link(leader, Link.CLIENTS));
  }

  private static Set<Link> everyLink(Scene scene) {
    List<NodeProcess> nodes = scene.cluster().nodes();
    Set<Link> links = oneWay(nodes, nodes);
    links.removeIf(link -> link.from().equals(link.to()));
    return links;
  }

  private static Set<Link> between(List<NodeProcess> some, List<NodeProcess> others) {
    Set<Link> links = oneWay(some, others);
    links.addAll(oneWay(others, some));
    return links;
  }

  private static Set<Link> oneWay(List<NodeProcess> from, List<NodeProcess> to) {
    Set<Link> links = new HashSet<>();
    for (NodeProcess source : from) {
      to.forEach(target -> links.add(new Link(source.name(), target.name())));
    }
    return links;
  }

  private static Fault link(String name, Fault.Injection injection) {
    return new Fault(name, Group.LINK, Means.NETWORK, 3, injection);
  }

  private static Remedy lose(Scene scene, RandomGenerator random) {
    return harm(scene, Harm.LOSSY, everyLink(scene));
  }

  private static Remedy flap(Scene scene, RandomGenerator random) {
    Network network = scene.site().network();
    NodeProcess leader = scene.leader();
    long before = network.dropped(Harm.CUT);
    Remedy remedy =
        Fault.pulse(
            random.nextInt(100, 900),
            random.nextInt(50, 400),
            isOn -> network.set(Harm.CUT, isOn ? isolated(scene, leader) : List.of()));
    Scene.await("frames are lost", SEEN_MAX, () -> network.dropped(Harm.CUT) > before);
    return remedy;
  }

  /** Throttles the leader to 512 kbit/s, which is less than the load needs. */
  private static Remedy narrow(Scene scene, RandomGenerator random) {

    NodeProcess leader = scene.leader();
    Network.runAt(
        leader.name(), "tc qdisc add dev eth0 root tbf rate 512kbit burst 8kb latency 400ms");
    return () -> Network.runAt(leader.name(), "tc qdisc del dev eth0 root");
  }

  /** Delays, reorders and sometimes duplicates what the leader sends. */
  private static Remedy detour(Scene scene, RandomGenerator random) throws Exception {
    NodeProcess leader = scene.leader();
    Path directory = leader.data().resolveSibling("detour");
    return scene.site().network().detour(leader.name(), directory, random.nextLong(1L << 31))
        ::close;
  }

  /**
   * The open connections of the leader, a follower or all nodes go silent, as when a firewall
   * forgets them. The cluster must recover while they stay so.
   */
  private static Remedy silence(Scene scene, RandomGenerator random) {
    Network network = scene.site().network();
    List<NodeProcess> nodes =
        switch (random.nextInt(3)) {
          case 0 -> List.of(scene.leader());
          case 1 -> List.of(scene.follower(random));
          default -> scene.cluster().nodes();
        };
    long before = network.droppedAsSilent();
    try {
      network.silenceConnectionsOf(nodes.stream().map(NodeProcess::name).toList());
      Scene.await("frames are lost", SEEN_MAX, () -> network.droppedAsSilent() > before);
      scene.demandProgress(scene.cluster().nodes());
    } catch (RuntimeException | Error e) {
      network.silenceConnectionsOf(List.of()); // the runs that follow share the network
      throw e;
    }
    return () -> network.silenceConnectionsOf(List.of());
  }

  /** Repeatedly resets all TCP connections of the leader. */
  private static Remedy reset(Scene scene, RandomGenerator random) {
    NodeProcess leader = scene.leader();
    return Fault.pulse(
        400,
        400,
        isOn -> {
          if (isOn) {
            Network.runAt(leader.name(), "ss -K -t state established");
          }
        });
  }
}
