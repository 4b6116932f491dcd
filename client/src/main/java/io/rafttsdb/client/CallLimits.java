package io.rafttsdb.client;

import java.time.Duration;

/**
 * How long a {@link Call} waits.
 *
 * @param attemptNanos an attempt is given up after this long
 * @param hedgeNanos another attempt starts beside one that has taken this long
 * @param quickAttempts with this many attempts open, each further one waits twice as long
 * @param timeoutsMax the call ends when nodes have reported a timeout of their own this often
 */
record CallLimits(
    long deadlineNanos, long attemptNanos, long hedgeNanos, int quickAttempts, int timeoutsMax) {

  /**
   * How long after the newest of these open attempts the next one starts. Hedging never stops,
   * because all pooled connections may be dead, but it slows down to spare the nodes.
   */
  long hedgeNanos(int open) {
    long doubled = (long) Math.scalb((double) hedgeNanos, Math.max(0, open + 1 - quickAttempts));
    return Math.min(doubled, deadlineNanos);
  }

  /**
   * A node answers a write or a {@link TenantProbe}, if only with 503, within the default attempt
   * timeout.
   */
  static CallLimits ofWrite(ClientOptions options, Duration deadline) {
    return hedged(options, deadline, options.attemptTimeout(), Integer.MAX_VALUE);
  }

  /** A query may run until its deadline. */
  static CallLimits ofRead(ClientOptions options, Duration deadline) {
    return hedged(options, deadline, deadline, options.nodes().size());
  }

  /** Never hedged: the second copy of a delete could take effect after the call has returned. */
  static CallLimits ofAdministration(ClientOptions options, Duration deadline) {
    long attemptNanos = Durations.nanos(options.attemptTimeout());
    return new CallLimits(
        Durations.nanos(deadline), attemptNanos, Long.MAX_VALUE, 1, Integer.MAX_VALUE);
  }

  private static CallLimits hedged(
      ClientOptions options, Duration deadline, Duration attempt, int timeoutsMax) {
    int nodes = options.nodes().size();
    int quick = Math.max(2, nodes / 2 + 1); // one more than may hang in a working cluster
    long deadlineNanos = Durations.nanos(deadline);
    long timeoutNanos = Durations.nanos(options.attemptTimeout());
    long hedgeNanos = Math.min(deadlineNanos / (quick + 1), 2 * timeoutNanos);
    if (nodes == 1) { // unless it is a load balancer, a hedge only adds to the work of that node
      hedgeNanos = Math.max(hedgeNanos, timeoutNanos);
    }
    return new CallLimits(deadlineNanos, Durations.nanos(attempt), hedgeNanos, quick, timeoutsMax);
  }
}
