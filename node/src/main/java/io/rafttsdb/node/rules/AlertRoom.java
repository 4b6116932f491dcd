package io.rafttsdb.node.rules;

import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.Alert;
import java.util.List;

/**
 * Shares a group's room for alerts among its rules, in units of {@link Alert#size}. For one
 * evaluation, on one thread.
 */
final class AlertRoom {

  /** About 40,000 alerts with ordinary annotations. */
  private static final long SIZE_MAX = 64 << 20;

  /**
   * The previous and the new alerts and their series take up to six bytes for each unit, which
   * leaves a quarter of the memory for reads to others.
   */
  private static final int MEMORY_SHARE = 8;

  /** A rule leaves one part in this many to the other rules, which a flood would silence. */
  private static final int OTHER_RULES_SHARE = 16;

  private final long sizeMax;
  private final long rules;

  /** The new active alerts of the rules evaluated so far, and the previous ones of the others. */
  private long usedSize;

  AlertRoom(long sizeMax, RuleGroup group, List<Alert> before) {
    this.sizeMax = sizeMax;
    this.rules = group.rules().stream().filter(Rule::isAlert).count();
    this.usedSize = activeSize(before);
  }

  /**
   * The room of a group with these alerts. The memory for reads shrinks as the Head grows, not
   * least by a storm's own series, and that should not displace alerts that fire.
   */
  static long sizeMax(long memoryBytes, List<Alert> alerts) {
    long usual = memoryBytes / MEMORY_SHARE;
    return Math.min(SIZE_MAX, Math.clamp(activeSize(alerts), usual, usual + usual / 4));
  }

  /** The room to try after a rule's alerts found no memory: first what it had, then ever less. */
  static long less(long sizeMax, List<Alert> before) {
    long had = activeSize(before);
    return had < sizeMax ? Math.max(had, sizeMax / 4) : sizeMax / 4;
  }

  /** The room of the rule that had these alerts. If the group's has shrunk, all rules give way. */
  long of(List<Alert> before) {
    long had = activeSize(before);
    long kept = usedSize <= sizeMax ? had : (long) ((double) had * sizeMax / usedSize);
    long free = sizeMax - (usedSize - had);
    long forOthers = rules > 1 ? free / OTHER_RULES_SHARE : 0;
    long least = sizeMax / OTHER_RULES_SHARE / rules;
    return Math.max(Math.max(least, kept), free - forOthers);
  }

  void replace(List<Alert> before, List<Alert> next) {
    usedSize += activeSize(next) - activeSize(before);
  }

  private static long activeSize(List<Alert> alerts) {
    return alerts.stream().filter(Alert::isActive).mapToLong(Alert::size).sum();
  }
}
