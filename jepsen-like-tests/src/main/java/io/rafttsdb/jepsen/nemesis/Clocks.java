package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.Machine.Means;
import io.rafttsdb.jepsen.environment.Site;
import io.rafttsdb.jepsen.nemesis.Fault.Group;
import io.rafttsdb.jepsen.nemesis.Fault.Remedy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** Wall clock faults. The monotonic clock, and so every timeout, is unaffected. */
final class Clocks {

  private static final Duration SEEN_MAX = Duration.ofSeconds(20);
  private static final long HOUR_MS = 3_600_000;

  private Clocks() {}

  static List<Fault> all() {
    return List.of(
        clock("clock-of-leader-ahead", (scene, random) -> shift(scene, scene.leader(), HOUR_MS)),
        clock("clock-of-leader-behind", (scene, random) -> shift(scene, scene.leader(), -HOUR_MS)),
        clock("clocks-drift-apart", Clocks::scatter),
        clock("clock-of-leader-jumps", Clocks::strobe));
  }

  private static Fault clock(String name, Fault.Injection injection) {
    return new Fault(name, Group.CLOCK, Means.CLOCKS, 3, injection);
  }

  private static Remedy shift(Scene scene, NodeProcess node, long offsetMs) {
    Site site = scene.site();
    site.setClock(node, offsetMs);
    Scene.await(
        node.name() + " reports a different time",
        SEEN_MAX,
        () -> Math.abs(scene.watch().latest(node).clockOffsetMs()) > Math.abs(offsetMs) / 2);
    return () -> site.setClock(node, 0);
  }

  /** Skews every clock, by less than would disqualify a node from leading. */
  private static Remedy scatter(Scene scene, RandomGenerator random) {
    List<NodeProcess> nodes = List.copyOf(scene.cluster().nodes());
    nodes.forEach(node -> scene.site().setClock(node, random.nextLong(-25_000, 25_000)));
    return () -> nodes.forEach(node -> scene.site().setClock(node, 0));
  }

  private static Remedy strobe(Scene scene, RandomGenerator random) {
    NodeProcess node = scene.leader();
    List<Long> offsets = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      offsets.add(random.nextLong(-HOUR_MS, HOUR_MS));
    }
    int[] next = {0};
    return Fault.pulse(
        50,
        50,
        isOn -> scene.site().setClock(node, isOn ? offsets.get(next[0]++ % offsets.size()) : 0));
  }
}
