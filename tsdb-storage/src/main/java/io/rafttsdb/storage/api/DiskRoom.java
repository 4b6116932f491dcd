package io.rafttsdb.storage.api;

/**
 * The disk space available for anything but the Raft log, which has priority: after one failed
 * write the log is unusable until a restart. Thread-safe; returns a recent measurement.
 */
@FunctionalInterface
public interface DiskRoom {

  /**
   * Bytes beyond the reserve, for work that can wait indefinitely, like merges. May be negative.
   */
  long bytes();

  /** Bytes for what a replica can't go on without: a part of the reserve, but never a full disk. */
  default long repairBytes() {
    return bytes();
  }

  /** Bytes for work that frees memory or space: all but what the log needs for such commands. */
  default long urgentBytes() {
    return bytes();
  }

  /**
   * Replaces this shard's claim on the room, unless it does not fit beside the claims of others.
   * Two downloads that fit one after the other would otherwise both get stuck halfway.
   */
  default boolean claim(long bytes) {
    return true;
  }

  /**
   * Tells the disk's owner that a download does not fit.
   *
   * @param fitsInstead whether it would, were it not for the files that it replaces
   */
  default void noteShortage(boolean fitsInstead) {}

  /** Tells it that a whole snapshot fits. */
  default void noteEnough() {}
}
