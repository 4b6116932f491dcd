package io.rafttsdb.node.placement;

import io.rafttsdb.node.config.MemberAddress;

/**
 * What the cluster remembers of the last time that a member's files were given up.
 *
 * @param node that gets the copies
 * @param former the incarnation whose files were given up
 * @param healedMs when the node's last healing began; {@link #NEVER} if only operators replaced it
 * @param reason of that healing
 */
public record Replacement(
    MemberAddress node, String former, Pending pending, long healedMs, String reason) {

  public static final long NEVER = 0;

  /** What has yet to be replaced. The names are stored. */
  public enum Pending {
    /** The former incarnation, by a new one. */
    NODE,
    /** Some of its replicas. */
    SHARDS,
    NOTHING
  }

  public boolean isUnfinished() {
    return pending != Pending.NOTHING;
  }

  /** Whether this incarnation of the node is still waiting for its roles and copies. */
  public boolean isAwaitedBy(String incarnation) {
    return pending == (incarnation.equals(former) ? Pending.SHARDS : Pending.NODE);
  }
}
