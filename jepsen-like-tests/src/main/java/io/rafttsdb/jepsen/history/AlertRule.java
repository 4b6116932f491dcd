package io.rafttsdb.jepsen.history;

import java.time.Duration;

/**
 * The alerting rules of a run, each in a group of its own. A rule has one alert for each condition
 * that it watches. A condition holds for ever once its only sample is stored.
 */
public enum AlertRule {
  /** In a group that has no reason to be late. */
  PLAIN(1),
  /** Beside a selector that gets no more samples, as that of a nightly job. */
  QUIET(1),
  /** In a group that is at times slower than its interval. It has few alerts, to stay cheap. */
  SLOW(2);

  public static final Duration FOR = Duration.ofSeconds(4);

  /** The longest interval that one of the groups has. */
  public static final Duration INTERVAL = Duration.ofSeconds(2);

  private final int oneOf;

  AlertRule(int oneOf) {
    this.oneOf = oneOf;
  }

  /** The rule watches the conditions whose key is a multiple of this. */
  public int oneOf() {
    return oneOf;
  }

  public boolean watches(int key) {
    return key % oneOf == 0;
  }
}
