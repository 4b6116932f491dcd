package io.rafttsdb.node.scale;

import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ReplicaReport.State;
import io.rafttsdb.node.shard.ShardRebuild;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.storage.api.Refusal;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Judges from the nodes' reports whether a shard may be recovered, and from which replica. */
record LostShard(ClusterView view, ShardRow row) {

  /** Why the shard must not be recovered, or not yet. */
  Optional<Refusal> refusal() {
    int shard = row.shard();
    ShardSplit split = view.placement().split();
    if (view.replicas(shard).anyMatch(replica -> replica.group().isLeader())) {
      return Refusal.because("shard " + shard + " has a leader, and needs no recovery");
    }
    if (split != null && split.parent().shard() == shard) {
      return Refusal.because(
          "shard " + shard + " is being split: run raft-tsdb scale-out --cancel first");
    }
    List<String> silent =
        holders().stream().filter(node -> !view.reports().containsKey(node)).toList();
    if (!silent.isEmpty()) {
      return Refusal.because(
          "no answer from "
              + names(silent)
              + ", which may still have shard "
              + shard
              + ". Start each node, or if it is lost for good, run raft-tsdb remove-node NAME --force");
    }
    List<String> voters = voters();
    List<String> left = voters.stream().filter(this::mayVote).toList();
    if (!row.awaitsSuccessor() && left.size() > voters.size() / 2) {
      return Refusal.because(
          "shard "
              + shard
              + " can still have a majority: of its "
              + voters.size()
              + " voters, it has "
              + names(left)
              + ". Wait for an election, and check their logs and the network between them");
    }
    if (survivors().isEmpty()
        && view.replicas(shard)
            .anyMatch(
                replica -> replica.state() == State.FORKING || replica.state() == State.FORKED)) {
      return Refusal.because(
          "a node has the series of shard "
              + shard
              + " from before a split, but has not started that shard."
              + " Wait for it, or use raft-tsdb recover, which can split the parent again");
    }
    return view.placement().nextShard() >= ReplicaConfig.SHARD_NUMBERS
        ? Refusal.because("no shard number is left: use raft-tsdb recover")
        : Optional.empty();
  }

  /** As the most advanced replica knows them. A move may have changed the row but not the group. */
  private List<String> voters() {
    return view.replicas(row.shard())
        .map(ReplicaReport::group)
        .filter(group -> !group.voters().isEmpty())
        .max(Comparator.comparingLong(ReplicaReport.Group::appliedIndex))
        .map(ReplicaReport.Group::voters)
        .orElse(row.wanted());
  }

  private boolean mayVote(String node) {
    return view.members().contains(node)
        && view.replica(node, row.shard())
            .filter(replica -> replica.state() == State.LOST || replica.state() == State.COPYING)
            .isEmpty();
  }

  private List<String> holders() {
    ShardRebuild earlier = row.rebuild();
    return Stream.concat(
            row.holders().stream(), earlier == null ? Stream.empty() : earlier.keepers().stream())
        .filter(view.members()::contains)
        .distinct()
        .sorted()
        .toList();
  }

  /** The shard whose files are used: the predecessor's if a successor has lost its only copy. */
  int source() {
    ShardRebuild earlier = row.rebuild();
    return earlier != null && withFilesOf(row.shard()).isEmpty() ? earlier.from() : row.shard();
  }

  /** The best first. Stopped replicas report no index, so an earlier choice stays the best. */
  List<String> survivors() {
    ShardRebuild earlier = row.rebuild();
    return withFilesOf(source()).stream()
        .sorted(
            Comparator.<String, Boolean>comparing(node ->
                    earlier == null || !row.awaitsSuccessor() || !earlier.survivor().equals(node))
                .thenComparingLong(node -> -replicaOn(node).group().appliedIndex())
                .thenComparingLong(node -> replicaOn(node).size().missingBlocks()))
        .toList();
  }

  ReplicaReport replicaOn(String survivor) {
    return view.replica(survivor, source()).orElseThrow();
  }

  private List<String> withFilesOf(int shard) {
    return holders().stream()
        .filter(node ->
            view.replica(node, shard)
                .filter(replica ->
                    replica.state() == State.RUNNING || replica.state() == State.STARTING)
                .isPresent())
        .toList();
  }

  /** The table that orders the recovery. A new attempt gets a new number, and so a clean start. */
  Placement ordered(String survivor, boolean acceptsLoss) {
    Placement table = view.placement();
    return table
        .withRow(
            row.withRebuild(
                new ShardRebuild(source(), table.nextShard(), survivor, holders(), acceptsLoss)))
        .withNextShardUsed();
  }

  private String names(List<String> nodes) {
    return nodes.stream().map(view::nameOf).collect(Collectors.joining(", "));
  }
}
