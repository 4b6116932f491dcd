package io.rafttsdb.storage.backup;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock.Source;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.BlockFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.function.DoubleConsumer;

/**
 * A directory that receives converted blocks. Each appears complete and verified or not at all, and
 * none that is there is ever replaced. Sources are only read. Not thread-safe.
 */
public final class ConversionTarget implements Closeable {

  /** Holds the lock and the block in progress. It stays until a conversion is complete. */
  public static final String UNFINISHED = "convert.tmp";

  private final Path root;
  private final Path scratch;
  private final Disk disk;
  private final BlockEncoding encoding;
  private final FileChannel lock;

  public ConversionTarget(Path root, Disk disk, BlockEncoding encoding) throws IOException {
    this.root = root;
    this.disk = disk;
    this.encoding = encoding;
    Path work = root.resolve(UNFINISHED);
    this.scratch = work.resolve("blocks");
    if (disk.createIfMissing(root)) {
      disk.forceDirectory(root.toAbsolutePath().resolveSibling(""));
    }
    disk.createIfMissing(work);
    this.lock =
        FileChannel.open(work.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      if (!tryLock()) {
        throw new IOException("another conversion is writing to " + root + "; wait until it ends");
      }
    } catch (IOException e) {
      lock.close();
      throw e;
    }
  }

  private boolean tryLock() throws IOException {
    try {
      return lock.tryLock() != null;
    } catch (OverlappingFileLockException e) {
      return false;
    }
  }

  /**
   * Converts a block; empty if all its samples are deleted.
   *
   * @param progress gets the share of the block that is done
   */
  public Optional<BackupBlock> add(Path block, DoubleConsumer progress) throws IOException {
    return convert(
        block, BlockFiles.checksum(block, _ -> {}), Settings.BLOCK_RANGE_DEFAULT_MS, progress);
  }

  /** Converts a block of a backup, which must match its description. */
  public Optional<BackupBlock> add(
      Path backup, BackupBlock block, long blockRangeMs, DoubleConsumer progress)
      throws IOException {
    Optional<String> damage = block.damageIn(backup);
    if (damage.isPresent()) {
      throw new IOException(
          block.isIn(backup) ? "it is damaged: " + damage.get() : "it is missing or truncated");
    }
    return convert(
        backup.resolve(block.ulid().toString()), block.facts().checksum(), blockRangeMs, progress);
  }

  /** Copies the exemplars of a backup, which must match its description. */
  public void add(Path backup, ExemplarFile exemplars) throws IOException {
    clearScratch();
    exemplars.copy(new LocalSource(backup), disk, scratch);
    disk.rename(scratch.resolve(ExemplarFile.NAME), root.resolve(ExemplarFile.NAME));
  }

  private Optional<BackupBlock> convert(
      Path block, Digest checksum, long blockRangeMs, DoubleConsumer progress) throws IOException {
    Path tombstones = block.resolve(Block.TOMBSTONES);
    Source source =
        BlockConverter.sourceOf(
            checksum,
            Files.exists(tombstones)
                ? Files.newInputStream(tombstones)
                : InputStream.nullInputStream());
    BlockConverter converter = new BlockConverter(disk, encoding, blockRangeMs, _ -> {});
    String name = BackupDirectory.nameOf(block);
    Path target = root.resolve(name);
    Optional<BackupBlock> resumed = converter.resume(target, source);
    if (resumed.isPresent()) {
      disk.forceDirectory(root); // a kill may have come right after the rename
      return resumed;
    }
    clearScratch();
    try {
      Optional<BackupBlock> converted = converter.convert(block, source, scratch, progress);
      if (Files.exists(target)) {
        requireSame(target, converted, converter, source);
      } else if (converted.isPresent()) {
        disk.rename(scratch.resolve(name), target);
        disk.forceDirectory(root);
      }
      return converted;
    } finally {
      disk.delete(scratch);
    }
  }

  private static void requireSame(
      Path target, Optional<BackupBlock> converted, BlockConverter converter, Source source)
      throws IOException {
    String problem = target + " already exists with other content; move it away";
    BackupBlock found;
    try {
      found = converter.verify(target, source);
    } catch (IOException e) {
      throw new IOException(problem, e);
    }
    if (!converted.equals(Optional.of(found))) {
      throw new IOException(problem);
    }
  }

  private void clearScratch() throws IOException {
    disk.delete(scratch);
    disk.createDirectory(scratch);
  }

  /** Atomically writes the description that makes the directory a backup. */
  public void describe(byte[] description) throws IOException {
    clearScratch();
    Path written = scratch.resolve(BackupDirectory.DESCRIPTION);
    disk.write(written, description);
    disk.rename(written, root.resolve(BackupDirectory.DESCRIPTION));
    disk.forceDirectory(root);
  }

  /**
   * Ends a complete conversion: removes the receipts and the lock, which only a retry would need.
   */
  public void finish() throws IOException {
    for (Path block : BlockFiles.list(root)) {
      if (Ulid.isUlid(BackupDirectory.nameOf(block))) {
        disk.delete(block.resolve(BlockConverter.RECEIPT));
      }
    }
    lock.close(); // NFS can't remove a directory with an open file
    disk.delete(root.resolve(UNFINISHED));
    disk.forceDirectory(root);
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
