package io.rafttsdb.raft.check;

import io.rafttsdb.raft.check.ConsistencyReport.ConsistencyVerdict;
import io.rafttsdb.raft.check.ConsistencyReport.StateHash;
import io.rafttsdb.raft.schedule.Pace;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the replicas' states at the same log index, to detect corruption by memory, disk or
 * bugs. The leader only picks the index, with a Freeze entry; every node asks the voters for their
 * hashes and counts for itself. No verdict is sent around: a leader with corrupt memory could make
 * the others discard a correct state.
 *
 * <p>A replica that differs from a majority refuses reads and fetches the majority's state ({@link
 * Replacement}); a leader first transfers leadership. Its log is kept, since that was checked
 * record by record and counts towards majorities. If no majority agrees, an operator must decide.
 *
 * <p>Single-threaded, except where noted.
 */
public final class ConsistencyCheck<M extends Peer> {
  private static final Logger LOG = LoggerFactory.getLogger(ConsistencyCheck.class);

  public static final Duration PAUSE = Duration.ofMillis(500);

  // Fractions of the interval between two checks: 10 min / 60 is 10 s.

  /** Delay before a new leader's first check. */
  private static final int FIRST_FRACTION = 60;

  /** Delay after a check that did not end in agreement. */
  private static final int RETRY_FRACTION = 10;

  /** Period of asking voters that have not answered. */
  private static final int POLL_FRACTION = 300;

  /** After this, voters that have not answered are left out. */
  private static final int TIMEOUT_FRACTION = 2;

  /** DIVERGED can only become REPLACED, which lasts until a restart. */
  public enum Status {
    CONSISTENT,
    /** The voters have different states, and no majority has the same. */
    SPLIT,
    /** This replica's state differs from the majority's. */
    DIVERGED,
    /** Diverged, and the majority's snapshot is here: the replica has to be restarted. */
    REPLACED;

    public boolean isDiverged() {
      return this == DIVERGED || this == REPLACED;
    }
  }

  private static final Duration TRANSFER_LIMIT = Duration.ofSeconds(3);

  private final M self;
  private final StateHashes hashes;
  private final AtomicReference<Status> status = new AtomicReference<>(Status.CONSISTENT);
  private final PeerGroup<M> group;
  private final Shard storage;
  private final Pace pace;
  private final Replacement<M> replacement;
  private final long intervalNanos;

  private @Nullable StateHash open; // being compared
  private long openedNanos;
  private long askNanos; // when to poll the others next

  private boolean led; // whether this node was a ready leader in the last round
  private volatile long proposeNanos; // when a leader appends the next Freeze entry

  /** Set once, when this replica turns out to have diverged. */
  private volatile List<M> majority = List.of();

  /** The majority's snapshot must include this entry, or replaying it could diverge again. */
  private volatile long divergedIndex;

  private volatile long agreedIndex = -1;
  public final LongAdder agreed = new LongAdder();
  public final LongAdder diverged = new LongAdder();
  public final LongAdder undecided = new LongAdder();

  /** Fetches the state of the majority for a replica that has diverged. */
  @FunctionalInterface
  public interface Replacement<M> {
    /**
     * Makes one attempt to fetch a snapshot that includes the entry {@code index}. Returns true
     * once a restart will load it.
     */
    boolean step(List<M> majority, long index) throws InterruptedException;
  }

  /** {@code pace} is that of the loop that calls {@link #round}. */
  public ConsistencyCheck(
      PeerGroup<M> group,
      Shard storage,
      StateHashes hashes,
      Replacement<M> replacement,
      Duration interval,
      Pace pace) {
    this.self = group.self();
    this.group = group;
    this.storage = storage;
    this.hashes = hashes;
    this.replacement = replacement;
    this.intervalNanos = interval.toNanos();
    this.pace = pace;
  }

  /** This node's hashes, for the other members. Thread-safe. */
  public ConsistencyReport report() {
    long applied = storage.publishedIndex(); // read first: all Freeze entries up to it were offered
    long settled = hashes.isIdle() ? applied : -1;
    return new ConsistencyReport(applied, settled, hashes.known());
  }

  /** Runs one round. Always returns false, so that the loop pauses after each. */
  public boolean round() throws InterruptedException {
    Optional<StateHash> hashed = hashes.hashNext();
    if (hashed.isPresent()) {
      open = hashed.get();
      openedNanos = System.nanoTime();
      askNanos = openedNanos;
    }
    switch (status.get()) {
      case CONSISTENT, SPLIT -> {
        propose();
        compare();
      }
      case DIVERGED -> replace();
      case REPLACED -> {}
    }
    return false;
  }

  /** The pause until the next round may have something to do, unless it is woken. */
  public Duration restPause() {
    boolean proposesSoon = led && proposeNanos - System.nanoTime() < Pace.REST_PAUSE.toNanos();
    return open != null || proposesSoon || isDiverged() ? PAUSE : Pace.REST_PAUSE;
  }

  private void propose() {
    boolean leads = group.isReadyLeader();
    long now = System.nanoTime();
    if (leads && !led) {
      proposeNanos = now + intervalNanos / FIRST_FRACTION;
    }
    led = leads;
    if (!leads || now - proposeNanos < 0 || open != null) {
      return;
    }
    proposeNanos = now + intervalNanos;
    List<StateHash> known = hashes.known();
    if (!known.isEmpty() && known.getLast().index() == storage.publishedIndex()) {
      return; // nothing was applied since
    }
    var _ =
        group
            .proposeFreeze()
            .whenComplete((result, failure) -> {
              if (failure != null) {
                LOG.warn("starting the replica consistency check failed: {}", failure.getMessage());
              }
            });
  }

  private void compare() throws InterruptedException {
    StateHash own = open;
    long now = System.nanoTime();
    if (own == null || now - askNanos < 0) {
      return;
    }
    askNanos = now + intervalNanos / POLL_FRACTION;
    Map<M, ConsistencyReport> reports = group.consistencyReports();
    Map<String, Digest> found = new HashMap<>();
    found.put(self.id(), own.hash());
    reports.forEach(
        (member, report) -> report.hashAt(own).ifPresent(hash -> found.put(member.id(), hash)));
    Set<String> voters = new HashSet<>();
    group.voters().forEach(voter -> voters.add(voter.id()));
    Set<String> silent = new HashSet<>(voters);
    silent.removeAll(found.keySet());
    Set<String> passed = new HashSet<>();
    reports.forEach((member, report) -> {
      if (report.hasPassed(own) && silent.remove(member.id())) {
        passed.add(member.id());
      }
    });
    if (silent.isEmpty() || now - openedNanos > intervalNanos / TIMEOUT_FRACTION) {
      open = null;
      conclude(own, ConsistencyVerdict.of(voters, found), reports);
      if (!passed.isEmpty()) {
        retrySoon(); // a node restarted or installed a snapshot: compare it soon
      }
    }
  }

  private void conclude(
      StateHash own, ConsistencyVerdict verdict, Map<M, ConsistencyReport> reports) {
    switch (verdict) {
      case ConsistencyVerdict.Agreed sound -> {
        agreed.increment();
        agreedIndex = own.index();
        unlessDiverged(Status.CONSISTENT);
      }
      case ConsistencyVerdict.Undecided few -> {
        undecided.increment();
        retrySoon();
      }
      case ConsistencyVerdict.NoMajority split -> {
        diverged.increment();
        unlessDiverged(Status.SPLIT);
        retrySoon();
        LOG.error(
            "consistency check at entry {} failed: the replicas diverged and no majority"
                + " agrees; no block is committed or dropped until they agree. Run `raft-tsdb"
                + " verify`, and replace the faulty nodes",
            own.index());
      }
      case ConsistencyVerdict.Diverged(Digest _, List<String> right, List<String> wrong) -> {
        diverged.increment();
        retrySoon();
        LOG.error(
            "consistency check at entry {} failed: {} diverged from the majority {};"
                + " diverged nodes replace their state automatically",
            own.index(),
            wrong,
            right);
        if (wrong.contains(self.id())) {
          giveUpState(Shard.NOTHING_PUBLISHED, byApplied(reports, right));
        } else {
          agreedIndex = own.index();
          unlessDiverged(Status.CONSISTENT);
        }
      }
    }
  }

  private void unlessDiverged(Status next) {
    status.updateAndGet(present -> present.isDiverged() ? present : next);
  }

  /**
   * Brings the next comparison forward, since the {@link DecisionCheck} has found a member that
   * differs.
   */
  void statesDiffer() {
    diverged.increment();
    retrySoon();
    pace.wake();
  }

  /**
   * Marks this replica as diverged: the {@link DecisionCheck} has found a majority with another
   * digest at this entry.
   */
  void outvoted(long index, List<M> others) {
    diverged.increment();
    LOG.error(
        "at entry {} this node has diverged from the majority, {}. It stops serving"
            + " and replaces its state with theirs",
        index,
        others.stream().map(Peer::name).toList());
    giveUpState(index, others);
  }

  /** Thread-safe. */
  private synchronized void giveUpState(long index, List<M> others) {
    if (!isDiverged()) {
      majority = others;
      divergedIndex = index;
      status.set(Status.DIVERGED);
      storage.servedFiles().withholdSnapshots();
      storage.snapshots().end();
      pace.wake();
    }
  }

  public boolean isDiverged() {
    return status.get().isDiverged();
  }

  /** Thread-safe. */
  public Status status() {
    return status.get();
  }

  private void retrySoon() {
    proposeNanos = System.nanoTime() + intervalNanos / RETRY_FRACTION;
  }

  /** The members with these ids, highest applied index first. */
  private List<M> byApplied(Map<M, ConsistencyReport> reports, List<String> ids) {
    return reports.entrySet().stream()
        .filter(each -> ids.contains(each.getKey().id()))
        .sorted(
            Map.Entry.comparingByValue(
                Comparator.comparingLong(ConsistencyReport::appliedIndex).reversed()))
        .map(Map.Entry::getKey)
        .toList();
  }

  private void replace() throws InterruptedException {
    if (group.isLeader()) {
      handOver();
      return;
    }
    storage.snapshots().end(); // waits for a snapshot of the wrong state that is being written
    if (replacement.step(majority, divergedIndex)) {
      status.set(Status.REPLACED);
      LOG.warn("downloaded a snapshot of the majority's state; restarting the replica to load it");
    }
  }

  /** Transfers leadership to the majority's most advanced node; retried in the next round. */
  private void handOver() throws InterruptedException {
    Map<M, ConsistencyReport> reports = group.consistencyReports();
    List<M> present = byApplied(reports, majority.stream().map(Peer::id).toList());
    if (present.isEmpty()) {
      return;
    }
    M successor = present.getFirst();
    Optional<PeerGroup.FailedTransfer> failed = group.transferLeadership(successor, TRANSFER_LIMIT);
    if (failed.isEmpty()) {
      LOG.warn(
          "transferred leadership to {}, because this node's state has diverged", successor.name());
    } else if (failed.get().isNotLeader()) {
      LOG.info("this node's state has diverged, and it is no longer the leader");
    } else {
      LOG.warn(
          "this leader's data has diverged, and transferring leadership failed; retrying: {}",
          failed.get().reason());
    }
  }

  /** Index at which a majority was last found to have this node's state; -1 before that. */
  public long agreedIndex() {
    return agreedIndex;
  }
}
