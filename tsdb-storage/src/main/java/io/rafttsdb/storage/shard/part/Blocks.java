package io.rafttsdb.storage.shard.part;

import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.Optional;

/** The blocks that can be read here: a {@link PartStore}, or none where there is no directory. */
@FunctionalInterface
public interface Blocks {

  Blocks NONE = ulid -> Optional.empty();

  /** Acquires a lease on a block; empty if this node does not have it. */
  Optional<Lease> acquire(Ulid ulid);

  /** Reports that a query could not read a block, so that it can be replaced. */
  default void unreadable(Block block, IOException problem) {}
}
