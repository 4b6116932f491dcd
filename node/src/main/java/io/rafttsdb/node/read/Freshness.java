package io.rafttsdb.node.read;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Demand} as it applies to one shard.
 *
 * @param seenIndex the shard's index in the read token, or -1
 */
public record Freshness(Consistency consistency, @Nullable Duration stalenessMax, long seenIndex) {}
