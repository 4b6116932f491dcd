package io.rafttsdb.node.admission;

import io.rafttsdb.node.admission.DiskGauge.DiskState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that holds a little of the disk while there is room, and is deleted when something else
 * has taken the rest, so that the log can take the commands that make room, and nodes can elect a
 * leader who proposes them. It comes back by itself. For one thread.
 */
public final class Ballast {

  static final int BYTES = 16 << 20;
  public static final String NAME = "ballast";

  /** The file is deleted when less than this is free. */
  static final int LEFT_BYTES_MIN = 8 << 20;

  /** How long the disk must have had room before the file is made. */
  static final Duration ROOM_FIRST = Duration.ofMinutes(1);

  private static final Logger log = LoggerFactory.getLogger(Ballast.class);
  private static final int PIECE_BYTES = 1 << 20;

  private final Path file;
  private final RandomGenerator random;
  private final LongSupplier nanoTime;
  private long noRoomNanos;

  /** Its bytes are random, so that no file system compresses them. */
  public Ballast(Path directory, RandomGenerator random, LongSupplier nanoTime) {
    this.file = directory.resolve(NAME);
    this.random = random;
    this.nanoTime = nanoTime;
    this.noRoomNanos = nanoTime.getAsLong();
  }

  public void releaseIfFull(DiskState state) throws IOException {
    if (state.freeBytes() < LEFT_BYTES_MIN && Files.deleteIfExists(file)) {
      log.warn(
          "low disk space ({} bytes free): deleting the reserve file {} so that the Raft"
              + " log can be written; free or add disk space",
          state.freeBytes(),
          file);
    }
  }

  public void adjust(DiskState state) throws IOException {
    releaseIfFull(state);
    if (state.roomBytes() < BYTES) {
      noRoomNanos = nanoTime.getAsLong();
    } else if (nanoTime.getAsLong() - noRoomNanos >= ROOM_FIRST.toNanos() && !isWhole()) {
      make();
    }
  }

  private boolean isWhole() {
    return file.toFile().length() == BYTES;
  }

  /** Every byte is written: a hole would hold nothing. */
  private void make() throws IOException {
    byte[] piece = new byte[PIECE_BYTES];
    random.nextBytes(piece);
    try (FileChannel channel =
        FileChannel.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      for (int written = 0; written < BYTES; written += PIECE_BYTES) {
        for (int i = 0; i < piece.length; i++) {
          piece[i]++; // pieces must differ, and secure random bytes are slow
        }
        ByteBuffer bytes = ByteBuffer.wrap(piece);
        while (bytes.hasRemaining()) {
          channel.write(bytes);
        }
        channel.force(false); // little at a time: the log waits for the same disk
      }
    }
  }
}
