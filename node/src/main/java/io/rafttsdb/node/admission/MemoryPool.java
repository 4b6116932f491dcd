package io.rafttsdb.node.admission;

import io.rafttsdb.node.admission.MemoryRefused.Kind;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A memory budget shared by requests. Memory is accounted, not measured: a request reserves it
 * before allocating.
 *
 * <p>Only a request that holds nothing may wait ({@link #take}). One that has a share and needs
 * more gets it at once or is refused, so requests can't deadlock. It may then release everything
 * and start over with the size it needed.
 *
 * <p>Large shares together never hold more than seven eighths of the pool, however they got it, so
 * that small requests and rules go on beside them. Rules in turn leave the last {@link
 * #RESERVE_BYTES} to small requests. Thread-safe.
 */
public final class MemoryPool {

  /** Shares up to this size are small: they skip the queue, and may use the whole pool. */
  private static final long SMALL_BYTES = 4 << 20;

  /** In a small pool the size is less, so that one or two can't take all that large ones leave. */
  private static final int SMALL_SHARE = 24;

  private static final long STEP_BYTES = 1 << 20;

  /** Large shares leave one part in this many of the pool to small ones. */
  private static final int OTHERS_SHARE = 8;

  /** What large and urgent shares together leave free; in a small pool, half of the eighth. */
  private static final long RESERVE_BYTES = 2 << 20;

  private final LongSupplier bytesMax;

  /** Null unless this is a tenant's part of that pool. A tenant's share counts in both. */
  private final @Nullable MemoryPool whole;

  private final PerTenant<MemoryPool> tenants;
  private final LongAdder refusedTaken;
  private final LongAdder refusedTooLarge;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition freed = lock.newCondition();

  // Under the lock.
  private final Deque<Long> waiters = new ArrayDeque<>(); // waiting requests, FIFO
  private long lastTicket;
  private long taken;
  private long takenByLarge;
  private long takenByLargeOrUrgent;
  private long peak;

  /** {@code bytesMax} is read on every use, as it may change. */
  public MemoryPool(LongSupplier bytesMax) {
    this(bytesMax, null);
  }

  private MemoryPool(LongSupplier bytesMax, @Nullable MemoryPool whole) {
    this.bytesMax = bytesMax;
    this.whole = whole;
    this.refusedTaken = whole == null ? new LongAdder() : whole.refusedTaken;
    this.refusedTooLarge = whole == null ? new LongAdder() : whole.refusedTooLarge;
    this.tenants =
        new PerTenant<>(() -> new MemoryPool(() -> bytesMax.getAsLong() / PerTenant.SHARE, this));
  }

  /**
   * Pool statistics. Refusals are counted by cause: others held the memory, or the request was too
   * large.
   */
  public record Numbers(
      long takenBytes, long mostBytes, long bytesMax, long refusedTaken, long refusedTooLarge) {}

  public Numbers numbers() {
    lock.lock();
    try {
      return new Numbers(
          taken, peak, bytesMax.getAsLong(), refusedTaken.sum(), refusedTooLarge.sum());
    } finally {
      lock.unlock();
    }
  }

  public int waiting() {
    lock.lock();
    try {
      return waiters.size();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits in FIFO order for a share of this size, but for no more than seven eighths of the pool,
   * which shrinks meanwhile as the Heads grow. Throws {@link MemoryRefused} on timeout.
   */
  public Share take(long wantedBytes, Duration wait) throws InterruptedException {
    return take(wantedBytes, usualSmallBytes(), false, wait);
  }

  private long usualSmallBytes() {
    return Math.clamp(bytesMax.getAsLong() / SMALL_SHARE, STEP_BYTES, SMALL_BYTES);
  }

  /**
   * The same within a tenant's part, unless the name is empty. It waits there first, so that a
   * tenant's queue holds up nobody else.
   */
  public Share takeFor(String tenant, long wantedBytes, Duration wait) throws InterruptedException {
    return tenant.isEmpty()
        ? take(wantedBytes, wait)
        : takeWithin(tenant, wantedBytes, false, wait);
  }

  /**
   * As {@link #takeUrgent}, within a tenant's part unless the name is empty. A tenant's share
   * counts as large from the usual size on, so that the operator's rules keep what large shares
   * leave.
   */
  public Share takeUrgentFor(String tenant, long wantedBytes, Duration wait)
      throws InterruptedException {
    return tenant.isEmpty()
        ? takeUrgent(wantedBytes, wait)
        : takeWithin(tenant, wantedBytes, true, wait);
  }

  private Share takeWithin(String tenant, long wantedBytes, boolean isUrgent, Duration wait)
      throws InterruptedException {
    Deadline deadline = Deadline.after(wait);
    TenantShare own = takeOfTenant(tenant, wantedBytes, isUrgent, wait);
    try {
      Share share = take(own.share.bytes(), usualSmallBytes(), isUrgent, deadline.left());
      share.ofTenant = own;
      return share;
    } catch (InterruptedException | RuntimeException e) {
      own.close();
      throw e;
    }
  }

  private record TenantShare(PerTenant<MemoryPool>.Lease lease, Share share) {
    void close() {
      share.close();
      lease.close();
    }
  }

  private TenantShare takeOfTenant(String tenant, long bytes, boolean isUrgent, Duration wait)
      throws InterruptedException {
    PerTenant<MemoryPool>.Lease lease = tenants.lease(tenant);
    try {
      MemoryPool part = lease.limiter();
      return new TenantShare(
          lease, isUrgent ? part.takeUrgent(bytes, wait) : part.take(bytes, wait));
    } catch (InterruptedException | RuntimeException e) {
      lease.close();
      throw e;
    }
  }

  /**
   * A share that skips the queue, and counts as small up to the whole part that large shares leave.
   * It is for rules, whose alerts must not wait for dashboards.
   */
  public Share takeUrgent(long wantedBytes, Duration wait) throws InterruptedException {
    long smallBytes = Math.max(SMALL_BYTES, bytesMax.getAsLong() / OTHERS_SHARE);
    return take(wantedBytes, smallBytes, true, wait);
  }

  private Share take(long wantedBytes, long smallBytes, boolean isUrgent, Duration wait)
      throws InterruptedException {
    long nanos = wait.toNanos();
    lock.lockInterruptibly();
    Long ticket = ++lastTicket;
    try {
      waiters.add(ticket);
      while (true) {
        long bytes = Math.min(wantedBytes, oneBytesMax());
        boolean hasTurn = isUrgent || bytes <= smallBytes || ticket.equals(waiters.peek());
        if (hasTurn && fits(0, bytes, smallBytes, isUrgent)) {
          resize(0, bytes, smallBytes, isUrgent);
          return new Share(bytes, smallBytes, isUrgent);
        }
        if (nanos <= 0) {
          throw taken(bytes);
        }
        nanos = freed.awaitNanos(nanos);
      }
    } finally {
      waiters.remove(ticket);
      freed.signalAll(); // the next in the queue may fit
      lock.unlock();
    }
  }

  /** The most for one large share, and for all of them together. */
  private long oneBytesMax() {
    long max = bytesMax.getAsLong();
    return max - max / OTHERS_SHARE;
  }

  /** Whether a share may grow from one size to another now. */
  private boolean fits(long fromBytes, long toBytes, long smallBytes, boolean isUrgent) {
    long max = bytesMax.getAsLong();
    boolean isLarge = toBytes > smallBytes;
    long reserve = Math.min(RESERVE_BYTES, max / OTHERS_SHARE / 2);
    long ofOthers = takenByLargeOrUrgent - (isUrgent ? fromBytes : ifLarge(fromBytes, smallBytes));
    return taken - fromBytes + toBytes <= max
        && (!(isLarge || isUrgent) || ofOthers + toBytes <= max - reserve)
        && (!isLarge || takenByLarge - ifLarge(fromBytes, smallBytes) + toBytes <= oneBytesMax());
  }

  private void resize(long fromBytes, long toBytes, long smallBytes, boolean isUrgent) {
    long moreOfLarge = ifLarge(toBytes, smallBytes) - ifLarge(fromBytes, smallBytes);
    taken += toBytes - fromBytes;
    takenByLarge += moreOfLarge;
    takenByLargeOrUrgent += isUrgent ? toBytes - fromBytes : moreOfLarge;
    peak = Math.max(peak, taken);
  }

  private static long ifLarge(long bytes, long smallBytes) {
    return bytes > smallBytes ? bytes : 0;
  }

  private void checkSize(long bytes) {
    long max = oneBytesMax();
    if (bytes > max) {
      refusedTooLarge.increment();
      throw new MemoryRefused(
          Kind.TOO_LARGE,
          bytes,
          "the request needs more than "
              + megabytes(bytes)
              + " of memory, and one request"
              + (whole == null ? "" : " of a tenant")
              + " is currently limited to "
              + megabytes(max)
              + " of this node's heap: ask for fewer series, a larger step or a shorter"
              + " time, or give the node more heap (-Xmx)");
    }
  }

  private MemoryRefused taken(long bytes) {
    refusedTaken.increment();
    return new MemoryRefused(
        Kind.TAKEN,
        bytes,
        "the request needs "
            + megabytes(bytes)
            + " of memory or more, and other requests are using "
            + megabytes(taken)
            + " of the "
            + megabytes(bytesMax.getAsLong())
            + " that this node has for concurrent reads"
            + (whole == null ? "" : " of one tenant")
            + "; try again later");
  }

  private static String megabytes(long bytes) {
    return Math.ceilDiv(bytes, 1L << 20) + " MiB";
  }

  /** One request's reservation. It grows in steps, which keeps accounting cheap. Thread-safe. */
  public final class Share implements AutoCloseable {
    private final AtomicLong used = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong(); // at least used; written under the lock
    private final long smallBytes;
    private final boolean isUrgent;
    private volatile @Nullable TenantShare ofTenant;

    /** Threads may race for it, since it is only shown. */
    private long peakBytes;

    private Share(long bytes, long smallBytes, boolean isUrgent) {
      this.smallBytes = smallBytes;
      this.isUrgent = isUrgent;
      this.bytes.set(bytes);
    }

    /** Accounts for memory about to be allocated; never waits. A refused amount is not counted. */
    public void add(long more) {
      TenantShare own = ofTenant;
      if (own != null) {
        own.share.add(more);
      }
      if (used.addAndGet(more) > bytes.get()) {
        try {
          extend();
        } catch (MemoryRefused e) {
          remove(more);
          throw e;
        }
      }
      peakBytes = Math.max(peakBytes, used.get());
    }

    /**
     * For a request whose tenant is known only now. Never waits. Call it once, before other threads
     * use the share.
     */
    public void assignTo(String tenant) throws InterruptedException {
      TenantShare own = takeOfTenant(tenant, bytes(), isUrgent, Duration.ZERO);
      ofTenant = own;
      own.share.add(usedBytes());
    }

    public long peakBytes() {
      return peakBytes;
    }

    private void extend() {
      lock.lock();
      try {
        long held = bytes.get();
        long needed = used.get();
        if (needed <= held) {
          return; // another thread of the request has extended it
        }
        long rounded = held + Math.ceilDiv(needed - held, STEP_BYTES) * STEP_BYTES;
        long size = fits(held, rounded, smallBytes, isUrgent) ? rounded : needed;
        if (!fits(held, size, smallBytes, isUrgent)) {
          checkSize(size);
          throw taken(size);
        }
        resize(held, size, smallBytes, isUrgent);
        bytes.set(size);
      } finally {
        lock.unlock();
      }
    }

    public long usedBytes() {
      return used.get();
    }

    /** Accounts for freed memory, which stays reserved until {@link #keepUsed}. */
    public void remove(long less) {
      used.addAndGet(-less);
      TenantShare own = ofTenant;
      if (own != null) {
        own.share.remove(less);
      }
    }

    public long bytes() {
      return bytes.get();
    }

    /** Shrinks the reservation to what is used. */
    public void keepUsed() {
      TenantShare own = ofTenant;
      if (own != null) {
        own.share.keepUsed();
      }
      lock.lock();
      try {
        long size = Math.clamp(used.get(), 0, bytes.get());
        resize(bytes.getAndSet(size), size, smallBytes, isUrgent);
        freed.signalAll();
      } finally {
        lock.unlock();
      }
    }

    /** Releases the whole share. Idempotent. */
    @Override
    public void close() {
      used.set(0);
      keepUsed();
      TenantShare own = ofTenant;
      if (own != null) {
        own.close();
      }
    }
  }
}
