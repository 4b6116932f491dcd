package io.rafttsdb.raft.ratis;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * How far a log is on disk. Between a truncation in memory and the one on disk, the flush index of
 * Ratis 3.3.0 still counts the old entries, whose indexes new ones have taken. Thread-safe.
 */
public final class ForcedIndex {
  /** A state machine that passes Ratis's calls on to it. */
  public interface Source {
    ForcedIndex forcedIndex();
  }

  /** The limit on the log worker's queue bounds these. Guarded by this. */
  private final List<Truncation> pending = new ArrayList<>();

  /**
   * The log worker asks for its result when it has shortened the files, and then lowers its flush
   * index.
   */
  private static final class Truncation extends CompletableFuture<Void> {
    final long fromIndex;
    volatile boolean isOnDisk;

    Truncation(long fromIndex) {
      this.fromIndex = fromIndex;
    }

    @Override
    public Void get() throws InterruptedException, ExecutionException {
      try {
        return super.get();
      } finally {
        isOnDisk = state() == Future.State.SUCCESS;
      }
    }
  }

  public static long of(RaftServer.Division division) {
    return ((Source) division.getStateMachine()).forcedIndex().in(division.getRaftLog());
  }

  private synchronized long in(RaftLog log) {
    long index = log.getFlushIndex();
    for (Truncation each : pending) {
      index = Math.min(index, each.fromIndex - 1);
    }
    return index;
  }

  /** Ratis must get the very future that this returns. It completes with the work. */
  public synchronized CompletableFuture<Void> truncating(
      long fromIndex, CompletableFuture<Void> work) {
    Truncation truncation = new Truncation(fromIndex);
    pending.add(truncation);
    var _ =
        work.whenComplete((_, failure) -> {
          if (failure == null) {
            truncation.complete(null);
          } else {
            truncation.completeExceptionally(failure);
          }
        });
    return truncation;
  }

  /** On the log worker, before each fsync. One follows each truncation, for the new entries. */
  public synchronized void flushing() {
    pending.removeIf(each -> each.isOnDisk);
  }

  /** Ratis drops the log worker's queue when it installs a snapshot. */
  public synchronized void snapshotInstalled() {
    pending.clear();
  }
}
