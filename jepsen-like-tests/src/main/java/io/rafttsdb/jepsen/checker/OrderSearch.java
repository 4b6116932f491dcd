package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Searches for a linearization of the operations on one object: an order that explains every
 * result, with each operation taking effect at one instant between its start and end (Wing and
 * Gong, 1993). Dead ends are memoized (Lowe, 2017). The worst case is exponential, so the search
 * gives up at a limit.
 *
 * @param <S> the object's state, a value type
 */
final class OrderSearch<S> {

  private static final int SITUATIONS_MAX = 200_000;

  /** The sequential specification of the object. */
  @FunctionalInterface
  interface Model<S> {
    /** The state after the operation, or empty if its result is impossible in this state. */
    Optional<S> after(S state, Operation operation);
  }

  /** Whether a linearization exists. */
  enum Answer {
    YES,
    NO,
    UNKNOWN
  }

  private record Situation<S>(BitSet done, S state) {}

  private final Model<S> model;
  private final List<Operation> operations;
  private final Set<Situation<S>> seen = new HashSet<>();
  private boolean gaveUp;

  private OrderSearch(Model<S> model, List<Operation> operations) {
    this.model = model;
    this.operations = operations;
  }

  /** Operations with an unknown outcome may take effect at any time after their start, or never. */
  static <S> Answer search(S initial, List<Operation> operations, Model<S> model) {
    OrderSearch<S> search = new OrderSearch<>(model, operations);
    boolean isFound = search.from(new BitSet(), initial);
    if (isFound) {
      return Answer.YES;
    }
    return search.gaveUp ? Answer.UNKNOWN : Answer.NO;
  }

  private boolean from(BitSet done, S state) {
    long firstEndNs = Long.MAX_VALUE;
    for (int i = 0; i < operations.size(); i++) {
      if (!done.get(i) && operations.get(i).outcome() != Outcome.INFO) {
        firstEndNs = Math.min(firstEndNs, operations.get(i).endNs());
      }
    }
    if (firstEndNs == Long.MAX_VALUE) {
      return true;
    }
    if (seen.size() >= SITUATIONS_MAX) {
      gaveUp = true;
      return false;
    }
    if (!seen.add(new Situation<>((BitSet) done.clone(), state))) {
      return false;
    }
    for (int i = 0; i < operations.size(); i++) {
      Operation next = operations.get(i);
      if (done.get(i) || next.startNs() > firstEndNs) {
        continue;
      }
      Optional<S> after = model.after(state, next);
      if (after.isPresent()) {
        done.set(i);
        if (from(done, after.get())) {
          return true;
        }
        done.clear(i);
      }
    }
    return false;
  }
}
