package io.rafttsdb.raft;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.raft.admission.DeleteAdmission;
import io.rafttsdb.raft.duty.LeaderDuties;
import io.rafttsdb.raft.schedule.Pace;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SeriesExemplar;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The commands, other than samples, that a leader appends to its log. Each future fails with a
 * {@link ReplicaFailure} on another replica, and repeating a call is harmless. Thread-safe.
 */
public final class Proposals {

  private final ShardReplica replica;
  private final ShardSettings settings;
  private final DeleteAdmission deletes;
  private final LeaderDuties leaderDuties;
  private final Pace leaderPace;

  Proposals(
      ShardReplica replica,
      ShardSettings settings,
      DeleteAdmission deletes,
      LeaderDuties leaderDuties,
      Pace leaderPace) {
    this.replica = replica;
    this.settings = settings;
    this.deletes = deletes;
    this.leaderDuties = leaderDuties;
    this.leaderPace = leaderPace;
  }

  /** Deletes the samples in [minMs, maxMs] of the series that match all matchers (at least one). */
  public CompletableFuture<CommandResult> delete(List<Matcher> matchers, long minMs, long maxMs) {
    LogCommand.Delete delete = new LogCommand.Delete(matchers, minMs, maxMs);
    return ifLeading(() -> deletes.propose(delete, replica.raft()::propose));
  }

  public CompletableFuture<CommandResult> dropExemplarsOf(String tenant) {
    return propose(new LogCommand.DropExemplars(tenant));
  }

  public CompletableFuture<CommandResult> dropMetadataOf(String tenant) {
    return propose(new LogCommand.DropMetadata(tenant));
  }

  /** Completes when samples deleted before the call are gone from all blocks of this shard. */
  public CompletableFuture<CommandResult> cleanTombstones() {
    leaderPace.endRest();
    return ifLeading(leaderDuties::cleanTombstones);
  }

  /**
   * Changes settings, one change at a time; throws IllegalArgumentException for an invalid value.
   */
  public CompletableFuture<CommandResult> configure(SettingsChange change) {
    return configure(change, _ -> true);
  }

  /**
   * The same if the settings are as expected, which no other change can alter before this one is
   * applied. Otherwise it fails with {@link ReplicaFailure.Overloaded}.
   */
  public CompletableFuture<CommandResult> configure(
      SettingsChange change, Predicate<Settings> isExpected) {
    return ifLeading(() -> settings.change(change, isExpected));
  }

  /** Changes nothing, so it also works while replicas differ, when backups are needed most. */
  public CompletableFuture<CommandResult> freeze(Ulid name) {
    LogCommand freeze = new LogCommand.Freeze(name);
    return replica.isReadyLeader() && !replica.isStalled()
        ? replica.raft().propose(freeze)
        : propose(freeze);
  }

  /**
   * Adds an external block that a majority has on disk. If samples in order could still hide its
   * values, this blocks at the {@link ImportGate}.
   */
  public CompletableFuture<CommandResult> importBlock(BackupBlock block) {
    LogCommand entry =
        new LogCommand.ImportBlock(
            block.ulid(), block.minMs(), block.endMs(), block.facts(), block.encoding());
    return block.endMs() > replica.storage().stats().minValidMs()
        ? replica.importGate().alone(() -> propose(entry))
        : propose(entry);
  }

  /** See {@link Shard#confirmImport}. */
  public CompletableFuture<CommandResult> confirmImport(Ulid lastPiece) {
    return propose(new LogCommand.ConfirmImport(lastPiece));
  }

  /** Removes a block from the manifest, and with it its samples. */
  public CompletableFuture<CommandResult> dropBlock(Ulid ulid) {
    return propose(new LogCommand.DropBlocks(List.of(ulid)));
  }

  /** Makes the shard ready for the blocks of a backup, as {@link Shard#restore} says. */
  public CompletableFuture<CommandResult> restore(long upToMs, long newestMs, String turns) {
    // A member of an earlier release would skip an entry that has turns.
    boolean isKnown = replica.storage().clusterVersion() >= ClusterVersions.LATE_SAMPLES;
    return propose(new LogCommand.Restore(upToMs, newestMs, isKnown ? turns : ""));
  }

  /** See {@link Shard#restoreExemplars}. */
  public CompletableFuture<CommandResult> restoreExemplars(List<SeriesExemplar> exemplars) {
    // A member of an earlier release would stop at this entry.
    return replica.storage().clusterVersion() >= ClusterVersions.LATE_SAMPLES
        ? propose(new LogCommand.RestoreExemplars(exemplars))
        : CompletableFuture.failedFuture(
            new ReplicaFailure.Unavailable(
                "not all members can restore exemplars yet", ReplicaFailure.Outcome.NOT_STORED));
  }

  /** Stops all changes to the series for a split, as {@link Shard#applySeal} says. */
  public CompletableFuture<CommandResult> seal(Seal seal) {
    return propose(new LogCommand.SealShard(seal));
  }

  /** Takes a seal back. The caller must know that its children will never run. */
  public CompletableFuture<CommandResult> unseal(Seal seal) {
    return proposeSplitStep(new LogCommand.UnsealShard(seal));
  }

  /** Drops a sealed shard's series and blocks. The caller must know that its children have them. */
  public CompletableFuture<CommandResult> release() {
    return proposeSplitStep(new LogCommand.ReleaseShard());
  }

  /** These end a split, which a sealed shard may have to do below the floor. */
  private CompletableFuture<CommandResult> proposeSplitStep(LogCommand command) {
    ReplicaFailure failure = replica.whyNoSplitStep();
    return failure != null
        ? CompletableFuture.failedFuture(failure)
        : replica.raft().propose(command);
  }

  /** Commits a transaction on the leader. It is safe to retry if the outcome is unknown. */
  public CompletableFuture<Transaction.Outcome> commit(Transaction transaction) {
    LogCommand commit = new LogCommand.Commit(transaction);
    boolean changesPlacement =
        transaction.changes().stream().anyMatch(each -> each.key().equals(KeyValue.PLACEMENT_KEY));
    return (changesPlacement ? proposeSplitStep(commit) : propose(commit))
        .thenApply(result ->
            switch (result) {
              case CommandResult.Committed(Transaction.Outcome outcome) -> outcome;
              case CommandResult.Refused(String reason) -> new Transaction.Outcome.Refused(reason);
              case CommandResult.Sealed _ -> new Transaction.Outcome.Sealed();
              case CommandResult.Done done ->
                  throw new IllegalStateException("expected the result of a transaction");
            });
  }

  CompletableFuture<CommandResult> propose(LogCommand command) {
    return ifLeading(() -> replica.raft().propose(command));
  }

  private CompletableFuture<CommandResult> ifLeading(
      Supplier<CompletableFuture<CommandResult>> work) {
    ReplicaFailure failure = replica.whyNotWriting();
    return failure != null ? CompletableFuture.failedFuture(failure) : work.get();
  }
}
