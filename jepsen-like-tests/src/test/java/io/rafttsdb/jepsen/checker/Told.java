package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Action.Batches;
import io.rafttsdb.jepsen.history.Action.View;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A history in few words. Times are seconds. */
final class Told {

  private final List<Operation> operations = new ArrayList<>();

  /** A request of writer 1 with samples of three series. */
  Told batch(long start, long end, Outcome outcome, long timeMs) {
    return add(start, end, outcome, new Action.WriteBatch(1, timeMs, 3), "");
  }

  /** A read of all of writer 1, which saw so many series at each time. */
  Told saw(long start, long end, View view, Map<Long, Integer> series, String... wrong) {
    Batches seen = new Batches(new TreeMap<>(series), List.of(wrong));
    return add(start, end, Outcome.OK, new Action.ReadBatches(1, 0, 1000, view, seen), "");
  }

  Told register(long start, long end, Outcome outcome, long timeMs, String note) {
    return add(start, end, outcome, new Action.WriteRegister(1, timeMs), note);
  }

  Told readRegister(long start, long end, long timeMs) {
    return add(start, end, Outcome.OK, new Action.ReadRegister(1, timeMs), "");
  }

  Told add(long start, long end, Outcome outcome, Action action, String note) {
    operations.add(
        new Operation(
            "client", action, outcome, start * 1_000_000_000, end * 1_000_000_000, "n", note));
    return this;
  }

  History history() {
    return new History(
        operations.stream().sorted(Comparator.comparingLong(Operation::endNs)).toList());
  }
}
