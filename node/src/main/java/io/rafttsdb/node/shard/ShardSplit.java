package io.rafttsdb.node.shard;

import java.util.List;

/**
 * The split in progress. The parent's voters fork it, and are the first voters of its children.
 *
 * @param children their shard numbers, in the order of their pieces
 * @param isSwitched whether the children have taken the parent's place. Until then the split can be
 *     aborted, and no child runs
 */
public record ShardSplit(ShardRow parent, List<Integer> children, boolean isSwitched) {

  public ShardSplit {
    children = List.copyOf(children);
  }

  public boolean involves(int shard) {
    return parent.shard() == shard || children.contains(shard);
  }
}
