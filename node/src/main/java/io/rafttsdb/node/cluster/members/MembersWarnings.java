package io.rafttsdb.node.cluster.members;

import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.NodeConfig;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Startup warnings about a {@code members} list that is valid, but probably a mistake. */
public final class MembersWarnings {

  private MembersWarnings() {}

  /** One warning for each port that is not open at the address in {@code members}. */
  public static List<String> ofListenAddresses(NodeConfig config) {
    return config.members().stream()
        .filter(member -> member.name().equals(config.name()))
        .flatMap(self ->
            Stream.of(
                ofPort("http-address", config.httpBind(), self.http()),
                ofPort("raft-address", config.raftBind(), self.raft())))
        .flatMap(Optional::stream)
        .toList();
  }

  private static Optional<String> ofPort(String key, Address bind, Address advertised) {
    if (!bind.isLoopback() || advertised.isLoopback()) {
      return Optional.empty();
    }
    return Optional.of(
        "this node listens only on "
            + bind
            + ", but its address in members is "
            + advertised
            + ": other machines can't reach it. Set "
            + key
            + " to that address or to 0.0.0.0:"
            + bind.port());
  }

  /** Warns if either the cluster or {@code members} has a single node, and the other has more. */
  public static Optional<String> ofClusterSize(NodeConfig config, int voters) {
    int configured = config.members().size();
    if (config.join()) {
      return Optional.empty();
    }
    if (configured == 1 && voters > 1) {
      return Optional.of(
          "the cluster has grown, but "
              + config.name()
              + " has no other members in its"
              + " configuration: set join = true there, so that it never creates a new cluster"
              + " after losing its disk");
    }
    if (configured > 1 && voters == 1) {
      return Optional.of(
          "members lists "
              + configured
              + " nodes, but the data directory belongs to a cluster"
              + " of one, so its data is not replicated. Editing members adds no nodes: run"
              + " raft-tsdb add-node for each of the others, or restart this node with an empty"
              + " data directory to create a new cluster without its data");
    }
    return Optional.empty();
  }
}
