package io.rafttsdb.raft;

import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.ClusterVersions;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells whether a replica has reached {@link ClusterVersions#FLOOR}. If it has not, this tells the
 * operator what it waits for. A replica can't convert an older log by itself, since only an
 * election decides how much of it is committed. So it applies that log by the old rules, and serves
 * nobody until a leader has raised the version. Thread-safe, except for {@link #warnIfHeldBack}.
 */
final class VersionFloor {
  private static final Logger LOG = LoggerFactory.getLogger(VersionFloor.class);

  /**
   * A leader of this release raises the version well within this time, so a longer wait is worth a
   * warning.
   */
  private static final Duration WARNING_DELAY = Duration.ofSeconds(5);

  private final ShardReader storage;
  private final Supplier<@Nullable Member> otherLeader;
  private final LongSupplier nanoTime;

  private String seen = "";
  private long seenNanos;
  private boolean hasWarned;

  /** {@code otherLeader} gives the leader that this replica has caught up with, or null. */
  VersionFloor(ShardReader storage, Supplier<@Nullable Member> otherLeader, LongSupplier nanoTime) {
    this.storage = storage;
    this.otherLeader = otherLeader;
    this.nanoTime = nanoTime;
  }

  boolean isReached() {
    return storage.clusterVersion() >= ClusterVersions.FLOOR;
  }

  /** A sealed shard takes no new version, so its split must be able to end below the floor. */
  boolean allowsSplitSteps() {
    return isReached() || storage.seal().isPresent();
  }

  /** The other member that leads and has not raised the version, although it could. */
  Optional<Member> heldBackBy() {
    return isReached() || storage.settings() == null || storage.seal().isPresent()
        ? Optional.empty()
        : Optional.ofNullable(otherLeader.get());
  }

  /** Why a replica that is below the floor does not serve. */
  String reason() {
    if (storage.settings() == null) {
      return "waiting for the cluster's settings to be initialized";
    }
    String below =
        "the cluster version is "
            + storage.clusterVersion()
            + ", and this release serves from "
            + ClusterVersions.FLOOR
            + " on; ";
    if (storage.seal().isPresent()) {
      return below + "it rises when the split that is in progress has ended";
    }
    Member leader = otherLeader.get();
    return leader == null
        ? below + "it rises when a majority has elected a leader that runs this release"
        : below
            + leader.name()
            + " leads and has not raised it. If "
            + leader.name()
            + " runs an earlier release, stop it and upgrade it";
  }

  /** Logs each reason that lasts, once. Call it regularly, from one thread. */
  void warnIfHeldBack() {
    String reason = isReached() || storage.settings() == null ? "" : reason();
    long nowNanos = nanoTime.getAsLong();
    if (!reason.equals(seen)) {
      seen = reason;
      seenNanos = nowNanos;
      hasWarned = false;
    } else if (!reason.isEmpty() && !hasWarned && nowNanos - seenNanos >= WARNING_DELAY.toNanos()) {
      hasWarned = true;
      LOG.warn("taking no requests: {}", reason);
    }
  }
}
