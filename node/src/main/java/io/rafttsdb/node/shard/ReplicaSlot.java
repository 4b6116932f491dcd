package io.rafttsdb.node.shard;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.raft.RaftNode;
import io.rafttsdb.raft.ReplicaStatus;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/** The node's replicas, or why it has none. One thread sets them, any thread reads them. */
public final class ReplicaSlot {

  /** Selects the shard in requests between nodes; defaults to the first. */
  public static final String SHARD_PARAMETER = "shard";

  /** Longer than an election: this node is cut off, or there is no majority. */
  public static final Duration LEADERLESS_MAX = Duration.ofSeconds(10);

  private static final String NOT_READY = "this node is not ready";

  private final LongSupplier nanoTime;
  private volatile String waitingFor = "starting";
  private volatile List<ShardReplica> shards = List.of();

  /** When a shard was last seen to have a leader. */
  private volatile long ledNanos;

  public ReplicaSlot() {
    this(System::nanoTime);
  }

  public ReplicaSlot(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.ledNanos = nanoTime.getAsLong();
  }

  public void waiting(String reason) {
    waitingFor = reason;
    shards = List.of();
  }

  public void running(RaftNode started) {
    running(started.shards());
  }

  public void running(List<ShardReplica> started) {
    ledNanos = nanoTime.getAsLong(); // time without a leader before the start does not count
    shards = List.copyOf(started);
  }

  /** One replica per shard, in shard order; empty if the node has none. */
  public List<ShardReplica> shards() {
    return shards;
  }

  /** The replica of the first shard, which holds the members and the settings. */
  public Optional<ShardReplica> replica() {
    List<ShardReplica> present = shards;
    return present.isEmpty() ? Optional.empty() : Optional.of(present.getFirst());
  }

  /** The replica of the shard that a request names; empty if this node has none. */
  public Optional<ShardReplica> replica(HttpRequest request) {
    String text = request.parameter(SHARD_PARAMETER);
    List<ShardReplica> present = shards;
    int shard = text == null ? 0 : number(text);
    return shard >= 0 && shard < present.size()
        ? Optional.of(present.get(shard))
        : Optional.empty();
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
    List<ShardReplica> present = shards;
    if (present.isEmpty()) {
      return waitingFor;
    }
    for (ShardReplica each : present) {
      ReplicaStatus status = each.status();
      if (!status.ready()) {
        return present.size() == 1
            ? status.reason()
            : "shard " + each.shard() + ": " + status.reason();
      }
    }
    return checkLeader()
        ? ""
        : "it has known no leader for "
            + LEADERLESS_MAX.toSeconds()
            + " s: it is cut off from the other members, or a majority of them is down";
  }

  /**
   * Whether any shard had a leader recently; if not, clients should go elsewhere. The node notices
   * late: a follower forgets its leader when it stands for election, up to 6 s after it last heard
   * from it, and a leader steps down when a majority has been silent for 3 s. Must be called once a
   * second, as it can't see what happens between calls.
   */
  public boolean checkLeader() {
    boolean isLed = hasLeader(shards);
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
    return !hasLeader(shards) || !notReadyReason().isEmpty();
  }

  private static boolean hasLeader(List<ShardReplica> shards) {
    for (ShardReplica shard : shards) {
      if (shard.leader() != null) {
        return true;
      }
    }
    return false;
  }
}
