package io.rafttsdb.client;

import java.net.URI;
import java.net.http.HttpHeaders;
import java.time.Duration;
import java.util.Comparator;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;

/**
 * Which node a {@link Call} tries next, and when. Each node has its own exponential backoff. For
 * one thread; times are nanoseconds since the call began.
 */
final class NodeRotation {

  /** Set by a node that forwarded a write: the leader's HTTP address. */
  private static final String LEADER_HEADER = "X-Raft-Tsdb-Leader";

  private final ClientOptions options;
  private final NodeHealth health;
  private final RandomGenerator random;
  private final AtomicInteger preferred;
  private final int first;
  private final long[] backoffEnds;
  private final int[] failures;

  /**
   * @param preferred the node at which calls of this kind begin
   */
  NodeRotation(
      ClientOptions options, NodeHealth health, AtomicInteger preferred, RandomGenerator random) {
    this.options = options;
    this.health = health;
    this.preferred = preferred;
    this.random = random;
    this.first = preferred.get();
    this.backoffEnds = new long[options.nodes().size()];
    this.failures = new int[options.nodes().size()];
  }

  int size() {
    return failures.length;
  }

  URI address(int node) {
    return options.nodes().get(node);
  }

  /** The node whose backoff ends first, if possible among those that are not being asked. */
  int next(IntPredicate isBeingAsked) {
    Comparator<Integer> order =
        Comparator.<Integer, Boolean>comparing(isBeingAsked::test)
            .thenComparingLong(this::backoffEnd)
            .thenComparing(health::hasJustTimedOut);
    int best = first;
    for (int step = 1; step < size(); step++) {
      int node = (first + step) % size();
      best = order.compare(node, best) < 0 ? node : best;
    }
    return best;
  }

  long backoffEnd(int node) {
    return backoffEnds[node];
  }

  /** The next call begins at this node, or at the leader if the response names a known address. */
  void answered(int node, HttpHeaders headers) {
    health.answered(node);
    String leader = headers.firstValue(LEADER_HEADER).orElse("");
    int next = node;
    for (int each = 0; each < size(); each++) {
      next = address(each).getRawAuthority().equalsIgnoreCase(leader) ? each : next;
    }
    preferred.set(next);
  }

  void timedOut(int node) {
    health.timedOut(node);
  }

  /**
   * Starts a node's backoff.
   *
   * @param atLeast what the node asked for by Retry-After
   */
  void failed(int node, String error, long now, Duration atLeast) {
    health.failed(node, error);
    preferred.compareAndSet(node, (node + 1) % size());
    double doubled = Math.scalb((double) Durations.nanos(options.backoffMin()), failures[node]++);
    long pause = Math.min(Durations.nanos(options.backoffMax()), (long) doubled);
    long jittered = pause / 2 + random.nextLong(pause / 2 + 1);
    backoffEnds[node] = now + Math.max(jittered, atLeast.toNanos());
  }
}
