package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.checker.Checker.Verdict.Violation;
import io.rafttsdb.jepsen.history.Action.Measured;
import io.rafttsdb.jepsen.history.Action.Observed;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.History.NodeState;
import io.rafttsdb.jepsen.history.History.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Checks of the nodes themselves, rather than of what clients read and wrote. */
public final class NodeChecks {

  private NodeChecks() {}

  private record First(Operation operation, Observed observed) {}

  /** All observations of a subject are equal, on all nodes and at all times. */
  public static Verdict nodesAgree(History history) {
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
    return new Verdict(
        "nodes agree on states, blocks, log entries and answers to queries",
        compared[0],
        0,
        violations);
  }

  /** No term has two leaders, judging by the status that the nodes reported. */
  public static Verdict oneLeaderPerTerm(List<NodeState> states) {
    Map<Long, String> leaders = new HashMap<>();
    List<Violation> violations = new ArrayList<>();
    long looked = 0;
    for (NodeState state : states) {
      if (!state.role().equals("leader")) {
        continue;
      }
      looked++;
      String first = leaders.putIfAbsent(state.term(), state.node());
      if (first != null && !first.equals(state.node())) {
        violations.add(
            new Violation(
                state.atNs(),
                "term " + state.term() + " has the leaders " + first + " and " + state.node()));
      }
    }
    return new Verdict("no term has two leaders", looked, 0, violations);
  }

  /** No node exceeds its resource limits. */
  public static Verdict withinLimits(History history) {
    List<Violation> violations = new ArrayList<>();
    long[] checked = {0};
    history.each(
        Measured.class,
        (operation, measured) -> {
          checked[0]++;
          if (measured.value() > measured.max()) {
            violations.add(
                new Violation(
                    operation.endNs(),
                    String.format(
                        Locale.ROOT,
                        "%s has %d %s, expected %d at most",
                        operation.node(),
                        measured.value(),
                        measured.subject(),
                        measured.max())));
          }
        });
    return new Verdict(
        "nodes leak no memory, no files and no lines into their logs", checked[0], 0, violations);
  }
}
