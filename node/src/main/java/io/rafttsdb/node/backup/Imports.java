package io.rafttsdb.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.backup.ShardJob.ImportEnd;
import io.rafttsdb.node.backup.ShardJob.ImportId;
import io.rafttsdb.node.backup.ShardJob.ImportOrder;
import io.rafttsdb.node.backup.ShardJob.Known;
import io.rafttsdb.node.backup.ShardJob.Nothing;
import io.rafttsdb.node.backup.ShardJob.RestoreOrder;
import io.rafttsdb.node.backup.ShardJob.UploadName;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.BlockImport.Staged;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.backup.LocalSource;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.SeriesExemplar;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Imports foreign blocks, one at a time. This node runs a {@link ShardImport} for its own shards,
 * and uploads the block to nodes that do so for the others. An interrupted import may be retried.
 *
 * <p>Rewriting costs a write of every byte, but otherwise there would be two kinds of blocks, and
 * tombstones that the log does not know.
 */
final class Imports {

  private static final Logger log = LoggerFactory.getLogger(Imports.class);

  private final ShardTable table;
  private final ShardJobs jobs;
  private final Uploads uploads;
  private final ShardCommands commands;
  private final ShardImport local;
  private final BlockMajority majority;
  private final Semaphore exclusive = new Semaphore(1);

  Imports(
      ShardTable table,
      ShardJobs jobs,
      Uploads uploads,
      PeerClient peers,
      ClusterRoom room,
      InstantSource clock) {
    this.table = table;
    this.jobs = jobs;
    this.uploads = uploads;
    this.commands = new ShardCommands(table, peers);
    this.local = new ShardImport(peers, commands, commands::stage, room, clock);
    this.majority = new BlockMajority(peers, commands::stage);
  }

  /**
   * Whether a majority of each shard's voters is sure to have its samples of a block; see {@link
   * ShardFiles#importId}.
   */
  boolean isKnown(Ulid id) throws BackupFailure, IOException, InterruptedException {
    return jobs.run(ShardJob.KNOWN, new ImportId(id)).stream().allMatch(Known::known);
  }

  Known answerKnown(List<HeldShard> shards, ImportId order)
      throws BackupFailure, IOException, InterruptedException {
    Ulid id = order.id();

    for (HeldShard shard : shards) {
      shard.catchUp(); // a delete may just have been acknowledged
      List<ManifestPart> blocks =
          shard.isSealed() ? List.of() : shard.replica().files().importedInto(id, shard.piece());
      if (blocks.isEmpty() || !majority.has(shard, blocks)) {
        return new Known(false);
      }
    }
    return new Known(true);
  }

  /** Where shards differ, the first of these is the block's result. */
  enum Result {
    /** It is one of the cluster's own blocks, and has replaced a damaged or missing copy. */
    REPAIRED,
    IMPORTED,
    /** The cluster has samples at all its times, but some with other values. */
    CONFLICTING,
    /** The cluster has all its samples. */
    PRESENT,
    /** It has no samples left. */
    EMPTY
  }

  /**
   * {@code conflicts} counts the samples at whose time the cluster's blocks have another value.
   * While only gaps are filled they are expected, and count as {@code differing}.
   */
  record Done(Ulid ulid, Result result, long conflicts, long differing) {

    static Done of(Ulid ulid, Collection<Staged> stagedByShard, long differing) {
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
      return new Done(ulid, result, conflicts, differing);
    }

    /** Joins the results of different shards. */
    Done and(Done other) {
      return new Done(
          ulid,
          Collections.min(List.of(result, other.result)),
          conflicts + other.conflicts,
          differing + other.differing);
    }
  }

  /**
   * Which blocks are refused.
   *
   * @param checksSize refuses a block that would take a shard above the retention by size
   * @param allowsFuture accepts a block that ends in the future, which a backup has after a clock
   *     was ahead
   */
  record Checks(boolean checksSize, boolean allowsFuture) {}

  record Options(Map<String, String> extraLabels, Checks checks) {}

  /** Prepares all shards for the blocks of a backup. Idempotent. */
  void restore(BackupDescription backup) throws BackupFailure, IOException, InterruptedException {
    BackupFailure.requireSafeImports(table.current().clusterVersion());
    if (backup.upToMs() != Long.MIN_VALUE) {
      // Each shard gets all turns, since the backup's cluster may have divided the series
      // otherwise.
      String turns = backup.shards().getFirst().turns();
      var _ =
          jobs.run(ShardJob.RESTORE, new RestoreOrder(backup.upToMs(), backup.newestMs(), turns));
    }
  }

  Nothing answerRestore(List<HeldShard> shards, RestoreOrder order)
      throws BackupFailure, IOException, InterruptedException {
    for (HeldShard shard : shards) {
      var restore = new CommandEndpoints.Restore(order.upToMs(), order.newestMs(), order.turns());
      commands.run(shard.replica(), CommandEndpoints.RESTORE, restore);
    }
    return new Nothing();
  }

  /** Restores the exemplars of a backup on this node, unless they are damaged. Idempotent. */
  void restoreExemplars(Path directory) throws BackupFailure, IOException, InterruptedException {
    ExemplarFile file = read(directory).exemplars();
    if (file == null) {
      return;
    }
    Optional<String> damage = file.damageIn(directory);
    if (damage.isPresent()) {
      throw new BackupFailure(Kind.REFUSED, damage.get());
    }
    try (InputStream content = new LocalSource(directory).openExemplars()) {
      ExemplarBatches.forEach(content, this::restoreBatch);
    }
  }

  /** Gives each shard its part of one of the {@link ExemplarBatches}. Idempotent. */
  void restoreBatch(byte[] batch) throws BackupFailure, IOException, InterruptedException {
    BackupFailure.requireSafeImports(table.current().clusterVersion());
    List<SeriesExemplar> exemplars;
    try {
      exemplars = ExemplarBatches.decode(batch);
    } catch (IllegalArgumentException e) {
      throw new BackupFailure(Kind.REFUSED, String.valueOf(e.getMessage()));
    }
    var _ =
        jobs.acrossSplits(shards -> {
          Map<Integer, List<SeriesExemplar>> byShard =
              exemplars.stream()
                  .collect(Collectors.groupingBy(each -> shards.routes().shardOf(each.series())));
          for (Map.Entry<Integer, List<SeriesExemplar>> part : byShard.entrySet()) {
            int shard = part.getKey();
            commands.run(shard, shards.replica(shard), CommandEndpoints.EXEMPLARS, part.getValue());
          }
          return new Nothing();
        });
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
  List<Done> run(Path directory, Options options) throws BackupFailure, InterruptedException {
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
          done.add(jobs.acrossSplits(shards -> importBlock(shards, ulid, block, options)));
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
      throw new BackupFailure(
          Kind.REFUSED, directory + " can't be read on this node: " + FailureText.of(e));
    }
  }

  private static boolean isBlock(Path directory) {
    return Ulid.isUlid(String.valueOf(directory.getFileName())) && Files.isDirectory(directory);
  }

  private Done importBlock(ShardMap shards, Ulid ulid, Path directory, Options options)
      throws BackupFailure, IOException, InterruptedException {
    BlockLabels labels = labelsOf(ulid, directory, options);
    ShardSplit split = shards.placement().split();
    if (split != null && !split.isSwitched()) {
      throw BackupFailure.beingSplit(split.parent().shard()); // before any work is wasted
    }
    List<Done> byNode =
        jobs.run(
            shards,
            own -> local.run(own, ulid, directory, labels, options.checks()),
            holder -> {
              // A holder of the last release would not refuse.
              BackupFailure.requireSafeImports(shards.clusterVersion());
              return importOn(holder, shards.self(), ulid, directory, options);
            });
    Done done = byNode.stream().reduce(Done::and).orElseThrow();
    log.info("{} block {} of {} {}", done.result(), ulid, directory, labels);
    return done;
  }

  private static BlockLabels labelsOf(Ulid ulid, Path directory, Options options)
      throws BackupFailure, IOException {
    ThanosMeta thanos = ThanosMeta.read(directory);
    if (thanos.isDownsampled()) {
      throw new BackupFailure(Kind.REFUSED, "block " + ulid + " " + thanos.whyNotTaken());
    }
    return BlockLabels.of(thanos.labels(), options.extraLabels());
  }

  private static Done importOn(
      ShardHolder holder, Member self, Ulid ulid, Path directory, Options options)
      throws BackupFailure, IOException, InterruptedException {
    // A retry reuses the name, so that failed uploads don't pile up; no other job has it.
    Ulid content =
        ShardFiles.importId(directory, BlockLabels.NONE)
            .derived((self.id() + holder.shards()).getBytes(UTF_8));
    ImportOrder order =
        new ImportOrder(
            ulid,
            content,
            options.extraLabels(),
            options.checks().checksSize(),
            options.checks().allowsFuture());
    try {
      Uploads.send(directory, new Uploads.Upload(ulid, content), holder);
      ImportEnd answer = holder.run(ShardJob.IMPORT, order);
      return new Done(ulid, answer.result(), answer.conflicts(), answer.differing());
    } catch (BackupFailure e) {
      discard(
          holder,
          new UploadName(
              ulid, content)); // the job may not have started, as when a replica is not running yet
      throw e;
    }
  }

  private static void discard(ShardHolder holder, UploadName order) throws InterruptedException {
    try {
      var _ = holder.withoutShards().run(ShardJob.DISCARD, order);
    } catch (BackupFailure | IOException e) {
      log.warn(
          "failed to delete an upload on {}; a restart removes it: {}",
          holder.node().name(),
          FailureText.of(e));
    }
  }

  Nothing answerDiscard(UploadName order) throws IOException {
    uploads.delete(new Uploads.Upload(order.block(), order.content()));
    return new Nothing();
  }

  /** Imports a block that another node has uploaded, and deletes the upload. */
  ImportEnd answerImport(List<HeldShard> shards, ImportOrder order)
      throws BackupFailure, IOException, InterruptedException {
    Uploads.Upload upload = new Uploads.Upload(order.block(), order.content());
    Ulid ulid = upload.block();
    Options options =
        new Options(order.labels(), new Checks(order.checksSize(), order.allowsFuture()));
    Path directory = uploads.of(upload);
    try {
      if (!Files.isDirectory(directory)) {
        throw new BackupFailure(Kind.NOT_NOW, "it has restarted since the block was uploaded");
      }

      Done done =
          local.run(shards, ulid, directory, labelsOf(ulid, directory, options), options.checks());
      return new ImportEnd(done.result(), done.conflicts(), done.differing());
    } catch (IOException e) {
      throw new BackupFailure(Kind.REFUSED, "block " + ulid + ": " + why(e));
    } finally {
      uploads.delete(upload);
    }
  }

  private static String why(IOException e) {
    return e instanceof NoSuchFileException
        ? "missing file " + e.getMessage()
        : e.getMessage() + "";
  }
}
