package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.history.Action.ReadRegister;
import io.rafttsdb.jepsen.history.Action.WriteRegister;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Checks each register for linearizability, in O(n log n).
 *
 * <p>A register accepts only a sample newer than its current one, so its states ascend and each
 * comes from one write. The history is linearizable if the effective writes, each followed by its
 * reads, can be placed in timestamp order, each at an instant between its start and end. Greedily
 * choosing the earliest possible instant decides this. A write with an unknown outcome that was
 * never read may be left out. A refused write only requires that a newer sample had been sent.
 */
public final class RegisterOrder implements Checker {

  private static final String PROMISE = "each register is linearizable";

  /** A state of a register: the write that made it and the reads that saw it. */
  private static final class State {
    private final List<Operation> writes = new ArrayList<>();
    private final List<Operation> reads = new ArrayList<>();
  }

  @Override
  public Verdict check(History history) {
    Map<Integer, NavigableMap<Long, State>> keys = new TreeMap<>();
    history.each(
        WriteRegister.class,
        (operation, write) -> state(keys, write.key(), write.timeMs()).writes.add(operation));
    Findings findings = new Findings();
    history.eachOk(
        ReadRegister.class,
        (operation, read) -> {
          state(keys, read.key(), read.timeMs()).reads.add(operation);
          findings.count(1);
        });
    keys.forEach((key, states) -> {
      refusals(key, states, findings);
      order(key, states, findings);
    });
    return findings.verdict(PROMISE);
  }

  private static State state(Map<Integer, NavigableMap<Long, State>> keys, int key, long timeMs) {
    return keys.computeIfAbsent(key, k -> new TreeMap<>())
        .computeIfAbsent(timeMs, t -> new State());
  }

  /** A write may be refused as out of order only if a newer sample had already been sent. */
  private static void refusals(int key, NavigableMap<Long, State> states, Findings findings) {
    long newerSentNs = Long.MAX_VALUE;
    for (Map.Entry<Long, State> entry : states.descendingMap().entrySet()) {
      for (Operation write : entry.getValue().writes) {
        boolean isRefused =
            write.outcome() == Outcome.FAIL && write.note().contains("out of order");
        if (isRefused && newerSentNs > write.endNs()) {
          findings.add(
              write,
              "register %d refused the sample of %d, and nobody had sent a newer one: %s",
              key,
              entry.getKey(),
              write.note());
        }
        newerSentNs = Math.min(newerSentNs, write.startNs());
      }
    }
  }

  private static void order(int key, NavigableMap<Long, State> states, Findings findings) {
    long earliestNs = 0;
    for (Map.Entry<Long, State> entry : states.entrySet()) {
      for (Operation each : inOrder(key, entry.getKey(), entry.getValue(), findings)) {
        earliestNs = Math.max(earliestNs, each.startNs());
        if (each.isOk() && earliestNs > each.endNs()) {
          findings.add(
              each,
              "register %d: %s on %s ended %.3f s before the start of an operation that"
                  + " must precede it",
              key,
              each.action(),
              each.node(),
              (earliestNs - each.endNs()) / 1e9);
        }
      }
    }
  }

  /**
   * The write that produced a state, then its reads. Empty if the state need never have existed.
   */
  private static List<Operation> inOrder(int key, long timeMs, State state, Findings findings) {
    List<Operation> order = new ArrayList<>();
    boolean wasWritten = state.writes.stream().anyMatch(write -> write.outcome() != Outcome.FAIL);
    if (timeMs != 0 && !wasWritten && !state.reads.isEmpty()) {
      findings.add(
          state.reads.getFirst(),
          "register %d was read with the sample of %d, which was refused or never sent",
          key,
          timeMs);
    } else if (!state.reads.isEmpty() || state.writes.stream().anyMatch(Operation::isOk)) {
      order.addAll(state.writes);
      state.reads.stream().sorted(Comparator.comparingLong(Operation::startNs)).forEach(order::add);
    }
    return order;
  }
}
