package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.History;

/** Checks a history for one guarantee. Deterministic. */
@FunctionalInterface
public interface Checker {
  Verdict check(History history);
}
