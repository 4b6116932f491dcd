package io.rafttsdb.node.placement;

import io.rafttsdb.node.placement.GroupStep.Change;
import io.rafttsdb.node.placement.GroupStep.Wait;
import io.rafttsdb.raft.Membership;
import java.util.List;
import java.util.Optional;

/**
 * How release 0.4.0 changes the members of a cluster without a placement table, so that the
 * simulation reaches the states that it can leave behind. Every shard copies the voters and
 * listeners of shard 0, which therefore judges its own changes for all shards.
 */
final class LastRelease {

  private LastRelease() {}

  static GroupStep stepOfHome(GroupGoal goal, GroupView home, List<GroupView> others) {
    for (String newcomer : Ids.only(goal.voters(), home.listeners()::contains)) {
      Optional<String> lacking =
          others.stream().flatMap(other -> other.whyIncomplete(newcomer).stream()).findFirst();
      if (lacking.isPresent()) {
        return new Wait(lacking.get());
      }
    }
    GroupStep step = goal.next(home);
    if (step instanceof Change change) {
      List<String> staying = Ids.both(change.voters(), change.listeners());
      for (String leaving : Ids.without(Ids.both(home.voters(), home.listeners()), staying)) {
        for (GroupView other : others) {
          Optional<Wait> objection = objection(leaving, goal, home, other);
          if (objection.isPresent()) {
            return objection.get();
          }
        }
      }
    }
    return step;
  }

  private static Optional<Wait> objection(
      String leaving, GroupGoal goal, GroupView home, GroupView other) {
    if (other.voters().contains(leaving) && !other.voters().stream().allMatch(home::contains)) {
      return Optional.of(new Wait("a shard has yet to remove a former member"));
    }
    List<String> former =
        Ids.only(Ids.both(other.voters(), other.listeners()), node -> !home.contains(node));
    return VoterRules.objection(
        other,
        new GroupGoal(List.of(), List.of(), List.of(), Ids.both(goal.givenUp(), former), false),
        new Change(
            Ids.without(other.voters(), List.of(leaving)),
            Ids.without(other.listeners(), List.of(leaving))));
  }

  static GroupStep stepOfOther(Membership home, GroupView group) {
    List<String> former =
        Ids.only(Ids.both(group.voters(), group.listeners()), node -> !home.contains(node));
    return new GroupGoal(Ids.of(home.voters()), Ids.of(home.listeners()), List.of(), former, false)
        .next(group);
  }
}
