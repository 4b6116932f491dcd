package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.Action.Observed;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** All observations of a subject are equal, on all nodes and at all times. */
public final class Agreement implements Checker {

  private static final String PROMISE =
      "nodes agree on states, blocks, log entries and answers to queries";

  private record First(Operation operation, Observed observed) {}

  @Override
  public Verdict check(History history) {
    Map<String, First> firsts = new HashMap<>();
    List<Violation> violations = new ArrayList<>();
    long[] compared = {0};
    history.each(
        Observed.class,
        (operation, observed) -> {
          First first = firsts.putIfAbsent(observed.subject(), new First(operation, observed));
          if (first == null) {
            return;
          }
          compared[0]++;
          if (!first.observed().value().equals(observed.value())) {
            violations.add(
                new Violation(
                    operation.endNs(),
                    String.format(
                        Locale.ROOT,
                        "%s is %s on %s, and was %s on %s",
                        observed.subject(),
                        observed.value(),
                        operation.node(),
                        first.observed().value(),
                        first.operation().node())));
          }
        });
    return new Verdict(PROMISE, compared[0], 0, violations);
  }
}
