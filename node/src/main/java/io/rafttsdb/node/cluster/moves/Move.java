package io.rafttsdb.node.cluster.moves;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A change of a shard's voters that is under way. Nodes are named by their member ids.
 *
 * @param from the voters that leave; none if a copy is added
 * @param to null if voters only leave
 * @param totalBytes an estimate
 * @param behind the log entries and blocks that a joining replica lacks
 */
record Move(
    int shard,
    List<String> from,
    @Nullable String to,
    Step step,
    long copiedBytes,
    long totalBytes,
    long behind,
    String problem) {

  /** In the order in which a move passes them. */
  enum Step {
    WAITING,
    COPYING,
    JOINING,
    REMOVING
  }

  long bytesLeft() {
    return totalBytes - copiedBytes;
  }

  boolean isAheadOf(Move earlier) {
    if (step != earlier.step) {
      return step.compareTo(earlier.step) > 0;
    }
    return step == Step.COPYING ? copiedBytes > earlier.copiedBytes : behind < earlier.behind;
  }
}
