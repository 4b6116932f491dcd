package io.rafttsdb.raft.fault;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import org.jspecify.annotations.Nullable;

/**
 * How many files this process may still open. Connections count as files, and a log that can't open
 * its next file has failed like one whose disk is full.
 */
public final class OpenFiles {

  /** A failure this close to the limit is blamed on it: other threads open and close files too. */
  private static final int FEW = 4;

  private OpenFiles() {}

  /** The number of free file descriptors; {@link Long#MAX_VALUE} if the system has no limit. */
  public static long left() {
    if (!(ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix)) {
      return Long.MAX_VALUE;
    }
    try {
      return Math.max(0, unix.getMaxFileDescriptorCount() - unix.getOpenFileDescriptorCount());
    } catch (InternalError e) {
      return 0; // counting needs a descriptor itself
    }
  }

  /** Advice for the operator after a failed write, which need not be the disk's fault. */
  public static String advice(@Nullable Throwable failure) {
    return isLimitExceeded(failure)
        ? "too many open files: raise the limit (LimitNOFILE of systemd, ulimit -n)"
        : "check the disk";
  }

  /**
   * Whether a failure is due to a lack of file descriptors. System messages are localized, so this
   * also checks the count.
   */
  public static boolean isLimitExceeded(@Nullable Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (String.valueOf(cause.getMessage()).contains("Too many open files")) {
        return true;
      }
    }
    return failure != null && left() <= FEW;
  }
}
