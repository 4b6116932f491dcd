package io.rafttsdb.raft;

import io.rafttsdb.raft.duty.LeaderDuties;
import io.rafttsdb.raft.schedule.Pace;
import io.rafttsdb.raft.schedule.PeriodicTask;
import io.rafttsdb.storage.BlockWork;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * The threads that plan, build, repair and scrub a replica's blocks, and who wakes whom.
 * Thread-safe.
 */
final class BlockTasks {

  private static final Duration BLOCKS_PAUSE = Duration.ofMillis(500);

  /** Samples and time make cuts and drops due, and wake nobody. */
  private static final Duration LEADER_REST_PAUSE = Duration.ofSeconds(2);

  /** How often to look whether a scrub is due. */
  private static final Duration SCRUB_PAUSE = Duration.ofMinutes(10);

  private final LoadedReplica prepared;
  private final LeaderDuties leaderDuties;
  private final BooleanSupplier isLeader;
  private final List<PeriodicTask> keeping;
  private final PeriodicTask scrubbing;
  private final PeriodicTask leading;

  BlockTasks(LoadedReplica prepared, LeaderDuties leaderDuties, BooleanSupplier isLeader) {
    this.prepared = prepared;
    this.leaderDuties = leaderDuties;
    this.isLeader = isLeader;
    BlockWork blocks = prepared.storage.blocks();
    this.keeping =
        List.of(
            keeper("cut-blocks", blocks::keepCuts),
            keeper("merge-blocks", blocks::keepMerges),
            keeper("repair-blocks", blocks::repair));
    this.scrubbing = prepared.task("scrub", SCRUB_PAUSE, this::scrub);
    this.leading = prepared.task("leader", BLOCKS_PAUSE, this::leaderRestPause, this::leaderRound);
    blocks.watchReads(() -> keeping.forEach(PeriodicTask::wake));
  }

  /** In the order in which a stop interrupts them. */
  Stream<PeriodicTask> all() {
    return Stream.concat(keeping.stream(), Stream.of(scrubbing, leading));
  }

  void endRest() {
    keeping.forEach(PeriodicTask::endRest);
    endLeaderRest();
  }

  void endLeaderRest() {
    leading.endRest();
  }

  void wakeScrub() {
    scrubbing.wake();
  }

  private PeriodicTask keeper(String name, PeriodicTask.Round step) {
    return prepared.task(
        name, BLOCKS_PAUSE, this::blocksRestPause, () -> wakeKeepersIf(step.run()));
  }

  /** A block that was built, fetched or found damaged may give the other threads work. */
  private boolean wakeKeepersIf(boolean hasWorked) {
    if (hasWorked) {
      keeping.forEach(PeriodicTask::wake);
    }
    return hasWorked;
  }

  private Duration blocksRestPause() {
    return prepared.storage.manifest().pendingBlocks().isEmpty() ? Pace.REST_PAUSE : BLOCKS_PAUSE;
  }

  private Duration leaderRestPause() {
    if (!isLeader.getAsBoolean()) {
      return Pace.REST_PAUSE;
    }
    return leaderDuties.isUrgent() ? BLOCKS_PAUSE : LEADER_REST_PAUSE;
  }

  private boolean scrub() throws InterruptedException {
    return wakeKeepersIf(prepared.scrub.step());
  }

  private boolean leaderRound() throws InterruptedException {
    leaderDuties.round();
    return false;
  }
}
