package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.Action.WriteBatch;
import io.rafttsdb.jepsen.history.History;
import java.time.Duration;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A clock that runs only while the cluster is seen to commit: between acknowledged batches, which
 * have series of all shards, that closely follow each other.
 */
final class CommitTime {

  /** Less than an election takes. */
  private static final Duration GAP_MAX = Duration.ofMillis(1_400);

  /** The reading of this clock at each acknowledgement. */
  private final NavigableMap<Long, Long> readingsNs = new TreeMap<>();

  CommitTime(History history) {
    NavigableSet<Long> acknowledgedNs = new TreeSet<>();
    history.eachOk(WriteBatch.class, (operation, _) -> acknowledgedNs.add(operation.endNs()));
    long readingNs = 0;
    for (long atNs : acknowledgedNs) {
      long gapNs = readingsNs.isEmpty() ? 0 : atNs - readingsNs.lastKey();
      readingNs += gapNs <= GAP_MAX.toNanos() ? gapNs : 0;
      readingsNs.put(atNs, readingNs);
    }
  }

  /** For how long the cluster could commit between two times of the recorder. */
  Duration between(long fromNs, long toNs) {
    return Duration.ofNanos(readingNs(toNs) - readingNs(fromNs));
  }

  /** The last acknowledgement, after which nothing is known. */
  long endNs() {
    return readingsNs.isEmpty() ? 0 : readingsNs.lastKey();
  }

  private long readingNs(long atNs) {
    Map.Entry<Long, Long> last = readingsNs.floorEntry(atNs);
    return last == null ? 0 : last.getValue();
  }
}
