package io.rafttsdb.storage;

import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.InspectedBlock;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.ShardRouting;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.BlockConverter;
import io.rafttsdb.storage.backup.ConversionTarget;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.BlockPreparation;
import io.rafttsdb.storage.shard.ForeignBlock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;
import java.util.function.UnaryOperator;

/**
 * Work on this node's files of a shard: staging imports, finding lost blocks, and keeping backups.
 * None of it changes replicated state: a staged block becomes part of the shard only through a log
 * entry.
 */
public final class ShardFiles {

  private final ShardDirectory directory;
  private final BlockWork blocks;

  ShardFiles(ShardDirectory directory, BlockWork blocks) {
    this.directory = directory;
    this.blocks = blocks;
  }

  /**
   * Opens a block of another system, to be split among all shards of a new cluster, given in order.
   */
  public static BlockImport beginImport(Path block, BlockLabels labels, List<ShardFiles> shards)
      throws IOException {
    return beginImport(block, labels, shards, Piece.WHOLE.split(shards.size()));
  }

  /** The same for any shards, with their pieces in the same order. */
  public static BlockImport beginImport(
      Path block, BlockLabels labels, List<ShardFiles> shards, List<Piece> pieces)
      throws IOException {
    List<ShardDirectory> directories = shards.stream().map(shard -> shard.directory).toList();
    return BlockImport.begin(block, labels, directories, pieces);
  }

  /** The range that an import of this block covers, whatever its meta.json says. */
  public static BlockImport.Range importRange(Path block) throws IOException {
    try (ForeignBlock foreign = ForeignBlock.open(block, BlockLabels.NONE, 1)) {
      return new BlockImport.Range(foreign.meta().minMs(), foreign.endMs());
    }
  }

  /** Reads every sample of another system's block. Throws only if it can't be opened. */
  public static InspectedBlock inspect(Path block) throws IOException {
    return BlockPreparation.inspect(block);
  }

  /** Reads only the index of a block. */
  public static void forEachSeries(Path block, Consumer<Labels> action) throws IOException {
    BlockPreparation.forEachSeries(block, action);
  }

  /** The same, with the time of each series' last sample. */
  public static void forEachSeriesEnd(Path block, ObjLongConsumer<Labels> action)
      throws IOException {
    BlockPreparation.forEachSeriesEnd(block, action);
  }

  /**
   * Writes a sound block again with other labels; empty if no sample is left. Series that become
   * equal are joined as replicas, and those that get no labels are left out.
   *
   * @param strings the names and values that the change adds or removes. With the block, they
   *     decide the name of the result
   */
  public static Optional<Path> relabel(
      Path block, UnaryOperator<Labels> change, SortedSet<String> strings, Path into)
      throws IOException, InterruptedException {
    return BlockPreparation.relabel(block, change, strings, into);
  }

  /**
   * Writes one sound block of the first replica's blocks, with its gaps filled from the others;
   * empty if no sample is left.
   */
  public static Optional<Path> rewrite(List<List<InspectedBlock>> replicas, Path into)
      throws IOException, InterruptedException {
    return BlockPreparation.rewrite(replicas, into);
  }

  /** Identifies the samples of a block that is to be imported with these labels. */
  public static Ulid importId(Path block, BlockLabels labels) throws IOException {
    return ForeignBlock.idOf(block, labels);
  }

  /**
   * The blocks in which this node is sure to have the shard's samples of the block with this {@link
   * #importId}. If there are none, it may still have them: only an import compares.
   */
  public List<ManifestPart> importedInto(Ulid id, Piece piece) {
    return BlockImport.knownIn(ShardRouting.partOf(id, piece.index(), piece.count()), directory);
  }

  /** A directory for what {@link ShardSnapshot#writeBackup} writes of a node's shards. */
  public static BackupDirectory backups(Path root) {
    return new BackupDirectory(root, new LocalDisk());
  }

  /** Locks a directory for converted blocks, and creates it if need be. Its parent must exist. */
  public static ConversionTarget convertInto(Path directory, BlockEncoding encoding)
      throws IOException {
    return new ConversionTarget(directory, new LocalDisk(), encoding);
  }

  /**
   * The size of a block's index and chunks in an encoding. Unless it has that one, this encodes
   * every sample, and needs room for an index in the directory {@code scratch}.
   */
  public static long sizeAs(BlockEncoding encoding, Path block, Path scratch, LongConsumer pace)
      throws IOException {
    return new BlockConverter(new LocalDisk(), encoding, Settings.BLOCK_RANGE_DEFAULT_MS, pace)
        .measure(block, scratch);
  }

  /** The limits that all shards of this node share. */
  public BackgroundWork background() {
    return directory.background;
  }

  /** The blocks of the manifest that this node can neither read nor rebuild. */
  public List<Ulid> missingBlocks() {
    return blocks.missing();
  }

  /** The sum of {@link Block#repeatedBytes} over the manifest's blocks that are here. */
  public long repeatedBytes() {
    long bytes = 0;
    for (ManifestPart part : directory.state.manifest().parts()) {
      try (var lease = directory.store.acquire(part.ulid()).orElse(null)) {
        bytes += lease == null ? 0 : lease.block().repeatedBytes();
      }
    }
    return bytes;
  }

  /** Grows while a block or a snapshot is being downloaded or verified. */
  public long fetchedBytes() {
    return directory.puller.files.pulledBytes.sum() + directory.puller.verifiedBytes.sum();
  }

  /** Looks for an intact local copy of a block; see {@link BlockWork#search}. */
  public void searchBlock(Ulid ulid) throws IOException {
    blocks.search(ulid);
  }

  /** Downloads a block that another node is importing; see {@link BlockWork#stage}. */
  public void stageBlock(Ulid ulid, BlockFacts facts, RemoteShard from)
      throws IOException, InterruptedException {
    blocks.stage(ulid, facts, from);
  }
}
