package io.rafttsdb.storage.model;

/**
 * What all members of a cluster can read and build, as a number that an entry of the log raises:
 * formats of entries, images and blocks that came with a version are written from that entry on.
 */
public final class ClusterVersions {

  /** Of a cluster before its first such entry. */
  public static final int NONE = 0;

  /**
   * The Head takes samples that come late ({@link Settings#lateMaxMs}), and members name whom they
   * mean when they ask each other.
   */
  public static final int LATE_SAMPLES = 2;

  /** From this one on entries may say when counters began ({@link SampleBatch#isStart}). */
  public static final int START_TIMES = 3;

  /** From this one on entries may say which {@link Replica} sent a series, and there are owners. */
  public static final int REPLICAS = 4;

  /** No program that knows this one reads by a leader lease. */
  public static final int NO_LEASES = REPLICAS;

  /** From this one on a shard has {@link KeyValue key-values}, and takes transactions. */
  public static final int KEY_VALUES = 5;

  /** The highest that this program knows. Version 1 changed nothing. */
  public static final int KNOWN = KEY_VALUES;

  private ClusterVersions() {}
}
