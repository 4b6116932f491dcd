package io.rafttsdb.node.cluster.replica;

import io.rafttsdb.node.cluster.replica.LocalShard.Stage;
import io.rafttsdb.node.cluster.replica.ReplicaPlan.Step;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport.State;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.RaftNode;
import io.rafttsdb.raft.ReplicaSetup;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.fault.FatalHandler;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Seal;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one thread that starts, stops and deletes the replicas of a running node, by carrying out its
 * {@link ReplicaPlan}. It looks once a second, and whenever the placement table changes.
 */
public final class ReplicaKeeper implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ReplicaKeeper.class);
  private static final Duration CONFIRM_LIMIT = Duration.ofSeconds(5);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(10);
  private static final Duration DISMISSED_PAUSE = Duration.ofSeconds(2);

  /** Long enough for MembershipWatch to confirm a removal, and too short for it to give up. */
  private static final Duration REMOVAL_WAIT = Duration.ofSeconds(3);

  private final RaftNode raft;
  private final ShardTable table;
  private final ReplicaSetups setups;
  private final ReplicaDirectories directories;
  private final ReplicaReports reports;
  private final Runnable afterNewReplica;
  private final Thread thread;
  private final Semaphore woken;

  private volatile boolean closed;

  // owned by the thread
  private final Setbacks setbacks = new Setbacks();
  private final Forks forks;
  private final Copies copies;
  private final Rebuilds rebuilds;
  private final Set<Integer> dismissed = new HashSet<>();

  /** The newest table that was acted on. Shard 0 replays older ones after a restart. */
  private @Nullable Placement placement;

  /**
   * The keeper has no thread until {@link #start}.
   *
   * @param woken gets a permit whenever the placement table or a seal may have changed
   * @param afterNewReplica runs when the node has recorded that it runs another shard
   */
  public ReplicaKeeper(
      RaftNode raft,
      Semaphore woken,
      ShardTable table,
      ReplicaSetups setups,
      ReplicaDirectories directories,
      ReplicaReports reports,
      Runnable afterNewReplica,
      FatalHandler fatal) {
    this.raft = raft;
    this.woken = woken;
    this.table = table;
    this.setups = setups;
    this.directories = directories;
    this.reports = reports;
    this.afterNewReplica = afterNewReplica;
    this.forks = new Forks(directories, setbacks, woken::release);
    this.copies = new Copies(table, setups, directories, setbacks, woken::release);
    this.rebuilds = new Rebuilds(setups, directories, setbacks, woken::release);
    this.thread =
        Thread.ofPlatform()
            .name(setups.self().name() + "-replicas")
            .daemon()
            .uncaughtExceptionHandler(
                (_, error) -> fatal.fatal("starting or stopping a replica failed", error))
            .unstarted(this::run);
  }

  /** Lets requests reach the replicas that run, and starts the thread. */
  public void start() {
    runningShards().forEach(directories::notePresent);
    report();
    serve(raft.shards());

    thread.start();
  }

  /** Call once a second, for retries and for what no entry announces, such as a snapshot. */
  public void check() {
    reports.noteProgress();
    woken.release();
  }

  private void run() {
    try {
      attempt(directories::removeLeftovers);
      while (!closed) {
        attempt(this::round);
        forks.forgetUnless(child -> stage(child) == Stage.FORKED);
        report();
        woken.acquire();
        int _ = woken.drainPermits();
      }
      copies.cancelUnlessAmong(List.of());
      attempt(forks::cancel);
      attempt(() -> rebuilds.cancelUnlessAmong(List.of()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private interface FileWork {
    void run() throws IOException, InterruptedException;
  }

  private static void attempt(FileWork work) throws InterruptedException {
    try {
      work.run();
    } catch (IOException e) {
      log.warn("updating the shard directories failed; check the disk: {}", FailureText.of(e));
    }
  }

  private void round() throws IOException, InterruptedException {
    stopStuckReplicas();
    forks.collect();
    rebuilds.collect();
    // If the copy failed, the old replica runs again: its group may need it to elect a leader.
    copies.collect().ifPresent(dismissed::remove);

    Placement next = newestOf(table.current());
    ReplicaPlan plan = stopWorkOutside(plan(next));
    startReplicas(plan.shards(Step.START), next != null);
    if (!plan.shards(Step.DELETE).isEmpty()
        || forks.canBegin(plan.shards(Step.FORK))
        || rebuilds.canBegin(plan.shards(Step.REBUILD))) {
      ShardMap confirmed = confirmedTable().orElse(null);
      if (confirmed == null) {
        return;
      }
      next = confirmed.placement();
      plan = stopWorkOutside(plan(next));
      for (int shard : plan.shards(Step.DELETE)) {
        delete(shard);
      }
      if (forks.canBegin(plan.shards(Step.FORK))) {
        forks.begin(confirmed, plan.shards(Step.FORK));
      }
      rebuilds.beginOneOf(confirmed, plan.shards(Step.REBUILD));
    }
    placement = next;
    copies.beginOneOf(plan.shards(Step.COPY));
    for (ShardReplica replica : raft.shards()) {
      if (replica.hasCaughtUp() && directories.hasPartialCopy(replica.shard())) {
        directories.discardTemporary(replica.shard());
      }
    }
  }

  private @Nullable Placement newestOf(ShardMap shards) {
    return !shards.isEmpty() && shards.placement().revision() > revision()
        ? shards.placement()
        : placement;
  }

  private long revision() {
    return placement == null ? KeyValue.ABSENT : placement.revision();
  }

  /**
   * Reads the table linearizably. Empty if that fails, or if this node has left the cluster, since
   * it then keeps its files.
   */
  private Optional<ShardMap> confirmedTable() throws InterruptedException {
    try {
      return Optional.of(table.confirmed(CONFIRM_LIMIT))
          .filter(shards -> shards.members().contains(setups.self().id()));
    } catch (StoreUnavailable e) {
      log.debug("confirming the placement table failed; retrying", e);
      return Optional.empty();
    }
  }

  private ReplicaPlan plan(@Nullable Placement by) {
    Map<Integer, LocalShard> local = new HashMap<>();
    for (int shard : directories.known()) {
      List<Integer> sealedFor =
          raft.replica(shard)
              .flatMap(replica -> replica.storage().seal())
              .map(Seal::children)
              .orElse(List.of());
      local.put(
          shard,
          new LocalShard(
              stage(shard), directories.hasStarted(shard), directories.forkHash(shard), sealedFor));
    }
    return ReplicaPlan.of(setups.joined().clusterId(), setups.self().id(), by, local);
  }

  private Stage stage(int shard) {
    if (raft.replica(shard).isPresent()) {
      return Stage.RUNNING;
    }
    if (directories.isRunnable(shard)) {
      return dismissed.contains(shard) ? Stage.DISMISSED : Stage.STOPPED;
    }
    return directories.has(shard) ? Stage.FORKED : Stage.ABSENT;
  }

  private ReplicaPlan stopWorkOutside(ReplicaPlan plan) throws IOException, InterruptedException {
    forks.cancelUnlessAmong(plan.shards(Step.FORK));
    copies.cancelUnlessAmong(plan.shards(Step.COPY));
    rebuilds.cancelUnlessAmong(plan.shards(Step.REBUILD));
    for (int shard : plan.shards(Step.HOLD)) {
      if (raft.replica(shard).isPresent()) {
        stop(shard);
      }
      rebuilds.hold(shard);
    }
    return plan;
  }

  private void stopStuckReplicas() throws IOException, InterruptedException {
    for (ShardReplica replica : raft.shards()) {
      String reason = whyStop(replica).orElse(null);
      if (reason == null) {
        continue;
      }
      int shard = replica.shard();
      if (replica.isDismissed() && shard != Placement.HOME_SHARD) {
        dismissed.add(shard);
        setbacks.note(shard, reason, DISMISSED_PAUSE);
      } else {
        log.info("shard {}: {}", shard, reason);
      }
      if (shard == Placement.HOME_SHARD) {
        table.waiting(reason);
      }
      stop(shard);
      reports.restarted.increment();
    }
  }

  private Optional<String> whyStop(ShardReplica replica) {
    if (replica.isReplaced()) {
      return Optional.of("restarting to load a snapshot from the other members");
    }
    // The members must be settled, or the replica would only wait again after its restart.
    if (replica.isWaitingToBegin()
        && replica.membership().present().settled()
        && replica.membership().present().contains(replica.self().id())) {
      return Optional.of("restarting to finish joining the cluster");
    }
    if (replica.shard() == Placement.HOME_SHARD && replica.membership().isDemoted()) {

      return Optional.of("restarting as a listener");
    }
    // Ratis closes a leaving voter whose leader is silent, although the election may need its vote.
    if (replica.shard() == Placement.HOME_SHARD
        && replica.isDismissed()
        && !replica.membership().present().settled()
        && replica.membership().leaderSilenceMs() > REMOVAL_WAIT.toMillis()) {
      return Optional.of("restarting to vote until this node's removal is complete");
    }
    // Any other dismissal from shard 0 is one from the cluster, which MembershipWatch handles.
    return replica.isDismissed() && replica.shard() != Placement.HOME_SHARD
        ? Optional.of("the other members report that this node has left the group")
        : Optional.empty();
  }

  private void stop(int shard) throws IOException, InterruptedException {
    forks.cancelIfOf(shard);
    serve(raft.shards().stream().filter(each -> each.shard() != shard).toList());
    raft.stop(shard);
  }

  private void startReplicas(List<Integer> shards, boolean hasTable) throws IOException {
    List<Integer> due =
        shards.stream()
            .filter(shard -> !closed && setbacks.isDue(shard) && !directories.isHeld(shard))
            .toList();
    if (hasTable
        && directories.recordStarted(
            Stream.concat(runningShards().stream(), due.stream()).toList())) {
      afterNewReplica.run();
    }
    if (due.isEmpty()) {
      return;
    }
    List<ReplicaSetup> intact = new ArrayList<>();
    for (int shard : due) {
      dismissed.remove(shard);
      if (directories.confirmPresent(shard)) {
        intact.add(setups.of(directories, shard));
      }
    }
    Map<Integer, Throwable> failures = raft.add(intact, forks.loaded());
    if (raft.replica(Placement.HOME_SHARD).isEmpty() && due.contains(Placement.HOME_SHARD)) {
      throw new IllegalStateException(
          "shard 0 did not restart", failures.get(Placement.HOME_SHARD));
    }
    serve(raft.shards());
    for (int shard : due) {
      Throwable failure = failures.get(shard);
      if (failure != null) {
        setbacks.failed(shard, "starting the replica", failure, RETRY_PAUSE);
      } else if (directories.has(shard)) {
        setbacks.clear(shard);
        log.info("started the replica of shard {}", shard);
      }
    }
  }

  private void delete(int shard) throws IOException, InterruptedException {
    boolean wasPresent = directories.has(shard);
    stop(shard);
    directories.delete(shard);
    dismissed.remove(shard);
    setbacks.clear(shard);
    if (wasPresent) {
      reports.deleted.increment();
      log.info("deleted the replica of shard {}, which this node no longer holds", shard);
    }
  }

  private List<Integer> runningShards() {
    return raft.shards().stream().map(ShardReplica::shard).toList();
  }

  /** While shard 0 restarts, the other groups keep replicating but get no requests. */
  private void serve(List<ShardReplica> replicas) {
    if (!replicas.isEmpty() && replicas.getFirst().shard() == Placement.HOME_SHARD) {
      table.running(replicas, setups.initialShards());
    }
  }

  private void report() {
    ReplicaPlan plan = plan(placement);
    List<ReplicaReports.Entry> entries = new ArrayList<>();
    plan.steps()
        .forEach((shard, step) -> {
          State state = state(shard, step);
          if (state != null) {
            entries.add(
                new ReplicaReports.Entry(
                    shard,
                    state,
                    directories.forkHash(shard),
                    setbacks.problem(shard),
                    directories.temporary(shard),
                    rebuilds.heldLog(shard)));
          }
        });
    reports.update(revision(), entries);
  }

  /** Null if the node neither has a replica nor is going to. */
  private @Nullable State state(int shard, Step step) {
    Stage stage = stage(shard);
    return switch (step) {
      case AWAIT_SEAL, FORK, REBUILD -> State.FORKING;
      case START -> State.STARTING;
      case COPY -> {
        boolean wasMember = stage == Stage.FORKED || directories.hasStarted(shard);
        yield stage != Stage.DISMISSED && copies.isMember(shard).orElse(wasMember)
            ? State.LOST
            : State.COPYING;
      }
      case KEEP, HOLD, DELETE ->
          switch (stage) {
            case RUNNING -> State.RUNNING;
            case FORKED -> State.FORKED;
            case STOPPED, DISMISSED -> State.STARTING;
            case ABSENT -> directories.hasStarted(shard) ? State.LOST : null;
          };
    };
  }

  /** Waits for the step in progress: an interrupt would close files under Ratis. */
  @Override
  public void close() {
    closed = true;
    woken.release();
    boolean isInterrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        isInterrupted = true;
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
