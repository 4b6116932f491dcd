package io.rafttsdb.node.cluster.members;

import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.Identity.ClusterMember;
import io.rafttsdb.node.cluster.messages.MembersReport;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Detects that this node was removed from the cluster. When the leader dismisses it or is silent,
 * the node asks the other members, and believes one that has a later, settled membership without
 * it. Such an entry is written only after a majority has the change.
 */
public record MembershipWatch(PeerClient peers, Identity.Joined identity, ShardTable table) {

  private static final Duration PERIOD = Duration.ofSeconds(1);
  private static final Duration SILENCE_MAX = Duration.ofSeconds(5);

  /** How long the other shards may take to follow the first one. */
  private static final Duration FOLLOW_MAX = Duration.ofMinutes(2);

  public enum End {
    /** This node was removed from the cluster. */
    REMOVED,
    /** Raft has stopped, but no member reports that this node was removed. */
    STOPPED,
    /** The leader has ordered this node to set files aside. */
    HEALING
  }

  /** Blocks while the node is a member, or on its way to become one. */
  public End awaitEnd(Runnable everySecond, BooleanSupplier isToBeHealed)
      throws InterruptedException {
    boolean wasMember = identity.origin() == Identity.Origin.FOUNDED;
    int stoppedRounds = 0;
    while (true) {
      Pause.of(PERIOD);
      everySecond.run();
      if (isToBeHealed.getAsBoolean()) {
        return End.HEALING;
      }
      ShardReplica replica = table.home().orElse(null);
      if (replica == null) {
        continue; // it is restarting
      }
      Membership own = replica.membership().present();
      boolean dismissed = replica.isDismissed();
      boolean waits = replica.isWaitingToBegin();
      wasMember |=
          dismissed || (own.index() != Membership.NO_ENTRY && own.contains(identity.memberId()));
      boolean silent = replica.membership().leaderSilenceMs() > SILENCE_MAX.toMillis();
      if ((dismissed || waits || silent) && wasMember && isRemoved(own)) {
        return End.REMOVED;
      }
      if (dismissed && isListener(own)) {
        replica.membership().reportDemotion();
      }
      stoppedRounds = dismissed ? stoppedRounds + 1 : 0;
      if (stoppedRounds > (table.shardCount() == 1 ? SILENCE_MAX : FOLLOW_MAX).toSeconds()) {
        return End.STOPPED;
      }
    }
  }

  private boolean isRemoved(Membership own) throws InterruptedException {
    for (String http : others(own)) {
      Optional<MembersReport> report = peers.members(identity.clusterId(), http);
      if (report.isPresent()
          && (report.get().settled() || isDrained())
          && report.get().leavesOut(identity.memberId(), identity.clusterId(), own.index())) {
        return true;
      }
    }
    return false;
  }

  /** The leader also dismisses a node that asks for votes because it has missed its demotion. */
  private boolean isListener(Membership own) throws InterruptedException {
    for (String http : others(own)) {
      if (peers
          .members(identity.clusterId(), http)
          .filter(report -> report.index() > own.index())
          .stream()
          .flatMap(report -> report.members().stream())
          .anyMatch(line ->
              line.member().id().equals(identity.memberId()) && line.role().equals("listener"))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether this node has no series left. Then it may stop without waiting for the moves of other
   * nodes, which also keep the list of members unsettled.
   */
  private boolean isDrained() {
    ShardMap shards = table.current();
    return !shards.isEmpty()
        && shards.placement().row(Placement.HOME_SHARD).isEmpty()
        && shards.placement().rows().stream()
            .noneMatch(row -> row.holders().contains(identity.memberId()));
  }

  /** HTTP addresses of the other members, both current and from when this node joined. */
  private Set<String> others(Membership own) {
    Set<String> others = new LinkedHashSet<>();
    for (Member member : own.all()) {
      others.add(member.httpAddress());
    }
    for (ClusterMember member : identity.members()) {
      others.add(member.address().http().toString());
    }
    others.remove(identity.self().address().http().toString());
    return others;
  }
}
