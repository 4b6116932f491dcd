package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.api.DiskRoom;
import io.rafttsdb.storage.api.RateLimiter;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Downloads files from other nodes, resuming partial downloads. It checks only lengths; the caller
 * verifies the content. Thread-safe as long as the threads work on different files.
 */
public final class FilePull {
  private static final int PIECE_BYTES = 64 << 10;

  private final RateLimiter rate;
  private final DiskRoom room;
  public final LongAdder pulledBytes = new LongAdder();

  /** No block is downloaded that would make the disk full, since the node would have to stop. */
  public FilePull(RateLimiter rate, DiskRoom room) {
    this.rate = rate;
    this.room = room;
  }

  @FunctionalInterface
  public interface Opening {
    InputStream at(long offset) throws IOException, InterruptedException;
  }

  /** Downloads the rest of a file and forces it; after a failure the next call resumes. */
  public void pull(Path target, long sizeBytes, Opening opening)
      throws IOException, InterruptedException {
    pull(target, sizeBytes, opening, room::repairBytes);
  }

  /**
   * The same for a snapshot's own files. The reserve is meant for those too, and a node may need
   * them to learn what it can delete.
   */
  public void pullImage(Path target, long sizeBytes, Opening opening)
      throws IOException, InterruptedException {
    pull(target, sizeBytes, opening, room::urgentBytes);
  }

  private void pull(Path target, long sizeBytes, Opening opening, LongSupplier roomBytes)
      throws IOException, InterruptedException {
    Path parent = target.toAbsolutePath().getParent();
    if (parent != null) {
      Files.createDirectories(parent);
    }
    long have = Files.exists(target) ? Files.size(target) : 0;
    if (have > sizeBytes) {
      Files.delete(target);
      have = 0;
    }
    require(target, sizeBytes - have, roomBytes.getAsLong(), 0);
    if (have < sizeBytes || !Files.exists(target)) {
      try (OutputStream out =
          Files.newOutputStream(target, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
        if (have < sizeBytes) {
          try (InputStream in = opening.at(have)) {
            copy(in, out, sizeBytes - have, target, roomBytes);
          }
        }
      }
    }
    try (FileChannel channel = FileChannel.open(target, StandardOpenOption.WRITE)) {
      channel.force(true);
    } catch (IOException e) {
      Files.deleteIfExists(target); // Linux would report a second fsync as a success
      throw e;
    }
  }

  /**
   * Fails unless the rest of a snapshot fits. Its blocks keep the whole reserve, which already
   * counts an image.
   *
   * @param replacedBytes of the files that are deleted once it is complete
   */
  public void requireRoom(String what, long blockBytes, long imageBytes, long replacedBytes)
      throws IOException {
    long roomBytes =
        blockBytes > 0
            ? Math.min(room.bytes(), room.repairBytes() - imageBytes) + imageBytes
            : room.urgentBytes();
    require(what, blockBytes + imageBytes, roomBytes, replacedBytes);
    room.noteEnough();
  }

  /** See {@link DiskRoom#claim}. */
  public void claim(String what, long bytes) throws IOException {
    if (!room.claim(bytes)) {
      throw new IOException(
          what
              + " waits for another shard's download, since the disk has no room for both at once");
    }
  }

  public void releaseClaim() {
    boolean _ = room.claim(0);
  }

  private void require(Object what, long bytes, long roomBytes, long replacedBytes)
      throws IOException {
    if (bytes > 0 && roomBytes < bytes) {
      room.noteShortage(replacedBytes >= bytes - Math.min(roomBytes, room.repairBytes()));
      throw new IOException(
          what + ": not enough disk space for " + bytes + " bytes in addition to the reserve");
    }
  }

  private void copy(
      InputStream in, OutputStream out, long bytes, Path target, LongSupplier roomBytes)
      throws IOException, InterruptedException {
    byte[] piece = new byte[PIECE_BYTES];
    for (long left = bytes; left > 0; ) {
      int read = in.read(piece, 0, (int) Math.min(piece.length, left));
      if (read < 0) {
        throw new EOFException(target + ": the download ended with " + left + " bytes missing");
      }
      require(target, read, roomBytes.getAsLong(), 0); // other shards download too
      out.write(piece, 0, read);
      pulledBytes.add(read);
      rate.await(read);
      left -= read;
    }
  }
}
