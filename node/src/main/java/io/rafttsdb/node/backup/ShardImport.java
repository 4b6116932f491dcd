package io.rafttsdb.node.backup;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.read.Consistency;
import io.rafttsdb.node.read.ShardHistories;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.BlockImport;
import io.rafttsdb.storage.BlockImport.Staged;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.BackgroundWork.Permit;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.manifest.ShardHistory;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Imports a block into replicas of this node: writes what each shard lacks as new blocks, has a
 * majority of its voters fetch them, and commits each through its log. A majority must also have
 * the blocks that hold the rest. Samples that arrive meanwhile keep their values, and count as
 * conflicts like those that were there before.
 */
final class ShardImport {

  private static final Logger log = LoggerFactory.getLogger(ShardImport.class);

  /**
   * How far in the future a block may end: one with a wrong time would stay until that time has
   * passed.
   */
  private static final Duration AHEAD_MAX = Duration.ofMinutes(10);

  private static final Duration TURN_LIMIT = Duration.ofHours(1);

  /** How long to wait for this node's copy of a block that another import has added meanwhile. */
  private static final Duration FETCH_LIMIT = Duration.ofMinutes(5);

  /** How long to wait for a step of retention. Leaders look less often if there are more shards. */
  private static final Duration STEP_LIMIT = Duration.ofSeconds(10);

  private static final Duration STEP_LIMIT_PER_SHARD = Duration.ofSeconds(1);

  private static final Duration POLL = Duration.ofMillis(250);

  private final PeerClient peers;
  private final ShardCommands commands;
  private final Stager stager;
  private final ClusterRoom room;
  private final ShardHistories histories;
  private final InstantSource clock;

  /** One block at a time, whichever node was asked for it, which bounds the memory. */
  private final Semaphore turn = new Semaphore(1, true);

  /** See {@link ShardCommands#stage}. */
  @FunctionalInterface
  interface Stager {
    void stage(Member node, ShardReplica replica, BackupBlock block)
        throws IOException, InterruptedException;
  }

  ShardImport(
      PeerClient peers,
      ShardCommands commands,
      Stager stager,
      ClusterRoom room,
      InstantSource clock) {
    this.peers = peers;
    this.commands = commands;
    this.stager = stager;
    this.room = room;
    this.histories = new ShardHistories(commands.table(), peers.transport());
    this.clock = clock;
  }

  /** The series of other shards are left out. Thread-safe. */
  Imports.Done run(
      List<HeldShard> shards, Ulid ulid, Path directory, BlockLabels labels, Imports.Checks checks)
      throws BackupFailure, IOException, InterruptedException {
    List<ShardFiles> files = shards.stream().map(shard -> shard.replica().files()).toList();
    List<Piece> pieces = shards.stream().map(HeldShard::piece).toList();
    if (!turn.tryAcquire(TURN_LIMIT.toNanos(), TimeUnit.NANOSECONDS)) {
      throw new BackupFailure(
          Kind.NOT_NOW,
          "timed out waiting for another import on this node; retry when it has finished");
    }
    try (Permit _ =
            files.isEmpty()
                ? null
                : files.getFirst().background().begin(BackgroundWork.Kind.IMPORT);
        BlockImport foreign = ShardFiles.beginImport(directory, labels, files, pieces)) {
      Instant end = Instant.ofEpochMilli(foreign.endMs());
      if (!checks.allowsFuture() && end.isAfter(clock.instant().plus(AHEAD_MAX))) {
        throw new BackupFailure(
            Kind.REFUSED,
            "block "
                + ulid
                + " ends at "
                + end
                + ", which is in the future; check the source's clock");
      }

      if (ThanosMeta.read(directory).fillsOnlyGaps()) {
        foreign.fillOnlyGaps();
      }
      awaitRetention(foreign.shards().stream().map(shards::get).toList(), foreign.minMs());
      Map<HeldShard, Staged> stagedByShard = stage(shards, foreign, checks.checksSize());
      enter(stagedByShard, foreign);
      BlockMajority majority = new BlockMajority(peers, stager);
      for (int position = 0; position < shards.size(); position++) {
        majority.ensure(shards.get(position), foreign.reliedOn(position));
      }
      List<Staged> results = new ArrayList<>();
      for (Map.Entry<HeldShard, Staged> staged : stagedByShard.entrySet()) {
        HeldShard shard = staged.getKey();
        results.add(finish(shard, shards.indexOf(shard), staged.getValue(), foreign));
      }
      return Imports.Done.of(ulid, results, foreign.differing());
    } finally {
      turn.release();
    }
  }

  /**
   * Waits until the shards have taken the steps of retention that others took. Such a step may date
   * from a lower limit, and would delete the samples that the import adds or finds.
   */
  private void awaitRetention(List<HeldShard> shards, long minMs)
      throws BackupFailure, InterruptedException {
    int shardCount = commands.table().shardCount();
    if (shardCount == 1 || shards.isEmpty()) {
      return;
    }
    Deadline deadline =
        Deadline.after(STEP_LIMIT.plus(STEP_LIMIT_PER_SHARD.multipliedBy(shardCount)));
    for (Optional<String> why = whyRetentionMayDelete(shards, minMs);
        why.isPresent();
        why = whyRetentionMayDelete(shards, minMs)) {
      if (deadline.isOver()) {
        throw new BackupFailure(
            Kind.NOT_NOW, why.get() + "; try again once `raft-tsdb status` shows no problem");
      }
      Pause.of(POLL);
    }
  }

  private Optional<String> whyRetentionMayDelete(List<HeldShard> shards, long minMs)
      throws BackupFailure, InterruptedException {
    ShardMap map = commands.table().current();
    List<ShardHistory> all;
    try {
      all = histories.survey(map, Consistency.LINEARIZABLE);
    } catch (ApiError e) {
      all = List.of();
    }
    List<Beginning.Step> steps =
        Beginning.stepsOfAny(all.stream().map(ShardHistory::beginning).toList());
    for (HeldShard shard : shards) {
      if (shard.isSealed()) {
        throw BackupFailure.beingSplit(shard.number()); // it takes no more steps
      }
      if (shard.replica().storage().beginning().dueUpToMs(steps) > minMs) {
        return Optional.of(
            "shard "
                + shard.number()
                + " has yet to take a step of retention that would delete these samples");
      }
    }
    return all.size() < map.routes().shards().size()
        ? Optional.of("not all shards answer, so it is unknown what the retention has to delete")
        : Optional.empty();
  }

  /** All shards write their pieces before any commits one, so a bad block leaves nothing. */
  private Map<HeldShard, Staged> stage(
      List<HeldShard> shards, BlockImport foreign, boolean checksSize)
      throws BackupFailure, IOException, InterruptedException {
    Map<HeldShard, Staged> stagedByShard = new LinkedHashMap<>();
    List<Integer> targets = foreign.shards();
    OptionalLong freeBytes = checksSize ? freeBytes(shards) : OptionalLong.empty();
    List<BackupBlock> pieces = new ArrayList<>();
    try {
      for (int position : targets) {
        HeldShard shard = shards.get(position);
        shard.catchUp();
        if (shard.isSealed()) {
          // Even if it has the samples: its children may have deleted them since.
          throw BackupFailure.beingSplit(shard.number());
        }
        Staged staged = foreign.stage(position, shard.replica()::newUlid);
        // A repair adds no piece. An upgrade may need it, since a lost block holds up a new node.
        if (!staged.pieces().isEmpty()) {
          BackupFailure.requireSafeImports(shard.replica().storage().clusterVersion());
        }
        List<Ulid> lost = foreign.notCompared(position);
        requireLost(shard.replica(), lost);
        pieces.addAll(staged.pieces());
        boolean fits =
            freeBytes.isPresent()
                ? fit(pieces, shards, foreign, freeBytes.getAsLong())
                : foreign.fits(position, staged.pieces());
        if (checksSize && !staged.pieces().isEmpty() && !fits) {
          throw new BackupFailure(
              Kind.REFUSED,
              "with this block, shard "
                  + shard.number()
                  + " would exceed its share of"
                  + " retention_size and drop its oldest blocks; raise that setting"
                  + (lost.isEmpty() ? "" : ", or first drop-block what is lost: " + lost));
        }
        stagedByShard.put(shard, staged);
      }
      return stagedByShard;
    } finally {
      if (stagedByShard.size() < targets.size()) {
        foreign.release();
      }
    }
  }

  /** Empty if each shard has to stay within an equal share instead. */
  private OptionalLong freeBytes(List<HeldShard> shards) throws InterruptedException {
    return shards.stream().anyMatch(shard -> shard.replica().retention().sharesSizeLimit())
        ? room.freeBytes()
        : OptionalLong.empty();
  }

  /**
   * Other nodes import the rest of the block meanwhile, so these pieces get only their part of the
   * room.
   */
  private static boolean fit(
      List<BackupBlock> pieces, List<HeldShard> shards, BlockImport foreign, long freeBytes) {
    double ofShards = shards.stream().mapToDouble(shard -> 1.0 / shard.piece().count()).sum();
    double ofSamples =
        pieces.stream().mapToDouble(piece -> (double) piece.facts().samples()).sum()
            / Math.max(1, foreign.samples());
    return pieces.stream().mapToLong(piece -> piece.facts().sizeBytes()).sum()
        <= Math.round(freeBytes * Math.max(ofShards, ofSamples));
  }

  /** A block that another node has may hold other values, which would hide the imported ones. */
  private void requireLost(ShardReplica shard, List<Ulid> notCompared)
      throws BackupFailure, InterruptedException {
    for (Ulid block : notCompared) {
      List<String> holders = LostBlocks.holders(peers, shard, block);
      if (!holders.isEmpty()) {
        throw new BackupFailure(
            Kind.NOT_NOW,
            "this node has yet to fetch block "
                + block
                + ", which overlaps in time:"
                + " try again later, or on "
                + String.join(" or ", holders));
      }
    }
  }

  /** After a failure, only a piece whose entry may be in flight stays on the disk. */
  private void enter(Map<HeldShard, Staged> stagedByShard, BlockImport foreign)
      throws BackupFailure, InterruptedException {
    Set<BackupBlock> unproposed = new HashSet<>();
    stagedByShard.values().forEach(staged -> unproposed.addAll(staged.pieces()));
    try {
      for (Map.Entry<HeldShard, Staged> staged : stagedByShard.entrySet()) {
        HeldShard shard = staged.getKey();
        for (BackupBlock piece : staged.getValue().pieces()) {
          BlockStaging staging =
              BlockStaging.of(
                  shard, piece.ulid(), node -> stager.stage(node, shard.replica(), piece));
          // Staged copies expire, so the majority is counted after a slow leader has its own.
          copyToLeader(shard.replica(), piece);
          staging.awaitMajority();
          unproposed.remove(piece);
          commands.run(shard.replica(), CommandEndpoints.ENTER, piece);
          // The voters may have changed just before the entry. This also waits until the entry is
          // applied here, or this node might delete the piece.
          staging.awaitMajority();
          foreign.release(piece);
        }
      }
    } finally {
      unproposed.forEach(foreign::release);
    }
  }

  /** The leader compares current samples with the piece, and refuses them while it lacks it. */
  private void copyToLeader(ShardReplica shard, BackupBlock piece) throws InterruptedException {
    Member leader = shard.leader();
    if (leader == null
        || shard.isLeader()
        || piece.endMs() <= shard.storage().stats().minValidMs()) {
      return;
    }
    try {
      stager.stage(leader, shard, piece);
    } catch (IOException e) {
      log.info("the leader will fetch block {} after its entry: {}", piece.ulid(), e.getMessage());
    }
  }

  /** Counts the conflicts with what arrived meanwhile, and confirms an import that has none. */
  private Staged finish(HeldShard shard, int position, Staged staged, BlockImport foreign)
      throws BackupFailure, IOException, InterruptedException {
    shard.catchUp();
    Staged result =
        foreign.isOvertaken(position, staged) ? recount(shard, position, staged, foreign) : staged;
    if (shard.isSealed()) {
      // It may have given up its samples by now, so its children have to be compared.
      throw BackupFailure.beingSplit(shard.number());
    }
    Optional<Ulid> lastPiece = foreign.toConfirm(position, result);
    try {
      if (lastPiece.isPresent()) {
        commands.run(shard.replica(), CommandEndpoints.CONFIRM, lastPiece.get());
        shard.catchUp();
      }
    } catch (BackupFailure e) {
      log.info(
          "block {} is imported, but a repeat will have to compare its samples: {}",
          lastPiece.get(),
          e.getMessage());
    }
    return result;
  }

  private Staged recount(HeldShard shard, int position, Staged staged, BlockImport foreign)
      throws BackupFailure, IOException, InterruptedException {
    List<Ulid> lost = foreign.notCompared(position);
    Deadline deadline = Deadline.after(FETCH_LIMIT);
    while (!lost.containsAll(foreign.unreadable(position)) && !deadline.isOver()) {
      Pause.of(POLL);
      shard.catchUp(); // fails if the replica has stopped
    }
    Staged recounted = foreign.recount(position, staged);
    requireLost(shard.replica(), foreign.notCompared(position));
    return recounted;
  }
}
