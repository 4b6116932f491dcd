package io.rafttsdb.storage;

import io.rafttsdb.storage.SnapshotTaker.Position;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.BlockFile;
import io.rafttsdb.storage.model.CorruptFile;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ChunksHead;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.LoadedSnapshot;
import io.rafttsdb.storage.snapshot.SnapshotDirectory;
import io.rafttsdb.storage.snapshot.SnapshotDirectory.SoundSnapshots;
import io.rafttsdb.storage.snapshot.SnapshotManifest;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotBlock;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotFile;
import io.rafttsdb.storage.snapshot.SnapshotWriter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Builds a new shard directory from an old one, which is only read; neither may be in use. It loads
 * the newest snapshot, the caller replays the log, and it then brings over the blocks that the
 * state names and writes a snapshot.
 */
public final class ShardRecovery implements Closeable {

  private static final String STAGING = "recovering";
  private static final Disk DISK = new LocalDisk();

  private final Path to;
  private final PartStore store;
  private final ShardState state;
  private final Shard shard;
  private final Consumer<String> progress;

  /** Where the old directory may have blocks: its blocks directory, and each snapshot's. */
  private final List<Path> blockRoots = new ArrayList<>();

  private final List<String> flaws = new ArrayList<>();

  /** An old directory, with what a scan of its snapshots has found. Blocks are not checked yet. */
  public static final class Source {
    private final Path directory;
    private final SoundSnapshots snapshots;

    Source(Path directory, UUID id) throws IOException {
      this.directory = directory;
      this.snapshots = SoundSnapshots.of(directory.resolve(ShardDirectory.SNAPSHOTS), id);
    }

    /** Of the newest intact snapshot. */
    public Optional<Position> newest() {
      return snapshots.list().stream()
          .findFirst()
          .map(found -> new Position(found.manifest().term(), found.manifest().index()));
    }

    /** What is wrong with the other snapshots, a line each. */
    public List<String> damaged() {
      return snapshots.damaged();
    }

    /** Starts a new directory from the newest snapshot. Progress is reported as lines. */
    public ShardRecovery recoverInto(Path to, Consumer<String> progress) throws IOException {
      return new ShardRecovery(directory, snapshots.list(), to, progress);
    }
  }

  private ShardRecovery(
      Path from, List<SoundSnapshots.Found> snapshots, Path to, Consumer<String> progress)
      throws IOException {
    this.to = to;
    this.progress = progress;
    blockRoots.add(from.resolve(ShardDirectory.BLOCKS));
    snapshots.forEach(found -> blockRoots.add(found.directory().resolve(SnapshotBlock.DIRECTORY)));
    Files.createDirectories(to.resolve(ShardDirectory.BLOCKS));
    Files.createDirectories(to.resolve(STAGING));
    this.store =
        PartStore.open(
            new BlockDirectory(to.resolve(ShardDirectory.BLOCKS), DISK),
            Runnable::run,
            refused -> {});
    try {
      this.state = load(snapshots);
      this.shard = new Shard(state);
    } catch (IOException | RuntimeException | Error e) {
      store.close();
      throw e;
    }
  }

  private ShardState load(List<SoundSnapshots.Found> snapshots) throws IOException {
    ChunksHead chunks = new ChunksHead(to.resolve(ShardDirectory.CHUNKS_HEAD), Runnable::run);
    if (snapshots.isEmpty()) {
      return ShardState.empty(chunks, store);
    }
    SnapshotManifest manifest = snapshots.getFirst().manifest();
    progress.accept("loading the snapshot " + manifest.name());
    Path staged = to.resolve(STAGING).resolve("snapshot");
    for (SnapshotFile file : manifest.files()) {
      linkOrCopy(snapshots.getFirst().directory(), staged, file.path());
    }
    return LoadedSnapshot.load(staged, manifest, store, chunks).state();
  }

  /** The shard, initially in the state of the newest snapshot. */
  public Shard shard() {
    return shard;
  }

  /**
   * Brings over the block of each part of the manifest, or else its parents. Each block is verified
   * and compared with its certified checksum. Returns one line for each unusable copy.
   */
  public List<String> bringBlocks() throws IOException {
    Manifest manifest = shard.manifest();
    int done = 0;
    for (ManifestPart part : manifest.parts()) {
      BlockFacts facts = part.facts();
      if (facts != null && !bring(part.ulid(), facts)) {
        for (ManifestPart.Parent parent : part.parents()) {
          boolean _ = bring(parent.ulid(), null);
        }
      }
      done++;
      progress.accept("block " + done + " of " + manifest.parts().size() + ": " + part.ulid());
    }
    return List.copyOf(flaws);
  }

  private boolean bring(Ulid ulid, @Nullable BlockFacts expected) throws IOException {
    if (store.has(ulid)) {
      return true;
    }
    for (Path blockRoot : blockRoots) {
      Path block = blockRoot.resolve(ulid.toString());
      if (Files.isDirectory(block) && bring(ulid, block, expected)) {
        return true;
      }
    }
    return false;
  }

  private boolean bring(Ulid ulid, Path block, @Nullable BlockFacts expected) throws IOException {
    Path staged = to.resolve(STAGING).resolve(ulid.toString());
    String flaw = "";
    try {
      stage(block, staged);
      BlockFacts found = BlockFiles.verify(staged, bytes -> {});
      if (expected != null && !found.checksum().equals(expected.checksum())) {
        flaw = "other bytes than a majority had";
      }
    } catch (IOException e) {
      flaw = String.valueOf(e.getMessage());
      requireUnreadable(block, e);
    }
    if (!flaw.isEmpty()) {
      flaws.add(block + ": " + flaw);
      DISK.delete(staged);
      return false;
    }
    store.adopt(ulid, staged);
    return true;
  }

  private static void stage(Path block, Path staged) throws IOException {
    for (BlockFile file : BlockFiles.of(block)) {
      linkOrCopy(block, staged, file.name());
    }
    BlockFiles.complete(DISK, staged);
    DISK.forceDirectory(staged.resolve(Block.CHUNKS));
    DISK.forceDirectory(staged);
  }

  /**
   * Rethrows the failure if the source is readable: then the new disk failed, and no data is lost.
   */
  private static void requireUnreadable(Path block, IOException failure) throws IOException {
    if (failure instanceof CorruptFile) {
      return;
    }
    try {
      var _ = BlockFiles.checksum(block, bytes -> {});
    } catch (IOException unreadable) {
      return;
    }
    throw failure;
  }

  /** Puts a file at the same path below another directory, by a hard link or a forced copy. */
  private static void linkOrCopy(Path from, Path to, String path) throws IOException {
    Path made = to.resolve(path);
    Files.createDirectories(made.resolveSibling(""));
    BlockFiles.linkOrCopy(DISK, from.resolve(path), made);
  }

  /** Parts of the manifest of which neither the block nor a stand-in is here. */
  public List<Ulid> uncovered(long term, long index) throws IOException {
    try (SnapshotWriter snapshot = SnapshotWriter.of(state, store, term, index, List.of())) {
      return snapshot.uncovered();
    }
  }

  public int blockCount() {
    return store.names().size();
  }

  public void writeSnapshot(UUID id, long term, long index, List<String> members)
      throws IOException {
    progress.accept("writing the snapshot " + term + "_" + index);
    SnapshotDirectory snapshots =
        SnapshotDirectory.open(to.resolve(ShardDirectory.SNAPSHOTS), id, DISK, _ -> false);
    try (SnapshotWriter snapshot = SnapshotWriter.of(state, store, term, index, members)) {
      SnapshotManifest _ = snapshot.writeTo(snapshots);
    }
  }

  /** Deletes the staging directory and forces the new directories. */
  public void finish() throws IOException {
    DISK.delete(to.resolve(STAGING));
    DISK.forceDirectory(to.resolve(ShardDirectory.BLOCKS));
    DISK.forceDirectory(to);
  }

  @Override
  public void close() throws IOException {
    try (store) {
      shard.close();
    }
  }
}
