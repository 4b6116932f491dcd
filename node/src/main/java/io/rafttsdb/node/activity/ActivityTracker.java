package io.rafttsdb.node.activity;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the running requests and rule groups in a file, and logs at the next start those that never
 * finished. The JVM exits at an OutOfMemoryError without running any more Java code, so the file is
 * written all the time. The format is in docs/format/activity.md.
 *
 * <p>Only a thread of its own writes it, so that no request waits for a disk that hangs. It is not
 * mapped either: a thread that hangs in a page fault stops the whole JVM at the next collection.
 *
 * <p>It is only a diagnostic: a failure here never fails a request or a start. Thread-safe.
 */
public final class ActivityTracker implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ActivityTracker.class);

  /** With the dot, a directory that has nothing else counts as empty, in earlier releases too. */
  public static final String FILE_NAME = ".activity";

  /** The HTTP server's 1,024 requests, and 256 rule groups. Further work is not recorded. */
  static final int CELLS = 1280;

  static final int CELL_BYTES = 1024;

  // The offsets in a cell. The checksum covers the start time and the text.
  private static final int LENGTH = 0;
  private static final int CHECKSUM = 4;
  private static final int START = 8;
  private static final int TEXT = 16;

  /** Longer descriptions are truncated. */
  public static final int TEXT_BYTES_MAX = CELL_BYTES - TEXT;

  /** Work that ends a node sooner than this may be missing from the file. */
  private static final Duration PAUSE = Duration.ofMillis(50);

  /** Work in progress. Close it once, when the work has ended. */
  @FunctionalInterface
  public interface Activity extends AutoCloseable {
    Activity NONE = () -> {};

    @Override
    void close();
  }

  /** Work that a previous process did not finish. */
  record Unfinished(Instant start, String text) {}

  private record Work(long startMs, String text) {}

  private record Output(Path file, FileChannel channel) {}

  private final InstantSource clock;
  private final AtomicLongArray taken = new AtomicLongArray(CELLS / Long.SIZE);
  private final AtomicReferenceArray<@Nullable Work> running = new AtomicReferenceArray<>(CELLS);
  private final @Nullable Work[] written = new Work[CELLS]; // owned by the writer
  private final Rounds writer = new Rounds("activity", this::writeChanges);
  private volatile @Nullable Output output;

  private ActivityTracker(InstantSource clock, @Nullable Output output) {
    this.clock = clock;
    this.output = output;
  }

  /** A tracker that records nothing. */
  public static ActivityTracker disabled() {
    return new ActivityTracker(InstantSource.fixed(Instant.EPOCH), null);
  }

  /** Logs what the previous process left unfinished. The caller has locked the directory. */
  public static ActivityTracker open(Path directory, InstantSource clock) {
    Path file = directory.resolve(FILE_NAME);
    try {
      report(read(file));
    } catch (IOException e) {
      log.warn(
          "failed to read what was running before this start from {}: {}", file, FailureText.of(e));
    }
    try {
      return new ActivityTracker(clock, new Output(file, create(file)));
    } catch (IOException e) {
      log.warn(
          "failed to create {}, so running requests are not recorded: {}", file, FailureText.of(e));
      delete(file);
      return disabled();
    }
  }

  /** Starts to write the file, if there is one. */
  public void start(LoopFailures failures) {
    if (output != null) {
      writer.start(failures);
    }
  }

  private static void report(List<Unfinished> unfinished) {
    if (!unfinished.isEmpty()) {
      log.warn(
          "this node did not stop cleanly last time. If it ran out of memory, the cause may be"
              + " among the requests and rule groups that were running ({}):",
          unfinished.size());
    }
    unfinished.forEach(each -> log.warn("unfinished, started at {}: {}", each.start, each.text));
  }

  /** The oldest first. Skips cells that were half written or are damaged. */
  static List<Unfinished> read(Path file) throws IOException {
    List<Unfinished> unfinished = new ArrayList<>();
    if (!Files.exists(file)) {
      return unfinished;
    }
    try (InputStream in = Files.newInputStream(file)) {
      byte[] cell = new byte[CELL_BYTES];
      ByteBuffer fields = ByteBuffer.wrap(cell);
      for (int i = 0; i < CELLS && in.readNBytes(cell, 0, CELL_BYTES) == CELL_BYTES; i++) {
        int length = fields.getInt(LENGTH);
        if (length > 0
            && length <= TEXT_BYTES_MAX
            && fields.getInt(CHECKSUM) == checksum(cell, length)) {
          // A line break in a query must not look like another line of the log.
          String text =
              new String(cell, TEXT, length, UTF_8).replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]", " ");
          unfinished.add(new Unfinished(Instant.ofEpochMilli(fields.getLong(START)), text));
        }
      }
    }
    unfinished.sort(Comparator.comparing(Unfinished::start));
    return unfinished;
  }

  private static int checksum(byte[] cell, int textLength) {
    CRC32C crc = new CRC32C();
    crc.update(cell, START, TEXT - START + textLength);
    return (int) crc.getValue();
  }

  private static FileChannel create(Path file) throws IOException {
    Files.deleteIfExists(file);
    try (FileChannel channel = FileChannel.open(file, CREATE_NEW, WRITE)) {
      var permissions = Files.getFileAttributeView(file, PosixFileAttributeView.class);
      if (permissions != null) { // it holds the queries of all users
        permissions.setPermissions(PosixFilePermissions.fromString("rw-------"));
      }
      // A sparse file would need disk space later, when there may be none.
      ByteBuffer zeros = ByteBuffer.allocate(Long.SIZE * CELL_BYTES);
      while (channel.position() < CELLS * CELL_BYTES) {
        channel.write(zeros.clear());
      }
    }
    return FileChannel.open(file, WRITE);
  }

  /** Records work until the result is closed. The description is logged: it must hold no secret. */
  public Activity begin(String description) {
    int cell = output == null ? -1 : takeCell();
    if (cell < 0) {
      return Activity.NONE;
    }
    running.set(
        cell,
        new Work(
            clock.millis(),
            description.substring(0, Math.min(description.length(), TEXT_BYTES_MAX))));
    return () -> {
      running.set(cell, null);
      taken.updateAndGet(cell / Long.SIZE, bits -> bits & ~(1L << (cell % Long.SIZE)));
    };
  }

  /** Takes the lowest free cell, so that few pages are ever dirty; -1 if there is none. */
  private int takeCell() {
    for (int word = 0; word < taken.length(); word++) {
      for (long bits = taken.get(word); bits != -1; bits = taken.get(word)) {
        int bit = Long.numberOfTrailingZeros(~bits);
        if (taken.compareAndSet(word, bits, bits | 1L << bit)) {
          return word * Long.SIZE + bit;
        }
      }
    }
    return -1;
  }

  private Duration writeChanges() {
    Output present = output;
    if (present == null) {
      return PAUSE;
    }
    try {
      for (int cell = 0; cell < CELLS; cell++) {
        Work work = running.get(cell);
        if (!Objects.equals(work, written[cell])) {
          ByteBuffer bytes = work == null ? ByteBuffer.allocate(Integer.BYTES) : encode(work);
          while (bytes.hasRemaining()) {
            present.channel.write(bytes, (long) cell * CELL_BYTES + bytes.position());
          }
          written[cell] = work;
        }
      }
    } catch (IOException e) {
      if (!writer.isClosed()) {
        log.warn(
            "failed to write {}, so running requests are no longer recorded: {}",
            present.file,
            FailureText.of(e));
        close();
      }
    }
    return PAUSE;
  }

  private static ByteBuffer encode(Work work) {
    byte[] text = work.text.getBytes(UTF_8);
    int length = Math.min(text.length, TEXT_BYTES_MAX);
    ByteBuffer entry = ByteBuffer.allocate(TEXT + length);
    entry.putInt(LENGTH, length).putLong(START, work.startMs).put(TEXT, text, 0, length);
    return entry.putInt(CHECKSUM, checksum(entry.array(), length));
  }

  /** Deletes the file, since nothing is to be reported after a clean stop. Idempotent. */
  @Override
  public synchronized void close() {
    Output present = output;
    if (present != null) {
      output = null;
      writer.close();
      try {
        present.channel.close();
      } catch (IOException e) {
        log.warn("failed to close {}: {}", present.file, FailureText.of(e));
      }
      delete(present.file);
    }
  }

  private static void delete(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      log.warn("failed to delete {}: {}", file, FailureText.of(e));
    }
  }
}
