package io.rafttsdb.raft;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.rafttsdb.raft.fault.OpenFiles;
import io.rafttsdb.raft.fault.ReplicaFaultListener;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.ratis.ForcedIndex;
import io.rafttsdb.raft.ratis.ListenerTimer;
import io.rafttsdb.raft.ratis.ReadBarrier;
import io.rafttsdb.raft.ratis.StrandedCandidate;
import io.rafttsdb.raft.schedule.Pace;
import io.rafttsdb.raft.schedule.ReplicaLoops;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.raft.settings.SettingsCopy;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.DiskRoom;
import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica's periodic work, on one thread: it watches the division, keeps the commit mark, asks
 * for snapshots, removes blocks that nothing needs, proposes the first settings when it leads, and
 * finds out when it can serve. A second thread flushes full chunks, and may block on the disk.
 */
final class ReplicaMaintenance implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaMaintenance.class);
  private static final Duration PERIOD = Duration.ofMillis(200);
  private static final Duration MARK_PERIOD = Duration.ofSeconds(1);

  /** With less free space the disk is full, whatever was measured earlier. */
  private static final long MARK_ROOM_BYTES = 1 << 20;

  private static final Duration FLUSH_PERIOD = Duration.ofSeconds(1);

  private final RaftGroupClient raft;
  private final Shard shard;
  private final TsdbStateMachine machine;
  private final DiskRoom room;
  private final ReadBarrier barrier;
  private final ReplicaFaultListener fatal;
  private final Path directory;
  private final ShardSettings settings;
  private final Runnable whenReady;
  private final Pace pace;
  private final Rounds task;
  private final Rounds flushing;

  private CommitMark mark; // owned by the task's thread, and by close after it
  private boolean isMarkLate; // of the task's thread
  private long markNanos = System.nanoTime() - MARK_PERIOD.toNanos();
  private long sweptNanos = System.nanoTime(); // of the task's thread
  private @Nullable Settings copied; // of the task's thread
  private boolean isCopyLate; // of the task's thread
  private Future<?> snapshotRequest = completedFuture(null); // of the task's thread
  private final AtomicBoolean probing = new AtomicBoolean();
  private volatile boolean ready;
  private volatile boolean dismissed;

  /** {@code mark} is the commit mark that was found in {@code directory} at the start. */
  ReplicaMaintenance(
      RaftGroupClient raft,
      Shard shard,
      TsdbStateMachine machine,
      ReadBarrier barrier,
      ShardSettings settings,
      Path directory,
      CommitMark mark,
      DiskRoom room,
      ReplicaFaultListener fatal,
      ReplicaSignals signals,
      ReplicaLoops loops) {
    this.raft = raft;
    this.shard = shard;
    this.machine = machine;
    this.barrier = barrier;
    this.settings = settings;
    this.directory = directory;
    this.mark = mark;
    this.room = room;
    this.fatal = fatal;
    this.whenReady = signals::stateChanged;
    this.pace = signals.maintenance;
    this.task = loops.paced("duties", pace, PERIOD, this::restPause, this::run);
    this.flushing = loops.every("flush", FLUSH_PERIOD, this::flush);
  }

  void start() {
    task.startWithoutRetries(fatal);
    flushing.startWithoutRetries(fatal);
  }

  /**
   * A listener never rests: its election timer must be released before it is promoted, and nothing
   * signals a promotion.
   */
  private Duration restPause() {
    return ready && !raft.division().getInfo().isListener() ? MARK_PERIOD : PERIOD;
  }

  boolean isReady() {
    return ready;
  }

  /**
   * Whether the division has stopped because the leader reported that this node is not a member.
   */
  boolean isDismissed() {
    return dismissed;
  }

  /** After a failed write full chunks stay in memory until the next start. */
  private void flush() {
    try {
      if (room.urgentBytes() >= shard.stats().bytes()) {
        int _ = shard.flushChunks();
      }
    } catch (IOException e) {
      fatal.fatal("writing Head chunks to disk failed: " + OpenFiles.advice(e), e);
    }
  }

  private boolean run() {
    try {
      watchDivision();
      if (dismissed) {
        return false;
      }
      ListenerTimer.release(raft.division());
      StrandedCandidate.release(raft.division());
      settings.check(ready);
      probe();
      keepMark();
      copySettings();
      machine.members().ensure();
      sweep();
      requestDueSnapshot();
    } catch (IOException e) {
      fatal.fatal("the commit mark can't be written: check the disk", e);
    }
    return false;
  }

  /** Ratis joins a request to the one that waits, whose failure would then be logged for each. */
  private void requestDueSnapshot() {
    if (!shard.snapshots().isDue(shard.publishedIndex())) {
      return;
    }
    pace.endRest(); // the log is purged once the snapshot is written
    if (snapshotRequest.isDone()) {
      snapshotRequest =
          raft.requestSnapshot()
              .whenComplete((_, error) -> {
                if (error != null) {
                  LOG.warn("taking a snapshot failed, and is tried again", error);
                }
              });
    }
  }

  /**
   * Ratis closes a division that fails and keeps running, but here that ends the process. Ratis
   * also closes a candidate that is no longer a member, and a leader that has committed its own
   * removal. Those two are dismissals, not failures.
   */
  private void watchDivision() {
    LifeCycle.State state = raft.division().getInfo().getLifeCycleState();
    if (state.isClosingOrClosed() && !fatal.hasFailed() && hasLeftGroup()) {
      dismissed = true;
    } else if (state.isClosingOrClosed() || state == LifeCycle.State.EXCEPTION) {
      fatal.fatal("the Raft group (Ratis division) stopped unexpectedly, state " + state, null);
    }
  }

  private boolean hasLeftGroup() {
    RaftServer.Division division = raft.division();
    RaftPeerRole role = division.getInfo().getCurrentRole();
    return role == RaftPeerRole.CANDIDATE
        || (role == RaftPeerRole.LEADER
            && division.getRaftConf().getPeer(division.getId()) == null);
  }

  /**
   * Writes the {@link SettingsCopy}, but only after the replay, which passes through older
   * settings.
   */
  private void copySettings() {
    Settings present = shard.settings();
    if (!ready || present == null || Objects.equals(present, copied)) {
      return;
    }
    long index = shard.publishedIndex();
    if (!present.equals(shard.settings())) {
      return; // they have just changed again, so the index may not be theirs
    }
    try {
      new SettingsCopy(index, present).write(directory);
      copied = present;
      isCopyLate = false;
    } catch (IOException e) {
      if (!isCopyLate) {
        LOG.warn("the copy of the settings can't be written, and is tried again: {}", e.toString());
      }
      isCopyLate = true;
    }
  }

  /**
   * Deletes obsolete blocks. A failure is not fatal, since it only leaves them on disk for longer.
   */
  private void sweep() {
    long now = System.nanoTime();
    if (pace.isAtRest() && room.bytes() > 0 && now - sweptNanos < Pace.REST_PAUSE.toNanos()) {
      return;
    }
    sweptNanos = now;
    try {
      shard.blocks().sweep();
    } catch (IOException e) {
      LOG.warn("deleting obsolete blocks failed", e);
    }
  }

  private void probe() {
    if (ready || shard.settings() == null || !probing.compareAndSet(false, true)) {
      return;
    }
    var _ =
        barrier
            .join()
            .whenComplete((nothing, error) -> {
              if (error == null) {
                ready = true;
                whenReady.run();
              }
              probing.set(false);
            });
  }

  private void keepMark() throws IOException {
    long now = System.nanoTime();
    if (now - markNanos < MARK_PERIOD.toNanos()) {
      return;
    }
    markNanos = now;
    RaftServer.Division division = raft.division();
    if (division.getInfo().getLifeCycleState() != LifeCycle.State.RUNNING) {
      return;
    }
    RaftLog log = division.getRaftLog();
    long index = Math.min(log.getLastCommittedIndex(), ForcedIndex.of(division));
    TermIndex entry = log.getTermIndex(index);
    if (entry != null) {
      try {
        raiseMark(new CommitMark(entry.getTerm(), index));
        isMarkLate = false;
      } catch (IOException e) {
        if (!isForWantOfRoom(e)) {
          throw e; // a forced write that failed may have lost others' bytes too
        }
        if (!isMarkLate) {
          LOG.warn("recording the committed log position failed; free disk space", e);
        }
        isMarkLate = true;
      }
    }
  }

  /** Whether a file could not be created or written although the disk is healthy. */
  private boolean isForWantOfRoom(IOException problem) {
    return problem instanceof FileSystemException
        || directory.toFile().getUsableSpace() < MARK_ROOM_BYTES;
  }

  private void raiseMark(CommitMark higher) throws IOException {
    if (higher.index() > mark.index()) {
      higher.write(directory);
      mark = higher;
    }
  }

  /** Ends the threads; Ratis may still run. */
  @Override
  public void close() {
    task.finishWithin(ReplicaLoops.STOP_TIMEOUT);
    flushing.finishWithin(ReplicaLoops.STOP_TIMEOUT);
  }

  /** Call after the threads and Ratis have ended. Marks only what is on disk. */
  void writeLastMark(TermIndex applied, long flushIndex) throws IOException {
    if (applied.getIndex() <= flushIndex) {
      raiseMark(new CommitMark(applied.getTerm(), applied.getIndex()));
    }
  }
}
