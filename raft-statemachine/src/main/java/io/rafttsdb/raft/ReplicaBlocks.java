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

/** The work on blocks: keeping, scrubbing, and the leader's decisions, each on its own thread. */
final class ReplicaBlocks implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(500);

  /** Between two rounds of reading all blocks. */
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

  /** Has all blocks be read now; {@link ScrubReport#done} has the number when they are. */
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

  /** Parts and compactions that wait for a majority to build them. */
  long pendingBlocks() {
    var manifest = shard.manifest();
    return manifest.parts().stream().filter(part -> !part.isBuilt()).count()
        + manifest.compactions().size();
  }

  long borneDeletes() {
    return shard.manifest().deletes().size();
  }

  @Override
  public void close() {
    threads.forEach(PeriodicTask::close);
  }
}
