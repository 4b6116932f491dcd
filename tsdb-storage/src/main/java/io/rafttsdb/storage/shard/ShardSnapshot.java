package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.TsdbSnapshot;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.ManifestPart.Parent;
import io.rafttsdb.storage.model.QueryFailure.MissingBlock;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ShardSnapshot.BlockCover;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.BackupDirectory.ShardBackup;
import io.rafttsdb.storage.snapshot.BackupDirectory.ShardBackup.BackupBlock;
import io.rafttsdb.storage.snapshot.SnapshotDirectory;
import io.rafttsdb.storage.snapshot.SnapshotManifest;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotBlock;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * A shard's state after one entry, with the members of the cluster then: the engine's memory, and
 * the files of the blocks as they were at that moment. {@link #writeTo} writes it as a snapshot,
 * {@link #writeBackup} as blocks. Holds memory and files until it is closed.
 */
public record ShardSnapshot(
    TsdbSnapshot tsdb, PartStore.Hold blocks, long term, long index, List<String> members)
    implements AutoCloseable {

  public ShardSnapshot {
    members = List.copyOf(members);
    if (tsdb.index() != index) {
      throw new IllegalStateException(
          "engine after entry " + tsdb.index() + ", state machine after " + index);
    }
  }

  /** Apply thread, between two entries. Does no I/O. */
  public static ShardSnapshot of(
      Shard tsdb, PartStore store, long term, long index, List<String> members) {
    // Hold the blocks first: any block removed in between has already left the manifest.
    PartStore.Hold blocks = store.hold();
    return new ShardSnapshot(tsdb.snapshot(), blocks, term, index, members);
  }

  /**
   * Writes it as blocks that a Prometheus server opens, and forces them; {@link MissingBlock} where
   * one is not on this node.
   *
   * @param directory may have blocks of other shards. On the file system of the shard's blocks
   *     these are linked, elsewhere copied
   * @param headName name of the block that the Head becomes; empty: the Head is left out
   * @param beforeRead gets the size of each read in advance
   */
  public ShardBackup writeBackup(
      Disk disk, Path directory, Optional<Ulid> headName, Pace pace, LongConsumer beforeRead)
      throws IOException, InterruptedException {
    List<BackupBlock> written = new ArrayList<>();
    Set<Ulid> writtenAnew = tsdb.partsInMemory();
    for (Ulid ulid : tsdb.writeBlocks(disk, directory, blocks, headName, pace)) {
      Path block = directory.resolve(ulid.toString());
      written.add(describe(block, ulid, writtenAnew.contains(ulid), beforeRead));
    }
    written.sort(Comparator.comparingLong(BackupBlock::minMs).thenComparing(BackupBlock::ulid));
    long cutUpToMs = tsdb.cutUpToMs();
    long headMaxMs = tsdb.stats().maxMs();
    boolean hasHead = headName.isPresent() && headMaxMs >= cutUpToMs;
    long writtenUpToMs = hasHead && headMaxMs != Long.MIN_VALUE ? headMaxMs + 1 : cutUpToMs;
    // A block that was imported may end after the Head.
    long upToMs = written.stream().mapToLong(BackupBlock::endMs).reduce(writtenUpToMs, Math::max);
    return new ShardBackup(
        term,
        index,
        tsdb.settings(),
        upToMs,
        upToMs == Long.MIN_VALUE ? upToMs : upToMs - 1,
        written);
  }

  /**
   * Writes and publishes it as a snapshot: hard links to the files of its blocks and of its full
   * chunks, and the image of the Head. Everything is forced, from the files up, before the snapshot
   * gets its name. Leaves nothing of one that fails, or that is {@link Uncovered}.
   */
  public SnapshotManifest writeTo(SnapshotDirectory snapshots) throws IOException {
    BlockCover cover = cover();
    if (!cover.uncovered().isEmpty()) {
      throw new Uncovered(cover.uncovered());
    }
    Path temporary = snapshots.temporary(term + "_" + index);
    try {
      List<SnapshotBlock> linked = linkBlocks(snapshots, cover, temporary);
      byte[] hash = tsdb.writeSnapshot(temporary);
      SnapshotManifest manifest =
          new SnapshotManifest(
              snapshots.clusterId(),
              term,
              index,
              HexFormat.of().formatHex(hash),
              headFiles(snapshots, temporary),
              linked,
              members);
      snapshots.publish(temporary, manifest);
      return manifest;
    } catch (IOException | RuntimeException e) {
      snapshots.disk().delete(temporary);
      throw e;
    }
  }

  private static List<SnapshotFile> headFiles(SnapshotDirectory snapshots, Path temporary)
      throws IOException {
    List<SnapshotFile> files = new ArrayList<>();
    files.add(SnapshotFile.of(temporary, SnapshotManifest.IMAGE_NAME));
    for (Path each : BlockFiles.list(temporary.resolve(TsdbSnapshot.CHUNKS_NAME))) {
      String path = TsdbSnapshot.CHUNKS_NAME + "/" + each.getFileName();
      Optional<SnapshotFile> known = knownFile(snapshots, each, path);
      files.add(known.isPresent() ? known.get() : SnapshotFile.of(temporary, path));
    }
    return files;
  }

  /** Reuses an earlier snapshot's checksum if that snapshot links the same immutable file. */
  private static Optional<SnapshotFile> knownFile(
      SnapshotDirectory snapshots, Path file, String path) throws IOException {
    for (SnapshotManifest earlier : snapshots.list()) {
      for (SnapshotFile known : earlier.files()) {
        if (known.path().equals(path)
            && Files.isSameFile(snapshots.pathOf(earlier).resolve(path), file)) {
          return Optional.of(known);
        }
      }
    }
    return Optional.empty();
  }

  /** Reads a block only if it is neither certified nor in an earlier snapshot. */
  private List<SnapshotBlock> linkBlocks(
      SnapshotDirectory snapshots, BlockCover cover, Path temporary) throws IOException {
    List<SnapshotBlock> linked = new ArrayList<>();
    if (cover.blocks().isEmpty()) {
      return linked;
    }
    Disk disk = snapshots.disk();
    Path directory = temporary.resolve(SnapshotBlock.DIRECTORY);
    disk.createDirectory(directory);
    for (Ulid ulid : cover.blocks()) {
      Path from =
          blocks
              .directoryOf(ulid)
              .orElseThrow(() -> new IllegalStateException("block " + ulid + " is not held"));
      Path to = directory.resolve(ulid.toString());
      BlockFiles.link(disk, from, to);
      Optional<Digest> known = snapshots.checksumOf(ulid, tsdb.manifest());
      Digest checksum = known.isPresent() ? known.get() : BlockFiles.checksum(to, bytes -> {});
      linked.add(new SnapshotBlock(ulid, checksum, BlockFiles.of(to)));
    }
    disk.forceDirectory(directory);
    return linked;
  }

  BlockCover cover() {
    return BlockCover.of(tsdb.manifest(), tsdb.partsInMemory(), blocks::sizeBytes);
  }

  /** A linked block has the facts that a majority certified; others are read. */
  private BackupBlock describe(Path directory, Ulid ulid, boolean isNew, LongConsumer beforeRead)
      throws IOException {
    Optional<BlockFacts> certified =
        isNew ? Optional.empty() : tsdb.manifest().part(ulid).map(ManifestPart::facts);
    BlockFacts facts =
        certified.isPresent() ? certified.get() : BlockFiles.verify(directory, beforeRead);
    try (Block block = Block.open(directory)) {
      BlockMeta meta = block.meta();
      return new BackupBlock(ulid, meta.minMs(), meta.endMs(), facts);
    }
  }

  @Override
  public void close() throws IOException {
    tsdb.close();
    blocks.close();
  }

  /**
   * The local blocks that cover all parts of a manifest. A part is covered by its own block, by its
   * immutable head in the image, or by all its parents, each as a block or in the image. Otherwise
   * it is uncovered.
   */
  record BlockCover(List<Ulid> blocks, List<Ulid> uncovered) {

    public BlockCover {
      blocks = List.copyOf(blocks);
      uncovered = List.copyOf(uncovered);
    }

    /** The size is that of a block's index and segments; empty where the block is not here. */
    static BlockCover of(
        Manifest manifest, Set<Ulid> inImage, Function<Ulid, OptionalLong> sizeBytes) {
      Set<Ulid> blocks = new LinkedHashSet<>();
      List<Ulid> uncovered = new ArrayList<>();
      for (ManifestPart part : manifest.parts()) {
        if (isHere(part, sizeBytes)) {
          blocks.add(part.ulid());
        } else if (!inImage.contains(part.ulid())) {
          List<Ulid> parents = part.parents().stream().map(Parent::ulid).toList();
          List<Ulid> here =
              parents.stream().filter(each -> sizeBytes.apply(each).isPresent()).toList();
          boolean areAll =
              parents.stream().allMatch(each -> here.contains(each) || inImage.contains(each));
          if (areAll && !parents.isEmpty()) {
            blocks.addAll(here);
          } else {
            uncovered.add(part.ulid());
          }
        }
      }
      return new BlockCover(List.copyOf(blocks), uncovered);
    }

    /** A block whose size differs from the certified one does not count. */
    private static boolean isHere(ManifestPart part, Function<Ulid, OptionalLong> sizeBytes) {
      OptionalLong here = sizeBytes.apply(part.ulid());
      BlockFacts facts = part.facts();
      return here.isPresent() && (facts == null || here.getAsLong() == facts.sizeBytes());
    }
  }

  /** This node has neither the block of a part nor a stand-in, so the log must be kept. */
  public static final class Uncovered extends IOException {
    private static final long serialVersionUID = 1;

    Uncovered(List<Ulid> parts) {
      super("neither the block nor what stands in for it is on this node: " + parts);
    }
  }
}
