package io.rafttsdb.jepsen.report;

import io.rafttsdb.jepsen.history.Action.WriteBatch;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.Operation;
import io.rafttsdb.jepsen.history.Outcome;
import java.util.List;

/** Operation counts by {@link Outcome}, acknowledged samples and duration. */
public record Totals(long ok, long fail, long info, long acknowledgedSamples, double seconds) {

  static Totals of(History history) {
    long[] samples = {0};
    history.each(
        WriteBatch.class,
        (operation, batch) -> samples[0] += operation.isOk() ? batch.series() : 0);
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
