package io.rafttsdb.storage.model;

/**
 * One of several Prometheus servers that scrape the same targets and all write here (an HA group),
 * as identified by the labels of its samples.
 *
 * @param cluster the name of the group; only used for reporting
 * @param name the value of the replica label; equal names mean the same sender
 */
public record HaSender(String cluster, String name) implements Comparable<HaSender> {

  /** Limit on the UTF-8 bytes of the cluster and of the name. */
  public static final int TEXT_BYTES_MAX = 256;

  public HaSender {
    Texts.checkEncodable(cluster, "the name of an HA cluster");
    Texts.checkEncodable(name, "the name of an HA sender");
  }

  /** Keeps hash tables fast even if many names have the same hash. */
  @Override
  public int compareTo(HaSender other) {
    int order = name.compareTo(other.name);
    return order != 0 ? order : cluster.compareTo(other.cluster);
  }

  /** Whether both are the same sender. */
  public boolean isSame(HaSender other) {
    return name.equals(other.name);
  }
}
