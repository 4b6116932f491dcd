package io.rafttsdb.node.read;

import io.rafttsdb.node.http.UserLabel;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What a read requires of the state that it sees.
 *
 * @param stalenessMax maximum age of the state for a stale read; null for no bound
 * @param token the read token as sent, or empty
 * @param label the user sees only series with this label; null means all series
 * @param isOfRule other nodes then serve it from the memory and permits that queries leave to rules
 */
public record Demand(
    Consistency consistency,
    @Nullable Duration stalenessMax,
    String token,
    @Nullable UserLabel label,
    boolean isOfRule) {

  public static Demand ofRule(@Nullable UserLabel label) {
    return new Demand(Consistency.LINEARIZABLE, null, "", label, true);
  }

  /** Of a client. */
  public Demand(
      Consistency consistency,
      @Nullable Duration stalenessMax,
      String token,
      @Nullable UserLabel label) {
    this(consistency, stalenessMax, token, label, false);
  }

  public Demand {
    if (stalenessMax != null && stalenessMax.isNegative()) {
      throw new IllegalArgumentException(
          "invalid maximum staleness: " + stalenessMax.toMillis() + " ms");
    }
  }
}
