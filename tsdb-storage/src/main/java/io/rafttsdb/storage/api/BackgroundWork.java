package io.rafttsdb.storage.api;

import java.io.Closeable;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Limits the background jobs of all shards of a node: how many run at once, which bounds their
 * memory, and their rates. Each kind has its own permits and rates, so that none waits for a merge.
 *
 * <p>The holder of a permit must not wait for another one, here or on another node. Thread-safe.
 */
public final class BackgroundWork {

  /** The working memory that one job may take. */
  public static final long JOB_BYTES = 16 << 20;

  /** A cut, a merge, and either a backup or an import. */
  public static final int JOBS_MIN = 3;

  /** One of each kind that takes memory. Every two more allow another cut and another merge. */
  public static final int JOBS_OF_ALL_KINDS = 5;

  /** The scrub reads at no less than the background rate divided by this. */
  private static final int SCRUB_RATE_DIVISOR = 8;

  public enum Kind {
    /** Builds the block of an immutable head. */
    CUT,
    /** Merges, splits, converts or rewrites blocks. */
    MERGE,
    /** A merge that a majority has finished, and that therefore skips the queue. */
    REBUILD,
    BACKUP,
    IMPORT,
    /** Takes only a buffer, so it does not count among the jobs. */
    SCRUB
  }

  private record Lane(
      Semaphore permits,
      AtomicInteger running,
      AtomicInteger waiting,
      RateLimiter writing,
      RateLimiter reading) {}

  private final long bytesPerSecond;
  private final Map<Kind, Lane> lanes = new EnumMap<>(Kind.class);
  private final Set<DoubleSupplier> scrubDemands = ConcurrentHashMap.newKeySet();

  public BackgroundWork(int jobsMax, long bytesPerSecond, LongSupplier nanoTime) {
    if (jobsMax < JOBS_MIN) {
      throw new IllegalArgumentException(
          "expected at least " + JOBS_MIN + " background jobs, got " + jobsMax);
    }
    this.bytesPerSecond = bytesPerSecond;
    Semaphore backups = new Semaphore(1, true);
    for (Kind kind : Kind.values()) {
      lanes.put(kind, newLane(kind, permits(kind, jobsMax, backups), nanoTime));
    }
  }

  /** For a shard that shares nothing with others. */
  public static BackgroundWork ofOneShard(BlockPolicy policy, LongSupplier nanoTime) {
    return new BackgroundWork(JOBS_OF_ALL_KINDS, policy.bytesPerSecond(), nanoTime);
  }

  private static Semaphore permits(Kind kind, int jobsMax, Semaphore backups) {
    int spare = jobsMax - JOBS_OF_ALL_KINDS;
    return switch (kind) {
      case CUT, MERGE -> new Semaphore(1 + Math.max(0, spare) / 2, true);
      case REBUILD -> new Semaphore(spare < 0 ? 0 : 1, true);
      case BACKUP -> backups;
      case IMPORT -> spare < 0 ? backups : new Semaphore(1, true);
      case SCRUB -> new Semaphore(1, true);
    };
  }

  private Lane newLane(Kind kind, Semaphore permits, LongSupplier nanoTime) {
    DoubleSupplier rate = kind == Kind.SCRUB ? this::scrubBytesPerSecond : () -> bytesPerSecond;
    return new Lane(
        permits,
        new AtomicInteger(),
        new AtomicInteger(),
        new RateLimiter(rate, nanoTime),
        new RateLimiter(rate, nanoTime));
  }

  private Lane lane(Kind kind) {
    return Objects.requireNonNull(lanes.get(kind));
  }

  /**
   * Waits for a permit, in order of arrival. Not for a rebuild, which a small heap never allows.
   */
  public Permit begin(Kind kind) throws InterruptedException {
    Lane lane = lane(kind);
    lane.waiting.incrementAndGet();
    try {
      lane.permits.acquire();
    } finally {
      lane.waiting.decrementAndGet();
    }
    return new Permit(lane);
  }

  public Optional<Permit> tryBegin(Kind kind) {
    Lane lane = lane(kind);
    return lane.permits.tryAcquire() ? Optional.of(new Permit(lane)) : Optional.empty();
  }

  /** The right to run one job. For one thread. */
  public static final class Permit implements Closeable {
    private final Lane lane;
    private boolean isOpen = true;

    private Permit(Lane lane) {
      this.lane = lane;
      lane.running.incrementAndGet();
    }

    @Override
    public void close() {
      if (isOpen) {
        isOpen = false;
        lane.running.decrementAndGet();
        lane.permits.release();
      }
    }
  }

  public RateLimiter writing(Kind kind) {
    return lane(kind).writing;
  }

  public RateLimiter reading(Kind kind) {
    return lane(kind).reading;
  }

  public int running(Kind kind) {
    return lane(kind).running.get();
  }

  public int waiting(Kind kind) {
    return lane(kind).waiting.get();
  }

  /** The memory that the running jobs may take. */
  public long memoryBytes() {
    long bytes = 0;
    for (Kind kind : lanes.keySet()) {
      bytes += kind == Kind.SCRUB ? 0 : running(kind) * JOB_BYTES;
    }
    return bytes;
  }

  /** Adds the bytes per second that a shard's scrub needs, until the result is closed. */
  public Closeable addScrubDemand(DoubleSupplier demand) {
    scrubDemands.add(demand);
    return () -> scrubDemands.remove(demand);
  }

  /** What all shards need together, but at most the background rate. */
  public double scrubBytesPerSecond() {
    double needed = scrubDemands.stream().mapToDouble(DoubleSupplier::getAsDouble).sum();
    return Math.clamp(
        needed, (double) bytesPerSecond / SCRUB_RATE_DIVISOR, (double) bytesPerSecond);
  }
}
