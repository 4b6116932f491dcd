package io.rafttsdb.node.shard;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.RaftNode;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ReplicaStatus;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.Settings;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's shards, settings and members as this node knows them, and its own replicas or why
 * it has none. One thread sets the replicas, any thread reads.
 */
public final class ShardTable {

  /** Selects the shard in requests between nodes; defaults to the first. */
  public static final String SHARD_PARAMETER = "shard";

  /** Longer than an election: this node is cut off, or there is no majority. */
  public static final Duration LEADERLESS_MAX = Duration.ofSeconds(10);

  private static final String NOT_READY = "this node is not ready";

  private final LongSupplier nanoTime;
  private final LeaderHints hints = new LeaderHints();
  private volatile String waitingFor = "starting";
  private volatile ShardMap shards = ShardMap.EMPTY;
  private volatile boolean isStopping;
  private volatile String soleVoterBar = "";

  /** When a shard was last seen to have a leader. */
  private volatile long ledNanos;

  public ShardTable() {
    this(System::nanoTime);
  }

  public ShardTable(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.ledNanos = nanoTime.getAsLong();
  }

  public synchronized void waiting(String reason) {
    waitingFor = reason;
    shards = ShardMap.EMPTY;
  }

  /** The node still serves, but is not ready any more. */
  public void stopping() {
    isStopping = true;
  }

  public boolean isStopping() {
    return isStopping;
  }

  /** Sets why this node must not serve if it is the only voter; empty if it may. */
  public void barSoleVoter(String reason) {
    soleVoterBar = reason;
  }

  public boolean isSoleVoter() {
    ShardMap present = shards;
    return !present.isEmpty() && present.members().voters().equals(List.of(present.self()));
  }

  private Optional<Refusal> whyBarred() {
    String reason = soleVoterBar;
    return !reason.isEmpty() && isSoleVoter() ? Refusal.because(reason) : Optional.empty();
  }

  /**
   * Why clients must neither read nor change the data, although the replicas could answer them.
   * Never blocks.
   */
  public Optional<Refusal> whyClosed() {
    return whyBarred().or(() -> home().flatMap(ShardReplica::whyBelowFloor));
  }

  public void running(RaftNode started) {
    running(started.shards());
  }

  public void running(List<ShardReplica> started) {
    running(started, started.size());
  }

  /** Sets the replicas that run, given the number of shards with which the cluster was created. */
  public synchronized void running(List<ShardReplica> started, int initialShards) {
    if (shards.isEmpty()) {
      ledNanos = nanoTime.getAsLong(); // time without a leader before the start does not count
    }
    shards = new ShardMap(started, initialShards, hints);
  }

  /** For work of several steps, which must all see the same replicas. */
  public ShardMap current() {
    ShardMap present = shards;
    return present.isOutdated() ? refresh() : present;
  }

  private synchronized ShardMap refresh() {
    ShardMap present = shards;
    ShardMap fresh = present.isOutdated() ? present.refreshed() : present;
    shards = fresh;
    return fresh;
  }

  /** A linearizable read: the map has every change of the table that preceded the call. */
  public ShardMap confirmed(Duration timeout) throws StoreUnavailable, InterruptedException {
    ShardReplica home = home().orElseThrow(() -> new StoreUnavailable(refusal()));
    try {
      long _ = home.awaitReadable(timeout);
    } catch (ReplicaFailure.Unavailable e) {
      throw new StoreUnavailable(String.valueOf(e.getMessage()));
    }
    ShardMap present = current();
    // A replica that was restarted since the barrier may be replaying older tables.
    if (present.isEmpty() || !present.home().equals(home)) {
      throw new StoreUnavailable("this node is restarting its replicas");
    }
    return present;
  }

  public LeaderHints leaderHints() {
    return hints;
  }

  /** See {@link ShardMap#shardCount}. */
  public int shardCount() {
    return current().shardCount();
  }

  /** See {@link ShardMap#settings}. */
  public @Nullable Settings settings() {
    return shards.settings();
  }

  /** See {@link ShardMap#clusterVersion}. */
  public int clusterVersion() {
    return shards.clusterVersion();
  }

  /** The cluster's members as this node knows them; empty while Raft is not running. */
  public Optional<Membership> members() {
    ShardMap present = shards;
    return present.isEmpty() ? Optional.empty() : Optional.of(present.members());
  }

  /** See {@link ShardMap#localReplicas}. */
  public List<ShardReplica> localReplicas() {
    return shards.localReplicas();
  }

  /** The replica of the first shard, which holds the members and the settings. */
  public Optional<ShardReplica> home() {
    ShardMap present = shards;
    return present.isEmpty() ? Optional.empty() : Optional.of(present.home());
  }

  /** The replica of the shard that a request names; empty if this node has none. */
  public Optional<ShardReplica> replica(HttpRequest request) {
    return shards.replica(shardOf(request));
  }

  /** The shard that a request names; negative if that is not a shard number. */
  public static int shardOf(HttpRequest request) {
    String text = request.parameter(SHARD_PARAMETER);
    return text == null ? 0 : number(text);
  }

  @FunctionalInterface
  public interface ShardHandler {
    HttpReply handle(ShardReplica replica, HttpRequest request) throws InterruptedException;
  }

  /** Answers from the replica of the shard that a request names, or with 503 if there is none. */
  public Router.Handler handler(ShardHandler handler) {
    return request -> {
      ShardReplica replica = replica(request).orElse(null);
      return replica == null ? HttpReply.text(503, NOT_READY) : handler.handle(replica, request);
    };
  }

  public boolean isReady() {
    return notReadyReason().isEmpty();
  }

  /** What a client is told while the node has no replica. */
  public String refusal() {
    return NOT_READY + ": " + notReadyReason();
  }

  private static int number(String text) {
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException e) {
      return -1;
    }
  }

  /**
   * Empty if the node can serve. A single leaderless shard is not a reason, as it is leaderless on
   * the other nodes too; {@link #LEADERLESS_MAX} without any leader is.
   */
  public String notReadyReason() {
    if (isStopping) {
      return "it is stopping";
    }
    ShardMap present = current();
    if (present.isEmpty()) {
      return waitingFor;
    }
    Optional<Refusal> barred = whyBarred();
    if (barred.isPresent()) {
      return barred.get().reason();
    }
    for (ShardReplica each : present.localReplicas()) {
      ReplicaStatus status = each.status();
      if (!status.ready() && isNeeded(present, each)) {
        return present.shardCount() == 1
            ? status.reason()
            : "shard " + each.shard() + ": " + status.reason();
      }
    }
    // After a split the children start on all nodes at once, and no node would be left ready.
    Optional<String> lacking = present.hasScaledOut() ? Optional.empty() : lackingCopy(present);
    if (lacking.isPresent()) {
      return lacking.get();
    }
    return checkLeader()
        ? ""
        : "it has known no leader for "
            + LEADERLESS_MAX.toSeconds()
            + " s: it is cut off from the other members, or a majority of them is down";
  }

  /**
   * Names a shard of which this node is not a voting copy yet, unless it is being removed. A
   * rollout stops the next node once this one is ready, which that shard might not bear.
   */
  private static Optional<String> lackingCopy(ShardMap shards) {
    for (int shard : shards.routes().shards()) {
      if (shard == Placement.HOME_SHARD
          || shards.placement().draining().contains(shards.self().id())) {
        continue;
      }
      ShardReplica replica = shards.replica(shard).orElse(null);
      if (replica == null) {
        return Optional.of(
            "shard "
                + shard
                + ": the replica is not running. If its directory is missing, it is copied from the other nodes; if none has it, put the directory back");
      }
      if (!replica.status().ready() || !replica.membership().present().isVoter(shards.self())) {
        return Optional.of("shard " + shard + ": the replica is catching up, to become a voter");
      }
    }
    return Optional.empty();
  }

  /**
   * Whether the node's readiness depends on a replica. The children of a split arrive on all nodes
   * at once, and its parent leaves them at once: waiting for those would leave no node ready.
   */
  private static boolean isNeeded(ShardMap shards, ShardReplica replica) {
    if (replica.shard() == Placement.HOME_SHARD) {
      return true;
    }
    Member self = replica.self();
    return !replica.isArriving()
        && !replica.isDismissed()
        && replica.membership().present().isVoter(self)
        && shards
            .placement()
            .row(replica.shard())
            .filter(row -> row.wanted().contains(self.id()))
            .isPresent();
  }

  /**
   * Whether any shard had a leader recently; if not, clients should go elsewhere. The node notices
   * late: a follower forgets its leader when it stands for election, up to 6 s after it last heard
   * from it, and a leader steps down when a majority has been silent for 3 s. Must be called once a
   * second, as it can't see what happens between calls.
   */
  public boolean checkLeader() {
    boolean isLed = hasLeader();
    long now = nanoTime.getAsLong();
    if (isLed) {
      ledNanos = now;
    }
    return now - ledNanos < LEADERLESS_MAX.toNanos();
  }

  /**
   * Whether a refused client should try another node, because this one has no leader or is not
   * ready.
   */
  public boolean isElsewhereBetter() {
    return !hasLeader() || !isReady();
  }

  private boolean hasLeader() {
    return localReplicas().stream().anyMatch(Leaderless::isLed);
  }
}
