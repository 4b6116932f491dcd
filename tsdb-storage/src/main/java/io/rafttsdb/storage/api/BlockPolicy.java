package io.rafttsdb.storage.api;

/**
 * The rate limit for background reads and, separately, writes of blocks, and the number of shards
 * that share the retention size.
 */
public record BlockPolicy(long bytesPerSecond, int shards) {

  public static final BlockPolicy DEFAULT = new BlockPolicy(64L << 20, 1);

  public BlockPolicy {
    if (bytesPerSecond <= 0 || shards < 1) {
      throw new IllegalArgumentException(
          "invalid block policy: " + bytesPerSecond + " bytes a second, " + shards + " shards");
    }
  }

  public long shareOf(long retentionBytes) {
    return retentionBytes == Settings.UNLIMITED
        ? retentionBytes
        : Math.max(1, retentionBytes / shards);
  }

  /** The policy for one of several shards, which share the node's rate evenly. */
  public BlockPolicy ofOne(int ofShards) {
    return new BlockPolicy(Math.max(1, bytesPerSecond / ofShards), ofShards);
  }
}
