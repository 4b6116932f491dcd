package io.rafttsdb.node.cluster;

import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import java.util.List;
import java.util.Set;

/** The safety checks for adding and removing members. */
final class MembershipRules {

  private MembershipRules() {}

  /** Why the node can't be added; empty if it can. */
  static String addRefusal(Membership now, MemberAddress node, String incarnation) {
    for (Member member : now.named(node.name())) {
      if (now.isVoter(member) && !member.incarnation().equals(incarnation)) {
        return ("the cluster has a member " + node.name() + ", and the node at " + node.http())
            + " is not it; if that member is lost, replace it";
      }
    }
    long others = now.voters().stream().filter(v -> !v.name().equals(node.name())).count();
    if (others >= NodeConfig.MEMBERS_MAX) {
      return "the cluster has " + others + " members, at most " + NodeConfig.MEMBERS_MAX;
    }
    return addressRefusal(now, node);
  }

  /** Why the node can't use these addresses; empty if it can. */
  static String addressRefusal(Membership now, MemberAddress node) {
    List<String> own = List.of(node.http().toString(), node.raft().toString());
    for (Member member : now.all()) {
      if (member.name().equals(node.name())) {
        continue;
      }
      if (own.contains(member.httpAddress()) || own.contains(member.raftAddress())) {
        return ("the member " + member.name() + " has one of the addresses " + own + " already: ")
            + (member.httpAddress() + ", " + member.raftAddress());
      }
      if (Address.parse(member.raftAddress()).isLoopback() != node.raft().isLoopback()) {
        return ("the member " + member.name() + " is known as " + member.raftAddress())
            + (", the new one as " + node.raft())
            + ": one of them is on loopback, where only the machine itself reaches it";
      }
    }
    if (node.http().isWildcard() || node.raft().isWildcard()) {
      return "no other node can reach " + own + "; give a host name or number";
    }
    return "";
  }

  /**
   * Why a voter can't be removed; empty if it can. {@code answering} has the ids of the members
   * that answer the leader, including its own.
   */
  static String removeRefusal(
      Membership now, Member leaving, Set<String> answering, boolean forced) {
    List<Member> left =
        now.voters().stream().filter(voter -> !voter.id().equals(leaving.id())).toList();
    if (left.isEmpty()) {
      return leaving.name() + " is the last voter: stop it instead";
    }
    long alive = left.stream().filter(voter -> answering.contains(voter.id())).count();
    if (alive > left.size() / 2 || forced) {
      return "";
    }
    return ("without " + leaving.name() + " the cluster has " + left.size() + " voters, of which ")
        + (alive + " answer" + (alive == 1 ? "s" : ""))
        + ": no majority, and so no writes. Start or replace "
        + left.stream().filter(voter -> !answering.contains(voter.id())).map(Member::name).toList()
        + " first, or force it";
  }
}
