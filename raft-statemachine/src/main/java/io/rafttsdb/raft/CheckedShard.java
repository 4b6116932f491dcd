package io.rafttsdb.raft;

import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.DirectoryRefused.DamagedLog;
import io.rafttsdb.raft.log.FileAccess;
import io.rafttsdb.raft.log.LogCheck;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.StoppedShard;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * A shard whose directory a start accepts. Checking changes nothing, and a node checks all its
 * shards before it opens any, so that a refused start leaves the disk as it was.
 */
public final class CheckedShard {

  final ShardSetup setup;
  private final LogPosition snapshot;
  private final LogCheck log;

  private CheckedShard(ShardSetup setup, LogPosition snapshot, LogCheck log) {
    this.setup = setup;
    this.snapshot = snapshot;
    this.log = log;
  }

  /** Checks the shards of a node. The caller keeps others from changing them until they start. */
  public static List<CheckedShard> all(List<ShardSetup> setups)
      throws IOException, DirectoryRefused {
    List<CheckedShard> checked = new ArrayList<>();
    for (ShardSetup setup : setups) {
      checked.add(of(setup));
    }
    return checked;
  }

  /** Whether Raft may have run in a directory. */
  public static boolean hasRaftState(Path directory) {
    return !Files.notExists(PreparedShard.raftDirectory(directory));
  }

  /** Whether a start would take a directory, which need not exist, for that of a new replica. */
  public static boolean isBlank(Path directory) {
    return !hasRaftState(directory) && Files.notExists(directory.resolve(CommitMark.FILE_NAME));
  }

  static CheckedShard of(ShardSetup setup) throws IOException, DirectoryRefused {
    Path directory = setup.config().directory();
    UUID group = setup.config().groupId();
    try (DirectoryLock _ = DirectoryLock.take(directory)) {
      FileAccess.check(directory, group);
      StoppedShard storage = Shard.inspect(directory, group, OpenFiles::isLimitExceeded);
      LogPosition snapshot = storage.start().position();
      try {
        return new CheckedShard(setup, snapshot, judge(directory, group, snapshot));
      } catch (DamagedLog e) {
        throw e.with(storage.damage());
      }
    }
  }

  /** The one judgement of a log, for a start as for {@code repair} and {@code recover}. */
  public static LogCheck judge(Path directory, UUID group, LogPosition snapshot)
      throws IOException, DamagedLog {
    return LogCheck.judge(
        PreparedShard.logDirectory(directory, group),
        CommitMark.read(directory).orElse(null),
        TsdbStateMachine.entryOf(snapshot),
        RatisProperties.ENTRY_BYTES_MAX);
  }

  /** The log's check; made again if the checked snapshot, though intact, could not be loaded. */
  LogCheck logAfter(LogPosition loaded) throws IOException, DamagedLog {
    return loaded.equals(snapshot)
        ? log
        : judge(setup.config().directory(), setup.config().groupId(), loaded);
  }
}
