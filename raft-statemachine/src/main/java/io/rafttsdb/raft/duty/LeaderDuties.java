package io.rafttsdb.raft.duty;

import io.rafttsdb.command.CommandText;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.storage.BlockWork;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockSplit;
import io.rafttsdb.storage.manifest.Expiry;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.SparedBlocks;
import io.rafttsdb.storage.model.Ulid;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's work on blocks: inspects the replicated state and proposes cuts, compactions and
 * drops, one command at a time. It holds no state that the next leader would need. Single-threaded,
 * except for the gauges and where noted.
 */
public final class LeaderDuties {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderDuties.class);

  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(10);

  /** Maximum commands per round. */
  private static final int ROUND_MAX = 16;

  private final Shard storage;
  private final BlockWork blocks;
  private final Quorum quorum;
  private final ClusterFilters filters;
  private final UlidSource names;
  private final OverdueCompactions overdue;
  private final SiblingRewrites siblings;
  private final RetentionDuty retention;
  private final LongSupplier nanoTime;

  private volatile boolean isEarly;
  private volatile boolean cutsLateSamples;
  private volatile int splitBlocks; // built with different bytes, none by a majority

  /** A caller waiting until deletes up to a number have been applied to the blocks. */
  private record Cleaning(long lastDelete, CompletableFuture<CommandResult> done) {}

  private final Queue<Cleaning> cleanings = new ConcurrentLinkedQueue<>();

  /** {@code inheritedOnNode} gives {@link BlockWork#inherited} of each replica on this node. */
  public LeaderDuties(
      Shard storage,
      Quorum quorum,
      ClusterFilters filters,
      Supplier<List<List<ManifestPart>>> inheritedOnNode,
      UlidSource names,
      LongSupplier nanoTime) {
    this.storage = storage;
    this.blocks = storage.blocks();
    this.quorum = quorum;
    this.filters = filters;
    this.names = names;
    this.nanoTime = nanoTime;
    this.retention = new RetentionDuty(storage, quorum, names);
    this.overdue = new OverdueCompactions(nanoTime);
    this.siblings = new SiblingRewrites(inheritedOnNode, nanoTime);
  }

  /** Sets whether to cut the Head as early as possible, to save memory. */
  public void cutEarly(boolean wanted) {
    isEarly = wanted;
  }

  /** Whether the Head has a range that can be cut off now if memory is short. Thread-safe. */
  public boolean canCutEarly() {
    Settings settings = storage.settings();
    return settings != null && blocks.dueCut(settings, /* isEarly= */ true).isPresent();
  }

  /** Sets whether to cut the late samples off at once, to make room for more. */
  public void cutLateSamples(boolean wanted) {
    cutsLateSamples = wanted;
  }

  /** Whether memory is short, or a block or a caller waits for the next rounds. */
  public boolean isUrgent() {
    return ((isEarly || cutsLateSamples) && !storage.isSealedOrReleased())
        || !cleanings.isEmpty()
        || !storage.manifest().pendingBlocks().isEmpty()
        || !blocks.inherited().isEmpty();
  }

  /** Proposes what is due now, if this node leads. */
  public void round() throws InterruptedException {
    for (int commands = 0; commands < ROUND_MAX && isOnDuty(); commands++) {
      Settings settings = storage.settings();
      if (settings == null) {
        break;
      }
      Optional<LogCommand> next = next(settings);
      if (next.isEmpty() || !propose(quorum, next.get())) {
        break;
      }
    }
    answerCleanings();
    if (!isOnDuty()) {
      splitBlocks = 0;
      retention.forget();
      overdue.forget();
    }
  }

  private boolean isOnDuty() {
    return quorum.leads() && !storage.isSealedOrReleased();
  }

  /** The first command that is due. ULIDs are drawn only for that one. */
  private Optional<LogCommand> next(Settings settings) throws InterruptedException {
    Manifest manifest = storage.manifest();
    if (blocks.isMergingFirstTime()) {
      overdue.extend();
    }
    Set<Ulid> late = overdue.in(manifest);
    BlockVotes votes = votes(manifest);
    countSplit(manifest, votes);
    List<Ulid> expired = retention.expired(settings);
    for (Ulid ulid : manifest.pendingBlocks()) {
      Optional<BlockFacts> agreed = votes.majority(ulid);
      if (agreed.isPresent()) {
        return Optional.of(new LogCommand.BlockBuilt(ulid, agreed.get()));
      }
    }
    Optional<LogCommand> cut = cut(settings);
    if (cut.isPresent()) {
      return cut;
    }
    if (!expired.isEmpty()) {
      return Optional.of(new LogCommand.DropBlocks(expired));
    }
    Optional<Expiry> expiry = expiry(settings);
    if (expiry.isPresent()) {
      return Optional.of(new LogCommand.Expire(expiry.get()));
    }
    long cleanUpTo = cleanings.stream().mapToLong(Cleaning::lastDelete).max().orElse(0);
    // This must follow the choice of cleanUpTo, so that no block is rewritten for a delete before
    // it has been searched for the series of that delete.
    Optional<SparedBlocks> spared = blocks.dueSparing();
    if (spared.isPresent()) {
      return Optional.of(new LogCommand.Spare(spared.get()));
    }
    return blocks
        .dueCompaction(settings, late, cleanUpTo, names.clock().millis())
        .filter(due -> siblings.mayRewrite(due.sources().getFirst()))
        .map(this::commandOf);
  }

  private Optional<LogCommand> cut(Settings settings) {
    OptionalLong nowMs = names.trustedNowMs();
    if (nowMs.isPresent() && blocks.isRewindDue(settings, nowMs.getAsLong())) {
      return rewind(settings, nowMs.getAsLong());
    }
    boolean isLateDue =
        blocks.areLateSamplesDue(settings, isEarly, nanoTime.getAsLong()) || cutsLateSamples;
    OptionalLong upToMs = blocks.dueCut(settings, isEarly);
    if (upToMs.isEmpty() && isLateDue) {
      upToMs = blocks.dueCutForLateSamples(settings, isEarly || cutsLateSamples);
    }
    if (upToMs.isPresent()) {
      return Optional.of(new LogCommand.CutHead(upToMs.getAsLong(), names.next()));
    }
    List<ImmutableHeadRange> ranges =
        isLateDue ? blocks.dueOutOfOrder(settings, names::next) : List.of();
    return ranges.isEmpty() ? Optional.empty() : Optional.of(new LogCommand.CutOutOfOrder(ranges));
  }

  /** Other cuts pause meanwhile, since the last step needs a moment in which no part waits. */
  private Optional<LogCommand> rewind(Settings settings, long nowMs) {
    if (!storage.waiting().isEmpty()) {
      return Optional.empty();
    }
    List<ImmutableHeadRange> ahead = blocks.dueOutOfOrderAhead(settings, nowMs, names::next);
    return Optional.of(
        ahead.isEmpty()
            ? new LogCommand.RewindHead(nowMs, names.next())
            : new LogCommand.CutOutOfOrder(ahead));
  }

  private LogCommand commandOf(BlockWork.Compaction due) {
    if (due.splitAtMs().isEmpty()) {
      return new LogCommand.Compact(names.next(), due.sources(), due.encoding());
    }
    List<Ulid> pieces = Stream.generate(names::next).limit(due.splitAtMs().size() + 1).toList();
    return new LogCommand.Split(
        new BlockSplit(due.sources().getFirst(), due.splitAtMs(), pieces, due.encoding()));
  }

  /** Thread-safe. Done when no earlier delete is pending; refused if leadership is lost. */
  public CompletableFuture<CommandResult> cleanTombstones() {
    Cleaning cleaning = new Cleaning(storage.manifest().lastDelete(), new CompletableFuture<>());
    cleanings.add(cleaning);
    return cleaning.done;
  }

  private void answerCleanings() {
    boolean leads = quorum.leads();
    Manifest manifest = storage.manifest();
    // The seal must be read after the manifest. A release empties the manifest, which would look as
    // if all deletes were done, although the children still have them.
    boolean isSealed = storage.isSealedOrReleased();
    cleanings.removeIf(cleaning -> {
      boolean isDone =
          manifest.deletes().stream().noneMatch(each -> each.number() <= cleaning.lastDelete);
      if (isSealed) {
        cleaning.done.complete(new CommandResult.Sealed());
      } else if (isDone) {
        cleaning.done.complete(new CommandResult.Done());
      } else if (!leads) {
        cleaning.done.complete(
            new CommandResult.Refused("this node is no longer the leader; try again"));
      }
      return cleaning.done.isDone();
    });
  }

  private BlockVotes votes(Manifest manifest) throws InterruptedException {
    List<Map<Ulid, BlockFacts>> reports = new ArrayList<>();
    if (!manifest.pendingBlocks().isEmpty()) {
      reports.add(blocks.pendingFacts());
      reports.addAll(quorum.reports());
    }
    return new BlockVotes(Math.max(quorum.voters(), reports.size()), reports);
  }

  private void countSplit(Manifest manifest, BlockVotes votes) {
    int split = (int) manifest.pendingBlocks().stream().filter(votes::isSplit).count();
    if (split > 0 && split != splitBlocks) {
      LOG.error(
          "{} blocks have different checksums on different nodes, and no majority"
              + " agrees: check the nodes' disks and memory",
          split);
    }
    splitBlocks = split;
  }

  /** The next step of a retention filter; none while the clock is untrusted. */
  private Optional<Expiry> expiry(Settings settings) throws InterruptedException {
    OptionalLong nowMs = names.trustedNowMs();
    List<RetentionFilter> due =
        nowMs.isEmpty() ? List.of() : blocks.dueFilters(settings, nowMs.getAsLong());
    if (due.isEmpty() || !filters.confirms(due.getFirst())) {
      return Optional.empty();
    }
    Optional<Expiry> step = blocks.dueExpiry(settings, due.getFirst(), nowMs.getAsLong());
    // The filter is confirmed again, since it may have changed while the blocks were searched.
    return filters.confirms(due.getFirst()) ? step : Optional.empty();
  }

  /** Proposes a command; true if it took effect, so that more may be due. */
  static boolean propose(Quorum quorum, LogCommand command) throws InterruptedException {
    try {
      CommandResult result =
          quorum.propose(command).get(ANSWER_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
      return result instanceof CommandResult.Done;
    } catch (ExecutionException e) {
      LOG.warn(
          "failed to {}; retrying if it is still needed: {}",
          CommandText.goal(command),
          FailureText.of(e.getCause()));
    } catch (TimeoutException e) {
      LOG.warn(
          "failed to {} within {} s; retrying if it is still needed",
          CommandText.goal(command),
          ANSWER_LIMIT.toSeconds());
    }
    return false;
  }

  public RetentionDuty retention() {
    return retention;
  }

  /** How far the slowest retention filter is behind. On every replica. */
  public double filterLagMs() {
    return blocks.filterLagMs(names.clock().millis());
  }

  public int splitBlocks() {
    return splitBlocks;
  }

  /** On the leader: whether retention is paused because blocks from the future fill the limit. */
  public boolean isRetentionHeldBack() {
    return retention.isHeldBack();
  }

  /** On the leader: whether the size limit is exceeded because a block must be split first. */
  public boolean isRetentionWaitingForSplit() {
    return retention.isWaitingForSplit();
  }

  /**
   * Tracks scheduled compactions that no majority has built for a long time during this node's
   * leadership, because disks are full or sources damaged. They no longer block other compactions.
   * Single-threaded.
   */
  static final class OverdueCompactions {

    private static final Logger LOG = LoggerFactory.getLogger(OverdueCompactions.class);

    /**
     * Counted from when this node last worked on a first attempt at a merge, since one may take
     * many hours.
     */
    static final Duration LIMIT = Duration.ofHours(1);

    private final LongSupplier nanoTime;
    private final Map<Ulid, Long> seenNanos = new HashMap<>();
    private Set<Ulid> overdue = Set.of();

    OverdueCompactions(LongSupplier nanoTime) {
      this.nanoTime = nanoTime;
    }

    void forget() {
      seenNanos.clear();
      overdue = Set.of();
    }

    /** Restarts the timers of the compactions that are not overdue yet. */
    void extend() {
      seenNanos.keySet().retainAll(overdue);
    }

    /** The ULIDs of the overdue results; call regularly while this node leads. */
    Set<Ulid> in(Manifest manifest) {
      long now = nanoTime.getAsLong();
      Set<Ulid> ordered =
          manifest.compactions().stream().map(each -> each.result()).collect(Collectors.toSet());
      seenNanos.keySet().retainAll(ordered);
      ordered.forEach(each -> seenNanos.putIfAbsent(each, now));
      ordered.removeIf(each -> now - seenNanos.getOrDefault(each, now) < LIMIT.toNanos());
      for (Ulid each : ordered) {
        if (!overdue.contains(each) && !manifest.compaction(each).orElseThrow().isBuilt()) {
          LOG.warn(
              "no majority has built block {}, although this node ended its first attempt {} min ago: search the"
                  + " nodes' logs for it; other compactions continue",
              each,
              LIMIT.toMinutes());
        }
      }
      overdue = Set.copyOf(ordered);
      return overdue;
    }
  }
}
