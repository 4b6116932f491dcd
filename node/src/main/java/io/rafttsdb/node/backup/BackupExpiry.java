package io.rafttsdb.node.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;

/** Which backups are older than {@code keep-for}, given that any date may be wrong. */
final class BackupExpiry {

  /** A run deletes this many, or else a share of all. More than one, so that it catches up. */
  private static final int PER_RUN = 2;

  private static final int SHARE_DIVISOR = 10;

  private BackupExpiry() {}

  /**
   * A backup must be too old by the dates of the two newest as well as by the clock, so one run
   * under a wrong clock deletes none too early. A clock that stays wrong deletes a few each run.
   *
   * @param dates of the backups, the newest backup's first
   * @return how many to delete from the end
   */
  static int expired(List<Instant> dates, Instant now, Duration keepFor) {
    if (dates.size() <= 2) {
      return 0;
    }
    Instant oldest = Collections.min(List.of(now, dates.get(0), dates.get(1))).minus(keepFor);
    int expired = 0;
    // From the end, so that one with too early a date waits for those before it.
    for (int i = dates.size() - 1; i >= 2; i--) {
      if (dates.get(i).isBefore(oldest)) {
        expired = dates.size() - i;
      } else if (!dates.get(i).isAfter(now)) { // one from the future goes with the next
        break;
      }
    }
    return Math.min(expired, Math.max(PER_RUN, dates.size() / SHARE_DIVISOR));
  }
}
