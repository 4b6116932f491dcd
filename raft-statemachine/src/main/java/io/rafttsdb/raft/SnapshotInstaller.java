package io.rafttsdb.raft;

import io.rafttsdb.raft.fault.ReplicaFaultListener;
import io.rafttsdb.raft.schedule.ReplicaLoops;
import io.rafttsdb.raft.schedule.ShardLogContext;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pulls a snapshot from the leader when this node has fallen behind the start of the leader's log,
 * with back-off between attempts. The loaded state replaces the current one once Ratis has paused
 * the state machine.
 *
 * <p>Ratis can't handle a snapshot that ends before the log does. That happens to a deposed leader
 * with many uncommitted entries.
 */
final class SnapshotInstaller {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotInstaller.class);
  private static final Duration BACK_OFF_MIN = Duration.ofSeconds(1);
  private static final Duration BACK_OFF_MAX = Duration.ofSeconds(30);

  /**
   * Ratis uses the result of a pull only when the leader asks again, which usually takes one
   * heartbeat, and refuses all entries until then. A leader stops asking if this node's log seems
   * long enough, and a new leader may never ask.
   */
  private static final Duration RESULT_WAIT = Duration.ofSeconds(10);

  private final Shard shard;
  private final int shardNumber;
  private final SnapshotSource source;
  private final Supplier<List<Member>> peers;
  private final String threadName;
  private final ReplicaFaultListener fatal;
  private final CompletableFuture<RaftLog> log = new CompletableFuture<>();
  private volatile Shard.@Nullable Pulled loaded;
  private volatile @Nullable Thread puller; // null when its work is done
  private volatile String leaderId = ""; // of the last pull
  private volatile CountDownLatch leaderChange = new CountDownLatch(1); // since the last pull began
  private volatile @Nullable Long resultNanos; // since when a result waits for Ratis
  private volatile boolean needsRestart;
  private volatile long installedIndex = Shard.NOTHING_PUBLISHED; // the log was reset to it
  private boolean isStopped; // guarded by this
  private int failuresInRow; // owned by the pulls, which come one after the other

  final LongAdder installed = new LongAdder();
  final LongAdder failed = new LongAdder();

  SnapshotInstaller(
      ReplicaConfig config,
      Shard shard,
      SnapshotSource source,
      Supplier<List<Member>> peers,
      ReplicaFaultListener fatal) {
    this.shard = shard;
    this.shardNumber = config.shard();
    this.source = source;
    this.peers = peers;
    this.fatal = fatal;
    this.threadName = config.threadName() + "-install";
  }

  /**
   * Starts a pull; Ratis accepts no entries here until it ends. After a failure Ratis starts
   * another, from whichever node leads by then.
   *
   * @param firstIndex of the leader's log: the snapshot must reach up to the entry before it
   * @return the snapshot's last entry; null if the leader's log is complete and serves instead
   */
  CompletableFuture<TermIndex> install(@Nullable Member leader, long firstIndex) {
    CompletableFuture<TermIndex> result = new CompletableFuture<>();
    Thread thread =
        Thread.ofVirtual()
            .name(threadName)
            .uncaughtExceptionHandler(
                (failing, error) -> fatal.fatal("receiving a snapshot failed", error))
            .unstarted(() -> {
              ShardLogContext.adoptThread(shardNumber);
              try {
                TermIndex last = pull(leader, firstIndex);
                endPull();
                resultNanos = System.nanoTime();
                result.complete(last);
              } catch (IOException | InterruptedException e) {
                endPull();
                result.completeExceptionally(e);
              }
            });
    leaderId = leader == null ? "" : leader.id();
    leaderChange = new CountDownLatch(1);
    synchronized (this) { // no pull begins during keepOnly
      if (isStopped) {
        return CompletableFuture.failedFuture(new IOException("the replica is stopping"));
      }
      puller = thread;
      thread.start();
    }
    return result;
  }

  /**
   * Asks for a restart if a pull has failed after publishing its snapshot. Ratis would take that
   * snapshot for installed and ask for no other, although the state and the log are still the old
   * ones.
   */
  private void endPull() {
    long newest =
        shard.snapshots().newest().map(LogPosition::index).orElse(Shard.NOTHING_PUBLISHED);
    if (newest > Math.max(installedIndex, shard.publishedIndex())) {
      needsRestart = true;
    }
    puller = null;
  }

  /**
   * Discards all snapshots but one, unless an install has reset the log to a later one or is about
   * to: the log would then not continue the one that is left.
   */
  synchronized void keepOnly(LogPosition snapshot) throws IOException {
    if (puller != null || snapshot.index() < installedIndex) {
      throw new IOException("superseded by a newer snapshot from the leader");
    }
    shard.snapshots().keepOnly(snapshot);
  }

  /** The last entry of the snapshot that was installed last; negative if none was. */
  long installedIndex() {
    return installedIndex;
  }

  private @Nullable TermIndex pull(@Nullable Member leader, long firstIndex)
      throws IOException, InterruptedException {
    if (firstIndex <= 0 && shard.publishedIndex() != Shard.NOTHING_PUBLISHED) {
      return null;
    }
    try {
      if (leader == null) {
        throw new IOException("the leader has no known address");
      }
      Shard.Pulled state = shard.pull(source.of(leader), source.of(blockPeers(leader)), firstIndex);
      if (isBeyond(state)) {
        awaitRestart(state);
      }
      installedIndex = state.position().index();
      loaded = state;
      installed.increment();
      failuresInRow = 0;
      return TsdbStateMachine.entryOf(state.position());
    } catch (IOException e) {
      failed.increment();
      Duration wait = backOff();
      LOG.warn(
          "fetching a snapshot from {} failed; retrying in {} ms: {}",
          leader == null ? "the leader" : leader.name(),
          wait.toMillis(),
          FailureText.of(e));
      boolean isOfNoUse = leaderChange.await(wait.toMillis(), TimeUnit.MILLISECONDS);
      if (firstIndex > 0 || isOfNoUse) {
        throw e;
      }
      return null;
    }
  }

  /** Provides the group's log, once the group runs. No pull ends before this call. */
  void attach(RaftLog groupsLog) {
    log.complete(groupsLog);
  }

  /**
   * Whether this node has entries after the snapshot that must be kept. If its log has another term
   * at the snapshot's last entry, the rest is a deposed leader's and is cut (Raft paper, section
   * 7). Ratis appends nothing during a pull.
   */
  private boolean isBeyond(Shard.Pulled state) throws IOException, InterruptedException {
    TermIndex last = TsdbStateMachine.entryOf(state.position());
    try {
      RaftLog own = log.get();
      TermIndex same = own.getTermIndex(last.getIndex());
      if (same != null && !same.equals(last)) {
        LOG.info("dropping uncommitted entries of an earlier term, from {} on", last.getIndex());
        long _ = own.truncate(last.getIndex()).get();
      }
      TermIndex end = own.getLastEntryTermIndex();
      return last.getIndex() < shard.publishedIndex()
          || (end != null && last.getIndex() < end.getIndex());
    } catch (ExecutionException | IllegalStateException e) { // the latter if the log is closed
      state.close();
      throw new IOException("the log could not be prepared for the snapshot", e);
    } catch (InterruptedException e) {
      state.close();
      throw e;
    }
  }

  /**
   * Handles a snapshot that ends before the local log. Ratis cannot install it, and the leader
   * keeps asking until this node has it. So the replica asks to be restarted from that snapshot and
   * its own log. This method ends only by an interrupt.
   */
  private void awaitRestart(Shard.Pulled state) throws IOException, InterruptedException {
    LOG.warn(
        "the leader's snapshot ends at entry {}, which is older than this node's log;"
            + " restarting Raft within this process, no action is needed",
        state.position().index());
    needsRestart = true;
    state.close();
    new CountDownLatch(1).await();
  }

  /**
   * Aborts a pull from a former leader: Ratis would accept its result only through a leader whose
   * log starts no earlier.
   */
  void leaderChanged(String newLeaderId) {
    if (!newLeaderId.equals(leaderId)) {
      leaderChange.countDown();
      Thread thread = puller;
      if (thread != null) {
        thread.interrupt();
      }
    }
  }

  /**
   * Whether only a restart can use the result of a pull: it came too late to be aborted, brought an
   * older state, or was never asked for.
   */
  boolean isLeftOver() {
    Long since = resultNanos;
    return needsRestart
        || (leaderChange.getCount() == 0 && loaded != null)
        || (since != null && System.nanoTime() - since > RESULT_WAIT.toNanos());
  }

  /** Ratis has used the result of the last pull, and accepts entries again. */
  void resultTaken() {
    resultNanos = null;
  }

  private Duration backOff() {
    Duration wait = BACK_OFF_MIN.multipliedBy(1L << Math.min(failuresInRow, 10));
    failuresInRow++;
    return wait.compareTo(BACK_OFF_MAX) < 0 ? wait : BACK_OFF_MAX;
  }

  /** The leader comes last, since it is the busiest. */
  private List<Member> blockPeers(Member leader) {
    List<Member> asked = new ArrayList<>(peers.get());
    asked.remove(leader);
    asked.add(leader);
    return asked;
  }

  /** Takes the state loaded by the last pull; null if there is none. */
  Shard.@Nullable Pulled takeLoaded() {
    Shard.Pulled state = loaded;
    loaded = null;
    return state;
  }

  /** Aborts a running pull and waits for it, so that the directory can be released. */
  void stop() {
    synchronized (this) {
      isStopped = true; // Ratis runs a little longer, and asks again at once
    }
    Thread thread = puller;
    if (thread != null) {
      thread.interrupt();
      awaitEnd(thread);
    }
  }

  private static void awaitEnd(Thread thread) {
    try {
      if (!thread.join(ReplicaLoops.STOP_TIMEOUT)) {
        LOG.warn(
            "thread {} did not stop within {} s",
            thread.getName(),
            ReplicaLoops.STOP_TIMEOUT.toSeconds());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
