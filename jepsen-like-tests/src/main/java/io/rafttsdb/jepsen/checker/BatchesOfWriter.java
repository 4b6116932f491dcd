package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.Action.ReadBatches;
import io.rafttsdb.jepsen.history.Action.WriteBatch;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.Operation;
import io.rafttsdb.jepsen.history.Outcome;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The batches that one writer sent, in timestamp order. */
final class BatchesOfWriter {

  /** A request and its outcome. */
  record Sent(WriteBatch batch, Operation operation) {}

  private final List<Sent> sent = new ArrayList<>();
  private final List<Long> times = new ArrayList<>();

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
    if (!times.isEmpty() && times.getLast() >= next.batch().timeMs()) {
      throw new IllegalArgumentException("a writer went back in time: " + next);
    }
    sent.add(next);
    times.add(next.batch().timeMs());
  }

  /** The batches within the time range of a read. */
  List<Sent> in(ReadBatches read) {
    return sent.subList(place(read.fromMs()), place(read.toMs() + 1));
  }

  /** The number of batches before a time. */
  private int place(long timeMs) {
    int found = Collections.binarySearch(times, timeMs);
    return found < 0 ? -found - 1 : found;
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
                "%d of %d samples of %s, acknowledged %.1f s before, are not there",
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
        found.accept(each.batch() + " was refused, and is there");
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
