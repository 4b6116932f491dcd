package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.ChunksHead;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.DiskRoom;
import io.rafttsdb.storage.model.RemoteShard;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.RateLimiter.DiskRateLimiter;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.SnapshotDirectory;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens everything that a shard has on disk except the Raft log, and wires up its background tasks.
 * The shard's owner runs each kind of task on its own thread.
 *
 * <pre>
 *   snapshots/&lt;term&gt;_&lt;index&gt;/
 *   blocks/&lt;ULID&gt;/                the blocks that are read
 *   chunks_head/&lt;number&gt;/       full chunks of the Head, of each state that is open
 *   incoming/                     what is being pulled from other nodes; survives a restart
 * </pre>
 */
public final class ShardDirectory implements Closeable {

  public static final Disk DISK = new LocalDisk();

  private static final Logger LOG = LoggerFactory.getLogger(ShardDirectory.class);

  /** Limit on blocks queued for unmapping; beyond it the closing thread unmaps the block itself. */
  private static final int UNMAPPINGS_MAX = 1024;

  /** Scrubbing reads at the background rate divided by this. */
  private static final int SCRUB_RATE_DIVISOR = 8;

  public final LoadedSnapshot loaded;
  private final Shard shard;
  private final PartStore store;
  public final SnapshotDirectory snapshots;
  public final SnapshotTaker taker;
  public final ServedFiles served;
  public final FilePull files;
  public final BlockPuller blocks;
  public final SnapshotPull pull;
  public final BlockSweeper sweeper;
  public final BlockKeeper keeper;
  public final BlockScrubber scrubber;
  public final BlockImports imports;
  public final TombstoneCounts tombstones;

  /**
   * What a shard needs from its owner.
   *
   * @param path an existing directory for this shard's exclusive use
   * @param number of the shard, from 0
   * @param threadName prefix of its threads' names
   * @param room disk space available for anything but the log
   * @param isOutOfFiles whether a failure is for want of file descriptors, and so no damage
   * @param peers the other nodes that have the shard, at the moment of the call
   * @param bytesPerSecond rate of reading and of writing in the background
   * @param snapshotWriter writes snapshots, one at a time
   */
  public record Setup(
      Path path,
      UUID id,
      int number,
      String threadName,
      DiskRoom room,
      Predicate<IOException> isOutOfFiles,
      Supplier<List<RemoteShard>> peers,
      long bytesPerSecond,
      long pulledBytesPerSecond,
      SnapshotTaker.Schedule schedule,
      List<String> members,
      Executor snapshotWriter,
      LongSupplier nanoTime) {}

  /** Opens the blocks, and loads the newest usable snapshot. Damaged files are not fatal. */
  public static ShardDirectory open(Setup setup) throws IOException {
    SnapshotDirectory snapshots =
        SnapshotDirectory.open(setup.path.resolve("snapshots"), setup.id, DISK, setup.isOutOfFiles);
    Executor unmapper = unmapper(setup.threadName);
    PartStore store = openBlocks(setup.path, unmapper);
    try {
      ChunksHead chunks = new ChunksHead(setup.path.resolve("chunks_head"), unmapper);
      LoadedSnapshot loaded = LoadedSnapshot.newest(snapshots, store, chunks);
      return new ShardDirectory(setup, snapshots, store, chunks, loaded);
    } catch (IOException | RuntimeException | Error e) {
      store.close();
      throw e;
    }
  }

  private static PartStore openBlocks(Path path, Executor unmapper) throws IOException {
    Path blocks = path.resolve("blocks");
    if (DISK.createIfMissing(blocks)) {
      DISK.forceDirectory(path);
    }
    return PartStore.open(
        new BlockDirectory(blocks, DISK),
        unmapper,
        refused ->
            LOG.error(
                "block {} can't be opened; now in {}",
                refused.ulid(),
                refused.movedTo().map(Path::toString).orElse("its place"),
                refused.reason()));
  }

  /**
   * Unmapping briefly pauses all threads, so it is serialized on one thread that ends when idle.
   */
  private static Executor unmapper(String threadName) {
    ThreadPoolExecutor unmapper =
        new ThreadPoolExecutor(
            1,
            1,
            1,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(UNMAPPINGS_MAX),
            Thread.ofPlatform().name(threadName + "-unmapper").daemon().factory());
    unmapper.allowCoreThreadTimeOut(true);
    return unmapper;
  }

  private ShardDirectory(
      Setup setup,
      SnapshotDirectory snapshots,
      PartStore store,
      ChunksHead chunks,
      LoadedSnapshot loaded) {
    this.loaded = loaded;
    this.shard = loaded.shard();
    this.store = store;
    this.snapshots = snapshots;
    this.tombstones = new TombstoneCounts(store);
    LongSupplier nanoTime = setup.nanoTime;
    DiskRoom room = setup.room;
    Path incoming = setup.path.resolve("incoming");
    long pullRate = setup.pulledBytesPerSecond;
    this.served = new ServedFiles(snapshots, store, nanoTime);
    this.sweeper = new BlockSweeper(store, incoming, DISK, nanoTime);
    this.files = new FilePull(new RateLimiter(pullRate, nanoTime), room);
    this.blocks =
        new BlockPuller(
            incoming, store, files, new DiskRateLimiter(pullRate, nanoTime)::beforeRead, DISK);
    this.pull = new SnapshotPull(shard, snapshots, chunks, blocks, sweeper);
    this.taker =
        new SnapshotTaker(
            shard,
            store,
            snapshots,
            room,
            setup.schedule,
            setup.members,
            setup.snapshotWriter,
            nanoTime);
    DiskRateLimiter rate = new DiskRateLimiter(setup.bytesPerSecond, nanoTime);
    Compactor compactor =
        new Compactor(
            DISK,
            setup.path.resolve("blocks"),
            sizeBytes -> {
              if (room.urgentBytes() < sizeBytes) {
                throw new IOException("the disk has no more room than the log needs");
              }
              rate.beforeWrite(sizeBytes);
            });
    PartBuilder builder = new PartBuilder(store, compactor, rate::beforeRead);
    this.imports = new BlockImports(shard, store, builder, blocks, sweeper, setup.number);
    this.keeper =
        new BlockKeeper(
            shard,
            store,
            builder,
            (ulid, facts) -> fetch(setup.peers.get(), ulid, facts),
            room,
            nanoTime);
    DiskRateLimiter scrubRate =
        new DiskRateLimiter(Math.max(1, setup.bytesPerSecond / SCRUB_RATE_DIVISOR), nanoTime);
    this.scrubber =
        new BlockScrubber(
            shard, store, new PartBuilder(store, compactor, scrubRate::beforeRead), keeper);
  }

  private boolean fetch(List<RemoteShard> peers, Ulid ulid, BlockFacts facts)
      throws IOException, InterruptedException {
    if (peers.isEmpty()) {
      return false;
    }
    blocks.pull(ulid, facts, peers);
    return true;
  }

  /** The shard's state, the same object for as long as this is open. */
  public Shard shard() {
    return shard;
  }

  /** Installs a snapshot received by {@link #pull}. No entry may be applied meanwhile. */
  public void install(LoadedSnapshot received) throws IOException {
    taker.setStart(received.index());
    shard.install(received.shard());
    pull.replaced();
  }

  /** Apply thread, between two entries. Does no I/O. */
  public ShardSnapshot snapshot(long term, long index) {
    return ShardSnapshot.of(shard, store, term, index, List.of());
  }

  public boolean has(Ulid ulid) {
    return store.has(ulid);
  }

  /** Quarantines blocks that queries can't read, and wakes the {@link #keeper} to replace them. */
  public void watchReads(Runnable wake) {
    store.listenTo((block, problem) -> {
      if (keeper.setAsideUnreadable(block, problem)) {
        wake.run();
      }
    });
  }

  @Override
  public void close() throws IOException {
    try (store) {
      shard.close();
    }
  }
}
