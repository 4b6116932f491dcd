package io.rafttsdb.node.backup;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.apply.SnapshotRequests;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.BackgroundWork.Permit;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Writes this node's share of a backup: the state of its replicas at a new log entry each.
 * Thread-safe.
 */
final class ShareWriter {

  private static final Duration APPLY_LIMIT = Duration.ofSeconds(60);

  /** Nodes that make backups at the same time need shares of each other, so they take turns. */
  private static final Duration TURN_LIMIT = Duration.ofMinutes(30);

  private final ShardCommands commands;
  private final DiskGauge disk;
  private final BackgroundWork background;
  private final Semaphore turn = new Semaphore(1, true);

  ShareWriter(ShardCommands commands, DiskGauge disk, BackgroundWork background) {
    this.commands = commands;
    this.disk = disk;
    this.background = background;
  }

  /** Captures the states. One share is held at a time, which bounds the memory. */
  Frozen freeze(List<ShardReplica> replicas) throws BackupFailure, InterruptedException {
    if (!turn.tryAcquire(TURN_LIMIT.toNanos(), TimeUnit.NANOSECONDS)) {
      throw new BackupFailure(Kind.NOT_NOW, "another backup is being made on this node");
    }
    Frozen frozen = new Frozen();
    try {
      frozen.capture(replicas);
      return frozen;
    } catch (BackupFailure | InterruptedException | RuntimeException | Error e) {
      frozen.close();
      throw e;
    }
  }

  /** {@code purpose} and {@code advice} are for the refusal. */
  void requireRoom(long bytes, String purpose, String advice) throws BackupFailure {
    long roomBytes = Math.max(0, disk.bytes());
    if (bytes > roomBytes) {
      throw new BackupFailure(
          Kind.NOT_NOW,
          "the backup needs "
              + bytes
              + " bytes on this node "
              + purpose
              + ", but only "
              + roomBytes
              + " are free above the reserve: "
              + advice);
    }
  }

  /** Captured states, which pin memory and files until this is closed. */
  final class Frozen implements AutoCloseable {
    private final Map<ShardReplica, SnapshotRequests.Ticket> tickets = new LinkedHashMap<>();

    private void capture(List<ShardReplica> replicas) throws BackupFailure, InterruptedException {
      replicas.forEach(replica -> tickets.computeIfAbsent(replica, ShardReplica::requestSnapshot));
      for (Map.Entry<ShardReplica, SnapshotRequests.Ticket> each : tickets.entrySet()) {
        commands.run(each.getKey(), CommandEndpoints.FREEZE, each.getValue().name());
      }
      try {
        for (SnapshotRequests.Ticket ticket : tickets.values()) {
          ticket.await(APPLY_LIMIT);
        }
      } catch (TimeoutException e) {
        throw new BackupFailure(
            Kind.NOT_NOW,
            "timed out waiting for this node to apply the backup's log entry after "
                + APPLY_LIMIT.toSeconds()
                + " s");
      }
    }

    ShardSnapshot state(ShardReplica replica) {
      return requireNonNull(tickets.get(replica)).state();
    }

    /** By shard number, in the given order. */
    Map<Integer, Beginning> beginnings(List<HeldShard> shards) {
      Map<Integer, Beginning> byShard = new LinkedHashMap<>();
      shards.forEach(shard -> byShard.put(shard.number(), state(shard.replica()).beginning()));
      return byShard;
    }

    /** Returns what was written by shard number, in the given order. */
    Map<Integer, ShardBackup> write(List<HeldShard> shards, Path directory, Backups.Extent extent)
        throws BackupFailure, IOException, InterruptedException {
      requireRoom(
          shards.stream().mapToLong(ShareWriter::inheritedBytes).sum(),
          "to rewrite the blocks that its shards still share after a split",
          "free some space, or try again when the shards have rewritten more of them");
      List<ShardBackup> written = new ArrayList<>();
      for (HeldShard shard : shards) {
        Optional<Ulid> head =
            extent == Backups.Extent.ALL
                ? Optional.of(shard.replica().newUlid())
                : Optional.empty();
        written.add(requireNonNull(tickets.get(shard.replica())).write(directory, head));
        written = ShardBackup.withTurnsInFirst(written); // at once, which bounds the memory
        if (extent == Backups.Extent.ALL) {
          try (Permit _ = background.begin(BackgroundWork.Kind.BACKUP)) {
            ExemplarBatches.append(directory, state(shard.replica()).exemplars());
          }
        }
      }
      Map<Integer, ShardBackup> byShard = new LinkedHashMap<>();
      for (int i = 0; i < shards.size(); i++) {
        byShard.put(shards.get(i).number(), written.get(i));
      }
      return byShard;
    }

    @Override
    public void close() {
      try {
        tickets.values().forEach(SnapshotRequests.Ticket::close);
      } finally {
        turn.release();
      }
    }
  }

  private static long inheritedBytes(HeldShard shard) {
    Manifest manifest = shard.replica().storage().manifest();
    return manifest.inheritedBlocks().stream()
        .mapToLong(part -> manifest.shareOf(part, BlockFacts::sizeBytes))
        .sum();
  }
}
