package io.rafttsdb.storage.backup;

import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Tombstones;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.BlockFiles;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A directory of backups, each of which gets its name once it is complete and durable. A node fills
 * its own by {@link #begin} and {@link #publish}, one backup at a time.
 *
 * <p>Several nodes may copy into one on another volume or machine, and coordinate only through its
 * content. The node that copies holds the <em>turn</em>: the directory {@code CLUSTER.N.turn.tmp}
 * with the highest N, which is created atomically, receives the blocks, and is finally renamed to
 * the backup's name. The log can't coordinate this: a leader knows nothing of directories that
 * nodes don't share, or of another machine that fetches backups.
 */
public final class BackupDirectory {

  public static final String DESCRIPTION = "raft-tsdb.json";

  private static final String TEMPORARY = ".tmp";
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9-]{1,100}");
  public static final Pattern BACKUP = Pattern.compile("\\d{8}T\\d{6}Z-[0-9a-f]{16}");
  private static final int TIME_LENGTH = "20261125T081500Z".length();
  private static final Comparator<Path> BY_TIME =
      Comparator.comparing((Path backup) -> nameOf(backup).substring(0, TIME_LENGTH))
          .thenComparingLong(BackupDirectory::publishedMs)
          .thenComparing(BackupDirectory::nameOf);
  private static final Pattern CLUSTER = Pattern.compile("[0-9A-Za-z-]{1,64}");
  private static final Pattern WORK = Pattern.compile("(.+)\\.(\\d{1,9})\\.(turn|left)\\.tmp");
  private static final String TURN = ".turn.tmp";
  private static final String LEFT = ".left.tmp";

  /** Suffix of a backup that is being deleted, so that a partial one doesn't look complete. */
  private static final String DELETED = ".deleted.tmp";

  private final Path root;
  private final Disk disk;

  public BackupDirectory(Path root, Disk disk) {
    this.root = root;
    this.disk = disk;
  }

  // ---- a node's own directory

  /** Removes all that is unfinished, turns too: nobody may be making a backup here. */
  public void sweep() throws IOException {
    for (Path each : BlockFiles.listIfExists(root)) {
      if (each.toString().endsWith(TEMPORARY)) {
        disk.delete(each);
      }
    }
  }

  /** Creates the root if need be. On the blocks' file system a backup takes no space. */
  public Path begin(String name) throws IOException {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException("invalid backup name \"" + name + "\"");
    }
    if (disk.createIfMissing(root)) {
      Path parent = root.toAbsolutePath().getParent();
      if (parent != null) {
        disk.forceDirectory(parent);
      }
    }
    Path temporary = temporary(name);
    disk.createDirectory(temporary);
    return temporary;
  }

  /** Copies a block into a backup that has been begun, forced and verified. */
  public void fetch(String name, BackupBlock block, BackupSource source, LongConsumer beforeRead)
      throws IOException {
    Path work = temporary(name);
    new BackupWriter(work, work, this, disk, beforeRead).add(block, source, Optional.empty());
  }

  /**
   * Like {@link #fetch}, but converts the block to Prometheus's encoding; empty if all its samples
   * are deleted.
   */
  public Optional<BackupBlock> fetchConverted(
      String name, BackupBlock block, BackupSource source, LongConsumer beforeRead)
      throws IOException {
    Path work = temporary(name);
    return new BackupWriter(work, work, this, disk, beforeRead)
        .addConverted(block, source, Optional.empty());
  }

  /**
   * Deletes the samples before a time from a block of a backup that nobody reads yet. The block
   * goes if it has no later ones, and otherwise gets tombstones, which its checksum does not cover.
   * Idempotent.
   */
  public void deleteBefore(Path backup, Ulid block, long fromMs) throws IOException {
    Path directory = backup.resolve(block.toString());
    if (!Files.exists(directory) || Block.readMeta(directory).endMs() <= fromMs) {
      disk.delete(directory);
      return;
    }
    try (Block opened = Block.open(directory)) {
      opened.deleteIn(directory, disk, Tombstones.of(List.of(), Long.MIN_VALUE, fromMs - 1));
    }
  }

  private Path temporary(String name) {
    return root.resolve(name + TEMPORARY);
  }

  /** Adds the description to the already forced blocks, and durably publishes the backup. */
  public Path publish(String name, byte[] description) throws IOException {
    return publish(temporary(name), name, description);
  }

  Path publish(Path backup, String name, byte[] description) throws IOException {
    disk.write(backup.resolve(DESCRIPTION), description);
    disk.forceDirectory(backup);
    Path target = root.resolve(name);
    disk.rename(backup, target);
    disk.forceDirectory(root);
    return target;
  }

  public List<String> names() throws IOException {
    return BlockFiles.listIfExists(root).stream()
        .map(BackupDirectory::nameOf)
        .filter(name -> NAME.matcher(name).matches())
        .toList();
  }

  public Optional<Path> find(String name) {
    return Optional.of(name)
        .filter(text -> NAME.matcher(text).matches())
        .map(root::resolve)
        .filter(path -> Files.exists(path.resolve(DESCRIPTION)));
  }

  /** Removes a backup if it exists; a crash meanwhile leaves what {@link #sweep} removes. */
  public void delete(String name) throws IOException {
    if (find(name).isPresent()) {
      disk.rename(root.resolve(name), temporary(name));
      disk.delete(temporary(name));
    }
  }

  public void abandon(String name) throws IOException {
    disk.delete(temporary(name));
  }

  // ---- a directory that nodes share

  /** The published backups of all clusters, the latest date first. */
  public List<Path> copies() throws IOException {
    return list(path -> BACKUP.matcher(nameOf(path)).matches()).stream()
        .sorted(BY_TIME.reversed())
        .toList();
  }

  /** Breaks ties between backups of the same second. */
  private static long publishedMs(Path backup) {
    try {
      return Files.getLastModifiedTime(backup.resolve(DESCRIPTION)).toMillis();
    } catch (IOException e) {
      return 0; // it is being deleted
    }
  }

  /** The turn directories of a cluster, whether active or left by a node that died. */
  public List<Path> turns(String cluster) throws IOException {
    return workDirectories(cluster).stream().filter(BackupDirectory::isTurn).toList();
  }

  /**
   * Takes the turn and inherits the blocks of earlier attempts; empty if another node has it. The
   * root must exist: creating it where a volume is not mounted would fill the underlying disk.
   *
   * @param beforeRead gets the size of each read and may block, which also paces the writes
   */
  public Optional<BackupWriter> claim(String cluster, Set<Path> abandoned, LongConsumer beforeRead)
      throws IOException {
    if (!CLUSTER.matcher(cluster).matches()) {
      throw new IllegalArgumentException("invalid cluster ID \"" + cluster + "\"");
    }
    List<Path> workDirectories = workDirectories(cluster);
    if (workDirectories.stream().anyMatch(work -> isTurn(work) && !abandoned.contains(work))) {
      return Optional.empty();
    }
    long number = 1 + workDirectories.stream().mapToLong(BackupDirectory::numberOf).max().orElse(0);
    Path turn = root.resolve(cluster + "." + number + TURN);
    try {
      disk.createDirectory(turn);
    } catch (FileAlreadyExistsException e) {
      return Optional.empty();
    }
    for (Path work : workDirectories) {
      inherit(work, turn);
    }
    return Optional.of(
        new BackupWriter(
            turn, root.resolve(cluster + "." + number + LEFT), this, disk, beforeRead));
  }

  /** Renames the directory first, so that a node still writing there can't publish it. */
  private void inherit(Path work, Path turn) throws IOException {
    Path left = work;
    if (isTurn(work)) {
      left = root.resolve(nameOf(work).replace(TURN, LEFT));
      try {
        disk.rename(work, left);
      } catch (NoSuchFileException e) {
        return; // it has become a backup
      }
    }
    for (Path block : BlockFiles.list(left)) {
      if (Ulid.isUlid(nameOf(block)) && !Files.exists(turn.resolve(nameOf(block)))) {
        disk.rename(block, turn.resolve(nameOf(block)));
      }
    }
    disk.delete(left);
  }

  /** Deletes one of the {@link #copies}, and what interrupted deletes of others have left. */
  public void deleteCopy(Path backup) throws IOException {
    disk.rename(backup, backup.resolveSibling(nameOf(backup) + DELETED));
    disk.forceDirectory(root);
    for (Path deleted : list(path -> nameOf(path).endsWith(DELETED))) {
      disk.delete(deleted);
    }
  }

  private List<Path> workDirectories(String cluster) throws IOException {
    return list(path -> {
      Matcher work = WORK.matcher(nameOf(path));
      return work.matches() && work.group(1).equals(cluster);
    });
  }

  private static long numberOf(Path work) {
    Matcher name = WORK.matcher(nameOf(work));
    return name.matches() ? Long.parseLong(name.group(2)) : 0;
  }

  private static boolean isTurn(Path work) {
    return nameOf(work).endsWith(TURN);
  }

  private List<Path> list(Predicate<Path> wanted) throws IOException {
    return BlockFiles.list(root).stream().filter(wanted).toList();
  }

  static String nameOf(Path path) {
    return String.valueOf(path.getFileName());
  }
}
