package io.rafttsdb.node.cluster.replica;

import io.rafttsdb.node.admission.CpuGauge;
import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.cluster.messages.PeerRoutes;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.ReplicaCondition;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ReplicaReport.Group;
import io.rafttsdb.node.shard.ReplicaReport.Log;
import io.rafttsdb.node.shard.ReplicaReport.Size;
import io.rafttsdb.node.shard.ReplicaReport.State;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ReplicaStatus;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Shows the work of the {@link ReplicaKeeper} to the other members and as metrics. Thread-safe. */
public final class ReplicaReports implements MetricSource {
  private final ShardTable table;
  private final DiskGauge disk;
  private final HeadGauge head;
  private final CpuGauge cpu;
  private final String zone;
  private volatile Round last = new Round(KeyValue.ABSENT, List.of());

  /** For each of the last seconds, the applied index by shard. Guarded by this. */
  private final Deque<Map<Integer, Long>> applied = new ArrayDeque<>();

  final LongAdder deleted = new LongAdder();
  final LongAdder restarted = new LongAdder();

  /** The replicas after the keeper has acted on a revision of the table. */
  private record Round(long revision, List<Entry> entries) {}

  record Entry(
      int shard,
      State state,
      String forkHash,
      String problem,
      Path temporary,
      @Nullable Log held) {}

  public ReplicaReports(
      ShardTable table, DiskGauge disk, HeadGauge head, CpuGauge cpu, String zone) {
    this.table = table;
    this.disk = disk;
    this.head = head;
    this.cpu = cpu;
    this.zone = zone;
  }

  public void register(Router.Builder router, PeerTransport transport) {
    PeerRoutes.REPORT.register(router, _ -> report());
    CopyEndpoint.register(router, new ShardLeaders(table, transport));
  }

  void update(long revision, List<Entry> entries) {
    last = new Round(revision, List.copyOf(entries));
  }

  private HttpReply report() {
    Round round = last;
    ShardMap shards = table.current();
    if (shards.isEmpty() || round.entries.isEmpty()) {
      return HttpReply.unavailable(table.refusal());
    }
    List<ReplicaReport> replicas =
        round.entries.stream()
            .map(entry -> report(entry, shards).withLog(log(entry, shards)))
            .toList();
    return PeerRoutes.REPORT.reply(
        new NodeReport(
            shards.self().id(),
            round.revision,
            disk.bytes(),
            head.ownLimitBytes(),
            replicas,
            zone,
            Runtime.getRuntime().maxMemory(),
            cpu.measured().isStarved()));
  }

  private static @Nullable Log log(Entry entry, ShardMap shards) {
    ShardReplica replica = shards.replica(entry.shard).orElse(null);
    if (replica == null || replica.isDismissed()) {
      return entry.held;
    }
    LogPosition last = replica.lastEntry();
    return new Log(last.term(), last.index(), replica.membership().leaderSilenceMs());
  }

  private ReplicaReport report(Entry entry, ShardMap shards) {
    ShardReplica replica = shards.replica(entry.shard).orElse(null);
    if (replica != null && !replica.isDismissed()) {
      return new ReplicaReport(
              entry.shard,
              State.RUNNING,
              entry.forkHash,
              entry.problem,
              group(replica),
              size(replica))
          .with(condition(replica));
    }
    State state = entry.state == State.RUNNING ? State.STARTING : entry.state;
    Size size =
        state == State.COPYING
            ? new Size(0, 0, arrivedBytes(entry.temporary.toFile()), 0, 0, 0)
            : Size.NONE;
    return new ReplicaReport(entry.shard, state, entry.forkHash, entry.problem, Group.NONE, size);
  }

  /** Call once a second. */
  synchronized void noteProgress() {
    applied.addLast(
        table.localReplicas().stream()
            .collect(
                Collectors.toMap(ShardReplica::shard, each -> each.storage().publishedIndex())));
    if (applied.size() > ReplicaCondition.LAG_MAX.toSeconds()) {
      applied.removeFirst();
    }
  }

  private synchronized long dueIndex(int shard) {
    return applied.isEmpty() ? -1 : applied.getFirst().getOrDefault(shard, -1L);
  }

  private ReplicaCondition condition(ShardReplica replica) {
    List<Ulid> missing = replica.files().missingBlocks();
    return new ReplicaCondition(
        dueIndex(replica.shard()),
        replica.membership().leaderSilenceMs(),
        missing.size(),
        missing.stream().limit(ReplicaCondition.NAMED_MAX).map(Ulid::toString).toList(),
        replica.files().fetchedBytes(),
        disk.state().level() == DiskGauge.DiskState.Level.FULL);
  }

  private static Group group(ShardReplica replica) {
    ReplicaStatus status = replica.status();
    Membership members = replica.membership().present();
    return new Group(
        replica.isLeader(),
        status.ready(),
        replica.storage().seal().isPresent(),
        status.appliedIndex(),
        members.voters().stream().map(Member::id).toList(),
        members.settled() && members.listeners().isEmpty());
  }

  private static Size size(ShardReplica replica) {
    ShardReader storage = replica.storage();
    Manifest manifest = storage.manifest();
    List<ManifestPart> blocks = manifest.parts().stream().filter(ManifestPart::isBuilt).toList();
    return new Size(
        storage.stats().seriesCount(),
        storage.memoryBytes(),
        blocks.stream().mapToLong(ManifestPart::sizeBytes).sum(),
        blocks.stream().mapToLong(ManifestPart::sizeBytes).max().orElse(0),
        manifest.inheritedBlocks().size(),
        blocks.stream().filter(block -> !replica.hasBlock(block.ulid())).count(),
        manifest.share(facts -> facts.sizeBytes()),
        replica.files().repeatedBytes(),
        storage.labelCounts().spread());
  }

  /** Files may vanish meanwhile. Snapshots only link to what is counted elsewhere. */
  private static long arrivedBytes(File file) {
    File[] inside = file.listFiles((_, name) -> !name.equals("snapshots"));
    return inside == null
        ? file.length()
        : Stream.of(inside).mapToLong(ReplicaReports::arrivedBytes).sum();
  }

  @Override
  public void collect(MetricSink sink) {
    sink.gauge(
        "raft_tsdb_replicas_lost",
        "Shards that count on this node, which has no usable files of them.",
        count(State.LOST));
    sink.gauge(
        "raft_tsdb_replicas_copying",
        "Replicas that this node is copying, or waiting to copy.",
        count(State.COPYING));
    sink.gauge(
        "raft_tsdb_replicas_stopped",
        "Replicas that are on this disk and should run, but do not.",
        count(State.STARTING));
    sink.counter(
        "raft_tsdb_replicas_deleted_total",
        "Replicas deleted after a split or a move.",
        deleted.sum());
    sink.counter(
        "raft_tsdb_replica_restarts_total",
        "Times that a single replica was stopped to be started again.",
        restarted.sum());
  }

  private long count(State state) {
    return last.entries.stream().filter(entry -> entry.state == state).count();
  }
}
