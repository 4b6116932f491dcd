package io.rafttsdb.raft.log;

import io.rafttsdb.raft.log.DirectoryRefused.AccessDenied;
import io.rafttsdb.raft.log.DirectoryRefused.DirectoryInUse;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Locks a directory for one replica. Ratis takes its own lock, but only after the log has been
 * checked and perhaps truncated, which must not happen to the log of a running process.
 */
public final class DirectoryLock implements Closeable {
  public static final String FILE_NAME = "lock";

  private final FileChannel channel;

  private DirectoryLock(FileChannel channel) {
    this.channel = channel;
  }

  /** Locks a directory, creating it if necessary. */
  public static DirectoryLock take(Path directory) throws IOException, DirectoryRefused {
    FileChannel channel;
    try {
      Files.createDirectories(directory);
      channel =
          FileChannel.open(
              directory.resolve(FILE_NAME), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    } catch (AccessDeniedException e) {
      throw Files.exists(directory)
          ? new AccessDenied(Path.of(e.getFile()))
          : AccessDenied.ofMissing(directory);
    }
    boolean taken = false;
    try {
      taken = channel.tryLock() != null;
    } catch (OverlappingFileLockException e) {
      throw new DirectoryInUse(directory);
    } finally {
      if (!taken) {
        channel.close();
      }
    }
    if (!taken) {
      throw new DirectoryInUse(directory);
    }
    return new DirectoryLock(channel);
  }

  /** Whether a directory is locked, by this process or another. */
  public static boolean isTaken(Path directory) {
    try (FileChannel channel =
        FileChannel.open(directory.resolve(FILE_NAME), StandardOpenOption.WRITE)) {
      return channel.tryLock() == null;
    } catch (OverlappingFileLockException e) {
      return true;
    } catch (IOException e) {
      return false; // never locked, or take() will report the problem
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
