package io.rafttsdb.command;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockSplit;
import io.rafttsdb.storage.manifest.Expiry;
import io.rafttsdb.storage.manifest.RetentionStep;
import io.rafttsdb.storage.manifest.SparedBlocks;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SeriesExemplar;
import io.rafttsdb.storage.model.Texts;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;

/** What one log entry asks of every replica. */
public sealed interface LogCommand {

  /** Write requests in arrival order, each applied as if it were an entry of its own. */
  record Append(List<SampleBatch> batches) implements LogCommand {
    public Append {
      batches = List.copyOf(batches);
    }
  }

  /** Sets the replicated settings; an engine accepts the first ones and compatible later ones. */
  record Configure(Settings settings) implements LogCommand {}

  /**
   * Cuts the samples before a time off the Head; the immutable head and its block get this ULID.
   */
  record CutHead(long upToMs, Ulid ulid) implements LogCommand {}

  /** Cuts the out-of-order samples of some block ranges, given in ascending order. */
  record CutOutOfOrder(List<ImmutableHeadRange> ranges) implements LogCommand {
    public CutOutOfOrder {
      ranges = List.copyOf(ranges);
      for (ImmutableHeadRange range : ranges) {
        if (range.kind() != ImmutableHeadRange.Kind.OUT_OF_ORDER) {
          throw new IllegalArgumentException(
              range + " is not a valid range of out-of-order samples");
        }
      }
    }
  }

  /**
   * One step that brings a Head from the future back to the leader's time. A block that it cuts off
   * gets this ULID.
   */
  record RewindHead(long nowMs, Ulid ulid) implements LogCommand {}

  /** A majority of the voters has built a block with these checksum and statistics. */
  record BlockBuilt(Ulid ulid, BlockFacts facts) implements LogCommand {}

  /** Schedules a compaction into {@code result}; the sources are in manifest order. */
  record Compact(Ulid result, List<Ulid> sources, BlockEncoding encoding) implements LogCommand {
    public Compact {
      sources = List.copyOf(sources);
    }

    public Compact(Ulid result, List<Ulid> sources) {
      this(result, sources, BlockEncoding.PROMETHEUS);
    }
  }

  /** Schedules the split of a block. */
  record Split(BlockSplit split) implements LogCommand {}

  record DropBlocks(List<Ulid> ulids) implements LogCommand {
    public DropBlocks {
      ulids = List.copyOf(ulids);
    }
  }

  /** Deletes the samples in [minMs, maxMs] of the series that match all matchers (at least one). */
  record Delete(List<Matcher> matchers, long minMs, long maxMs) implements LogCommand {
    public Delete {
      matchers = matchers.stream().map(Matcher::toStored).toList();
      if (matchers.isEmpty() || minMs > maxMs) {
        throw new IllegalArgumentException(
            "invalid delete of ["
                + minMs
                + ", "
                + maxMs
                + "] with "
                + matchers.size()
                + " matchers");
      }
      for (Matcher matcher : matchers) {
        Texts.checkEncodable(matcher.name(), "the label name of a matcher");
        Texts.checkEncodable(matcher.value(), "the value of a matcher");
      }
    }
  }

  /** Drops a tenant's exemplars. */
  record DropExemplars(String tenant) implements LogCommand {
    public DropExemplars {
      checkTenant(tenant);
    }
  }

  /** Drops a tenant's metadata. */
  record DropMetadata(String tenant) implements LogCommand {
    public DropMetadata {
      checkTenant(tenant);
    }
  }

  private static void checkTenant(String tenant) {
    if (!TenantSettings.isName(tenant)) {
      throw new IllegalArgumentException("expected a tenant of " + TenantSettings.NAME_FORM);
    }
  }

  /** One step of a retention filter. */
  record Expire(Expiry expiry) implements LogCommand {}

  /** One step of the retention of several shards. */
  record Retain(RetentionStep step) implements LogCommand {}

  /** Retires deletes from blocks. */
  record Spare(SparedBlocks spared) implements LogCommand {}

  /** Raises the cluster version by one, once every member supports it. */
  record ClusterVersion(int version) implements LogCommand {
    public ClusterVersion {
      if (version < 1 || version > ClusterVersions.KNOWN) {
        throw new IllegalArgumentException(
            "cluster version " + version + ", expected 1 to " + ClusterVersions.KNOWN);
      }
    }
  }

  /** A no-op that marks where all replicas take a snapshot, for a consistency check or a backup. */
  record Freeze(Ulid name) implements LogCommand {}

  /** Adds an external block that a majority has on disk; {@code endMs} is exclusive. */
  record ImportBlock(Ulid ulid, long minMs, long endMs, BlockFacts facts, BlockEncoding encoding)
      implements LogCommand {
    public ImportBlock {
      if (minMs >= endMs) {
        throw new IllegalArgumentException(
            "invalid time range of block " + ulid + " from " + minMs + " to " + endMs);
      }
    }

    public ImportBlock(Ulid ulid, long minMs, long endMs, BlockFacts facts) {
      this(ulid, minMs, endMs, facts, BlockEncoding.PROMETHEUS);
    }
  }

  /** Records that all samples of the import which ended with this piece were served. */
  record ConfirmImport(Ulid lastPiece) implements LogCommand {}

  /** Prepares an empty shard for restoring a backup that ends before {@code upToMs}. */
  record Restore(long upToMs, long newestMs, String turns) implements LogCommand {}

  /** Adds exemplars of a backup. Those of a series take less room if they follow each other. */
  record RestoreExemplars(List<SeriesExemplar> exemplars) implements LogCommand {
    public RestoreExemplars {
      exemplars = List.copyOf(exemplars);
      if (exemplars.stream().anyMatch(each -> each.series().isEmpty())) {
        throw new IllegalArgumentException("the series of an exemplar has no labels");
      }
    }
  }

  /** Atomically changes key-values and writes samples. */
  record Commit(Transaction transaction) implements LogCommand {}

  /** Stops all changes to the series for a split. */
  record SealShard(Seal seal) implements LogCommand {}

  /** Takes back the seal of a split that was aborted. */
  record UnsealShard(Seal seal) implements LogCommand {}

  /** Drops the series and blocks of a sealed shard 0, which its children have taken over. */
  record ReleaseShard() implements LogCommand {}

  /**
   * Bytes of a known kind that can't be decoded. A value and not an exception: every replica sees
   * the same bytes, changes nothing, and goes on.
   */
  record Malformed(String reason) implements LogCommand {}

  /** The result of applying a command other than an append; the same on every replica. */
  public sealed interface CommandResult {

    record Done() implements CommandResult {}

    /** The command no longer fits the state and changed nothing: a repeat, or an outdated plan. */
    record Refused(String reason) implements CommandResult {}

    /** The shard is sealed or released, so nothing changed. Route the command again and retry. */
    record Sealed() implements CommandResult {}

    /** The outcome of a {@link Commit}, successful or not. */
    record Committed(Transaction.Outcome outcome) implements CommandResult {}
  }
}
