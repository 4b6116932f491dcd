package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.checker.Checker.Findings;
import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.checker.Checker.Verdict.Violation;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Action.Delete;
import io.rafttsdb.jepsen.history.Action.ReadCounter;
import io.rafttsdb.jepsen.history.Action.ReadDeleted;
import io.rafttsdb.jepsen.history.Action.ReadOnce;
import io.rafttsdb.jepsen.history.Action.WriteCounter;
import io.rafttsdb.jepsen.history.Action.WriteOnce;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Checks of the workloads with one series per key: write-once cells, counters and deletes. */
public final class KeyChecks {

  private KeyChecks() {}

  /**
   * When clients write different values for the same series and timestamp, one is accepted, the
   * others are refused, and every read returns the accepted one. Each key is checked for
   * linearizability with {@link OrderSearch}.
   */
  public static Verdict firstValueStays(History history) {
    Map<Integer, List<Operation>> places = new TreeMap<>();
    history.each(WriteOnce.class, (operation, write) -> add(places, write.key(), operation));
    history.eachOk(ReadOnce.class, (operation, read) -> add(places, read.key(), operation));
    List<Violation> violations = new ArrayList<>();
    long undecided = 0;
    for (Map.Entry<Integer, List<Operation>> place : places.entrySet()) {
      switch (OrderSearch.search(0L, place.getValue(), KeyChecks::after)) {
        case YES -> {}
        case UNKNOWN -> undecided++;
        case NO ->
            violations.add(
                new Violation(
                    place.getValue().getFirst().endNs(),
                    "no linearization explains " + place.getValue()));
      }
    }
    return new Verdict(
        "the first accepted value for a series and timestamp is kept (linearizable)",
        places.size(),
        undecided,
        violations);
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

  private record Session(String client, int key) {}

  private record Known(long value, Operation since) {}

  /**
   * Read-your-writes and monotonic reads: a client that sends its token with each read, to any
   * node, sees its own writes and never a value older than one it has seen.
   */
  public static Verdict sessionOrder(History history) {
    Map<Session, Known> known = new HashMap<>();
    Set<WriteCounter> sent = new HashSet<>();
    Findings findings = new Findings();
    history.each(WriteCounter.class, (_, write) -> sent.add(write));
    for (Operation operation : history.operations()) {
      if (!operation.isOk()) {
        continue;
      }
      if (operation.action() instanceof WriteCounter(int key, long value)) {
        known.put(new Session(operation.client(), key), new Known(value, operation));
      } else if (operation.action() instanceof ReadCounter(int key, long value)) {
        findings.count(1);
        Known last = known.get(new Session(operation.client(), key));
        if (last != null && value < last.value()) {
          findings.add(
              operation,
              "%s read %d of counter %d on %s, after %s on %s",
              operation.client(),
              value,
              key,
              operation.node(),
              last.since().action(),
              last.since().node());
        } else if (value != 0 && !sent.contains(new WriteCounter(key, value))) {
          findings.add(operation, "counter %d has %d, which nobody wrote", key, value);
        } else {
          known.put(new Session(operation.client(), key), new Known(value, operation));
        }
      }
    }
    return findings.verdict(
        "a client with a token sees its own writes, and never goes back in time");
  }

  /** A deleted series does not come back, and no other series disappears. */
  public static Verdict deletesLast(History history) {
    Map<Integer, Operation> deletes = new HashMap<>();
    history.each(Delete.class, (operation, delete) -> deletes.put(delete.key(), operation));
    Findings findings = new Findings();
    history.eachOk(
        ReadDeleted.class,
        (operation, read) -> {
          if (!read.view().isComplete()) {
            return;
          }
          findings.count(1);
          for (int key : read.keys()) {
            Operation delete = deletes.get(key);
            boolean isThere = read.present().contains(key);
            if (isThere
                && delete != null
                && delete.isOk()
                && delete.endNs() < operation.startNs()) {
              findings.addOnNode(operation, "series " + key + " is there, although it was deleted");
            } else if (!isThere && (delete == null || delete.startNs() > operation.endNs())) {
              findings.addOnNode(
                  operation, "series " + key + " is gone, and nobody had deleted it");
            }
          }
        });
    return findings.verdict("what was deleted stays deleted, and nothing else is");
  }
}
