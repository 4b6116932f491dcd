package io.rafttsdb.cli;

import io.rafttsdb.node.activity.ActivityTracker;
import io.rafttsdb.testing.LiveFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** The kinds of file in a node's data directory, and what a disk may do to them. */
final class DataFiles {

  private static final String SHARD = "shard-0/";
  private static final String LOG = SHARD + "raft/[^/]+/current/";
  private static final String SNAPSHOT = SHARD + "snapshots/\\d+_\\d+/";

  /** A block's files have several names, of which a deletion removes one. */
  private static final String BLOCK = "(" + SHARD + "|" + SNAPSHOT + ")blocks/\\w{26}/";

  private DataFiles() {}

  enum Kind {
    LOCK("(.*/)?(in_use\\.)?lock"),
    IDENTITY("identity"),
    STARTS("starts"),
    REPLICAS("replicas"),
    CONFIGURED(SHARD + "configured"),
    SETTINGS(SHARD + "settings"),
    COMMIT_MARK(SHARD + "commit-mark"),
    TERM_AND_VOTE(LOG + "raft-meta"),
    MEMBERS(LOG + "raft-meta\\.conf"),
    CLOSED_SEGMENT(LOG + "log_\\d+-\\d+"),
    OPEN_SEGMENT(LOG + "log_inprogress_\\d+"),
    SNAPSHOT_MANIFEST(SNAPSHOT + "manifest"),
    HEAD_IMAGE(SNAPSHOT + "head"),
    HEAD_CHUNKS("(" + SNAPSHOT + "chunks_head|" + SHARD + "chunks_head/\\d+)/\\d+"),
    BLOCK_META(BLOCK + "meta\\.json"),
    BLOCK_INDEX(BLOCK + "index"),
    BLOCK_CHUNKS(BLOCK + "chunks/\\d+"),
    BLOCK_TOMBSTONES(BLOCK + "tombstones");

    private final String pattern;

    Kind(String pattern) {
      this.pattern = pattern;
    }

    List<Path> filesIn(Path data) throws IOException {
      return LiveFiles.below(data).stream()
          .filter(file -> data.relativize(file).toString().matches(pattern))
          .toList();
    }
  }

  enum Damage {
    FLIPPED_BIT,
    TRUNCATION,
    DELETION;

    /** Changes the file in place, and so under all its names. Returns what was done. */
    String inflict(Path file, RandomGenerator random) throws IOException {
      if (this == DELETION) {
        Files.delete(file);
        return "deleted " + file;
      }
      byte[] bytes = Files.readAllBytes(file);
      int used = bytes.length; // without the zeros that the log allocates ahead
      while (used > 0 && bytes[used - 1] == 0) {
        used--;
      }
      int offset = random.nextInt(Math.max(1, used));
      try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
        if (this == TRUNCATION) {
          open.setLength(offset);
          return "truncated " + file + " to " + offset + " bytes";
        }
        int bit = random.nextInt(Byte.SIZE);
        open.seek(offset);
        open.write((used == 0 ? 0 : bytes[offset]) ^ 1 << bit);
        return "flipped bit " + bit + " at offset " + offset + " of " + file;
      }
    }
  }

  /**
   * A hash of each file by its path. Locks have no content, and are made again where missing. The
   * list of running requests is no data either: every start moves it to the log.
   */
  static Map<Path, Integer> contents(Path root) throws IOException {
    Map<Path, Integer> contents = new TreeMap<>();
    for (Path file : LiveFiles.below(root)) {
      if (!file.toString().endsWith("lock") && !file.endsWith(ActivityTracker.FILE_NAME)) {
        contents.put(root.relativize(file), Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return contents;
  }

  /** Copies a directory. Names that share a file share one in the copy too. */
  static void copy(Path from, Path to) throws IOException {
    Map<Object, Path> copies = new HashMap<>();
    try (Stream<Path> all = Files.walk(from)) {
      for (Path each : all.toList()) {
        Path copy = to.resolve(from.relativize(each));
        Object key = Files.readAttributes(each, BasicFileAttributes.class).fileKey();
        Path earlier = copies.putIfAbsent(key, copy);
        if (Files.isDirectory(each)) {
          Files.createDirectories(copy);
        } else if (earlier == null) {
          Files.copy(each, copy);
        } else {
          Files.createLink(copy, earlier);
        }
      }
    }
  }
}
