package io.rafttsdb.node.backup;

import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.raft.Member;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Chooses the node for a job. The placement table is not enough: it also lists nodes that are down,
 * and those still receiving a replica, which would refuse the job for all of its shards.
 *
 * @param reports by member id, of the holders that have just answered
 */
record HolderChoice(Map<String, NodeReport> reports) {

  record Chosen(Member node, List<Integer> shards) {}

  /**
   * Picks a holder of the first shard, and gives it as many of the others as possible, since each
   * node gets a whole copy of an imported block. One that is not known to vote is the last resort,
   * and gets only the first.
   */
  Optional<Chosen> among(List<Member> holders, List<Integer> shards) {
    int first = shards.getFirst();
    return holders.stream()
        .filter(node -> votes(node, first))
        .map(node -> new Chosen(node, shards.stream().filter(shard -> votes(node, shard)).toList()))
        .max(Comparator.comparingInt(chosen -> chosen.shards().size()))
        .or(() -> holders.stream().findFirst().map(node -> new Chosen(node, List.of(first))));
  }

  private boolean votes(Member node, int shard) {
    return Optional.ofNullable(reports.get(node.id()))
        .flatMap(report -> report.replica(shard))
        .filter(replica -> replica.group().voters().contains(node.id()))
        .isPresent();
  }
}
