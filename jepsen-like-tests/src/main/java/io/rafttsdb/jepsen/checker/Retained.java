package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.Action.ReadBatches;
import io.rafttsdb.jepsen.history.Action.WriteBatch;
import io.rafttsdb.jepsen.history.History;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * In the end, samples within the retention are present and clearly older ones are gone. Age is
 * measured from the newest sample.
 *
 * @param lateMax how much longer than the retention a sample may stay
 */
public record Retained(Duration retention, Duration lateMax) implements Checker {

  @Override
  public Verdict check(History history) {
    long[] newest = {Long.MIN_VALUE};
    history.each(
        WriteBatch.class,
        (operation, batch) -> {
          if (operation.isOk()) {
            newest[0] = Math.max(newest[0], batch.timeMs());
          }
        });
    long keptFromMs = newest[0] - retention.toMillis();
    long goneBeforeMs = keptFromMs - lateMax.toMillis();
    Map<Integer, BatchesOfWriter> writers = BatchesOfWriter.of(history);
    List<Violation> violations = new ArrayList<>();
    long[] judged = {0, 0};
    history.each(
        ReadBatches.class,
        (operation, read) -> {
          BatchesOfWriter writer = writers.get(read.writer());
          if (!operation.isOk() || !read.view().isSettled() || writer == null) {
            return;
          }
          for (BatchesOfWriter.Sent each : writer.in(read)) {
            if (!each.operation().isOk()) {
              continue;
            }
            WriteBatch batch = each.batch();
            int there = read.seen().at(batch.timeMs());
            String wrong = "";
            if (batch.timeMs() >= keptFromMs) {
              judged[0]++;
              wrong = there < batch.series() ? " is young enough, and lacks" : "";
            } else if (batch.timeMs() < goneBeforeMs) {
              judged[1]++;
              wrong = there > 0 ? " is too old, and is there" : "";
            }
            if (!wrong.isEmpty()) {
              String age =
                  String.format(Locale.ROOT, " (%.1f s)", (newest[0] - batch.timeMs()) / 1e3);
              violations.add(
                  new Violation(operation.endNs(), operation.node() + ": " + batch + wrong + age));
            }
          }
        });
    // The run proves nothing unless it had both samples to keep and samples to expire.
    long checked = judged[0] > 0 && judged[1] > 0 ? judged[0] + judged[1] : 0;
    return new Verdict("samples stay for the retention, and go after it", checked, 0, violations);
  }
}
