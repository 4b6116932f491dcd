package io.rafttsdb.storage.snapshot;

import io.rafttsdb.storage.file.CorruptFile.FormatTooNew;
import io.rafttsdb.storage.file.CorruptFile.FormatTooOld;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotBlock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The snapshots of a replica: {@code snapshots/<term>_<index>/}, each published by rename when its
 * files and directories are forced. A published one is never written again, since its files may be
 * hard-linked elsewhere. Thread-safe.
 */
public final class SnapshotDirectory {

  /**
   * Snapshots retained: if the newer one is damaged, the log can be replayed from the older one.
   */
  public static final int KEPT = 2;

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotDirectory.class);
  private static final String TEMPORARY_SUFFIX = ".tmp";
  static final String DAMAGED_SUFFIX = ".damaged";

  /** The majority may be the side with the bug, so an outvoted node keeps its last snapshot. */
  private static final String DIVERGED_NAME = "diverged";

  private static final Pattern DAMAGED_NAME = Pattern.compile("\\d{1,18}_(\\d{1,18})\\.damaged");

  private final Path root;
  private final UUID clusterId;
  private final Disk disk;
  private final Set<String> pinned = new HashSet<>(); // by name; guarded by this

  /** No longer snapshots, but still on the disk. Guarded by this. */
  private final Set<Path> undeleted = new LinkedHashSet<>();

  /** Newest first. Read without a lock: Ratis asks at every append, and deleting takes time. */
  private volatile List<SnapshotManifest> valid = List.of();

  private SnapshotDirectory(Path root, UUID clusterId, Disk disk) {
    this.root = root;
    this.clusterId = clusterId;
    this.disk = disk;
  }

  /**
   * Opens a replica's snapshots in a directory whose parent exists: deletes unfinished ones, and
   * sets aside those that are damaged or of another cluster. Then forces the directory, since a
   * process may have died between publishing a snapshot and forcing its name.
   *
   * @param isOutOfFiles whether a failure is for want of file descriptors, and so no damage
   */
  public static SnapshotDirectory open(
      Path root, UUID clusterId, Disk disk, Predicate<IOException> isOutOfFiles)
      throws IOException {
    disk.createIfMissing(root);
    SnapshotDirectory snapshots = new SnapshotDirectory(root, clusterId, disk);
    List<SnapshotManifest> valid = new ArrayList<>();
    for (Path directory : BlockFiles.list(root)) {
      String name = String.valueOf(directory.getFileName());
      if (name.endsWith(TEMPORARY_SUFFIX)) {
        snapshots.tryToDelete(directory);
      } else if (FoundSnapshot.isSnapshot(directory) && !name.endsWith(DAMAGED_SUFFIX)) {
        snapshots.check(directory, isOutOfFiles).ifPresent(valid::add);
      }
    }
    disk.forceDirectory(root);
    disk.forceDirectory(Objects.requireNonNull(root.toAbsolutePath().getParent()));
    valid.sort(Comparator.comparingLong(SnapshotManifest::index).reversed());
    synchronized (snapshots) {
      snapshots.valid = List.copyOf(valid);
    }
    return snapshots;
  }

  private Optional<SnapshotManifest> check(Path directory, Predicate<IOException> isOutOfFiles)
      throws IOException {
    try {
      return Optional.of(new FoundSnapshot(directory).verify(clusterId));
    } catch (FormatTooNew | FormatTooOld e) {
      throw e; // intact, for another release
    } catch (IOException e) {
      if (isOutOfFiles.test(e)) {
        throw e; // the snapshot itself may be fine
      }
      LOG.error("snapshot {} is damaged; quarantining it", directory, e);
    }
    setAside(directory);
    return Optional.empty();
  }

  /** Checks the bytes of the files that belong to no block, and the sizes of the blocks' files. */
  public SnapshotManifest verify(Path directory) throws IOException {
    return FoundSnapshot.verifyFiles(directory, clusterId);
  }

  /** Decodes the manifest of another node's snapshot, which must be of this cluster. */
  public SnapshotManifest decodeOwn(byte[] bytes) throws IOException {
    SnapshotManifest manifest = SnapshotManifest.decode(bytes);
    if (!manifest.clusterId().equals(clusterId)) {
      throw new IOException(
          "the snapshot belongs to cluster " + manifest.clusterId() + ", expected " + clusterId);
    }
    return manifest;
  }

  public UUID clusterId() {
    return clusterId;
  }

  public Disk disk() {
    return disk;
  }

  public List<SnapshotManifest> list() {
    return valid;
  }

  /** The checksum of a block that a majority has certified, or that a snapshot has. */
  public Optional<Digest> checksumOf(Ulid block, Manifest manifest) {
    return manifest
        .part(block)
        .map(ManifestPart::facts)
        .map(BlockFacts::checksum)
        .or(() ->
            valid.stream()
                .flatMap(snapshot -> snapshot.block(block).stream())
                .map(SnapshotBlock::checksum)
                .findFirst());
  }

  public Optional<SnapshotManifest> newest() {
    Iterator<SnapshotManifest> newestFirst = valid.iterator();
    return newestFirst.hasNext() ? Optional.of(newestFirst.next()) : Optional.empty();
  }

  public Path pathOf(SnapshotManifest manifest) {
    return root.resolve(manifest.name());
  }

  public Path temporary(String name) throws IOException {
    Path directory = root.resolve(name + TEMPORARY_SUFFIX);
    synchronized (this) {
      undeleted.remove(directory); // the name is in use again
    }
    disk.delete(directory);
    disk.createDirectory(directory);
    return directory;
  }

  /** Adds the manifest to an otherwise complete and forced directory, and publishes it. */
  public void publish(Path temporary, SnapshotManifest manifest) throws IOException {
    disk.write(temporary.resolve(SnapshotManifest.FILE_NAME), manifest.encode());
    disk.forceDirectory(temporary);
    Path target = pathOf(manifest);
    synchronized (this) {
      if (Files.exists(target)) {
        setAside(target);
      }
      rename(temporary, target);
      List<SnapshotManifest> all = new ArrayList<>(valid);
      all.removeIf(other -> other.name().equals(manifest.name()));
      all.add(manifest);
      all.sort(Comparator.comparingLong(SnapshotManifest::index).reversed());
      valid = List.copyOf(all);
    }
  }

  private void rename(Path from, Path to) throws IOException {
    disk.rename(from, to);
    disk.forceDirectory(root);
  }

  public synchronized void reject(SnapshotManifest manifest) throws IOException {
    setAside(pathOf(manifest));
    valid = valid.stream().filter(other -> !other.equals(manifest)).toList();
  }

  private void setAside(Path directory) throws IOException {
    Path aside = root.resolve(directory.getFileName() + DAMAGED_SUFFIX);
    disk.delete(aside);
    rename(directory, aside);
  }

  /** Deletes all but the newest and those being read, and damaged ones older than these. */
  public void deleteOld() throws IOException {
    boolean _ = deleteOld(KEPT);
  }

  /**
   * Like {@link #deleteOld()}, keeping the newest {@code keptMax}. Returns whether any was deleted.
   */
  public synchronized boolean deleteOld(int keptMax) throws IOException {
    int before = valid.size();
    deleteUnless(each -> valid.indexOf(each) < keptMax || pinned.contains(each.name()));
    if (valid.size() >= KEPT) {
      deleteDamaged(valid.getLast().index());
    }
    return valid.size() < before;
  }

  private void deleteDamaged(long beforeIndex) throws IOException {
    for (Path directory : BlockFiles.list(root)) {
      Matcher name = DAMAGED_NAME.matcher(String.valueOf(directory.getFileName()));
      if (name.matches() && Long.parseLong(name.group(1)) < beforeIndex) {
        tryToDelete(directory);
      }
    }
  }

  /** Deletes all snapshots but one, even pinned ones. The newest of the others is set aside. */
  public synchronized void deleteOthers(long term, long index) throws IOException {
    Predicate<SnapshotManifest> isKept = each -> each.term() == term && each.index() == index;
    Optional<SnapshotManifest> own = valid.stream().filter(isKept.negate()).findFirst();
    if (own.isPresent()) {
      deleteDiverged();
      rename(pathOf(own.get()), root.resolve(DIVERGED_NAME));
      valid = valid.stream().filter(other -> !other.equals(own.get())).toList();
      LOG.warn(
          "the last snapshot of this node's diverged state is kept in {}",
          root.resolve(DIVERGED_NAME));
    }
    deleteUnless(isKept);
  }

  /** Deletes what {@link #deleteOthers} has kept, if anything. */
  public synchronized void deleteDiverged() throws IOException {
    disk.delete(root.resolve(DIVERGED_NAME));
  }

  /** After a failure, the next call finishes the work. */
  private void deleteUnless(Predicate<SnapshotManifest> isKept) throws IOException {
    for (SnapshotManifest manifest : valid.stream().filter(isKept.negate()).toList()) {
      Path directory = pathOf(manifest);
      Path doomed = root.resolve(manifest.name() + TEMPORARY_SUFFIX);
      if (Files.exists(directory)) {
        disk.rename(directory, doomed);
      }
      valid = valid.stream().filter(other -> !other.equals(manifest)).toList();
      undeleted.add(doomed);
    }
    if (!undeleted.isEmpty()) {
      disk.forceDirectory(root); // a crash must not leave half a snapshot under its own name
    }
    List.copyOf(undeleted).forEach(this::tryToDelete);
  }

  /** What stays only costs space, so it fails neither a start nor a new snapshot. */
  private synchronized void tryToDelete(Path directory) {
    try {
      disk.delete(directory);
      undeleted.remove(directory);
    } catch (IOException e) {
      undeleted.add(directory);
      LOG.warn(
          "failed to delete the obsolete snapshot {}; remove it manually if it remains",
          directory,
          e);
    }
  }

  /** The newest snapshot, which stays until {@link #unpin}; empty where there is none. */
  public synchronized Optional<SnapshotManifest> pinNewest() {
    Optional<SnapshotManifest> newest = newest();
    newest.ifPresent(manifest -> pinned.add(manifest.name()));
    return newest;
  }

  public synchronized void unpin(String name) {
    pinned.remove(name);
  }
}
