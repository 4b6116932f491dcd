package io.rafttsdb.jepsen.report;

import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.checker.FeatureUse;
import io.rafttsdb.jepsen.history.Action.WriteBatch;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.History.NodeState;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The result of a run after checking.
 *
 * @param features those that took effect, and how often
 * @param shown a sample of the operations: one in {@code shownOneOf}, plus the unsuccessful ones up
 *     to a limit
 * @param shownOneOf the sampling interval
 */
public record RunResult(
    String name,
    long seed,
    int nodes,
    int shards,
    Map<String, Long> features,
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
      int shards,
      List<Round> rounds,
      List<Verdict> verdicts,
      History history,
      List<NodeState> states) {
    NavigableSet<Long> acknowledgedNs = new TreeSet<>();
    history.eachOk(WriteBatch.class, (operation, _) -> acknowledgedNs.add(operation.endNs()));
    int oneOf = history.operations().size() / SHOWN_MAX + 1;
    List<Operation> shown = new ArrayList<>();
    for (int i = 0; i < history.operations().size(); i++) {
      Operation each = history.operations().get(i);
      if (i % oneOf == 0 || (!each.isOk() && shown.size() < 2 * SHOWN_MAX)) {
        shown.add(each);
      }
    }
    Map<String, Long> features = FeatureUse.count(history);
    features.values().removeIf(uses -> uses == 0);
    return new RunResult(
        name,
        seed,
        nodes,
        shards,
        features,
        rounds.stream().map(round -> round.withOutage(acknowledgedNs)).toList(),
        verdicts,
        Totals.of(history),
        states,
        shown,
        oneOf);
  }

  /** A run that was aborted before it could be checked. */
  public static RunResult brokenOff(String name, long seed, int nodes, int shards, String failure) {
    Round round = new Round("the run as a whole", Round.END, 0, 0, 0, 0, failure);
    return of(
        name, seed, nodes, shards, List.of(round), List.of(), new History(List.of()), List.of());
  }

  /** Drops the operations and node states, to save memory when many runs have passed. */
  public RunResult withoutOperations() {
    return new RunResult(
        name,
        seed,
        nodes,
        shards,
        features,
        rounds,
        verdicts,
        totals,
        List.of(),
        List.of(),
        shownOneOf);
  }

  /** The features and their counts, in one line. */
  public String featuresText() {
    return features.entrySet().stream()
        .map(each -> each.getKey() + " (" + each.getValue() + ")")
        .collect(Collectors.joining(", "));
  }

  /** The number of rounds and verdicts that passed. */
  public long passed() {
    return rounds.stream().filter(Round::isPassed).count()
        + verdicts.stream().filter(Verdict::isKept).count();
  }

  public long failed() {
    return rounds.size() + verdicts.size() - passed();
  }

  /**
   * One fault of a run. Times are on the recorder's clock.
   *
   * @param group the fault's category
   * @param startNs when the injection began
   * @param healedNs when it was undone
   * @param recoveredNs when every node served again
   * @param outageNs longest time in between without an acknowledged write
   * @param failure why the round failed, or empty
   */
  public record Round(
      String fault,
      String group,
      long startNs,
      long healedNs,
      long recoveredNs,
      long outageNs,
      String failure) {

    /** The group of a round that is not a fault, such as the final checks. */
    public static final String END = "END";

    public boolean isPassed() {
      return failure.isEmpty();
    }

    public boolean isFault() {
      return !group.equals(END);
    }

    /** Finds the longest gap between acknowledgements from the start until recovery. */
    Round withOutage(NavigableSet<Long> acknowledgedNs) {
      long lastNs = startNs;
      long longestNs = 0;
      for (long ns : acknowledgedNs.subSet(startNs, recoveredNs)) {
        longestNs = Math.max(longestNs, ns - lastNs);
        lastNs = ns;
      }
      longestNs = Math.max(longestNs, recoveredNs - lastNs);
      return new Round(fault, group, startNs, healedNs, recoveredNs, longestNs, failure);
    }
  }

  /** Operation counts by {@link Outcome}, acknowledged samples and duration. */
  public record Totals(long ok, long fail, long info, long acknowledgedSamples, double seconds) {

    static Totals of(History history) {
      long[] samples = {0};
      history.eachOk(WriteBatch.class, (_, batch) -> samples[0] += batch.series());
      return new Totals(
          history.count(Outcome.OK),
          history.count(Outcome.FAIL),
          history.count(Outcome.INFO),
          samples[0],
          history.operations().stream().mapToLong(Operation::endNs).max().orElse(0) / 1e9);
    }

    /** The sum over all runs. */
    public static Totals of(List<RunResult> runs) {
      return runs.stream().map(RunResult::totals).reduce(new Totals(0, 0, 0, 0, 0), Totals::plus);
    }

    private Totals plus(Totals other) {
      return new Totals(
          ok + other.ok,
          fail + other.fail,
          info + other.info,
          acknowledgedSamples + other.acknowledgedSamples,
          seconds + other.seconds);
    }

    public long operations() {
      return ok + fail + info;
    }
  }
}
