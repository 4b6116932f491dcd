package io.rafttsdb.node.backup;

import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.manifest.RetentionStep;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the shards of one backup begin at the same time, or its oldest sums would lack series. A
 * shard can lag behind a step of retention for long, as with a split vote, so a backup does not
 * wait for it, but leaves out what the step will delete. Used by one thread.
 */
final class BackupBeginning {
  private static final Logger log = LoggerFactory.getLogger(BackupBeginning.class);

  /** Each further attempt takes a step or an import that came during the one before. */
  static final int ATTEMPTS_MAX = 4;

  private final Set<Beginning> seen;
  private int attempts;

  /** What is known before the shards are written saves writing them twice. */
  BackupBeginning(List<Beginning> known) {
    this.seen = new HashSet<>(known);
  }

  /** The shards are to be written as if they had taken these. */
  List<RetentionStep> steps() {
    return Beginning.stepsToFollow(seen);
  }

  /** False if shards that were written with {@link #steps} must be written again. */
  boolean accepts(List<Beginning> written) {
    List<RetentionStep> used = steps();
    seen.addAll(written);
    List<RetentionStep> due = steps();
    if (written.stream().allMatch(each -> each.deletedUpToMs(used) == each.deletedUpToMs(due))) {
      return true;
    }
    if (++attempts < ATTEMPTS_MAX) {
      return false;
    }
    log.warn(
        "retention took a step during each attempt at this backup, so it has the series of all shards only from {} on",
        Instant.ofEpochMilli(due.getFirst().step().upToMs()));
    return true;
  }
}
