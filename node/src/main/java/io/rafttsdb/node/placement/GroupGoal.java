package io.rafttsdb.node.placement;

import static io.rafttsdb.node.placement.Ids.both;
import static io.rafttsdb.node.placement.Ids.only;
import static io.rafttsdb.node.placement.Ids.without;

import io.rafttsdb.node.placement.GroupStep.Change;
import io.rafttsdb.node.placement.GroupStep.Wait;
import io.rafttsdb.node.placement.GroupView.State;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The members that a shard should have, and the way there. The next step is a pure function of the
 * group as it is now, so any leader can continue what another has begun.
 *
 * @param replaced earlier incarnations of a newcomer, which must not share a role with it
 * @param givenUp nodes whose disks the operator has written off
 * @param isForced whether a member leaves whatever becomes of the majority and the blocks
 */
public record GroupGoal(
    List<String> voters,
    List<String> listeners,
    List<String> replaced,
    List<String> givenUp,
    boolean isForced) {

  /** For shard 0: a node joins, in place of all others of its name. */
  public static GroupGoal joining(Membership now, Member node, boolean votes) {
    List<String> self = List.of(node.id());
    List<String> namesakes = Ids.of(now.named(node.name()));
    return new GroupGoal(
        both(without(Ids.of(now.voters()), namesakes), votes ? self : List.of()),
        both(without(Ids.of(now.listeners()), namesakes), votes ? List.of() : self),
        without(namesakes, self),
        List.of(),
        false);
  }

  /** For shard 0: a member leaves the cluster. */
  public static GroupGoal removing(Membership now, Member node, boolean isForced) {
    List<String> self = List.of(node.id());
    return new GroupGoal(
        without(Ids.of(now.voters()), self),
        without(Ids.of(now.listeners()), self),
        List.of(),
        List.of(),
        isForced);
  }

  /** For shard 0: these members vote, and the others listen. */
  public static GroupGoal voting(Membership now, List<Member> voters) {
    return new GroupGoal(
        Ids.of(voters), without(Ids.of(now.all()), Ids.of(voters)), List.of(), List.of(), false);
  }

  /** For any other shard: the nodes that its row wants. */
  public static GroupGoal of(ShardRow row, Membership home, GroupView group) {
    return new GroupGoal(row.wanted(), List.of(), List.of(), former(home, group), false);
  }

  /**
   * The nodes of the group that have left the cluster. Their blocks may be given up, since a node
   * leaves only if it has no last copy in any shard, or by force.
   */
  private static List<String> former(Membership home, GroupView group) {
    return only(both(group.voters(), group.listeners()), node -> !home.contains(node));
  }

  public GroupGoal givingUpReplaced() {
    return new GroupGoal(voters, listeners, replaced, replaced, isForced);
  }

  /**
   * The holders that must keep their replicas. A voter that left just before its successor's
   * promotion keeps its files until after it.
   */
  public List<String> neededHolders(ShardRow row, GroupView group) {
    return ready(group).isEmpty()
        ? only(row.holders(), node -> voters.contains(node) || group.contains(node))
        : row.holders();
  }

  /** The most urgent change that {@link VoterRules} allows, or else what is waited for. */
  public GroupStep next(GroupView group) {
    List<Wait> objections = new ArrayList<>();
    for (Change change : changes(group)) {
      Optional<Wait> objection = VoterRules.objection(group, this, change);
      if (objection.isEmpty()) {
        return change.voters().contains(group.leader())
            ? change
            : new GroupStep.HandOver(successors(group, change));
      }
      objections.add(objection.get());
    }
    return objections.stream()
        .findFirst()
        .or(() ->
            both(without(voters, group.voters()), outside(group)).stream()
                .flatMap(node -> group.whyIncomplete(node).map(Wait::new).stream())
                .findFirst())
        .<GroupStep>map(wait -> wait)
        .orElseGet(GroupStep.Rest::new);
  }

  private List<String> successors(GroupView group, Change change) {
    List<String> staying = only(change.voters(), node -> voters.contains(node) && group.runs(node));
    return staying.isEmpty() ? change.voters() : staying;
  }

  /**
   * The changes that lead towards the goal, the most urgent first. Adding listeners comes last,
   * since that change lasts as long as their download.
   */
  private List<Change> changes(GroupView group) {
    List<Change> changes = new ArrayList<>();
    for (String node : group.listeners()) {
      // One change swaps a replaced listener for its successor, so that the name is always a
      // member.
      boolean stays =
          voters.contains(node)
              || listeners.contains(node)
              || (replaced.contains(node) && !outside(group).isEmpty());
      if (!stays || group.state(node) == State.LOST) {
        changes.add(new Change(group.voters(), without(group.listeners(), List.of(node))));
      }
    }
    only(group.voters(), node -> group.state(node) == State.LOST)
        .forEach(node -> changes.add(removal(group, node)));
    changes.addAll(voterChanges(group));
    List<String> arrived =
        only(outside(group), node -> group.state(node) == State.STARTED || group.runs(node));
    if (!arrived.isEmpty()) {
      changes.add(new Change(group.voters(), both(without(group.listeners(), replaced), arrived)));
    }
    return changes;
  }

  /**
   * Invariant: a voter is removed only once every new voter has the data, or once its own next
   * incarnation votes. A voter that is down is removed before the promotion, since it would only
   * make the majority larger. One that runs is removed after it.
   */
  private List<Change> voterChanges(GroupView group) {
    List<String> ready = ready(group);
    List<Change> changes = new ArrayList<>();
    if (ready.containsAll(without(voters, group.voters()))) {
      boolean hasAllSeats = group.voters().size() >= voters.size();
      without(group.voters(), voters).stream()
          .filter(node ->
              ready.isEmpty() || replaced.contains(node) || (hasAllSeats && !group.runs(node)))
          .sorted(Comparator.comparing(group::state).thenComparing(group.leader()::equals))
          .forEach(node -> changes.add(removal(group, node)));
    } else {
      // Another newcomer may be damaged, and can't heal until this replacement has ended.
      List<String> succeeded = Ids.names(only(voters, group.voters()::contains));
      only(without(group.voters(), voters), node -> succeeded.contains(Member.nameOf(node)))
          .forEach(node -> changes.add(removal(group, node)));
    }
    if (!ready.isEmpty() && Collections.disjoint(replaced, group.voters())) {
      List<String> first = ready.subList(0, 1);
      changes.add(new Change(both(group.voters(), first), without(group.listeners(), first)));
    }
    return changes;
  }

  private Change removal(GroupView group, String voter) {
    return new Change(
        without(group.voters(), List.of(voter)),
        both(group.listeners(), only(listeners, voter::equals)));
  }

  private List<String> ready(GroupView group) {
    return only(
        group.listeners(), node -> voters.contains(node) && group.whyIncomplete(node).isEmpty());
  }

  private List<String> outside(GroupView group) {
    return only(both(voters, listeners), node -> !group.contains(node));
  }
}
