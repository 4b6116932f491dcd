package io.rafttsdb.storage;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockLimits;
import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.compat.ApplyRules;
import io.rafttsdb.storage.head.HeadQuerier;
import io.rafttsdb.storage.head.Rewinding;
import io.rafttsdb.storage.manifest.BlockAges;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockGroup;
import io.rafttsdb.storage.manifest.Expiry;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.SparedBlocks;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.BlockKeeper.BlockCounts;
import io.rafttsdb.storage.shard.BlockScrubber;
import io.rafttsdb.storage.shard.DeleteScan;
import io.rafttsdb.storage.shard.ExpiryScan;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.TombstoneCounts;
import io.rafttsdb.storage.shard.compact.BlockEntry;
import io.rafttsdb.storage.shard.compact.CompactionPlanner;
import io.rafttsdb.storage.shard.compact.ConversionPlanner;
import io.rafttsdb.storage.shard.compact.CutPlanner;
import io.rafttsdb.storage.shard.compact.CutPlanner.HeadSpan;
import io.rafttsdb.storage.shard.compact.ExpiryPlanner;
import io.rafttsdb.storage.shard.compact.LateLayout;
import io.rafttsdb.storage.shard.compact.LatePace;
import io.rafttsdb.storage.shard.compact.RetentionPlanner;
import io.rafttsdb.storage.shard.compact.RetentionPlanner.RetentionPlan;
import io.rafttsdb.storage.shard.compact.RetentionSplit;
import io.rafttsdb.storage.shard.compact.SplitHistory;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The background work on a shard's blocks, as steps that the owner runs: each kind on one thread at
 * a time. Keeping, scrubbing and sweeping concern this node's disk alone. What is <em>due</em> is
 * for the leader to propose; it takes effect by a log entry, which apply validates again.
 */
public final class BlockWork {

  /** A large Head gains nothing by cutting late samples that take less than this fraction of it. */
  private static final int LATE_DIVISOR = 100;

  private final ShardDirectory directory;
  private final ShardState state;
  private final TombstoneCounts tombstones;
  private final DeleteScan deletes;
  private final SplitHistory splits = new SplitHistory();
  private final LatePace latePace = new LatePace();
  private volatile long clusterFreeBytes;

  BlockWork(ShardDirectory directory) {
    this.directory = directory;
    this.state = directory.state;
    this.tombstones = new TombstoneCounts(directory.store);
    this.deletes = new DeleteScan(directory.store);
  }

  // ---- this node's blocks

  /**
   * Builds, verifies or fetches one block that the manifest asks for; false if there was nothing to
   * do. An interrupt leaves nothing half done. For an owner with a single thread: a node runs
   * {@link #keepCuts}, {@link #keepMerges} and {@link #repair} side by side instead.
   */
  public boolean keep() throws InterruptedException {
    return directory.keeper.step();
  }

  /** The part of {@link #keep} that builds the blocks of immutable heads. */
  public boolean keepCuts() throws InterruptedException {
    return directory.keeper.cutStep();
  }

  /** The part of {@link #keep} that builds blocks from other blocks. */
  public boolean keepMerges() throws InterruptedException {
    return directory.keeper.mergeStep();
  }

  /** The part of {@link #keep} that gets the blocks that a majority has already. */
  public boolean repair() throws InterruptedException {
    return directory.keeper.repairStep();
  }

  /** Whether a merge runs here, or waits for those of other shards. Any thread. */
  public boolean isMerging() {
    return directory.keeper.isMerging();
  }

  /** The same, but not for a merge that has failed before. Any thread. */
  public boolean isMergingFirstTime() {
    return directory.keeper.isMergingFirstTime();
  }

  /**
   * Quarantines blocks that queries can't read from now on, and asks for a call of {@link #keep}.
   */
  public void watchReads(Runnable wake) {
    directory.store.listenTo((block, problem) -> {
      if (directory.keeper.setAsideUnreadable(block, problem)) {
        wake.run();
      }
    });
  }

  /** Any thread. */
  public boolean has(Ulid ulid) {
    return directory.store.has(ulid);
  }

  /**
   * The {@linkplain Manifest#inheritedBlocks inherited blocks} that are here, oldest first. Any
   * thread.
   */
  public List<ManifestPart> inherited() {
    return inherited(state.manifest());
  }

  private List<ManifestPart> inherited(Manifest manifest) {
    return manifest.inheritedBlocks().stream().filter(part -> has(part.ulid())).toList();
  }

  /** The blocks of the manifest that this node can neither read nor rebuild. Any thread. */
  public List<Ulid> missing() {
    return directory.missing.list();
  }

  /**
   * Verifies a block, and if it is missing or damaged, puts back an intact copy from a snapshot or
   * from quarantine, if there is one. {@link #missing} then tells the outcome. Any thread.
   */
  public void search(Ulid ulid) throws IOException {
    directory.missing.search(ulid);
  }

  /** This node's facts for the blocks that the manifest still waits for. Any thread. */
  public Map<Ulid, BlockFacts> pendingFacts() {
    return directory.keeper.pendingFacts();
  }

  /**
   * Pulls a block that another node has imported, before it enters the manifest. A partial download
   * is kept for the next attempt.
   */
  public void stage(Ulid ulid, BlockFacts facts, RemoteShard from)
      throws IOException, InterruptedException {
    Optional<ManifestPart> part = state.manifest().part(ulid);
    if (part.isPresent() && !facts.equals(part.get().facts())) {
      throw new IOException("a different block with ULID " + ulid + " already exists");
    }
    directory.sweeper.hold(ulid);
    try {
      if (!has(ulid)
          || !directory
              .puller
              .checksumOf(directory.store.directory().of(ulid))
              .equals(facts.checksum())) {
        directory.puller.requireRoom(ulid, facts.checksum(), facts.sizeBytes());
        directory.puller.pull(ulid, facts, List.of(from));
      }
    } finally {
      directory.sweeper.releaseAfter(ulid, BlockImport.STAGED_MAX);
    }
  }

  /**
   * Verifies the next block; false at the end of a round, after which the next call starts over.
   */
  public boolean scrub() throws InterruptedException {
    return directory.scrubber.step();
  }

  /** The last block that {@link #scrub} has passed; empty between rounds. On its thread. */
  public Optional<Ulid> scrubPlace() {
    return directory.scrubber.place();
  }

  /** Continues the round of an earlier process. Call it before the first {@link #scrub}. */
  public void resumeScrub(Ulid place) {
    directory.scrubber.resumeAfter(place);
  }

  /**
   * Requests a new round, complete once {@link ScrubReport#done} reaches the result. Any thread.
   */
  public long requestScrub() {
    return directory.scrubber.ask();
  }

  /** Any thread. */
  public ScrubReport scrubReport() {
    BlockScrubber scrubber = directory.scrubber;
    long done = scrubber.done(); // first, so that the counts include all of a finished round
    Stats stats = stats();
    long skipped = scrubber.skipped.sum();
    return new ScrubReport(
        scrubber.asked(),
        done,
        scrubber.read(),
        stats.differing + stats.quarantined + skipped,
        skipped,
        scrubber.readBytes.sum());
  }

  /**
   * Lets {@link #sweep} begin once this entry, the log's last at startup, is applied: until then a
   * block may belong to an entry that is yet to be replayed.
   */
  public void replayTo(long lastIndex) {
    directory.sweeper.replayTo(lastIndex);
  }

  /**
   * Removes what nobody needs: expired pins, blocks, downloads and, if room is short, the older
   * snapshot. Not on the apply thread.
   */
  public void sweep() throws IOException {
    directory.served.pins().expire();
    directory.sweeper.sweep();
    // Snapshots keep the inherited blocks that were rewritten, whose space the next rewrite may
    // need.
    long inheritedBytes = inherited().stream().mapToLong(ManifestPart::sizeBytes).max().orElse(0);
    if (directory.setup.room().bytes() <= 2 * inheritedBytes) {
      directory.taker.giveRoom();
    }
  }

  // ---- what is due

  /**
   * Where to {@linkplain Shard#cut cut} the Head.
   *
   * @param isEarly whether the Head is so large that it is cut as early as apply allows, at the
   *     cost of making more samples late
   */
  public OptionalLong dueCut(Settings settings, boolean isEarly) {
    HeadQuerier published = state.published();
    HeadStats head = published.stats();
    if (head.minMs() > head.maxMs()) {
      return OptionalLong.empty();
    }
    HeadSpan span =
        new HeadSpan(
            head.minMs(), head.maxMs(), published.cutUpToMs(), state.manifest().waitingCount());
    return CutPlanner.upToMs(span, settings.blockRangeMs(), keptMs(settings, isEarly));
  }

  /** Whether a clock has taken the Head so far ahead that it needs {@link Shard#rewind}. */
  public boolean isRewindDue(Settings settings, long trustedNowMs) {
    HeadQuerier published = state.published();
    return ApplyRules.at(published.clusterVersion()).allowsRewinds()
        && Rewinding.isDue(published.stats().minValidMs(), settings.blockRangeMs(), trustedNowMs)
        && Rewinding.isEndOfHistory(
            state.manifest(), published.stats(), settings.blockRangeMs(), trustedNowMs);
  }

  /** The ranges for {@link Shard#cutOutOfOrder} that are in the future. */
  public List<ImmutableHeadRange> dueOutOfOrderAhead(
      Settings settings, long trustedNowMs, Supplier<Ulid> names) {
    HeadQuerier published = state.published();
    List<Long> startsMs =
        published.outOfOrderRanges().stream()
            .filter(startMs -> BlockAges.isAhead(startMs, trustedNowMs))
            .toList();
    LateLayout layout = new LateLayout(limitsOf(settings), 1);
    return CutPlanner.outOfOrder(state.manifest(), startsMs, layout, published.cutUpToMs(), names);
  }

  /**
   * Whether it is time to cut the out-of-order samples off. Call it regularly, on one thread.
   *
   * @param isHeadLarge makes them due at once, unless that would free next to nothing
   */
  public boolean areLateSamplesDue(Settings settings, boolean isHeadLarge, long nowNanos) {
    HeadQuerier published = state.published();
    boolean hasWaited =
        latePace.isDue(
            !published.outOfOrderRanges().isEmpty(),
            published.cutUpToMs(),
            settings.blockRangeMs(),
            nowNanos);
    // Those of the range that was just cut can go only once it has its block.
    return (hasWaited && state.manifest().waitingCount() == 0)
        || (isHeadLarge && published.late().bytes() > published.stats().bytes() / LATE_DIVISOR);
  }

  /**
   * Where to {@linkplain Shard#cut cut} the Head so that its late samples can be cut off next.
   *
   * @param isEarly whether memory is so short that they must not wait for the backlog to pass
   */
  public OptionalLong dueCutForLateSamples(Settings settings, boolean isEarly) {
    HeadQuerier published = state.published();
    HeadStats head = published.stats();
    List<Long> startsMs =
        published.outOfOrderRanges().stream().filter(ms -> ms < head.minValidMs()).toList();
    if (startsMs.isEmpty()) {
      return OptionalLong.empty();
    }
    long rangeMs = settings.blockRangeMs();
    HeadSpan span =
        new HeadSpan(
            Math.min(head.minMs(), head.maxMs()),
            head.maxMs(),
            published.cutUpToMs(),
            state.manifest().waitingCount());
    return CutPlanner.upToMsForLate(span, rangeMs, keptMs(settings, isEarly), startsMs);
  }

  private static long keptMs(Settings settings, boolean isEarly) {
    return isEarly ? settings.blockRangeMs() / 2 : settings.backlogMaxMs();
  }

  /**
   * The ranges for {@link Shard#cutOutOfOrder}. If there are any, the samples that arrive next wait
   * anew. On the thread of {@link #areLateSamplesDue}.
   */
  public List<ImmutableHeadRange> dueOutOfOrder(Settings settings, Supplier<Ulid> names) {
    HeadQuerier published = state.published();
    List<Long> startsMs = published.outOfOrderRanges();
    BlockLimits limits = limitsOf(settings);
    LateLayout layout =
        ApplyRules.at(published.clusterVersion()).allowsLongLateParts()
            ? LateLayout.of(limits, startsMs.size(), published.late().bytes())
            : new LateLayout(limits, 1);
    List<ImmutableHeadRange> ranges =
        CutPlanner.outOfOrder(state.manifest(), startsMs, layout, published.cutUpToMs(), names);
    if (!ranges.isEmpty()) {
      latePace.restart();
    }
    return ranges;
  }

  /** Whether {@link Shard#retain} takes the place of {@link #dueDrops}. Any thread. */
  public boolean isRetentionShared() {
    return directory.policy().shards() > 1;
  }

  /** The blocks to {@linkplain Shard#drop drop}, by a time that other nodes agree with. */
  public Retention dueDrops(Settings settings, long trustedNowMs) {
    Manifest manifest = state.manifest();
    RetentionSplit splitter = new RetentionSplit(manifest, limitsOf(settings), splits);
    Optional<ManifestPart> none = Optional.empty();
    return switch (RetentionPlanner.plan(
        BlockEntry.grouped(manifest), retentionOf(manifest, settings), splitter, trustedNowMs)) {
      case RetentionPlan.Drop drop ->
          new Retention(BlockGroup.withLate(manifest, drop.blocks()), none, none);
      case RetentionPlan.WaitsForSplit waits ->
          new Retention(
              BlockGroup.withLate(manifest, waits.blocks()), none, manifest.part(waits.large()));
      case RetentionPlan.HeldBack back ->
          new Retention(List.of(), manifest.part(back.newest()), none);
    };
  }

  /** The retention filters that should take a step, by a time that other nodes agree with. */
  public List<RetentionFilter> dueFilters(Settings settings, long trustedNowMs) {
    return new ExpiryPlanner(state.manifest(), settings).due(trustedNowMs);
  }

  /** The step for {@link Shard#expire}, if the filter is still due. Reads the blocks' indexes. */
  public Optional<Expiry> dueExpiry(Settings settings, RetentionFilter filter, long trustedNowMs) {
    Manifest manifest = state.manifest();
    ExpiryPlanner planner = new ExpiryPlanner(manifest, settings);
    return planner.due(trustedNowMs).contains(filter)
        ? Optional.of(
            new ExpiryScan(directory.store, manifest, filter)
                .upTo(planner.targetMs(filter, trustedNowMs)))
        : Optional.empty();
  }

  /** The blocks to {@linkplain Shard#spare spare}. Reads the indexes of those with new deletes. */
  public Optional<SparedBlocks> dueSparing() {
    return deletes.due(state.manifest());
  }

  /** How far the slowest retention filter is behind. Any thread. */
  public double filterLagMs(long nowMs) {
    return expiryPlanner().map(planner -> planner.lagMs(nowMs)).orElse(0.0);
  }

  /** How many blocks wait to be rewritten for retention filters. Any thread. */
  public int filterRewrites() {
    return expiryPlanner().map(planner -> planner.toRewrite().size()).orElse(0);
  }

  private Optional<ExpiryPlanner> expiryPlanner() {
    return Optional.ofNullable(state.published().settings())
        .map(settings -> new ExpiryPlanner(state.manifest(), settings));
  }

  /**
   * No limit on the size while blocks are inherited: how much of them is this shard's is only an
   * estimate.
   */
  private RetentionPlanner.Limits retentionOf(Manifest manifest, Settings settings) {
    long shareBytes =
        manifest.inheritedBlocks().isEmpty()
            ? directory.policy().shareOf(settings.retentionBytes())
            : Settings.UNLIMITED;
    return new RetentionPlanner.Limits(settings.retentionMs(), shareBytes);
  }

  private BlockLimits limitsOf(Settings settings) {
    int shards = directory.policy().shards();
    BlockLimits limits = BlockLimits.of(settings, shards);
    return isRetentionShared()
        ? limits.retaining(
            state.manifest().share(BlockFacts::sizeBytes) + clusterFreeBytes / shards)
        : limits;
  }

  /**
   * What all shards leave of the retention size. Optional rewrites may take this shard's share of
   * it. Any thread.
   */
  public void noteClusterFreeBytes(long bytes) {
    clusterFreeBytes = bytes;
  }

  /**
   * The blocks to {@linkplain Shard#compact merge}, or the block to {@linkplain Shard#split split}.
   * Inherited blocks go first, one by one.
   *
   * @param overdue scheduled compactions that no longer block others
   * @param cleanUpTo blocks with pending deletes up to this number are to be rewritten; 0 for none
   * @param nowMs only moves merges and splits, so it need not be trusted
   */
  public Optional<Compaction> dueCompaction(
      Settings settings, Set<Ulid> overdue, long cleanUpTo, long nowMs) {
    Manifest manifest = state.manifest();
    Optional<ManifestPart> oldest =
        inherited(manifest).stream().filter(part -> !manifest.isSource(part.ulid())).findFirst();
    if (oldest.isPresent()) {
      return oldest
          .filter(_ -> !isCompacting(manifest, overdue))
          .map(part -> new Compaction(List.of(part.ulid()), List.of(), part.encoding()));
    }
    BlockLimits limits = limitsOf(settings);
    BlockEncoding wanted = settings.history().blockEncoding();
    return new RetentionSplit(manifest, limits, splits)
        .due(retentionOf(manifest, settings), nowMs)
        .filter(_ -> !isRetentionShared())
        .or(() ->
            CompactionPlanner.next(
                manifest, limits, ulid -> tombstones.of(manifest, ulid), overdue, cleanUpTo, nowMs))
        .or(() ->
            CompactionPlanner.ofExpired(new ExpiryPlanner(manifest, settings), limits, overdue))
        .or(() -> ConversionPlanner.next(manifest, limits, wanted, overdue))
        .map(plan ->
            new Compaction(
                plan.sources(),
                plan.splitAtMs(),
                ConversionPlanner.encodingOf(plan, manifest, limits, wanted)));
  }

  /** A compaction whose source is missing does not count: it may be damaged on all nodes. */
  private boolean isCompacting(Manifest manifest, Set<Ulid> overdue) {
    return manifest.compactions().stream()
        .anyMatch(each ->
            !overdue.contains(each.result()) && each.sources().stream().allMatch(this::has));
  }

  /** Any thread. */
  public Stats stats() {
    BlockCounts counts = directory.keeper.counts;
    return new Stats(
        counts.built.sum(),
        counts.builtBytes.sum(),
        counts.fetched.sum(),
        counts.failed.sum(),
        counts.differing.sum(),
        counts.quarantined.sum(),
        directory.scrubber.scrubbed.sum(),
        directory.sweeper.swept.sum(),
        directory.puller.pulled.sum(),
        directory.puller.wrongBytes.sum(),
        directory.puller.files.pulledBytes.sum(),
        directory.pull.skippedBytes.sum());
  }

  /**
   * What retention asks for.
   *
   * @param expired oldest first
   * @param heldBackBy the newest block, if nothing is dropped because blocks from the future fill
   *     the size limit
   * @param toSplit a block that must be split before its oldest samples can be dropped
   */
  public record Retention(
      List<Ulid> expired, Optional<ManifestPart> heldBackBy, Optional<ManifestPart> toSplit) {}

  /** Sources to merge into one block or, if there are boundaries, one source to split. */
  public record Compaction(List<Ulid> sources, List<Long> splitAtMs, BlockEncoding encoding) {}

  /**
   * Blocks since the shard was opened.
   *
   * @param fetched because they could not be built here
   * @param failed attempts; they are retried
   * @param differing from the majority's bytes
   * @param pulled for any reason
   * @param pulledWrong that failed verification
   * @param pulledBytes of blocks and snapshots
   * @param skippedBytes of a received snapshot's blocks that were here already
   */
  public record Stats(
      long built,
      long builtBytes,
      long fetched,
      long failed,
      long differing,
      long quarantined,
      long scrubbed,
      long swept,
      long pulled,
      long pulledWrong,
      long pulledBytes,
      long skippedBytes) {}
}
