package io.rafttsdb.cli;

import io.rafttsdb.cli.RetentionCheck.Span;
import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Notices when a shard goes over its share of the retention size while blocks are added. A node
 * refuses a block that does not fit, but release 0.1.0 does not, and new samples take space too.
 */
final class SizeLimitWatch {

  private final ClusterOptions cluster;
  private final long limitBytes;
  private final Map<Integer, Long> oldestMs = new HashMap<>();
  private boolean isExceeded;

  SizeLimitWatch(ClusterOptions cluster, Settings settings) {
    this.cluster = cluster;
    this.limitBytes = settings.retentionBytes();
  }

  /** Call after each block. A shard is over its share, or was and has lost its oldest block. */
  void look() throws IOException, InterruptedException {
    if (limitBytes == Settings.UNLIMITED) {
      return;
    }
    for (Map.Entry<ClusterShard, List<Span>> each :
        RetentionCheck.blocksByShard(cluster).entrySet()) {
      ClusterShard shard = each.getKey();
      List<Span> blocks = each.getValue();
      long bytes = blocks.stream().mapToLong(Span::sizeBytes).sum();
      long minMs = blocks.stream().mapToLong(Span::minMs).min().orElse(Long.MAX_VALUE);
      isExceeded |=
          bytes > limitBytes / shard.pieces()
              || minMs > oldestMs.getOrDefault(shard.number(), Long.MAX_VALUE);
      oldestMs.put(shard.number(), minMs);
    }
  }

  boolean isExceeded() {
    return isExceeded;
  }
}
