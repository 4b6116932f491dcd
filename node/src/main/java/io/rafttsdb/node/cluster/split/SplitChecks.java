package io.rafttsdb.node.cluster.split;

import static io.rafttsdb.node.placement.Planner.SHARDS_PER_NODE_MAX;

import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ScaleGoal;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Refusal;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** What must hold before shards are split. */
final class SplitChecks {

  /** A Raft group's id has eight bits for the shard. */
  private static final int SHARD_NUMBERS = 256;

  private SplitChecks() {}

  /** Why a goal can't be reached from a table, however long one waits. */
  static Optional<Refusal> ofGoal(ScaleGoal goal, Survey survey) {
    Placement placement = survey.table();
    if (goal.shards() > Piece.COUNT_MAX) {
      return Refusal.because("a cluster can have at most " + Piece.COUNT_MAX + " shards");
    }
    int finest = placement.rows().stream().mapToInt(row -> row.piece().count()).max().orElseThrow();
    if (goal.shards() < finest || goal.shards() % finest != 0) {
      return Refusal.because(
          "shards are split evenly and never merged: choose a multiple of " + finest);
    }
    if (goal.replicas() > survey.members().all().size()) {
      return Refusal.because(goal.replicas() + " replicas need as many nodes: add nodes first");
    }
    if (goal.replicas() == Placement.ALL_NODES
        && !placement.isOnAllNodes()
        && !survey.members().listeners().isEmpty()) {
      return Refusal.because(
          "a copy on every node needs all members to vote: remove the listeners first");
    }
    Map<String, Integer> perNode = new HashMap<>();
    int nextShard = placement.nextShard();
    for (ShardRow row : placement.rows()) {
      row.wanted().forEach(id -> perNode.merge(id, goal.childrenOf(row), Integer::sum));
      nextShard += goal.splits(row) ? goal.childrenOf(row) : 0;
    }
    int most = perNode.values().stream().max(Integer::compare).orElse(0);
    if (most > SHARDS_PER_NODE_MAX) {
      return Refusal.because(
          "a node would have "
              + most
              + " shards, and the limit is "
              + SHARDS_PER_NODE_MAX
              + ": split into fewer, spread them over more nodes, and then split again");
    }
    return nextShard > SHARD_NUMBERS
        ? Refusal.because(
            "only "
                + (SHARD_NUMBERS - placement.nextShard())
                + " shard numbers are left, since they are never reused:"
                + " choose fewer shards, or restore a backup into a new cluster")
        : Optional.empty();
  }

  /** Why the split of a shard can't begin now. */
  static Optional<Refusal> ofShard(ShardRow row, Survey survey) {
    boolean isJoining =
        survey.table().replicas() == Placement.ALL_NODES
            && survey.members().all().size() != row.wanted().size();
    boolean isLeaving = survey.table().draining().stream().anyMatch(row.holders()::contains);
    if (!survey.members().settled() || isJoining || isLeaving) {
      return Refusal.because("a node is joining or leaving the cluster");
    }
    if (row.rebuild() != null) {
      return Refusal.because("shard " + row.shard() + " is being recovered");
    }
    if (!row.wanted().equals(row.holders())) {
      return Refusal.because("shard " + row.shard() + " is moving");
    }
    return row.wanted().stream().flatMap(id -> ofVoter(id, row, survey).stream()).findFirst();
  }

  private static Optional<Refusal> ofVoter(String memberId, ShardRow row, Survey survey) {
    String node = survey.nameOf(memberId);
    String shard = "shard " + row.shard();
    NodeReport report = survey.reports().get(memberId);
    if (report == null) {
      return Refusal.because(node + " does not answer: start it, or replace or remove it");
    }
    ReplicaReport replica = report.replica(row.shard()).orElse(null);
    if (replica == null || !replica.group().isReady()) {
      return Refusal.because(shard + " is not ready on " + node);
    }
    if (!replica.group().isSettled() || !replica.group().voters().equals(row.wanted())) {
      return Refusal.because("the members of " + shard + " are changing");
    }
    ReplicaReport.Size size = replica.size();
    if (size.missingBlocks() > 0) {
      return Refusal.because(node + " has yet to fetch some blocks of " + shard);
    }
    if (size.inheritedBlocks() > 0) {
      return Refusal.because(
          shard
              + " is still rewriting the blocks of its last split, "
              + size.inheritedBlocks()
              + " to go");
    }
    long lackingBytes = diskBytes(size) - report.spareDiskBytes();
    return lackingBytes > 0
        ? Refusal.because(
            node
                + " needs "
                + Math.ceilDiv(lackingBytes, 1 << 20)
                + " MiB more of free disk space to split "
                + shard)
        : Optional.empty();
  }

  /** The extra space of a split: the children's snapshots, and the rewriting of one block. */
  static long diskBytes(ReplicaReport.Size size) {
    return size.headBytes() + 2 * size.largestBlockBytes();
  }
}
