package io.rafttsdb.raft.ratis;

import java.io.IOException;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * If a candidate can't store its term, as on a full disk, Ratis 3.3.0 ends the election and starts
 * no timer. It would never stand again.
 */
public final class StrandedCandidate {
  private static final Logger LOG = LoggerFactory.getLogger(StrandedCandidate.class);

  private StrandedCandidate() {}

  /** Makes such a candidate a follower, which stands at its next timeout. */
  public static void release(RaftServer.Division division) {
    if (!isStranded(division)) {
      return;
    }
    synchronized (division) { // Ratis's lock for changes of role
      if (isStranded(division)) {
        try {
          RatisInternals.follow(
              division, division.getInfo().getCurrentTerm(), "its election has failed");
        } catch (IOException e) {
          LOG.warn("ending a failed election failed; trying again", e);
        }
      }
    }
  }

  private static boolean isStranded(RaftServer.Division division) {
    return division.getInfo().isCandidate()
        && !RatisInternals.isElecting(division)
        && division.getInfo().isAlive();
  }
}
