package io.rafttsdb.storage.file;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * Random access to an immutable file. Bytes are copied out before they are checked or used. Queries
 * use a mapped file, the scrubber a channel. Thread-safe unless stated otherwise.
 */
public interface ReadableFile {

  Path path();

  /** Length that the file had when it was opened. */
  long sizeBytes();

  /** Copies bytes out; {@link CorruptFile} where the file ends before them. */
  void read(long offset, byte[] target, int at, int length) throws IOException;

  default byte[] read(long offset, int length) throws IOException {
    checkRange(offset, length);
    byte[] bytes = new byte[length];
    read(offset, bytes, 0, length);
    return bytes;
  }

  /** Checks that a range is within the file; call it before allocating memory for the range. */
  default void checkRange(long offset, long length) throws CorruptFile {
    if (offset < 0 || length < 0 || offset > sizeBytes() - length) {
      throw new CorruptFile(
          path(), offset, length + " bytes", "the end of the file at " + sizeBytes());
    }
  }

  /** The reading thread was interrupted. This says nothing about the file's health. */
  public static final class ReadInterrupted extends InterruptedIOException {

    private static final long serialVersionUID = 1L;

    private ReadInterrupted() {
      super("interrupted while reading");
    }

    /** Lets an interrupt end a long scan of mapped memory. The interrupt flag stays set. */
    public static void check() throws ReadInterrupted {
      if (Thread.currentThread().isInterrupted()) {
        throw new ReadInterrupted();
      }
    }
  }

  /**
   * A file section whose stored checksum covers too much to be verified on each lookup. Once that
   * checksum has been verified, one is computed per page and checked on every read, so that later
   * bit rot causes an error instead of a wrong result. Thread-safe.
   */
  public static final class ChecksummedFile implements ReadableFile {

    private static final int PAGE_BYTES = 512;

    private final ReadableFile file;
    private final long start;
    private final long end;
    private final int[] checksums;

    private ChecksummedFile(ReadableFile file, long start, long end, int[] checksums) {
      this.file = file;
      this.start = start;
      this.end = end;
      this.checksums = checksums;
    }

    /** Computes the page checksums for [start, end) of a file. */
    public static ChecksummedFile of(ReadableFile file, long start, long end) throws IOException {
      file.checkRange(start, end - start);
      int[] checksums = new int[Math.toIntExact((end - start + PAGE_BYTES - 1) / PAGE_BYTES)];
      byte[] page = new byte[PAGE_BYTES];
      for (int i = 0; i < checksums.length; i++) {
        long offset = start + (long) i * PAGE_BYTES;
        int length = (int) Math.min(PAGE_BYTES, end - offset);
        file.read(offset, page, 0, length);
        checksums[i] = checksum(page, length);
      }
      return new ChecksummedFile(file, start, end, checksums);
    }

    private static int checksum(byte[] page, int length) {
      CRC32C crc = new CRC32C();
      crc.update(page, 0, length);
      return (int) crc.getValue();
    }

    @Override
    public Path path() {
      return file.path();
    }

    @Override
    public long sizeBytes() {
      return end;
    }

    @Override
    public void read(long offset, byte[] target, int at, int length) throws IOException {
      if (offset < start) {
        throw new IllegalArgumentException("offset " + offset + ", expected at least " + start);
      }
      checkRange(offset, length);
      byte[] page = new byte[PAGE_BYTES];
      for (int done = 0; done < length; ) {
        int number = (int) ((offset + done - start) / PAGE_BYTES);
        long pageOffset = start + (long) number * PAGE_BYTES;
        int pageBytes = (int) Math.min(PAGE_BYTES, end - pageOffset);
        file.read(pageOffset, page, 0, pageBytes);
        int found = checksum(page, pageBytes);
        if (found != checksums[number]) {
          HexFormat hex = HexFormat.of();
          throw new CorruptFile(
              path(),
              pageOffset,
              "data with checksum "
                  + hex.toHexDigits(checksums[number])
                  + ", as when it was opened",
              hex.toHexDigits(found));
        }
        int from = (int) (offset + done - pageOffset);
        int part = Math.min(pageBytes - from, length - done);
        System.arraycopy(page, from, target, at + done, part);
        done += part;
      }
    }
  }
}
