package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.checker.Checker.Findings;
import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.history.Action.ReadBatches;
import io.rafttsdb.jepsen.history.Action.View;
import io.rafttsdb.jepsen.history.Action.WriteBatch;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import java.time.Duration;
import java.util.Collection;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Checks every read of the batch workload against the multi-sample requests that were sent. */
public final class BatchChecks {

  /** Prefix of the note of a refused write. */
  static final String BAD_REQUEST = "400 ";

  private BatchChecks() {}

  /** Durability, judged by the reads from every node after the last fault. */
  public static Verdict nothingIsLost(History history) {
    return check(
        history,
        "every acknowledged sample is on every node in the end",
        View::isSettled,
        BatchesOfWriter::missing);
  }

  /** Freshness, judged by the linearizable reads during faults. */
  public static Verdict nothingIsStale(History history) {
    return check(
        history,
        "a linearizable read has everything acknowledged before it began",
        view -> view == View.LINEARIZABLE,
        BatchesOfWriter::missing);
  }

  /** No read returns a sample that was refused, never written, altered or duplicated. */
  public static Verdict nothingIsInvented(History history) {
    return check(
        history,
        "what is read was written, once, and not refused",
        view -> true,
        BatchesOfWriter::invented);
  }

  /** Atomicity of a request. Holds within one shard. */
  public static Verdict requestsAreWhole(History history) {
    return check(
        history,
        "a request is seen as a whole or not at all",
        view -> true,
        (writer, operation, read, found) -> {
          for (BatchesOfWriter.Sent each : writer.in(read)) {
            int there = read.seen().at(each.batch().timeMs());
            if (there > 0 && there < each.batch().series()) {
              found.accept(there + " series of " + each.batch() + " are there");
            }
          }
        });
  }

  /** A node's local state may be stale but has no gaps: a batch implies all earlier ones. */
  public static Verdict historyHasNoHoles(History history) {
    return check(
        history,
        "a node that shows a sample shows everything that was acknowledged before it was sent",
        view -> view == View.OWN,
        (writer, operation, read, found) -> {
          BatchesOfWriter.Sent hole = null;
          for (BatchesOfWriter.Sent each : writer.in(read)) {
            boolean isThere = read.seen().at(each.batch().timeMs()) > 0;
            if (isThere && hole != null) {
              found.accept(each.batch() + " is there, " + hole.batch() + " is not");
              return;
            }
            if (!isThere && hole == null && each.operation().isOk()) {
              hole = each;
            }
          }
        });
  }

  /** No batch is answered with 400, which makes senders drop it. One writer lags on purpose. */
  public static Verdict nothingIsTooLate(History history) {
    Findings findings = new Findings();
    history.each(
        WriteBatch.class,
        (operation, batch) -> {
          findings.count(1);
          if (operation.note().startsWith(BAD_REQUEST)) {
            findings.addOnNode(operation, batch + ": " + operation.note());
          }
        });
    return findings.verdict(
        "no sample is refused that a sender has kept for less than a block's range");
  }

  /** Compares one read with what its writer sent. */
  @FunctionalInterface
  private interface Comparison {
    void compare(
        BatchesOfWriter writer, Operation operation, ReadBatches read, Consumer<String> found);
  }

  private static Verdict check(
      History history, String promise, Predicate<View> views, Comparison comparison) {
    Map<Integer, BatchesOfWriter> writers = BatchesOfWriter.of(history);
    Findings findings = new Findings();
    history.eachOk(
        ReadBatches.class,
        (operation, read) -> {
          if (views.test(read.view())) {
            findings.count(1);
            BatchesOfWriter writer = writers.getOrDefault(read.writer(), new BatchesOfWriter());
            comparison.compare(
                writer, operation, read, text -> findings.addOnNode(operation, text));
          }
        });
    return findings.verdict(promise);
  }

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
      history.eachOk(
          WriteBatch.class, (_, batch) -> newest[0] = Math.max(newest[0], batch.timeMs()));
      long keptFromMs = newest[0] - retention.toMillis();
      long goneBeforeMs = keptFromMs - lateMax.toMillis();
      long[] judged = {0, 0};
      Comparison byAge =
          (writer, operation, read, found) -> {
            for (BatchesOfWriter.Sent each : writer.in(read)) {
              if (!each.operation().isOk()) {
                continue;
              }
              WriteBatch batch = each.batch();
              int there = read.seen().at(batch.timeMs());
              String wrong = "";
              if (batch.timeMs() >= keptFromMs) {
                judged[0]++;
                wrong = there < batch.series() ? " is within the retention, but missing" : "";
              } else if (batch.timeMs() < goneBeforeMs) {
                judged[1]++;
                wrong = there > 0 ? " is past the retention, but still present" : "";
              }
              if (!wrong.isEmpty()) {
                double age = (newest[0] - batch.timeMs()) / 1e3;
                found.accept(batch + wrong + String.format(Locale.ROOT, " (%.1f s)", age));
              }
            }
          };
      String promise = "samples are kept for the retention period and deleted afterwards";
      Verdict verdict = BatchChecks.check(history, promise, View::isSettled, byAge);
      // The run proves nothing unless it had both samples to keep and samples to expire.
      long checked = judged[0] > 0 && judged[1] > 0 ? judged[0] + judged[1] : 0;
      return new Verdict(promise, checked, 0, verdict.violations());
    }
  }

  /** The batches that one writer sent, in timestamp order. */
  static final class BatchesOfWriter {

    /** A request and its outcome. */
    record Sent(WriteBatch batch, Operation operation) {}

    private final NavigableMap<Long, Sent> sent = new TreeMap<>();

    /** Groups the batches of a history by writer. */
    static Map<Integer, BatchesOfWriter> of(History history) {
      Map<Integer, BatchesOfWriter> writers = new TreeMap<>();
      history.each(
          WriteBatch.class,
          (operation, batch) ->
              writers
                  .computeIfAbsent(batch.writer(), writer -> new BatchesOfWriter())
                  .add(new Sent(batch, operation)));
      return writers;
    }

    private void add(Sent next) {
      if (!sent.isEmpty() && sent.lastKey() >= next.batch().timeMs()) {
        throw new IllegalArgumentException("a writer went back in time: " + next);
      }
      sent.put(next.batch().timeMs(), next);
    }

    /** The batches within the time range of a read. */
    Collection<Sent> in(ReadBatches read) {
      return sent.subMap(read.fromMs(), true, read.toMs(), true).values();
    }

    /** Reports each batch acknowledged before the read began that it lacks wholly or in part. */
    void missing(Operation operation, ReadBatches read, Consumer<String> found) {
      for (Sent each : in(read)) {
        boolean isDue = each.operation().isOk() && each.operation().endNs() < operation.startNs();
        int there = read.seen().at(each.batch().timeMs());
        if (isDue && there < each.batch().series()) {
          found.accept(
              String.format(
                  Locale.ROOT,
                  "%d of %d samples of %s, acknowledged %.1f s earlier, are missing",
                  each.batch().series() - there,
                  each.batch().series(),
                  each.batch(),
                  (operation.startNs() - each.operation().endNs()) / 1e9));
        }
      }
    }

    /** Reports samples in a read that cannot have been stored by then. */
    void invented(Operation operation, ReadBatches read, Consumer<String> found) {
      read.seen().wrong().forEach(found);
      int known = 0;
      for (Sent each : in(read)) {
        int there = read.seen().at(each.batch().timeMs());
        if (there == 0) {
          continue;
        }
        known++;
        if (each.operation().outcome() == Outcome.FAIL) {
          found.accept(each.batch() + " was refused, but is stored");
        } else if (each.operation().startNs() > operation.endNs()) {
          found.accept(each.batch() + " was sent after the read had ended");
        } else if (there > each.batch().series()) {
          found.accept(there + " series have a sample at the time of " + each.batch());
        }
      }
      if (known < read.seen().size()) {
        found.accept((read.seen().size() - known) + " times have samples that nobody sent");
      }
    }
  }
}
