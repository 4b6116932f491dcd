package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.Action.ReadBatches;
import io.rafttsdb.jepsen.history.Action.WriteBatch;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.Operation;
import io.rafttsdb.jepsen.history.View;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
    List<Violation> violations = new ArrayList<>();
    long[] checked = {0};
    history.each(
        WriteBatch.class,
        (operation, batch) -> {
          checked[0]++;
          if (operation.note().startsWith(BAD_REQUEST)) {
            violations.add(
                new Violation(
                    operation.endNs(), operation.node() + ": " + batch + ": " + operation.note()));
          }
        });
    return new Verdict(
        "no sample is refused that a sender has kept for less than a block's range",
        checked[0],
        0,
        violations);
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
    List<Violation> violations = new ArrayList<>();
    long[] checked = {0};
    history.each(
        ReadBatches.class,
        (operation, read) -> {
          if (!operation.isOk() || !views.test(read.view())) {
            return;
          }
          checked[0]++;
          comparison.compare(
              writers.getOrDefault(read.writer(), new BatchesOfWriter()),
              operation,
              read,
              text ->
                  violations.add(new Violation(operation.endNs(), operation.node() + ": " + text)));
        });
    return new Verdict(promise, checked[0], 0, violations);
  }
}
