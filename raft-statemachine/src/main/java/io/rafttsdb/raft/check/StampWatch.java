package io.rafttsdb.raft.check;

import io.rafttsdb.command.Stamp;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.Decisions;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices, while the log is applied, that this replica decides differently from the leader that
 * wrote it. Either of them may be wrong; {@link DecisionCheck} finds out which. Written by the
 * apply thread, read by any.
 */
public final class StampWatch {
  private static final Logger LOG = LoggerFactory.getLogger(StampWatch.class);

  public static final long NEVER = -1;

  private final Shard storage;
  private final Runnable wake;
  private final AtomicLong stateNumber = new AtomicLong();
  private volatile long matchedIndex = NEVER;
  private volatile long firstDifferedIndex = NEVER;
  private volatile long differedIndex = NEVER;

  /** For a replay in which no check runs. */
  public StampWatch(Shard storage) {
    this(storage, () -> {});
  }

  /** {@code wake} is called whenever the {@link DecisionCheck} has something new to look at. */
  public StampWatch(Shard storage, Runnable wake) {
    this.storage = storage;
    this.wake = wake;
  }

  /** Compares an entry's stamp, unless it is of an entry before the snapshot that was loaded. */
  public void compare(Stamp stamp) {
    Decisions own = storage.decisionsAt(stamp.index());
    if (own == null) {
      return;
    }
    if (own.digest() == stamp.digest()) {
      matchedIndex = stamp.index();
    } else {
      differed(stamp.index());
    }
  }

  /** Records that this replica and the leader had decided differently by this entry. */
  public void differed(long index) {
    if (firstDifferedIndex == NEVER) {
      firstDifferedIndex = index;
      LOG.warn(
          "at entry {} this node's results differ from those of the leader that wrote"
              + " the log; its state may have diverged. It is comparing itself with the other"
              + " nodes, and repairs itself if a majority disagrees",
          index);
    }
    differedIndex = Math.max(differedIndex, index);
    wake.run();
  }

  /**
   * Call before and after a snapshot replaces the state: earlier verdicts do not apply to the new
   * one.
   */
  public void stateChanges() {
    stateNumber.incrementAndGet();
    wake.run();
  }

  public long stateNumber() {
    return stateNumber.get();
  }

  public long matchedIndex() {
    return matchedIndex;
  }

  public long firstDifferedIndex() {
    return firstDifferedIndex;
  }

  public long differedIndex() {
    return differedIndex;
  }
}
