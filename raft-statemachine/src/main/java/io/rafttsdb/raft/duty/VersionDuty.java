package io.rafttsdb.raft.duty;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.ClusterVersions;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * On the leader, raises the cluster version one step at a time: up to the floor at once, and above
 * it as soon as every member supports the next one. A new shard reaches its version before it gets
 * settings, and so before it accepts samples. Single-threaded, except for {@link #isSettled}.
 */
public final class VersionDuty {

  /** Interval between polls of the members, once the shard has settings. */
  static final Duration ASK_PAUSE = Duration.ofSeconds(5);

  /** How long a new shard waits for a silent founder that did not state its version. */
  static final Duration SILENCE_MAX = Duration.ofSeconds(3);

  private final Shard storage;
  private final Quorum quorum;
  private final int floor;
  private final IntSupplier versionMax;
  private final LongSupplier nanoTime;
  private long askedNanos;
  private @Nullable Long silentSinceNanos;
  private volatile boolean settled;

  /**
   * {@code versionMax} does not limit a new shard, since all founders of the cluster are its
   * members and are asked directly.
   */
  public VersionDuty(
      Shard storage, Quorum quorum, int floor, IntSupplier versionMax, LongSupplier nanoTime) {
    this.storage = storage;
    this.quorum = quorum;
    this.floor = floor;
    this.versionMax = versionMax;
    this.nanoTime = nanoTime;
    this.askedNanos = nanoTime.getAsLong() - ASK_PAUSE.toNanos();
  }

  /** Whether the version is as high as it can be for now, so a new shard may start. Thread-safe. */
  public boolean isSettled() {
    return settled;
  }

  /** Whether the shard has the highest version that this release knows. */
  public boolean isFinished() {
    return settled && storage.clusterVersion() >= ClusterVersions.KNOWN;
  }

  /** Called several times a second; true if the version was raised and may be raised again. */
  public boolean step() throws InterruptedException {
    int next = storage.clusterVersion() + 1;
    if (next > ClusterVersions.KNOWN) {
      settled = true;
      return false;
    }
    if (storage.seal().isPresent()) {
      return false;
    }
    if (next <= floor) {
      // Nothing is served below the floor, so this step must wait neither for a dead member nor for
      // replicas that differ. A member that does not know the version stops at its entry.
      return quorum.isReadyLeader() && raiseTo(next);
    }
    long nowNanos = nanoTime.getAsLong();
    boolean isNew = storage.settings() == null;
    if ((!isNew && nowNanos - askedNanos < ASK_PAUSE.toNanos()) || !quorum.leads()) {
      return false;
    }
    if (!isNew && next > versionMax.getAsInt()) {
      return false;
    }
    askedNanos = nowNanos;
    // A founder that is away now must not lower the version that the first settings are made for.
    OptionalInt known =
        isNew && next <= quorum.foundersVersion() ? OptionalInt.of(next) : quorum.knownVersion();
    if (known.isEmpty()) {
      settled |= isSilentForLong(nowNanos);
      return false;
    }
    if (known.getAsInt() < next) {
      settled = true;
      return false;
    }
    boolean isRaised = raiseTo(next);
    if (isRaised) {
      askedNanos -= ASK_PAUSE.toNanos(); // the members may know the next one too
    }
    return isRaised;
  }

  private boolean raiseTo(int version) throws InterruptedException {
    return LeaderDuties.propose(quorum, new LogCommand.ClusterVersion(version));
  }

  private boolean isSilentForLong(long nowNanos) {
    Long since = silentSinceNanos;
    if (since == null) {
      silentSinceNanos = nowNanos;
      return false;
    }
    return nowNanos - since >= SILENCE_MAX.toNanos();
  }
}
