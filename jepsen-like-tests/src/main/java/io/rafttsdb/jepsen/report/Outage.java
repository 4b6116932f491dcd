package io.rafttsdb.jepsen.report;

import io.rafttsdb.jepsen.history.Action.WriteBatch;
import io.rafttsdb.jepsen.history.History;
import java.util.Arrays;
import java.util.stream.LongStream;

/** Finds the periods in which no client had a write acknowledged. */
final class Outage {

  private final long[] acknowledgedNs;

  Outage(History history) {
    LongStream.Builder ends = LongStream.builder();
    history.each(
        WriteBatch.class,
        (operation, batch) -> {
          if (operation.isOk()) {
            ends.add(operation.endNs());
          }
        });
    this.acknowledgedNs = ends.build().sorted().toArray();
  }

  /** The longest gap between acknowledgements from the start of a fault until recovery. */
  long longestNs(Round round) {
    long last = round.startNs();
    long longest = 0;
    for (int i = place(round.startNs()); i < place(round.recoveredNs()); i++) {
      longest = Math.max(longest, acknowledgedNs[i] - last);
      last = acknowledgedNs[i];
    }
    return Math.max(longest, round.recoveredNs() - last);
  }

  private int place(long ns) {
    int found = Arrays.binarySearch(acknowledgedNs, ns);
    return found < 0 ? -found - 1 : found;
  }
}
