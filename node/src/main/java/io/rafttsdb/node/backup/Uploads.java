package io.rafttsdb.node.backup;

import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.QuestionFormat;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Blocks uploaded in pieces, kept until they are imported or the node restarts. */
final class Uploads {

  /**
   * Takes a piece of a file, from a client or another node. The parameters say where it belongs.
   */
  static final PeerRoute<byte[], byte[]> ROUTE =
      ShardHolder.route("POST", "/api/v1/admin/tsdb/upload", Access.ADMIN)
          .asks(QuestionFormat.BYTES);

  private static final String DIRECTORY = "uploads";

  /** The files of a block; no others are accepted. */
  private static final Pattern FILE =
      Pattern.compile("index|meta\\.json|tombstones|chunks/[0-9]{6}");

  /** The small files that tell a block from before a delete from the same block after it. */
  private static final Set<String> IDENTIFYING = Set.of("meta.json", "tombstones");

  /** With this many blocks pending, the sender must import one, or the node must be restarted. */
  private static final int BLOCKS_MAX = 16;

  /** Small, since a block is sent to several nodes at once. */
  private static final int SENT_BYTES = 1 << 20;

  /**
   * Two backups may have different files under one ULID, so uploads are kept apart by content.
   *
   * @param content the sender's hash of all files; null if the request names none
   */
  record Upload(Ulid block, @Nullable Ulid content) {}

  private final Path directory;

  Uploads(Path data) {
    this.directory = data.resolve(DIRECTORY);
  }

  /** Removes the uploads from before the restart. */
  void sweep() throws IOException {
    DurableFiles.delete(directory);
  }

  private Path homeOf(Upload upload) {
    return directory.resolve(upload.block + (upload.content == null ? "" : "-" + upload.content));
  }

  Path of(Upload upload) {
    return homeOf(upload).resolve(upload.block.toString());
  }

  /**
   * The sizes from which to resume. A sender that does not name the content has to repeat the
   * identifying files, so that {@link #take} can compare them.
   */
  synchronized SortedMap<String, Long> sizes(Upload upload) throws IOException {
    Path root = of(upload);
    SortedMap<String, Long> sizes = new TreeMap<>();
    if (Files.isDirectory(root)) {
      sizes.putAll(Backups.sizes(root, path -> Files.isRegularFile(root.resolve(path))));
    }
    if (upload.content == null) {
      sizes.keySet().removeAll(IDENTIFYING);
    }
    return sizes;
  }

  /**
   * Writes a piece and returns the file's size. A piece may be repeated, but must not leave a gap.
   * One that contradicts the earlier pieces discards the upload.
   */
  synchronized long take(Upload upload, String file, long offset, byte[] bytes)
      throws BackupFailure, IOException {
    if (!FILE.matcher(file).matches()) {
      throw new BackupFailure(Kind.REFUSED, "expected a file of a block, got \"" + file + "\"");
    }
    if (!Files.exists(homeOf(upload)) && Files.exists(directory) && count() >= BLOCKS_MAX) {
      throw new BackupFailure(
          Kind.NOT_NOW,
          BLOCKS_MAX
              + " uploaded blocks are already waiting to be imported on this node; retry later");
    }
    Path path = of(upload).resolve(file);
    long size = Files.exists(path) ? Files.size(path) : 0;
    if (offset < 0 || offset > size) {
      throw new BackupFailure(
          Kind.REFUSED,
          "cannot resume the upload of "
              + file
              + ": expected an offset of at most "
              + size
              + ", got "
              + offset
              + "; this node has restarted, or the upload began on another node");
    }
    if (offset < size && !repeats(path, offset, bytes)) {
      delete(upload);
      throw new BackupFailure(
          Kind.REFUSED,
          "an unfinished upload of block "
              + upload.block
              + " had a different "
              + file
              + " file and has been discarded: run the command again");
    }
    Files.createDirectories(path.resolveSibling("."));
    try (FileChannel channel =
        FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      channel.position(offset);
      for (ByteBuffer left = ByteBuffer.wrap(bytes); left.hasRemaining(); ) {
        int _ = channel.write(left);
      }
      return channel.size();
    }
  }

  /** An empty piece says that the sender's file ends there, and so is shorter than this one. */
  private static boolean repeats(Path file, long offset, byte[] bytes) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(offset);
      byte[] there = in.readNBytes(bytes.length);
      return bytes.length > 0 && Arrays.equals(there, 0, there.length, bytes, 0, there.length);
    }
  }

  private long count() throws IOException {
    try (Stream<Path> blocks = Files.list(directory)) {
      return blocks.count();
    }
  }

  synchronized void delete(Upload upload) throws IOException {
    DurableFiles.delete(homeOf(upload));
  }

  /** Uploads a block of this node to another. */
  static void send(Path block, Upload upload, ShardHolder to)
      throws BackupFailure, IOException, InterruptedException {
    var route = ROUTE.with("block", upload.block).with("content", "" + upload.content);
    for (String file : Backups.sizes(block.toRealPath(), FILE.asMatchPredicate()).keySet()) {
      try (InputStream in = Files.newInputStream(block.resolve(file))) {
        long offset = 0;
        byte[] piece;
        do {
          piece = in.readNBytes(SENT_BYTES);
          var _ = to.ask(route.with("file", file).with("offset", offset), piece);
          offset += piece.length;
        } while (piece.length == SENT_BYTES);
      }
    }
  }
}
