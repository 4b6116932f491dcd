package io.rafttsdb.client;

import java.time.Duration;
import java.util.Optional;

/**
 * Consistency and deadline of a read.
 *
 * @param deadline for the whole call, including retries; a query may run that long
 * @param token the read sees at least the state that the token stands for
 * @param maxStaleness for a {@link Consistency#STALE} read: it sees everything committed at least
 *     this long ago
 */
public record ReadOptions(
    Consistency consistency, Duration deadline, ReadToken token, Optional<Duration> maxStaleness) {

  /** Leaves time to fail over from a hung node. */
  public static final Duration DEADLINE_DEFAULT = Duration.ofSeconds(30);

  /** Linearizable, within {@link #DEADLINE_DEFAULT}. */
  public static final ReadOptions DEFAULT =
      new ReadOptions(Consistency.LINEARIZABLE, DEADLINE_DEFAULT);

  /** Without a token. */
  public ReadOptions(Consistency consistency, Duration deadline) {
    this(consistency, deadline, ReadToken.NONE, Optional.empty());
  }

  /** A copy that sees at least the state of this token. */
  public ReadOptions after(ReadToken seen) {
    return new ReadOptions(consistency, deadline, seen, maxStaleness);
  }

  /** A copy for a stale read that sees everything committed at least this long ago. */
  public ReadOptions notOlderThan(Duration age) {
    return new ReadOptions(Consistency.STALE, deadline, token, Optional.of(age));
  }
}
