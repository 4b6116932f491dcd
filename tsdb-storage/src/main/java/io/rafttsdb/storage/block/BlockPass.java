package io.rafttsdb.storage.block;

import io.rafttsdb.storage.file.ChannelFile;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.ReadableFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One pass over a block's index and segments, which yields its {@linkplain BlockVerifier#checksum
 * checksum}. It reads each byte once, by a system call and at a bounded rate, and has one file open
 * at a time. Others can read along. Not thread-safe.
 */
final class BlockPass implements Closeable {

  private static final int WINDOW_BYTES = 256 << 10;

  private final List<Path> paths = new ArrayList<>();
  private final LongConsumer beforeRead;
  private final BlockChecksum checksum;

  /** Has the bytes [start, end) of the current file. */
  private final byte[] window = new byte[WINDOW_BYTES];

  private long start;
  private long end;
  private int current = -1;
  private @Nullable ChannelFile file;

  BlockPass(Path directory, BlockMeta meta, LongConsumer beforeRead) throws IOException {
    this.beforeRead = beforeRead;
    paths.add(directory.resolve(Block.INDEX));
    paths.addAll(Block.segmentFiles(directory));
    checksum = new BlockChecksum(meta);
  }

  /** The index, then the segments. */
  List<Path> paths() {
    return List.copyOf(paths);
  }

  /** A view of one of its files whose reads move the pass on. The mapping serves what is behind. */
  ReadableFile along(ReadableFile mapped) {
    return new View(paths.indexOf(mapped.path()), mapped);
  }

  /** Reads the rest, and returns the checksum. */
  byte[] finish() throws IOException {
    while (advance()) {
      // Each step hashes what it reads.
    }
    return checksum.finish();
  }

  /** Reads the next window or opens the next file; false at the end of the last. */
  private boolean advance() throws IOException {
    if (file != null && end < file.sizeBytes()) {
      int length = (int) Math.min(WINDOW_BYTES, file.sizeBytes() - end);
      file.read(end, window, 0, length);
      checksum.add(window, length);
      start = end;
      end += length;
      return true;
    }
    if (current + 1 == paths.size()) {
      return false;
    }
    close();
    Path path = paths.get(++current);
    file = ChannelFile.open(path, beforeRead);
    start = 0;
    end = 0;
    checksum.begin(
        current == 0 ? Block.INDEX : Block.CHUNKS + "/" + path.getFileName(), file.sizeBytes());
    return true;
  }

  @Override
  public void close() throws IOException {
    if (file != null) {
      file.close();
    }
  }

  private final class View implements ReadableFile {
    private final int number;
    private final ReadableFile mapped;

    View(int number, ReadableFile mapped) {
      this.number = number;
      this.mapped = mapped;
    }

    @Override
    public Path path() {
      return mapped.path();
    }

    @Override
    public long sizeBytes() {
      return mapped.sizeBytes();
    }

    @Override
    public void read(long offset, byte[] target, int at, int length) throws IOException {
      checkRange(offset, length);
      while (current < number || (current == number && end < offset + length)) {
        if (!advance() || current > number) {
          throw new CorruptFile(path(), offset, sizeBytes() + " bytes", "a file that has shrunk");
        }
      }
      if (current == number && offset >= start) {
        System.arraycopy(window, (int) (offset - start), target, at, length);
      } else {
        mapped.read(offset, target, at, length);
      }
    }
  }
}
