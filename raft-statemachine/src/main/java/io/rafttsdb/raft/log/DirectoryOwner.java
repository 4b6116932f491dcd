package io.rafttsdb.raft.log;

import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The owner of a data directory. Files that root creates there, by starting the node or running a
 * command, would be inaccessible to the node's own user, so they are handed to the owner.
 *
 * @param user the uid; {@link #ROOT} on systems without uids
 */
public record DirectoryOwner(int user, int group) {

  private static final int ROOT = 0;
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryOwner.class);

  /** The owner of a directory, or of its nearest existing ancestor. */
  public static DirectoryOwner of(Path directory) throws IOException {
    Path there = directory.toAbsolutePath();
    while (!Files.exists(there) && there.getParent() != null) {
      there = there.getParent();
    }
    return there.getFileSystem().supportedFileAttributeViews().contains("unix")
        ? new DirectoryOwner(
            (Integer) Files.getAttribute(there, "unix:uid"),
            (Integer) Files.getAttribute(there, "unix:gid"))
        : new DirectoryOwner(ROOT, ROOT);
  }

  /** Whether this process is root, and the owner another user. */
  public boolean isServedByRoot() {
    return user != ROOT && "root".equals(System.getProperty("user.name"));
  }

  /**
   * Chowns what this process has created in a directory, including the directory itself if it is
   * new. Older files are left alone: one could be a hard link to a file that root must keep.
   */
  public void takeNew(Path directory) {
    if (isServedByRoot() && Files.isDirectory(directory)) {
      take(directory, ManagementFactory.getRuntimeMXBean().getStartTime());
    }
  }

  void take(Path directory, long sinceMs) {
    try {
      Files.walkFileTree(directory.toRealPath(), new Handover(sinceMs));
    } catch (IOException e) {
      LOG.warn(
          "restoring the owner of the files that root created in {} failed: {}; fix it"
              + " with chown -R",
          directory,
          FailureText.of(e));
    }
  }

  private final class Handover extends SimpleFileVisitor<Path> {
    private final long sinceMs;

    Handover(long sinceMs) {
      this.sinceMs = sinceMs;
    }

    @Override
    public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
        throws IOException {
      return visitFile(directory, attributes);
    }

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
      if (attributes.creationTime().toMillis() >= sinceMs
          && Files.getAttribute(file, "unix:uid", LinkOption.NOFOLLOW_LINKS).equals(ROOT)) {
        Files.setAttribute(file, "unix:gid", group, LinkOption.NOFOLLOW_LINKS);
        Files.setAttribute(file, "unix:uid", user, LinkOption.NOFOLLOW_LINKS);
      }
      return FileVisitResult.CONTINUE;
    }

    /** A file that has just vanished or is unreadable was not created by this process. */
    @Override
    public FileVisitResult visitFileFailed(Path file, IOException failure) {
      return FileVisitResult.CONTINUE;
    }
  }
}
