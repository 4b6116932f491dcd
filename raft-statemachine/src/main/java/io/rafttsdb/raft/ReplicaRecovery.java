package io.rafttsdb.raft;

import io.rafttsdb.command.CommandCodec.UnknownFormat;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.DirectoryRefused.LossNotAccepted;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.raft.log.LogContents.HardState;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardRecovery;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Builds the directory of a single-member group from a surviving directory of a lost group, with no
 * process running on either. Every entry in the log is treated as committed: it may have been, and
 * no other member is left to ask.
 *
 * <p>The state after the last readable entry becomes a snapshot with the same index and term, so
 * that terms keep growing. Parts whose blocks are left out are dropped from the manifest.
 */
public final class ReplicaRecovery {

  private ReplicaRecovery() {}

  /**
   * The result for one shard.
   *
   * @param lastIndex the last entry of the old log
   * @param markIndex the last entry known to be committed; -1 if unknown
   * @param uncertainEntries entries after it, which are in the new state whether acknowledged or
   *     not
   * @param newestSampleMs time of the newest sample in the Head; Long.MIN_VALUE if it is empty
   */
  public record Report(
      Settings settings,
      long lastIndex,
      long markIndex,
      long uncertainEntries,
      long newestSampleMs,
      long series,
      int blocks,
      List<String> losses) {
    public Report {
      losses = List.copyOf(losses);
    }
  }

  /**
   * Recovers all shards of a node, or none. A refusal lists the losses of all shards.
   *
   * @param from the old directories in shard order; only their lock files are touched
   * @param to the new directories, which must not exist
   * @param acceptLoss whether to continue although data is missing
   * @throws DirectoryRefused if a directory is in use, or data is missing and the loss not accepted
   */
  public static List<Report> run(
      UUID oldCluster,
      UUID newCluster,
      List<Path> from,
      List<Path> to,
      Member self,
      boolean acceptLoss,
      Consumer<String> progress)
      throws IOException, DirectoryRefused {
    List<Report> reports = new ArrayList<>();
    List<String> refusals = new ArrayList<>();
    boolean isDone = false;
    try {
      for (int shard = 0; shard < from.size(); shard++) {
        try {
          reports.add(
              new OneShard(
                      from.get(shard),
                      ReplicaConfig.groupId(oldCluster, shard),
                      to.get(shard),
                      ReplicaConfig.groupId(newCluster, shard),
                      self,
                      acceptLoss,
                      progress)
                  .run());
        } catch (LossNotAccepted e) {
          refusals.add(String.valueOf(e.getMessage()));
        }
      }
      if (!refusals.isEmpty()) {
        throw new LossNotAccepted(String.join("\n", refusals), List.of());
      }
      isDone = true;
      return reports;
    } finally {
      if (!isDone) {
        for (Path made : to) {
          DurableFiles.delete(made);
        }
      }
    }
  }

  private record OneShard(
      Path from,
      UUID oldGroup,
      Path to,
      UUID newGroup,
      Member self,
      boolean acceptLoss,
      Consumer<String> progress) {

    Report run() throws IOException, DirectoryRefused {
      try (DirectoryLock _ = DirectoryLock.take(from)) {
        progress.accept("reading the log and the snapshots in " + from);
        OfflineReplica survivor = OfflineReplica.of(from, oldGroup);
        List<String> losses = survivor.losses();
        if (survivor.log().lastIndex() < 0) {
          throw new LossNotAccepted("nothing can be recovered from " + from, losses);
        }
        if (!losses.isEmpty() && !acceptLoss) {
          throw notAccepted(losses);
        }
        try (ShardRecovery storage = survivor.storage().recoverInto(to, progress)) {
          return recover(survivor, storage, new ArrayList<>(losses));
        }
      }
    }

    private LossNotAccepted notAccepted(List<String> losses) {
      return new LossNotAccepted(
          from + " does not have all that it should; --accept-loss goes on without", losses);
    }

    private Report recover(OfflineReplica survivor, ShardRecovery storage, List<String> losses)
        throws IOException, DirectoryRefused {
      Shard shard = storage.shard();
      TermIndex applied;
      try {
        applied = survivor.applyTo(shard, progress);
      } catch (UnknownFormat e) {
        throw new LossNotAccepted(
            "the log was written by a later version, with which to recover it: " + e.getMessage(),
            List.of());
      }
      Settings settings = shard.settings();
      if (settings == null) {
        throw new LossNotAccepted(from + " has no data: the cluster never had settings", List.of());
      }
      long lastIndex = applied.getIndex();
      List<String> flaws = storage.bringBlocks();
      List<Ulid> uncovered = storage.uncovered(applied.getTerm(), applied.getIndex());
      if (!uncovered.isEmpty()) {
        losses.addAll(describe(shard, uncovered));
        losses.addAll(flaws);
        if (!acceptLoss) {
          throw notAccepted(losses);
        }
        ManifestChange dropped = shard.drop(uncovered);
        if (dropped instanceof ManifestChange.Refused(String reason)) {
          throw new IOException("blocks that are missing can't be left out: " + reason);
        }
        applied = TermIndex.valueOf(applied.getTerm(), lastIndex + 1);
        shard.publish(applied.getIndex());
      }
      write(storage, applied);
      CommitMark mark = survivor.mark();
      long newestMs =
          shard.stats().minMs() > shard.stats().maxMs() ? Long.MIN_VALUE : shard.stats().maxMs();
      return new Report(
          settings,
          lastIndex,
          mark == null ? -1 : mark.index(),
          survivor.uncertainEntries(),
          newestMs,
          shard.stats().seriesCount(),
          storage.blockCount(),
          losses);
    }

    private static List<String> describe(Shard shard, List<Ulid> uncovered) {
      return uncovered.stream()
          .map(ulid -> shard.manifest().part(ulid).orElseThrow())
          .map(part ->
              String.format(
                  Locale.ROOT,
                  "block %s with the samples from %s to %s",
                  part.ulid(),
                  Instant.ofEpochMilli(part.minMs()),
                  Instant.ofEpochMilli(part.endMs())))
          .toList();
    }

    /** Writes all that a start reads: the state first, then the files that make it a member's. */
    private void write(ShardRecovery storage, TermIndex applied) throws IOException {
      storage.writeSnapshot(
          newGroup, applied.getTerm(), applied.getIndex(), List.of(self.description()));
      HardState.begin(PreparedShard.logDirectory(to, newGroup), applied.getTerm());
      new CommitMark(applied.getTerm(), applied.getIndex()).write(to);
      storage.finish();
    }
  }
}
