package io.rafttsdb.node.cluster.split;

import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ReplicaReport.State;
import io.rafttsdb.node.shard.ScaleGoal;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Refusal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Decides the next change of the placement table during a scale-out. A pure function. */
public final class SplitPlanner {

  /** How long the parent is kept after the switch, for voters that have yet to fork it. */
  static final Duration LATE_FORKS_WAIT = Duration.ofMinutes(10);

  private SplitPlanner() {}

  /**
   * What to do next.
   *
   * @param changed the table to store; null to wait
   * @param text for the operator: what the change does, or what is waited for
   */
  public record Step(@Nullable Placement changed, String text) {

    static Step waiting(String reason) {
      return new Step(null, reason);
    }
  }

  public static boolean isActive(Placement placement) {
    return placement.split() != null || placement.goal().isPending();
  }

  /** {@code inStep} is how long the table has had its present {@link Placement#split}. */
  public static Step next(Survey survey, Duration inStep) {
    ShardSplit split = survey.table().split();
    if (split == null) {
      return survey.table().goal().isPending() ? plan(survey) : Step.waiting("");
    }
    return split.isSwitched() ? end(survey, split, inStep) : switchOrAbort(survey, split, inStep);
  }

  /** Gives up the goal. A split that has switched can only go on to its end. */
  static Placement aborted(Placement placement, String reason) {
    ShardSplit split = placement.split();
    return placement
        .withGoal(placement.goal().failed(reason))
        .withSplit(split != null && split.isSwitched() ? split : null);
  }

  private static Step plan(Survey survey) {
    Placement placement = survey.table();
    ScaleGoal goal = placement.goal().round();
    ShardRow parent = placement.rows().stream().filter(goal::splits).findFirst().orElse(null);
    if (parent == null && !placement.goal().isInLastRound()) {
      return spread(survey);
    }
    if (parent == null) {
      return new Step(
          placement.withReplicas(goal.replicas()).withGoal(ScaleGoal.NONE), "all shards are split");
    }
    // Nodes may have left, and shards moved, since the goal was accepted.
    Optional<Refusal> impossible = SplitChecks.ofGoal(goal, survey);
    if (impossible.isPresent()) {
      return new Step(aborted(placement, impossible.get().reason()), impossible.get().reason());
    }
    Optional<Refusal> obstacle = SplitChecks.ofShard(parent, survey);
    if (obstacle.isPresent()) {
      return Step.waiting(obstacle.get().reason());
    }
    int first = placement.nextShard();
    List<Integer> children =
        IntStream.range(first, first + goal.childrenOf(parent)).boxed().toList();
    ShardSplit split = new ShardSplit(parent, children, false);
    return new Step(
        placement.withSplit(split),
        "splitting shard " + parent.shard() + " into " + childrenText(split));
  }

  /** Between two rounds, lets the planner drop copies until the nodes have room for the next. */
  private static Step spread(Survey survey) {
    Placement placement = survey.table();
    ScaleGoal goal = placement.goal();
    String text = "spreading " + goal.firstRound() + " shards before they are split again";
    if (placement.replicas() != goal.replicas()) {
      return new Step(placement.withReplicas(goal.replicas()), text);
    }
    if (placement.rows().stream().anyMatch(row -> row.holders().size() > goal.replicas())) {
      return Step.waiting(text);
    }
    return SplitChecks.ofGoal(goal, survey)
        .map(full -> Step.waiting(text + "; for now " + full.reason() + zonesHint(placement)))
        .orElseGet(() ->
            new Step(
                placement.withGoal(goal.withFirstRound(goal.shards())), "the shards are spread"));
  }

  /** The founders' check of the goal can't know each other's zones, and assumes an even spread. */
  private static String zonesHint(Placement placement) {
    return placement.zones().isEmpty()
        ? ""
        : ". Each shard is spread over the zones: if this lasts, add nodes to the smallest zone,"
            + " or keep the present shards with raft-tsdb scale-out --cancel";
  }

  private static Step switchOrAbort(Survey survey, ShardSplit split, Duration inStep) {
    List<String> voters = split.parent().wanted();
    List<List<String>> forks =
        voters.stream().flatMap(voter -> hashes(survey, split, voter).stream()).toList();
    for (List<String> hashes : forks) {
      if (Collections.frequency(forks, hashes) > voters.size() / 2) {
        return new Step(
            switched(survey.table(), split, hashes),
            "switching from shard " + split.parent().shard() + " to " + childrenText(split));
      }
    }
    boolean allDisagree = forks.size() == voters.size();
    String state =
        allDisagree
            ? "the nodes' copies of the shard differ; run raft-tsdb verify"
            : forkProgress(survey, split, forks.size());
    Duration pauseMax = survey.table().goal().pauseMax();
    if (!allDisagree && inStep.compareTo(pauseMax) < 0) {
      return Step.waiting(state);
    }
    String reason =
        "the split of shard "
            + split.parent().shard()
            + (allDisagree ? " failed" : " timed out after " + PrometheusDuration.format(pauseMax))
            + " and was undone ("
            + state
            + ")";
    return new Step(aborted(survey.table(), reason), reason);
  }

  /** Of the children in order; empty unless the voter has all of them on disk. */
  private static Optional<List<String>> hashes(Survey survey, ShardSplit split, String voter) {
    List<String> hashes =
        childrenOn(survey, split, voter).stream()
            .filter(child -> child.state() == State.FORKED && !child.forkHash().isEmpty())
            .map(ReplicaReport::forkHash)
            .toList();
    return hashes.size() == split.children().size() ? Optional.of(hashes) : Optional.empty();
  }

  private static List<ReplicaReport> childrenOn(Survey survey, ShardSplit split, String voter) {
    return split.children().stream()
        .flatMap(child -> survey.replica(voter, child).stream())
        .toList();
  }

  private static String forkProgress(Survey survey, ShardSplit split, int forked) {
    int parent = split.parent().shard();
    if (survey.replicas(parent).noneMatch(replica -> replica.group().isSealed())) {
      return "waiting for the leader of shard "
          + parent
          + " to finish its new blocks and pause writes";
    }
    List<String> voters = split.parent().wanted();
    StringBuilder text =
        new StringBuilder(
            "writes paused; "
                + forked
                + " of "
                + voters.size()
                + " nodes have split shard "
                + parent);
    for (String voter : voters) {
      Optional<String> problem =
          survey.reports().containsKey(voter)
              ? childrenOn(survey, split, voter).stream()
                  .map(ReplicaReport::problem)
                  .filter(each -> !each.isEmpty())
                  .findFirst()
              : Optional.of("no answer");
      problem.ifPresent(each -> text.append("; " + survey.nameOf(voter) + ": " + each));
    }
    return text.toString();
  }

  private static Placement switched(Placement placement, ShardSplit split, List<String> hashes) {
    ShardRow parent = split.parent();
    List<Piece> pieces = parent.piece().split(hashes.size());
    List<ShardRow> rows = new ArrayList<>(placement.rows());
    rows.removeIf(row -> row.shard() == parent.shard());
    for (int i = 0; i < hashes.size(); i++) {
      rows.add(
          new ShardRow(
              split.children().get(i),
              pieces.get(i),
              parent.wanted(),
              parent.wanted(),
              hashes.get(i)));
    }
    return placement.withRows(rows).withSplit(new ShardSplit(parent, split.children(), true));
  }

  private static Step end(Survey survey, ShardSplit split, Duration inStep) {
    // A child without a leader may need the vote of a node that has yet to fork it.
    for (int child : split.children()) {
      boolean isRecovered = survey.table().row(child).isEmpty();
      if (!isRecovered
          && survey
              .replicas(child)
              .noneMatch(each -> each.group().isLeader() && each.group().isReady())) {
        return Step.waiting("waiting for shard " + child + " to elect a leader");
      }
    }
    List<String> late =
        split.parent().wanted().stream()
            .filter(voter -> survey.members().contains(voter) && !isFinished(survey, split, voter))
            .map(survey::nameOf)
            .toList();
    if (!late.isEmpty() && inStep.compareTo(LATE_FORKS_WAIT) < 0) {
      return Step.waiting(
          "writes resumed; waiting for "
              + String.join(", ", late)
              + " to start "
              + childrenText(split));
    }
    return new Step(
        survey.table().withSplit(null),
        "shard " + split.parent().shard() + " is split into " + childrenText(split));
  }

  private static boolean isFinished(Survey survey, ShardSplit split, String voter) {
    return split.children().stream()
        .filter(child -> survey.table().row(child).isPresent())
        .allMatch(child ->
            survey
                .replica(voter, child)
                .filter(replica -> replica.group().isReady() || replica.state() == State.LOST)
                .isPresent());
  }

  private static String childrenText(ShardSplit split) {
    List<Integer> children = split.children();
    return children.size() == 1
        ? "shard " + children.getFirst()
        : "shards " + children.getFirst() + " to " + children.getLast();
  }
}
