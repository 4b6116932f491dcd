package io.rafttsdb.node.scale;

import io.rafttsdb.node.cluster.PeerClient;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The placement table, and what the nodes reported after it was read.
 *
 * @param reports by member id; without the nodes that did not answer
 */
record ClusterView(Placement placement, Membership members, Map<String, NodeReport> reports) {

  static ClusterView collect(ShardMap shards, PeerClient peers) throws InterruptedException {
    Placement placement = shards.placement();
    Membership members = shards.members();
    return new ClusterView(placement, members, peers.reports(shards.clusterId(), members.all()));
  }

  ClusterView with(Placement other) {
    return new ClusterView(other, members, reports);
  }

  Optional<ReplicaReport> replica(String memberId, int shard) {
    return Optional.ofNullable(reports.get(memberId)).flatMap(report -> report.replica(shard));
  }

  Stream<ReplicaReport> replicas(int shard) {
    return reports.values().stream().flatMap(report -> report.replica(shard).stream());
  }

  /** The member that leads a shard; the furthest one if a deposed leader still claims to. */
  Optional<String> leader(int shard) {
    return reports.keySet().stream()
        .filter(id -> replica(id, shard).filter(each -> each.group().isLeader()).isPresent())
        .max(
            Comparator.comparingLong(
                id -> replica(id, shard).orElseThrow().group().appliedIndex()));
  }

  /** The series in a shard's Head; 0 if no replica answered. */
  long series(int shard) {
    return replicas(shard).mapToLong(replica -> replica.size().series()).max().orElse(0);
  }

  String nameOf(String memberId) {
    return members.all().stream()
        .filter(member -> member.id().equals(memberId))
        .map(Member::name)
        .findFirst()
        .orElse(memberId);
  }
}
