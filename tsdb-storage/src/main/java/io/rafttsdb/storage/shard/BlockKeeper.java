package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.BackgroundWork.Kind;
import io.rafttsdb.storage.api.BackgroundWork.Permit;
import io.rafttsdb.storage.api.DiskRoom;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.api.QueryFailure.MissingBlock;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.TombstoneFile;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.UsedAfterClose;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.OrderedCompaction;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.ManifestPart.Parent;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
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
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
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
 * before anything relies on it; the scrubber verifies the rest.
 *
 * <p>Cuts, merges and repairs have a step each, for one thread each, so that none waits for
 * another. A step chooses and claims a block under the lock of this, and works on it without the
 * lock.
 */
public final class BlockKeeper {

  private static final Logger LOG = LoggerFactory.getLogger(BlockKeeper.class);

  /** A merge needs its size divided by this as extra space, for the growing Head and snapshots. */
  private static final int SPARE_DIVISOR = 8;

  static final Duration RETRY = Duration.ofSeconds(30);

  private final ShardState state;
  private final PartStore store;
  private final BackgroundWork background;
  private final Function<Kind, PartBuilder> builders;
  private final LongConsumer beforeRead;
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

  /** Certified blocks whose build failed, perhaps on unreadable input. A fetch is tried next. */
  private final Set<Ulid> failedBuilds = ConcurrentHashMap.newKeySet();

  /** The blocks that a step is working on. */
  private final Set<Ulid> claimed = new HashSet<>();

  /** The block that the merging thread builds, or waits for its turn to build. */
  private volatile @Nullable Ulid merging;

  private final Map<Ulid, Long> retryAtNanos = new ConcurrentHashMap<>();

  private final Set<Ulid> postponed = new HashSet<>();

  /**
   * Immutable heads whose release was requested, with the index published at that time. They are
   * gone after a later entry, unless an installed snapshot brought them back.
   */
  private final Map<Ulid, Long> forgottenAt = new HashMap<>();

  /** {@code beforeRead} paces {@link #verify(ManifestPart)}. */
  public BlockKeeper(
      ShardState state,
      PartStore store,
      BackgroundWork background,
      Function<Kind, PartBuilder> builders,
      LongConsumer beforeRead,
      BlockFetcher fetcher,
      DiskRoom room,
      LongSupplier nanoTime) {
    this.state = state;
    this.store = store;
    this.background = background;
    this.builders = builders;
    this.beforeRead = beforeRead;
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

  private enum Need {
    CUT,
    MERGE,
    /** The merge of a block that is certified already. */
    REBUILD,
    /** A download or a checksum, which take only a buffer. */
    REPAIR
  }

  private record Task(Ulid ulid, Need need, Work work) {}

  /**
   * Does one unit of any work and returns whether there was any, for an owner with a single thread.
   * In all steps, an interrupt leaves nothing half done.
   */
  public boolean step() throws InterruptedException {
    return run(EnumSet.allOf(Need.class), Kind.MERGE);
  }

  /** Builds or checks the block of one immutable head. */
  public boolean cutStep() throws InterruptedException {
    Set<Need> needs = EnumSet.of(Need.CUT);
    return next(needs).isPresent() && runInTurn(needs, Kind.CUT);
  }

  /** Builds or checks one block that is made of others. */
  public boolean mergeStep() throws InterruptedException {
    Set<Need> needs = EnumSet.of(Need.MERGE, Need.REBUILD);
    merging = next(needs).map(Task::ulid).orElse(null);
    try {
      return isMerging() && runInTurn(needs, Kind.MERGE);
    } finally {
      merging = null;
    }
  }

  /**
   * Fetches or verifies one certified block, or rebuilds one that would wait behind other merges.
   * That is urgent, since its parents can be read in its place only until the majority has merged
   * it into another block.
   */
  public boolean repairStep() throws InterruptedException {
    if (run(EnumSet.of(Need.REPAIR), Kind.REBUILD)) {
      return true;
    }
    Set<Need> needs = EnumSet.of(Need.REBUILD);
    Optional<Permit> permit =
        isMerging() && next(needs).isPresent()
            ? background.tryBegin(Kind.REBUILD)
            : Optional.empty();
    if (permit.isEmpty()) {
      return false;
    }
    try (Permit _ = permit.get()) {
      return run(needs, Kind.REBUILD);
    }
  }

  /** Whether a merge runs, or waits for those of other shards. Any thread. */
  public boolean isMerging() {
    return merging != null;
  }

  /** Like {@link #isMerging}, but false for a merge that has failed before. Any thread. */
  public boolean isMergingFirstTime() {
    Ulid block = merging;
    return block != null && !retryAtNanos.containsKey(block);
  }

  /**
   * Waits for a permit, and chooses the task only then, since the manifest and the free space may
   * change during the wait.
   */
  private boolean runInTurn(Set<Need> needs, Kind kind) throws InterruptedException {
    try (Permit _ = background.begin(kind)) {
      return run(needs, kind);
    }
  }

  private boolean run(Set<Need> needs, Kind kind) throws InterruptedException {
    Optional<Task> task = claim(needs);
    if (task.isEmpty()) {
      return false;
    }
    try {
      attempt(task.get(), builders.apply(kind));
      return true;
    } finally {
      release(task.get());
    }
  }

  private synchronized Optional<Task> claim(Set<Need> needs) {
    Optional<Task> task = next(needs);
    task.ifPresent(each -> claimed.add(each.ulid));
    return task;
  }

  private synchronized void release(Task task) {
    claimed.remove(task.ulid);
  }

  private synchronized Optional<Task> next(Set<Need> needs) {
    Manifest manifest = state.manifest();
    Optional<Task> next =
        Stream.concat(
                manifest.parts().stream().filter(part -> isDue(part.ulid())).map(this::reconcile),
                manifest.compactions().stream()
                    .filter(ordered -> isDue(ordered.result()))
                    .map(ordered -> reconcile(manifest, ordered)))
            .flatMap(Optional::stream)
            .filter(task -> needs.contains(task.need))
            .findFirst();
    if (next.isEmpty()) {
      forgetOthers(manifest);
    }
    return next;
  }

  private boolean isDue(Ulid ulid) {
    Long atNanos = retryAtNanos.get(ulid);
    return !claimed.contains(ulid) && (atNanos == null || nanoTime.getAsLong() - atNanos >= 0);
  }

  private Optional<Task> reconcile(ManifestPart part) {
    Ulid ulid = part.ulid();
    BlockFacts found = known.get(ulid);
    if (store.has(ulid) && found == null) {
      return needsVerification(part, state, store) ? Optional.of(checking(part)) : Optional.empty();
    }
    BlockFacts certified = part.facts();
    if (found == null || (certified != null && !store.has(ulid))) {
      boolean awaitsParent = part.parents().stream().map(Parent::ulid).anyMatch(claimed::contains);
      return !awaitsParent && hasRoomFor(part) ? Optional.of(making(part)) : Optional.empty();
    }
    if (certified == null) {
      return Optional.empty();
    }
    if (!found.equals(certified)) {
      // The cached facts may be those of an earlier block of this name: only the disk can tell.
      return Optional.of(checking(part));
    }
    forget(ulid);
    part.parents().forEach(parent -> forget(parent.ulid()));
    return Optional.empty();
  }

  private Task checking(ManifestPart part) {
    Ulid ulid = part.ulid();
    if (!part.isBuilt()) {
      return new Task(ulid, Need.CUT, builder -> check(ulid, builder));
    }
    return new Task(
        ulid,
        immutableHead(ulid).isPresent() ? Need.CUT : Need.REPAIR,
        builder -> {
          boolean _ = verify(part, builder.beforeRead());
        });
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
      state.forget(ulid);
    }
  }

  private Optional<ImmutableHead> immutableHead(Ulid ulid) {
    return state.toBuildFrom(ulid);
  }

  /**
   * Whether a block on disk may be this node's own build, not yet compared with the majority's, so
   * that it must be verified before anything relies on it. Any thread.
   */
  public static boolean needsVerification(ManifestPart part, ShardState state, PartStore store) {
    return !part.isBuilt()
        || state.toBuildFrom(part.ulid()).isPresent()
        || part.parents().stream()
            .anyMatch(
                parent -> store.has(parent.ulid()) || state.toBuildFrom(parent.ulid()).isPresent());
  }

  /** Whether a part's block is here, and is no unchecked build of this node. Any thread. */
  public boolean isVerified(ManifestPart part) {
    BlockFacts found = known.get(part.ulid());
    return store.has(part.ulid())
        && (found == null ? !needsVerification(part, state, store) : found.equals(part.facts()));
  }

  private void check(Ulid ulid, PartBuilder builder) throws IOException {
    known.put(ulid, builder.factsOf(ulid));
  }

  private Task making(ManifestPart part) {
    Ulid ulid = part.ulid();
    if (!unbuildable.contains(ulid) && !failedBuilds.contains(ulid)) {
      Optional<ImmutableHead> head = immutableHead(ulid).or(() -> parentToBuild(part));
      if (head.isPresent() || isRebuildable(part)) {
        return new Task(
            ulid, head.isPresent() ? Need.CUT : Need.REBUILD, builder -> make(part, head, builder));
      }
    }
    return new Task(ulid, Need.REPAIR, _ -> fetch(part));
  }

  /**
   * {@code head} is the part's own immutable head or a parent's; without one, the parents are
   * merged.
   */
  private void make(ManifestPart part, Optional<ImmutableHead> head, PartBuilder builder)
      throws IOException, InterruptedException {
    Ulid ulid = part.ulid();
    BlockFacts certified = part.facts();
    setAsideUnopened(ulid);
    try {
      build(part, head, builder);
    } catch (CorruptFile e) {
      unbuildable.add(ulid);
      throw e;
    } catch (ClosedByInterruptException e) {
      throw e;
    } catch (IOException e) {
      if (certified == null) {
        throw e;
      }
      LOG.warn("building block {} failed; trying to fetch it from another node", ulid, e);
      failedBuilds.add(ulid);
    }
    BlockFacts found = known.get(ulid);
    if (certified != null && found != null && !certified.equals(found) && !store.has(ulid)) {
      unbuildable.add(ulid); // the local build is empty, unlike the majority's
    }
  }

  private void fetch(ManifestPart part) throws IOException, InterruptedException {
    Ulid ulid = part.ulid();
    BlockFacts certified = part.facts();
    failedBuilds.remove(ulid);
    setAsideUnopened(ulid);
    if (certified == null || !fetcher.fetch(ulid, certified)) {
      throw new MissingBlock(
          ulid, "the block cannot be built on this node, and fetching it from other nodes failed");
    }
    known.put(ulid, certified);
    unbuildable.remove(ulid);
    counts.fetched.increment();
    LOG.info("block {} was fetched, and is in use", ulid);
  }

  /** Quarantines a block directory that could not be opened, to make way for a good copy. */
  private void setAsideUnopened(Ulid ulid) throws IOException {
    Optional<Path> aside = store.quarantineUnopened(ulid, "unopened");
    if (aside.isPresent()) {
      counts.quarantined.increment();
      LOG.error("block {} could not be opened and was quarantined in {}", ulid, aside.get());
    }
  }

  private void build(ManifestPart part, Optional<ImmutableHead> head, PartBuilder builder)
      throws IOException, InterruptedException {
    if (head.isEmpty()) {
      built(part.ulid(), builder.rebuild(part));
    } else if (head.get().range().ulid().equals(part.ulid())) {
      built(part.ulid(), builder.build(state.manifest(), head.get()));
    } else {
      setAsideUnopened(head.get().range().ulid());
      builder.build(state.manifest(), head.get());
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
    return verify(part, beforeRead);
  }

  /**
   * Verifies a block by its checksum alone, which needs no permit. That is enough, since a majority
   * has verified the bytes with that checksum.
   */
  boolean verify(ManifestPart part, LongConsumer pace) throws IOException {
    BlockFacts certified = part.facts();
    Block block = store.instance(part.ulid()).orElse(null);
    if (certified == null || block == null) {
      return false;
    }
    Digest found;
    try {
      long _ = TombstoneFile.check(block.directory().resolve(Block.TOMBSTONES), pace);
      found = BlockFiles.checksum(block.directory(), pace);
    } catch (NoSuchFileException e) {
      setAside(block, "incomplete", FailureText.of(e), counts.quarantined);
      return false;
    } catch (ClosedByInterruptException | FileSystemException e) {
      throw e; // the latter means that a file was not opened, perhaps for lack of descriptors
    } catch (IOException e) {
      setAside(block, "corrupt", FailureText.of(e), counts.quarantined);
      return false;
    }
    if (found.equals(certified.checksum())) {
      known.put(part.ulid(), certified);
      return true;
    }
    String problem = "its checksum is " + found + ", but a majority has " + certified.checksum();
    BlockFacts built = known.get(part.ulid());
    if (built != null && built.checksum().equals(found)) {
      unbuildable.add(part.ulid());
      setAside(block, "differs", problem, counts.differing);
    } else {
      setAside(block, "corrupt", problem, counts.quarantined);
    }
    return false;
  }

  /** A block that was deleted or replaced while it was read is not damaged. */
  private void setAside(Block block, String reason, String problem, LongAdder count)
      throws IOException {
    Ulid ulid = block.meta().ulid();
    if (store.quarantine(block, reason)) {
      known.remove(ulid);
      count.increment();
      LOG.error(
          "block {} is damaged and was quarantined; the node will rebuild or fetch it: {}",
          ulid,
          problem);
    }
  }

  private Optional<Task> reconcile(Manifest manifest, OrderedCompaction ordered) {
    Ulid result = ordered.result();
    if (known.containsKey(result)) {
      return Optional.empty();
    }
    if (store.has(result)) {
      return Optional.of(new Task(result, Need.MERGE, builder -> check(result, builder)));
    }
    boolean hasSources =
        ordered.sources().stream()
            .allMatch(source -> manifest.part(source).filter(this::isVerified).isPresent());
    if (!hasSources || !hasRoomForMerge(result, bytesToBuild(manifest, ordered))) {
      return Optional.empty();
    }
    return Optional.of(
        new Task(
            result,
            Need.MERGE,
            builder -> {
              setAsideUnopened(result);
              built(result, builder.build(manifest, ordered));
            }));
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
    failedBuilds.retainAll(named);
    postponed.retainAll(named);
    forgottenAt.keySet().removeIf(ulid -> immutableHead(ulid).isEmpty());
  }

  /** Work that may fail on disk or network errors, and is then retried later. */
  @FunctionalInterface
  private interface Work {
    void run(PartBuilder builder) throws IOException, InterruptedException;
  }

  private void attempt(Task task, PartBuilder builder) throws InterruptedException {
    Ulid ulid = task.ulid;
    try {
      task.work.run(builder);
      retryAtNanos.remove(ulid);
    } catch (ClosedByInterruptException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedException("interrupted while building or fetching block " + ulid);
    } catch (CorruptFile e) {
      failed(ulid, e);
      setAsideDamaged(e);
    } catch (IOException | MissingBlock e) {
      failed(ulid, e);
    }
  }

  private void failed(Ulid ulid, Exception problem) {
    counts.failed.increment();
    retryAtNanos.put(ulid, nanoTime.getAsLong() + RETRY.toNanos());
    LOG.error(
        "building or fetching block {} failed; retrying in {} s", ulid, RETRY.toSeconds(), problem);
  }

  /** Quarantines the block with the damaged file, so that it is fetched again. Any thread. */
  private void setAsideDamaged(CorruptFile problem) {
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
