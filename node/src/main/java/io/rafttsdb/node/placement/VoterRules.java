package io.rafttsdb.node.placement;

import static io.rafttsdb.node.placement.Ids.both;
import static io.rafttsdb.node.placement.Ids.names;
import static io.rafttsdb.node.placement.Ids.only;
import static io.rafttsdb.node.placement.Ids.without;

import io.rafttsdb.node.placement.GroupStep.Change;
import io.rafttsdb.node.placement.GroupStep.Obstacle;
import io.rafttsdb.node.placement.GroupStep.Wait;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.raft.Member;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Judges every change of a shard's members, as a pure function.
 *
 * <ol>
 *   <li>One voter changes at a time, so that old and new majorities overlap. Joint consensus does
 *       not make more safe, since a new leader of Ratis leaves it before it is committed.
 *   <li>A majority of the new voters runs and has the log, so that it can elect and commit.
 *   <li>No block loses its majority, or its last copy. So a new voter has all blocks that can be
 *       had, and a voter leaves only when a majority of the rest has whatever it may have. A copy
 *       on a node that has left the cluster does not count, even if that node still answers.
 * </ol>
 */
public final class VoterRules {
  private static final int NAMED_BLOCKS_MAX = 20;

  private VoterRules() {}

  /** Empty if the change is safe now. */
  static Optional<Wait> objection(GroupView group, GroupGoal goal, Change change) {
    List<String> coming = without(change.voters(), group.voters());
    List<String> going = without(group.voters(), change.voters());
    if (coming.size() + going.size() > 1) {
      return Optional.of(new Wait("only one voter can change at a time"));
    }
    if (change.voters().isEmpty()) {
      return Optional.of(
          new Wait(
              Obstacle.NO_MAJORITY,
              names(going).getFirst() + " is the last voter: stop it instead"));
    }
    Optional<Wait> early =
        coming.stream()
            .flatMap(node ->
                group
                    .whyIncomplete(node)
                    .map(Wait::new)
                    .or(() ->
                        missingMajority(group, "with " + Member.nameOf(node), change.voters()))
                    .stream())
            .findFirst();
    if (early.isPresent() || goal.isForced()) {
      return early;
    }
    List<String> staying = without(both(change.voters(), change.listeners()), goal.givenUp());
    return both(going, without(group.listeners(), both(coming, change.listeners()))).stream()
        .flatMap(node ->
            objectionToLeaving(group, node, staying, goal.givenUp().contains(node)).stream())
        .findFirst();
  }

  private static Optional<Wait> objectionToLeaving(
      GroupView group, String node, List<String> staying, boolean isGivenUp) {
    List<String> rest = without(group.voters(), List.of(node));
    Optional<Wait> asVoter =
        group.voters().contains(node)
            ? missingMajority(group, "without " + Member.nameOf(node), rest)
                .or(() -> scarceBlocks(group, node, rest))
            : Optional.empty();
    return asVoter.or(() -> lastCopies(group, node, staying, isGivenUp));
  }

  private static Optional<Wait> missingMajority(
      GroupView group, String change, List<String> voters) {
    List<String> running = only(voters, group::runs);
    if (!isMajority(running, voters)) {
      return Optional.of(
          new Wait(
              Obstacle.NO_MAJORITY,
              change
                  + (group.shard() == Placement.HOME_SHARD
                      ? " the cluster"
                      : " shard " + group.shard())
                  + " has "
                  + voters.size()
                  + " voters, of which "
                  + running.size()
                  + (running.size() == 1 ? " answers" : " answer")
                  + ": without a majority, writes would fail. Start or replace "
                  + names(without(voters, running))
                  + " first"));
    }
    List<String> caughtUp = only(voters, group::isCaughtUp);
    return isMajority(caughtUp, voters)
        ? Optional.empty()
        : Optional.of(
            new Wait(
                "waiting for "
                    + names(without(running, caughtUp))
                    + " to catch up in shard "
                    + group.shard()));
  }

  private static Optional<Wait> scarceBlocks(GroupView group, String leaving, List<String> rest) {
    Set<String> lastCopies = Set.copyOf(group.blocksOnlyOn(leaving));
    List<String> scarce =
        group.blocks().stream()
            .filter(block -> group.mayHave(leaving, block) && !lastCopies.contains(block))
            .filter(block -> !isMajority(only(rest, node -> group.has(node, block)), rest))
            .toList();
    return scarce.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Wait(
                "waiting for a majority of "
                    + names(rest)
                    + " to fetch "
                    + describe(scarce, group.shard())));
  }

  private static Optional<Wait> lastCopies(
      GroupView group, String leaving, List<String> staying, boolean isGivenUp) {
    List<String> blocks = group.blocksOnlyOn(leaving, only(staying, group::contains));
    List<String> served = blocks.stream().filter(block -> group.has(leaving, block)).toList();
    if (!served.isEmpty()) {
      return Optional.of(
          new Wait(
              "waiting for the others to fetch "
                  + describe(served, group.shard())
                  + ", which only "
                  + Member.nameOf(leaving)
                  + " has"));
    }
    if (blocks.isEmpty() || isGivenUp) {
      return Optional.empty();
    }
    String named = describe(blocks, group.shard());
    return Optional.of(
        group.runs(leaving)
            ? new Wait(
                "waiting for "
                    + Member.nameOf(leaving)
                    + " to catch up, since it may have "
                    + named
                    + ". remove-node --force does not wait")
            : new Wait(Obstacle.LAST_COPY, lastCopyAdvice(leaving, named)));
  }

  static boolean isMajority(List<String> some, List<String> voters) {
    return some.size() > voters.size() / 2;
  }

  /** For an operator who asks to remove a node that may have the last copies of these blocks. */
  public static String lastCopyAdvice(String node, String blocks) {
    return Member.nameOf(node)
        + " may have "
        + blocks
        + ", which no other running node has."
        + " Start all nodes that still have their disks, or give up those samples with --force";
  }

  /** Ends the answer to an operator who has given these blocks up. */
  public static String givenUpNotice(String blocks) {
    return "; --force gives up "
        + blocks
        + ", which no other running node has (see raft-tsdb drop-block and recover-shard)";
  }

  /** Such as {@code blocks 01J..., 01K... of shard 2}. */
  public static String describe(List<String> blocks, int shard) {
    int more = blocks.size() - NAMED_BLOCKS_MAX;
    return (blocks.size() == 1 ? "block " : "blocks ")
        + blocks.stream().limit(NAMED_BLOCKS_MAX).collect(Collectors.joining(", "))
        + (more > 0 ? " and " + more + " more" : "")
        + " of shard "
        + shard;
  }
}
