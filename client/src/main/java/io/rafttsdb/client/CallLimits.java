package io.rafttsdb.client;

import java.time.Duration;

/**
 * How long a {@link Call} waits.
 *
 * @param attemptNanos an attempt is given up after this long
 * @param hedgeNanos another attempt starts beside one that has taken this long
 * @param openMax the most attempts at a time
 */
record CallLimits(long deadlineNanos, long attemptNanos, long hedgeNanos, int openMax) {

  /** A node answers a write, if only with 503, within the default attempt timeout. */
  static CallLimits ofWrite(ClientOptions options, Duration deadline) {
    return hedged(options, deadline, options.attemptTimeout());
  }

  /** A query may run until its deadline. */
  static CallLimits ofRead(ClientOptions options, Duration deadline) {
    return hedged(options, deadline, deadline);
  }

  /** Never hedged: the second copy of a delete could take effect after the call has returned. */
  static CallLimits ofAdministration(ClientOptions options, Duration deadline) {
    long attemptNanos = Durations.nanos(options.attemptTimeout());
    return new CallLimits(Durations.nanos(deadline), attemptNanos, attemptNanos, 1);
  }

  private static CallLimits hedged(ClientOptions options, Duration deadline, Duration attempt) {
    int nodes = options.nodes().size();
    int openMax = Math.max(2, nodes / 2 + 1); // one more than may hang in a working cluster
    long deadlineNanos = Durations.nanos(deadline);
    long timeoutNanos = Durations.nanos(options.attemptTimeout());
    long hedgeNanos = Math.min(deadlineNanos / (openMax + 1), 2 * timeoutNanos);
    if (nodes == 1) { // unless it is a load balancer, a hedge only adds to the work of that node
      hedgeNanos = Math.max(hedgeNanos, timeoutNanos);
    }
    return new CallLimits(deadlineNanos, Durations.nanos(attempt), hedgeNanos, openMax);
  }
}
