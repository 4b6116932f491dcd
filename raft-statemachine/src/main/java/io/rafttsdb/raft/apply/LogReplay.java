package io.rafttsdb.raft.apply;

import io.rafttsdb.raft.log.CommittedEntries;
import java.io.IOException;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays the known committed entries at startup, on its own thread, while Ratis opens the log and
 * finds a leader; until then Ratis considers nothing committed. Ratis's apply thread follows, skips
 * what was applied here, and applies the rest.
 */
public final class LogReplay implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogReplay.class);

  private final CommittedEntries entries;
  private final Consumer<LogEntryProto> apply;
  private final Thread thread;
  private volatile boolean ending;
  private volatile @Nullable Throwable failure;
  private volatile long lastIndex;
  private boolean hasEnded; // guarded by this

  /** {@code apply} throws only if nothing more may be applied. */
  public LogReplay(
      String threadName,
      long snapshotIndex,
      CommittedEntries entries,
      Consumer<LogEntryProto> apply) {
    this.lastIndex = snapshotIndex;
    this.entries = entries;
    this.apply = apply;
    this.thread = Thread.ofPlatform().name(threadName + "-replay").daemon().unstarted(this::run);
  }

  public void start() {
    thread.start();
  }

  private void run() {
    long start = System.nanoTime();
    long first = lastIndex + 1;
    try (entries) {
      LogEntryProto entry = entries.next();
      while (entry != null && !ending) {
        apply.accept(entry);
        applied(entry.getIndex());
        entry = entries.next();
      }
    } catch (IOException e) {
      LOG.warn("reading the log after entry {} failed; Raft will retry from there", lastIndex, e);
    } catch (RuntimeException | Error e) {
      failure = e;
    } finally {
      ended();
    }
    if (lastIndex >= first) {
      long millis = (System.nanoTime() - start) / 1_000_000;
      LOG.info("applied the committed entries {} to {} in {} ms", first, lastIndex, millis);
    }
  }

  private synchronized void applied(long index) {
    lastIndex = index;
    notifyAll();
  }

  private synchronized void ended() {
    hasEnded = true;
    notifyAll();
  }

  /** Waits for an entry to be applied; false if the replay ended before it. */
  public boolean awaitApplied(long index) {
    awaitAppliedOrEnd(index);
    Throwable reason = failure;
    if (lastIndex < index && reason != null) {
      throw new IllegalStateException("stopped after entry " + lastIndex, reason);
    }
    return lastIndex >= index;
  }

  private void awaitAppliedOrEnd(long index) {
    boolean interrupted = false;
    synchronized (this) {
      while (lastIndex < index && !hasEnded) {
        try {
          wait();
        } catch (InterruptedException e) {
          interrupted = true; // keep waiting: an entry may be half applied
        }
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Stops the replay after the current entry, however long that takes. */
  @Override
  public void close() {
    ending = true;
    awaitAppliedOrEnd(Long.MAX_VALUE);
  }
}
