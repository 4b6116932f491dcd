package io.rafttsdb.raft.ratis;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ratis 3.3.0 adopts the configurations of an append, and forgets them again if that append
 * truncates the log. Such a follower would count majorities among former members, and as leader
 * undo the change.
 */
public final class TruncatedMembers {
  private static final Logger LOG = LoggerFactory.getLogger(TruncatedMembers.class);

  /** After this the log fails, and the node ends. A start reads the members from the log. */
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private TruncatedMembers() {}

  /**
   * Adopts the configurations from an index on again, once the append has released the log's lock.
   * Ratis must not acknowledge that append before the future completes.
   */
  public static CompletableFuture<Void> restore(
      RaftServer server, RaftGroupId group, long fromIndex) {
    RaftServer.Division division;
    try {
      division = server.getDivision(group);
    } catch (IOException e) {
      return CompletableFuture.completedFuture(null); // the group is being removed
    }
    return CompletableFuture.runAsync(
            () -> adopt(division, fromIndex),
            Thread.ofPlatform().name("restore-members").daemon()::start)
        .orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS);
  }

  private static void adopt(RaftServer.Division division, long fromIndex) {
    RaftLogBase log = (RaftLogBase) division.getRaftLog();
    try (var _ = log.readLock()) { // keeps out the next truncation, which then removes what it must
      for (long index = fromIndex; log.isOpened() && index < log.getNextIndex(); index++) {
        LogEntryProto entry = log.get(index);
        if (entry != null) {
          adopt(division, entry);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void adopt(RaftServer.Division division, LogEntryProto entry) throws IOException {
    try {
      RatisInternals.adoptConfiguration(division, entry);
    } catch (IOException e) {
      if (!(e.getCause() instanceof IllegalStateException)) {
        throw e;
      }
      LOG.warn(
          "{}: another leader has sent other members for log entry {}; keeping those",
          division.getMemberId(),
          entry.getIndex());
    }
  }
}
