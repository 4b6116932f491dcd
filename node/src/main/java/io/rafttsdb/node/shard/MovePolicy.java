package io.rafttsdb.node.shard;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * When replicas move without being asked to, and how fast.
 *
 * @param balance whether replicas move to even out the nodes
 * @param replaceAfter how long a node may be silent before its replicas are replaced; null for ever
 * @param moveBytesPerSecond the most that one node receives for a new replica
 */
public record MovePolicy(
    boolean balance, @Nullable Duration replaceAfter, long moveBytesPerSecond) {

  public static final MovePolicy DEFAULT = new MovePolicy(true, Duration.ofMinutes(30), 64L << 20);
}
