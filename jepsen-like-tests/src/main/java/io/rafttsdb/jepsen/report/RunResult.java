package io.rafttsdb.jepsen.report;

import io.rafttsdb.jepsen.checker.Verdict;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.NodeState;
import io.rafttsdb.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.List;

/**
 * The result of a run after checking.
 *
 * @param shown a sample of the operations: one in {@code shownOneOf}, plus the unsuccessful ones up
 *     to a limit
 * @param shownOneOf the sampling interval
 */
public record RunResult(
    String name,
    long seed,
    int nodes,
    List<Round> rounds,
    List<Verdict> verdicts,
    Totals totals,
    List<NodeState> states,
    List<Operation> shown,
    int shownOneOf) {

  private static final int SHOWN_MAX = 15_000;

  /** Summarizes a history, which can then be discarded. */
  public static RunResult of(
      String name,
      long seed,
      int nodes,
      List<Round> rounds,
      List<Verdict> verdicts,
      History history,
      List<NodeState> states) {
    Outage outage = new Outage(history);
    int oneOf = history.operations().size() / SHOWN_MAX + 1;
    List<Operation> shown = new ArrayList<>();
    for (int i = 0; i < history.operations().size(); i++) {
      Operation each = history.operations().get(i);
      if (i % oneOf == 0 || (!each.isOk() && shown.size() < 2 * SHOWN_MAX)) {
        shown.add(each);
      }
    }
    return new RunResult(
        name,
        seed,
        nodes,
        rounds.stream().map(round -> round.withOutage(outage.longestNs(round))).toList(),
        verdicts,
        Totals.of(history),
        states,
        shown,
        oneOf);
  }

  /** A run that was aborted before it could be checked. */
  public static RunResult brokenOff(String name, long seed, int nodes, String failure) {
    Round round = new Round("the run as a whole", Round.END, 0, 0, 0, 0, failure);
    return of(name, seed, nodes, List.of(round), List.of(), new History(List.of()), List.of());
  }

  /** Drops the operations and node states, to save memory when many runs have passed. */
  public RunResult withoutOperations() {
    return new RunResult(
        name, seed, nodes, rounds, verdicts, totals, List.of(), List.of(), shownOneOf);
  }

  /** The number of rounds and verdicts that passed. */
  public long passed() {
    return rounds.stream().filter(Round::isPassed).count()
        + verdicts.stream().filter(Verdict::isKept).count();
  }

  public long failed() {
    return rounds.size() + verdicts.size() - passed();
  }
}
