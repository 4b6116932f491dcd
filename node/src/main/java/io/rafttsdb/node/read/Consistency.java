package io.rafttsdb.node.read;

import io.rafttsdb.node.api.ApiError;
import java.util.Locale;

/** What a read promises; the parameter {@code consistency}. */
public enum Consistency {
  /** Everything acknowledged before the read began is seen. Needs a majority of the nodes. */
  LINEARIZABLE,
  /** Sees what the leader, or a node that believes it leads, has applied. */
  LEADER,
  /** Sees what this node has applied, however old unless a bound is given. */
  STALE;

  public static Consistency of(String parameter) throws ApiError {
    return switch (parameter) {
      case "", "linearizable" -> LINEARIZABLE;
      case "leader" -> LEADER;
      case "stale" -> STALE;
      default ->
          throw ApiError.badParameter(
              "consistency", "expected linearizable, leader or stale, got \"" + parameter + "\"");
    };
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
