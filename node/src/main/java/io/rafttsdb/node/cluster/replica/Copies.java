package io.rafttsdb.node.cluster.replica;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.placement.Replacements;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.MovePolicy;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaCopy;
import io.rafttsdb.raft.ReplicaSetup;
import io.rafttsdb.raft.schedule.ShardLogContext;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies replicas from their leaders, one at a time. For the keeper's thread. */
final class Copies {
  private static final Logger log = LoggerFactory.getLogger(Copies.class);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(500);
  private static final Duration FAILURE_PAUSE = Duration.ofSeconds(2);

  /** After this long without the leader's snapshot, the next shard gets its turn. */
  private static final Duration SNAPSHOT_WAIT_MAX = Duration.ofSeconds(30);

  private final ShardTable table;
  private final ReplicaSetups setups;
  private final ReplicaDirectories directories;
  private final Setbacks setbacks;
  private final Runnable whenDone;

  /** By shard, whether its leader last said that this node is a member. The job writes it too. */
  private final Map<Integer, Boolean> isMember = new ConcurrentHashMap<>();

  /** The last one seen, since there is no table while shard 0 restarts. The job writes it. */
  private volatile MovePolicy policy = MovePolicy.DEFAULT;

  private @Nullable Job<Boolean> job;
  private int lastShard = -1;

  Copies(
      ShardTable table,
      ReplicaSetups setups,
      ReplicaDirectories directories,
      Setbacks setbacks,
      Runnable whenDone) {
    this.table = table;
    this.setups = setups;
    this.directories = directories;
    this.setbacks = setbacks;
    this.whenDone = whenDone;
  }

  /** Begins to copy one of the shards, unless a copy is under way. They take turns. */
  void beginOneOf(List<Integer> shards) {
    List<Integer> due = shards.stream().filter(setbacks::isDue).toList();
    if (job != null || due.isEmpty()) {
      return;
    }
    int shard = due.stream().filter(each -> each > lastShard).findFirst().orElse(due.getFirst());
    lastShard = shard;
    try {
      directories.beginCopy(shard);
      ReplicaSetup target = setups.of(shard, directories.temporary(shard), List.of());
      // Only a virtual thread can be interrupted while it reads from a socket.
      job =
          new Job<>(List.of(shard), Thread.ofVirtual().name("copy"), () -> copy(target), whenDone);
    } catch (IOException e) {
      setbacks.failed(shard, "copying the replica", e, FAILURE_PAUSE);
    }
  }

  /** Returns false if this node is a member of the group. Even a resumed copy asks first. */
  private boolean copy(ReplicaSetup target) throws IOException, InterruptedException {
    int shard = target.config().shard();
    ShardLeaders leaders = new ShardLeaders(table, setups.transport());
    Deadline deadline = Deadline.after(SNAPSHOT_WAIT_MAX);
    while (!deadline.isOver()) {
      CopyEndpoint.Answer answer = CopyEndpoint.ask(leaders, shard, setups.self(), wanted(shard));
      isMember.put(shard, answer.isMember());
      if (answer.isMember()) {
        return false;
      }
      if (answer.hasSnapshot()) {
        pull(target, answer);
        return true;
      }
      Pause.of(RETRY_PAUSE);
    }
    throw new IOException(
        "timed out waiting for the leader to take a snapshot. It takes none while its disk is low,"
            + " or a block is lost (raft-tsdb drop-block)");
  }

  private void pull(ReplicaSetup target, CopyEndpoint.Answer answer)
      throws IOException, InterruptedException {
    int shard = target.config().shard();
    ShardMap shards = table.current();
    List<Member> peers = new ArrayList<>(shards.isEmpty() ? List.of() : shards.holders(shard));
    Member leader =
        peers.stream()
            .filter(each -> each.id().equals(answer.leaderId()))
            .findFirst()
            .orElseThrow(() ->
                new IOException(
                    "this node does not know the leader " + answer.leaderId() + " yet"));
    peers.removeAll(List.of(leader, setups.self()));
    peers.add(leader); // last, since it is the busiest
    // The voter that this node replaces may have left the group, or answer from this address.
    boolean isAwaited =
        answer.lacksVoter() || Replacements.in(shards).unfinished(setups.self().name()).isPresent();
    log.info(
        "copying shard {} from {}{}",
        shard,
        leader.name(),
        isAwaited ? " at full speed, since it lacks a voter" : "");
    ShardLogContext.adoptThread(shard);
    ReplicaCopy.pull(target, leader, answer.index(), peers, this::bytesPerSecond, () -> isAwaited);
  }

  private int wanted(int shard) {
    ShardMap shards = table.current();
    return shards.isEmpty()
        ? 0
        : shards.placement().row(shard).map(row -> row.wanted().size()).orElse(0);
  }

  /** Asked again for each piece of a file. */
  private long bytesPerSecond() {
    ShardMap shards = table.current();
    if (!shards.isEmpty()) {
      policy = shards.placement().policy();
    }
    return policy.moveBytesPerSecond();
  }

  /** Publishes the copy if it is complete. Returns the shard whose attempt has ended, if any. */
  OptionalInt collect() throws InterruptedException {
    Job<Boolean> done = job;
    if (done == null || !done.isDone()) {
      return OptionalInt.empty();
    }
    job = null;
    try {
      if (done.result()) {
        directories.publish(lastShard, ReplicaOrigin.COPY);
        setbacks.clear(lastShard);
      } else if (!directories.isRunnable(lastShard)) {
        setbacks.note(
            lastShard,
            "this node's replica is lost; it is copied again once the group has removed this node",
            RETRY_PAUSE);
      }
    } catch (IOException e) {
      setbacks.failed(lastShard, "copying the replica", e, FAILURE_PAUSE);
    }
    return OptionalInt.of(lastShard);
  }

  /** Whether the group counts on this node; empty until its leader has answered. */
  Optional<Boolean> isMember(int shard) {
    return Optional.ofNullable(isMember.get(shard));
  }

  /** What has arrived stays on disk. */
  void cancelUnlessAmong(List<Integer> shards) throws InterruptedException {
    if (job != null && !shards.contains(lastShard)) {
      job.cancel();
      job = null;
    }
    isMember.keySet().retainAll(shards);
  }
}
