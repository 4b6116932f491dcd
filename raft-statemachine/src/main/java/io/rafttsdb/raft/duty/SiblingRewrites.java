package io.rafttsdb.raft.duty;

import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the children of a split shard in step while they rewrite their inherited blocks. A block's
 * space is freed only when the last of them has rewritten it, so a child that ran ahead would fill
 * the disk.
 *
 * <p>A child waits only for older blocks, in an order that is the same on all nodes, so leaders
 * never wait for each other in a circle. Single-threaded.
 */
final class SiblingRewrites {

  private static final Logger LOG = LoggerFactory.getLogger(SiblingRewrites.class);

  /**
   * A sibling that stays at one block for so long has no majority, or its replica here is stuck.
   */
  static final Duration WAIT_MAX = LeaderDuties.OverdueCompactions.LIMIT;

  private final Supplier<List<List<ManifestPart>>> inheritedOnNode;
  private final LongSupplier nanoTime;
  private final Map<Ulid, Long> awaitedSinceNanos = new HashMap<>();

  SiblingRewrites(Supplier<List<List<ManifestPart>>> inheritedOnNode, LongSupplier nanoTime) {
    this.inheritedOnNode = inheritedOnNode;
    this.nanoTime = nanoTime;
  }

  /** False while a replica on this node has inherited this block and an older one. */
  boolean mayRewrite(Ulid block) {
    List<Ulid> awaited =
        inheritedOnNode.get().stream()
            .filter(blocks -> blocks.stream().skip(1).anyMatch(each -> each.ulid().equals(block)))
            .map(blocks -> blocks.getFirst().ulid())
            .distinct()
            .toList();
    long nowNanos = nanoTime.getAsLong();
    awaitedSinceNanos.keySet().retainAll(awaited);
    awaited.forEach(each -> awaitedSinceNanos.putIfAbsent(each, nowNanos));
    if (awaitedSinceNanos.values().stream()
        .anyMatch(since -> nowNanos - since < WAIT_MAX.toNanos())) {
      return false;
    }
    if (!awaited.isEmpty()) {
      LOG.warn(
          "timed out after {} min waiting for all shards to rewrite the inherited blocks {}; continuing with block {},"
              + " which takes more disk space",
          WAIT_MAX.toMinutes(),
          awaited,
          block);
    }
    return true;
  }
}
