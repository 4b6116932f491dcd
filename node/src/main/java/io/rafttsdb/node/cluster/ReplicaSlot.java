package io.rafttsdb.node.cluster;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.raft.RaftGroupAdmin.Membership;
import io.rafttsdb.raft.RaftNode;
import io.rafttsdb.raft.ReplicaMetrics.ReplicaMetric;
import io.rafttsdb.raft.ReplicaStatus;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.model.HeadStats;
import io.rafttsdb.storage.model.HeadStats.AttachmentStats;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/** The node's replicas, or why it has none. One thread sets them, any thread reads them. */
public final class ReplicaSlot {

  /** Selects the shard in requests between nodes; defaults to the first. */
  public static final String SHARD_PARAMETER = "shard";

  /** Longer than an election: this node is cut off, or there is no majority. */
  static final Duration LEADERLESS_MAX = Duration.ofSeconds(10);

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
  String refusal() {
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
            + " s: it is cut off from the other members, or a majority of them does not run";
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

  /** The Raft, log and storage metrics of each replica. */
  public record ReplicaSource(ReplicaSlot slot, long headBytesMax) implements MetricSource {

    private static final String PREFIX = "raft_tsdb_";
    private static final double MS = 1e3;

    @Override
    public void collect(MetricSink sink) {
      List<ShardReplica> shards = slot.shards();
      boolean ready = slot.notReadyReason().isEmpty();
      sink.gauge(PREFIX + "ready", "Whether the node can serve.", ready ? 1 : 0);
      sink.gauge(
          PREFIX + "head_bytes_max",
          "Memory that the Heads of all shards may take before writes are turned away.",
          headBytesMax);
      for (ShardReplica replica : shards) {
        MetricSink own = sink.with("shard", Integer.toString(replica.shard()));
        raft(own, replica.status());
        Membership present = replica.membership().present();
        own.gauge(PREFIX + "raft_voters", "Members that vote.", present.voters().size());
        own.gauge(
            PREFIX + "raft_listeners", "Members that do not vote yet.", present.listeners().size());
        head(own, replica.storage().stats());
        long memory = replica.storage().memoryBytes();
        own.gauge(PREFIX + "head_bytes", "Memory that the Head takes.", memory);
        attachments(own, replica.storage().attachmentStats());
        replica.metrics().forEach(metric -> own(own, metric));
      }
    }

    private static void raft(MetricSink sink, ReplicaStatus status) {
      long committed = status.commitIndex();
      long applied = status.appliedIndex();
      sink.gauge(PREFIX + "raft_term", "The current term.", status.term());
      sink.gauge(
          PREFIX + "raft_leader",
          "Whether this node leads.",
          status.role() == ReplicaStatus.Role.LEADER ? 1 : 0);
      sink.gauge(
          PREFIX + "raft_has_leader",
          "Whether this node knows a leader.",
          status.leader() == null ? 0 : 1);
      sink.gauge(PREFIX + "raft_commit_index", "Last entry known to be committed.", committed);
      sink.gauge(PREFIX + "raft_applied_index", "Last entry that queries see.", applied);
      sink.gauge(
          PREFIX + "raft_apply_lag_entries",
          "Entries known to be committed and not applied.",
          Math.max(0, committed - applied));
      sink.gauge(
          PREFIX + "raft_snapshot_index",
          "Last entry of the newest snapshot on this disk; -1 without one.",
          status.snapshotIndex());
    }

    private static void head(MetricSink sink, HeadStats stats) {
      sink.gauge(PREFIX + "head_series", "Series in the Head.", stats.seriesCount());
      sink.gauge(PREFIX + "head_chunks", "Chunks in the Head.", stats.chunkCount());
      sink.gauge(PREFIX + "head_samples", "Samples in the Head.", stats.sampleCount());
      if (stats.sampleCount() > 0) {
        sink.gauge(
            PREFIX + "head_min_time_seconds", "Time of the oldest sample.", stats.minMs() / MS);
        sink.gauge(
            PREFIX + "head_max_time_seconds", "Time of the newest sample.", stats.maxMs() / MS);
      }
    }

    private static void attachments(MetricSink sink, AttachmentStats stats) {
      sink.gauge(PREFIX + "exemplars", "Exemplars kept.", stats.exemplarCount());
      sink.gauge(PREFIX + "exemplars_bytes", "Memory for them.", stats.exemplarBytes());
      sink.gauge(
          PREFIX + "metadata_families",
          "Metric families whose metadata is known.",
          stats.metadataCount());
      sink.gauge(PREFIX + "metadata_bytes", "Memory for it.", stats.metadataBytes());
    }

    private static void own(MetricSink sink, ReplicaMetric metric) {
      double value = metric.value().getAsDouble();
      switch (metric.kind()) {
        case COUNTER -> sink.counter(PREFIX + metric.name(), metric.help(), value);
        case GAUGE -> sink.gauge(PREFIX + metric.name(), metric.help(), value);
      }
    }
  }
}
