package io.rafttsdb.node.placement;

import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.raft.Member;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A shard's Raft group as its leader sees it before a change. Nodes are named by their member ids.
 *
 * @param blocks the ULIDs of the manifest's built blocks
 * @param copies of the members and newcomers that answered
 */
public record GroupView(
    int shard,
    String leader,
    List<String> voters,
    List<String> listeners,
    List<String> blocks,
    Map<String, Copy> copies) {

  /** From the worst to the best. */
  public enum State {
    /** The node has no usable files of the shard. */
    LOST,
    SILENT,
    /** The replica takes entries from a leader, but has no role yet. */
    STARTED,
    BEHIND,
    /** It has applied what was committed when the leader began to look. */
    CAUGHT_UP
  }

  /** One node's replica, with the blocks that it can read or rebuild. */
  public record Copy(State state, Set<String> blocks) {
    public static Copy of(State state) {
      return new Copy(state, Set.of());
    }
  }

  public State state(String node) {
    return copy(node).state;
  }

  private Copy copy(String node) {
    return copies.getOrDefault(node, Copy.of(State.SILENT));
  }

  boolean contains(String node) {
    return voters.contains(node) || listeners.contains(node);
  }

  public boolean runs(String node) {
    return state(node) == State.BEHIND || isCaughtUp(node);
  }

  boolean isCaughtUp(String node) {
    return state(node) == State.CAUGHT_UP;
  }

  boolean has(String node, String block) {
    return copy(node).blocks.contains(block);
  }

  /** A replica that is behind may have a block that its manifest does not list yet. */
  boolean mayHave(String node, String block) {
    return has(node, block) || (!isCaughtUp(node) && state(node) != State.LOST);
  }

  private boolean isElsewhere(String node, String block, Collection<String> others) {
    return others.stream().anyMatch(other -> !other.equals(node) && has(other, block));
  }

  /** The blocks that this node may have, and that no other is known to have. */
  public List<String> blocksOnlyOn(String node) {
    return blocksOnlyOn(node, copies.keySet());
  }

  /** The blocks that this node may have, and that none of these other nodes is known to have. */
  List<String> blocksOnlyOn(String node, Collection<String> among) {
    return blocks.stream()
        .filter(block -> mayHave(node, block) && !isElsewhere(node, block, among))
        .toList();
  }

  /** What keeps a node from having the log, and all blocks that can be had. */
  public Optional<String> whyIncomplete(String node) {
    String name = Member.nameOf(node);
    if (state(node) == State.SILENT) {
      return Optional.of(name + " does not answer in shard " + shard);
    }
    if (!contains(node) || !isCaughtUp(node)) {
      return Optional.of(name + " is catching up in shard " + shard);
    }
    long left =
        blocks.stream()
            .filter(block -> !has(node, block) && isElsewhere(node, block, copies.keySet()))
            .count();
    return left > 0
        ? Optional.of(
            name
                + " has yet to fetch "
                + left
                + " of the "
                + blocks.size()
                + " blocks of shard "
                + shard)
        : Optional.empty();
  }

  /**
   * Adds which holders have lost their replicas, and which have one with which they can join.
   *
   * @param rowRevision of a table since which the shard's row is unchanged. Older reports are
   *     ignored, as their nodes may be about to delete what they report
   */
  public GroupView with(Map<String, NodeReport> reports, long rowRevision) {
    Map<String, Copy> all = new HashMap<>(copies);
    reports.forEach((node, report) -> {
      ReplicaReport replica = report.replica(shard).orElse(null);
      if (replica == null || report.revision() < rowRevision) {
        return;
      }
      if (replica.state() == ReplicaReport.State.LOST) {
        all.putIfAbsent(node, Copy.of(State.LOST));
      } else if (replica.state() == ReplicaReport.State.RUNNING && !contains(node)) {
        all.put(node, Copy.of(State.STARTED));
      }
    });
    return new GroupView(shard, leader, voters, listeners, blocks, all);
  }
}
