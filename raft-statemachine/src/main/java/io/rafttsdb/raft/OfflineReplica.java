package io.rafttsdb.raft;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.CommandCodec.UnknownFormat;
import io.rafttsdb.raft.CommandApplier.AppliedEntry;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.CommittedEntries;
import io.rafttsdb.raft.log.DirectoryRefused.DamagedLog;
import io.rafttsdb.raft.log.LogContents;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardRecovery;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * A read-only view of a stopped replica's state: the newest valid snapshot and the log after it.
 *
 * @param log how far the log is readable beyond the newest snapshot
 * @param mark null if it is missing or damaged
 */
record OfflineReplica(
    Path logDirectory, ShardRecovery.Source storage, LogContents log, @Nullable CommitMark mark) {

  /** Entries between flushes of full chunks, so that only open chunks stay in memory. */
  private static final int FLUSH_ENTRIES = 256;

  /** Entries between two progress reports. */
  private static final int PROGRESS_ENTRIES = 10_000;

  static OfflineReplica of(Path directory, UUID clusterId) throws IOException {
    ShardRecovery.Source storage = Shard.inspect(directory, clusterId);
    Path log = PreparedShard.logDirectory(directory, clusterId);
    TermIndex start = startOf(storage);
    LogContents contents =
        LogContents.read(log, start.getTerm(), start.getIndex(), RatisProperties.ENTRY_BYTES_MAX);
    return new OfflineReplica(log, storage, contents, mark(directory));
  }

  private static @Nullable CommitMark mark(Path directory) throws IOException {
    try {
      return CommitMark.read(directory).orElse(null);
    } catch (DamagedLog e) {
      return null;
    }
  }

  private static TermIndex startOf(ShardRecovery.Source storage) {
    return storage.newest().map(TsdbStateMachine::entryOf).orElse(TermIndex.INITIAL_VALUE);
  }

  /** Describes the unreadable entries that were or may have been committed, a line per loss. */
  List<String> losses() {
    List<String> losses = new ArrayList<>(log.losses(mark));
    if (storage.newest().isEmpty()) {
      losses.addAll(0, storage.damaged());
    }
    return losses;
  }

  /** Entries that can be read and are not known to be committed. */
  long uncertainEntries() {
    CommitMark known = mark;
    long committed = Math.max(known == null ? -1 : known.index(), startOf(storage).getIndex());
    return Math.max(0, log.lastIndex() - committed);
  }

  /** Applies the log to the shard loaded from the newest snapshot; returns the last entry. */
  TermIndex applyTo(Shard tsdb, Consumer<String> progress) throws IOException, UnknownFormat {
    CommandApplier applier = new CommandApplier();
    CommitMark end = new CommitMark(log.lastTerm(), log.lastIndex());
    try (CommittedEntries entries =
        CommittedEntries.open(
            logDirectory, startOf(storage).getIndex(), end, RatisProperties.ENTRY_BYTES_MAX)) {
      for (LogEntryProto entry = entries.next(); entry != null; entry = entries.next()) {
        long index = entry.getIndex();
        if (entry.hasStateMachineLogEntry()) {
          byte[] bytes = entry.getStateMachineLogEntry().getLogData().toByteArray();
          AppliedEntry _ = applier.apply(tsdb, index, CommandCodec.decode(bytes));
        } else {
          tsdb.publish(index);
        }
        if (index % FLUSH_ENTRIES == 0) {
          int _ = tsdb.flushChunks();
        }
        if (index % PROGRESS_ENTRIES == 0) {
          progress.accept("applied entry " + index + " of " + log.lastIndex());
        }
      }
    }
    if (applier.wrongLabels.sum() > 0) {
      progress.accept(
          "warning: "
              + applier.wrongLabels.sum()
              + " requests were skipped, because this node's state differs from that of the leader"
              + " that wrote them; use another node's directory if there is one");
    }
    if (tsdb.publishedIndex() != log.lastIndex()) {
      throw new IOException(
          "expected the log to end at entry "
              + log.lastIndex()
              + ", as when it was checked, but it ends at "
              + tsdb.publishedIndex());
    }
    return TermIndex.valueOf(log.lastTerm(), log.lastIndex());
  }
}
