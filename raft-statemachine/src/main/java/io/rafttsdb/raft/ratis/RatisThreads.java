package io.rafttsdb.raft.ratis;

import java.io.IOException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.Daemon;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the death of a thread that a division of one server needs. In Ratis 3.3.0 the division
 * would look alive, but never again commit, write its log or stand for election.
 */
public final class RatisThreads extends ThreadGroup {
  private static final Logger LOG = LoggerFactory.getLogger(RatisThreads.class);

  private final BiConsumer<String, @Nullable Throwable> fatal;
  private volatile @Nullable RaftServer server;

  public RatisThreads(BiConsumer<String, @Nullable Throwable> fatal) {
    super("ratis");
    this.fatal = fatal;
  }

  /** A lasting thread that has inherited this group would keep the closed replicas on the heap. */
  public void forgetServer() {
    server = null;
  }

  public void watch(RaftServer owner) {
    server = owner;
  }

  /**
   * Call once the division runs. Its log worker is the one task of an executor that swallows what
   * it throws, so a second task runs exactly when the worker has ended.
   */
  public void watchLogWorker(RaftServer.Division division) {
    Runnable ended =
        () -> {
          if (division.getInfo().isAlive()) {
            fatal.accept(
                "the thread that writes the log of " + division.getMemberId() + " died", null);
          }
        };
    try {
      RatisInternals.logExecutor(division).execute(ended);
    } catch (RejectedExecutionException e) {
      ended.run();
    }
  }

  @Override
  public void uncaughtException(Thread thread, Throwable failure) {
    // Other threads only inherit this group, such as those of a pool, which replaces them.
    if (thread instanceof Daemon && isNeeded(thread, failure)) {
      fatal.accept("the thread " + thread.getName() + " died", failure);
    } else {
      LOG.warn("the thread {} died; the node does not need it", thread.getName(), failure);
    }
  }

  private boolean isNeeded(Thread thread, Throwable failure) {
    RaftServer owner = server;
    if (owner == null) {
      return false;
    }
    for (RaftGroupId group : owner.getGroupIds()) {
      try {
        RaftServer.Division division = owner.getDivision(group);
        if (division.getThreadGroup().parentOf(thread.getThreadGroup())) {
          // Only a leader's threads let exceptions through, and they may race with its step-down.
          DivisionInfo state = division.getInfo();
          return state.isAlive() && (failure instanceof Error || state.isLeader());
        }
      } catch (IOException e) {
        LOG.debug("the group {} was removed meanwhile", group, e);
      }
    }
    return false;
  }
}
