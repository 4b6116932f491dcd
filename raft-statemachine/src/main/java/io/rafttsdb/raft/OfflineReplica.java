package io.rafttsdb.raft;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.CommandCodec.UnknownFormat;
import io.rafttsdb.raft.CommandApplier.AppliedEntry;
import io.rafttsdb.raft.PreparedShard.ReplicaDirectory;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.DirectoryRefused.DamagedLog;
import io.rafttsdb.raft.log.LogContents;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.snapshot.SnapshotDirectory.SoundSnapshots;
import java.io.IOException;
import java.io.UncheckedIOException;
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
 * @param snapshots the valid ones, newest first
 * @param log how far the log is readable beyond the newest snapshot
 * @param mark null if it is missing or damaged
 */
record OfflineReplica(
    Path logDirectory, SoundSnapshots snapshots, LogContents log, @Nullable CommitMark mark) {

  /** Entries between flushes of full chunks, so that only open chunks stay in memory. */
  private static final int FLUSH_ENTRIES = 256;

  /** Entries between two progress reports. */
  private static final int PROGRESS_ENTRIES = 10_000;

  static OfflineReplica of(Path directory, UUID clusterId) throws IOException {
    SoundSnapshots snapshots = SoundSnapshots.of(directory.resolve("snapshots"), clusterId);
    Path log = ReplicaDirectory.raft(directory).resolve(clusterId.toString()).resolve("current");
    TermIndex start = startOf(snapshots);
    LogContents contents =
        LogContents.read(
            log, start.getTerm(), start.getIndex(), RatisProperties.ENTRY_BYTES_MAX, entry -> {});
    return new OfflineReplica(log, snapshots, contents, mark(directory));
  }

  private static @Nullable CommitMark mark(Path directory) throws IOException {
    try {
      return CommitMark.read(directory).orElse(null);
    } catch (DamagedLog e) {
      return null;
    }
  }

  private static TermIndex startOf(SoundSnapshots snapshots) {
    return snapshots.list().stream()
        .findFirst()
        .map(found -> TermIndex.valueOf(found.manifest().term(), found.manifest().index()))
        .orElse(TermIndex.INITIAL_VALUE);
  }

  /** Describes the unreadable entries that were or may have been committed, a line per loss. */
  List<String> losses() {
    List<String> losses = new ArrayList<>(log.losses(mark));
    if (snapshots.list().isEmpty()) {
      losses.addAll(0, snapshots.damaged());
    }
    return losses;
  }

  /** Entries that can be read and are not known to be committed. */
  long uncertainEntries() {
    CommitMark known = mark;
    long committed = Math.max(known == null ? -1 : known.index(), startOf(snapshots).getIndex());
    return Math.max(0, log.lastIndex() - committed);
  }

  /** Applies the log to the shard loaded from the newest snapshot; returns the last entry. */
  TermIndex applyTo(Shard tsdb, Consumer<String> progress) throws IOException, UnknownFormat {
    TermIndex start = startOf(snapshots);
    CommandApplier applier = new CommandApplier();
    List<UnknownFormat> unknown = new ArrayList<>(0);
    LogContents applied =
        LogContents.read(
            logDirectory,
            start.getTerm(),
            start.getIndex(),
            RatisProperties.ENTRY_BYTES_MAX,
            entry -> {
              if (unknown.isEmpty()) {
                apply(tsdb, applier, entry, unknown);
                flushAndReport(tsdb, entry.getIndex(), progress);
              }
            });
    if (!unknown.isEmpty()) {
      throw unknown.getFirst();
    }
    return TermIndex.valueOf(applied.lastTerm(), applied.lastIndex());
  }

  private static void apply(
      Shard tsdb, CommandApplier applier, LogEntryProto entry, List<UnknownFormat> unknown) {
    if (!entry.hasStateMachineLogEntry()) {
      tsdb.publish(entry.getIndex());
      return;
    }
    try {
      byte[] bytes = entry.getStateMachineLogEntry().getLogData().toByteArray();
      AppliedEntry _ = applier.apply(tsdb, entry.getIndex(), CommandCodec.decode(bytes));
    } catch (UnknownFormat e) {
      unknown.add(e);
    }
  }

  private void flushAndReport(Shard tsdb, long index, Consumer<String> progress) {
    try {
      if (index % FLUSH_ENTRIES == 0) {
        int _ = tsdb.flushChunks();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (index % PROGRESS_ENTRIES == 0) {
      progress.accept("applied entry " + index + " of " + log.lastIndex());
    }
  }
}
