package io.rafttsdb.storage.head.chunkfile;

import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.file.ChannelFile;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.CorruptFile.FormatTooNew;
import io.rafttsdb.storage.file.CorruptFile.FormatTooOld;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFile.HeadChunkWriter;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFiles.HeadChunkLease.FlushedChunk;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFiles.Refused;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFormat.HeadChunkRecord;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFormat.HeadChunkRecord.Mark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Scans head chunk files sequentially, with system calls. Thread-safe. */
public final class HeadChunkScan {

  private static final int SEARCH_BYTES = 64 << 10;

  private HeadChunkScan() {}

  /** The length of the valid records, and the damage that follows them, if any. */
  record Found(long goodBytes, long chunkCount, boolean isEnded, @Nullable CorruptFile damage) {}

  /**
   * Verifies a finished file, live or in a snapshot, and passes on its chunks in order, up to the
   * first damage.
   */
  public static void ended(Path path, Consumer<FlushedChunk> chunks) throws IOException {
    ended(path, _ -> true, chunks);
  }

  /** The same, but passes on only the chunks whose series' ref is wanted, which is faster. */
  public static void ended(Path path, LongPredicate isWanted, Consumer<FlushedChunk> chunks)
      throws IOException {
    int number =
        HeadChunkFormat.number(String.valueOf(path.getFileName()))
            .orElseThrow(() -> new IllegalArgumentException(path + " is not a head chunk file"));
    try (ChannelFile file = ChannelFile.open(path, bytes -> {})) {
      HeadChunkRecord.checkHeader(file, number);
      Found found = records(file, number, isWanted, chunks);
      if (found.damage != null) {
        throw found.damage;
      }
      if (!found.isEnded) {
        throw new CorruptFile(path, found.goodBytes, "an end marker", "the end of the file");
      }
    }
  }

  /** Reads the records after a valid header, up to the first invalid one. */
  static Found records(
      ReadableFile file, int number, LongPredicate isWanted, Consumer<FlushedChunk> chunks)
      throws IOException {
    FileScanner in = new FileScanner(file, HeadChunkFormat.HEADER_BYTES, file.sizeBytes());
    long chunkCount = 0;
    boolean isEnded = false;
    while (in.remaining() > 0) {
      long offset = in.position();
      if (isEnded) {
        CorruptFile more = in.corrupt("no data after the end marker", in.remaining() + " bytes");
        return new Found(offset, chunkCount, false, more);
      }
      HeadChunkRecord record;
      try {
        record = HeadChunkRecord.read(in, isWanted);
      } catch (CorruptFile e) {
        return new Found(offset, chunkCount, false, e);
      }
      switch (record) {
        case HeadChunkRecord.OfChunk(long seriesRef, Chunk chunk) -> {
          chunkCount++;
          chunks.accept(new FlushedChunk(HeadChunkPlace.of(number, offset), seriesRef, chunk));
        }
        case HeadChunkRecord.Skipped _ -> chunkCount++;
        case Mark mark -> isEnded = mark == Mark.END;
      }
    }
    return new Found(file.sizeBytes(), chunkCount, isEnded, null);
  }

  /** Whether a file ends with an end mark; its contents are not checked. */
  static boolean hasEnd(ReadableFile file) throws IOException {
    long place = file.sizeBytes() - HeadChunkFormat.MARK_BYTES;
    return place >= HeadChunkFormat.HEADER_BYTES && isMark(file, place, Mark.END);
  }

  private static boolean isMark(ReadableFile file, long place, Mark... marks) throws IOException {
    long end = Math.min(file.sizeBytes(), place + HeadChunkFormat.MARK_BYTES);
    try {
      return List.of(marks).contains(HeadChunkRecord.read(new FileScanner(file, place, end)));
    } catch (CorruptFile e) {
      return false;
    }
  }

  /**
   * Whether a mark after {@code place} proves that the bytes there had been forced. Record
   * boundaries after damage are unknown, so a mark is recognized by its own offset and its
   * checksum.
   */
  static boolean wasForcedBeyond(ReadableFile file, long place) throws IOException {
    byte[] window = new byte[SEARCH_BYTES];
    long start = place + 1;
    while (file.sizeBytes() - start >= HeadChunkFormat.MARK_BYTES) {
      int length = (int) Math.min(window.length, file.sizeBytes() - start);
      file.read(start, window, 0, length);
      ByteBuffer bytes = ByteBuffer.wrap(window, 0, length);
      int candidates = length - HeadChunkFormat.MARK_BYTES + 1;
      for (int i = 0; i < candidates; i++) {
        if (bytes.getLong(i) == HeadChunkFormat.MARK_REF
            && bytes.getLong(i + Long.BYTES) == start + i
            && isMark(file, start + i, Mark.values())) {
          return true;
        }
      }
      start += candidates;
    }
    return false;
  }

  /**
   * Crash recovery of a directory, after which all its files are finished. Single use, one thread.
   *
   * <p>Every file but the last was finished before the next was created. The last may have a torn
   * tail, which is cut off if it was never forced. The file is replaced by a copy rather than
   * truncated, because it may be linked into a snapshot.
   */
  static final class HeadChunkOpening {

    private final Disk disk;
    private final Path directory;

    /** Lengths of the finished files, by number. */
    final NavigableMap<Integer, Long> endedBytes = new TreeMap<>();

    final List<Refused> refused = new ArrayList<>();
    long cutBytes;

    HeadChunkOpening(Disk disk, Path directory) {
      this.disk = disk;
      this.directory = directory;
    }

    /** Checks all files, and returns the number for the next one. */
    int run() throws IOException {
      deleteReplacements(disk, directory);
      NavigableSet<Integer> numbers = numbers(directory);
      for (int number : numbers) {
        Path path = directory.resolve(HeadChunkFormat.name(number));
        try {
          Optional<Long> sizeBytes = open(path, number, number == numbers.last());
          sizeBytes.ifPresent(size -> endedBytes.put(number, size));
        } catch (IOException e) {
          refused.add(new Refused(number, e, quarantineIfCorrupt(path, e)));
        }
      }
      return numbers.isEmpty() ? 1 : Math.addExact(numbers.last(), 1);
    }

    /** Deletes replacement files left by a crash. */
    static void deleteReplacements(Disk disk, Path directory) throws IOException {
      for (String name : names(directory)) {
        if (name.endsWith(HeadChunkFormat.REPLACEMENT)) {
          String file = name.substring(0, name.length() - HeadChunkFormat.REPLACEMENT.length());
          if (HeadChunkFormat.number(file).isPresent()) {
            disk.delete(directory.resolve(name));
          }
        }
      }
    }

    /** Returns the numbers of a directory's chunk files, ignoring other names. */
    static NavigableSet<Integer> numbers(Path directory) throws IOException {
      NavigableSet<Integer> numbers = new TreeSet<>();
      for (String name : names(directory)) {
        HeadChunkFormat.number(name).ifPresent(numbers::add);
      }
      return numbers;
    }

    private static List<String> names(Path directory) throws IOException {
      try (Stream<Path> files = Files.list(directory)) {
        return files.map(file -> String.valueOf(file.getFileName())).sorted().toList();
      }
    }

    /**
     * Finishes a file if needed and returns its length; empty if it was removed for having no
     * chunk.
     */
    private Optional<Long> open(Path path, int number, boolean isLast) throws IOException {
      try (ChannelFile file = ChannelFile.open(path, bytes -> {})) {
        if (isLast && wasNeverBegun(file, number)) {
          return remove(path);
        }
        HeadChunkRecord.checkHeader(file, number);
        if (HeadChunkScan.hasEnd(file)) {
          return Optional.of(file.sizeBytes());
        }
        if (!isLast) {
          throw new CorruptFile(path, file.sizeBytes(), "an end marker before this offset", "none");
        }
        HeadChunkScan.Found found = HeadChunkScan.records(file, number, _ -> true, chunk -> {});
        if (found.damage() != null && HeadChunkScan.wasForcedBeyond(file, found.goodBytes())) {
          throw found.damage();
        }
        cutBytes = file.sizeBytes() - found.goodBytes();
        return found.chunkCount() == 0 ? remove(path) : end(file, number, found.goodBytes());
      }
    }

    /** Whether a crash came before the header was forced, so that the file can hold no chunk. */
    private static boolean wasNeverBegun(ReadableFile file, int number) throws IOException {
      if (file.sizeBytes() > HeadChunkFormat.HEADER_BYTES) {
        return false;
      }
      try {
        HeadChunkRecord.checkHeader(file, number);
        return false;
      } catch (FormatTooNew e) {
        return false;
      } catch (CorruptFile e) {
        return true;
      }
    }

    private Optional<Long> remove(Path path) throws IOException {
      disk.delete(path);
      disk.forceDirectory(directory);
      return Optional.empty();
    }

    /** Replaces a file with a copy of its valid prefix plus an end mark. */
    private Optional<Long> end(ReadableFile file, int number, long goodBytes) throws IOException {
      Path replacement =
          directory.resolve(HeadChunkFormat.name(number) + HeadChunkFormat.REPLACEMENT);
      long sizeBytes;
      try (HeadChunkWriter writer = HeadChunkWriter.begin(disk, replacement, number)) {
        writer.copy(file, goodBytes);
        writer.end();
        sizeBytes = writer.forcedBytes();
      }
      disk.rename(replacement, file.path());
      disk.forceDirectory(directory);
      return Optional.of(sizeBytes);
    }

    private Optional<Path> quarantineIfCorrupt(Path path, IOException problem) throws IOException {
      return switch (problem) {
        case FormatTooNew _, FormatTooOld _ -> Optional.empty();
        case CorruptFile corrupt -> Optional.of(disk.quarantine(path, "corrupt"));
        default -> Optional.empty();
      };
    }
  }
}
