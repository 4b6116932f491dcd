package io.rafttsdb.raft;

import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.DirectoryRefused.LossNotAccepted;
import io.rafttsdb.raft.log.LogContents.HardState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;

/** A repair of a damaged log: the last entry kept, a line per loss, and where the rest is moved. */
public record LogRepair(long keptIndex, List<String> losses, Path aside) {

  public LogRepair {
    losses = List.copyOf(losses);
  }

  /**
   * Finds damage in the log of a stopped shard; empty if a start would accept the log. Truncates
   * the log only if {@code acceptLoss} is set.
   */
  public static Optional<LogRepair> repair(Path directory, UUID clusterId, boolean acceptLoss)
      throws IOException, DirectoryRefused {
    try (DirectoryLock _ = DirectoryLock.take(directory)) {
      OfflineReplica state = OfflineReplica.of(directory, clusterId);
      List<String> losses = state.losses();
      if (losses.isEmpty()) {
        return Optional.empty();
      }
      if (!HardState.isIn(state.logDirectory())) {
        throw new LossNotAccepted(
            String.format(
                Locale.ROOT,
                "the file with this node's term and vote is missing from %s: cutting the"
                    + " log does not help; raft-tsdb recover makes a new cluster of what is there",
                state.logDirectory()),
            losses);
      }
      Path aside = directory.resolve("cut-from-" + (state.log().lastIndex() + 1));
      LogRepair tail = new LogRepair(state.log().lastIndex(), losses, aside);
      if (acceptLoss) {
        state.log().truncate(state.logDirectory(), aside);
        new CommitMark(state.log().lastTerm(), state.log().lastIndex()).write(directory);
      }
      return Optional.of(tail);
    }
  }

  public String text() {
    return String.format(
        Locale.ROOT,
        "The log is damaged:\n  %s\nThe last entry that stays is %s.",
        String.join("\n  ", losses),
        keptIndex);
  }
}
