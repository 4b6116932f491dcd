package io.rafttsdb.raft.log;

import io.rafttsdb.raft.log.DirectoryRefused.AccessDenied;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.DirectoryStream;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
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
          "files that root has made in {} could not be given to its owner: {}; chown -R does it",
          directory,
          e.toString());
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

  /**
   * Checks at startup that this process can read and write a replica's files. Only the replica's
   * own file names count; anything else (copies, lost+found, .snapshot) is ignored.
   */
  public static final class FileAccess {

    /** Files that are written again after creation: locks, and log segments when truncated. */
    private static final Pattern WRITTEN_AGAIN = Pattern.compile("lock|in_use\\.lock|log_.*");

    /** Snapshots, blocks and head chunk files, including temporary and quarantined ones. */
    private static final Pattern DATA =
        Pattern.compile(
            "\\d+|\\d+_\\d+(\\.tmp|\\.damaged)?|[0-9A-Z]{26}(-.+|\\.tmp-for-(creation|deletion))?");

    private static final Pattern LOG = Pattern.compile("raft-meta(\\.conf)?|log_.*\\d");

    private static final Pattern ANY = Pattern.compile(".*", Pattern.DOTALL);

    private FileAccess() {}

    /**
     * Checks access before anything is changed: a file found inaccessible later would look like
     * corruption or a failing disk. {@code group} names the directory under Ratis's.
     */
    public static void check(Path directory, UUID group) throws IOException, AccessDenied {
      Path raft = directory.resolve("raft").resolve(group.toString());
      Path log = raft.resolve("current");
      require(directory);
      require(directory.resolve("lock"));
      require(raft);
      require(raft.resolve("in_use.lock"));
      requireDirectory(log, LOG);
      for (String name : List.of("snapshots", "blocks", "chunks_head", "incoming")) {
        requireDirectory(directory.resolve(name), DATA);
      }
    }

    private static void requireDirectory(Path directory, Pattern own)
        throws IOException, AccessDenied {
      require(directory);
      if (Files.isDirectory(directory)) {
        requireAll(directory, own);
      }
    }

    /** Checks a tree, without following links; of its own entries only those with these names. */
    private static void requireAll(Path tree, Pattern own) throws IOException, AccessDenied {
      if (!Files.exists(tree, LinkOption.NOFOLLOW_LINKS)) {
        return;
      }
      boolean isDirectory = Files.isDirectory(tree, LinkOption.NOFOLLOW_LINKS);
      if (!isInReach(tree, isDirectory)) {
        throw new AccessDenied(tree);
      }
      if (isDirectory) {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(tree)) {
          for (Path entry : entries) {
            if (own.matcher(String.valueOf(entry.getFileName())).matches()) {
              requireAll(entry, ANY);
            }
          }
        }
      }
    }

    private static void require(Path file) throws AccessDenied {
      if (Files.exists(file) && !isInReach(file, Files.isDirectory(file))) {
        throw new AccessDenied(file);
      }
    }

    private static boolean isInReach(Path file, boolean isDirectory) {
      boolean isWritten =
          isDirectory || WRITTEN_AGAIN.matcher(String.valueOf(file.getFileName())).matches();
      return Files.isReadable(file) && (!isWritten || Files.isWritable(file));
    }
  }
}
