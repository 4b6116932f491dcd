package io.rafttsdb.client;

import java.util.Locale;

/** What a read promises. */
public enum Consistency {
  /** Everything acknowledged before the read began is seen. Needs a majority. */
  LINEARIZABLE,
  /**
   * Sees what the presumed leader has applied. That is an older state if it has lost the leadership
   * without knowing yet.
   */
  LEADER,
  /** Sees whatever the asked node has applied, however old. */
  STALE;

  /** As the URL parameter {@code consistency} names it. */
  String parameter() {
    return name().toLowerCase(Locale.ROOT);
  }
}
