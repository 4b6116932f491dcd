package io.rafttsdb.cli;

import io.rafttsdb.cli.RetentionCheck.Span;
import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/**
 * Notices when a shard goes over its share of the retention size while blocks are added. A node
 * refuses a block that does not fit, but release 0.1.0 does not, and new samples take space too.
 */
final class SizeLimitWatch {

  private final ClusterOptions cluster;
  private final long limitBytes;
  private final long[] oldestMs;
  private boolean isExceeded;

  SizeLimitWatch(ClusterOptions cluster, Settings settings, int shards) {
    this.cluster = cluster;
    this.limitBytes = settings.retentionBytes();
    this.oldestMs = new long[shards];
    Arrays.fill(oldestMs, Long.MAX_VALUE);
  }

  /** Call after each block. A shard is over its share, or was and has lost its oldest block. */
  void look() throws IOException, InterruptedException {
    if (limitBytes == Settings.UNLIMITED) {
      return;
    }
    for (int shard = 0; shard < oldestMs.length; shard++) {
      List<Span> blocks = RetentionCheck.blocksOf(cluster, shard);
      long bytes = blocks.stream().mapToLong(Span::sizeBytes).sum();
      long minMs = blocks.stream().mapToLong(Span::minMs).min().orElse(Long.MAX_VALUE);
      isExceeded |= bytes > limitBytes / oldestMs.length || minMs > oldestMs[shard];
      oldestMs[shard] = minMs;
    }
  }

  boolean isExceeded() {
    return isExceeded;
  }
}
