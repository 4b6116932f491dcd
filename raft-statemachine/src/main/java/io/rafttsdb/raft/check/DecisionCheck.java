package io.rafttsdb.raft.check;

import io.rafttsdb.command.Stamp;
import io.rafttsdb.raft.check.DigestPoll.Verdict;
import io.rafttsdb.raft.schedule.Wakeup;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.Decisions;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out within seconds whether this replica decides as the majority does, by comparing {@link
 * Decisions digests} in the background (docs/replication.md). A replica that is outvoted is handed
 * to the {@link ConsistencyCheck}, which replaces its state. As there, each node counts for itself
 * and believes no other's verdict.
 *
 * <p>The leader polls the members once a second while its digest changes. A follower relies on the
 * {@link StampWatch} and polls only if a stamp differs, if none covers its newest decisions, or if
 * it is not <em>verified</em>: it has not agreed with a majority since it started or installed a
 * snapshot.
 *
 * <p>One thread runs {@link #round}; the other methods are thread-safe.
 */
public final class DecisionCheck<M extends Peer> {
  private static final Logger LOG = LoggerFactory.getLogger(DecisionCheck.class);

  private static final Duration PERIOD = Duration.ofSeconds(1);

  /** First pause while reads or writes wait for a verdict; it grows to {@link #PERIOD}. */
  private static final Duration URGENT_PAUSE = Duration.ofMillis(20);

  /**
   * First pause of a poll that nothing waits for. A follower can answer only after the leader's
   * next message has told it of the commit.
   */
  private static final Duration ROUTINE_PAUSE = Duration.ofMillis(100);

  /** How long a poll without a majority waits for the voters that have not answered. */
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  private static final Duration TRANSFER_LIMIT = Duration.ofSeconds(3);

  private static final long NONE = -1;

  private final M self;
  private final Shard storage;
  private final StampWatch stamps;

  private final PeerGroup<M> group;
  private final ConsistencyCheck<M> consistency;
  private final BooleanSupplier isCaughtUp;
  private final Wakeup wakeup;

  /** The members with a question under way; each gets one at a time. */
  private final Set<M> asked = ConcurrentHashMap.newKeySet();

  /** Why the last question to a member has failed, if it has. */
  private final Map<M, String> failures = new ConcurrentHashMap<>();

  /** An entry at which a member that asked this one had another digest. */
  private final AtomicLong disputedIndex = new AtomicLong(NONE);

  private volatile long verifiedState = NONE; // a state number of the StampWatch
  private volatile @Nullable Decisions agreed;
  private volatile long decidedIndex = NONE; // a majority agreed here, so earlier stamps are moot
  private volatile boolean isSplit;
  private volatile String warning = "";

  // Owned by the thread of the rounds.
  private @Nullable Poll<M> poll;
  private boolean isOpen; // whether that poll still lacks a verdict
  private long askedNanos = System.nanoTime() - PERIOD.toNanos();
  private long lookedNanos = askedNanos;
  private long decidedNanos = System.nanoTime();
  private long seenStampIndex = StampWatch.NEVER;
  private boolean hasBegun;
  private boolean led; // whether this node was the leader in the last round
  private @Nullable Decisions outvoted;
  private final Set<M> reported = new HashSet<>();

  /** {@code state} is the number of the state whose digest is compared. */
  private record Poll<M extends Peer>(
      DigestPoll<M> votes, long state, Occasion occasion, long startNanos) {}

  private enum Occasion {
    /** At this replica's newest entry. */
    OWN,
    /** At the entry at which another member has asked, with a different digest. */
    DISPUTE
  }

  /**
   * Creates the check of one replica.
   *
   * @param isCaughtUp whether the log that was committed at the start is applied
   * @param wakeup of the loop that calls {@link #round}
   */
  public DecisionCheck(
      PeerGroup<M> group,
      Shard storage,
      StampWatch stamps,
      ConsistencyCheck<M> consistency,
      BooleanSupplier isCaughtUp,
      Wakeup wakeup) {
    this.self = group.self();
    this.group = group;
    this.storage = storage;
    this.stamps = stamps;
    this.consistency = consistency;
    this.isCaughtUp = isCaughtUp;
    this.wakeup = wakeup;
  }

  /** Whether this replica may take writes as leader, and call itself ready. */
  public boolean isTrusted() {
    return storage.decisions() == null || (isVerified() && !hasOpenDifference()) || group.isAlone();
  }

  /** Whether there is a sign that this replica's state is wrong, so that it must not answer. */
  public boolean isInDoubt() {
    return (hasOpenDifference() || (isSplit && !isVerified())) && !group.isAlone();
  }

  /**
   * Describes what a replica that is not trusted waits for. Digests travel over HTTP and not over
   * Raft, so a replica may follow a leader and still get no answer.
   */
  public String waitingFor() {
    StringBuilder text =
        new StringBuilder(
            "waiting for a majority to confirm that this node's state matches theirs");
    for (M voter : group.voters()) {
      String failure = failures.get(voter);
      if (failure != null) {
        text.append("; can't ask ").append(voter.name());
        text.append(" at its HTTP port ").append(voter.httpAddress());
        text.append(" (").append(failure).append(')');
      }
    }
    return text.toString();
  }

  private boolean isVerified() {
    return verifiedState == stamps.stateNumber();
  }

  /** While the voters are split, every stamp may differ, and no poll would settle it. */
  private boolean hasOpenDifference() {
    return stamps.differedIndex() > decidedIndex && !isSplit;
  }

  /** Whether the voters have different digests, and none has a majority. */
  public boolean isSplit() {
    return isSplit;
  }

  /** The refs below this one stand for the same series on a majority. */
  public long agreedNextRef() {
    Decisions last = agreed;
    return group.isAlone() ? Long.MAX_VALUE : last == null ? 0 : last.nextRef();
  }

  /** The warning of a sole voter whose replay differed from the first apply; otherwise empty. */
  public String warning() {
    return warning;
  }

  /** Answers a member that has this digest after this entry. */
  public DigestReport report(Stamp theirs) {
    long applied = storage.publishedIndex(); // read first: all digests up to it are recorded
    Decisions own = storage.decisionsAt(theirs.index());
    if (own != null && own.digest() != theirs.digest()) {
      disputedIndex.set(own.index());
      wakeup.wake();
    }
    OptionalLong digest = own == null ? OptionalLong.empty() : OptionalLong.of(own.digest());
    return new DigestReport(applied, digest, isVerified() && !consistency.isDiverged());
  }

  /** Runs one round, and returns the pause after it. */
  public Duration round() throws InterruptedException {
    if (consistency.isDiverged()) {
      askForSnapshots();
    } else if (isCaughtUp.getAsBoolean()) {
      if (!hasBegun) {
        hasBegun = true;
        decidedNanos = System.nanoTime(); // no reason to back off yet
      }
      compare();
    }
    return Duration.ofNanos(pauseNanos());
  }

  private long pauseNanos() {
    boolean isUrgent = !isVerified() || hasOpenDifference() || disputedIndex.get() != NONE;
    // Catching up wakes this thread. Polling for it would take the CPU time that an election needs.
    if (consistency.isDiverged() || isSplit || !isCaughtUp.getAsBoolean()) {
      return PERIOD.toNanos();
    }
    if (!isUrgent && !isOpen) {
      // A routine pause within the last poll does not postpone the next one.
      return PERIOD.toNanos() - Math.min(System.nanoTime() - lookedNanos, ROUTINE_PAUSE.toNanos());
    }
    Poll<M> present = poll;
    boolean isRoutine = !isUrgent && present != null && !present.votes.hasDifferingVoters();
    Duration shortest = isRoutine ? ROUTINE_PAUSE : URGENT_PAUSE;
    // An unverified replica backs off over all its polls, the others over the present one.
    long sinceNanos = isVerified() ? Math.max(lookedNanos, decidedNanos) : decidedNanos;
    long waitedNanos = System.nanoTime() - sinceNanos;
    return Math.clamp(waitedNanos / 4, shortest.toNanos(), PERIOD.toNanos());
  }

  private void compare() throws InterruptedException {
    long state = stamps.stateNumber();
    Decisions own = storage.decisions();
    if (own == null) {
      verifiedState = state; // the first digest will cover this state
      return;
    }
    boolean leads = group.isLeader();
    boolean isNewLeader = leads && !led;
    led = leads;
    if (poll != null && (poll.state != state || !poll.votes.isAmong(group.voters()))) {
      poll = null;
      isOpen = false;
    } else if (poll != null) {
      count(poll);
    }
    if (consistency.isDiverged()) {
      return;
    }
    long now = System.nanoTime();
    if (isNewLeader) {
      decidedNanos = now;
    } else if (now - askedNanos < URGENT_PAUSE.toNanos() / 2) {
      return; // woken by every entry that differs, or by every answer
    }
    if (isNewLeader || !isOpen) {
      begin(own, state, isNewLeader, now);
    }
    Poll<M> present = poll;
    if (present != null && isOpen) {
      ask(present.votes);
      count(present); // an only voter needs no answer
    }
  }

  /** Opens a poll if there is a reason for one. */
  private void begin(Decisions own, long state, boolean isNewLeader, long now) {
    boolean isUrgent = isNewLeader || hasOpenDifference() || (!isVerified() && !isSplit);
    if (isUrgent || now - lookedNanos >= PERIOD.toNanos() / 2) {
      lookedNanos = now;
      if (isUrgent || isSplit || isUnconfirmed(own)) {
        open(new Poll<>(votes(own), state, Occasion.OWN, now));
        return;
      }
    }
    Decisions disputed = storage.decisionsAt(disputedIndex.getAndSet(NONE));
    if (disputed != null && !isSplit) {
      open(new Poll<>(votes(disputed), state, Occasion.DISPUTE, now));
    }
  }

  private boolean isUnconfirmed(Decisions own) {
    long stampIndex = stamps.matchedIndex();
    boolean followsStamps = !led && stampIndex != seenStampIndex;
    seenStampIndex = stampIndex;
    Decisions last = agreed;
    return !followsStamps && (last == null || last.digest() != own.digest());
  }

  private DigestPoll<M> votes(Decisions own) {
    return new DigestPoll<>(self, own, group.voters());
  }

  private void open(Poll<M> next) {
    poll = next;
    isOpen = true;
  }

  /** Asks the members that have not answered, without waiting for them. */
  private void ask(DigestPoll<M> votes) {
    askedNanos = System.nanoTime();
    List<M> polled = polled();
    failures.keySet().retainAll(polled);
    for (M member : polled) {
      if (votes.awaits(member) && asked.add(member)) {
        Thread.ofVirtual().name(self.name() + "-digest").start(() -> ask(votes, member));
      }
    }
  }

  /** Listeners count toward no verdict, and may be dozens, so only the leader checks on them. */
  private List<M> polled() {
    return led ? group.members() : group.voters();
  }

  private void ask(DigestPoll<M> votes, M member) {
    try {
      DigestReport report = group.digestReport(member, Stamp.of(votes.own));
      failures.remove(member);
      if (votes.add(member, report) && !consistency.isDiverged()) {
        wakeup.wake();
      }
    } catch (IOException | InterruptedException e) {
      failures.put(member, FailureText.of(e));
      LOG.debug("{} did not report its digest", member.name(), e);
    } finally {
      asked.remove(member);
    }
  }

  /** Acts on the answers so far. Late ones can still name a member that differs. */
  private void count(Poll<M> present) throws InterruptedException {
    DigestPoll<M> votes = present.votes;
    // Answers arrive concurrently. These are read first, so that the verdict sees at least as many.
    boolean isOver =
        !votes.awaitsVoters() || System.nanoTime() - present.startNanos > PATIENCE.toNanos();
    boolean hasDifferingVoters = votes.hasDifferingVoters();
    boolean isUnanimous = votes.isUnanimous(polled());
    switch (votes.verdict()) {
      case Verdict.Agreed<M> _ -> {
        if (isOpen) {
          agree(present);
        }
        helpDiffering(present);
        if (isUnanimous) {
          poll = null; // no late answer is left to count
        }
      }
      case Verdict.Outvoted<M>(List<M> majority) -> {
        isSplit = false;
        outvoted = votes.own;
        consistency.outvoted(votes.own.index(), majority);
      }
      case Verdict.Undecided<M> _ -> {
        if (isOpen && isOver && hasDifferingVoters) {
          split(present);
        } else if (isOver && votes.isTooOld()) {
          isOpen = false;
        }
      }
    }
  }

  private void agree(Poll<M> present) {
    Decisions own = present.votes.own;
    isOpen = false;
    decidedNanos = System.nanoTime();
    if (present.occasion == Occasion.DISPUTE) {
      return; // agreement at an earlier entry says nothing about the entries since
    }
    if (hasOpenDifference() && group.isAlone() && warning.isEmpty()) {
      warnAlone();
    }
    if (isSplit) {
      LOG.info("a majority of the voters agrees with this node again at entry {}", own.index());
    }
    agreed = own;
    decidedIndex = Math.max(decidedIndex, own.index());
    verifiedState = present.state;
    isSplit = false;
  }

  private void warnAlone() {
    warning =
        "replaying the log gave different results than before the restart, by entry "
            + stamps.firstDifferedIndex()
            + ": acknowledged samples may be missing";
    LOG.error(
        "{}. No sample was stored under wrong labels. This node has no peer to repair"
            + " its data from and keeps"
            + " running. Copy its data directory now, send the samples written before the restart"
            + " again if you can, and report this as a bug",
        warning);
  }

  /** Reports the members that differ from a majority, and takes a snapshot for them to fetch. */
  private void helpDiffering(Poll<M> present) {
    DigestPoll<M> votes = present.votes;
    reported.removeIf(votes::agrees);
    for (M member : votes.differing()) {
      if (present.occasion == Occasion.DISPUTE) {
        storage.snapshots().request(votes.own.index());
      }
      if (reported.add(member)) {
        consistency.statesDiffer();
        LOG.error(
            "at log entry {}, node {} has diverged from the majority; it repairs itself"
                + " by downloading their data",
            votes.own.index(),
            member.name());
      }
    }
  }

  private void split(Poll<M> present) throws InterruptedException {
    DigestPoll<M> votes = present.votes;
    isOpen = false;
    if (!isSplit) {
      isSplit = true;
      consistency.statesDiffer();
      LOG.error(
          "at log entry {}, nodes {} diverged from this node, and no majority of the"
              + " voters agrees."
              + " Start the voters that are down; if all are up, replace the faulty ones",
          votes.own.index(),
          votes.differing().stream().map(Peer::name).toList());
    }
    List<M> verified = votes.verifiedVoters();
    if (led && !isVerified() && !verified.isEmpty()) {
      Optional<PeerGroup.FailedTransfer> failed =
          group.transferLeadership(verified.getFirst(), TRANSFER_LIMIT);
      if (failed.isPresent()) {
        LOG.warn(
            "this leader's data may have diverged, and transferring leadership to another"
                + " node failed; retrying: {}",
            failed.get().reason());
      }
    }
  }

  /**
   * Keeps sending the outvoted digest, since a member that sees it takes the snapshot that this
   * replica needs.
   */
  private void askForSnapshots() {
    Decisions wrong = outvoted;
    if (wrong != null && System.nanoTime() - askedNanos >= PERIOD.toNanos() / 2) {
      ask(new DigestPoll<>(self, wrong, List.of()));
    }
  }
}
