package io.rafttsdb.node.cluster.replica;

import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.ForkedChild;
import io.rafttsdb.storage.api.Seal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the children of a sealed replica. For the keeper's thread. */
final class Forks {
  private static final Logger log = LoggerFactory.getLogger(Forks.class);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(2);

  private final ReplicaDirectories directories;
  private final Setbacks setbacks;
  private final Runnable whenDone;
  private @Nullable Job<Map<Integer, ForkedChild>> job;
  private final Map<Integer, ForkedChild> loaded = new HashMap<>();
  private int parentShard = -1;
  private List<Member> voters = List.of();

  Forks(ReplicaDirectories directories, Setbacks setbacks, Runnable whenDone) {
    this.directories = directories;
    this.setbacks = setbacks;
    this.whenDone = whenDone;
  }

  boolean canBegin(List<Integer> children) {
    return job == null && !children.isEmpty() && children.stream().allMatch(setbacks::isDue);
  }

  /** The map must come from a linearizable read, and have the split. */
  void begin(ShardMap confirmed, List<Integer> children) {
    ShardSplit split = Objects.requireNonNull(confirmed.placement().split());
    parentShard = split.parent().shard();
    ShardReplica parent = confirmed.replica(parentShard).orElseThrow();
    Seal seal = new Seal(split.parent().piece(), split.children());
    try {
      List<Member> first = firstVoters(split, parent.membership().present(), confirmed.members());
      Map<Integer, Path> targets = new TreeMap<>();
      for (int child : children) {
        directories.discardTemporary(child);
        targets.put(child, directories.temporary(child));
      }
      log.info("forking shard {} into {}", parentShard, children);
      voters = first;
      job =
          new Job<>(
              children,
              Thread.ofPlatform().name("fork").daemon(),
              () -> parent.fork(seal, targets, first),
              whenDone);
    } catch (IOException e) {
      failed(children, e);
    }
  }

  /** The same on every node, or else the child could have two majorities. */
  private static List<Member> firstVoters(
      ShardSplit split, Membership ofParent, Membership ofCluster) throws IOException {
    List<Member> voters = new ArrayList<>();
    for (String id : split.parent().wanted()) {
      voters.add(
          Stream.concat(ofParent.all().stream(), ofCluster.all().stream())
              .filter(member -> member.id().equals(id))
              .findFirst()
              .orElseThrow(() -> new IOException("the voter " + id + " is no longer a member")));
    }
    return voters;
  }

  /** Publishes the children if they are complete. */
  void collect() throws IOException, InterruptedException {
    Job<Map<Integer, ForkedChild>> done = job;
    if (done == null || !done.isDone()) {
      return;
    }
    try {
      for (Map.Entry<Integer, ForkedChild> child : done.result().entrySet()) {
        directories.publish(
            child.getKey(), new ReplicaOrigin(child.getValue().stateHash(), voters));
        loaded.put(child.getKey(), child.getValue());
        setbacks.clear(child.getKey());
      }
      log.info("forked shard {} into {}", parentShard, done.shards);
    } catch (IOException e) {
      failed(done.shards.stream().filter(child -> !directories.has(child)).toList(), e);
    }
    cancel();
  }

  /** The children that wait in memory for their start. */
  Map<Integer, ForkedChild> loaded() {
    return Map.copyOf(loaded);
  }

  void forgetUnless(Predicate<Integer> isWaiting) {
    loaded.keySet().removeIf(isWaiting.negate());
  }

  private void failed(List<Integer> children, IOException cause) {
    children.forEach(
        child -> setbacks.failed(child, "forking shard " + parentShard, cause, RETRY_PAUSE));
  }

  void cancelUnlessAmong(List<Integer> children) throws IOException, InterruptedException {
    if (job != null && !children.containsAll(job.shards)) {
      cancel();
    }
  }

  void cancelIfOf(int parent) throws IOException, InterruptedException {
    if (parent == parentShard) {
      cancel();
    }
  }

  void cancel() throws IOException, InterruptedException {
    Job<?> ended = job;
    if (ended != null) {
      ended.cancel();
      job = null;
      for (int child : ended.shards) {
        directories.discardTemporary(child);
      }
    }
  }
}
