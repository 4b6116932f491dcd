package io.rafttsdb.storage.snapshot;

import io.rafttsdb.storage.file.CorruptFile.FormatTooNew;
import io.rafttsdb.storage.file.CorruptFile.FormatTooOld;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotBlock;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/** The directory of a snapshot, published or set aside as damaged. Nothing here changes it. */
public record FoundSnapshot(Path directory) {

  private static final Pattern NAME = Pattern.compile("\\d{1,18}_\\d{1,18}(\\.damaged)?");

  static boolean isSnapshot(Path directory) {
    return NAME.matcher(String.valueOf(directory.getFileName())).matches();
  }

  /** The snapshots in a directory, which need not exist, newest first. */
  public static List<FoundSnapshot> list(Path root) throws IOException {
    return BlockFiles.listIfExists(root).stream()
        .filter(FoundSnapshot::isSnapshot)
        .map(FoundSnapshot::new)
        .sorted(Comparator.comparingLong(FoundSnapshot::index).reversed())
        .toList();
  }

  public long term() {
    return Long.parseLong(name().split("[_.]", -1)[0]);
  }

  public long index() {
    return Long.parseLong(name().split("[_.]", -1)[1]);
  }

  public boolean isSetAside() {
    return name().endsWith(SnapshotDirectory.DAMAGED_SUFFIX);
  }

  private String name() {
    return String.valueOf(directory.getFileName());
  }

  /** Throws unless a start may load it. */
  public SnapshotManifest verify(UUID clusterId) throws IOException {
    SnapshotManifest manifest = verifyFiles(directory, clusterId);
    if (!manifest.name().equals(name())) {
      throw new IOException(directory + " has the manifest of snapshot " + manifest.name());
    }
    return manifest;
  }

  /** Checks the bytes of the files that belong to no block, and the sizes of the blocks' files. */
  static SnapshotManifest verifyFiles(Path directory, UUID clusterId) throws IOException {
    SnapshotManifest manifest = SnapshotManifest.read(directory);
    if (!manifest.clusterId().equals(clusterId)) {
      throw new IOException(
          "the snapshot belongs to cluster " + manifest.clusterId() + ", expected " + clusterId);
    }
    for (SnapshotFile file : manifest.files()) {
      file.check(directory);
    }
    for (SnapshotBlock block : manifest.blocks()) {
      block.check(directory);
    }
    return manifest;
  }

  /** Whether its manifest is readable and names another cluster. */
  public boolean isOfAnotherCluster(UUID clusterId) throws IOException {
    return readableManifest().filter(each -> !each.clusterId().equals(clusterId)).isPresent();
  }

  public SnapshotManifest manifest() throws IOException {
    return SnapshotManifest.read(directory);
  }

  /** Empty if it is missing or damaged. */
  public Optional<SnapshotManifest> readableManifest() throws IOException {
    try {
      return Optional.of(manifest());
    } catch (FormatTooNew | FormatTooOld e) {
      throw e; // intact, for another release
    } catch (IOException damaged) {
      return Optional.empty();
    }
  }
}
