package io.rafttsdb.raft;

import io.rafttsdb.raft.apply.CommandApplier;
import io.rafttsdb.raft.apply.CommandApplier.AppliedEntry;
import io.rafttsdb.raft.duty.LeaderDuties;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardInternals;
import io.rafttsdb.storage.SnapshotTaker;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.SnapshotDirectory;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * One life of a node of a {@link SimulatedShard}: all that a replica has but Ratis, HTTP and
 * threads, put together as {@link ShardReplica} does, begun with what the disk has.
 */
final class SimulatedProcess implements AutoCloseable {
  private static final long RATE = 1L << 50;
  private static final long CHUNK_FILE_BYTES = 4000;

  /** What the rest of the simulation is for a process. */
  interface Surroundings extends io.rafttsdb.raft.duty.Quorum {
    /** The other nodes, in some order. */
    List<Member> peers();

    SnapshotSource source();

    /** Before a write of a build: other threads of the shard may come in between. */
    void whileBuilding() throws InterruptedException;

    /** The mistake that it makes. */
    Mutant mutant();
  }

  final PartStore store;
  final SnapshotDirectory snapshots;
  final LeaderDuties duties;
  private final SnapshotSource source;
  private final CommandApplier applier = new CommandApplier();

  /** Snapshots that are frozen and not yet written. */
  private final Queue<Runnable> behind = new ArrayDeque<>();

  private final Shard tsdb;
  private Shard.@Nullable Pulled installed;

  SimulatedProcess(
      ReplicaConfig config,
      SimulatedDisk realDisk,
      SimulatedShard shard,
      Surroundings surroundings,
      long lastLogIndex)
      throws IOException {
    Disk disk = surroundings.mutant().disk(realDisk);
    source = surroundings.source();
    Shard.Options setup =
        new Shard.Options(
            realDisk.root(),
            config.clusterId(),
            config.threadName(),
            () -> Long.MAX_VALUE,
            _ -> false,
            () -> source.of(surroundings.peers()),
            config.policy(),
            RATE,
            new SnapshotTaker.Schedule(
                1,
                Duration.ZERO,
                Duration.ZERO,
                1 + 0.25 * config.position() / config.members().size()),
            config.members().stream().map(Member::description).toList(),
            behind::add,
            shard::nanos);
    tsdb = ShardInternals.open(setup, disk, CHUNK_FILE_BYTES, _ -> surroundings.whileBuilding());
    tsdb.blocks().replayTo(lastLogIndex);
    store = ShardInternals.store(tsdb);
    snapshots = ShardInternals.snapshots(tsdb);
    UlidSource names = new UlidSource(shard.clock(), shard.names(), () -> true);
    duties = new LeaderDuties(tsdb, surroundings, _ -> true, List::of, names, shard::nanos);
  }

  Shard tsdb() {
    return tsdb;
  }

  /** Applies an entry, as the state machine does. */
  AppliedEntry apply(long index, byte[] entry) {
    AppliedEntry result = applier.apply(tsdb, index, SimulatedHistory.decoded(entry));
    tsdb.snapshots().applied(entry.length);
    return result;
  }

  /**
   * What the updater of Ratis does: a snapshot is frozen where one is due.
   *
   * @return up to which entry the log may go; negative where that has not grown
   */
  long takeSnapshot(TermIndex applied) {
    SnapshotTaker taker = tsdb.snapshots();
    return taker.isDue(applied.getIndex()) ? taker.take(applied.getTerm(), applied.getIndex()) : -1;
  }

  boolean isWritingSnapshot() {
    return !behind.isEmpty();
  }

  /** Writes the snapshot that was frozen last. */
  void writeSnapshot() {
    Runnable writing = behind.poll();
    if (writing != null) {
      writing.run();
    }
  }

  /** Pulls the leader's snapshot; the engine goes on until {@link #reinitialize}. */
  void install(Member leader, List<Member> peers, long firstIndex)
      throws IOException, InterruptedException {
    installed = tsdb.pull(source.of(leader), source.of(peers), firstIndex);
  }

  boolean isInstalled() {
    return installed != null;
  }

  /** The pulled snapshot's engine takes the place of the present one; its last entry. */
  TermIndex reinitialize() throws IOException {
    Shard.Pulled state = installed;
    installed = null;
    if (state == null) {
      throw new IllegalStateException("nothing was installed");
    }
    tsdb.install(state);
    return TsdbStateMachine.entryOf(state.position());
  }

  /** The process is gone: what it had open is closed, and nothing is changed any more. */
  @Override
  public void close() {
    while (!behind.isEmpty()) {
      behind.remove().run(); // its disk takes nothing any more; what it holds is let go of
    }
    if (installed != null) {
      closeEngine(installed);
    }
    closeEngine(tsdb);
  }

  private static void closeEngine(Closeable engine) {
    try {
      engine.close();
    } catch (IOException e) {
      // The disk takes nothing any more; the memory is let go of.
    }
  }
}
