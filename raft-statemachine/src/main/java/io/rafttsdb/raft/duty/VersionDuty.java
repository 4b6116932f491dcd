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
 * On the leader, raises the cluster version one step at a time as soon as every member supports the
 * next one. A new shard reaches its version before it gets settings, and so before it accepts
 * samples: none is validated by the rules of an older release that no member runs. Single-threaded,
 * except for {@link #isSettled}.
 */
public final class VersionDuty {

  /** Interval between polls of the members, once the shard has settings. */
  static final Duration ASK_PAUSE = Duration.ofSeconds(5);

  /** How long a new shard waits for a silent founder that did not state its version. */
  static final Duration SILENCE_MAX = Duration.ofSeconds(3);

  private final Shard storage;
  private final Quorum quorum;
  private final IntSupplier versionMax;
  private final LongSupplier nanoTime;
  private long askedNanos;
  private @Nullable Long silentSinceNanos;
  private volatile boolean settled;

  /** {@code versionMax} does not bind a new shard, whose members are all the founders. */
  public VersionDuty(Shard storage, Quorum quorum, IntSupplier versionMax, LongSupplier nanoTime) {
    this.storage = storage;
    this.quorum = quorum;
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
    Shard tsdb = storage;
    int next = tsdb.clusterVersion() + 1;
    if (next > ClusterVersions.KNOWN) {
      settled = true;
      return false;
    }
    long nowNanos = nanoTime.getAsLong();
    boolean isNew = tsdb.settings() == null;
    if ((!isNew && nowNanos - askedNanos < ASK_PAUSE.toNanos()) || !quorum.leads()) {
      return false;
    }
    if (tsdb.seal().isPresent() || (!isNew && next > versionMax.getAsInt())) {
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
    boolean isRaised = LeaderDuties.propose(quorum, new LogCommand.ClusterVersion(next));
    if (isRaised) {
      askedNanos -= ASK_PAUSE.toNanos(); // the members may know the next one too
    }
    return isRaised;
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
