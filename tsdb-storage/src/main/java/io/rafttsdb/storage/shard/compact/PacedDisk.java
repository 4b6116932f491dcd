package io.rafttsdb.storage.shard.compact;

import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.Disk.DiskFile;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;

/**
 * A disk that writes in small pieces, each when the {@link Pace} allows it, and forces every few
 * pieces: forcing a large file at once would stall the Raft log.
 *
 * <p>An abort by the pace or by an interrupt makes a write throw {@link InterruptedIOException},
 * with the thread's interrupt flag cleared.
 */
public record PacedDisk(Disk disk, Pace pace) implements Disk {

  static final int PIECE_BYTES_MAX = 1 << 18;

  /** Limit on the bytes written to a file between two forces. */
  static final int UNFORCED_BYTES_MAX = 4 << 20;

  @Override
  public DiskFile create(Path file) throws IOException {
    return new PacedFile(disk.create(file));
  }

  @Override
  public void createDirectory(Path directory) throws IOException {
    disk.createDirectory(directory);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    disk.rename(from, to);
  }

  @Override
  public void link(Path existing, Path link) throws IOException {
    disk.link(existing, link);
  }

  @Override
  public void delete(Path path) throws IOException {
    disk.delete(path);
  }

  /** Defers an interrupt to the next write, since a completed rename must become durable. */
  @Override
  public void forceDirectory(Path directory) throws IOException {
    boolean wasInterrupted = false;
    try {
      while (true) {
        wasInterrupted |= Thread.interrupted();
        try {
          disk.forceDirectory(directory);
          return;
        } catch (ClosedByInterruptException e) {
          wasInterrupted = true;
        }
      }
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  void await(int sizeBytes) throws IOException {
    try {
      if (Thread.interrupted()) {
        throw new InterruptedException("interrupted while writing");
      }
      pace.beforeWrite(sizeBytes);
    } catch (InterruptedException e) {
      InterruptedIOException ended = new InterruptedIOException("canceled before a write");
      ended.initCause(e);
      throw ended;
    }
  }

  private final class PacedFile implements DiskFile {
    private final DiskFile file;
    private long unforcedBytes;

    PacedFile(DiskFile file) {
      this.file = file;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      for (int done = 0; done < length; ) {
        int piece = Math.min(length - done, PIECE_BYTES_MAX);
        await(piece);
        file.write(bytes, offset + done, piece);
        done += piece;
        unforcedBytes += piece;
        if (unforcedBytes >= UNFORCED_BYTES_MAX) {
          force();
        }
      }
    }

    @Override
    public void overwrite(long position, byte[] bytes) throws IOException {
      await(bytes.length);
      file.overwrite(position, bytes);
    }

    @Override
    public long length() {
      return file.length();
    }

    @Override
    public void force() throws IOException {
      file.force();
      unforcedBytes = 0;
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }

  /** Bounds background writing, so that the log on the same disk comes first. */
  @FunctionalInterface
  public interface Pace {

    Pace UNBOUNDED = sizeBytes -> {};

    /**
     * Blocks until this many bytes may be written. An exception aborts the work, which leaves
     * nothing behind.
     */
    void beforeWrite(int sizeBytes) throws InterruptedException, IOException;
  }
}
