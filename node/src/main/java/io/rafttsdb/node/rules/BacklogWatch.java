package io.rafttsdb.node.rules;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.rules.state.RuleStore;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.storage.api.Transaction;
import java.util.List;

/**
 * Tells the {@link Backlog} what the shards show: old samples, and writes that a split has paused.
 * For the scheduler's thread, except for {@link #publish}.
 */
final class BacklogWatch {

  /** When some member last saw old samples arrive, for the members without a shard of series. */
  private static final String KEY = "rule-backlog";

  /** Well within the time without old samples after which a backlog counts as complete. */
  private static final long PUBLISH_PERIOD_MS = 20_000;

  /** After a longer pause, rules lack a whole scrape at the usual interval. */
  private static final long HARMLESS_PAUSE_MS = 15_000;

  private final ClusterStore store;
  private final Backlog backlog;

  /** 0 unless writes are paused. */
  private long pausedSinceMs;

  BacklogWatch(ClusterStore store, Backlog backlog) {
    this.store = store;
    this.backlog = backlog;
  }

  /** The map must not be empty. */
  void observe(ShardMap shards, boolean areReadsStalled, long nowMs) {

    // Once shards have voters of their own, any of them can be down while shard 0 has a leader.
    if (shards.home().leader() != null && !(areReadsStalled && shards.hasScaledOut())) {
      backlog.available(nowMs);
    }
    shards.localReplicas().forEach(each -> backlog.saw(each.takeOldestWrittenMs(), nowMs));
    long publishedMs = shards.hasScaledOut() ? publishedMs() : 0;
    if (publishedMs <= nowMs) {
      backlog.pendingAt(publishedMs);
    }
    if (!hasSealedShard(shards)) {
      pausedSinceMs = 0;
    } else if (pausedSinceMs == 0) {
      pausedSinceMs = nowMs;
    } else if (nowMs - pausedSinceMs >= HARMLESS_PAUSE_MS) {
      // Dated at its start, so that alerts which the pause itself begins are not held afterwards.
      backlog.outageEnded(pausedSinceMs);
      backlog.pendingAt(nowMs);
    }
  }

  /** Without a replica of the parent, a planned split counts as sealed. */
  private static boolean hasSealedShard(ShardMap shards) {
    ShardSplit split = shards.placement().split();
    if (split != null && !split.isSwitched() && shards.replica(split.parent().shard()).isEmpty()) {
      return true;
    }
    return shards.localReplicas().stream()
        .anyMatch(each ->
            each.storage().isSealedOrReleased()
                && shards.routes().pieceOf(each.shard()).isPresent());
  }

  boolean areWritesPaused() {
    return pausedSinceMs != 0;
  }

  private long publishedMs() {
    return RuleStore.withKey(KEY, store.applied(KEY))
        .map(each -> Long.parseLong(each.value()))
        .orElse(0L);
  }

  boolean hasNews(ShardMap shards, long nowMs) {
    return shards.hasScaledOut()
        && backlog.isExpected(nowMs)
        && nowMs - backlog.lastOldMs() < PUBLISH_PERIOD_MS
        && Math.abs(backlog.lastOldMs() - publishedMs()) >= PUBLISH_PERIOD_MS;
  }

  void publish() throws ApiError, InterruptedException {
    Transaction.Change seen = new Transaction.Change(KEY, Long.toString(backlog.lastOldMs()));
    try {
      var _ = store.commit(new Transaction(List.of(), List.of(seen), null));
      var _ = store.read(KEY); // waits until this node has applied it
    } catch (StoreUnavailable | IllegalArgumentException e) {
      throw ApiError.unavailable(e.getMessage());
    }
  }
}
