package io.rafttsdb.storage.snapshot;

import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.BlockFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A node's local backups: directories that get their final names once they are complete and
 * durable. For one thread at a time.
 */
public record BackupDirectory(Path root, Disk disk) {

  public static final String DESCRIPTION = "raft-tsdb.json";

  private static final String TEMPORARY = ".tmp";
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9-]{1,100}");

  /**
   * The root is created with the first backup. On the blocks' file system backups take no space.
   */
  public BackupDirectory(Path root) {
    this(root, new LocalDisk());
  }

  /** Removes what a crash left unfinished. Must not run while a backup is being made. */
  public void sweep() throws IOException {
    for (Path each : BlockFiles.listIfExists(root)) {
      if (each.toString().endsWith(TEMPORARY)) {
        disk.delete(each);
      }
    }
  }

  public Path begin(String name) throws IOException {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException("name of a backup \"" + name + "\"");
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

  private Path temporary(String name) {
    return root.resolve(name + TEMPORARY);
  }

  /** Adds the description to the already forced blocks, and durably publishes the backup. */
  public Path publish(String name, byte[] description) throws IOException {
    return publish(disk, temporary(name), description, root, name);
  }

  static Path publish(Disk disk, Path backup, byte[] description, Path root, String name)
      throws IOException {
    disk.write(backup.resolve(DESCRIPTION), description);
    disk.forceDirectory(backup);
    Path target = root.resolve(name);
    disk.rename(backup, target);
    disk.forceDirectory(root);
    return target;
  }

  public List<String> names() throws IOException {
    return BlockFiles.listIfExists(root).stream()
        .map(path -> String.valueOf(path.getFileName()))
        .filter(name -> NAME.matcher(name).matches())
        .toList();
  }

  public Optional<Path> find(String name) {
    return Optional.of(name)
        .filter(text -> NAME.matcher(text).matches())
        .map(root::resolve)
        .filter(path -> Files.exists(path.resolve(DESCRIPTION)));
  }

  /** Removes a backup; a crash meanwhile leaves what {@link #sweep} removes. */
  public void delete(String name) throws IOException {
    if (find(name).isPresent()) {
      disk.rename(root.resolve(name), temporary(name));
      disk.delete(temporary(name));
    }
  }

  public void abandon(String name) throws IOException {
    disk.delete(temporary(name));
  }

  /**
   * What a backup has of one shard: its state after one entry.
   *
   * @param settings null if the shard has none yet
   * @param upToMs exclusive upper bound of the blocks' samples; {@link Long#MIN_VALUE} without any
   * @param newestMs time of the newest sample, before {@code upToMs}; {@link Long#MIN_VALUE}
   *     without any
   * @param blocks oldest first
   */
  public record ShardBackup(
      long term,
      long index,
      @Nullable Settings settings,
      long upToMs,
      long newestMs,
      List<BackupBlock> blocks) {

    public ShardBackup {
      blocks = List.copyOf(blocks);
      if (newestMs > upToMs || (newestMs == upToMs && upToMs != Long.MIN_VALUE)) {
        throw new IllegalArgumentException(
            "newest sample at " + newestMs + ", expected one before " + upToMs);
      }
    }

    /** A block of a backup, or one that is to be imported, with samples in [minMs, endMs). */
    public record BackupBlock(Ulid ulid, long minMs, long endMs, BlockFacts facts) {}
  }
}
