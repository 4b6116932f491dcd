package io.rafttsdb.node.cluster.messages;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.rafttsdb.node.placement.MembershipLag;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.RaftGroupAdmin;
import io.rafttsdb.raft.ReplicaStatus;
import io.rafttsdb.raft.ShardReplica;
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

  public MembersReport {
    members = List.copyOf(members);
  }

  /**
   * One member. The commit index is as the leader knows it; the applied index is reported by the
   * member. What this node does not know is null.
   */
  public record Line(
      String name,
      String incarnation,
      String http,
      String raft,
      String role,
      @JsonProperty("leader") boolean leads,
      @Nullable Long commitIndex,
      @Nullable Long appliedIndex,
      @Nullable Long lag,
      @Nullable Long silentMs) {

    public Member member() {
      return new Member(name, incarnation, raft, http);
    }
  }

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
      long appliedIndex = isSelf ? status.appliedIndex() : applied.getOrDefault(member.id(), -1L);
      long commitIndex =
          isSelf ? status.commitIndex() : contact == null ? -1 : contact.commitIndex();
      long silentMs = isSelf ? 0 : contact == null ? -1 : contact.silentMs();
      lines.add(
          new Line(
              member.name(),
              member.incarnation(),
              member.httpAddress(),
              member.raftAddress(),
              present.isVoter(member) ? "voter" : "listener",
              member.equals(status.leader()),
              known(commitIndex),
              known(appliedIndex),
              appliedIndex == -1 ? null : Math.max(0, status.commitIndex() - appliedIndex),
              known(silentMs)));
    }
    return new MembersReport(
        replica.clusterId().toString(),
        present.index(),
        MembershipLag.areSettled(shards),
        change.isEmpty() ? following(shards) : change,
        lines);
  }

  private static @Nullable Long known(long value) {
    return value == -1 ? null : value;
  }
}
