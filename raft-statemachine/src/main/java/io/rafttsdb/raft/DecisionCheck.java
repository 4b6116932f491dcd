package io.rafttsdb.raft;

import io.rafttsdb.command.Stamp;
import io.rafttsdb.raft.DigestPoll.Verdict;
import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.check.DigestReport;
import io.rafttsdb.raft.check.StampWatch;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.Decisions;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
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
final class DecisionCheck {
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

  private final Member self;
  private final Shard storage;
  private final StampWatch stamps;
  private final PeerReports peers;
  private final RaftGroupClient raft;
  private final RaftGroupAdmin membership;
  private final ConsistencyCheck healing;
  private final BooleanSupplier isCaughtUp;
  private final Semaphore woken = new Semaphore(0);

  /** The members with a question under way; each gets one at a time. */
  private final Set<Member> asked = ConcurrentHashMap.newKeySet();

  /** Why the last question to a member has failed, if it has. */
  private final Map<Member, String> failures = new ConcurrentHashMap<>();

  /** An entry at which a member that asked this one had another digest. */
  private final AtomicLong disputedIndex = new AtomicLong(NONE);

  private volatile long verifiedState = NONE; // a state number of the StampWatch
  private volatile @Nullable Decisions agreed;
  private volatile long decidedIndex = NONE; // differing stamps up to here are dealt with
  private volatile boolean isSplit;
  private volatile String warning = "";

  // Owned by the thread of the rounds.
  private @Nullable Poll poll;
  private boolean isOpen;
  private long askedNanos = System.nanoTime() - PERIOD.toNanos();
  private long lookedNanos = askedNanos;
  private long decidedNanos = System.nanoTime();
  private long seenStampIndex = StampWatch.NEVER;
  private boolean hasBegun;
  private boolean led;
  private @Nullable Decisions outvoted;
  private final Set<Member> reported = new HashSet<>();

  /** {@code state} is the number of the state whose digest is compared. */
  private record Poll(DigestPoll votes, long state, Occasion occasion, long startNanos) {}

  private enum Occasion {
    /** At this replica's newest entry. */
    OWN,
    /** At the entry at which another member has asked, with a different digest. */
    DISPUTE
  }

  /** {@code isCaughtUp} tells whether the log that was committed at the start is applied. */
  DecisionCheck(
      LoadedReplica prepared,
      RaftGroupClient raft,
      RaftGroupAdmin membership,
      ConsistencyCheck healing,
      BooleanSupplier isCaughtUp) {
    this.self = prepared.config.self();
    this.storage = prepared.storage;
    this.stamps = prepared.stamps;
    this.peers = prepared.setup.reports();
    this.raft = raft;
    this.membership = membership;
    this.healing = healing;
    this.isCaughtUp = isCaughtUp;
    stamps.wakes(this::wake);
  }

  void wake() {
    if (woken.availablePermits() == 0) {
      woken.release();
    }
  }

  /** Whether this replica may take writes as leader, and call itself ready. */
  boolean isTrusted() {
    return storage.decisions() == null || (isVerified() && !hasOpenDifference()) || raft.isAlone();
  }

  /** Whether there is a sign that this replica's state is wrong, so that it must not answer. */
  boolean isInDoubt() {
    return (hasOpenDifference() || (isSplit && !isVerified())) && !raft.isAlone();
  }

  /**
   * What a replica that is not trusted waits for. Digests travel over HTTP, so it may follow a
   * leader and still get no answer.
   */
  String waitingFor() {
    StringBuilder text =
        new StringBuilder(
            "waiting for a majority to confirm that this node's state matches theirs");
    for (Member voter : membership.present().voters()) {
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
  boolean isSplit() {
    return isSplit;
  }

  /** The refs below this one stand for the same series on a majority. */
  long agreedNextRef() {
    Decisions last = agreed;
    return raft.isAlone() ? Long.MAX_VALUE : last == null ? 0 : last.nextRef();
  }

  /** What an only voter found when it replayed its log differently; empty if nothing. */
  String warning() {
    return warning;
  }

  /** Answers a member that has this digest after this entry. */
  DigestReport report(Stamp theirs) {
    long applied = storage.publishedIndex(); // read first: all digests up to it are recorded
    Decisions own = storage.decisionsAt(theirs.index());
    if (own != null && own.digest() != theirs.digest()) {
      disputedIndex.set(own.index());
      wake();
    }
    OptionalLong digest = own == null ? OptionalLong.empty() : OptionalLong.of(own.digest());
    return new DigestReport(applied, digest, isVerified() && !healing.isDiverged());
  }

  /** One round, with its own pause. */
  boolean round() throws InterruptedException {
    if (healing.isDiverged()) {
      askForSnapshots();
    } else if (isCaughtUp.getAsBoolean()) {
      if (!hasBegun) {
        hasBegun = true;
        decidedNanos = System.nanoTime(); // no reason to back off yet
      }
      compare();
    }
    boolean _ = woken.tryAcquire(pauseNanos(), TimeUnit.NANOSECONDS);
    return true;
  }

  private long pauseNanos() {
    boolean isUrgent = !isVerified() || hasOpenDifference() || disputedIndex.get() != NONE;
    // Catching up wakes this thread. Polling for it would take the CPU time that an election needs.
    if (healing.isDiverged() || isSplit || !isCaughtUp.getAsBoolean()) {
      return PERIOD.toNanos();
    }
    if (!isUrgent && !isOpen) {
      // A routine pause within the last poll does not postpone the next one.
      return PERIOD.toNanos() - Math.min(System.nanoTime() - lookedNanos, ROUTINE_PAUSE.toNanos());
    }
    Poll present = poll;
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
    boolean leads = raft.division().getInfo().isLeader();
    boolean isNewLeader = leads && !led;
    led = leads;
    if (poll != null
        && (poll.state != state || !poll.votes.isAmong(membership.present().voters()))) {
      poll = null;
      isOpen = false;
    } else if (poll != null) {
      count(poll);
    }
    if (healing.isDiverged()) {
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
    Poll present = poll;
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
        open(new Poll(votes(own), state, Occasion.OWN, now));
        return;
      }
    }
    Decisions disputed = storage.decisionsAt(disputedIndex.getAndSet(NONE));
    if (disputed != null && !isSplit) {
      open(new Poll(votes(disputed), state, Occasion.DISPUTE, now));
    }
  }

  private boolean isUnconfirmed(Decisions own) {
    long stampIndex = stamps.matchedIndex();
    boolean followsStamps = !led && stampIndex != seenStampIndex;
    seenStampIndex = stampIndex;
    Decisions last = agreed;
    return !followsStamps && (last == null || last.digest() != own.digest());
  }

  private DigestPoll votes(Decisions own) {
    return new DigestPoll(self, own, membership.present().voters());
  }

  private void open(Poll next) {
    poll = next;
    isOpen = true;
  }

  /** Asks the members that have not answered, without waiting for them. */
  private void ask(DigestPoll votes) {
    askedNanos = System.nanoTime();
    List<Member> polled = polled();
    failures.keySet().retainAll(polled);
    for (Member member : polled) {
      if (votes.awaits(member) && asked.add(member)) {
        Thread.ofVirtual().name(self.name() + "-digest").start(() -> ask(votes, member));
      }
    }
  }

  /** Listeners count toward no verdict, and may be dozens, so only the leader checks on them. */
  private List<Member> polled() {
    return led ? membership.present().all() : membership.present().voters();
  }

  private void ask(DigestPoll votes, Member member) {
    try {
      DigestReport report = peers.digestReport(member, Stamp.of(votes.own));
      failures.remove(member);
      if (votes.add(member, report) && !healing.isDiverged()) {
        wake();
      }
    } catch (IOException | InterruptedException e) {
      failures.put(member, FailureText.of(e));
      LOG.debug("{} did not report its digest", member.name(), e);
    } finally {
      asked.remove(member);
    }
  }

  /** Acts on the answers so far. Late ones can still name a member that differs. */
  private void count(Poll present) throws InterruptedException {
    DigestPoll votes = present.votes;
    // Before the verdict, which then counts at least the answers that these do.
    boolean isOver =
        !votes.awaitsVoters() || System.nanoTime() - present.startNanos > PATIENCE.toNanos();
    boolean hasDifferingVoters = votes.hasDifferingVoters();
    boolean isUnanimous = votes.isUnanimous(polled());
    switch (votes.verdict()) {
      case Verdict.Agreed _ -> {
        if (isOpen) {
          agree(present);
        }
        helpDiffering(present);
        if (isUnanimous) {
          poll = null; // no late answer is left to count
        }
      }
      case Verdict.Outvoted(List<Member> majority) -> {
        isSplit = false;
        outvoted = votes.own;
        healing.outvoted(votes.own.index(), majority);
      }
      case Verdict.Undecided _ -> {
        if (isOpen && isOver && hasDifferingVoters) {
          split(present);
        } else if (isOver && votes.isTooOld()) {
          isOpen = false;
        }
      }
    }
  }

  private void agree(Poll present) {
    Decisions own = present.votes.own;
    isOpen = false;
    decidedNanos = System.nanoTime();
    if (present.occasion == Occasion.DISPUTE) {
      return; // says nothing about the entries since
    }
    if (hasOpenDifference() && raft.isAlone() && warning.isEmpty()) {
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
  private void helpDiffering(Poll present) {
    DigestPoll votes = present.votes;
    reported.removeIf(votes::agrees);
    for (Member member : votes.differing()) {
      if (present.occasion == Occasion.DISPUTE) {
        storage.snapshots().request(votes.own.index());
      }
      if (reported.add(member)) {
        healing.statesDiffer();
        LOG.error(
            "at log entry {}, node {} has diverged from the majority; it repairs itself"
                + " by downloading their data",
            votes.own.index(),
            member.name());
      }
    }
  }

  private void split(Poll present) throws InterruptedException {
    DigestPoll votes = present.votes;
    isOpen = false;
    if (!isSplit) {
      isSplit = true;
      healing.statesDiffer();
      LOG.error(
          "at log entry {}, nodes {} diverged from this node, and no majority of the"
              + " voters agrees."
              + " Start the voters that are down; if all are up, replace the faulty ones",
          votes.own.index(),
          votes.differing().stream().map(Member::name).toList());
    }
    List<Member> verified = votes.verifiedVoters();
    if (led && !isVerified() && !verified.isEmpty()) {
      try {
        membership.transfer(verified.getFirst(), TRANSFER_LIMIT);
      } catch (NotLeader | Unavailable e) {
        LOG.warn(
            "this leader's data may have diverged, and transferring leadership to another"
                + " node failed; retrying: {}",
            e.getMessage());
      }
    }
  }

  /** A member that sees the differing digest takes the snapshot that this replica needs. */
  private void askForSnapshots() {
    Decisions wrong = outvoted;
    if (wrong != null && System.nanoTime() - askedNanos >= PERIOD.toNanos() / 2) {
      ask(new DigestPoll(self, wrong, List.of()));
    }
  }
}
