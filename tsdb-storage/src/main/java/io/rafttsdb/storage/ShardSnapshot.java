package io.rafttsdb.storage;

import io.rafttsdb.storage.api.BlockLimits;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.QueryFailure.MissingBlock;
import io.rafttsdb.storage.api.RateLimiter;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.head.HeadSnapshot;
import io.rafttsdb.storage.head.ImageWriter;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.SeriesExemplar;
import io.rafttsdb.storage.model.SharedMetadata;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.shard.part.Blocks;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.BlockExport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link Shard} as of one log entry. May be handed to another thread. It pins memory and files
 * until it is closed and unreachable.
 */
public final class ShardSnapshot implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ShardSnapshot.class);

  final HeadSnapshot head;
  final Disk disk;
  private final Blocks blocks;
  private final int shards;

  /** {@code shards} share the retention size, which limits the blocks of a backup. */
  ShardSnapshot(ShardState state, Blocks blocks, int shards) {
    this.shards = shards;
    this.head = state.head().snapshot();
    this.disk = state.disk();
    this.blocks = blocks;
  }

  public long index() {
    return head.index();
  }

  /** Null if the shard has none yet. */
  public @Nullable Settings settings() {
    return head.settings();
  }

  public Beginning beginning() {
    return head.manifest().beginning();
  }

  /** The key-values with this prefix, sorted by key. */
  public List<KeyValue> keyValues(String prefix) {
    return head.keyValues(prefix);
  }

  /** Sorted by family. */
  public List<SharedMetadata> metadata() {
    return head.metadata();
  }

  /** Sorted by series, and then by time. The list shares their labels with the shard. */
  public List<SeriesExemplar> exemplars() {
    List<SeriesExemplar> all = new ArrayList<>();
    head.forEachExemplar(all::add);
    all.sort(Comparator.comparing(SeriesExemplar::series));
    return all;
  }

  /**
   * SHA-256 of all state that apply depends on, except the entry's index. Equal histories give
   * equal hashes, wherever their chunks are. Throws {@link java.io.UncheckedIOException} if a chunk
   * on disk can't be read.
   */
  public byte[] stateHash() {
    return ImageWriter.hash(head);
  }

  /**
   * Writes and forces this state as blocks that Prometheus opens, into an existing directory, and
   * returns their names. The Head becomes one block if it has samples.
   */
  public List<Ulid> writeBlocks(Path directory, Ulid headName)
      throws IOException, InterruptedException {
    return new BlockExport(head, blocks, disk, directory, Pace.UNBOUNDED)
        .write(Optional.of(headName));
  }

  /**
   * For a {@link Shard#snapshotForBackup}, whose blocks stay meanwhile: as {@link #writeBlocks}, at
   * bounded rates and within the {@link BlockLimits}, and describes what was written. Throws {@link
   * MissingBlock} if a block is not on this node.
   *
   * @param term of the entry
   * @param directory may have blocks of other shards. On the file system of the shard's blocks
   *     these are linked, elsewhere copied
   * @param headName empty to leave the Head out
   */
  public ShardBackup writeBackup(
      long term, Path directory, Optional<Ulid> headName, RateLimiter writing, RateLimiter reading)
      throws IOException, InterruptedException {
    List<BackupBlock> written = new ArrayList<>();
    BlockExport export = new BlockExport(head, blocks, disk, directory, writing::await);
    Settings settings = head.settings();
    if (settings != null) {
      export = export.within(BlockLimits.of(settings, shards));
    }
    List<Ulid> precedence = export.writeByPrecedence(headName);
    for (Ulid ulid : precedence) {
      written.add(describe(directory.resolve(ulid.toString()), ulid, export, reading));
    }
    written.sort(Comparator.comparingLong(BackupBlock::minMs).thenComparing(BackupBlock::ulid));
    long cutUpToMs = head.cutUpToMs();
    long headMaxMs = head.stats().maxMs();
    boolean hasHead = headName.isPresent() && headMaxMs >= cutUpToMs;
    long writtenUpToMs = hasHead && headMaxMs != Long.MIN_VALUE ? headMaxMs + 1 : cutUpToMs;
    // A block that was imported may end after the Head.
    long upToMs = written.stream().mapToLong(BackupBlock::endMs).reduce(writtenUpToMs, Math::max);
    long newestMs = upToMs == Long.MIN_VALUE ? upToMs : upToMs - 1;
    return new ShardBackup(
        term,
        index(),
        head.settings(),
        upToMs,
        newestMs,
        written,
        precedence,
        head.turnsUpTo(newestMs));
  }

  /** A linked block has the facts that a majority certified; others are read. */
  private BackupBlock describe(Path directory, Ulid ulid, BlockExport export, RateLimiter reading)
      throws IOException {
    Optional<BlockFacts> certified =
        export.isLinked(ulid)
            ? head.manifest().part(ulid).map(ManifestPart::facts)
            : Optional.empty();
    BlockFacts facts =
        certified.isPresent() ? certified.get() : BlockFiles.verify(directory, reading::beforeRead);
    BlockMeta meta = Block.readMeta(directory);
    return new BackupBlock(ulid, meta.minMs(), meta.endMs(), facts, Block.readEncoding(directory));
  }

  /** Idempotent. Files that can't be removed only cost space, until the next start. */
  @Override
  public void close() {
    head.close();
    if (blocks instanceof PartStore.Hold held) {
      try {
        held.close();
      } catch (IOException e) {
        LOG.warn("failed to delete obsolete blocks", e);
      }
    }
  }
}
