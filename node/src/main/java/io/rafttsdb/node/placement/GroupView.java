package io.rafttsdb.node.placement;

import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardRow;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What a shard's leader knows, from which its next step follows as a pure function. Nodes are named
 * by their member ids.
 *
 * <p>A change adds or removes one voter, so that old and new majorities overlap. Joint consensus
 * does not make more safe, since a new leader of Ratis leaves it before it is committed.
 *
 * @param row read linearizably while this node led
 * @param rowRevision of a table since which the row is unchanged. Older reports are ignored, as
 *     their nodes may be about to delete what they report
 * @param voters with {@code listeners}, the group's committed configuration
 * @param commitIndex from before the reports were requested
 */
public record GroupView(
    ShardRow row,
    long rowRevision,
    String leader,
    List<String> voters,
    List<String> listeners,
    long commitIndex,
    Map<String, NodeReport> reports) {

  public GroupStep next() {
    List<String> useful = only(listeners, node -> isWanted(node) && !isLost(node));
    if (useful.size() < listeners.size()) {
      return new GroupStep.Change(voters, useful);
    }
    List<String> lost = only(voters, node -> !node.equals(leader) && isLost(node));
    List<String> rest = lost.isEmpty() ? voters : without(voters, lost.getFirst());
    if (!lost.isEmpty() && hasCompleteMajority(rest)) {
      return new GroupStep.Change(rest, listeners);
    }
    List<String> holders = only(row.holders(), node -> isWanted(node) || voters.contains(node));
    List<String> ready = only(listeners, this::isComplete);
    if (holders.size() < row.holders().size() && ready.isEmpty()) {
      return new GroupStep.Shrink(holders);
    }

    List<String> pending =
        only(row.wanted(), node -> !voters.contains(node) && !ready.contains(node));
    if (pending.isEmpty() && !row.wanted().containsAll(voters)) {
      return swap(ready);
    }
    if (!ready.isEmpty()) {
      return promote(ready);
    }
    List<String> arrived =
        only(pending, node -> !listeners.contains(node) && running(node).isPresent());
    if (!arrived.isEmpty()) {
      return new GroupStep.Change(voters, both(listeners, arrived));
    }
    if (!pending.isEmpty()) {
      return new GroupStep.Wait(pending + " must receive the log and every block");
    }
    return lost.isEmpty() ? new GroupStep.Rest() : lacksMajority(rest);
  }

  /** Running voters leave once all their successors vote. */
  private GroupStep swap(List<String> ready) {
    if (!hasCompleteMajority(row.wanted())) {
      return lacksMajority(row.wanted());
    }
    if (!isWanted(leader)) {
      List<String> successors = only(voters, node -> isWanted(node) && isComplete(node));
      return successors.isEmpty() ? promote(ready) : new GroupStep.HandOver(successors);
    }
    if (!ready.isEmpty()) {
      // Until it has heard of its promotion, a listener counts but does not vote. With a dead voter
      // too, an election at that moment would find no majority, ever. That voter stays a holder.
      return only(voters, node -> !isWanted(node) && !reports.containsKey(node)).stream()
          .map(down -> without(voters, down))
          .filter(rest -> hasCompleteMajority(rest) && voters.size() >= row.wanted().size())
          .<GroupStep>map(rest -> new GroupStep.Change(rest, listeners))
          .findFirst()
          .orElseGet(() -> promote(ready));
    }
    // One that is down goes first, since the group may need the others for its majority.
    return only(voters, node -> !isWanted(node)).stream()
        .sorted(
            Comparator.<String, Boolean>comparing(reports::containsKey)
                .thenComparing(node -> running(node).isPresent())
                .thenComparing(this::isComplete))
        .map(leaving -> without(voters, leaving))
        .filter(rest -> only(rest, this::canVote).size() > rest.size() / 2)
        .<GroupStep>map(rest -> new GroupStep.Change(rest, listeners))
        .findFirst()
        .orElseGet(() ->
            new GroupStep.Wait(
                "a voter can leave only when a majority of the others is running, but "
                    + only(voters, node -> !canVote(node))
                    + " are down or do not answer"));
  }

  /** A report from before the row will do, since a voter does not delete its replica. */
  private boolean canVote(String voter) {
    return Optional.ofNullable(reports.get(voter))
        .flatMap(report -> report.replica(row.shard()))
        .filter(replica -> replica.state() == ReplicaReport.State.RUNNING)
        .isPresent();
  }

  private GroupStep promote(List<String> ready) {
    return new GroupStep.Change(
        both(voters, ready.subList(0, 1)), without(listeners, ready.getFirst()));
  }

  private static List<String> without(List<String> nodes, String one) {
    return only(nodes, node -> !node.equals(one));
  }

  private GroupStep lacksMajority(List<String> next) {
    return new GroupStep.Wait(
        "a voter can leave only when a majority of "
            + next
            + " has the log and every block, but "
            + only(next, node -> !isComplete(node))
            + " are down, behind or missing blocks");
  }

  /** A committed block must stay on a majority, just as a committed entry does. */
  private boolean hasCompleteMajority(List<String> next) {
    return only(next, this::isComplete).size() > next.size() / 2;
  }

  private boolean isComplete(String node) {
    return running(node)
        .filter(replica ->
            replica.group().appliedIndex() >= commitIndex && replica.size().missingBlocks() == 0)
        .isPresent();
  }

  private boolean isWanted(String node) {
    return row.wanted().contains(node);
  }

  private boolean isLost(String node) {
    return replica(node).filter(replica -> replica.state() == ReplicaReport.State.LOST).isPresent();
  }

  private Optional<ReplicaReport> running(String node) {
    return replica(node).filter(replica -> replica.state() == ReplicaReport.State.RUNNING);
  }

  private Optional<ReplicaReport> replica(String node) {
    return Optional.ofNullable(reports.get(node))
        .filter(report -> report.revision() >= rowRevision)
        .flatMap(report -> report.replica(row.shard()));
  }

  private static List<String> only(List<String> nodes, Predicate<String> test) {
    return nodes.stream().filter(test).toList();
  }

  private static List<String> both(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).sorted().toList();
  }
}
