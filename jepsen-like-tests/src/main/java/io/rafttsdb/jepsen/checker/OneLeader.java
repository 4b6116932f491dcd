package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.NodeState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** No term has two leaders. */
public final class OneLeader {

  private OneLeader() {}

  /** No term has two leaders, judging by the status that the nodes reported. */
  public static Verdict check(List<NodeState> states) {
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
}
