package io.rafttsdb.node.shard;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.rafttsdb.node.text.JsonRecords;
import java.util.List;
import java.util.Optional;

/**
 * What a node says about its replicas, for those who split and move shards.
 *
 * @param revision of the newest placement table that the node has acted on
 * @param spareDiskBytes free space beyond the node's reserve
 * @param zone from the node's configuration; empty for none
 * @param heapBytes the most that its Java heap may take
 * @param starved whether it is starved of CPU; release 0.4.0 does not say
 */
public record NodeReport(
    @JsonProperty("member") String memberId,
    long revision,
    long spareDiskBytes,
    long headLimitBytes,
    List<ReplicaReport> replicas,
    String zone,
    long heapBytes,
    @JsonInclude(NON_DEFAULT) @JsonRecords.MayBeAbsent boolean starved) {

  public NodeReport {
    replicas = List.copyOf(replicas);
  }

  /** The report of a node that has enough CPU. */
  public NodeReport(
      String memberId,
      long revision,
      long spareDiskBytes,
      long headLimitBytes,
      List<ReplicaReport> replicas,
      String zone,
      long heapBytes) {
    this(memberId, revision, spareDiskBytes, headLimitBytes, replicas, zone, heapBytes, false);
  }

  /** The report of a node without a zone. */
  public NodeReport(
      String memberId,
      long revision,
      long spareDiskBytes,
      long headLimitBytes,
      List<ReplicaReport> replicas) {
    this(memberId, revision, spareDiskBytes, headLimitBytes, replicas, "", 0);
  }

  public Optional<ReplicaReport> replica(int shard) {
    return replicas.stream().filter(each -> each.shard() == shard).findFirst();
  }
}
