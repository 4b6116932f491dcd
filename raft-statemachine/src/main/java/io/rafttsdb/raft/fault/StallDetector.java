package io.rafttsdb.raft.fault;

import java.time.Duration;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a stalled log or apply thread, as with a hung disk. No write fails then and heartbeats
 * continue, so no other node would start an election. A stalled leader transfers leadership, and
 * any stalled node refuses reads and writes instead of letting them wait.
 *
 * <p>Time is counted in checks, so that a paused or CPU-starved process does not blame its disk.
 * {@link #check} is for one thread, which must not write to the disk; the rest is thread-safe.
 */
public final class StallDetector {
  private static final Logger LOG = LoggerFactory.getLogger(StallDetector.class);

  public static final Duration INTERVAL = Duration.ofMillis(500);

  /** Consecutive checks with unforced entries and no progress: 4 s. */
  static final int LOG_CHECKS = 8;

  /** The same for unapplied entries: 10 s, since a single entry may take long. */
  static final int APPLY_CHECKS = 20;

  /**
   * Whether this node leads and another could take over, and the last index that is appended,
   * forced to disk, committed and applied.
   */
  public record Progress(boolean mayYield, long last, long forced, long committed, long applied) {

    /** Of a replica whose log is closed. */
    public static final Progress NONE = new Progress(false, -1, -1, -1, -1);
  }

  private final Supplier<Progress> progress;
  private final Runnable stepDown;
  private Progress before = Progress.NONE;
  private int logChecks;
  private int applyChecks;
  private volatile String reason = "";

  /** {@code stepDown} gives up leadership, and is called again while this node still leads. */
  public StallDetector(Supplier<Progress> progress, Runnable stepDown) {
    this.progress = progress;
    this.stepDown = stepDown;
  }

  /** Why this node refuses reads and writes; empty while nothing stalls. */
  public String reason() {
    return reason;
  }

  /** Call once in each {@link #INTERVAL}. */
  public void check() {
    Progress now = progress.get();
    boolean logWaits = now.last > now.forced && now.forced == before.forced;
    logChecks = logWaits ? logChecks + 1 : 0;
    boolean applyWaits =
        Math.min(now.committed, now.forced) > now.applied && now.applied == before.applied;
    applyChecks = applyWaits ? applyChecks + 1 : 0;
    before = now;
    report(
        logChecks >= LOG_CHECKS
            ? "the disk has stalled: no write to the Raft log has completed for several seconds"
            : applyChecks >= APPLY_CHECKS
                ? "the state machine has stalled: no log entry was applied for several seconds"
                : "");
    boolean isTime =
        logChecks >= LOG_CHECKS ? logChecks % LOG_CHECKS == 0 : applyChecks % APPLY_CHECKS == 0;
    if (!reason.isEmpty() && now.mayYield && isTime) {
      LOG.warn("stepping down as leader: {}", reason);
      stepDown.run();
    }
  }

  private void report(String found) {
    if (!found.equals(reason)) {
      LOG.warn("{}", found.isEmpty() ? "the Raft log is making progress again" : found);
    }
    reason = found;
  }
}
