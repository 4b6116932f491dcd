package io.rafttsdb.node.cluster;

import io.rafttsdb.node.cluster.BootstrapEndpoints.BootstrapPeers.PrepareRequest;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.config.NodeConfig;
import java.util.List;

/**
 * The cluster as configured. The first member coordinates, unless the node joins an existing
 * cluster.
 */
record BootstrapPlan(
    String name, List<MemberAddress> members, ClusterShape shape, boolean joins, String scheme) {

  BootstrapPlan(String name, List<MemberAddress> members, ClusterShape shape) {
    this(name, members, shape, false, "http");
  }

  BootstrapPlan {
    members = List.copyOf(members);
  }

  static BootstrapPlan of(NodeConfig config) {
    return new BootstrapPlan(
        config.name(),
        config.members(),
        ClusterShape.of(config),
        config.join(),
        config.security() == null ? "http" : "https");
  }

  boolean coordinates() {
    return coordinator().name().equals(name);
  }

  MemberAddress coordinator() {
    return members.getFirst();
  }

  List<MemberAddress> others() {
    return members.stream().filter(member -> !member.name().equals(name)).toList();
  }

  /** Why a coordinator's request conflicts with this node's configuration; empty if it doesn't. */
  String disagreement(PrepareRequest request) {
    if (!request.members().equals(members)) {
      return ("its configuration lists the members " + shown(members) + ", the coordinator's ")
          + (shown(request.members()) + "; make members equal, in the same order, on every node");
    }
    return shape.disagreement(request.shape());
  }

  /** Refuses an address other than the configured one: the node could not restart with it. */
  String disagreement(MemberAddress invited) {
    MemberAddress own = own(invited);
    return joins || own.equals(invited)
        ? ""
        : ("its configuration has the member " + shown(List.of(own)) + ", not ")
            + shown(List.of(invited))
            + "; ask again with these addresses, or correct members there";
  }

  /** This node's configured address, or {@code known} if it is not among the configured members. */
  private MemberAddress own(MemberAddress known) {
    return members.stream().filter(member -> member.name().equals(name)).findFirst().orElse(known);
  }

  /**
   * Checks the configuration against a joined identity. The other configured members no longer
   * matter.
   */
  String disagreement(Identity.Joined joined, NodeConfig config) {
    if (!joined.name().equals(name)) {
      return ("the data directory belongs to the node " + joined.name())
          + (", the configuration names it " + name + "; a node keeps its name");
    }
    MemberAddress known = joined.self().address();
    MemberAddress own = own(known);
    if (!joins && !own.equals(known)) {
      return ("the configuration has the member " + shown(List.of(own)) + ", but the cluster ")
          + (joined.clusterId() + " knows it as " + shown(List.of(known)))
          + "; a node keeps its addresses: put the old ones back";
    }
    return joined.shape().refusal(config);
  }

  private static String shown(List<MemberAddress> members) {
    return members.stream()
        .map(m -> m.name() + " (" + m.http() + ", " + m.raft() + ")")
        .toList()
        .toString();
  }
}
