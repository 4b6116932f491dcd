package io.rafttsdb.raft;

import io.rafttsdb.raft.check.ScrubRounds;
import io.rafttsdb.raft.duty.LeaderDuties;
import io.rafttsdb.raft.schedule.Pace;
import io.rafttsdb.raft.schedule.ReplicaLoops;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.storage.BlockWork;
import io.rafttsdb.storage.Shard;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/** The threads that plan, build, repair and scrub a replica's blocks. Thread-safe. */
final class BlockTasks {

  private static final Duration BLOCKS_PAUSE = Duration.ofMillis(500);

  /**
   * Shorter than other rests, since new samples and the passing of time make cuts and drops due
   * without a signal.
   */
  private static final Duration LEADER_REST_PAUSE = Duration.ofSeconds(2);

  /** How often to look whether a scrub is due. */
  private static final Duration SCRUB_PAUSE = Duration.ofMinutes(10);

  private final Shard storage;
  private final LeaderDuties leaderDuties;
  private final BooleanSupplier isLeader;
  private final ReplicaSignals signals;
  private final ReplicaLoops loops;
  private final List<Rounds> all;

  BlockTasks(
      Shard storage,
      ScrubRounds scrub,
      LeaderDuties leaderDuties,
      BooleanSupplier isLeader,
      ReplicaSignals signals,
      ReplicaLoops loops) {
    this.storage = storage;
    this.leaderDuties = leaderDuties;
    this.isLeader = isLeader;
    this.signals = signals;
    this.loops = loops;
    BlockWork blocks = storage.blocks();
    this.all =
        List.of(
            keeper("cut-blocks", signals.cuts, blocks::keepCuts),
            keeper("merge-blocks", signals.merges, blocks::keepMerges),
            keeper("repair-blocks", signals.repairs, blocks::repair),
            loops.paced(
                "scrub",
                signals.scrub,
                SCRUB_PAUSE,
                () -> SCRUB_PAUSE,
                () -> wakeKeepersIf(scrub.step())),
            loops.paced(
                "leader",
                signals.leaderDuties,
                BLOCKS_PAUSE,
                this::leaderRestPause,
                this::leaderRound));
    blocks.watchReads(signals::blocksChanged);
  }

  /** The loops, in the order in which a stop interrupts them. */
  List<Rounds> all() {
    return all;
  }

  private Rounds keeper(String name, Pace pace, Pace.Step step) {
    return loops.paced(
        name, pace, BLOCKS_PAUSE, this::blocksRestPause, () -> wakeKeepersIf(step.run()));
  }

  /** A block that was built, fetched or found damaged may give the other threads work. */
  private boolean wakeKeepersIf(boolean hasWorked) {
    if (hasWorked) {
      signals.blocksChanged();
    }
    return hasWorked;
  }

  private Duration blocksRestPause() {
    return storage.manifest().pendingBlocks().isEmpty() ? Pace.REST_PAUSE : BLOCKS_PAUSE;
  }

  private Duration leaderRestPause() {
    if (!isLeader.getAsBoolean()) {
      return Pace.REST_PAUSE;
    }
    return leaderDuties.isUrgent() ? BLOCKS_PAUSE : LEADER_REST_PAUSE;
  }

  private boolean leaderRound() throws InterruptedException {
    leaderDuties.round();
    return false;
  }
}
