package io.rafttsdb.storage;

import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.head.DetachedHead;
import io.rafttsdb.storage.head.HeadFork;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFiles;
import io.rafttsdb.storage.head.chunkfile.HeadChunkScan;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ChunksHead;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.SnapshotDirectory;
import io.rafttsdb.storage.snapshot.SnapshotManifest;
import io.rafttsdb.storage.snapshot.SnapshotWriter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/**
 * Writes the first snapshots of a sealed shard's children. Each has the same state hash on every
 * replica. Several threads may write different children at once. It pins the parent's memory and
 * files until it is closed.
 */
public final class ShardFork implements Closeable {

  /** A child is a new Raft group, so its terms need not continue the parent's. */
  private static final long FIRST_TERM = 1;

  private final Predicate<IOException> isOutOfFiles;
  private final Disk disk;
  private final HeadFork head;
  private final PartStore.Hold blocks;

  /** The children so far, which know the checksums of the chunk files that all of them link. */
  private final List<SnapshotDirectory> written = new CopyOnWriteArrayList<>();

  /** The names of those files, once they were found intact. Guarded by this. */
  private final Set<String> verified = new HashSet<>();

  ShardFork(ShardDirectory parent, Seal seal) throws IOException {
    this(parent.state, parent.store, parent.keeper::isVerified, parent.setup.isOutOfFiles(), seal);
  }

  ShardFork(
      ShardState parent,
      PartStore store,
      Predicate<ManifestPart> isVerified,
      Predicate<IOException> isOutOfFiles,
      Seal seal)
      throws IOException {
    this.isOutOfFiles = isOutOfFiles;
    this.disk = parent.disk();
    this.head = HeadFork.of(parent.head(), seal);
    List<Ulid> lacking =
        head.manifest().parts().stream()
            .filter(isVerified.negate())
            .map(ManifestPart::ulid)
            .toList();
    if (!lacking.isEmpty()) {
      head.close();
      throw new IOException("this node has yet to build, fetch or verify the blocks " + lacking);
    }
    this.blocks = store.hold();
  }

  /** The entry that the children's logs follow. */
  public LogPosition position() {
    return new LogPosition(FIRST_TERM, head.index());
  }

  /**
   * Writes and forces a directory that {@link Shard#open} opens, checks it by loading it, and
   * returns what it has loaded. After a failure or a crash the caller must delete the directory.
   *
   * @param child its shard number
   * @param id of its Raft group
   * @param directory missing or empty, on the parent's file system
   */
  public ForkedChild write(int child, UUID id, Path directory, List<String> members)
      throws IOException {
    SnapshotWriter writer =
        new SnapshotWriter(head.child(child), disk, blocks, FIRST_TERM, head.index(), members);
    disk.createIfMissing(directory);
    SnapshotDirectory snapshots =
        SnapshotDirectory.open(directory.resolve(ShardDirectory.SNAPSHOTS), id, disk, isOutOfFiles);
    SnapshotManifest manifest = writer.writeTo(snapshots, head::link, written);
    written.add(snapshots);
    ChunksHead scratch =
        new ChunksHead(
            disk,
            directory.resolve(ShardDirectory.CHUNKS_HEAD),
            HeadChunkFiles.FILE_BYTES,
            Runnable::run);
    DetachedHead loaded =
        ShardState.check(snapshots.pathOf(manifest), manifest.stateHash(), scratch);
    verifyChunkFiles(snapshots.pathOf(manifest));
    disk.forceDirectory(Objects.requireNonNull(directory.toAbsolutePath().getParent()));
    return new ForkedChild(manifest, loaded);
  }

  /** A child with a damaged file would not start, and must not count towards the switch. */
  private synchronized void verifyChunkFiles(Path snapshot) throws IOException {
    for (Path file : BlockFiles.list(snapshot.resolve(ShardState.CHUNKS_NAME))) {
      String name = String.valueOf(file.getFileName());
      if (!verified.contains(name)) {
        HeadChunkScan.ended(file, _ -> false, _ -> {});
        verified.add(name);
      }
    }
  }

  @Override
  public void close() throws IOException {
    head.close();
    blocks.close();
  }
}
