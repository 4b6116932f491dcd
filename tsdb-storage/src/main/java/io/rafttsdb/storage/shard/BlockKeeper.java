package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.api.DiskRoom;
import io.rafttsdb.storage.api.QueryFailure.MissingBlock;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.UsedAfterClose;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.OrderedCompaction;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.ManifestPart.Parent;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles this node's blocks with the manifest: builds and verifies ordered blocks, releases
 * immutable heads from memory once their blocks are certified and local, fetches what can't be
 * built, and quarantines what differs from the majority's result. None of this changes a query
 * result. All nodes build at the same time, each at a bounded rate; taking turns would spare
 * queries, but needs a schedule that survives leader changes.
 *
 * <p>Keeps no durable state: a restarted node works out what is left to do, and verifies a block
 * before anything relies on it; the scrubber verifies the rest. Not thread-safe unless stated.
 */
public final class BlockKeeper {

  private static final Logger LOG = LoggerFactory.getLogger(BlockKeeper.class);

  /** A merge needs its size divided by this as extra space, for the growing Head and snapshots. */
  private static final int SPARE_DIVISOR = 8;

  static final Duration RETRY = Duration.ofSeconds(30);

  private final ShardState state;
  private final PartStore store;
  private final PartBuilder builder;
  private final BlockFetcher fetcher;
  private final DiskRoom room;
  private final LongSupplier nanoTime;
  public final BlockCounts counts = new BlockCounts();

  /**
   * The facts of the blocks that this node built or verified, including empty ones without files.
   */
  private final Map<Ulid, BlockFacts> known = new ConcurrentHashMap<>();

  /**
   * Blocks that must be fetched: a local build differs from the majority's, or its input is
   * damaged.
   */
  private final Set<Ulid> unbuildable = ConcurrentHashMap.newKeySet();

  private final Map<Ulid, Long> retryAtNanos = new HashMap<>();

  private final Set<Ulid> postponed = new HashSet<>();

  /**
   * Immutable heads whose release was requested, with the index published at that time. They are
   * gone after a later entry, unless an installed snapshot brought them back.
   */
  private final Map<Ulid, Long> forgottenAt = new HashMap<>();

  public BlockKeeper(
      ShardState state,
      PartStore store,
      PartBuilder builder,
      BlockFetcher fetcher,
      DiskRoom room,
      LongSupplier nanoTime) {
    this.state = state;
    this.store = store;
    this.builder = builder;
    this.fetcher = fetcher;
    this.room = room;
    this.nanoTime = nanoTime;
  }

  /** This node's facts for the blocks that the manifest still waits for. Any thread. */
  public Map<Ulid, BlockFacts> pendingFacts() {
    Map<Ulid, BlockFacts> pending = new HashMap<>(known);
    pending.keySet().retainAll(state.manifest().pendingBlocks());
    return Map.copyOf(pending);
  }

  /**
   * Does one unit of work and returns whether there was any. An interrupt leaves nothing half done.
   */
  public boolean step() throws InterruptedException {
    Manifest manifest = state.manifest();
    for (ManifestPart part : manifest.parts()) {
      if (isDue(part.ulid()) && reconcile(part)) {
        return true;
      }
    }
    for (OrderedCompaction ordered : manifest.compactions()) {
      if (isDue(ordered.result()) && reconcile(manifest, ordered)) {
        return true;
      }
    }
    forgetOthers(manifest);
    return false;
  }

  private boolean isDue(Ulid ulid) {
    Long atNanos = retryAtNanos.get(ulid);
    return atNanos == null || nanoTime.getAsLong() - atNanos >= 0;
  }

  private boolean reconcile(ManifestPart part) throws InterruptedException {
    Ulid ulid = part.ulid();
    BlockFacts found = known.get(ulid);
    if (store.has(ulid) && found == null) {
      return needsVerification(part, state, store) && attempt(ulid, () -> check(ulid));
    }
    BlockFacts certified = part.facts();
    if (found == null || (certified != null && !store.has(ulid))) {
      return hasRoomFor(part) && attempt(ulid, () -> make(part));
    }
    if (certified == null) {
      return false;
    }
    if (!found.equals(certified)) {
      // The cached facts may be those of an earlier block of this name: only the disk can tell.
      return attempt(
          ulid,
          () -> {
            boolean _ = verify(part);
          });
    }
    forget(ulid);
    part.parents().forEach(parent -> forget(parent.ulid()));
    return false;
  }

  private boolean hasRoomFor(ManifestPart part) {
    Optional<ImmutableHead> immutableHead = immutableHead(part.ulid());
    BlockFacts certified = part.facts();
    if (immutableHead.isPresent()) {
      return hasRoomFor(part.ulid(), immutableHead.get().bytes());
    }
    if (certified == null) {
      return true;
    }
    return isRebuildable(part)
        ? hasRoomForMerge(part.ulid(), bytesToRebuild(part))
        : hasRoomFor(part.ulid(), certified.sizeBytes());
  }

  private void forget(Ulid ulid) {
    long index = state.published().publishedIndex();
    if (immutableHead(ulid).isPresent() && !Objects.equals(forgottenAt.put(ulid, index), index)) {
      LOG.info("released immutable head {} from memory: its samples are in a block on disk", ulid);
      state.head().forget(ulid);
    }
  }

  private Optional<ImmutableHead> immutableHead(Ulid ulid) {
    return state.published().parts().stream()
        .filter(each -> each.range().ulid().equals(ulid))
        .findFirst();
  }

  /**
   * Whether a block on disk may be this node's own build, not yet compared with the majority's, so
   * that it must be verified before anything relies on it. Any thread.
   */
  public static boolean needsVerification(ManifestPart part, ShardState state, PartStore store) {
    List<Ulid> inMemory =
        state.published().parts().stream().map(each -> each.range().ulid()).toList();
    return !part.isBuilt()
        || inMemory.contains(part.ulid())
        || part.parents().stream()
            .anyMatch(parent -> store.has(parent.ulid()) || inMemory.contains(parent.ulid()));
  }

  /** Whether a part's block is here, and is no unchecked build of this node. Any thread. */
  public boolean isVerified(ManifestPart part) {
    BlockFacts found = known.get(part.ulid());
    return store.has(part.ulid())
        && (found == null ? !needsVerification(part, state, store) : found.equals(part.facts()));
  }

  private void check(Ulid ulid) throws IOException {
    known.put(ulid, builder.factsOf(ulid));
  }

  private void make(ManifestPart part) throws IOException, InterruptedException {
    Ulid ulid = part.ulid();
    BlockFacts certified = part.facts();
    Optional<ImmutableHead> immutableHead = immutableHead(ulid);
    Optional<ImmutableHead> parent = parentToBuild(part);
    setAsideUnopened(ulid);
    if (parent.isPresent()) {
      setAsideUnopened(parent.get().range().ulid());
    }
    boolean canBuild = immutableHead.isPresent() || parent.isPresent() || isRebuildable(part);
    if (canBuild && !unbuildable.contains(ulid)) {
      try {
        build(part, immutableHead, parent);
      } catch (CorruptFile e) {
        unbuildable.add(ulid);
        throw e;
      } catch (ClosedByInterruptException e) {
        throw e;
      } catch (IOException e) { // its input may be unreadable
        if (!fetched(part)) {
          throw e;
        }
      }
    } else if (!fetched(part)) {
      throw new MissingBlock(
          ulid, "the block cannot be built on this node, and fetching it from other nodes failed");
    }
    BlockFacts found = known.get(ulid);
    if (certified != null && found != null && !certified.equals(found) && !store.has(ulid)) {
      unbuildable.add(ulid); // the local build is empty, unlike the majority's
    }
  }

  private boolean fetched(ManifestPart part) throws IOException, InterruptedException {
    Ulid ulid = part.ulid();
    BlockFacts certified = part.facts();
    if (certified == null || !fetcher.fetch(ulid, certified)) {
      return false;
    }
    known.put(ulid, certified);
    unbuildable.remove(ulid);
    counts.fetched.increment();
    LOG.info("block {} was fetched from another node", ulid);
    return true;
  }

  /** Quarantines a block directory that could not be opened, to make way for a good copy. */
  private void setAsideUnopened(Ulid ulid) throws IOException {
    Optional<Path> aside = store.quarantineUnopened(ulid, "unopened");
    if (aside.isPresent()) {
      counts.quarantined.increment();
      LOG.error("block {} could not be opened and was quarantined in {}", ulid, aside.get());
    }
  }

  private void build(
      ManifestPart part, Optional<ImmutableHead> immutableHead, Optional<ImmutableHead> parent)
      throws IOException, InterruptedException {
    if (immutableHead.isPresent()) {
      built(part.ulid(), builder.build(immutableHead.get()));
    } else if (parent.isPresent()) {
      builder.build(parent.get());
    } else {
      built(part.ulid(), builder.rebuild(part));
    }
  }

  /**
   * A parent that is in memory but has no block, provided that all parents are here in some form.
   */
  private Optional<ImmutableHead> parentToBuild(ManifestPart part) {
    List<Ulid> lacking =
        part.parents().stream().map(Parent::ulid).filter(each -> !store.has(each)).toList();
    boolean isPossible = lacking.stream().allMatch(each -> immutableHead(each).isPresent());
    return isPossible && !lacking.isEmpty() ? immutableHead(lacking.getFirst()) : Optional.empty();
  }

  private boolean isRebuildable(ManifestPart part) {
    return !part.parents().isEmpty()
        && part.parents().stream().allMatch(parent -> store.has(parent.ulid()));
  }

  private void built(Ulid ulid, BlockFacts facts) {
    known.put(ulid, facts);
    counts.built.increment();
    counts.builtBytes.add(facts.sizeBytes());
    LOG.info("built block {}: {} samples, {} bytes", ulid, facts.samples(), facts.sizeBytes());
  }

  /**
   * Reads a block in full, and quarantines it if it is damaged or differs from the certified one.
   * Returns whether it is here and intact. Any thread.
   */
  public boolean verify(ManifestPart part) throws IOException {
    Ulid ulid = part.ulid();
    BlockFacts certified = part.facts();
    if (certified == null || !store.has(ulid)) {
      return false;
    }
    try {
      BlockFacts found = builder.factsOf(ulid);
      if (found.equals(certified)) {
        known.put(ulid, found);
        return true;
      }
      setAsideDiffering(ulid, found, certified);
    } catch (CorruptFile e) {
      LOG.error("block {} is damaged", ulid, e);
      setAsideDamaged(e);
    } catch (NoSuchFileException e) {
      LOG.error("a file of block {} is missing", ulid, e);
      known.remove(ulid);
      if (Files.exists(store.directory().of(ulid))) {
        counts.quarantined.increment();
        store.quarantine(ulid, "incomplete");
      } else {
        store.remove(ulid);
      }
    }
    return false;
  }

  /** Quarantines a block that differs from the majority's, so that it is fetched. Any thread. */
  void setAsideDiffering(Ulid ulid, BlockFacts found, BlockFacts certified) throws IOException {
    LOG.error(
        "block {} differs from the copy on a majority of the nodes: {}, expected"
            + " {}; quarantining it and fetching it from another node",
        ulid,
        found,
        certified);
    counts.differing.increment();
    unbuildable.add(ulid);
    known.remove(ulid);
    store.quarantine(ulid, "differs");
  }

  private boolean reconcile(Manifest manifest, OrderedCompaction ordered)
      throws InterruptedException {
    Ulid result = ordered.result();
    if (known.containsKey(result)) {
      return false;
    }
    if (store.has(result)) {
      return attempt(result, () -> check(result));
    }
    return ordered.sources().stream().allMatch(store::has)
        && hasRoomForMerge(result, bytesToBuild(manifest, ordered))
        && attempt(
            result,
            () -> {
              setAsideUnopened(result);
              built(result, builder.build(manifest, ordered));
            });
  }

  /**
   * A split frees its source only when all pieces are here, so a piece needs room for all that are
   * still missing. They repeat parts of the index, and may outgrow the source.
   */
  private long bytesToBuild(Manifest manifest, OrderedCompaction ordered) {
    List<Ulid> results =
        manifest.compactions().stream()
            .filter(each -> each.sources().equals(ordered.sources()))
            .map(OrderedCompaction::result)
            .toList();
    LongSummaryStatistics built =
        results.stream()
            .map(known::get)
            .filter(Objects::nonNull)
            .mapToLong(BlockFacts::sizeBytes)
            .summaryStatistics();
    return Math.max(sizeOf(manifest, ordered.sources()) - built.getSum(), built.getMax());
  }

  /** The size of a certified block, and of the other pieces of its parent that are not here. */
  private long bytesToRebuild(ManifestPart part) {
    Ulid parent = part.parents().getFirst().ulid();
    return state.manifest().parts().stream()
        .filter(each -> !each.parents().isEmpty() && !store.has(each.ulid()))
        .filter(each -> each.parents().getFirst().ulid().equals(parent))
        .mapToLong(ManifestPart::sizeBytes)
        .sum();
  }

  private static long sizeOf(Manifest manifest, List<Ulid> blocks) {
    return manifest.parts().stream()
        .filter(part -> blocks.contains(part.ulid()))
        .mapToLong(ManifestPart::sizeBytes)
        .sum();
  }

  /** A merge can wait indefinitely, since queries can read its sources instead. */
  private boolean hasRoomForMerge(Ulid merged, long sizeBytes) {
    return isWithin(room.bytes(), merged, sizeBytes + sizeBytes / SPARE_DIVISOR);
  }

  /** Other blocks may use the reserve: they free memory, or restore the cluster's redundancy. */
  private boolean hasRoomFor(Ulid ulid, long sizeBytes) {
    return isWithin(room.urgentBytes(), ulid, sizeBytes);
  }

  private boolean isWithin(long roomBytes, Ulid ulid, long sizeBytes) {
    if (Math.max(0, roomBytes) >= sizeBytes) {
      postponed.remove(ulid);
      return true;
    }
    if (postponed.add(ulid)) {
      LOG.warn(
          "low disk space: building or fetching block {} is postponed until {} bytes"
              + " are available",
          ulid,
          sizeBytes);
    }
    return false;
  }

  private void forgetOthers(Manifest manifest) {
    Set<Ulid> named = new HashSet<>();
    manifest.parts().forEach(part -> named.add(part.ulid()));
    manifest.compactions().forEach(ordered -> named.add(ordered.result()));
    known.keySet().retainAll(named);
    retryAtNanos.keySet().retainAll(named);
    unbuildable.retainAll(named);
    postponed.retainAll(named);
    forgottenAt.keySet().removeIf(ulid -> immutableHead(ulid).isEmpty());
  }

  /** Work that may fail on disk or network errors, and is then retried later. */
  @FunctionalInterface
  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  private boolean attempt(Ulid ulid, Work work) throws InterruptedException {
    try {
      work.run();
      retryAtNanos.remove(ulid);
      return true;
    } catch (ClosedByInterruptException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedException("interrupted while building or fetching block " + ulid);
    } catch (CorruptFile e) {
      failed(ulid, e);
      setAsideDamaged(e);
    } catch (IOException | MissingBlock e) {
      failed(ulid, e);
    }
    return true;
  }

  private void failed(Ulid ulid, Exception problem) {
    counts.failed.increment();
    retryAtNanos.put(ulid, nanoTime.getAsLong() + RETRY.toNanos());
    LOG.error(
        "building or fetching block {} failed; retrying in {} s", ulid, RETRY.toSeconds(), problem);
  }

  /** Quarantines the block with the damaged file, so that it is fetched again. Any thread. */
  void setAsideDamaged(CorruptFile problem) {
    try {
      for (Ulid ulid : store.directory().list()) {
        if (problem.path().startsWith(store.directory().of(ulid))) {
          known.remove(ulid);
          counts.quarantined.increment();
          LOG.error(
              "block {} is damaged and was quarantined; the node will rebuild or fetch it", ulid);
          if (store.has(ulid)) {
            store.quarantine(ulid, "corrupt");
          } else {
            var _ = store.quarantineUnopened(ulid, "corrupt");
          }
        }
      }
    } catch (IOException e) {
      LOG.error(
          "{} is damaged, and quarantining its block failed; check the disk", problem.path(), e);
    }
  }

  /** Quarantines a block that a query could not read; false if it is already gone. Any thread. */
  public boolean setAsideUnreadable(Block block, IOException problem) {
    Ulid ulid = block.meta().ulid();
    try {
      if (problem instanceof UsedAfterClose || !store.quarantine(block, "unreadable")) {
        return false;
      }
      known.remove(ulid);
      counts.quarantined.increment();
      LOG.error(
          "a query failed to read block {}; quarantined it, and will rebuild or fetch it",
          ulid,
          problem);
      return true;
    } catch (IOException e) {
      LOG.error(
          "a query failed to read block {}, and quarantining it failed; check the disk", ulid, e);
      return false;
    }
  }

  @FunctionalInterface
  public interface BlockFetcher {

    /** Fetches and opens the block with these facts; false if no node can provide it now. */
    boolean fetch(Ulid ulid, BlockFacts facts) throws IOException, InterruptedException;
  }

  /** Counters of block work since this node started. Thread-safe. */
  public static final class BlockCounts {
    public final LongAdder built = new LongAdder();
    public final LongAdder builtBytes = new LongAdder();
    public final LongAdder fetched = new LongAdder();
    public final LongAdder failed = new LongAdder(); // attempts; they are retried
    public final LongAdder differing = new LongAdder(); // from the majority's bytes
    public final LongAdder quarantined = new LongAdder();
  }
}
