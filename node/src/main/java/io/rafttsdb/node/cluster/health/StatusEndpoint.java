package io.rafttsdb.node.cluster.health;

import io.rafttsdb.node.admission.ClockGauge;
import io.rafttsdb.node.admission.ClockGauge.ClockVerdict;
import io.rafttsdb.node.admission.CpuGauge;
import io.rafttsdb.node.admission.CpuGauge.CpuWait;
import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.admission.HeadGauge.HeadRoom;
import io.rafttsdb.node.cluster.bootstrap.Bootstrap;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.Identity.ClusterMember;
import io.rafttsdb.node.cluster.messages.PeerPaths;
import io.rafttsdb.node.cluster.messages.ShardSummary;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.text.JsonObject;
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
    ShardTable table,
    DiskGauge disk,
    ClockGauge clock,
    CpuGauge cpu,
    HeadGauge head,
    PeerMonitor monitor,
    int leaderPriority) {

  public void register(Router.Builder router) {
    router.get(
        "/api/v1/cluster/status",
        Access.READ,
        request ->
            "true".equals(request.parameter(PeerPaths.BRIEF_PARAMETER))
                ? brief(request)
                : status(request));
  }

  /** What each voter asks of every other once a second. */
  private HttpReply brief(HttpRequest request) {
    ReplicaStatus raft = table.replica(request).map(ShardReplica::status).orElse(null);
    JsonObject brief =
        new JsonObject()
            .with(
                "incarnation",
                bootstrap.identity() instanceof Identity.Joined joined
                    ? joined.self().incarnation()
                    : null)
            .with("role", raft == null ? "none" : name(raft.role()))
            .with("appliedIndex", raft == null ? -1 : raft.appliedIndex())
            .with("ready", table.isReady())
            .with("leaderPriority", leaderPriority)
            .with("disk", name(disk.state().level()))
            .with("headBytesMax", head.ownLimitBytes())
            .with("timeMs", clock.timeMs());
    monitor.shardView().ifPresent(view -> brief.with(ShardSummary.FIELD, view.toJson()));
    return HttpReply.json(brief);
  }

  private HttpReply status(HttpRequest request) {
    ShardReplica replica = table.replica(request).orElse(null);
    ShardMap shards = table.current();
    Identity identity = bootstrap.identity();
    Identity.Joined joined = identity instanceof Identity.Joined here ? here : null;
    JsonObject status =
        new JsonObject()
            .with("node", bootstrap.name())
            .with("clusterId", joined == null ? null : joined.clusterId())
            .with("incarnation", joined == null ? null : joined.self().incarnation());
    if (replica == null) {
      noReplica(status);
    } else {
      raft(status, replica.status());
    }
    String reason = table.notReadyReason();
    status.with("ready", reason.isEmpty()).with("reason", reason);
    if (replica != null) {
      status
          .with("clusterVersion", replica.storage().clusterVersion())
          .with("series", sum(shards, HeadStats::seriesCount))
          .with("samples", sum(shards, HeadStats::sampleCount))
          .with("blocks", blocks(shards).size())
          .with("bytesPerSample", bytesPerSample(shards))
          .with("blockEncoding", blockEncoding())
          .with("agreedIndex", replica.checks().agreedIndex())
          .with(
              "scrubbedMs",
              owners(shards).mapToLong(each -> each.checks().scrubbedMs()).min().orElse(0))
          .with("warning", warning(shards));
    }
    String version = StatusEndpoint.class.getPackage().getImplementationVersion();
    HeadRoom room = head.room();
    ClockVerdict verdict = clock.verdict();
    CpuWait wait = cpu.measured();
    status
        .with("version", version == null ? "(not from a jar)" : version)
        .with("leaderPriority", leaderPriority)
        .with("disk", name(disk.state().level()))
        .with("head", name(room.level()))
        .with("headBytes", head.ownBytes())
        .with("headBytesMax", head.ownLimitBytes())
        .with("headFilledBy", head.filledBy())
        .with("clock", name(verdict.kind()))
        .with(
            "clockOffsetMs",
            verdict.kind() == ClockVerdict.Kind.UNKNOWN ? null : verdict.offsetMs())
        .with("timeMs", clock.timeMs())
        .with("cpu", wait.isStarved() ? "starved" : "enough")
        .with("cpuWait", Math.round(wait.share() * 100) / 100.0)
        .with("shards", shards(shards))
        .with("members", replica == null ? members(identity) : members(replica));
    owners(shards)
        .mapToLong(shard -> shard.storage().manifest().beginning().atMs())
        .filter(ms -> ms != Long.MIN_VALUE)
        .min()
        .ifPresent(ms -> status.with("beginningMs", ms));
    if (shards.hasStoredPlacement()) {
      status.with("scaledOut", true);
    }
    return HttpReply.json(status);
  }

  /** A shard's position in the list is its number, so the list has gaps after a split. */
  private static List<JsonObject> shards(ShardMap shards) {
    int last = shards.routes().shards().stream().max(Integer::compare).orElse(-1);
    return IntStream.rangeClosed(0, last).mapToObj(shard -> shard(shards, shard)).toList();
  }

  private static JsonObject shard(ShardMap shards, int shard) {
    return shards
        .replica(shard)
        .map(replica -> raft(new JsonObject(), replica.status()))
        .orElseGet(() -> noReplica(new JsonObject()).with("snapshotIndex", -1))
        .with("piece", shards.routes().pieceOf(shard).orElse(null));
  }

  private static JsonObject noReplica(JsonObject json) {
    return json.with("role", "none")
        .with("leader", null)
        .with("term", 0)
        .with("commitIndex", -1)
        .with("appliedIndex", -1);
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

  private static JsonObject member(String name, String http, String raft) {
    return new JsonObject().with("name", name).with("http", http).with("raft", raft);
  }

  private static JsonObject raft(JsonObject json, ReplicaStatus status) {
    Member leader = status.leader();
    return json.with("role", name(status.role()))
        .with(
            "leader",
            leader == null
                ? null
                : new JsonObject().with("name", leader.name()).with("http", leader.httpAddress()))
        .with("term", status.term())
        .with("commitIndex", status.commitIndex())
        .with("appliedIndex", status.appliedIndex())
        .with("snapshotIndex", status.snapshotIndex());
  }

  private static List<JsonObject> members(ShardReplica replica) {
    return replica.membership().present().all().stream()
        .map(member -> member(member.name(), member.httpAddress(), member.raftAddress()))
        .toList();
  }

  private List<JsonObject> members(Identity identity) {
    List<MemberAddress> members =
        identity instanceof Identity.Joined joined
            ? joined.members().stream().map(ClusterMember::address).toList()
            : bootstrap.configuredMembers();
    return members.stream()
        .map(member -> member(member.name(), "" + member.http(), "" + member.raft()))
        .toList();
  }
}
