package io.rafttsdb.raft;

import io.rafttsdb.raft.fault.OpenFiles;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.DirectoryRefused.DamagedLog;
import io.rafttsdb.raft.log.FileAccess;
import io.rafttsdb.raft.log.HardState;
import io.rafttsdb.raft.log.LogCheck;
import io.rafttsdb.raft.log.RaftPaths;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardInspection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The result of checking a replica's directory before it starts. An instance exists only for a
 * directory that has passed. Checking changes nothing, and a node checks all its shards before it
 * opens any, so that a refused start leaves the disk as it was.
 */
public final class StartupCheck {

  final ReplicaSetup setup;
  private final ShardInspection storage;
  private final LogCheck log;

  private StartupCheck(ReplicaSetup setup, ShardInspection storage, LogCheck log) {
    this.setup = setup;
    this.storage = storage;
    this.log = log;
  }

  /** Checks the shards of a node. The caller keeps others from changing them until they start. */
  public static List<StartupCheck> all(List<ReplicaSetup> setups)
      throws IOException, DirectoryRefused {
    List<StartupCheck> checked = new ArrayList<>();
    for (ReplicaSetup setup : setups) {
      checked.add(of(setup));
    }
    return checked;
  }

  /** Whether Raft may have run in a directory. */
  public static boolean hasRaftState(Path directory) {
    return !Files.notExists(RaftPaths.raftDirectory(directory));
  }

  /** Whether a start would take a directory, which need not exist, for that of a new replica. */
  public static boolean isBlank(Path directory) {
    return !hasRaftState(directory) && Files.notExists(directory.resolve(CommitMark.FILE_NAME));
  }

  /** The ids of the voters in a directory's file of members; none if that can't be read. */
  public static List<String> filedVoters(Path directory, UUID group) throws IOException {
    return HardState.members(RaftPaths.logDirectory(directory, group)).stream()
        .flatMap(entry -> entry.getConfigurationEntry().getPeersList().stream())
        .map(peer -> peer.getId().toStringUtf8())
        .toList();
  }

  public static StartupCheck of(ReplicaSetup setup) throws IOException, DirectoryRefused {
    Path directory = setup.config().directory();
    UUID group = setup.config().groupId();
    try (DirectoryLock _ = DirectoryLock.take(directory)) {
      FileAccess.check(directory, group);
      ShardInspection storage = Shard.inspect(directory, group, OpenFiles::isLimitExceeded);
      try {
        return new StartupCheck(
            setup, storage, judge(setup.config(), storage, storage.start().position()));
      } catch (DamagedLog e) {
        throw e.with(storage.damage());
      }
    }
  }

  private static LogCheck judge(ReplicaConfig config, ShardInspection storage, LogPosition snapshot)
      throws IOException, DamagedLog {
    return judge(
        config.directory(),
        config.groupId(),
        snapshot,
        storage.membersAt(snapshot),
        config.firstMembers());
  }

  /**
   * Checks a log. A start, {@code repair} and {@code recover} all use this method, so they agree on
   * what is damaged.
   *
   * @param members in the snapshot's manifest
   * @param first null if the replica will not run in its group again
   */
  public static LogCheck judge(
      Path directory,
      UUID group,
      LogPosition snapshot,
      List<String> members,
      @Nullable FirstMembers first)
      throws IOException, DamagedLog {
    LogCheck log =
        LogCheck.judge(
            RaftPaths.logDirectory(directory, group),
            CommitMark.read(directory).orElse(null),
            TsdbStateMachine.entryOf(snapshot),
            RatisProperties.ENTRY_BYTES_MAX);
    if (first != null) {
      List<String> ids = members.stream().map(Member::idIn).toList();
      if (!first.holdAt(Set.copyOf(ids), log.isUnused())) {
        log.requireMembers(); // or Ratis would count majorities among the first ones
      }
      if (!ids.stream().allMatch(first.self().id()::equals)) {
        log.requireOthersThan(first.self().id());
      }
    }
    return log;
  }

  /**
   * The check of the log that follows the loaded snapshot. It is repeated if that is not the
   * snapshot that was checked, which was intact but could not be loaded.
   */
  LogCheck logAfter(LogPosition loaded) throws IOException, DamagedLog {
    return loaded.equals(storage.start().position()) ? log : judge(setup.config(), storage, loaded);
  }
}
