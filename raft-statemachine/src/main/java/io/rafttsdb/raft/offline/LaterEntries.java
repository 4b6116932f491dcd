package io.rafttsdb.raft.offline;

import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.Decisions;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies what is certain in the entries after a gap in the log, as if the lost requests had never
 * arrived. No replica has the resulting state, so it may only begin a new history.
 *
 * <p>A ref from before the gap is certain, because refs are never reused. A later one may stand for
 * another series here, so it counts only if its request's checksum of labels confirms it.
 */
final class LaterEntries {

  /** Refs begin here, so with this bound none is certain. */
  private static final long FIRST_REF = 1;

  private final Shard shard;
  private long firstUncertainRef;

  /**
   * The series from before the gap that a later delete has matched. It may drop one here that a
   * lost sample kept alive on the leader, whose entries then go on using the ref.
   */
  private final Map<Long, Labels> deletedFrom = new HashMap<>();

  private final Set<Long> deleteIndexes = new HashSet<>();
  private long entries;
  private long lastIndex;
  private long stored;
  private long refused;
  private long withoutSeries;
  private long ruleResults;

  /**
   * Takes an open shard with settings, in its state before the gap.
   *
   * @param wrongLabels how many requests before the gap meant other series by their refs
   */
  LaterEntries(Shard shard, long wrongLabels) {
    Decisions decisions = shard.decisions();
    this.shard = shard;
    this.lastIndex = shard.publishedIndex();
    this.firstUncertainRef = decisions == null || wrongLabels > 0 ? FIRST_REF : decisions.nextRef();
  }

  /** Takes the next readable entry. Ratis's own entries have no command. */
  void apply(long index, @Nullable LogCommand command) {
    switch (command) {
      case LogCommand.Append(List<SampleBatch> batches) -> batches.forEach(this::append);
      case LogCommand.Delete delete -> delete(index, delete);
      case LogCommand.DropExemplars(String tenant) -> {
        var _ = shard.dropExemplarsOf(tenant);
      }
      case LogCommand.RestoreExemplars(var exemplars) -> {
        var _ = shard.restoreExemplars(exemplars);
      }
      case LogCommand.DropMetadata(String tenant) -> {
        var _ = shard.dropMetadataOf(tenant);
      }
      case LogCommand.Configure(Settings settings) -> {
        boolean _ = shard.configure(settings.knownAt(shard.clusterVersion()));
      }
      case LogCommand.ClusterVersion(int version) -> {
        while (shard.clusterVersion() < version) {
          boolean _ = shard.raiseClusterVersion(shard.clusterVersion() + 1);
          publish();
        }
      }
      case LogCommand.Commit(Transaction transaction) -> keepSamplesOf(transaction);
      // They were planned for another state. Their blocks are kept as they are found on the disk,
      // and the new leader plans the rest again.
      case LogCommand.CutHead _,
          LogCommand.CutOutOfOrder _,
          LogCommand.RewindHead _,
          LogCommand.BlockBuilt _,
          LogCommand.Compact _,
          LogCommand.Split _,
          LogCommand.DropBlocks _,
          LogCommand.Expire _,
          LogCommand.Retain _,
          LogCommand.Spare _,
          LogCommand.ImportBlock _,
          LogCommand.ConfirmImport _,
          LogCommand.Restore _,
          LogCommand.SealShard _,
          LogCommand.UnsealShard _,
          LogCommand.ReleaseShard _ -> {}
      case LogCommand.Freeze _, LogCommand.Malformed _ -> {}
      case null -> {}
    }
    publish();
    entries++;
    lastIndex = index;
  }

  private void publish() {
    shard.publish(shard.publishedIndex() + 1);
  }

  /** Only samples alone are certain: revisions shift as refs do, and have no checksum. */
  private void keepSamplesOf(Transaction transaction) {
    SampleBatch samples = transaction.samples();
    if (samples == null) {
      return;
    }
    if (transaction.conditions().isEmpty() && transaction.changes().isEmpty()) {
      append(samples);
    } else {
      ruleResults += samples.sentCount();
    }
  }

  private void append(SampleBatch batch) {
    boolean isCertain = true;
    for (int row = 0; row < batch.rowCount(); row++) {
      isCertain &= batch.ref(row) == SampleBatch.NO_REF || batch.ref(row) < firstUncertainRef;
    }
    boolean isChecked = batch.labelsChecksum() != SampleBatch.NO_CHECKSUM;
    AppendResult result = isCertain || isChecked ? shard.append(batch) : null;
    if (isCertain && result instanceof AppendResult.WrongLabels) {
      firstUncertainRef = FIRST_REF; // this replica differed from the leader even before the gap
    }
    if (!(result instanceof AppendResult.Applied)) {
      result = shard.append(certainRowsOf(batch));
    }
    if (result instanceof AppendResult.Applied applied) {
      stored += applied.stored();
      refused += applied.refusedCount() + applied.duplicates();
    }
  }

  /** The other rows stay, but have no samples, and labels that no series has. */
  private SampleBatch certainRowsOf(SampleBatch batch) {
    SampleBatch named =
        batch.withLabelsFrom(FIRST_REF, ref -> requireNonNullElse(labelsOf(ref), Labels.EMPTY));
    BitSet uncertain = new BitSet();
    for (int row = 0; row < named.rowCount(); row++) {
      if (named.definition(row).equals(Labels.EMPTY)) {
        uncertain.set(named.sampleStart(row), named.sampleEnd(row));
      }
    }
    SampleBatch certain = named.without(uncertain);
    withoutSeries += batch.sentCount() - certain.sentCount();
    return certain;
  }

  private @Nullable Labels labelsOf(long ref) {
    if (ref >= firstUncertainRef) {
      return null;
    }
    Labels live = shard.labelsOf(ref);
    return live == null ? deletedFrom.get(ref) : live;
  }

  private void delete(long index, LogCommand.Delete delete) {
    List<Matcher> matchers = delete.matchers();
    for (long ref = FIRST_REF; ref < firstUncertainRef; ref++) {
      Labels labels = shard.labelsOf(ref);
      if (labels != null
          && matchers.stream().allMatch(each -> each.matches(labels.get(each.name())))) {
        deletedFrom.put(ref, labels);
      }
    }
    if (shard.delete(matchers, delete.minMs(), delete.maxMs()) instanceof ManifestChange.Accepted) {
      deleteIndexes.add(index);
    }
  }

  /** The indexes of the deletes that were carried out. */
  Set<Long> deleteIndexes() {
    return Set.copyOf(deleteIndexes);
  }

  long entries() {
    return entries;
  }

  long lastIndex() {
    return lastIndex;
  }

  /** The samples of these entries that are left out, as clauses that continue a list of losses. */
  String losses() {
    return (withoutSeries == 0
            ? ""
            : "; later samples whose series is unknown (" + withoutSeries + ")")
        + (ruleResults == 0 ? "" : "; later results of rules (" + ruleResults + ")")
        + (refused == 0
            ? ""
            : "; later samples that were refused, or dropped as duplicates of an HA pair, as they"
                + " may have been at first ("
                + refused
                + ")");
  }

  String kept() {
    return "kept from the readable entries after the damage: samples "
        + stored
        + ", deletes "
        + deleteIndexes.size();
  }
}
