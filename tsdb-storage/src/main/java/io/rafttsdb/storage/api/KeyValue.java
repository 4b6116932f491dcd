package io.rafttsdb.storage.api;

/**
 * A key-value pair that a shard stores beside its samples, for cluster state that is not a series.
 *
 * @param revision that of the {@link Transaction} that wrote it, starting at 1
 */
public record KeyValue(String key, String value, long revision) {

  /** The revision of a key that has no value. */
  public static final long ABSENT = 0;

  /** Like the limit on values, in Java chars, and part of the format. */
  public static final int KEY_LENGTH_MAX = 1 << 10;

  public static final int VALUE_LENGTH_MAX = 2 << 20;

  /** Of all keys and values of a shard together. */
  public static final int ALL_LENGTH_MAX = 32 << 20;

  /** The key of the cluster's placement table, in shard 0. */
  public static final String PLACEMENT_KEY = "placement";
}
