package io.rafttsdb.node.cluster.members;

import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.config.ShardCounts;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.storage.api.Refusal;
import java.util.List;
import java.util.Optional;

/** Checks the name and addresses of a node that is to join. */
final class MembershipRules {

  /** The limit of members once shards have a fixed number of copies. */
  static final int PLACED_MEMBERS_MAX = ShardCounts.NODES_MAX;

  private MembershipRules() {}

  /**
   * Why the node can't be added; empty if it can. Listeners count unless shards are on all nodes.
   */
  static Optional<Refusal> addRefusal(
      Membership now, MemberAddress node, String incarnation, boolean isOnAllNodes) {
    List<Member> members = isOnAllNodes ? now.voters() : now.all();
    int limit = isOnAllNodes ? NodeConfig.MEMBERS_MAX : PLACED_MEMBERS_MAX;
    for (Member member : now.named(node.name())) {
      if (members.contains(member) && !member.incarnation().equals(incarnation)) {
        return Refusal.because(
            "the cluster has a member "
                + node.name()
                + ", and the node at "
                + node.http()
                + " is a different node; if that member is lost, use raft-tsdb replace-node");
      }
    }
    long others = members.stream().filter(v -> !v.name().equals(node.name())).count();
    if (others >= limit) {
      return Refusal.because("the cluster has " + others + " members, and the limit is " + limit);
    }
    return addressRefusal(now, node);
  }

  /** Why the node can't use these addresses; empty if it can. */
  static Optional<Refusal> addressRefusal(Membership now, MemberAddress node) {
    List<String> own = List.of(node.http().toString(), node.raft().toString());
    for (Member member : now.all()) {
      if (member.name().equals(node.name())) {
        continue;
      }
      if (own.contains(member.httpAddress()) || own.contains(member.raftAddress())) {
        return Refusal.because(
            "the member "
                + member.name()
                + " has one of the addresses "
                + own
                + " already: "
                + member.httpAddress()
                + ", "
                + member.raftAddress());
      }
      if (Address.parse(member.raftAddress()).isLoopback() != node.raft().isLoopback()) {
        return Refusal.because(
            "the member "
                + member.name()
                + " is known as "
                + member.raftAddress()
                + ", the new one as "
                + node.raft()
                + ": one of them is on loopback, which other machines cannot reach");
      }
    }
    if (node.http().isWildcard() || node.raft().isWildcard()) {
      return Refusal.because(
          "no other node can reach " + own + "; use a specific host name or IP address");
    }
    return Optional.empty();
  }
}
