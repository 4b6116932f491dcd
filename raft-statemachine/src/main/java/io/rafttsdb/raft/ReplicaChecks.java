package io.rafttsdb.raft;

import io.rafttsdb.command.Stamp;
import io.rafttsdb.raft.check.ConsistencyCheck;
import io.rafttsdb.raft.check.ConsistencyReport;
import io.rafttsdb.raft.check.DecisionCheck;
import io.rafttsdb.raft.check.DigestReport;
import io.rafttsdb.raft.check.ScrubRounds;
import io.rafttsdb.raft.schedule.Pace;
import io.rafttsdb.storage.BlockWork;
import io.rafttsdb.storage.ScrubReport;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Ulid;
import java.util.Map;

/**
 * What a replica has found by comparing itself with the others, and by reading its blocks.
 * Thread-safe.
 */
public final class ReplicaChecks {

  private final BlockWork blocks;
  private final ScrubRounds scrub;
  private final Pace scrubPace;
  private final ConsistencyCheck<Member> check;
  private final DecisionCheck<Member> decisions;

  ReplicaChecks(
      BlockWork blocks,
      ScrubRounds scrub,
      Pace scrubPace,
      ConsistencyCheck<Member> check,
      DecisionCheck<Member> decisions) {
    this.blocks = blocks;
    this.scrub = scrub;
    this.scrubPace = scrubPace;
    this.check = check;
    this.decisions = decisions;
  }

  /**
   * The pending blocks that this node has built; a block is committed once a majority reports the
   * same facts.
   */
  public Map<Ulid, BlockFacts> builtBlocks() {
    return blocks.pendingFacts();
  }

  /** This node's state hashes at the most recent Freeze entries, for the other members. */
  public ConsistencyReport checkReport() {
    return check.report();
  }

  /** This node's digest at the entry at which another member has {@code theirs}. */
  public DigestReport digestReport(Stamp theirs) {
    return decisions.report(theirs);
  }

  /** Index at which a majority was last found to have this node's state; -1 before that. */
  public long agreedIndex() {
    return check.agreedIndex();
  }

  /** What an operator should know about the state of a replica that serves; usually empty. */
  public String warning() {
    return decisions.warning();
  }

  /** Starts a scrub; {@link ScrubReport#done} reaches the returned number when it has finished. */
  public long scrubNow() {
    long number = blocks.requestScrub();
    scrubPace.wake();
    return number;
  }

  /** When the last full round of the scrub ended; 0 without one. */
  public long scrubbedMs() {
    return scrub.completedMs();
  }

  public ScrubReport scrubReport() {
    return blocks.scrubReport();
  }

  /** How many damaged blocks this replica has quarantined since it started. */
  public long damagedBlocks() {
    return blocks.stats().quarantined();
  }
}
