package io.rafttsdb.storage;

import io.rafttsdb.storage.ShardInspection.Origin;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.LostSamples;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.head.ChunkSalvage;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.head.chunkfile.DamagedChunkFiles;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ChunksHead;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.FoundSnapshot;
import io.rafttsdb.storage.snapshot.SnapshotDirectory;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotBlock;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotFile;
import io.rafttsdb.storage.snapshot.SnapshotWriter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Builds a new shard directory from whatever is intact in an old one; neither may be in use. It
 * loads an image, the caller replays the log, and it then brings over the blocks and writes a
 * snapshot. Only {@link #replaceOld} changes the old directory.
 */
public final class ShardRecovery implements Closeable {

  private static final String STAGING = "recovering";
  private static final Disk DISK = new LocalDisk();

  private final Path from;
  private final Path to;
  private final Consumer<String> progress;
  private final List<FoundSnapshot> snapshots;
  private final PartStore store;
  private final BlockSalvage blocks;
  private final List<String> damage = new ArrayList<>();
  private final Loaded loaded;
  private final Shard shard;

  /** The blocks that any manifest has named, from the image on. */
  private final Set<Ulid> named = new HashSet<>();

  /** A state, and the time ranges of the full chunks that it has lost. */
  private record Loaded(Origin origin, ShardState state, Intervals lostChunks) {}

  /** The losses, and the blocks that were kept although the manifest did not name them. */
  public record Outcome(List<LostSamples> lost, List<Ulid> adopted) {
    public Outcome {
      lost = List.copyOf(lost);
      adopted = List.copyOf(adopted);
    }
  }

  ShardRecovery(Path from, List<Origin> origins, Path to, Consumer<String> progress)
      throws IOException {
    this.from = from;
    this.to = to;
    this.progress = progress;
    this.snapshots = FoundSnapshot.list(from.resolve(ShardDirectory.SNAPSHOTS));
    Path newBlocks = Files.createDirectories(to.resolve(ShardDirectory.BLOCKS));
    Path staging = Files.createDirectories(to.resolve(STAGING));
    this.store = PartStore.open(new BlockDirectory(newBlocks, DISK), Runnable::run, refused -> {});
    try {
      this.blocks = new BlockSalvage(blockRoots(), store, staging);
      this.loaded = loadFirst(origins);
      this.shard = new Shard(loaded.state);
      noteManifest();
    } catch (IOException | RuntimeException | Error e) {
      store.close();
      throw e;
    }
  }

  private List<Path> blockRoots() {
    Path live = from.resolve(ShardDirectory.BLOCKS);
    List<Path> roots = new ArrayList<>(List.of(live));
    snapshots.forEach(found -> roots.add(found.directory().resolve(SnapshotBlock.DIRECTORY)));
    roots.add(live.resolve(Disk.QUARANTINE));
    return roots;
  }

  private Loaded loadFirst(List<Origin> origins) throws IOException {
    ChunksHead chunks = new ChunksHead(to.resolve(ShardDirectory.CHUNKS_HEAD), Runnable::run);
    for (Origin origin : origins) {
      Path snapshot = origin.snapshot();
      if (snapshot == null) {
        break;
      }
      progress.accept("loading the snapshot " + snapshot.getFileName());
      Path image = snapshot.resolve(ShardState.IMAGE_NAME);
      try {
        return load(origin, image, chunks);
      } catch (IOException e) {
        requireDamaged(image, e);
        damage.add("snapshot " + snapshot.getFileName() + ": " + ShardInspection.describe(e));
      }
    }
    return new Loaded(Origin.EMPTY, ShardState.empty(chunks, store), Intervals.NONE);
  }

  private Loaded load(Origin origin, Path image, ChunksHead chunks) throws IOException {
    List<Path> directories = new ArrayList<>(List.of(image.resolveSibling(ShardState.CHUNKS_NAME)));
    snapshots.forEach(found -> directories.add(found.directory().resolve(ShardState.CHUNKS_NAME)));
    directories.addAll(BlockFiles.listIfExists(from.resolve(ShardDirectory.CHUNKS_HEAD)));
    try (DamagedChunkFiles files = new DamagedChunkFiles(directories)) {
      ChunkSalvage salvage = new ChunkSalvage(files);
      ShardState state = ShardState.salvage(image, salvage, chunks, store);
      long index = state.published().publishedIndex();
      if (index != origin.position().index()) {
        state.close();
        throw new CorruptFile(
            image, 0, "the state after entry " + origin.position().index(), "entry " + index);
      }
      return new Loaded(origin, state, salvage.lost());
    }
  }

  /**
   * Rethrows the failure if the image is readable: then the new disk failed, and nothing is lost.
   */
  private static void requireDamaged(Path image, IOException failure) throws IOException {
    if (failure instanceof CorruptFile) {
      return;
    }
    try {
      int _ = SnapshotFile.checksum(image);
    } catch (AccessDeniedException denied) {
      throw denied;
    } catch (IOException unreadable) {
      return;
    }
    throw failure;
  }

  /** Where the state comes from. */
  public Origin origin() {
    return loaded.origin;
  }

  /** The origins that could not be loaded, and the damaged blocks that cost no samples. */
  public List<String> damage() {
    return List.copyOf(damage);
  }

  /** The shard, initially in the state of the {@link #origin}. */
  public Shard shard() {
    return shard;
  }

  /** Call after each entry that may change the manifest, so that dropped blocks stay dropped. */
  public void noteManifest() {
    Manifest manifest = shard.manifest();
    named.addAll(manifest.blocks());
    manifest.compactions().forEach(ordered -> named.add(ordered.result()));
  }

  /** Takes blocks that are missing or damaged from these other shard directories. */
  public void searchAlso(List<Path> shards) throws IOException {
    blocks.search(
        shards.stream()
            .filter(other -> !other.equals(from))
            .map(other -> other.resolve(ShardDirectory.BLOCKS))
            .toList());
  }

  /**
   * Gives a child of a split its piece back, which was lost with its snapshots. Any block that was
   * kept may be inherited, and have the series of other shards too.
   */
  public void restrictTo(Piece piece) {
    loaded.state.head().setManifest(shard.manifest().forChild(piece, piece.count()));
    publish();
  }

  /** Seals the open shard, whose blocks have been brought over, in order to write children. */
  public ShardFork fork(Seal seal) throws IOException {
    Optional<Refusal> refusal = shard.applySeal(seal, shard.publishedIndex() + 1);
    if (refusal.isPresent()) {
      throw new IOException(refusal.get().reason());
    }
    publish();
    return new ShardFork(loaded.state, store, part -> store.has(part.ulid()), _ -> false, seal);
  }

  /** Drops the series, which children have by now, even if the log ends before the seal. */
  public void release() {
    if (!shard.isReleased()) {
      loaded.state.release();
      publish();
    }
  }

  /** Brings over the blocks of the manifest, and drops those of which nothing is left. */
  public Outcome keepNamedBlocks() throws IOException {
    bringNamed();
    return new Outcome(dropUncovered(List.of()), List.of());
  }

  /**
   * The same where entries are lost, which may have added blocks: every intact block that no
   * manifest has named is kept too, unless another one was made from it.
   */
  public Outcome keepAllBlocks() throws IOException {
    bringNamed();
    List<BlockLineage> unnamed = new ArrayList<>();
    List<Ulid> damaged = new ArrayList<>();
    for (Ulid ulid : unnamedBlocks()) {
      progress.accept("verifying block " + ulid + ", which the readable Raft log does not mention");
      if (blocks.bring(ulid, null).isPresent()) {
        unnamed.add(BlockLineage.of(ulid, blocks.metaOf(ulid).orElseThrow()));
      } else {
        damaged.add(ulid);
      }
    }
    List<LostSamples> lost = dropUncovered(unnamed);
    List<BlockLineage> all = new ArrayList<>(unnamed);
    shard.manifest().parts().forEach(part -> all.add(BlockLineage.of(part)));
    List<Ulid> adopted = new ArrayList<>();
    for (BlockLineage block : unnamed) {
      if (block.isReplacedBy(all)) {
        store.remove(block.ulid());
      } else {
        adopt(block);
        adopted.add(block.ulid());
      }
    }
    adopted.forEach(this::skipLostDeleteNumbers);
    damaged.forEach(ulid -> lossOfUnnamed(ulid, all).ifPresent(lost::add));
    publish();
    return new Outcome(lost, adopted);
  }

  private void adopt(BlockLineage block) throws IOException {
    BlockFacts facts = blocks.bring(block.ulid(), null).orElseThrow();
    BlockEncoding encoding = blocks.encodingOf(block.ulid());
    // A dense block proves that the cluster had this version, though those entries may be lost.
    while (encoding == BlockEncoding.DENSE && !loaded.state.head().rules().allowsDenseBlocks()) {
      boolean _ = shard.raiseClusterVersion(shard.clusterVersion() + 1);
      publish();
    }
    require(shard.addBlock(block.ulid(), block.minMs(), block.endMs(), facts, encoding));
  }

  /**
   * An imported block is named after the number of the last delete, whose entry may be lost. If a
   * new delete got that number again, an import would take the deleted samples for present. So the
   * numbers go on from the block's time of creation in milliseconds, which none has reached.
   */
  private void skipLostDeleteNumbers(Ulid adopted) {
    Manifest manifest = loaded.state.head().manifest();
    long lastDelete = Math.max(manifest.lastDelete(), adopted.high() >>> Short.SIZE);
    Manifest skipped =
        new Manifest(
            manifest.parts(),
            manifest.compactions(),
            manifest.deletes(),
            lastDelete,
            manifest.marks(),
            manifest.piece(),
            manifest.beginning());
    loaded.state.head().setManifestWithSameSamples(skipped);
  }

  /** Older snapshots are left out: their other blocks have been merged or dropped. */
  private Set<Ulid> unnamedBlocks() {
    List<Path> roots = new ArrayList<>(List.of(from.resolve(ShardDirectory.BLOCKS)));
    snapshots.stream()
        .limit(1)
        .filter(newest -> newest.index() > loaded.origin.position().index())
        .forEach(newest -> roots.add(newest.directory().resolve(SnapshotBlock.DIRECTORY)));
    Set<Ulid> names = blocks.namesIn(roots);
    names.removeAll(named);
    shard.manifest().parts().forEach(part -> part.sources().forEach(names::remove));
    return names;
  }

  private Optional<LostSamples> lossOfUnnamed(Ulid ulid, List<BlockLineage> kept) {
    Optional<BlockMeta> meta = blocks.metaOf(ulid);
    if (meta.isEmpty()) {
      return Optional.of(LostSamples.ofAnyTime(blocks.flawOf(ulid)));
    }
    BlockLineage block = BlockLineage.of(ulid, meta.get());
    return block.isReplacedBy(kept) ? Optional.empty() : Optional.of(lossOf(block));
  }

  private LostSamples lossOf(BlockLineage block) {
    return new LostSamples(block.minMs(), block.endMs() - 1, blocks.flawOf(block.ulid()));
  }

  /** Brings the block of each part, or else its parents. */
  private void bringNamed() throws IOException {
    // The new history has one member, so an intact block needs no other votes.
    for (Ulid pending : shard.manifest().pendingBlocks()) {
      blocks.bring(pending, null).ifPresent(facts -> shard.built(pending, facts));
    }
    publish();
    List<ManifestPart> parts = shard.manifest().parts();
    for (int i = 0; i < parts.size(); i++) {
      ManifestPart part = parts.get(i);
      progress.accept("verifying block " + (i + 1) + " of " + parts.size() + ": " + part.ulid());
      if (part.isBuilt() && blocks.bring(part.ulid(), part.facts()).isEmpty()) {
        for (ManifestPart.Parent parent : part.parents()) {
          var _ = blocks.bring(parent.ulid(), null);
        }
      }
    }
    // A part in memory that has lost chunks can't stand in for its certified block.
    for (ImmutableHead part : loaded.state.published().parts()) {
      ImmutableHeadRange range = part.range();
      if (!shard.waiting().contains(range)
          && loaded.lostChunks.overlaps(range.fromMs(), range.upToMs() - 1)) {
        loaded.state.head().forget(range.ulid());
      }
    }
    publish();
  }

  /** Drops the parts that have no samples here, and those that the given blocks replace. */
  private List<LostSamples> dropUncovered(List<BlockLineage> unnamed) throws IOException {
    List<LostSamples> lost = new ArrayList<>();
    List<Ulid> dropped = new ArrayList<>();
    List<Ulid> uncovered;
    try (SnapshotWriter snapshot = snapshot(0, List.of())) {
      uncovered = snapshot.uncovered();
    }
    for (ManifestPart part : shard.manifest().parts()) {
      BlockLineage block = BlockLineage.of(part);
      if (part.isBuilt() && block.isReplacedBy(unnamed)) {
        dropped.add(part.ulid());
      } else if (uncovered.contains(part.ulid())) {
        dropped.add(part.ulid());
        lost.add(lossOf(block));
      } else if (part.isBuilt()) {
        noteIfDamaged(part.ulid());
      }
    }
    if (!dropped.isEmpty()) {
      require(shard.drop(dropped));
      publish();
    }
    lost.addAll(lostChunks());
    return lost;
  }

  /** A start may not find what stands in for a block here, so this needs a repair too. */
  private void noteIfDamaged(Ulid ulid) {
    Optional<Path> source = blocks.sourceOf(ulid);
    if (source.isEmpty()) {
      damage.add(blocks.flawOf(ulid) + "; it will be rebuilt from its sources, which are intact");
    } else if (!source.get().equals(from.resolve(ShardDirectory.BLOCKS).resolve("" + ulid))) {
      damage.add(blocks.flawOf(ulid) + "; the copy in " + source.get() + " is intact");
    }
  }

  /** Chunks that have gone into a block since the image are not lost. */
  private List<LostSamples> lostChunks() {
    long fromMs =
        shard.waiting().stream()
            .filter(range -> range.kind() == ImmutableHeadRange.Kind.IN_ORDER)
            .mapToLong(ImmutableHeadRange::fromMs)
            .min()
            .orElse(shard.cutUpToMs());
    List<LostSamples> lost = new ArrayList<>();
    for (Interval range : loaded.lostChunks.ranges()) {
      if (range.maxMs() >= fromMs) {
        lost.add(
            new LostSamples(
                range.minMs(), range.maxMs(), "those of the series whose head chunks are damaged"));
      }
    }
    return lost;
  }

  private static void require(ManifestChange change) throws IOException {
    if (change instanceof ManifestChange.Refused(String reason)) {
      throw new IOException("failed to update the block manifest: " + reason);
    }
  }

  private void publish() {
    shard.publish(shard.publishedIndex() + 1);
  }

  private SnapshotWriter snapshot(long term, List<String> members) {
    return SnapshotWriter.of(loaded.state, store, term, shard.publishedIndex(), members);
  }

  /**
   * Writes the published state as the new directory's snapshot, and makes the directory durable.
   */
  public void writeSnapshot(UUID id, long term, List<String> members) throws IOException {
    progress.accept("writing the snapshot " + term + "_" + shard.publishedIndex());
    SnapshotDirectory directory =
        SnapshotDirectory.open(to.resolve(ShardDirectory.SNAPSHOTS), id, DISK, _ -> false);
    try (SnapshotWriter snapshot = snapshot(term, members)) {
      Set<Ulid> unneeded = new HashSet<>(store.names());
      snapshot.writeTo(directory).blocks().forEach(block -> unneeded.remove(block.ulid()));
      for (Ulid ulid : unneeded) {
        store.remove(ulid);
      }
    }
    DISK.delete(to.resolve(STAGING));
    DISK.forceDirectory(to.resolve(ShardDirectory.BLOCKS));
    DISK.forceDirectory(to);
  }

  /**
   * Moves the new snapshot and blocks into the old directory, and the old ones into {@code aside}.
   * The snapshot goes first: it must be the newest, and has all that an interruption would need.
   */
  public void replaceOld(Path aside) throws IOException {
    Path root = Files.createDirectories(from.resolve(ShardDirectory.SNAPSHOTS));
    DISK.forceDirectory(from);
    for (FoundSnapshot written : FoundSnapshot.list(to.resolve(ShardDirectory.SNAPSHOTS))) {
      moveInto(root, written.directory());
    }
    Path oldSnapshots = Files.createDirectories(aside.resolve(ShardDirectory.SNAPSHOTS));
    for (FoundSnapshot old : snapshots) {
      moveInto(oldSnapshots, old.directory());
    }
    if (Files.exists(from.resolve(ShardDirectory.BLOCKS))) {
      moveInto(aside, from.resolve(ShardDirectory.BLOCKS));
    }
    moveInto(from, to.resolve(ShardDirectory.BLOCKS));
    DISK.forceDirectory(root);
  }

  private static void moveInto(Path directory, Path moved) throws IOException {
    DISK.rename(moved, directory.resolve(moved.getFileName()));
    DISK.forceDirectory(directory);
  }

  @Override
  public void close() throws IOException {
    try (store) {
      shard.close();
    }
  }
}
