package io.rafttsdb.bench;

import io.rafttsdb.bench.RunningContender.Scrape;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Locale;

/**
 * What the nodes of a cluster have done for writes so far. Unlike times, these hardly depend on the
 * machine.
 */
record WriteCounts(double entries, double forwarded) {
  static final WriteCounts NONE = new WriteCounts(0, 0);

  static WriteCounts of(List<URI> nodes) throws IOException {
    double entries = 0;
    double forwarded = 0;
    for (URI node : nodes) {
      Scrape metrics = Scrape.of(node);
      entries += metrics.value("raft_tsdb_raft_entries_submitted_total");
      forwarded += metrics.sum("raft_tsdb_write_forwarded_total").orElse(0.0);
    }
    return new WriteCounts(entries, forwarded);
  }

  String since(WriteCounts before, double seconds, int shards, double rate) {
    return String.format(
        Locale.ROOT,
        "%.1f entries a second and shard, %.2f forwarded messages a request",
        (entries - before.entries) / seconds / shards,
        (forwarded - before.forwarded) / seconds / rate);
  }
}
