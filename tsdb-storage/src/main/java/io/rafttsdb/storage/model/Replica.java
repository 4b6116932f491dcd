package io.rafttsdb.storage.model;

import io.rafttsdb.storage.model.Replica.ReplicaVerdict.Takeover;
import java.util.Map;

/**
 * One of several Prometheus servers that scrape the same targets and all write here (an HA group),
 * as identified by the labels of its samples.
 *
 * @param cluster the name of the group; only used for reporting
 * @param name the value of the replica label; equal names mean the same sender
 */
public record Replica(String cluster, String name) implements Comparable<Replica> {

  /** Limit on the UTF-8 bytes of the cluster and of the name. */
  public static final int TEXT_BYTES_MAX = 256;

  public Replica {
    Texts.checkEncodable(cluster, "the name of an HA cluster");
    Texts.checkEncodable(name, "the name of an HA replica");
  }

  /** Keeps hash tables fast even if many names have the same hash. */
  @Override
  public int compareTo(Replica other) {
    int order = name.compareTo(other.name);
    return order != 0 ? order : cluster.compareTo(other.cluster);
  }

  /** Whether both are the same sender. */
  public boolean isSame(Replica other) {
    return name.equals(other.name);
  }

  /**
   * What a {@link Replica} owns on one shard.
   *
   * @param takeovers how often it became the owner of a series, since this node started
   */
  public record ReplicaStats(Replica replica, long ownedSeries, Map<Takeover, Long> takeovers) {

    public ReplicaStats {
      takeovers = Map.copyOf(takeovers);
    }
  }

  /** The deduplication decision for a {@link Replica}'s sample, based on who owns its series. */
  public enum ReplicaVerdict {
    /** The usual append rules apply. */
    TAKEN,
    /** The series already has this scrape from another replica. */
    DUPLICATE,
    /** The owner is late: the replica becomes the owner with this sample. */
    TAKES_OVER;

    /** Why another replica became the owner of a series. */
    public enum Takeover {
      LATE,
      /** The owner lost the target, and the other one still has it. */
      STALE,
      /** The owner could not reach the target, and the other one could. */
      DOWN,
      /** An operator prefers it. */
      PREFERRED
    }
  }
}
