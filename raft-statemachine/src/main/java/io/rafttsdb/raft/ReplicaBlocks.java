package io.rafttsdb.raft;

import io.rafttsdb.raft.RaftNode.FaultHandler;
import io.rafttsdb.raft.duty.LeaderDuties;
import io.rafttsdb.raft.duty.Quorum;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.shard.BlockKeeper;
import io.rafttsdb.storage.shard.BlockScrubber.ScrubReport;
import io.rafttsdb.storage.shard.ShardDirectory;
import io.rafttsdb.storage.shard.UlidSource;
import java.time.Duration;
import java.util.List;

/** Background work on blocks, a thread each: building and fetching, scrubbing, leader duties. */
final class ReplicaBlocks implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(500);

  /** Pause between two scrubs of all blocks. */
  private static final Duration SCRUB_PAUSE = Duration.ofDays(1);

  private final Shard shard;
  private final ShardDirectory storage;
  final LeaderDuties leader;
  private final PeriodicTask scrubbing;
  private final List<PeriodicTask> threads;

  ReplicaBlocks(
      ReplicaConfig config,
      ShardDirectory storage,
      Quorum quorum,
      UlidSource names,
      FaultHandler fatal) {
    this.shard = storage.shard();
    this.storage = storage;
    BlockKeeper keeper = storage.keeper;
    this.leader =
        new LeaderDuties(
            shard, storage.tombstones, keeper, quorum, config.policy(), names, System::nanoTime);
    String name = config.threadName();
    PeriodicTask keeping = new PeriodicTask(name + "-blocks", PAUSE, keeper::step, fatal);
    storage.watchReads(keeping::wake);
    this.scrubbing = new PeriodicTask(name + "-scrub", SCRUB_PAUSE, storage.scrubber::step, fatal);
    this.threads =
        List.of(
            keeping,
            scrubbing,
            new PeriodicTask(name + "-leader", PAUSE, this::leaderRound, fatal));
  }

  private boolean leaderRound() throws InterruptedException {
    leader.round();
    return false;
  }

  void start() {
    threads.forEach(PeriodicTask::start);
  }

  /** Starts a scrub; {@link ScrubReport#done} reaches the returned number when it has finished. */
  long scrubNow() {
    long number = storage.scrubber.ask();
    scrubbing.wake();
    return number;
  }

  long presentBlocks() {
    return shard.manifest().parts().stream().filter(part -> storage.has(part.ulid())).count();
  }

  long certifiedBlocks() {
    return shard.manifest().parts().stream().filter(part -> part.isBuilt()).count();
  }

  long certifiedBytes() {
    return shard.manifest().parts().stream()
        .map(part -> part.facts())
        .mapToLong(facts -> facts == null ? 0 : facts.sizeBytes())
        .sum();
  }

  /** Blocks from cuts and compactions that a majority has yet to build. */
  long pendingBlocks() {
    var manifest = shard.manifest();
    return manifest.parts().stream().filter(part -> !part.isBuilt()).count()
        + manifest.compactions().size();
  }

  long pendingDeletes() {
    return shard.manifest().deletes().size();
  }

  @Override
  public void close() {
    threads.forEach(PeriodicTask::close);
  }
}
