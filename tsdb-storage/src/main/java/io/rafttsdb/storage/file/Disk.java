package io.rafttsdb.storage.file;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The operations that change files. A change is durable only after the matching force calls; a
 * crash may keep or lose each unforced change. Reads don't go through this interface. Implemented
 * by {@link LocalDisk}, and by a disk that simulates crashes in tests.
 */
public interface Disk {

  String QUARANTINE = "quarantine";

  /** Creates a file, which must not exist, for sequential writing. */
  DiskFile create(Path file) throws IOException;

  /** Creates a directory whose parent exists. */
  void createDirectory(Path directory) throws IOException;

  /**
   * Renames atomically, replacing an existing file. Durable only after {@link #forceDirectory} of
   * the parents.
   */
  void rename(Path from, Path to) throws IOException;

  /** Creates a hard link. Durable only after {@link #forceDirectory} of its parent. */
  void link(Path existing, Path link) throws IOException;

  /** Deletes a file, or a directory recursively; does nothing if the path does not exist. */
  void delete(Path path) throws IOException;

  void forceDirectory(Path directory) throws IOException;

  /** Creates a directory unless it exists, and returns whether it did. Its parent must exist. */
  default boolean createIfMissing(Path directory) throws IOException {
    boolean isMissing = !Files.exists(directory);
    if (isMissing) {
      createDirectory(directory);
    }
    return isMissing;
  }

  /** Creates a file with this content and forces it, but not its directory. */
  default void write(Path path, byte[] content) throws IOException {
    try (DiskFile file = create(path)) {
      file.write(content, 0, content.length);
      file.force();
    }
  }

  /** Moves something damaged to {@link #QUARANTINE} beside it, for inspection. */
  default Path quarantine(Path damaged, String reason) throws IOException {
    if (!reason.matches("[a-z0-9-]+")) {
      throw new IllegalArgumentException(
          "expected a lowercase word as the quarantine reason, got " + reason);
    }
    Path parent = damaged.resolveSibling("");
    Path quarantine = damaged.resolveSibling(QUARANTINE);
    if (createIfMissing(quarantine)) {
      forceDirectory(parent);
    }
    String name = damaged.getFileName() + "-" + reason;
    Path target = quarantine.resolve(name);
    for (int i = 2; Files.exists(target); i++) {
      target = quarantine.resolve(name + "-" + i);
    }
    rename(damaged, target);
    forceDirectory(quarantine);
    forceDirectory(parent);
    return target;
  }

  /** A file that is being written sequentially. Not thread-safe. */
  public interface DiskFile extends Closeable {

    void write(byte[] bytes, int offset, int length) throws IOException;

    void overwrite(long position, byte[] bytes) throws IOException;

    long length();

    /** Makes the content durable. The name is durable only once its directory is forced. */
    void force() throws IOException;
  }
}
