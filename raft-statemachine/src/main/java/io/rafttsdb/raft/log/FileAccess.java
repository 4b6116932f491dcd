package io.rafttsdb.raft.log;

import io.rafttsdb.raft.log.DirectoryRefused.AccessDenied;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * Checks at startup that this process can read and write a replica's files. Only the replica's own
 * file names count; anything else (copies, lost+found, .snapshot) is ignored.
 */
public final class FileAccess {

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
