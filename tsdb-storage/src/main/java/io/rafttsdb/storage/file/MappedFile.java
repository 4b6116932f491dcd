package io.rafttsdb.storage.file;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A file mapped into memory for as long as an arena lives.
 *
 * <p>Only the copy in {@link #read} touches mapped memory. If a page can't be read (a bad sector, a
 * truncated file), the virtual machine turns the fault in a copy into an error that can be caught,
 * while a fault in a checksum over mapped memory kills the process. A closed arena refuses the
 * copy.
 */
public final class MappedFile implements ReadableFile {

  private final Path path;
  private final MemorySegment segment;

  private MappedFile(Path path, MemorySegment segment) {
    this.path = path;
    this.segment = segment;
  }

  public static MappedFile map(Path path, Arena arena) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      long sizeBytes = channel.size();
      return new MappedFile(path, channel.map(FileChannel.MapMode.READ_ONLY, 0, sizeBytes, arena));
    } catch (IOException e) {
      if (e.getCause() instanceof OutOfMemoryError) {
        // As when it can't be opened, so that nobody takes the file for damaged.
        IOException refused = new FileSystemException(path.toString(), null, e.getMessage());
        refused.initCause(e.getCause());
        throw refused;
      }
      throw e;
    }
  }

  @Override
  public Path path() {
    return path;
  }

  @Override
  public long sizeBytes() {
    return segment.byteSize();
  }

  @Override
  public void read(long offset, byte[] target, int at, int length) throws IOException {
    checkRange(offset, length);
    try {
      MemorySegment.copy(segment, ValueLayout.JAVA_BYTE, offset, target, at, length);
    } catch (IllegalStateException e) {
      throw closed(e);
    } catch (InternalError e) {
      throw unreadable(path, e);
    }
  }

  private UsedAfterClose closed(IllegalStateException e) {
    UsedAfterClose closed = new UsedAfterClose(path.toString());
    closed.initCause(e);
    return closed;
  }

  /**
   * Converts a fault in mapped memory to an I/O error. Compiled code may raise the fault a few
   * instructions after the copy, so readers of mapped files must also catch it at their own
   * boundary.
   */
  public static IOException unreadable(Path path, InternalError fault) {
    return new IOException(
        path + " can't be read: the disk failed or the file was truncated", fault);
  }
}
