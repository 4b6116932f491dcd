package io.rafttsdb.node.cluster.messages;

import io.rafttsdb.node.placement.MembershipLag;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.RaftGroupAdmin;
import io.rafttsdb.raft.ReplicaStatus;
import io.rafttsdb.raft.ShardReplica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The member list as described in docs/http-api.md. The index is -1 if the log has no membership
 * entry yet.
 */
public record MembersReport(
    String clusterId, long index, boolean settled, String change, List<Line> members) {

  /** Stands for a number that the node does not know. */
  public static final long UNKNOWN = -1;

  public MembersReport {
    members = List.copyOf(members);
  }

  /**
   * One member. The commit index is as the leader knows it; the applied index is reported by the
   * member.
   */
  public record Line(
      Member member,
      String role,
      boolean leads,
      long commitIndex,
      long appliedIndex,
      long lag,
      long silentMs) {}

  public boolean contains(String memberId) {
    return members.stream().anyMatch(line -> line.member().id().equals(memberId));
  }

  /**
   * Whether this membership is at least as new as {@code knownIndex} and lacks the member, which
   * means that a majority has removed it.
   */
  public boolean leavesOut(String memberId, UUID cluster, long knownIndex) {
    return clusterId.equals(cluster.toString())
        && index != Membership.NO_ENTRY
        && index >= knownIndex
        && !contains(memberId);
  }

  /** A report from local state only; does not block. */
  public static MembersReport local(ShardMap shards) {
    return report(shards, "", Map.of());
  }

  /** A report with the applied index of each member; asks them all in parallel. */
  public static MembersReport full(PeerClient peers, ShardMap shards, String change)
      throws InterruptedException {
    Map<String, Long> applied = new HashMap<>();
    ShardReplica replica = shards.home();
    peers
        .states(replica.clusterId(), replica.membership().present().all())
        .forEach((member, state) -> applied.put(member.id(), state.appliedIndex()));
    return report(shards, change, applied);
  }

  private static String following(ShardMap shards) {
    return MembershipLag.lagging(shards)
        .filter(shard -> shard > 0)
        .map(shard -> "shard " + shard + " is applying the membership change")
        .orElse("");
  }

  private static MembersReport report(ShardMap shards, String change, Map<String, Long> applied) {
    ShardReplica replica = shards.home();
    Membership present = replica.membership().present();
    ReplicaStatus status = replica.status();
    Map<String, RaftGroupAdmin.Contact> contacts = replica.membership().contacts();
    List<Line> lines = new ArrayList<>();
    for (Member member : present.all()) {
      boolean isSelf = member.id().equals(replica.self().id());
      RaftGroupAdmin.Contact contact = contacts.get(member.id());
      long appliedIndex =
          isSelf ? status.appliedIndex() : applied.getOrDefault(member.id(), UNKNOWN);
      boolean known = appliedIndex != UNKNOWN;
      lines.add(
          new Line(
              member,
              present.isVoter(member) ? "voter" : "listener",
              member.equals(status.leader()),
              isSelf ? status.commitIndex() : contact == null ? UNKNOWN : contact.commitIndex(),
              appliedIndex,
              known ? Math.max(0, status.commitIndex() - appliedIndex) : UNKNOWN,
              isSelf ? 0 : contact == null ? UNKNOWN : contact.silentMs()));
    }
    return new MembersReport(
        replica.clusterId().toString(),
        present.index(),
        MembershipLag.areSettled(shards),
        change.isEmpty() ? following(shards) : change,
        lines);
  }

  public JsonObject toJson() {
    return new JsonObject()
        .with("clusterId", clusterId)
        .with("index", index)
        .with("settled", settled)
        .with("change", change)
        .with("members", members, MembersReport::json);
  }

  private static JsonObject json(Line line) {
    return new JsonObject()
        .with("name", line.member.name())
        .with("incarnation", line.member.incarnation())
        .with("http", line.member.httpAddress())
        .with("raft", line.member.raftAddress())
        .with("role", line.role)
        .with("leader", line.leads)
        .with("commitIndex", known(line.commitIndex))
        .with("appliedIndex", known(line.appliedIndex))
        .with("lag", known(line.lag))
        .with("silentMs", known(line.silentMs));
  }

  private static @Nullable Long known(long value) {
    return value == UNKNOWN ? null : value;
  }

  public static MembersReport parse(byte[] body) throws IOException {
    return JsonObject.parse(
        body,
        json ->
            new MembersReport(
                json.text("clusterId"),
                json.number("index"),
                json.bool("settled"),
                json.text("change"),
                json.list("members", MembersReport::line)));
  }

  private static Line line(JsonObject json) throws IOException {
    return new Line(
        new Member(
            json.text("name"), json.text("incarnation"), json.text("raft"), json.text("http")),
        json.text("role"),
        json.bool("leader"),
        numberOrUnknown(json, "commitIndex"),
        numberOrUnknown(json, "appliedIndex"),
        numberOrUnknown(json, "lag"),
        numberOrUnknown(json, "silentMs"));
  }

  private static long numberOrUnknown(JsonObject json, String name) throws IOException {
    return json.has(name) ? json.number(name) : UNKNOWN;
  }
}
