package io.rafttsdb.storage.shard.part;

import io.rafttsdb.storage.api.BlockFile;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockVerifier;
import io.rafttsdb.storage.block.TombstoneFile;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.Disk.DiskFile;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The files of a block that never change once it is built: meta.json, index and chunk segments.
 * Snapshots hard-link them, and nodes send them to each other. Tombstones are derived from the
 * manifest's deletes and are not among them.
 */
public final class BlockFiles {

  private static final int COPY_BYTES = 1 << 18;

  private BlockFiles() {}

  public static List<BlockFile> of(Path directory) throws IOException {
    List<BlockFile> files = new ArrayList<>();
    files.add(new BlockFile(Block.META, Files.size(directory.resolve(Block.META))));
    files.add(new BlockFile(Block.INDEX, Files.size(directory.resolve(Block.INDEX))));
    for (Path segment : list(directory.resolve(Block.CHUNKS))) {
      String name = Block.CHUNKS + "/" + segment.getFileName();
      try {
        files.add(new BlockFile(name, Files.size(segment)));
      } catch (IllegalArgumentException e) {
        throw new CorruptFile(segment, 0, "only chunk segment files", name);
      }
    }
    return files;
  }

  /** The entries of any directory, sorted by name. */
  public static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> listed = Files.list(directory)) {
      return listed.sorted().toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /** As {@link #list}; none if the directory does not exist. */
  public static List<Path> listIfExists(Path directory) throws IOException {
    return Files.exists(directory) ? list(directory) : List.of();
  }

  /** What is wanted of a directory tree, a directory before its entries. */
  public static List<Path> walk(Path directory, Predicate<Path> wanted) throws IOException {
    try (Stream<Path> tree = Files.walk(directory)) {
      return tree.filter(wanted).toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /** The size of all files below a directory; 0 if it does not exist. */
  public static long bytesIn(Path directory) throws IOException {
    return Files.exists(directory)
        ? walk(directory, Files::isRegularFile).stream()
            .mapToLong(file -> file.toFile().length())
            .sum()
        : 0;
  }

  /** Bytes of index and segments, as {@link BlockFacts} count them. */
  public static long countedBytes(List<BlockFile> files) {
    return files.stream().filter(BlockFile::isCounted).mapToLong(BlockFile::sizeBytes).sum();
  }

  /** Creates a directory of hard links to a block's files. Forces it, but not its parent. */
  public static void link(Disk disk, Path from, Path to) throws IOException {
    link(disk, from, to, disk::link);
  }

  /** Creates a directory with copies of a block's files. Forces them and it, but not its parent. */
  public static void copyBlock(Disk disk, Path from, Path to) throws IOException {
    link(disk, from, to, (file, copy) -> copy(disk, file, copy));
  }

  @FunctionalInterface
  private interface Link {
    void make(Path from, Path to) throws IOException;
  }

  private static void link(Disk disk, Path from, Path to, Link link) throws IOException {
    disk.createDirectory(to);
    disk.createDirectory(to.resolve(Block.CHUNKS));
    for (BlockFile file : of(from)) {
      link.make(from.resolve(file.name()), to.resolve(file.name()));
    }
    disk.forceDirectory(to.resolve(Block.CHUNKS));
    disk.forceDirectory(to);
  }

  /**
   * Durably links a block into another directory of blocks that lacks it, so that a backup takes no
   * space and outlives the block. Copies the files if that directory is on another volume or does
   * not support hard links.
   *
   * @param disk used for copies, so it bounds their rate
   * @param lease held until this returns
   * @param deletes written as tombstones of the exported block
   */
  public static void export(Disk disk, Lease lease, PartDeletes deletes, Path blocks)
      throws IOException {
    Path from = lease.block().directory();
    Path target = blocks.resolve(lease.block().meta().ulid().toString());
    Path temporary = target.resolveSibling(target.getFileName() + BlockDirectory.CREATION);
    disk.delete(temporary);
    try {
      Link link = (file, copy) -> linkOrCopy(disk, file, copy);
      link(disk, from, temporary, link);
      link.make(from.resolve(Block.TOMBSTONES), temporary.resolve(Block.TOMBSTONES));
      lease.block().deleteIn(temporary, disk, deletes.tombstonesOf(lease.block()));
      disk.forceDirectory(temporary);
      disk.rename(temporary, target);
    } catch (IOException | RuntimeException e) {
      disk.delete(temporary);
      throw e;
    }
    disk.forceDirectory(blocks);
  }

  /** Copies after any failure to link, since no error portably means "different file system". */
  public static void linkOrCopy(Disk disk, Path from, Path to) throws IOException {
    try {
      disk.link(from, to);
    } catch (IOException | UnsupportedOperationException e) {
      try {
        copy(disk, from, to);
      } catch (IOException failure) {
        failure.addSuppressed(e);
        throw failure;
      }
    }
  }

  private static void copy(Disk disk, Path from, Path to) throws IOException {
    byte[] piece = new byte[COPY_BYTES];
    try (InputStream in = Files.newInputStream(from);
        DiskFile out = disk.create(to)) {
      for (int read = in.read(piece); read >= 0; read = in.read(piece)) {
        out.write(piece, 0, read);
      }
      out.force();
    }
  }

  /** Adds an empty tombstones file if there is none; a block can't be opened without one. */
  public static void complete(Disk disk, Path directory) throws IOException {
    Path tombstones = directory.resolve(Block.TOMBSTONES);
    if (!Files.exists(tombstones)) {
      TombstoneFile.writeEmpty(disk, tombstones);
      disk.forceDirectory(directory);
    }
  }

  /** Checks every byte of a completed block. {@code beforeRead} may make each read wait. */
  public static BlockFacts verify(Path directory, LongConsumer beforeRead) throws IOException {
    BlockVerifier.Verified found = BlockVerifier.verifyAndHash(directory, beforeRead);
    BlockMeta meta = found.meta();
    return new BlockFacts(
        Digest.of(found.checksum()),
        countedBytes(of(directory)),
        meta.stats().series(),
        meta.stats().chunks(),
        meta.stats().samples());
  }

  /**
   * The {@link BlockFacts} checksum of a block as it is on disk, without verifying the block. That
   * is enough for a certified one, whose bytes a majority has verified.
   */
  public static Digest checksum(Path directory, LongConsumer beforeRead) throws IOException {
    return Digest.of(BlockVerifier.checksum(directory, beforeRead));
  }
}
