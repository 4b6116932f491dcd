package io.rafttsdb.jepsen.history;

import io.rafttsdb.jepsen.history.History.Operation.Outcome;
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

  /** The same for the operations that succeeded. */
  public <A extends Action> void eachOk(Class<A> kind, BiConsumer<Operation, A> taker) {
    each(
        kind,
        (operation, action) -> {
          if (operation.isOk()) {
            taker.accept(operation, action);
          }
        });
  }

  /** The number of operations with the given outcome. */
  public long count(Outcome outcome) {
    return operations.stream().filter(each -> each.outcome() == outcome).count();
  }

  /**
   * The status that a node reported at one moment.
   *
   * @param role as reported, or {@code silent} if it did not answer, or {@code down} if it was not
   *     running
   * @param ready whether it can serve
   * @param clockOffsetMs the node's estimate of how far its clock is ahead of the others; 0 if
   *     unknown
   */
  public record NodeState(
      String node,
      long atNs,
      String role,
      long term,
      long appliedIndex,
      boolean ready,
      long clockOffsetMs) {

    public static NodeState without(String node, long atNs, String role) {
      return new NodeState(node, atNs, role, -1, -1, false, 0);
    }

    public boolean leads() {
      return role.equals("leader") && ready;
    }
  }

  /**
   * One operation of one client.
   *
   * @param client the client's name; a client has one operation in flight at a time
   * @param startNs on the recorder's monotonic clock, which starts at 0
   * @param node the node that was asked, or empty if the client library chose it
   * @param note the last response or error, unless it was a plain success
   */
  public record Operation(
      String client,
      Action action,
      Outcome outcome,
      long startNs,
      long endNs,
      String node,
      String note) {

    public Operation {
      if (endNs < startNs) {
        throw new IllegalArgumentException("ends at " + endNs + ", before its start " + startNs);
      }
    }

    public boolean isOk() {
      return outcome == Outcome.OK;
    }

    /** How an operation ended for its client. */
    public enum Outcome {
      /** It took effect between its start and its end. */
      OK,
      /** Definitely refused, or never sent: it did not take effect and never will. */
      FAIL,
      /** Indeterminate: it may have taken effect, may do so at any later time, or never. */
      INFO
    }
  }
}
