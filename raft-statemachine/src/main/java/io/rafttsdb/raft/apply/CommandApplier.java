package io.rafttsdb.raft.apply;

import io.rafttsdb.command.CommandText;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.AppendResult.Attached;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockSplit;
import io.rafttsdb.storage.manifest.Expiry;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.manifest.RetentionStep;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies commands to a shard. The result depends only on the shard's state and the command; the
 * counters here are not replicated state. Owned by the apply thread.
 */
public final class CommandApplier {
  private static final Logger LOG = LoggerFactory.getLogger(CommandApplier.class);

  public final LongAdder malformed = new LongAdder();
  public final LongAdder commandsRefused = new LongAdder();
  public final LongAdder unknownRefs = new LongAdder();
  public final LongAdder wrongLabels = new LongAdder();
  public final LongAdder samplesStored = new LongAdder();
  public final LongAdder samplesRepeated = new LongAdder();
  public final LongAdder samplesRefused = new LongAdder();
  public final AttachmentCounts attachments = new AttachmentCounts();

  /** See {@code ShardReplica.takeOldestWrittenMs}. */
  public final AtomicLong oldestWrittenMs = new AtomicLong(Long.MAX_VALUE);

  private final Runnable afterChange;
  private final Runnable afterPlacementChange;

  /** For a replay in which no background work runs. */
  public CommandApplier() {
    this(() -> {}, () -> {});
  }

  /**
   * Both callbacks run on the apply thread, after the entry has been published.
   *
   * @param afterChange follows a command that may make background work due; never samples or rules
   * @param afterPlacementChange follows an entry that may have sealed the shard, or changed the
   *     placement table
   */
  public CommandApplier(Runnable afterChange, Runnable afterPlacementChange) {
    this.afterChange = afterChange;
    this.afterPlacementChange = afterPlacementChange;
  }

  public AppliedEntry apply(Shard tsdb, long index, LogCommand command) {
    AppliedEntry applied =
        tsdb.isSealedOrReleased() && !passesSeal(tsdb, command)
            ? reported(index, command, new CommandResult.Sealed())
            : execute(tsdb, index, command);
    tsdb.publish(index);
    if (!(command instanceof LogCommand.Append || command instanceof LogCommand.Commit)) {
      afterChange.run();
    }
    if (concernsPlacement(command)) {
      afterPlacementChange.run();
    }
    return applied;
  }

  private static boolean concernsPlacement(LogCommand command) {
    return command instanceof LogCommand.SealShard
        || (command instanceof LogCommand.Commit(Transaction transaction)
            && transaction.changes().stream()
                .anyMatch(change -> change.key().equals(KeyValue.PLACEMENT_KEY)));
  }

  /**
   * Whether a command is applied to a sealed shard. Invariant: nothing that a child inherits
   * changes after the seal, since the replicas fork at different entries.
   */
  private static boolean passesSeal(Shard tsdb, LogCommand command) {
    return switch (command) {
      case LogCommand.Append _, LogCommand.Commit _ -> true; // the shard judges each request
      case LogCommand.SealShard _, LogCommand.UnsealShard _, LogCommand.ReleaseShard _ -> true;
      case LogCommand.Freeze _, LogCommand.Malformed _ -> true;
      case LogCommand.DropMetadata _ -> true; // it stays with shard 0
      case LogCommand.Configure _, LogCommand.ClusterVersion _ -> tsdb.isReleased();
      case LogCommand.CutHead _,
          LogCommand.CutOutOfOrder _,
          LogCommand.RewindHead _,
          LogCommand.BlockBuilt _,
          LogCommand.Compact _,
          LogCommand.Split _,
          LogCommand.DropBlocks _,
          LogCommand.Delete _,
          LogCommand.DropExemplars _,
          LogCommand.Expire _,
          LogCommand.Retain _,
          LogCommand.Spare _,
          LogCommand.ImportBlock _,
          LogCommand.ConfirmImport _,
          LogCommand.Restore _,
          LogCommand.RestoreExemplars _ ->
          false;
    };
  }

  private AppliedEntry execute(Shard tsdb, long index, LogCommand command) {
    return switch (command) {
      case LogCommand.Append(List<SampleBatch> batches) -> AppliedEntry.of(append(tsdb, batches));
      case LogCommand.Malformed(String reason) -> {
        malformed.increment();
        LOG.error(
            "skipping log entry {}, which can't be decoded: {}. Every node skips it;"
                + " please report this as a bug",
            index,
            reason);
        yield AppliedEntry.of(new CommandResult.Refused(reason));
      }
      case LogCommand.Commit(Transaction transaction) -> {
        Transaction.Outcome outcome = tsdb.commit(transaction);
        LOG.debug("entry {}: {}", index, outcome);
        yield AppliedEntry.of(new CommandResult.Committed(outcome));
      }
      case LogCommand.Configure(Settings settings) ->
          reported(
              index,
              command,
              tsdb.configure(settings)
                  ? new CommandResult.Done()
                  : new CommandResult.Refused("expected the present block range"));
      case LogCommand.CutHead(long upToMs, Ulid ulid) ->
          reported(index, command, result(tsdb.cut(upToMs, ulid)));
      case LogCommand.CutOutOfOrder(List<ImmutableHeadRange> ranges) ->
          reported(index, command, result(tsdb.cutOutOfOrder(ranges)));
      case LogCommand.RewindHead(long nowMs, Ulid ulid) ->
          reported(index, command, result(tsdb.rewind(nowMs, ulid)));
      case LogCommand.BlockBuilt(Ulid ulid, BlockFacts facts) ->
          reported(index, command, result(tsdb.built(ulid, facts)));
      case LogCommand.Compact(Ulid result, List<Ulid> sources, BlockEncoding encoding) ->
          reported(index, command, result(tsdb.compact(result, sources, encoding)));
      case LogCommand.Split(BlockSplit split) ->
          reported(index, command, result(tsdb.split(split)));
      case LogCommand.DropBlocks(List<Ulid> ulids) ->
          reported(index, command, result(tsdb.drop(ulids)));
      case LogCommand.Delete(List<Matcher> matchers, long minMs, long maxMs) ->
          reported(index, command, result(tsdb.delete(matchers, minMs, maxMs)));
      case LogCommand.DropExemplars(String tenant) ->
          reported(index, command, result(tsdb.dropExemplarsOf(tenant)));
      case LogCommand.DropMetadata(String tenant) ->
          reported(index, command, result(tsdb.dropMetadataOf(tenant)));
      case LogCommand.Retain(RetentionStep step) ->
          reported(index, command, result(tsdb.retain(step)));
      case LogCommand.Expire(Expiry expiry) ->
          reported(index, command, result(tsdb.expire(expiry)));
      case LogCommand.Spare(var spared) -> reported(index, command, result(tsdb.spare(spared)));
      case LogCommand.ClusterVersion(int version) ->
          reported(
              index,
              command,
              tsdb.raiseClusterVersion(version)
                  ? new CommandResult.Done()
                  : new CommandResult.Refused(
                      "expected cluster version "
                          + (tsdb.clusterVersion() + 1)
                          + ", got "
                          + version));
      case LogCommand.Freeze freeze -> reported(index, command, new CommandResult.Done());
      case LogCommand.ImportBlock(
              Ulid ulid,
              long minMs,
              long endMs,
              BlockFacts facts,
              var encoding) ->
          reported(index, command, result(tsdb.importBlock(ulid, minMs, endMs, facts, encoding)));
      case LogCommand.ConfirmImport(Ulid lastPiece) ->
          reported(index, command, result(tsdb.confirmImport(lastPiece)));
      case LogCommand.Restore(long upToMs, long newestMs, String turns) ->
          reported(index, command, result(tsdb.restore(upToMs, newestMs, turns)));
      case LogCommand.RestoreExemplars(var exemplars) ->
          reported(index, command, result(tsdb.restoreExemplars(exemplars)));
      case LogCommand.SealShard(Seal seal) ->
          reported(index, command, result(tsdb.applySeal(seal, index)));
      case LogCommand.UnsealShard(Seal seal) -> reported(index, command, result(tsdb.unseal(seal)));
      case LogCommand.ReleaseShard _ -> reported(index, command, result(tsdb.release()));
    };
  }

  /** Logs the result of a command that is rare enough for that, and counts a refusal. */
  private AppliedEntry reported(long index, LogCommand command, CommandResult result) {
    if (result instanceof CommandResult.Refused) {
      commandsRefused.increment();
    }
    // The version rises one step at a time, and only the last step is logged.
    boolean isStep =
        command instanceof LogCommand.ClusterVersion(int version)
            && version < ClusterVersions.KNOWN;
    if (!isStep) {
      LOG.info("entry {}: {}", index, CommandText.of(command, result));
    }
    LOG.debug("entry {}: {}: {}", index, command, result);
    return AppliedEntry.of(result);
  }

  private static CommandResult result(Optional<Refusal> refusal) {
    return refusal.isEmpty()
        ? new CommandResult.Done()
        : new CommandResult.Refused(refusal.get().reason());
  }

  private static CommandResult result(CutResult cut) {
    return switch (cut) {
      case CutResult.Done done -> new CommandResult.Done();
      case CutResult.Refused(String reason) -> new CommandResult.Refused(reason);
    };
  }

  private static CommandResult result(ManifestChange change) {
    return switch (change) {
      case ManifestChange.Accepted accepted -> new CommandResult.Done();
      case ManifestChange.Refused(String reason) -> new CommandResult.Refused(reason);
    };
  }

  private List<AppendResult> append(Shard tsdb, List<SampleBatch> batches) {
    List<AppendResult> results = new ArrayList<>(batches.size());
    for (SampleBatch batch : batches) {
      AppendResult result = tsdb.append(batch);
      switch (result) {
        case AppendResult.Applied judged -> {
          samplesStored.add(judged.stored());
          samplesRepeated.add(judged.repeated());
          samplesRefused.add(judged.refusedCount());
          attachments.add(judged.attached());
          if (judged.stored() > 0) {
            oldestWrittenMs.accumulateAndGet(batch.timestampMs(batch.sampleCount() - 1), Math::min);
          }
        }
        case AppendResult.UnknownRef unknown -> unknownRefs.increment();
        case AppendResult.WrongLabels _ -> wrongLabels.increment();
        case AppendResult.NoSettings none -> samplesRefused.add(batch.sentCount());
        case AppendResult.Sealed _ -> {} // not lost: the sender retries
      }
      results.add(result);
    }
    return results;
  }

  public static final class AttachmentCounts {

    public final LongAdder stored = new LongAdder();
    public final LongAdder repeated = new LongAdder();
    public final LongAdder outOfOrder = new LongAdder();
    public final LongAdder tooLong = new LongAdder();
    public final LongAdder withoutSeries = new LongAdder();
    public final LongAdder metadataRefused = new LongAdder();

    void add(Attached attached) {
      if (attached.equals(Attached.NONE)) {
        return;
      }
      stored.add(attached.exemplarsStored());
      repeated.add(attached.exemplarsRepeated());
      outOfOrder.add(attached.exemplarsOutOfOrder());
      tooLong.add(attached.exemplarsTooLong());
      withoutSeries.add(attached.exemplarsWithoutSeries());
      metadataRefused.add(attached.metadataRefused());
    }
  }

  /** For an append, one result per request in order; otherwise the command's result. */
  public record AppliedEntry(List<AppendResult> appends, CommandResult command) {

    public AppliedEntry {
      appends = List.copyOf(appends);
    }

    public boolean hasWrongLabels() {
      return appends.contains(new AppendResult.WrongLabels());
    }

    public static AppliedEntry of(List<AppendResult> appends) {
      return new AppliedEntry(appends, new CommandResult.Done());
    }

    public static AppliedEntry of(CommandResult command) {
      return new AppliedEntry(List.of(), command);
    }
  }
}
