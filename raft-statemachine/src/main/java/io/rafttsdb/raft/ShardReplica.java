package io.rafttsdb.raft;

import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.Outcome;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.ReplicaMetrics.ReplicaMetric;
import io.rafttsdb.raft.admission.DeleteAdmission;
import io.rafttsdb.raft.admission.Urgency;
import io.rafttsdb.raft.apply.SnapshotRequests;
import io.rafttsdb.raft.check.ConsistencyCheck;
import io.rafttsdb.raft.check.DecisionCheck;
import io.rafttsdb.raft.duty.LeaderDuties;
import io.rafttsdb.raft.duty.RetentionDuty;
import io.rafttsdb.raft.duty.VersionDuty;
import io.rafttsdb.raft.fault.ReplicaFaultListener;
import io.rafttsdb.raft.fault.StallDetector;
import io.rafttsdb.raft.log.LogCheck;
import io.rafttsdb.raft.ratis.ForcedIndex;
import io.rafttsdb.raft.ratis.PeerWatch;
import io.rafttsdb.raft.ratis.ReadBarrier;
import io.rafttsdb.raft.schedule.Pace;
import io.rafttsdb.raft.schedule.ReplicaLoops;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.storage.ForkedChild;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.ServedFiles;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.SnapshotTaker;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * One replica of one shard, until its {@link RaftNode} stops it: writes go through the log, reads
 * to the storage engine behind it. Thread-safe.
 *
 * <p>Methods that return a future work only on the leader. Their futures fail with a {@link
 * ReplicaFailure}, and repeating a call is harmless.
 */
public final class ShardReplica {
  /** A longer command is refused with {@link ReplicaFailure.TooLarge}. */
  public static final int COMMAND_BYTES_MAX = RatisProperties.PAYLOAD_BYTES_MAX;

  /** The first retries of a read barrier are quick, since so is a transfer of leadership. */
  private static final Duration BARRIER_RETRY_STEP = Duration.ofMillis(5);

  private static final Duration BARRIER_RETRY_MAX = Duration.ofMillis(50);
  private static final Duration VERSION_PAUSE = Duration.ofMillis(200);

  /**
   * For this long after apply has lagged, {@link #confirmTogether} skips the replica. Its reads
   * then wait only at its own barrier, and not in both places.
   */
  private static final Duration LAG_PAUSE = Duration.ofSeconds(5);

  /** Apply counts as lagging only if a read has waited at least this long for it. */
  private static final Duration LAG_MIN = Duration.ofMillis(200);

  private static final String DIVERGED =
      "this node's state has diverged from the majority's, and is being replaced";

  private final RaftNode node;
  private final LoadedReplica loaded;
  private final ReplicaFaultListener fatal;
  private final Shard storage;
  private final RaftGroupClient raft;
  private final RaftGroupAdmin membership;
  private final WriteBatcher batcher;
  private final ImportGate importGate = new ImportGate(this::whyNotWriting, this::readyTerm);
  private final ReadBarrier barrier;
  private final ReplicaMaintenance maintenance;
  private final StallDetector stallDetector;
  private final PeerWatch peerWatch;

  private final VersionFloor floor;
  private final VersionDuty version;
  private final LeaderDuties leaderDuties;
  private final Proposals proposals;
  private final ReplicaChecks checks;
  private final ConsistencyCheck<Member> check;
  private final DecisionCheck<Member> decisions;
  private final ReplicaSignals signals;
  private final Rounds stallChecks;

  /** The threads that a stop interrupts first, in this order. */
  private final List<Rounds> tasks;

  private final List<ReplicaMetric> metrics;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile boolean isArriving;
  private volatile long lagsUntilNanos = System.nanoTime();

  /** The group must be running; {@link #startWork} starts the background threads. */
  ShardReplica(LoadedReplica loaded, RaftServer server, RaftNode node) throws IOException {
    ReplicaConfig config = loaded.config;
    this.node = node;
    this.loaded = loaded;
    this.fatal = loaded.fatal;
    this.storage = loaded.storage;
    this.floor = new VersionFloor(storage, this::followedLeader, System::nanoTime);
    this.signals = loaded.signals;
    ReplicaLoops loops = new ReplicaLoops(config.threadName(), config.shard());

    // The Raft group, and the paths of writes and reads through it.
    PeerReports reports = loaded.setup.reports();
    this.raft =
        new RaftGroupClient(
            server, loaded.groupId(), config.self(), reports, storage, this::mayDoDuties);
    this.membership = new RaftGroupAdmin(raft.division());
    List<Member> members = membership.present().all();
    storage.snapshots().setMembers(members.stream().map(Member::description).toList());
    this.batcher =
        new WriteBatcher(
            config.threadName(),
            raft,
            () -> (long) (config.limits().waitingBytesMax() * loaded.share.factor()),
            () -> config.limits().groupCommit().intervalNanos(loaded.share.localReplicas()),
            (thread, error) -> fatal.fatal("the thread that submits log entries failed", error));
    this.barrier = new ReadBarrier(raft::barrier);

    // What every replica does in the background.
    ShardSettings settings =
        new ShardSettings(config, storage, raft, this::mayBegin, signals::stateChanged);
    this.maintenance =
        new ReplicaMaintenance(
            raft,
            storage,
            loaded.machine,
            barrier,
            settings,
            config.directory(),
            loaded.mark,
            loaded.setup.room(),
            fatal,
            signals,
            loops);
    this.stallDetector = new StallDetector(raft::progress, membership::handOver);
    this.peerWatch = new PeerWatch(raft.division(), raft.reads, membership::handOver);

    // What the leader proposes.
    this.version =
        new VersionDuty(storage, raft, ClusterVersions.FLOOR, this::versionMax, System::nanoTime);
    DeleteAdmission deletes =
        new DeleteAdmission(
            storage, () -> Runtime.getRuntime().maxMemory() / Math.max(1, node.shards().size()));
    this.leaderDuties =
        new LeaderDuties(
            storage,
            raft,
            node::confirmsFilter,
            node::inheritedBlocks,
            loaded.names,
            System::nanoTime);
    this.proposals = new Proposals(this, settings, deletes, leaderDuties, signals.leaderDuties);

    // The comparison with the other replicas.
    RaftPeerGroup group = new RaftPeerGroup(config.self(), raft, membership, reports, loaded.names);
    this.check =
        new ConsistencyCheck<>(
            group,
            storage,
            loaded.hashes,
            new StateReplacement(storage, raft, loaded.setup.source(), loaded.installer),
            config.limits().checkInterval(),
            signals.hashing);
    this.decisions =
        new DecisionCheck<>(
            group,
            storage,
            loaded.stamps,
            check,
            () -> maintenance.isReady() || raft.isReadyLeader(),
            signals.digests);
    this.checks =
        new ReplicaChecks(storage.blocks(), loaded.scrub, signals.scrub, check, decisions);

    this.metrics = createMetrics();
    this.stallChecks = loops.every("watch", StallDetector.INTERVAL, this::watch);
    this.tasks = createTasks(loops);

    loaded.handle.started(raft, membership);
    loaded.installer.attach(raft.division().getRaftLog());
    long lastIndex = raft.lastLogIndex();
    storage.blocks().replayTo(lastIndex);
    loaded.snapshotRequests.replayTo(lastIndex);
  }

  private List<ReplicaMetric> createMetrics() {
    ReplicaMetrics all = new ReplicaMetrics();
    all.addApply(batcher, loaded.machine, loaded.applier);
    all.addSnapshots(storage, loaded.installer);
    all.addBlocks(storage, leaderDuties);
    all.addProgress(storage, loaded.scrub);
    all.addCheck(check, decisions, loaded.hashes);
    all.addFsync(raft.division());
    all.addPeers(peerWatch);
    return all.toList();
  }

  private List<Rounds> createTasks(ReplicaLoops loops) {
    Rounds comparing = loops.create("digests", signals.digests, decisions::round);
    Rounds hashing =
        loops.paced(
            "check", signals.hashing, ConsistencyCheck.PAUSE, check::restPause, check::round);
    Rounds versions =
        loops.paced(
            "version", signals.version, VERSION_PAUSE, this::versionRestPause, this::raiseVersion);
    BlockTasks blocks =
        new BlockTasks(storage, loaded.scrub, leaderDuties, this::isLeader, signals, loops);
    return Stream.concat(Stream.of(comparing, hashing, versions), blocks.all().stream()).toList();
  }

  /**
   * The highest version that this shard may be raised to. Any member may get a replica of it, and
   * only shard 0 asks all members what they know, so no shard goes beyond shard 0.
   */
  private int versionMax() {
    return shard() == 0
        ? ClusterVersions.KNOWN
        : node.replica(0).map(home -> home.storage().clusterVersion()).orElse(ClusterVersions.NONE);
  }

  private Duration versionRestPause() {
    return version.isFinished() ? Pace.REST_PAUSE : VERSION_PAUSE;
  }

  private void watch() {
    if (isArriving && status().ready()) {
      isArriving = false;
    }
    peerWatch.followCertificates(node.tlsGeneration.getAsLong());
    node.firstElections.observe(
        shard(),
        !maintenance.isReady() && raft.division().getInfo().isCandidate(),
        System.nanoTime());
    peerWatch.check();
    if (shard() == 0) {
      node.readRounds.check(raft.division(), peerWatch.questionLimit());
    }
    stallDetector.check();
  }

  /** One step of raising the cluster version, which the first settings wait for. */
  private boolean raiseVersion() throws InterruptedException {
    boolean wasSettled = version.isSettled();
    boolean mayGoOn = version.step();
    floor.warnIfHeldBack();
    if (!wasSettled && version.isSettled()) {
      signals.maintenance.wake();
    }
    return mayGoOn;
  }

  void startWork() {
    batcher.start();
    maintenance.start();
    stallChecks.startWithoutRetries(fatal);
    tasks.forEach(task -> task.startWithoutRetries(fatal));
  }

  /**
   * Appends a request on the leader. The future completes when the request is committed and applied
   * here, on the apply thread: block on it, or continue on another thread. After an {@link
   * AppendResult.UnknownRef} the caller may resend the request with labels. A request is not
   * appended after its deadline, a System.nanoTime.
   */
  public CompletableFuture<AppendResult> append(SampleBatch batch, long deadlineNanos) {
    return append(batch, Urgency.AT_ONCE, deadlineNanos);
  }

  /** Appends a request that may wait for a group commit, if its urgency allows that. */
  public CompletableFuture<AppendResult> append(
      SampleBatch batch, Urgency urgency, long deadlineNanos) {
    ReplicaFailure failure = whyNotWriting();
    return failure != null
        ? CompletableFuture.failedFuture(failure)
        : batcher.append(storage.forLog(batch, decisions.agreedNextRef()), urgency, deadlineNanos);
  }

  /**
   * Waits until this node has applied everything that was committed at the call, and returns the
   * applied index. Retries until the timeout, so that a leader change only delays it.
   */
  public long awaitReadable(Duration timeout) throws Unavailable, InterruptedException {
    return awaitApplied(timeout, this::whyNotAnswering);
  }

  /**
   * Does the work of {@link #awaitReadable} for several replicas of one node in one round of
   * messages, and returns those that can be read now. It tries once, and for at most half the
   * timeout, so that the caller can still wait at the barriers of the others.
   *
   * <p>There is one exception. If the node is short of CPU, the timeout is long and all read
   * indexes have arrived, apply gets the whole timeout, since barriers would start over with later
   * indexes.
   */
  public static Set<ShardReplica> confirmTogether(List<ShardReplica> wanted, Duration timeout)
      throws InterruptedException {
    if (wanted.isEmpty()) {
      return Set.of();
    }
    RaftNode node = wanted.getFirst().node;
    Duration patience = node.readRounds.patience();
    boolean isPatient = node.isShortOfCpu.getAsBoolean() && timeout.compareTo(patience) > 0;
    List<ShardReplica> replicas =
        wanted.stream().filter(each -> isPatient ? !each.isStalled() : each.keepsUp()).toList();
    long now = System.nanoTime();
    long deadline = now + Math.min(timeout.toNanos() / 2, patience.toNanos());
    List<CompletableFuture<Long>> indexes =
        node.readRounds.begin(replicas.stream().map(each -> each.raft.division()).toList());
    boolean needsNoBarrier =
        isPatient && replicas.size() == wanted.size() && allArrive(indexes, deadline);
    return reaching(replicas, indexes, needsNoBarrier ? now + timeout.toNanos() : deadline);
  }

  private static boolean allArrive(List<CompletableFuture<Long>> indexes, long deadline)
      throws InterruptedException {
    try {
      for (CompletableFuture<Long> index : indexes) {
        if (index.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS) < 0) {
          return false;
        }
      }
      return true;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    }
  }

  /** Returns the replicas that apply their read indexes before the deadline. */
  static Set<ShardReplica> reaching(
      List<ShardReplica> replicas, List<CompletableFuture<Long>> indexes, long deadline)
      throws InterruptedException {
    // All replicas apply while this thread waits for one, so their time runs from each arrival.
    List<CompletableFuture<ArrivedIndex>> arrivals =
        indexes.stream()
            .map(each -> each.thenApply(index -> new ArrivedIndex(index, System.nanoTime())))
            .toList();
    Set<ShardReplica> confirmed = new HashSet<>();
    for (int i = 0; i < replicas.size(); i++) {
      if (replicas.get(i).reaches(arrivals.get(i), deadline)) {
        confirmed.add(replicas.get(i));
      }
    }
    return confirmed;
  }

  boolean keepsUp() {
    return !isStalled() && System.nanoTime() - lagsUntilNanos >= 0;
  }

  private record ArrivedIndex(long index, long atNanos) {}

  private boolean reaches(CompletableFuture<ArrivedIndex> arrival, long deadline)
      throws InterruptedException {
    try {
      ArrivedIndex arrived = arrival.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      long index = arrived.index();
      if (index >= 0 && !loaded.machine.waits.await(index, deadline)) {
        if (deadline - arrived.atNanos() >= LAG_MIN.toNanos()) {
          lagsUntilNanos = System.nanoTime() + LAG_PAUSE.toNanos();
        }
        return false;
      }
      return index >= 0 && !closed.get() && whyNotAnswering().isEmpty();
    } catch (ExecutionException | TimeoutException e) {
      return false;
    }
  }

  /**
   * The questions that this node has sent for {@link #confirmTogether}, about any of its shards.
   */
  public long readQuestions() {
    return node.readRounds.questions();
  }

  /**
   * As {@link #awaitReadable} for the members, which come from the log alone. So they can be
   * changed while this node's state is in doubt, as it is when faulty nodes have to be replaced.
   */
  public void awaitMembers(Duration timeout) throws Unavailable, InterruptedException {
    long _ = awaitApplied(timeout, Optional::empty);
  }

  private long awaitApplied(Duration timeout, Supplier<Optional<Refusal>> whyNot)
      throws Unavailable, InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    for (int attempt = 1; ; attempt++) {
      if (closed.get()) {
        throw new Unavailable("this node's replica has stopped", Outcome.NOT_STORED);
      }
      if (isDiverged()) {
        throw new Unavailable(DIVERGED, Outcome.NOT_STORED);
      }
      String stall = stallDetector.reason();
      if (!stall.isEmpty()) {
        throw new Unavailable(stall, Outcome.NOT_STORED);
      }
      Unavailable failure;
      try {
        barrier.join().get(Math.max(0, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
        Optional<Refusal> refusal = whyNot.get();
        if (refusal.isEmpty()) {
          return storage.publishedIndex();
        }
        failure = new Unavailable(refusal.get().reason(), Outcome.NOT_STORED);
      } catch (TimeoutException e) {
        String lag = keepsUp() ? "" : "this node is behind in applying its log, or ";
        throw new Unavailable(
            lag + "no majority confirmed the read in time", Outcome.NOT_STORED, e);
      } catch (ExecutionException e) {
        failure =
            e.getCause() instanceof Unavailable unavailable
                ? unavailable
                : new Unavailable("the read failed", Outcome.NOT_STORED, e);
      }
      if (deadline - System.nanoTime() < BARRIER_RETRY_MAX.toNanos()) {
        throw failure;
      }
      TimeUnit.NANOSECONDS.sleep(
          Math.min(attempt * BARRIER_RETRY_STEP.toNanos(), BARRIER_RETRY_MAX.toNanos()));
    }
  }

  /** What this replica has applied. Call {@link #awaitReadable} first for a linearizable read. */
  public ShardReader storage() {
    return storage;
  }

  /** For all who compare samples with the blocks before they append them. */
  public ImportGate importGate() {
    return importGate;
  }

  /** The term is read first, so that it is never newer than the one that was found ready. */
  private long readyTerm() {
    long term = raft.division().getInfo().getCurrentTerm();
    return raft.isReadyLeader() ? term : ImportGate.NO_TERM;
  }

  public Proposals proposals() {
    return proposals;
  }

  public ReplicaChecks checks() {
    return checks;
  }

  public ShardFiles files() {
    return storage.files();
  }

  public ReplicaStatus status() {
    RaftServer.Division division = raft.division();
    DivisionInfo info = division.getInfo();
    LifeCycle.State lifecycle = info.getLifeCycleState();
    boolean running = lifecycle == LifeCycle.State.RUNNING;
    String reason = reason(running);
    long applied = storage.publishedIndex(); // first, so that it can't overtake the commit index
    return new ReplicaStatus(
        running ? ReplicaStatus.Role.of(info.getCurrentRole()) : ReplicaStatus.Role.NONE,
        info.getCurrentTerm(),
        leader(),
        // Ratis learns its commit index from a leader, but the replay goes up to the mark.
        Math.max(loaded.mark.index(), running ? division.getRaftLog().getLastCommittedIndex() : -1),
        applied,
        storage.snapshots().newest().map(LogPosition::index).orElse(-1L),
        reason.isEmpty(),
        reason,
        fatal.hasLogFailed(),
        lifecycle.name());
  }

  /** The last entry in the log, committed or not; the snapshot's if the log is empty or closed. */
  public LogPosition lastEntry() {
    return raft.lastEntry().or(storage.snapshots()::newest).orElse(new LogPosition(0, -1));
  }

  /**
   * The entry at an index, or if that is purged, the nearest one after it whose term is known.
   * Empty if the log ends before it.
   */
  public Optional<LogPosition> entryFrom(long index) throws Unavailable {
    Optional<LogPosition> logged;
    try {
      logged = raft.entryFrom(index);
    } catch (IllegalStateException e) { // thrown by the log, which may close at any time
      throw new Unavailable("the log is closed", Outcome.NOT_STORED, e);
    }
    // A snapshot may end just before the log, or cover an entry that was purged a moment ago.
    return Stream.concat(logged.stream(), storage.snapshots().newest().stream())
        .filter(entry -> entry.index() >= index)
        .min(Comparator.comparingLong(LogPosition::index));
  }

  private String reason(boolean running) {
    if (maintenance.isDismissed()) {
      return "the other members report that this node is not a member";
    }
    if (fatal.hasLogFailed()) {
      return "the log can't be written";
    }
    if (fatal.hasFailed()) {
      return "the replica has failed";
    }
    if (!running) {
      return "the Raft group (Ratis division) is not running";
    }
    if (isDiverged()) {
      return DIVERGED;
    }
    if (!stallDetector.reason().isEmpty()) {
      return stallDetector.reason();
    }
    if (storage.settings() == null) {
      return "waiting for the cluster's settings to be initialized";
    }
    if (!floor.isReached()) {
      return floor.reason();
    }
    if (!maintenance.isReady()) {
      return "waiting for a leader, and for the log to be applied";
    }
    return decisions.isTrusted() ? "" : decisions.waitingFor();
  }

  /** Why not even a stale read may see this node's state; empty if it may. */
  public Optional<Refusal> whyNotAnswering() {
    if (isDiverged()) {
      return Refusal.because(DIVERGED);
    }
    if (!floor.allowsSplitSteps()) {
      return Refusal.because(floor.reason());
    }
    return decisions.isInDoubt() ? Refusal.because(decisions.waitingFor()) : Optional.empty();
  }

  /**
   * Why the data of an earlier release can't be served yet; empty if they can, and while a new
   * shard has no data.
   */
  public Optional<Refusal> whyBelowFloor() {
    return floor.isReached() || storage.settings() == null
        ? Optional.empty()
        : Refusal.because(floor.reason());
  }

  /** The leader that keeps this replica below the floor, which only an earlier release does. */
  public Optional<Member> heldBackBy() {
    return floor.heldBackBy();
  }

  private @Nullable Member followedLeader() {
    return maintenance.isReady() && !isLeader() ? leader() : null;
  }

  /**
   * The leader's duties run only at or above the floor, whose rules they assume, and only while a
   * majority shares this replica's state.
   */
  private boolean mayDoDuties() {
    return floor.isReached()
        && check.status() == ConsistencyCheck.Status.CONSISTENT
        && decisions.isTrusted()
        && !decisions.isSplit();
  }

  void markArriving() {
    isArriving = true;
  }

  /** Whether this replica was added to a running node, and has not been ready since. */
  public boolean isArriving() {
    return isArriving;
  }

  /** Whether this replica has applied what was committed when it started. */
  public boolean hasCaughtUp() {
    return maintenance.isReady();
  }

  /**
   * The oldest timestamp with which a write ended since the last call, or Long.MAX_VALUE without
   * writes. It shows whether senders are delivering a backlog. For one caller only.
   */
  public long takeOldestWrittenMs() {
    return loaded.applier.oldestWrittenMs.getAndSet(Long.MAX_VALUE);
  }

  /** Whether this node believes that it leads, ready or not. It may have been deposed unnoticed. */
  public boolean isLeader() {
    return raft.division().getInfo().isLeader();
  }

  /** Whether this node leads, has applied the entries of earlier terms, and is at the floor. */
  public boolean isReadyLeader() {
    return raft.isReadyLeader() && floor.isReached();
  }

  /** Whether this node is a ready leader whose state a majority has confirmed. */
  public boolean takesWrites() {
    return floor.isReached() && takesSplitSteps();
  }

  /** As {@link #takesWrites}, but also true for a sealed shard that is below the floor. */
  public boolean takesSplitSteps() {
    return raft.isReadyLeader()
        && floor.allowsSplitSteps()
        && !isDiverged()
        && decisions.isTrusted();
  }

  /** Which shard this is a replica of, from 0. */
  public int shard() {
    return loaded.config.shard();
  }

  public UUID clusterId() {
    return loaded.config.clusterId();
  }

  /** The leader as this node knows it, or null. */
  public @Nullable Member leader() {
    RaftPeerId id = raft.division().getInfo().getLeaderId();
    // While it steps down, Ratis changes the role first and forgets the leader only later.
    boolean isOutdated = raft.division().getId().equals(id) && !isLeader();
    return id == null || isOutdated ? null : membership.voter(id);
  }

  /** Whether this node's state differs from the majority's, so that it refuses reads. */
  public boolean isDiverged() {
    return check.status().isDiverged();
  }

  /**
   * Whether a received snapshot needs a restart to take effect, because this node's state diverged
   * or is newer, or no leader waits for the transfer any more. The owner then closes and restarts
   * the replica.
   */
  public boolean isReplaced() {
    return check.status() == ConsistencyCheck.Status.REPLACED || loaded.installer.isLeftOver();
  }

  List<ManifestPart> inheritedBlocks() {
    return storage.blocks().inherited();
  }

  public boolean hasBlock(Ulid ulid) {
    return storage.blocks().has(ulid);
  }

  /** While leading, moves the late samples into blocks at once, since they need the room. */
  public void cutLateSamples(boolean wanted) {
    leaderDuties.cutLateSamples(wanted);
    if (wanted) {
      signals.leaderDuties.endRest();
    }
  }

  /** While leading, cuts the Head early: this saves memory, but makes more samples late. */
  public void cutEarly(boolean wanted) {
    leaderDuties.cutEarly(wanted);
    if (wanted) {
      signals.leaderDuties.endRest();
    }
  }

  /** Whether {@link #cutEarly} would cut something off now. */
  public boolean canCutEarly() {
    return leaderDuties.canCutEarly();
  }

  public RetentionDuty retention() {
    return leaderDuties.retention();
  }

  /** Whether settings may be proposed now. The first ones wait until the version has settled. */
  boolean mayBegin() {
    return floor.isReached()
        && storage.seal().isEmpty()
        && (storage.settings() != null || version.isSettled());
  }

  /** Why the last snapshot that was due was not taken; empty if it was. */
  public String snapshotFailure() {
    return storage.snapshots().failure();
  }

  /**
   * Requests a snapshot at the entry that {@link Proposals#freeze} will append. One request at a
   * time.
   */
  public SnapshotRequests.Ticket requestSnapshot() {
    return loaded.snapshotRequests.request(loaded.names.next());
  }

  public Ulid newUlid() {
    return loaded.names.next();
  }

  public RemoteShard on(Member peer) {
    return loaded.setup.source().of(peer);
  }

  /**
   * Writes some children of this sealed replica into new directories, complete and forced, and
   * returns them as loaded. Both are by shard number. Works on any replica, and blocks. After a
   * failure, such as a block that is not here yet, delete the directories and retry.
   */
  public Map<Integer, ForkedChild> fork(
      Seal seal, Map<Integer, Path> directories, List<Member> voters)
      throws IOException, InterruptedException {
    return new ReplicaFork(storage, loaded.config, seal, voters).write(directories);
  }

  boolean isStalled() {
    return !stallDetector.reason().isEmpty();
  }

  @Nullable ReplicaFailure whyNotWriting() {
    ReplicaFailure failure = whyNoSplitStep();
    return failure != null || floor.isReached()
        ? failure
        : new Unavailable(floor.reason(), Outcome.NOT_STORED);
  }

  @Nullable ReplicaFailure whyNoSplitStep() {
    DivisionInfo info = raft.division().getInfo();
    if (!info.isLeader()) {
      return new NotLeader(leader());
    }
    String stall = stallDetector.reason();
    if (!stall.isEmpty()) {
      return new Unavailable(stall, Outcome.NOT_STORED);
    }
    if (!info.isLeaderReady()) {
      return new Unavailable("the leader is not ready yet", Outcome.NOT_STORED);
    }
    if (!floor.allowsSplitSteps()) {
      return new Unavailable(floor.reason(), Outcome.NOT_STORED);
    }
    return takesSplitSteps()
        ? null
        : new Unavailable(isDiverged() ? DIVERGED : decisions.waitingFor(), Outcome.NOT_STORED);
  }

  public Member self() {
    return loaded.config.self();
  }

  public ServedFiles servedFiles() {
    return storage.servedFiles();
  }

  public RaftGroupAdmin membership() {
    return membership;
  }

  /** Whether Raft has stopped because the leader said that this node is not a member. */
  public boolean isDismissed() {
    return maintenance.isDismissed();
  }

  /**
   * Whether Raft is stuck waiting to become a member: the node started while it was being added,
   * and saw a configuration without itself first. It keeps waiting even after it has been added,
   * until the replica is restarted.
   */
  public boolean isWaitingToBegin() {
    return raft.division().getInfo().getLifeCycleState() == LifeCycle.State.STARTING;
  }

  /** What was cut from the log at startup, for the operator. */
  public List<LogCheck.Repair> repairs() {
    return loaded.log.repairs();
  }

  public List<ReplicaMetric> metrics() {
    return metrics;
  }

  SnapshotTaker snapshots() {
    return storage.snapshots();
  }

  /** Makes the background loops look for work, such as a requested snapshot, at once. */
  void wakeLoops() {
    signals.stateChanged();
  }

  LoadedReplica loaded() {
    return loaded;
  }

  RaftGroupClient raft() {
    return raft;
  }

  /** Stops the node that this replica belongs to, with all its shards; {@link RaftNode#close}. */
  public void stopNode() throws IOException {
    node.close();
  }

  /** Refuses new requests, ends the threads, and lets Ratis take a last snapshot. */
  void prepareStop() {
    closed.set(true);
    batcher.close();
    tasks.forEach(task -> task.closeWithin(ReplicaLoops.STOP_TIMEOUT));
    maintenance.close();
    stallChecks.closeWithin(ReplicaLoops.STOP_TIMEOUT);
    loaded.installer.stop();
    loaded.machine.prepareStop();
  }

  /** Call after Ratis has stopped; writes the commit mark if the stop was clean. */
  void finishStop(boolean isClean) throws IOException {
    try {
      if (isClean && !fatal.hasFailed()) {
        maintenance.writeLastMark(
            loaded.machine.getLastAppliedTermIndex(), ForcedIndex.of(raft.division()));
      }
    } finally {
      loaded.hashes.close();
      loaded.close();
    }
  }
}
