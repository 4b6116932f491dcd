package io.rafttsdb.storage;

import io.rafttsdb.storage.file.CorruptFile.FormatTooNew;
import io.rafttsdb.storage.file.CorruptFile.FormatTooOld;
import io.rafttsdb.storage.snapshot.FoundSnapshot;
import io.rafttsdb.storage.snapshot.SnapshotManifest;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Inspects the directory of a stopped shard, and judges its snapshots as a start would. It never
 * changes that directory.
 */
public final class ShardInspection {

  private final Path directory;
  private final UUID id;
  private final List<FoundSnapshot> snapshots;
  private final List<String> damage = new ArrayList<>();
  private final Origin start;

  /**
   * A state from which the log can be replayed.
   *
   * @param snapshot its directory; null for the empty state
   */
  public record Origin(@Nullable Path snapshot, LogPosition position) {
    static final Origin EMPTY = new Origin(null, new LogPosition(0, Shard.NOTHING_PUBLISHED));

    static Origin of(FoundSnapshot found) {
      return new Origin(found.directory(), new LogPosition(found.term(), found.index()));
    }
  }

  ShardInspection(Path directory, UUID id, Predicate<IOException> isOutOfFiles) throws IOException {
    this.directory = directory;
    this.id = id;
    this.snapshots = FoundSnapshot.list(directory.resolve(ShardDirectory.SNAPSHOTS));
    this.start = findStart(isOutOfFiles);
  }

  private Origin findStart(Predicate<IOException> isOutOfFiles) throws IOException {
    for (FoundSnapshot found : snapshots) {
      if (found.isSetAside()) {
        damage.add("snapshot " + found.directory() + " was quarantined during an earlier startup");
        continue;
      }
      try {
        var _ = found.verify(id);
        return Origin.of(found);
      } catch (FormatTooNew | FormatTooOld | AccessDeniedException e) {
        throw e; // the snapshot itself may be intact
      } catch (IOException e) {
        if (isOutOfFiles.test(e)) {
          throw e;
        }
        damage.add("snapshot " + found.directory().getFileName() + ": " + describe(e));
      }
    }
    return Origin.EMPTY;
  }

  static String describe(IOException damage) {
    return damage instanceof NoSuchFileException missing
        ? missing.getFile() + " is missing"
        : String.valueOf(damage.getMessage());
  }

  /** What a start would load: the newest intact snapshot, or else the empty state. */
  public Origin start() {
    return start;
  }

  /** The members in the manifest of the snapshot at a position; none for the empty state. */
  public List<String> membersAt(LogPosition position) throws IOException {
    for (FoundSnapshot found : snapshots) {
      if (!found.isSetAside() && Origin.of(found).position().equals(position)) {
        return found.manifest().members();
      }
    }
    return List.of();
  }

  /** The members in the newest readable manifest, even of a damaged snapshot; none without one. */
  public NamedMembers newestMembers() throws IOException {
    for (FoundSnapshot found : snapshots) {
      Optional<SnapshotManifest> manifest = found.readableManifest();
      if (manifest.isPresent() && manifest.get().clusterId().equals(id)) {
        return new NamedMembers(found.index(), manifest.get().members());
      }
    }
    return new NamedMembers(Shard.NOTHING_PUBLISHED, List.of());
  }

  /** The members in the manifest of the snapshot at an index. */
  public record NamedMembers(long index, List<String> members) {}

  /** What is wrong with the snapshots that are newer than the {@link #start}, a line each. */
  public List<String> damage() {
    return List.copyOf(damage);
  }

  /** All snapshots of this cluster, intact or not, newest first, and then the empty state. */
  public List<Origin> origins() throws IOException {
    List<Origin> origins = new ArrayList<>();
    for (FoundSnapshot found : snapshots) {
      if (!found.isOfAnotherCluster(id)) {
        origins.add(Origin.of(found));
      }
    }
    origins.add(Origin.EMPTY);
    return origins;
  }

  /**
   * Starts a new directory from the first of the origins whose image is intact.
   *
   * @param origins in order of preference, including the empty state
   */
  public ShardRecovery recoverInto(Path to, List<Origin> origins, Consumer<String> progress)
      throws IOException {
    return new ShardRecovery(directory, origins, to, progress);
  }
}
