package io.rafttsdb.storage.backup;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock.Source;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.TombstoneFile;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.Disk.DiskFile;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.BlockFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies one backup into a {@link BackupDirectory}. In a directory that nodes share, it holds the
 * <em>turn</em>, a lock that keeps other nodes from copying meanwhile. A block's index and chunks
 * never change, so they are hard-linked from an earlier backup or kept from an earlier attempt
 * where possible. Every block is read back and verified, including linked ones, since a link shares
 * its file's damage. Not thread-safe, except for {@link #beat} and {@link #copiedBytes}.
 */
public final class BackupWriter {

  private static final Logger log = LoggerFactory.getLogger(BackupWriter.class);

  /** The files of a block; nothing else is written, whatever the source lists. */
  private static final Pattern FILE =
      Pattern.compile("index|meta\\.json|tombstones|chunks/[0-9]{6}");

  private static final int PIECE_BYTES = 1 << 18;

  /** Holds the block that is being converted, in both encodings. */
  private static final String CONVERTING = "converting";

  /**
   * The temporary name of a hard link that is about to replace a damaged file in an earlier backup.
   */
  private static final String REPAIRING = "repairing";

  private final Path work;
  private final Path left;
  private final BackupDirectory backups;
  private final Disk disk;
  private final LongConsumer beforeRead;
  private final AtomicLong copiedBytes = new AtomicLong();
  private boolean hasLinks = true;

  /** {@code left} is what the work directory is renamed to if the turn is given up. */
  BackupWriter(Path work, Path left, BackupDirectory backups, Disk disk, LongConsumer beforeRead) {
    this.work = work;
    this.left = left;
    this.backups = backups;
    this.disk = disk;
    this.beforeRead = beforeRead;
  }

  /** A heartbeat: sets the directory's modification time. The clocks of nodes may differ. */
  public void beat(Instant now) throws IOException {
    Files.setLastModifiedTime(work, FileTime.from(now));
  }

  public long copiedBytes() {
    return copiedBytes.get();
  }

  /** Adds a block, forced and verified, linking to an earlier backup there if possible. */
  public void add(BackupBlock block, BackupSource source, Optional<Path> earlier)
      throws IOException {
    Path target = work.resolve(block.ulid().toString());
    if (Files.exists(target.resolve(BlockConverter.RECEIPT))) {
      disk.delete(target); // an earlier attempt wanted another encoding
    }
    fetch(block, source, earlier, target);
  }

  public void add(ExemplarFile exemplars, BackupSource source) throws IOException {
    beforeRead.accept(exemplars.sizeBytes());
    exemplars.copy(source, disk, work);
    copiedBytes.addAndGet(exemplars.sizeBytes());
  }

  /**
   * Adds a block in Prometheus's encoding and returns it; empty if all its samples are deleted. The
   * work is done in the backup directory, so the source needs no space for it.
   *
   * @param earlier is linked instead if it was converted from the same block and tombstones
   */
  public Optional<BackupBlock> addConverted(
      BackupBlock block, BackupSource source, Optional<EarlierCopy> earlier) throws IOException {
    String name = block.ulid().toString();
    Path target = work.resolve(name);
    Source origin = block.asSource(source);
    BlockConverter converter =
        new BlockConverter(
            disk, BlockEncoding.PROMETHEUS, Settings.BLOCK_RANGE_DEFAULT_MS, beforeRead);
    Optional<BackupBlock> resumed = converter.resume(target, origin);
    if (resumed.isPresent()) {
      return resumed;
    }
    disk.delete(target);
    if (earlier.isPresent()
        && origin.equals(earlier.get().block.source())
        && reuse(earlier.get(), target)) {
      return Optional.of(earlier.get().block);
    }
    Path scratch = work.resolve(CONVERTING);
    Path stored = scratch.resolve("stored");
    disk.createDirectory(scratch);
    try {
      disk.createDirectory(stored);
      fetch(block, source, Optional.empty(), stored.resolve(name));
      Optional<BackupBlock> converted = convert(converter, stored.resolve(name), origin, scratch);
      if (converted.isPresent()) {
        disk.rename(scratch.resolve(name), target);
        copiedBytes.addAndGet(converted.get().facts().sizeBytes());
      }
      return converted;
    } finally {
      disk.delete(scratch);
    }
  }

  private static Optional<BackupBlock> convert(
      BlockConverter converter, Path block, Source origin, Path into) throws IOException {
    try {
      return converter.convert(block, origin, into, _ -> {});
    } catch (CorruptFile | InterruptedIOException | ClosedByInterruptException e) {
      throw e;
    } catch (IOException e) {
      throw new IOException(
          "converting block "
              + block.getFileName()
              + " failed: "
              + e.getMessage()
              + ". It takes several times the space in Prometheus's encoding; to keep it dense, use"
              + " backup.encoding = stored or `backup --encoding stored`",
          e);
    }
  }

  /** Links or copies an earlier conversion; false if it is damaged. */
  private boolean reuse(EarlierCopy earlier, Path target) throws IOException {
    Ulid ulid = earlier.block.ulid();
    Path from = earlier.backup.resolve(ulid.toString());
    Optional<Refusal> damage;
    try {
      BackupSource source = new LocalSource(earlier.backup);
      Map<String, Long> files = new TreeMap<>(source.files(ulid));
      // A converted block has no tombstones, whatever has happened to that file since.
      files
          .keySet()
          .removeIf(name -> !FILE.matcher(name).matches() || name.equals(Block.TOMBSTONES));
      var _ = fill(target, ulid, source, files, Optional.of(from));
      BlockFiles.complete(disk, target);
      damage = compare(target, earlier.block);
    } catch (ClosedByInterruptException e) {
      throw e;
    } catch (IOException e) {
      damage = Refusal.because(FailureText.of(e));
    }
    if (damage.isPresent()) {
      log.warn("can't reuse {}; converting the block again: {}", from, damage.get().reason());
      disk.delete(target);
    }
    return damage.isEmpty();
  }

  private void fetch(BackupBlock block, BackupSource source, Optional<Path> earlier, Path target)
      throws IOException {
    Map<String, Long> files = source.files(block.ulid());
    for (String name : files.keySet()) {
      if (!FILE.matcher(name).matches()) {
        throw new IOException(
            "expected a file of block " + block.ulid() + ", got \"" + name + "\"");
      }
    }
    Optional<Path> linkable = earlier.map(backup -> backup.resolve(block.ulid().toString()));
    if (fill(target, block.ulid(), source, files, linkable)) {
      Optional<Refusal> found = compare(target, block);
      if (found.isEmpty()) {
        return;
      }
      log.warn(
          "block {} is damaged in {}; copying it again: {}",
          block.ulid(),
          earlier.map(Path::toString).orElse("the files of an earlier attempt"),
          found.get().reason());
      disk.delete(target);
      var _ = fill(target, block.ulid(), source, files, Optional.empty());
    }
    Optional<Refusal> found = compare(target, block);
    if (found.isPresent()) {
      disk.delete(target);
      throw new IOException(
          "block "
              + block.ulid()
              + " failed verification after it was copied: "
              + found.get().reason()
              + ". Check the source and backup disks");
    }
  }

  /** Fills a block's directory; returns whether any file was reused or linked instead of copied. */
  private boolean fill(
      Path target, Ulid block, BackupSource source, Map<String, Long> files, Optional<Path> earlier)
      throws IOException {
    boolean isReused = false;
    disk.createIfMissing(target);
    disk.createIfMissing(target.resolve(Block.CHUNKS));
    for (Map.Entry<String, Long> file : files.entrySet()) {
      String name = file.getKey();
      Path to = target.resolve(name);
      if (isFixed(name)
          && reuseFile(to, file.getValue(), earlier.map(from -> from.resolve(name)))) {
        isReused = true;
      } else {
        disk.delete(to);
        copy(block, name, source, to);
      }
    }
    disk.forceDirectory(target.resolve(Block.CHUNKS));
    disk.forceDirectory(target);
    return isReused;
  }

  /** Whether this file of a block never changes, so that backups can share it. */
  private static boolean isFixed(String name) {
    return name.equals("index") || name.startsWith(Block.CHUNKS);
  }

  /** Keeps the file of an earlier attempt, or links that of an earlier backup. */
  private boolean reuseFile(Path file, long sizeBytes, Optional<Path> earlier) throws IOException {
    if (!hasSize(file, sizeBytes)) {
      disk.delete(file);
      if (earlier.isEmpty() || !hasSize(earlier.get(), sizeBytes) || !link(earlier.get(), file)) {
        return false;
      }
    }
    // The file may not be on disk yet: it may come from an attempt that was killed, or from an
    // earlier backup that another program has copied here.
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      channel.force(true);
      return true;
    } catch (ClosedByInterruptException e) {
      throw e;
    } catch (IOException e) {
      log.warn("can't reuse {}; copying it again: {}", file, FailureText.of(e));
      return false;
    }
  }

  private static boolean hasSize(Path file, long sizeBytes) throws IOException {
    return Files.isRegularFile(file) && Files.size(file) == sizeBytes;
  }

  private boolean link(Path from, Path to) {
    if (!hasLinks) {
      return false;
    }
    try {
      disk.link(from, to);
      return true;
    } catch (IOException | UnsupportedOperationException e) {
      hasLinks = false;
      log.warn(
          "{} does not support hard links, so each backup there is a full copy: {}",
          work.getParent(),
          FailureText.of(e));
      return false;
    }
  }

  private void copy(Ulid block, String name, BackupSource source, Path to) throws IOException {

    byte[] piece = new byte[PIECE_BYTES];
    try (InputStream in = source.open(block, name);
        DiskFile out = disk.create(to)) {
      for (int read = in.read(piece); read >= 0; read = in.read(piece)) {
        beforeRead.accept(read);
        out.write(piece, 0, read);

        copiedBytes.addAndGet(read);
      }
      out.force();
    } catch (IOException e) {
      disk.delete(to); // Linux would report the next attempt's fsync as a success
      throw e;
    }
    // The block's checksum does not cover the tombstones.
    if (name.equals(Block.TOMBSTONES)) {
      long _ = TombstoneFile.check(to, _ -> {});
    }
  }

  /** What is wrong with a copied block; empty if nothing is. */
  private Optional<Refusal> compare(Path directory, BackupBlock block)
      throws ClosedByInterruptException {
    try {
      Digest found = BlockFiles.checksum(directory, beforeRead);
      Digest expected = block.facts().checksum();
      return found.equals(expected)
          ? Optional.empty()
          : Refusal.because("its SHA-256 checksum is " + found + ", expected " + expected);
    } catch (ClosedByInterruptException e) {
      throw e; // says nothing about the block
    } catch (IOException e) {
      return Refusal.because(FailureText.of(e));
    }
  }

  /** Whether an added block is a link to that of an earlier backup, which is then sound too. */
  public boolean isSharedWith(Path earlier, Ulid block) throws IOException {
    return fixedFiles(block).stream()
        .allMatch(file -> isSame(work.resolve(file), earlier.resolve(file)));
  }

  /**
   * Replaces an added block's damaged or missing files in an earlier backup with links to the new
   * ones. That backup must list the block with the same checksum. A failure to replace a file is
   * only logged, since the new backup matters more.
   */
  public void repair(Path earlier, Ulid block) throws IOException {
    for (Path file : fixedFiles(block)) {
      replaceIfDamaged(earlier.resolve(file), work.resolve(file));
    }
  }

  /** The files of a block that never change, relative to the backup's directory. */
  private List<Path> fixedFiles(Ulid block) throws IOException {
    return new LocalSource(work)
        .files(block).keySet().stream()
            .filter(BackupWriter::isFixed)
            .map(file -> Path.of(block.toString(), file))
            .toList();
  }

  private static boolean isSame(Path one, Path other) {
    try {
      return Files.isSameFile(one, other);
    } catch (IOException e) {
      return false;
    }
  }

  private void replaceIfDamaged(Path file, Path sound) throws ClosedByInterruptException {
    Path link = work.resolve(REPAIRING);
    try {
      disk.delete(link);
      if (hasLinks && !hasContentOf(sound, file) && link(sound, link)) {
        disk.rename(link, file);
        disk.forceDirectory(Objects.requireNonNull(file.getParent()));
        log.warn("{} was damaged or missing, and has been repaired", file);
      }
    } catch (ClosedByInterruptException e) {
      throw e;
    } catch (IOException e) {
      log.warn("can't repair {}; use another backup: {}", file, FailureText.of(e));
    }
  }

  private boolean hasContentOf(Path sound, Path file) throws ClosedByInterruptException {
    try {
      beforeRead.accept(Files.size(file));
      return Files.mismatch(sound, file) < 0;
    } catch (ClosedByInterruptException e) {
      throw e;
    } catch (IOException e) {
      return false;
    }
  }

  /** Durably publishes the backup, after deleting unneeded blocks of earlier attempts. */
  public Path publish(String name, byte[] description, List<BackupBlock> blocks)
      throws IOException {
    Set<String> wanted =
        blocks.stream().map(block -> block.ulid().toString()).collect(Collectors.toSet());
    for (Path each : BlockFiles.list(work)) {
      if (!each.endsWith(ExemplarFile.NAME)) {
        boolean isWanted = wanted.contains(BackupDirectory.nameOf(each));
        disk.delete(isWanted ? each.resolve(BlockConverter.RECEIPT) : each);
      }
    }
    return backups.publish(work, name, description);
  }

  /** Gives up the turn. What was copied is kept for the next attempt. */
  public void breakOff() throws IOException {
    try {
      if (BlockFiles.list(work).isEmpty()) {
        disk.delete(work);
      } else {
        disk.rename(work, left);
      }
    } catch (NoSuchFileException e) {
      log.info("another backup run took over the unfinished backup in {}", work.getParent());
    }
  }

  /** A block as an earlier backup in the same directory has it. */
  public record EarlierCopy(Path backup, BackupBlock block) {}
}
