package io.rafttsdb.node.backup;

import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.cluster.PeerClient;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.BackupBlock;
import io.rafttsdb.storage.BackupDirectory;
import io.rafttsdb.storage.BlockImport;
import io.rafttsdb.storage.BlockImport.Staged;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Imports foreign blocks, one at a time: splits a block among the shards, writes what each shard
 * lacks as new blocks, has a majority of the voters fetch them, and commits each through its
 * shard's log. An interrupted import may be retried.
 *
 * <p>Rewriting costs a write of every byte, but otherwise there would be two kinds of blocks, and
 * tombstones that the log does not know.
 */
final class Imports {

  private static final Logger log = LoggerFactory.getLogger(Imports.class);
  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(10);
  private static final int VOTERS_MAX = 64;

  /** How far in the future a block may end: one with a wrong time would hold retention back. */
  private static final Duration AHEAD_MAX = Duration.ofMinutes(10);

  private final PeerClient peers;
  private final ShardCommands commands;
  private final InstantSource clock;
  private final Semaphore exclusive = new Semaphore(1);

  Imports(PeerClient peers, InstantSource clock) {
    this.peers = peers;
    this.commands = new ShardCommands(peers);
    this.clock = clock;
  }

  /**
   * Whether the cluster is sure to have all samples of a block; see {@link ShardFiles#importId}.
   */
  static boolean isKnown(ShardMap shards, Ulid id) throws BackupFailure, InterruptedException {
    try {
      for (ShardReplica shard : shards.requireAllReplicas()) {
        long _ = shard.awaitReadable(BARRIER_LIMIT); // a delete may just have been acknowledged
      }
    } catch (ReplicaFailure.Unavailable e) {
      throw new BackupFailure(Kind.NOT_NOW, String.valueOf(e.getMessage()));
    }
    return ShardFiles.hasImported(id, files(shards));
  }

  private static List<ShardFiles> files(ShardMap shards) {
    return shards.requireAllReplicas().stream().map(ShardReplica::files).toList();
  }

  enum Result {
    IMPORTED,
    /** It is one of the cluster's own blocks, and has replaced a damaged or missing copy. */
    REPAIRED,
    /** The cluster has all its samples. */
    PRESENT,
    /** The cluster has samples at all its times, but some with other values. */
    CONFLICTING,
    /** It has no samples left. */
    EMPTY
  }

  /** {@code conflicts} counts the samples at whose time the cluster's blocks have another value. */
  record Done(Ulid ulid, Result result, long conflicts) {

    static Done of(Ulid ulid, Collection<Staged> stagedByShard) {
      long conflicts = stagedByShard.stream().mapToLong(Staged::conflicts).sum();
      Result result = Result.EMPTY;
      if (stagedByShard.stream().anyMatch(Staged::isRepaired)) {
        result = Result.REPAIRED;
      } else if (stagedByShard.stream().anyMatch(staged -> !staged.pieces().isEmpty())) {
        result = Result.IMPORTED;
      } else if (conflicts > 0) {
        result = Result.CONFLICTING;
      } else if (stagedByShard.stream().anyMatch(Staged::wasThere)) {
        result = Result.PRESENT;
      }
      return new Done(ulid, result, conflicts);
    }
  }

  /** {@code checksSize} refuses a block that would take a shard above the retention by size. */
  record Options(Map<String, String> extraLabels, boolean checksSize) {}

  /** Prepares all shards for the blocks of a backup. Idempotent. */
  void restore(ShardMap shards, BackupDescription backup)
      throws BackupFailure, InterruptedException {
    if (backup.upToMs() != Long.MIN_VALUE) {
      for (ShardReplica shard : shards.requireAllReplicas()) {
        commands.restore(shard, backup.upToMs(), backup.newestMs());
      }
    }
  }

  static BackupDescription read(Path directory) throws BackupFailure, IOException {
    Path file = directory.resolve(BackupDirectory.DESCRIPTION);
    if (!Files.isRegularFile(file) || Files.size(file) > BackupDescription.BYTES_MAX) {
      throw new BackupFailure(
          Kind.REFUSED,
          directory + " is not a backup on this node: it has no " + BackupDirectory.DESCRIPTION);
    }
    try {
      return BackupDescription.parse(Files.readAllBytes(file));
    } catch (IOException e) {
      throw new BackupFailure(Kind.REFUSED, file + ": " + e.getMessage());
    }
  }

  /** Imports the blocks oldest first. If one fails, those before it stay imported. */
  List<Done> run(ShardMap shards, Path directory, Options options)
      throws BackupFailure, InterruptedException {
    if (!exclusive.tryAcquire()) {
      throw new BackupFailure(
          Kind.NOT_NOW, "another import is in progress on this node; retry when it has finished");
    }
    try {
      List<Done> done = new ArrayList<>();
      Optional<BackupDescription> backup = backupOf(directory);
      for (Path block : inOrder(blocks(directory), directory, backup)) {
        Ulid ulid = Ulid.parse(String.valueOf(block.getFileName()));
        Optional<String> damage =
            backup
                .flatMap(description -> description.block(ulid))
                .flatMap(described -> described.damageIn(block.resolveSibling("")));
        if (damage.isPresent()) {
          throw new BackupFailure(Kind.REFUSED, "block " + ulid + " is damaged: " + damage.get());
        }
        try {
          done.add(importBlock(shards, ulid, block, options));
        } catch (IOException e) {
          throw new BackupFailure(Kind.REFUSED, "block " + ulid + ": " + why(e));
        }
      }
      return done;
    } finally {
      exclusive.release();
    }
  }

  /** The description of the backup that the directory is, or is a block of. */
  private static Optional<BackupDescription> backupOf(Path directory) throws BackupFailure {
    Path backup = isBlock(directory) ? directory.resolveSibling("") : directory;
    Path file = backup.resolve(BackupDirectory.DESCRIPTION);
    try {
      return Files.exists(file) ? Optional.of(BackupDescription.read(backup)) : Optional.empty();
    } catch (IOException e) {
      throw new BackupFailure(
          Kind.REFUSED, file + ": " + why(e) + ". To import the blocks unverified, move it away");
    }
  }

  /** A whole backup is imported in its own order, and with exactly the blocks that it names. */
  private static List<Path> inOrder(
      List<Path> found, Path directory, Optional<BackupDescription> backup) throws BackupFailure {
    if (backup.isEmpty() || isBlock(directory)) {
      return found;
    }
    for (Path block : found) {
      if (!backup.get().names(block)) {
        throw new BackupFailure(
            Kind.REFUSED, block + " is not part of the backup: move it elsewhere, and try again");
      }
    }
    return backup.get().blocks().stream().map(each -> directory.resolve("" + each.ulid())).toList();
  }

  /** Sorted by name, and so by age: a ULID begins with the block's creation time. */
  private static List<Path> blocks(Path directory) throws BackupFailure {
    if (isBlock(directory)) {
      return List.of(directory);
    }
    try (Stream<Path> listed = Files.list(directory)) {
      List<Path> blocks = listed.filter(Imports::isBlock).sorted().toList();
      if (blocks.isEmpty()) {
        throw new BackupFailure(Kind.REFUSED, directory + " has no blocks on this node");
      }
      return blocks;
    } catch (IOException e) {
      throw new BackupFailure(Kind.REFUSED, directory + " can't be read on this node: " + e);
    }
  }

  private static boolean isBlock(Path directory) {
    return Ulid.isUlid(String.valueOf(directory.getFileName())) && Files.isDirectory(directory);
  }

  private Done importBlock(ShardMap all, Ulid ulid, Path directory, Options options)
      throws BackupFailure, IOException, InterruptedException {
    ThanosMeta thanos = ThanosMeta.read(directory);
    if (thanos.isDownsampled()) {
      throw new BackupFailure(Kind.REFUSED, "block " + ulid + " " + thanos.whyNotTaken());
    }
    BlockLabels labels = BlockLabels.of(thanos.labels(), options.extraLabels());
    try (BlockImport foreign = ShardFiles.beginImport(directory, labels, files(all))) {
      Instant end = Instant.ofEpochMilli(foreign.endMs());
      if (end.isAfter(clock.instant().plus(AHEAD_MAX))) {
        throw new BackupFailure(
            Kind.REFUSED,
            "block "
                + ulid
                + " ends at "
                + end
                + ", which is in the future; check the source's clock");
      }
      List<ShardReplica> targets = foreign.shards().stream().map(all::requireReplica).toList();
      try {
        Map<ShardReplica, Staged> stagedByShard = stage(targets, foreign, options);
        enter(stagedByShard, foreign);
        Done done = Done.of(ulid, stagedByShard.values());
        log.info("{} block {} of {} {}", done.result(), ulid, directory, labels);
        return done;
      } catch (ReplicaFailure.Unavailable e) {
        throw new BackupFailure(Kind.NOT_NOW, "block " + ulid + ": " + e.getMessage());
      }
    }
  }

  private static String why(IOException e) {
    return e instanceof NoSuchFileException
        ? "missing file " + e.getMessage()
        : e.getMessage() + "";
  }

  /** All shards write their pieces before any commits one, so a bad block leaves nothing. */
  private Map<ShardReplica, Staged> stage(
      List<ShardReplica> targets, BlockImport foreign, Options options)
      throws BackupFailure, IOException, ReplicaFailure.Unavailable, InterruptedException {
    Map<ShardReplica, Staged> stagedByShard = new LinkedHashMap<>();
    try {
      for (ShardReplica shard : targets) {
        long _ = shard.awaitReadable(BARRIER_LIMIT);
        Staged staged = foreign.stage(shard.shard(), shard::newUlid);
        List<Ulid> lost = foreign.notCompared(shard.shard());
        requireLost(shard, lost);
        if (options.checksSize()
            && !staged.pieces().isEmpty()
            && !foreign.fits(shard.shard(), staged.pieces())) {
          throw new BackupFailure(
              Kind.REFUSED,
              "with this block, shard "
                  + shard.shard()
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
  private void enter(Map<ShardReplica, Staged> stagedByShard, BlockImport foreign)
      throws BackupFailure, ReplicaFailure.Unavailable, InterruptedException {
    Set<BackupBlock> unproposed = new HashSet<>();
    stagedByShard.values().forEach(staged -> unproposed.addAll(staged.pieces()));
    try {
      for (Map.Entry<ShardReplica, Staged> staged : stagedByShard.entrySet()) {
        ShardReplica shard = staged.getKey();
        for (BackupBlock piece : staged.getValue().pieces()) {
          awaitMajority(shard, piece);
          unproposed.remove(piece);
          commands.enter(shard, piece);
          // Otherwise this node might delete the piece before applying the entry that names it.
          long _ = shard.awaitReadable(BARRIER_LIMIT);
          foreign.release(piece);
        }
      }
    } finally {
      unproposed.forEach(foreign::release);
    }
  }

  /** Waits until a majority of the voters has the block on disk, which may take hours. */
  private void awaitMajority(ShardReplica replica, BackupBlock block)
      throws BackupFailure, InterruptedException {
    List<Member> voters = replica.membership().present().voters();
    List<Member> others =
        voters.stream().filter(voter -> !voter.id().equals(replica.self().id())).toList();
    int needed = voters.size() / 2 + 1 - (voters.size() - others.size());
    ArrayBlockingQueue<String> answers = new ArrayBlockingQueue<>(VOTERS_MAX);
    List<Thread> asking = new ArrayList<>();
    for (Member other : others) {
      asking.add(
          Thread.ofVirtual()
              .name("stage-" + other.name())
              .start(() -> answers.add(staged(other, replica, block))));
    }
    List<String> failures = new ArrayList<>();
    try {
      for (int here = 0; here < needed; ) {
        String answer = answers.take();
        if (answer.isEmpty()) {
          here++;
          continue;
        }
        failures.add(answer);
        if (others.size() - failures.size() < needed) {
          throw new BackupFailure(
              Kind.NOT_NOW,
              "block "
                  + block.ulid()
                  + " could not be copied to a majority of the voters: "
                  + failures);
        }
      }
    } finally {
      asking.forEach(Thread::interrupt);
    }
  }

  /** Returns why the node could not fetch the block, or an empty string on success. */
  private String staged(Member node, ShardReplica replica, BackupBlock block) {
    try {
      commands.stage(node, replica, block);
      return "";
    } catch (IOException e) {
      return String.valueOf(e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return "ended";
    }
  }
}
