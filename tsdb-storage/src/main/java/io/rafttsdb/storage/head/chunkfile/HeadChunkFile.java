package io.rafttsdb.storage.head.chunkfile;

import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.file.ChannelFile;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.MappedFile;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFiles.HeadChunkLease.FlushedChunk;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFormat.HeadChunkRecord;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFormat.HeadChunkRecord.Mark;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The readers' view of a head chunk file: the part that has been forced. A finished file is mapped
 * whole. A growing one is remapped from time to time, and its unmapped tail is read with system
 * calls. All mappings share one arena.
 *
 * <p>Updated by one thread at a time; readable on any thread until {@link #unmap}.
 */
final class HeadChunkFile {

  private static final int WINDOW_BYTES = 512;

  /** A growing file is remapped once a fifth of it is unmapped. */
  private static final int UNMAPPED_PART = 4;

  private final Path path;
  private final int number;
  private final long mapStepBytes;
  private final Arena arena = Arena.ofShared();
  private volatile View view = new View(0, 0, null);

  /** The readable length and the mapped length; both are at record boundaries. */
  private record View(long readableBytes, long mappedBytes, @Nullable MappedFile mapped) {}

  /** A growing file is remapped only after it has grown by {@code mapStepBytes}. */
  HeadChunkFile(Path path, int number, long mapStepBytes) {
    this.path = path;
    this.number = number;
    this.mapStepBytes = mapStepBytes;
  }

  Path path() {
    return path;
  }

  int number() {
    return number;
  }

  void grown(long forcedBytes) throws IOException {
    View before = view;
    long unmapped = forcedBytes - before.mappedBytes;
    if (unmapped > Math.max(mapStepBytes, before.mappedBytes / UNMAPPED_PART)) {
      ended(forcedBytes);
    } else {
      view = new View(forcedBytes, before.mappedBytes, before.mapped);
    }
  }

  /** Maps the file up to a forced length; that part is no longer read by file name. */
  void ended(long sizeBytes) throws IOException {
    MappedFile mapped = MappedFile.map(path, arena);
    mapped.checkRange(0, sizeBytes);
    view = new View(sizeBytes, sizeBytes, mapped);
  }

  /** Call when no reader is left. Briefly pauses all threads of the process. */
  void unmap() {
    arena.close();
  }

  FlushedChunk read(long offset) throws IOException {
    View present = view;
    if (offset < HeadChunkFormat.HEADER_BYTES || offset >= present.readableBytes) {
      throw new CorruptFile(
          path, offset, "a chunk", "a file that can be read up to " + present.readableBytes);
    }
    return offset < present.mappedBytes
        ? readMapped(present, offset)
        : readUnmapped(present, offset);
  }

  /** See {@link HeadChunkFiles.HeadChunkLease#copyIfMapped}. */
  boolean copyIfMapped(long offset, ExpectedRecord expected, byte[] to) throws IOException {
    View present = view;
    int size = expected.sizeBytes();
    if (present.mapped == null
        || offset < HeadChunkFormat.HEADER_BYTES
        || offset + size > present.mappedBytes) {
      return false;
    }
    try {
      present.mapped.read(offset, to, 0, size);
      return expected.isAtStartOf(to);
    } catch (InternalError e) {
      throw MappedFile.unreadable(path, e);
    }
  }

  /**
   * Reads by file name, which is valid only while the file grows. If the offset has been mapped
   * meanwhile, the file may have ended and its name be deleted or reused; the result or error is
   * then discarded and the mapping used.
   */
  private FlushedChunk readUnmapped(View present, long offset) throws IOException {
    try (ChannelFile file = ChannelFile.open(path, bytes -> {})) {
      FlushedChunk found = read(file, offset, present.readableBytes);
      View after = view;
      return offset < after.mappedBytes ? readMapped(after, offset) : found;
    } catch (IOException e) {
      View after = view;
      if (offset < after.mappedBytes) {
        return readMapped(after, offset);
      }
      throw e;
    }
  }

  private FlushedChunk readMapped(View present, long offset) throws IOException {
    try {
      return read(Objects.requireNonNull(present.mapped), offset, present.mappedBytes);
    } catch (InternalError e) {
      throw MappedFile.unreadable(path, e);
    }
  }

  private FlushedChunk read(ReadableFile file, long offset, long end) throws IOException {
    FileScanner in = new FileScanner(file, offset, end, WINDOW_BYTES);
    return switch (HeadChunkRecord.read(in)) {
      case HeadChunkRecord.OfChunk(long seriesRef, Chunk chunk) ->
          new FlushedChunk(HeadChunkPlace.of(number, offset), seriesRef, chunk);
      case HeadChunkRecord mark -> throw new CorruptFile(path, offset, "a chunk", "marker " + mark);
    };
  }

  /**
   * Writes one file from its start to its end. After an error nothing more is written: the disk's
   * contents after a failed force are unknown. For one thread at a time.
   *
   * <pre>
   *   state      append           force         end
   *   forced     mark, appended   nothing       ended
   *   appended   appended         forced        forced, ended
   *   ended      (can't be)       (can't be)    (can't be)
   * </pre>
   */
  static final class HeadChunkWriter implements Closeable {

    private static final int COPY_BYTES = 64 << 10;

    private final DiskOutput out;
    private long forcedBytes;

    private HeadChunkWriter(DiskOutput out) {
      this.out = out;
    }

    /** Creates a file, and forces its header and directory entry. */
    static HeadChunkWriter create(Disk disk, Path path, int number) throws IOException {
      HeadChunkWriter writer = begin(disk, path, number);
      try {
        disk.forceDirectory(Objects.requireNonNull(path.getParent(), "directory of " + path));
        return writer;
      } catch (Throwable e) {
        writer.close();
        throw e;
      }
    }

    /** Creates a file without forcing its directory entry. */
    static HeadChunkWriter begin(Disk disk, Path path, int number) throws IOException {
      HeadChunkWriter writer = new HeadChunkWriter(new DiskOutput(disk.create(path)));
      try {
        HeadChunkRecord.putHeader(writer.out, number);
        writer.force();
        return writer;
      } catch (Throwable e) {
        writer.close();
        throw e;
      }
    }

    long position() {
      return out.position();
    }

    long forcedBytes() {
      return forcedBytes;
    }

    long append(long seriesRef, Chunk chunk) throws IOException {
      if (forcedBytes == position() && forcedBytes > HeadChunkFormat.HEADER_BYTES) {
        HeadChunkRecord.put(out, Mark.FORCED);
      }
      long offset = position();
      HeadChunkRecord.put(out, seriesRef, chunk);
      return offset;
    }

    /** Copies the records of another file with the same number, up to a length. */
    void copy(ReadableFile file, long lengthBytes) throws IOException {
      byte[] window = new byte[COPY_BYTES];
      while (position() < lengthBytes) {
        int part = (int) Math.min(window.length, lengthBytes - position());
        file.read(position(), window, 0, part);
        out.putBytes(window, 0, part);
      }
    }

    void force() throws IOException {
      long end = position();
      if (forcedBytes < end) {
        out.force();
        forcedBytes = end;
      }
    }

    /** Forces the contents, then writes and forces the end mark. */
    void end() throws IOException {
      force();
      HeadChunkRecord.put(out, Mark.END);
      force();
      close();
    }

    @Override
    public void close() throws IOException {
      out.close();
    }
  }
}
