package io.rafttsdb.node.admission;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * A limiter for each tenant that has a request in progress, so the limit on requests bounds their
 * number. Thread-safe.
 */
public final class PerTenant<T> {
  /** A tenant may use one part in this many of what a node has for requests. */
  public static final int SHARE = 2;

  private final Supplier<T> factory;
  private final Map<String, Used<T>> limiters = new ConcurrentHashMap<>();

  private record Used<T>(T limiter, int leases) {}

  public PerTenant(Supplier<T> factory) {
    this.factory = factory;
  }

  public Lease lease(String tenant) {
    return new Lease(
        tenant,
        limiters.compute(
                tenant,
                (_, used) ->
                    used == null
                        ? new Used<>(factory.get(), 1)
                        : new Used<>(used.limiter, used.leases + 1))
            .limiter);
  }

  /** Whatever was taken from the limiter must be given back before this is closed. */
  public final class Lease implements AutoCloseable {
    private final String tenant;
    private final T limiter;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    private Lease(String tenant, T limiter) {
      this.tenant = tenant;
      this.limiter = limiter;
    }

    public T limiter() {
      return limiter;
    }

    /** Idempotent. */
    @Override
    public void close() {
      if (!isClosed.getAndSet(true)) {
        limiters.computeIfPresent(
            tenant,
            (_, used) -> used.leases == 1 ? null : new Used<>(used.limiter, used.leases - 1));
      }
    }
  }
}
