package io.rafttsdb.storage.model;

/**
 * One of several Prometheus servers that scrape the same targets and all write here (an HA group),
 * as identified by the labels of its samples.
 *
 * @param cluster the name of the group; only used for reporting
 * @param name the value of the replica label; equal names mean the same sender
 */
public record Replica(String cluster, String name) {

  /** Limit on the UTF-8 bytes of the cluster and of the name. */
  public static final int TEXT_BYTES_MAX = 256;

  /** Whether both are the same sender. */
  public boolean isSame(Replica other) {
    return name.equals(other.name);
  }
}
