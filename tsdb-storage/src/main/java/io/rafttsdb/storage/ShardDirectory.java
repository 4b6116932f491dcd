package io.rafttsdb.storage;

import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.BackgroundWork.Kind;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.RateLimiter;
import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFiles;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.BlockKeeper;
import io.rafttsdb.storage.shard.BlockPuller;
import io.rafttsdb.storage.shard.BlockScrubber;
import io.rafttsdb.storage.shard.BlockSweeper;
import io.rafttsdb.storage.shard.ChunksHead;
import io.rafttsdb.storage.shard.FilePull;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.LoadedSnapshot;
import io.rafttsdb.storage.snapshot.SnapshotDirectory;
import io.rafttsdb.storage.snapshot.SnapshotPull;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens everything that a shard has on disk except the Raft log, and wires up the work on it.
 *
 * <pre>
 *   snapshots/&lt;term&gt;_&lt;index&gt;/
 *   blocks/&lt;ULID&gt;/                the blocks that are read
 *   chunks_head/&lt;number&gt;/       full chunks of the Head, of each state that is open
 *   incoming/                     what is being pulled from other nodes; survives a restart
 * </pre>
 */
final class ShardDirectory implements Closeable {

  static final String SNAPSHOTS = "snapshots";
  static final String BLOCKS = "blocks";
  static final String CHUNKS_HEAD = "chunks_head";

  private static final Logger LOG = LoggerFactory.getLogger(ShardDirectory.class);

  /** Limit on blocks queued for unmapping; beyond it the closing thread unmaps the block itself. */
  private static final int UNMAPPINGS_MAX = 1024;

  final Shard.Options setup;
  final ShardState state;
  final PartStore store;
  final SnapshotDirectory snapshots;

  /** For imports. */
  final PartBuilder builder;

  final BlockPuller puller;
  final BlockSweeper sweeper;
  final BlockKeeper keeper;
  final BlockScrubber scrubber;
  final MissingBlocks missing;
  final SnapshotPull pull;
  final SnapshotTaker taker;
  final ServedFiles served;
  final BackgroundWork background;
  private final Closeable scrubDemand;

  /**
   * What a simulation replaces.
   *
   * @param building called before each write of a block that is built
   */
  record Machine(Disk disk, long chunkFileBytes, Executor unmapper, Pace building) {}

  static ShardDirectory open(
      Shard.Options setup, BackgroundWork background, @Nullable ForkedChild forked)
      throws IOException {
    Executor unmapper = unmapper(setup.threadName());
    return open(
        setup,
        new Machine(new LocalDisk(), HeadChunkFiles.FILE_BYTES, unmapper, Pace.UNBOUNDED),
        background,
        forked);
  }

  static ShardDirectory open(Shard.Options setup, Machine machine) throws IOException {
    return open(setup, machine, BackgroundWork.ofOneShard(setup.policy(), setup.nanoTime()), null);
  }

  static ShardDirectory open(
      Shard.Options setup, Machine machine, BackgroundWork background, @Nullable ForkedChild forked)
      throws IOException {
    Path path = setup.path();
    Disk disk = machine.disk;
    SnapshotDirectory snapshots =
        SnapshotDirectory.open(path.resolve(SNAPSHOTS), setup.id(), disk, setup.isOutOfFiles());
    LongAdder quarantined = new LongAdder();
    PartStore store = openBlocks(path, disk, machine.unmapper, quarantined);
    try {
      ChunksHead chunks =
          new ChunksHead(disk, path.resolve(CHUNKS_HEAD), machine.chunkFileBytes, machine.unmapper);
      ShardDirectory opened =
          new ShardDirectory(setup, machine, snapshots, store, chunks, background, forked);
      opened.keeper.counts.quarantined.add(quarantined.sum());
      return opened;
    } catch (IOException | RuntimeException | Error e) {
      store.close();
      throw e;
    }
  }

  private static PartStore openBlocks(
      Path path, Disk disk, Executor unmapper, LongAdder quarantined) throws IOException {
    Path blocks = path.resolve(BLOCKS);
    if (disk.createIfMissing(blocks)) {
      disk.forceDirectory(path);
    }
    return PartStore.open(
        new BlockDirectory(blocks, disk),
        unmapper,
        refused -> {
          refused.movedTo().ifPresent(_ -> quarantined.increment());
          LOG.error(
              "failed to open block {}, so the node rebuilds or fetches it if it is still"
                  + " needed; its files are in {}",
              refused.ulid(),
              refused.movedTo().map(Path::toString).orElse("its original directory"),
              refused.reason());
        });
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
      Shard.Options setup,
      Machine machine,
      SnapshotDirectory snapshots,
      PartStore store,
      ChunksHead chunks,
      BackgroundWork background,
      @Nullable ForkedChild forked)
      throws IOException {
    this.background = background;
    this.setup = setup;
    this.state =
        LoadedSnapshot.newest(
                snapshots, store, chunks, found -> forked == null ? null : forked.takeIfOf(found))
            .state();
    this.store = store;
    this.snapshots = snapshots;
    LongSupplier nanoTime = setup.nanoTime();
    Path incoming = setup.path().resolve("incoming");
    FilePull files = new FilePull(pulling(), setup.room());
    this.puller =
        new BlockPuller(
            incoming,
            setup.former().map(path -> path.resolve(BLOCKS)),
            store,
            files,
            pulling()::beforeRead,
            machine.disk);
    this.sweeper = new BlockSweeper(state, store, puller, nanoTime);
    this.pull = new SnapshotPull(state, snapshots, chunks, puller, sweeper);
    this.taker = new SnapshotTaker(state, store, snapshots, setup);
    this.served = new ServedFiles(snapshots, taker, store, nanoTime);
    long rate = setup.policy().bytesPerSecond();
    this.builder = builder(machine, Kind.IMPORT);
    this.keeper =
        new BlockKeeper(
            state,
            store,
            background,
            kind -> builder(machine, kind),
            reading(rate),
            this::fetch,
            setup.room(),
            nanoTime);
    this.scrubber = new BlockScrubber(state, store, background, keeper);
    this.missing = new MissingBlocks(state, store, snapshots, keeper, setup.room(), reading(rate));
    this.scrubDemand = background.addScrubDemand(scrubber::demand);
  }

  private PartBuilder builder(Machine machine, Kind kind) {
    return new PartBuilder(
        store,
        compactor(machine, background.writing(kind)),
        background.reading(kind)::beforeRead,
        this::blockRangeMs);
  }

  private long blockRangeMs() {
    return Objects.requireNonNull(state.published().settings(), "the shard has no settings yet")
        .blockRangeMs();
  }

  /** Bounds background reading, so that the log and the queries get the disk first. */
  private LongConsumer reading(long bytesPerSecond) {
    return new RateLimiter(() -> bytesPerSecond * setup.share().getAsDouble(), setup.nanoTime())
        ::beforeRead;
  }

  private RateLimiter pulling() {
    return new RateLimiter(
        () ->
            setup.isAwaited().getAsBoolean()
                ? Double.POSITIVE_INFINITY
                : setup.pulledBytesPerSecond() * setup.share().getAsDouble(),
        setup.nanoTime());
  }

  private Compactor compactor(Machine machine, RateLimiter writing) {
    return new Compactor(
        machine.disk,
        setup.path().resolve(BLOCKS),
        sizeBytes -> {
          if (setup.room().urgentBytes() < sizeBytes) {
            throw new IOException(
                "not enough disk space: the remaining space is reserved for the Raft log");
          }
          writing.await(sizeBytes);
          machine.building.beforeWrite(sizeBytes);
        });
  }

  private boolean fetch(Ulid ulid, BlockFacts facts) throws IOException, InterruptedException {
    List<RemoteShard> peers = setup.peers().get();
    if (peers.isEmpty()) {
      return false;
    }
    puller.pull(ulid, facts, peers);
    return true;
  }

  @Override
  public void close() throws IOException {
    try (store;
        scrubDemand) {
      state.close();
    }
  }

  /**
   * The policy with this shard's own share of the retention size, which is smaller after a split.
   */
  BlockPolicy policy() {
    BlockPolicy initial = setup.policy();
    return state
        .manifest()
        .piece()
        .map(piece -> new BlockPolicy(initial.bytesPerSecond(), piece.count()))
        .orElse(initial);
  }
}
