package io.rafttsdb.raft.log;

import java.nio.file.Path;
import java.util.UUID;

/** Where Ratis keeps its files inside the directory of a shard. */
public final class RaftPaths {

  private RaftPaths() {}

  /** The directory that Ratis keeps a shard's group in. */
  public static Path raftDirectory(Path shard) {
    return shard.resolve("raft");
  }

  /** The directory of a group's log, term and vote. */
  public static Path logDirectory(Path shard, UUID group) {
    return raftDirectory(shard).resolve(group.toString()).resolve("current");
  }
}
