package io.rafttsdb.node.cluster.moves;

import java.util.List;

/** The placement table as docs/http-api.md describes it, with the nodes' names. */
public record PlacementRows(long revision, List<Row> shards) {

  public record Row(int shard, int piece, int of, List<String> wanted, List<String> holders) {}
}
