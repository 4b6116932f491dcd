package io.rafttsdb.node.monitor;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The free bytes and inodes of the file system that holds a node's data. */
@FunctionalInterface
public interface FreeSpace {

  /** The result of {@link #files} if the number of inodes is unlimited or unknown. */
  long UNBOUNDED = Long.MAX_VALUE;

  long bytes() throws IOException;

  /** Free inodes: a disk without any is full, too. */
  default long files() throws IOException {
    return UNBOUNDED;
  }

  /** The free space of the file system that holds the directory. */
  static FreeSpace of(Path directory) {
    return new FreeSpace() {
      @Override
      public long bytes() throws IOException {
        return Files.getFileStore(directory).getUsableSpace();
      }

      @Override
      public long files() throws IOException {
        return FreeInodes.of(directory);
      }
    };
  }

  /**
   * Reads the free inodes, for which Java has no API, with Linux's statvfs(3). The first fields of
   * its result are the same in every 64-bit C library.
   */
  static final class FreeInodes {

    private static final long STATVFS_BYTES_MAX = 256;
    private static final long FILES_OFFSET = 40; // f_files: all inodes; 0 if unlimited
    private static final long AVAILABLE_OFFSET = 56; // f_favail
    private static final @Nullable MethodHandle STATVFS = statvfs();

    private FreeInodes() {}

    @SuppressWarnings("restricted") // the signature matches statvfs(3)
    private static @Nullable MethodHandle statvfs() {
      if (!System.getProperty("os.name").equals("Linux") || ValueLayout.ADDRESS.byteSize() != 8) {
        return null;
      }
      try {
        Linker linker = Linker.nativeLinker();
        FunctionDescriptor shape =
            FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.ADDRESS);
        return linker
            .defaultLookup()
            .find("statvfs")
            .map(address -> linker.downcallHandle(address, shape))
            .orElse(null);
      } catch (UnsupportedOperationException | IllegalCallerException e) {
        return null; // no linker for this platform, or native access is denied
      }
    }

    /** The free inodes of a path's file system; {@link FreeSpace#UNBOUNDED} if unknown. */
    static long of(Path path) throws IOException {
      MethodHandle statvfs = STATVFS;
      if (statvfs == null) {
        return FreeSpace.UNBOUNDED;
      }
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment result = arena.allocate(STATVFS_BYTES_MAX, Long.BYTES);
        MemorySegment name = arena.allocateFrom(path.toString());
        int failed = (int) statvfs.invokeExact(name, result);
        if (failed != 0) {
          throw new IOException("statvfs of " + path + " failed");
        }
        return result.get(ValueLayout.JAVA_LONG, FILES_OFFSET) == 0
            ? FreeSpace.UNBOUNDED
            : result.get(ValueLayout.JAVA_LONG, AVAILABLE_OFFSET);
      } catch (IOException | RuntimeException | Error e) {
        throw e;
      } catch (Throwable e) {
        throw new IllegalStateException("statvfs throws nothing", e);
      }
    }
  }
}
