package io.rafttsdb.node.backup;

import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.ScaleGoal;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has work done exactly once for every shard that owns series: here for this node's replicas, and
 * on one voter for each of the others. Thread-safe.
 */
public final class ShardJobs {

  private static final Logger log = LoggerFactory.getLogger(ShardJobs.class);

  private static final Duration SPLIT_WAIT_MAX = ScaleGoal.PAUSE_MAX_DEFAULT;
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final ShardTable table;
  private final PeerTransport peers;
  private final Supplier<Set<String>> answering;
  private final JobEndpoint endpoint;

  @FunctionalInterface
  interface Attempt<T> {
    T run(ShardMap shards) throws BackupFailure, IOException, InterruptedException;
  }

  @FunctionalInterface
  interface Here<T> {
    T run(List<HeldShard> shards) throws BackupFailure, IOException, InterruptedException;
  }

  @FunctionalInterface
  interface Elsewhere<T> {
    T run(ShardHolder holder) throws BackupFailure, IOException, InterruptedException;
  }

  /** {@code answering} names the other nodes that were up a moment ago. */
  public ShardJobs(ShardTable table, PeerTransport peers, Supplier<Set<String>> answering) {
    this.table = table;
    this.peers = peers;
    this.answering = answering;
    this.endpoint = new JobEndpoint(table);
  }

  public JobEndpoint endpoint() {
    return endpoint;
  }

  /**
   * Repeats an attempt that has failed because of a split or a move, with the shards that there are
   * then.
   */
  <T> T acrossSplits(Attempt<T> attempt) throws BackupFailure, IOException, InterruptedException {
    long waitedNanos = 0;
    for (boolean isRepeat = false; ; isRepeat = true) {
      long startNanos = System.nanoTime();
      ShardMap shards = table.current();
      if (shards.isEmpty()) {
        throw new BackupFailure(Kind.NOT_NOW, table.refusal());
      }
      try {
        return attempt.run(shards);
      } catch (BackupFailure | IOException | RuntimeException e) {
        // A replica that is deleted under the attempt can fail it in any way.
        boolean mayPass =
            e instanceof BackupFailure failure
                && failure.kind() == Kind.NOT_NOW
                && (shards.isSplitting() || table.current().isSplitting());
        if (!haveChanged(shards)
            && !((mayPass || haveMoved(shards)) && waitedNanos < SPLIT_WAIT_MAX.toNanos())) {
          throw e;
        }
        log.debug("retrying because a shard is being split or has moved", e);
      }
      Pause.of(PAUSE);
      waitedNanos += isRepeat ? System.nanoTime() - startNanos : 0;
    }
  }

  private boolean haveMoved(ShardMap before) {
    ShardMap now = table.current();
    return !now.isEmpty() && !now.placement().rows().equals(before.placement().rows());
  }

  /** Whether other shards own the series now, as far as this node has applied shard 0's log. */
  boolean haveChanged(ShardMap before) {
    return !table.current().routes().shards().equals(before.routes().shards());
  }

  /** Runs a job that all nodes {@linkplain JobEndpoint#offer offer}, and returns their answers. */
  <A extends Record, R extends Record> List<R> run(ShardJob<A, R> job, A arguments)
      throws BackupFailure, IOException, InterruptedException {
    return acrossSplits(shards ->
        run(
            shards,
            local -> job.result().cast(endpoint.runHere(job.name(), local, arguments)),
            holder -> holder.run(job, arguments)));
  }

  /**
   * Works on all nodes at once, and returns their results, this node's first. Unless it is
   * interrupted, it waits for the others even after a failure, so that the caller can clean up.
   *
   * @param here is called even if this node has none of the shards
   */
  <T> List<T> run(ShardMap shards, Here<T> here, Elsewhere<T> elsewhere)
      throws BackupFailure, IOException, InterruptedException {
    List<HeldShard> local = new ArrayList<>();
    List<Integer> others = new ArrayList<>();
    for (int shard : shards.routes().shards()) {
      HeldShard.of(shards, shard).ifPresentOrElse(local::add, () -> others.add(shard));
    }
    List<FutureTask<List<T>>> tasks = new ArrayList<>();
    for (ShardHolder holder : assign(shards, others, Map.of())) {
      tasks.add(new FutureTask<>(() -> runOn(shards, holder, elsewhere, Map.of())));
      Thread.ofVirtual().name("job-on-" + holder.node().name()).start(tasks.getLast());
    }
    try {
      List<T> results = new ArrayList<>(List.of(here.run(local)));
      for (FutureTask<List<T>> task : tasks) {
        results.addAll(resultOf(task));
      }
      return results;
    } catch (BackupFailure | IOException | RuntimeException e) {
      awaitAll(tasks);
      throw e;
    } finally {
      tasks.forEach(task -> task.cancel(true));
    }
  }

  private static <T> T resultOf(FutureTask<T> task) throws BackupFailure, InterruptedException {
    try {
      return task.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof BackupFailure failure) {
        throw failure;
      }
      throw new IllegalStateException("asking another node failed unexpectedly", e);
    }
  }

  private static <T> void awaitAll(List<FutureTask<T>> tasks) throws InterruptedException {
    for (FutureTask<T> task : tasks) {
      try {
        T _ = task.get();
      } catch (ExecutionException e) {
        log.debug("a job on another node failed", e);
      }
    }
  }

  /** The shards of a holder that is unavailable go to their other voters. */
  private <T> List<T> runOn(
      ShardMap shards, ShardHolder holder, Elsewhere<T> work, Map<Member, String> failedBefore)
      throws BackupFailure, InterruptedException {
    Map<Member, String> failed = new LinkedHashMap<>(failedBefore);
    try {
      return List.of(work.run(holder));
    } catch (IOException e) {
      failed.put(holder.node(), holder.node().name() + ": " + FailureText.of(e));
    } catch (BackupFailure e) {
      if (e.kind() == Kind.REFUSED) {
        throw e;
      }
      failed.put(holder.node(), String.valueOf(e.getMessage()));
    }
    List<T> results = new ArrayList<>();
    for (ShardHolder next : assign(shards, holder.shards(), failed)) {
      results.addAll(runOn(shards, next, work, failed));
    }
    return Collections.unmodifiableList(results);
  }

  private List<ShardHolder> assign(
      ShardMap shards, List<Integer> wanted, Map<Member, String> failed)
      throws BackupFailure, InterruptedException {
    if (wanted.isEmpty()) {
      return List.of();
    }
    Set<String> up = answering.get();
    List<Member> asked =
        wanted.stream()
            .flatMap(shard -> candidates(shards, shard, failed).stream())
            .filter(node -> up.contains(node.name()))
            .distinct()
            .toList();
    HolderChoice choice =
        new HolderChoice(new PeerClient(peers).reports(shards.clusterId(), asked));
    List<ShardHolder> holders = new ArrayList<>();
    List<Integer> left = new ArrayList<>(wanted);
    while (!left.isEmpty()) {
      Optional<HolderChoice.Chosen> best =
          choice.among(candidates(shards, left.getFirst(), failed), left);
      if (best.isEmpty()) {
        throw new BackupFailure(
            Kind.NOT_NOW,
            "no replica of shard "
                + left.getFirst()
                + " is available; check `raft-tsdb status`, and try again"
                + (failed.isEmpty() ? "" : ". " + String.join("; ", failed.values())));
      }
      holders.add(new ShardHolder(peers, shards, best.get().node(), best.get().shards()));
      left.removeAll(best.get().shards());
    }
    return List.copyOf(holders);
  }

  private static List<Member> candidates(ShardMap shards, int shard, Map<Member, String> failed) {
    return shards.holders(shard).stream()
        .filter(node -> !failed.containsKey(node) && !node.id().equals(shards.self().id()))
        .toList();
  }
}
