package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.checker.Checker.Findings;
import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.history.Action.DivergenceReports;
import io.rafttsdb.jepsen.history.Action.Measured;
import io.rafttsdb.jepsen.history.Action.Observed;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.History.NodeState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Checks of the nodes themselves, rather than of what clients read and wrote. */
public final class NodeChecks {

  private NodeChecks() {}

  private record First(String node, String value) {}

  /** All observations of a subject are equal, on all nodes and at all times. */
  public static Verdict nodesAgree(History history) {
    Map<String, First> firsts = new HashMap<>();
    Findings findings = new Findings();
    history.each(
        Observed.class,
        (operation, observed) -> {
          First first =
              firsts.putIfAbsent(observed.subject(), new First(operation.node(), observed.value()));
          if (first == null) {
            return;
          }
          findings.count(1);
          if (!first.value().equals(observed.value())) {
            findings.add(
                operation,
                "%s is %s on %s, and was %s on %s",
                observed.subject(),
                observed.value(),
                operation.node(),
                first.value(),
                first.node());
          }
        });
    return findings.verdict("nodes agree on states, blocks, log entries and answers to queries");
  }

  /** A diverged replica heals, so that its state at the end would hide the bug that caused it. */
  public static Verdict noReplicaDiverges(History history) {
    Findings findings = new Findings();
    history.each(
        DivergenceReports.class,
        (operation, reports) -> {
          findings.count(1);
          reports.lines().forEach(line -> findings.addOnNode(operation, line));
        });
    return findings.verdict("no node reports a state that differs from the majority's");
  }

  /** No term has two leaders, judging by the status that the nodes reported. */
  public static Verdict oneLeaderPerTerm(List<NodeState> states) {
    Map<Long, String> leaders = new HashMap<>();
    Findings findings = new Findings();
    for (NodeState state : states) {
      if (!state.role().equals("leader")) {
        continue;
      }
      findings.count(1);
      String first = leaders.putIfAbsent(state.term(), state.node());
      if (first != null && !first.equals(state.node())) {
        findings.add(
            state.atNs(),
            "term " + state.term() + " has the leaders " + first + " and " + state.node());
      }
    }
    return findings.verdict("no term has two leaders");
  }

  /** No node exceeds its resource limits. */
  public static Verdict withinLimits(History history) {
    Findings findings = new Findings();
    history.each(
        Measured.class,
        (operation, measured) -> {
          findings.count(1);
          if (measured.value() > measured.max()) {
            findings.add(
                operation,
                "%s has %d %s, expected %d at most",
                operation.node(),
                measured.value(),
                measured.subject(),
                measured.max());
          }
        });
    return findings.verdict("nodes leak no memory or files, and do not flood their logs");
  }
}
