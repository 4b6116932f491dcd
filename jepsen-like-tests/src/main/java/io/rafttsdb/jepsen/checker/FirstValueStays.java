package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Action.ReadOnce;
import io.rafttsdb.jepsen.history.Action.WriteOnce;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.Operation;
import io.rafttsdb.jepsen.history.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * When clients write different values for the same series and timestamp, one is accepted, the
 * others are refused, and every read returns the accepted one. Each key is checked for
 * linearizability with {@link OrderSearch}.
 */
public final class FirstValueStays implements Checker {

  private static final String PROMISE =
      "of several values for one time of a series the first one taken stays (linearizable)";

  @Override
  public Verdict check(History history) {
    Map<Integer, List<Operation>> places = new TreeMap<>();
    history.each(WriteOnce.class, (operation, write) -> add(places, write.key(), operation));
    history.each(
        ReadOnce.class,
        (operation, read) -> {
          if (operation.isOk()) {
            add(places, read.key(), operation);
          }
        });
    List<Violation> violations = new ArrayList<>();
    long undecided = 0;
    for (Map.Entry<Integer, List<Operation>> place : places.entrySet()) {
      switch (OrderSearch.search(0L, place.getValue(), FirstValueStays::after)) {
        case YES -> {}
        case UNKNOWN -> undecided++;
        case NO ->
            violations.add(
                new Violation(
                    place.getValue().getFirst().endNs(), "no order explains " + place.getValue()));
      }
    }
    return new Verdict(PROMISE, places.size(), undecided, violations);
  }

  private static void add(Map<Integer, List<Operation>> places, int key, Operation operation) {
    places.computeIfAbsent(key, k -> new ArrayList<>()).add(operation);
  }

  /** The model of a write-once cell. State 0 means that no value has been accepted yet. */
  private static Optional<Long> after(long state, Operation operation) {
    Action action = operation.action();
    if (action instanceof WriteOnce(int key, long value)) {
      boolean isTaken = state == 0 || state == value;
      if (operation.outcome() == Outcome.FAIL) {
        // A write that never reached a node can fail in any state.
        boolean wasThere = operation.note().contains("duplicate sample");
        return !wasThere || !isTaken ? Optional.of(state) : Optional.empty();
      }
      if (isTaken) {
        return Optional.of(value);
      }
      return operation.isOk() ? Optional.empty() : Optional.of(state);
    }
    return action instanceof ReadOnce(int key, long value) && value == state
        ? Optional.of(state)
        : Optional.empty();
  }
}
