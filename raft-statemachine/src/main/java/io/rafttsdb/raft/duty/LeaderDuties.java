package io.rafttsdb.raft.duty;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.model.BlockPolicy;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.BlockKeeper;
import io.rafttsdb.storage.shard.TombstoneCounts;
import io.rafttsdb.storage.shard.compact.RetentionPlanner.RetentionPlan;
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
import java.util.stream.Collectors;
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
  private final TombstoneCounts tombstones;
  private final BlockKeeper keeper;
  private final Quorum quorum;
  private final BlockPolicy policy;
  private final UlidSource names;
  private final OverdueCompactions overdue;

  private volatile boolean isEarly;
  private volatile int splitBlocks; // built with different bytes, none by a majority
  private volatile boolean retentionHeldBack;

  /** A caller waiting until deletes up to a number have been applied to the blocks. */
  private record Cleaning(long lastDelete, CompletableFuture<CommandResult> done) {}

  private final Queue<Cleaning> cleanings = new ConcurrentLinkedQueue<>();

  public LeaderDuties(
      Shard storage,
      TombstoneCounts tombstones,
      BlockKeeper keeper,
      Quorum quorum,
      BlockPolicy policy,
      UlidSource names,
      LongSupplier nanoTime) {
    this.storage = storage;
    this.tombstones = tombstones;
    this.keeper = keeper;
    this.quorum = quorum;
    this.policy = policy;
    this.names = names;
    this.overdue = new OverdueCompactions(nanoTime);
  }

  /** Sets whether to cut the Head as early as possible, to save memory. */
  public void cutEarly(boolean wanted) {
    isEarly = wanted;
  }

  /** Proposes what is due now, if this node leads. */
  public void round() throws InterruptedException {
    for (int commands = 0; commands < ROUND_MAX && quorum.leads(); commands++) {
      Settings settings = storage.settings();
      if (settings == null) {
        break;
      }
      LeaderPlan plan =
          new LeaderPlan(
              storage.manifest(),
              storage.stats(),
              settings,
              storage.cutUpToMs(),
              storage.outOfOrderRanges(),
              policy,
              ulid -> tombstones.of(storage.manifest(), ulid),
              overdue.in(storage.manifest()),
              cleanings.stream().mapToLong(Cleaning::lastDelete).max().orElse(0),
              isEarly);
      BlockVotes votes = votes(plan.manifest());
      observe(plan, votes);
      Optional<LogCommand> next = plan.next(votes, names::next, names.trustedNowMs());
      if (next.isEmpty() || !propose(quorum, next.get())) {
        break;
      }
    }
    answerCleanings();
    if (!quorum.leads()) {
      splitBlocks = 0;
      retentionHeldBack = false;
      overdue.forget();
    }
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
    cleanings.removeIf(cleaning -> {
      boolean isDone =
          manifest.deletes().stream().noneMatch(each -> each.number() <= cleaning.lastDelete);
      if (isDone) {
        cleaning.done.complete(new CommandResult.Done());
      } else if (!leads) {
        cleaning.done.complete(new CommandResult.Refused("this node leads no more; ask again"));
      }
      return isDone || !leads;
    });
  }

  private BlockVotes votes(Manifest manifest) throws InterruptedException {
    List<Map<Ulid, BlockFacts>> reports = new ArrayList<>();
    if (!manifest.pendingBlocks().isEmpty()) {
      reports.add(keeper.pendingFacts());
      reports.addAll(quorum.reports());
    }
    return new BlockVotes(Math.max(quorum.voters(), reports.size()), reports);
  }

  private void observe(LeaderPlan plan, BlockVotes votes) {
    int split = (int) plan.manifest().pendingBlocks().stream().filter(votes::isSplit).count();
    if (split > 0 && split != splitBlocks) {
      LOG.error(
          "{} blocks were built with different bytes, and no majority has the same: compare the"
              + " nodes' disks and memory",
          split);
    }
    splitBlocks = split;
    OptionalLong nowMs = names.trustedNowMs();
    if (nowMs.isPresent()
        && plan.retention(nowMs.getAsLong()) instanceof RetentionPlan.HeldBack back) {
      if (!retentionHeldBack) {
        LOG.warn(
            "nothing is dropped: the newest block {} ends at {} ms, after the present by this node's"
                + " clock",
            back.newest(),
            back.endMs());
      }
      retentionHeldBack = true;
    } else {
      retentionHeldBack = false;
    }
  }

  /** Proposes a command; true if it took effect, so that more may be due. */
  static boolean propose(Quorum quorum, LogCommand command) throws InterruptedException {
    try {
      CommandResult result =
          quorum.propose(command).get(ANSWER_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
      return result instanceof CommandResult.Done;
    } catch (ExecutionException e) {
      LOG.warn("{} was not carried out: {}", command, String.valueOf(e.getCause()));
    } catch (TimeoutException e) {
      LOG.warn("{} has no answer after {}", command, ANSWER_LIMIT);
    }
    return false;
  }

  public int splitBlocks() {
    return splitBlocks;
  }

  /** On the leader: whether retention is paused because the newest block ends in the future. */
  public boolean isRetentionHeldBack() {
    return retentionHeldBack;
  }

  /**
   * Tracks scheduled compactions that no majority has built for a long time during this node's
   * leadership, because disks are full or sources damaged. They no longer block other compactions.
   * Single-threaded.
   */
  static final class OverdueCompactions {

    private static final Logger LOG = LoggerFactory.getLogger(OverdueCompactions.class);

    /** Even the largest blocks take less on a healthy disk. */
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

    /** The ULIDs of the overdue results; call regularly while this node leads. */
    Set<Ulid> in(Manifest manifest) {
      long now = nanoTime.getAsLong();
      Set<Ulid> ordered =
          manifest.compactions().stream().map(each -> each.result()).collect(Collectors.toSet());
      seenNanos.keySet().retainAll(ordered);
      ordered.forEach(each -> seenNanos.putIfAbsent(each, now));
      ordered.removeIf(each -> now - seenNanos.getOrDefault(each, now) < LIMIT.toNanos());
      for (Ulid each : ordered) {
        if (!overdue.contains(each)) {
          LOG.error(
              "block {} was to be merged {} ago, and no majority has it: look for what the nodes"
                  + " log about it; other blocks are merged meanwhile",
              each,
              LIMIT);
        }
      }
      overdue = Set.copyOf(ordered);
      return overdue;
    }
  }
}
