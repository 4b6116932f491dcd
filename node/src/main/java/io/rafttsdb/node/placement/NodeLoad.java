package io.rafttsdb.node.placement;

import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardRow;
import org.jspecify.annotations.Nullable;

/** What one node has, and what the planner has given it so far. Not thread-safe. */
final class NodeLoad {
  /** Above this share of its limit a Head is cut early, and soon takes no new series. */
  private static final double HEAD_FRACTION = 0.7;

  private final String id;
  private final @Nullable NodeReport report;
  private int wanted;
  private int held;
  private long headBytes;
  private long spareDiskBytes;
  private boolean isReceiving;

  NodeLoad(String id, Survey survey) {
    this.id = id;
    this.report = survey.reports().get(id);
    if (report != null) {
      spareDiskBytes = report.spareDiskBytes();
      headBytes =
          report.replicas().stream()
              .filter(replica -> !replica.group().isSealed())
              .mapToLong(replica -> replica.size().headBytes())
              .sum();
    }
    for (ShardRow row : survey.table().rows()) {
      held += row.holders().contains(id) ? 1 : 0;
      if (row.wanted().contains(id)) {
        wanted++;
        isReceiving |= isArriving(row, survey);
      }
    }
  }

  /** A lost replica of a shard without a leader may never arrive, and must not hold up others. */
  private boolean isArriving(ShardRow row, Survey survey) {
    return survey
        .leader(row)
        .map(leader -> !leader.group().voters().contains(id))
        .orElseGet(() -> !survey.votes(id, row.shard()) && !row.holders().equals(row.wanted()));
  }

  String id() {
    return id;
  }

  /** How many shards the node will have when all moves are done. */
  int shards() {
    return wanted;
  }

  boolean isReceiving() {
    return isReceiving;
  }

  boolean hasRoomFor(ReplicaReport.Size size) {
    return report != null
        && held < Planner.SHARDS_PER_NODE_MAX
        && diskBytes(size) < spareDiskBytes
        && headBytes + size.headBytes() < report.headLimitBytes() * HEAD_FRACTION;
  }

  /** The Head counts twice: for its snapshot, and for the reserve that the next one needs. */
  private static long diskBytes(ReplicaReport.Size size) {
    return size.blockBytes() + 2 * size.headBytes();
  }

  void receive(ReplicaReport.Size size) {
    wanted++;
    held++;
    headBytes += size.headBytes();
    spareDiskBytes -= diskBytes(size);
    isReceiving = true;
  }

  /** Frees no room yet: the replica stays until its successor votes. */
  void giveUp() {
    wanted--;
  }
}
