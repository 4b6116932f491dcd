package io.rafttsdb.node.backup;

import java.util.OptionalLong;

/** What the blocks of all shards leave of the retention size. */
@FunctionalInterface
public interface ClusterRoom {

  /** Empty if a shard does not answer, or is still rewriting blocks after a split. */
  OptionalLong freeBytes() throws InterruptedException;
}
