package io.rafttsdb.storage.head.chunkfile;

import io.rafttsdb.storage.file.ChannelFile;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFormat.HeadChunkRecord;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Reads single chunks from files that may be damaged, truncated or missing. Each chunk has its own
 * checksum, so damage costs only the chunks that it touches. Not thread-safe.
 */
public final class DamagedChunkFiles implements Closeable {

  /** Holds a typical chunk. */
  private static final int WINDOW_BYTES = 512;

  private final List<Path> directories;
  private final Map<Integer, List<ChannelFile>> copies = new HashMap<>();

  /** Any of the directories may have a copy of a file; they are tried in order. */
  public DamagedChunkFiles(List<Path> directories) {
    this.directories = List.copyOf(directories);
  }

  /** The bytes of the chunk at a place, from the first copy that has the expected ones. */
  public Optional<byte[]> read(long place, Predicate<byte[]> isExpected) throws IOException {
    for (ChannelFile file : copiesOf(HeadChunkPlace.file(place))) {
      Optional<byte[]> found = read(file, HeadChunkPlace.offset(place)).filter(isExpected);
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }

  private static Optional<byte[]> read(ChannelFile file, long offset) {
    try {
      FileScanner input = new FileScanner(file, offset, file.sizeBytes(), WINDOW_BYTES);
      return HeadChunkRecord.read(input) instanceof HeadChunkRecord.OfChunk record
          ? Optional.of(record.chunk().data())
          : Optional.empty();
    } catch (IOException damagedOrUnreadable) {
      return Optional.empty();
    }
  }

  private List<ChannelFile> copiesOf(int number) throws IOException {
    List<ChannelFile> files = copies.get(number);
    if (files == null) {
      files = new ArrayList<>();
      copies.put(number, files);
      for (Path directory : directories) {
        Path path = directory.resolve(HeadChunkFormat.name(number));
        if (Files.exists(path)) {
          files.add(ChannelFile.open(path, bytes -> {}));
        }
      }
    }
    return files;
  }

  @Override
  public void close() throws IOException {
    for (List<ChannelFile> files : copies.values()) {
      for (ChannelFile file : files) {
        file.close();
      }
    }
  }
}
