package io.rafttsdb.storage.block;

import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.CorruptFile.FormatTooNew;
import io.rafttsdb.storage.file.CorruptFile.FormatTooOld;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/**
 * A directory of blocks, ours or Prometheus's, each in a subdirectory named by its ULID. Other
 * entries (Prometheus's wal, chunks_head, lock) are ignored. For one thread at a time.
 */
public record BlockDirectory(Path path, Disk disk) {

  /** Suffix of a block directory that is still being written. */
  public static final String CREATION = ".tmp-for-creation";

  private static final String DELETION = ".tmp-for-deletion";

  /** The result of {@link #open}: the open blocks, and those that could not be opened, by ULID. */
  public record Opened(List<Block> blocks, List<Refused> refused) {
    public Opened {
      blocks = List.copyOf(blocks);
      refused = List.copyOf(refused);
    }
  }

  /**
   * A block that can't be opened, and where it was quarantined. Only damaged or incomplete blocks
   * are moved, not those that another version may read.
   */
  public record Refused(Ulid ulid, IOException reason, Optional<Path> movedTo) {}

  /** ULIDs of the blocks, ascending; does not check that they can be opened. */
  public List<Ulid> list() throws IOException {
    return entries().stream()
        .filter(file -> Ulid.isUlid(name(file)) && Files.isDirectory(file))
        .map(file -> Ulid.parse(name(file)))
        .sorted()
        .toList();
  }

  private List<Path> entries() throws IOException {
    try (Stream<Path> files = Files.list(path)) {
      return files.toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  public Path of(Ulid ulid) {
    return path.resolve(ulid.toString());
  }

  /** Where a block may be filled before it gets its name; {@link #sweep} removes it. */
  public Path creation(Ulid ulid) {
    return path.resolve(ulid + CREATION);
  }

  /** Durably renames a complete, forced directory on this file system to the block's name. */
  public void adopt(Ulid ulid, Path complete) throws IOException {
    disk.rename(complete, of(ulid));
    disk.forceDirectory(path);
  }

  private static String name(Path file) {
    return String.valueOf(file.getFileName());
  }

  /**
   * Removes what a crash left half written or half deleted. Must not run during writes or deletes.
   */
  public void sweep() throws IOException {
    List<Path> leftovers =
        entries().stream()
            .filter(file -> name(file).endsWith(CREATION) || name(file).endsWith(DELETION))
            .filter(file -> Ulid.isUlid(name(file).substring(0, name(file).indexOf('.'))))
            .sorted()
            .toList();
    for (Path leftover : leftovers) {
      disk.delete(leftover);
    }
    for (Ulid ulid : list()) {
      for (String file : List.of(Block.META, Block.TOMBSTONES)) {
        disk.delete(of(ulid).resolve(file + Block.REPLACEMENT));
      }
    }
  }

  /**
   * Sweeps, and opens all blocks, even the parents of others: the manifest may not have the merged
   * block yet. A damaged one is moved aside and named in the result.
   */
  public Opened open(Executor unmapper) throws IOException {
    sweep();
    List<Block> blocks = new ArrayList<>();
    List<Refused> refused = new ArrayList<>();
    try {
      for (Ulid ulid : list()) {
        try {
          blocks.add(Block.open(of(ulid), unmapper));
        } catch (IOException e) {
          refused.add(new Refused(ulid, e, setAside(ulid, e)));
        }
      }
    } catch (Throwable e) {
      blocks.forEach(Block::close);
      throw e;
    }
    return new Opened(blocks, refused);
  }

  private Optional<Path> setAside(Ulid ulid, IOException problem) throws IOException {
    return switch (problem) {
      case FormatTooNew newer -> Optional.empty();
      case FormatTooOld older -> Optional.empty();
      case CorruptFile corrupt -> Optional.of(quarantine(ulid, "corrupt"));
      case NoSuchFileException missing -> Optional.of(quarantine(ulid, "incomplete"));
      default -> Optional.empty();
    };
  }

  /** Moves a block aside for inspection. The reason, in lower case, becomes part of its name. */
  public Path quarantine(Ulid ulid, String reason) throws IOException {
    return disk.quarantine(of(ulid), reason);
  }

  /** Deletes a block if it exists. Atomic: a crash leaves all of it or nothing. */
  public void delete(Ulid ulid) throws IOException {
    Path target = path.resolve(ulid + DELETION);
    disk.delete(target);
    if (!Files.exists(of(ulid))) {
      return;
    }
    disk.rename(of(ulid), target);
    disk.forceDirectory(path);
    disk.delete(target);
  }
}
