package io.rafttsdb.raft;

import io.rafttsdb.raft.schedule.Pace;
import io.rafttsdb.raft.schedule.Wakeup;
import java.util.List;

/**
 * The signals that a replica's background loops wait for, and which event sends which. They exist
 * before the loops do, because the state machine sends them and is created first. Thread-safe.
 */
final class ReplicaSignals {

  final Wakeup digests = new Wakeup();
  final Pace hashing = new Pace(System::nanoTime);
  final Pace version = new Pace(System::nanoTime);
  final Pace maintenance = new Pace(System::nanoTime);
  final Pace leaderDuties = new Pace(System::nanoTime);
  final Pace scrub = new Pace(System::nanoTime);
  final Pace cuts = new Pace(System::nanoTime);
  final Pace merges = new Pace(System::nanoTime);
  final Pace repairs = new Pace(System::nanoTime);

  private final List<Pace> blockKeepers = List.of(cuts, merges, repairs);

  /**
   * Any loop may have work now: the leader has changed, the replica has caught up or got its first
   * settings, or a snapshot has been requested.
   */
  void stateChanged() {
    version.wake();
    digests.wake();
    hashing.endRest();
    maintenance.wake();
    commandApplied();
  }

  /** A command other than a write has been applied, and may have made work on blocks due. */
  void commandApplied() {
    blockKeepers.forEach(Pace::endRest);
    leaderDuties.endRest();
    maintenance.endRest();
  }

  /** A block has been built, fetched or found damaged. */
  void blocksChanged() {
    blockKeepers.forEach(Pace::wake);
  }
}
