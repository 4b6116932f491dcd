package io.rafttsdb.jepsen.history;

import io.rafttsdb.jepsen.history.Operation.Outcome;
import java.util.List;
import java.util.function.BiConsumer;

/** All operations of a run, in order of completion. */
public record History(List<Operation> operations) {

  public History {
    operations = List.copyOf(operations);
  }

  /** Calls {@code taker} for each operation whose action is of the given kind. */
  public <A extends Action> void each(Class<A> kind, BiConsumer<Operation, A> taker) {
    for (Operation operation : operations) {
      if (kind.isInstance(operation.action())) {
        taker.accept(operation, kind.cast(operation.action()));
      }
    }
  }

  /** The number of operations with the given outcome. */
  public long count(Outcome outcome) {
    return operations.stream().filter(each -> each.outcome() == outcome).count();
  }
}
