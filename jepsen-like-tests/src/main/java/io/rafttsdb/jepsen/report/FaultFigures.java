package io.rafttsdb.jepsen.report;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Statistics of one kind of fault across all runs.
 *
 * @param outagesNs longest time without an acknowledged write in each round, ascending
 */
public record FaultFigures(String group, String fault, long failed, List<Long> outagesNs) {

  private record Kind(String group, String fault) implements Comparable<Kind> {
    @Override
    public int compareTo(Kind other) {
      int byGroup = group.compareTo(other.group);
      return byGroup != 0 ? byGroup : fault.compareTo(other.fault);
    }
  }

  /** Sums up the faults of all runs, sorted by group and name. */
  public static List<FaultFigures> of(List<RunResult> runs) {
    Map<Kind, List<Round>> kinds = new TreeMap<>();
    for (RunResult run : runs) {
      run.rounds().stream()
          .filter(Round::isFault)
          .forEach(round ->
              kinds
                  .computeIfAbsent(new Kind(round.group(), round.fault()), k -> new ArrayList<>())
                  .add(round));
    }
    List<FaultFigures> figures = new ArrayList<>();
    kinds.forEach((kind, rounds) -> {
      List<Long> outages = new ArrayList<>(rounds.stream().map(Round::outageNs).toList());
      Collections.sort(outages);
      long failed = rounds.stream().filter(round -> !round.isPassed()).count();
      figures.add(new FaultFigures(kind.group(), kind.fault(), failed, outages));
    });
    return figures;
  }

  /** The given quantile of the outages, by nearest rank. */
  public double outageSeconds(double share) {
    int place = (int) Math.ceil(share * outagesNs.size()) - 1;
    return outagesNs.get(Math.max(0, place)) / 1e9;
  }
}
