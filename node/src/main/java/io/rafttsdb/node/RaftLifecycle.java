package io.rafttsdb.node;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.admission.HeapWatchdog;
import io.rafttsdb.node.admission.HeapWatchdog.HeapUse;
import io.rafttsdb.node.admission.HeapWatchdog.Progress;
import io.rafttsdb.node.cluster.bootstrap.Bootstrap;
import io.rafttsdb.node.cluster.bootstrap.Bootstrap.Outcome;
import io.rafttsdb.node.cluster.bootstrap.StartExchange;
import io.rafttsdb.node.cluster.healing.SelfHealing;
import io.rafttsdb.node.cluster.healing.StartCheck;
import io.rafttsdb.node.cluster.health.PeerMonitor;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.cluster.members.MembersWarnings;
import io.rafttsdb.node.cluster.members.MembershipWatch;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.cluster.replica.ReplicaKeeper;
import io.rafttsdb.node.cluster.replica.ReplicaReports;
import io.rafttsdb.node.cluster.replica.ReplicaSetups;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.RaftNode;
import io.rafttsdb.raft.RaftTls;
import io.rafttsdb.raft.ReplicaLimits;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.admission.GroupCommit;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.raft.fault.FatalHandler;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.DirectoryRefused.AccessDenied;
import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.api.Refusal;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs Raft while this node is a member, from the bootstrap to its removal. */
final class RaftLifecycle implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(RaftLifecycle.class);
  private static final Duration BOOTSTRAP_PAUSE = Duration.ofMillis(250);

  /** How long a starting node waits to be polled: three polls, or one that a hung member delays. */
  private static final Duration POLLS_WAIT = PeerMonitor.PERIOD.multipliedBy(5);

  private final NodeConfig config;
  private final SelfHealing healing;
  private final StartCheck check;
  private final Bootstrap bootstrap;
  private final StartExchange starts;
  private final ShardTable table;
  private final PeerTransport transport;
  private final UlidSource ulids;
  private final BackgroundWork background;
  private final ReplicaReports reports;
  private final BooleanSupplier isShortOfCpu;
  private final @Nullable RaftTls tls;
  private final FatalHandler fatal;
  private final Consumer<Member> serving;
  private final Consumer<NodeEnd> end;
  private final Thread thread = Thread.ofPlatform().name("join").daemon().unstarted(this::run);
  private @Nullable RaftNode running;
  private @Nullable ReplicaKeeper keeper;
  private boolean closed;

  /**
   * Calls {@code serving} once requests reach the replicas, and {@code end} if the node must stop.
   */
  RaftLifecycle(
      NodeConfig config,
      SelfHealing healing,
      Bootstrap bootstrap,
      StartExchange starts,
      ShardTable table,
      PeerTransport transport,
      UlidSource ulids,
      BackgroundWork background,
      ReplicaReports reports,
      BooleanSupplier isShortOfCpu,
      @Nullable RaftTls tls,
      FatalHandler fatal,
      Consumer<Member> serving,
      Consumer<NodeEnd> end) {
    this.config = config;
    this.healing = healing;
    this.check = new StartCheck(healing, starts, config.storagePath());
    this.bootstrap = bootstrap;
    this.starts = starts;
    this.table = table;
    this.transport = transport;
    this.ulids = ulids;
    this.background = background;
    this.reports = reports;
    this.isShortOfCpu = isShortOfCpu;
    this.tls = tls;
    this.fatal = fatal;
    this.serving = serving;
    this.end = end;
    // This must be set before HTTP starts, and so before a founding coordinator can ask this node.
    // A cluster whose members are all on loopback skips the wait for polls.
    bootstrap.setListening(config.members().stream().anyMatch(each -> !each.raft().isLoopback()));
  }

  void start() {
    MembersWarnings.ofListenAddresses(config).forEach(log::warn);
    thread.setUncaughtExceptionHandler((_, e) -> fatal.fatal("the thread that runs Raft died", e));
    thread.start();
  }

  private void run() {
    Deadline polled = Deadline.after(config.mayHavePeers() ? POLLS_WAIT : Duration.ZERO);
    try {
      if (bootstrap.wouldFoundAlone()) {
        awaitPolls(polled);
      }
      Optional<StartRefused> unreadable = bootstrap.whyUnreadable();
      if (unreadable.isPresent()) {
        check.healOrThrow(unreadable.get());
      }
      boolean joinsAgain;
      do {
        joinsAgain = runAs(awaitJoined(polled), polled);
      } while (joinsAgain);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (DirectoryRefused | StartRefused e) {
      end.accept(new NodeEnd(NodeEnd.Kind.START_REFUSED, String.valueOf(e.getMessage())));
    } catch (IOException | RuntimeException e) {
      AccessDenied denied = AccessDenied.of(e);
      if (isClosed()) {
        log.info("stopped while it was starting");
      } else if (denied != null) {
        end.accept(new NodeEnd(NodeEnd.Kind.START_REFUSED, String.valueOf(denied.getMessage())));
      } else {
        log.error("starting the Raft replica failed", e);
        end.accept(new NodeEnd(NodeEnd.Kind.START_FAILED, FailureText.of(e)));
      }
    }
  }

  /**
   * Runs as this member until its identity or its files change. Returns true if the node should
   * join again, and false if only an operator can help.
   */
  private boolean runAs(Identity.Joined joined, Deadline polled)
      throws IOException, StartRefused, DirectoryRefused, InterruptedException {
    healing.joined();
    table.waiting("checking the log and the snapshots");
    ReplicaSetups setups =
        new ReplicaSetups(config, limits(config), joined, transport, healing::roomOf, background);
    StartCheck.Passed checked = check.run(setups).orElse(null);
    if (checked == null) {
      return true;
    }
    if (starts.isAlone(joined)) {
      awaitPolls(polled);
    }
    table.waiting("checking with the other members that this disk was not rolled back");
    Optional<Refusal> refusal = starts.awaitOthers(joined);
    if (refusal.isPresent()) {
      table.waiting(refusal.get().reason());
      return healing.healOlderCopy(refusal.get().reason());
    }
    table.waiting("loading the newest snapshot");
    try (HeapWatchdog _ = watchHeap()) {
      Semaphore placementChanges = new Semaphore(0);
      RaftNode started =
          RaftNode.start(
              checked.shards(), ulids, fatal, tls, isShortOfCpu, placementChanges::release);
      ReplicaKeeper startedKeeper =
          new ReplicaKeeper(
              started,
              placementChanges,
              table,
              setups,
              checked.directories(),
              reports,
              starts::beat,
              fatal);

      serve(started, startedKeeper);
      Runnable everySecond =
          () -> {
            startedKeeper.check();
            healing.checkRunning();
          };
      handleEnd(
          joined,
          new MembershipWatch(new PeerClient(transport), joined, table)
              .awaitEnd(everySecond, healing::isOrdered));
    }
    return true;
  }

  /**
   * Waits for polls from members that this node does not know of. They exist if the cluster grew
   * after this disk was copied, or before it was lost.
   */
  private void awaitPolls(Deadline polled) throws InterruptedException {
    if (!polled.isOver()) {
      table.waiting("listening for other members that remember a later state of this node");
      Pause.of(polled.left());
    }
  }

  private HeapWatchdog watchHeap() {
    HeapWatchdog watch =
        new HeapWatchdog(
            HeapUse.ofThisProcess(),
            Runtime.getRuntime().maxMemory(),
            () -> Progress.of(table.localReplicas()),
            reason -> end.accept(new NodeEnd(NodeEnd.Kind.START_REFUSED, reason)));
    watch.start();
    return watch;
  }

  private void handleEnd(Identity.Joined joined, MembershipWatch.End end)
      throws IOException, StartRefused {
    switch (end) {
      case REMOVED -> {
        log.warn("{} was removed from the cluster {}", joined.name(), joined.clusterId());
        bootstrap.leave();
        leave("this node was removed from the cluster");
      }
      case HEALING -> {
        leave("setting files aside, to copy them again");
        if (!isClosed()) { // a closed node has not stopped Raft, which still uses the files
          boolean _ = healing.setAside();
        }
      }
      case STOPPED -> fatal.fatal("the Raft group (Ratis division) stopped unexpectedly", null);
    }
  }

  private synchronized void leave(String reason) throws IOException {
    RaftNode ended = running;
    if (!closed && ended != null) {
      stopKeeper();
      table.waiting(reason);
      running = null;
      ended.close();
    }
  }

  private Identity.Joined awaitJoined(Deadline polled)
      throws InterruptedException, IOException, StartRefused {
    String logged = "";
    while (true) {
      if (polled.isOver()) {
        bootstrap.setListening(false);
      }
      switch (bootstrap.round()) {
        case Outcome.Done(Identity.Joined joined) -> {
          log.info("{} is a member of the cluster {}", joined.name(), joined.clusterId());
          return joined;
        }
        case Outcome.Waiting(String reason) -> {
          table.waiting(reason);
          if (!reason.equals(logged)) {
            log.info("{}", reason);
            logged = reason;
          }
          Pause.of(BOOTSTRAP_PAUSE);
          healing.checkUnjoined();
        }
      }
    }
  }

  /** The limits for all shards together. */
  static ReplicaLimits limits(NodeConfig config) {
    return ReplicaLimits.DEFAULT
        .withSnapshotLogBytes(config.snapshotLogBytes())
        .withGroupCommit(
            new GroupCommit(config.groupCommitEntriesPerSecond(), config.groupCommitWaitMax()));
  }

  private synchronized void serve(RaftNode started, ReplicaKeeper startedKeeper)
      throws IOException {
    if (closed) {
      started.close();
      return;
    }
    ShardMap shards = new ShardMap(started.shards());
    for (ShardReplica shard : shards.localReplicas()) {
      shard.repairs().forEach(repair -> log.warn("{}", repair));
    }
    int voters = shards.members().voters().size();
    MembersWarnings.ofClusterSize(config, voters).ifPresent(log::warn);
    running = started;
    keeper = startedKeeper;
    startedKeeper.start();
    serving.accept(shards.self());
  }

  private synchronized void stopKeeper() {
    if (keeper != null) {
      keeper.close();
      keeper = null;
    }
  }

  private synchronized boolean isClosed() {
    return closed;
  }

  /** Stops the join thread. Raft keeps running until {@link #close}. */
  void interrupt() {
    synchronized (this) {
      closed = true;
    }
    thread.interrupt();
  }

  @Override
  public void close() throws IOException {
    interrupt();
    stopKeeper();
    RaftNode last = running;
    if (last != null) {
      last.close();
    }
  }
}
