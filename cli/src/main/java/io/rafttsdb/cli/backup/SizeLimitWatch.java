package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.backup.RetentionCheck.Span;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterShard;
import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Notices when the cluster goes over the retention size while blocks are added. A node refuses a
 * block that does not fit, but new samples take space too.
 */
final class SizeLimitWatch {

  private final ClusterClient cluster;
  private final long limitBytes;
  private final Map<Integer, Long> oldestMs = new HashMap<>();
  private boolean isExceeded;

  SizeLimitWatch(ClusterClient cluster, Settings settings) {
    this.cluster = cluster;
    this.limitBytes = settings.retentionBytes();
  }

  /** Call after each block. The limit is exceeded, or was and a shard has lost its oldest block. */
  void look() throws IOException, InterruptedException {
    if (limitBytes == Settings.UNLIMITED) {
      return;
    }
    long totalBytes = 0;
    for (Map.Entry<ClusterShard, List<Span>> each :
        RetentionCheck.blocksByShard(cluster).entrySet()) {
      ClusterShard shard = each.getKey();
      List<Span> blocks = each.getValue();
      long bytes = blocks.stream().mapToLong(Span::sizeBytes).sum();
      long minMs = blocks.stream().mapToLong(Span::minMs).min().orElse(Long.MAX_VALUE);
      totalBytes += bytes;
      isExceeded |=
          totalBytes > limitBytes || minMs > oldestMs.getOrDefault(shard.number(), Long.MAX_VALUE);
      oldestMs.put(shard.number(), minMs);
    }
  }

  boolean isExceeded() {
    return isExceeded;
  }
}
