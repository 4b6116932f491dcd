package io.rafttsdb.node.cluster.health;

import io.rafttsdb.node.admission.ClockGauge;
import io.rafttsdb.node.admission.ClockGauge.ClockVerdict;
import io.rafttsdb.node.admission.CpuGauge;
import io.rafttsdb.node.admission.CpuGauge.CpuWait;
import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.cluster.bootstrap.Bootstrap;
import io.rafttsdb.node.cluster.bootstrap.StartExchange;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.Identity.ClusterMember;
import io.rafttsdb.node.cluster.messages.BriefStatus;
import io.rafttsdb.node.cluster.messages.PeerRoutes;
import io.rafttsdb.node.cluster.messages.StatusReport;
import io.rafttsdb.node.cluster.messages.StatusReport.Leader;
import io.rafttsdb.node.cluster.messages.StatusReport.Machine;
import io.rafttsdb.node.cluster.messages.StatusReport.OfShard;
import io.rafttsdb.node.cluster.messages.StatusReport.Peer;
import io.rafttsdb.node.cluster.messages.StatusReport.Raft;
import io.rafttsdb.node.cluster.messages.StatusReport.Stored;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.placement.Replacements;
import io.rafttsdb.node.security.NodeSecurity;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaStatus;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code GET /api/v1/cluster/status}. The top-level Raft fields describe the first shard, or the
 * one that the parameter {@code shard} names; {@code shards} lists all of them.
 */
public record StatusEndpoint(
    Bootstrap bootstrap,
    StartExchange starts,
    ShardTable table,
    DiskGauge disk,
    ClockGauge clock,
    CpuGauge cpu,
    HeadGauge head,
    PeerMonitor monitor,
    @Nullable NodeSecurity security,
    int leaderPriority) {

  public void register(Router.Builder router) {
    PeerRoutes.STATUS.register(
        router,
        request ->
            "true".equals(request.parameter(PeerRoutes.BRIEF_PARAMETER))
                ? brief(request)
                : status(request));
  }

  private HttpReply brief(HttpRequest request) {
    starts.checkRemembered(request);
    ReplicaStatus raft = table.replica(request).map(ShardReplica::status).orElse(null);
    return PeerRoutes.STATUS.reply(
        new BriefStatus(
            bootstrap.identity() instanceof Identity.Joined joined
                ? joined.self().incarnation()
                : null,
            raft == null ? "none" : name(raft.role()),
            raft == null ? -1 : raft.appliedIndex(),
            table.isReady(),
            table.isStopping(),
            leaderPriority,
            name(disk.state().level()),
            name(clock.verdict().kind()),
            head.ownLimitBytes(),
            clock.timeMs(),
            monitor.shardView().orElse(null)));
  }

  private HttpReply status(HttpRequest request) {
    ShardReplica replica = table.replica(request).orElse(null);
    ShardMap shards = table.current();
    Identity identity = bootstrap.identity();
    Identity.Joined joined = identity instanceof Identity.Joined here ? here : null;
    String reason = Replacements.notReadyReason(table);
    String version = StatusEndpoint.class.getPackage().getImplementationVersion();
    return HttpReply.json(
        new StatusReport(
            bootstrap.name(),
            joined == null ? null : joined.clusterId().toString(),
            joined == null ? null : joined.self().incarnation(),
            replica == null ? noReplica(null) : raft(replica.status()),
            reason.isEmpty(),
            reason,
            replica == null ? Stored.NONE : stored(replica, shards),
            version == null ? "(not from a jar)" : version,
            leaderPriority,
            machine(),
            shards(shards),
            replica == null ? members(identity) : members(replica),
            beginningMs(shards),
            shards.hasScaledOut() ? true : null,
            security == null ? null : security.report(),
            heldBackBy(shards)));
  }

  private static @Nullable List<String> heldBackBy(ShardMap shards) {
    List<String> leaders =
        shards.localReplicas().stream()
            .flatMap(replica -> replica.heldBackBy().stream())
            .map(Member::name)
            .distinct()
            .toList();
    return leaders.isEmpty() ? null : leaders;
  }

  private Stored stored(ShardReplica replica, ShardMap shards) {
    return new Stored(
        replica.storage().clusterVersion(),
        sum(shards, HeadStats::seriesCount),
        sum(shards, HeadStats::sampleCount),
        blocks(shards).size(),
        bytesPerSample(shards),
        blockEncoding(),
        replica.checks().agreedIndex(),
        owners(shards).mapToLong(each -> each.checks().scrubbedMs()).min().orElse(0),
        warning(shards));
  }

  private Machine machine() {
    ClockVerdict verdict = clock.verdict();
    CpuWait wait = cpu.measured();
    return new Machine(
        name(disk.state().level()),
        name(head.room().level()),
        head.ownBytes(),
        head.ownLimitBytes(),
        head.filledBy(),
        name(verdict.kind()),
        verdict.kind() == ClockVerdict.Kind.UNKNOWN ? null : verdict.offsetMs(),
        clock.timeMs(),
        wait.isStarved() ? "starved" : "enough",
        Math.round(wait.share() * 100) / 100.0);
  }

  private static @Nullable Long beginningMs(ShardMap shards) {
    return owners(shards)
        .map(shard -> shard.storage().manifest().beginning().atMs())
        .filter(ms -> ms != Long.MIN_VALUE)
        .min(Long::compare)
        .orElse(null);
  }

  /** A shard's position in the list is its number, so the list has gaps after a split. */
  private static List<OfShard> shards(ShardMap shards) {
    int last = shards.routes().shards().stream().max(Integer::compare).orElse(-1);
    return IntStream.rangeClosed(0, last).mapToObj(shard -> shard(shards, shard)).toList();
  }

  private static OfShard shard(ShardMap shards, int shard) {
    return new OfShard(
        shards.replica(shard).map(replica -> raft(replica.status())).orElse(noReplica(-1L)),
        shards.routes().pieceOf(shard).map(Object::toString).orElse(null));
  }

  private static Raft noReplica(@Nullable Long snapshotIndex) {
    return new Raft("none", null, 0, -1, -1, snapshotIndex);
  }

  /** Without the parent of a split, whose series would count twice. */
  private static Stream<ShardReplica> owners(ShardMap shards) {
    return shards.routes().shards().stream().flatMap(shard -> shards.replica(shard).stream());
  }

  private static String warning(ShardMap shards) {
    return shards.localReplicas().stream()
        .filter(shard -> !shard.checks().warning().isEmpty())
        .map(shard -> "shard " + shard.shard() + ": " + shard.checks().warning())
        .collect(Collectors.joining("; "));
  }

  private static String name(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  /** The children of a split share the blocks that they inherited, so those count once. */
  private static List<ManifestPart> blocks(ShardMap shards) {
    List<ManifestPart> blocks = new ArrayList<>();
    Set<String> inherited = new HashSet<>();
    for (ShardReplica shard : owners(shards).toList()) {
      Manifest manifest = shard.storage().manifest();
      for (ManifestPart part : manifest.parts()) {
        if (manifest.sharers(part) == 1 || inherited.add(part.ulid().toString())) {
          blocks.add(part);
        }
      }
    }
    return blocks;
  }

  private @Nullable String blockEncoding() {
    Settings settings = table.settings();
    return settings == null ? null : settings.history().blockEncoding().toString();
  }

  /** Rounded to three decimals; null until a block is built. */
  private static @Nullable Double bytesPerSample(ShardMap shards) {
    double bytes = ManifestPart.bytesPerSample(blocks(shards));
    return bytes == 0 ? null : Math.round(bytes * 1000) / 1000.0;
  }

  private static long sum(ShardMap shards, ToLongFunction<HeadStats> of) {
    return owners(shards).mapToLong(shard -> of.applyAsLong(shard.storage().stats())).sum();
  }

  private static Raft raft(ReplicaStatus status) {
    Member leader = status.leader();
    return new Raft(
        name(status.role()),
        leader == null ? null : new Leader(leader.name(), leader.httpAddress()),
        status.term(),
        status.commitIndex(),
        status.appliedIndex(),
        status.snapshotIndex());
  }

  private static List<Peer> members(ShardReplica replica) {
    return replica.membership().present().all().stream()
        .map(member -> new Peer(member.name(), member.httpAddress(), member.raftAddress()))
        .toList();
  }

  private List<Peer> members(Identity identity) {
    List<MemberAddress> members =
        identity instanceof Identity.Joined joined
            ? joined.members().stream().map(ClusterMember::address).toList()
            : bootstrap.configuredMembers();
    return members.stream()
        .map(member -> new Peer(member.name(), "" + member.http(), "" + member.raft()))
        .toList();
  }
}
