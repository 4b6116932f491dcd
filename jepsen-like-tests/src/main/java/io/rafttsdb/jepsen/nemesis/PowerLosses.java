package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.Disks;
import io.rafttsdb.jepsen.environment.Means;
import io.rafttsdb.jepsen.nemesis.Fault.Group;
import java.util.List;

final class PowerLosses {

  private PowerLosses() {}

  static List<Fault> all() {
    return List.of(
        power("power-loss-of-all", Scene::shuffled),
        power("power-loss-of-leader", (scene, random) -> List.of(scene.leader())),
        power("power-loss-of-majority", Scene::majority));
  }

  private static Fault power(String name, Crashes.Choice choice) {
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
