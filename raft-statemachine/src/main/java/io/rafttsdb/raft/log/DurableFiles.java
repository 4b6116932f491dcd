package io.rafttsdb.raft.log;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Changes to a node's files outside the storage. All but {@link #delete} are forced, so that they
 * survive a power loss.
 */
public final class DurableFiles {
  private static final int REWRITTEN_BYTES = 256 << 10;

  private DurableFiles() {}

  /** Forces a file or a directory. */
  static void force(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /**
   * Forces a file, or a directory with all that is in it, also behind symbolic links. What can't be
   * opened or listed is left to whoever needs it, who can tell damage from wrong permissions.
   */
  public static void forceAll(Path root) throws IOException {
    forceAll(root, new HashSet<>());
  }

  /** Snapshots are hard links, and symbolic links may form a circle, so each file is noted. */
  private static void forceAll(Path path, Set<Object> forced) throws IOException {
    List<Path> entries = List.of();
    FileChannel channel;
    try {
      BasicFileAttributes file = Files.readAttributes(path, BasicFileAttributes.class);
      // Closing any descriptor of a lock file would release this process's lock on it.
      if (file.isOther()
          || path.endsWith(DirectoryLock.FILE_NAME)
          || !forced.add(Objects.requireNonNullElse(file.fileKey(), path))) {
        return;
      }
      if (file.isDirectory()) {
        try (Stream<Path> listed = Files.list(path)) {
          entries = listed.toList();
        }
      }
      channel = FileChannel.open(path, StandardOpenOption.READ);
    } catch (IOException | UncheckedIOException unreadable) {
      return;
    }
    try (channel) {
      channel.force(true);
    } catch (IOException e) {
      throw new IOException(path + " can't be synced to its disk: " + e.getMessage(), e);
    }
    for (Path entry : entries) {
      forceAll(entry, forced);
    }
  }

  /** Forces the directory that has the name of this file or directory. */
  public static void forceParent(Path path) throws IOException {
    Path parent = path.toAbsolutePath().getParent();
    if (parent != null) {
      force(parent);
    }
  }

  /**
   * Forces what another process has written. If its fsync failed, Linux keeps the bytes in memory
   * but takes them for stored, so they are written again.
   */
  static void rewrite(Path file) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer buffer = ByteBuffer.allocate(REWRITTEN_BYTES);
      long position = 0;
      while (channel.read(buffer.clear(), position) > 0) {
        buffer.flip();
        while (buffer.hasRemaining()) {
          position += channel.write(buffer, position);
        }
      }
      channel.force(true);
    }
  }

  /** Cuts a file to at most this length, and forces it. */
  static void truncate(Path file, long sizeBytes) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(sizeBytes);
      channel.force(true);
    }
  }

  /** Replaces a file atomically, even across a crash, by way of a temporary one beside it. */
  public static void replace(Path file, Path temporary, byte[] bytes) throws IOException {
    try (FileChannel channel =
        FileChannel.open(
            temporary,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      ByteBuffer buffer = ByteBuffer.wrap(bytes);
      while (buffer.hasRemaining()) {
        channel.write(buffer);
      }
      channel.force(true);
    }
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    forceParent(file);
  }

  /** Deletes a directory with all that is in it, if it exists. */
  public static void delete(Path root) throws IOException {
    if (Files.exists(root)) {
      try (Stream<Path> all = Files.walk(root)) {
        for (Path path : all.toList().reversed()) { // a directory after what is in it
          Files.deleteIfExists(path);
        }
      } catch (UncheckedIOException e) {
        throw new IOException(root + " can't be deleted", e);
      }
    }
  }
}
