package io.rafttsdb.node.retention;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.read.Consistency;
import io.rafttsdb.node.read.ShardHistories;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.duty.RetentionDuty;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.manifest.ClusterRetention;
import io.rafttsdb.storage.manifest.ShardHistory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * In a cluster with several shards, reads the history of all, and applies {@link ClusterRetention}
 * to those that this node leads. It depends on no other shard, not even on shard 0.
 */
public final class RetentionLoop implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RetentionLoop.class);

  private static final Duration PERIOD = Duration.ofSeconds(1);
  private static final Duration ONE_SHARD_PERIOD = Duration.ofSeconds(10);

  /** On average, so that a node's requests don't grow with the cluster. */
  private static final int REQUESTS_PER_ROUND = 2;

  private final ShardTable table;
  private final ShardHistories histories;
  private final Supplier<OptionalLong> trustedNowMs;
  private final Rounds thread = new Rounds("retention", this::round);

  // owned by the thread
  private Map<Integer, Settings> ledBefore = Map.of();
  private long roundsToSkip;

  /** {@code trustedNowMs} is empty while the clock can't be trusted. */
  public RetentionLoop(
      ShardTable table, PeerTransport transport, Supplier<OptionalLong> trustedNowMs) {
    this.table = table;
    this.histories = new ShardHistories(table, transport);
    this.trustedNowMs = trustedNowMs;
  }

  public void start(LoopFailures failures) {
    thread.start(failures);
  }

  private Duration round() throws InterruptedException {
    try {
      ShardMap map = table.current();
      if (map.shardCount() == 1) {
        return ONE_SHARD_PERIOD;
      }
      retain(map);
    } catch (ApiError e) {
      log.info("planning the retention failed; retrying: {}", e.getMessage());
    }
    return PERIOD;
  }

  private void retain(ShardMap map) throws ApiError, InterruptedException {
    List<RetentionDuty> duties = new ArrayList<>();
    Map<Integer, Settings> led = new HashMap<>();
    for (ShardReplica replica : map.localReplicas()) {
      Settings settings = replica.storage().settings();
      if (settings != null && replica.retention().isOnSharedDuty()) {
        duties.add(replica.retention());
        led.put(replica.shard(), settings);
      }
    }
    // A new leader may have missed steps, and a raised limit may be followed by an import.
    boolean hasChanged = !led.equals(ledBefore);
    ledBefore = led;
    if (led.isEmpty() || (roundsToSkip-- > 0 && !hasChanged)) {
      return;
    }
    roundsToSkip =
        map.routes().shards().stream().filter(shard -> map.replica(shard).isEmpty()).count()
            / REQUESTS_PER_ROUND;
    Settings own = led.values().iterator().next();
    long rangeMs = own.blockRangeMs();
    // Stale reads only tell whether linearizable ones are worth their cost.
    List<ShardHistory> stale =
        histories.survey(map, Consistency.STALE).stream()
            .map(shard -> shard.blocksUnder(own))
            .toList();
    ClusterRetention likely = new ClusterRetention(stale, rangeMs, trustedNowMs.get());
    duties.forEach(duty -> duty.report(likely, map.routes().shards().size()));
    if (duties.stream().anyMatch(duty -> duty.hasWork(likely))) {
      // A replica that is behind may still count blocks that are gone.
      ClusterRetention sure =
          new ClusterRetention(
              histories.survey(map, Consistency.LINEARIZABLE), rangeMs, trustedNowMs.get());
      for (RetentionDuty duty : duties) {
        duty.carryOut(sure);
      }
    }
  }

  /**
   * What the blocks of all shards leave of the retention size; empty if that is unknown. Any
   * thread.
   */
  public OptionalLong freeBytes() throws InterruptedException {
    Settings settings = table.settings();
    return settings == null
        ? OptionalLong.empty()
        : history()
            .map(all ->
                new ClusterRetention(all, settings.blockRangeMs(), OptionalLong.empty())
                    .freeBytes(all.size()))
            .orElse(OptionalLong.empty());
  }

  /** Of all shards; empty unless each of them answers. Any thread. */
  public Optional<List<ShardHistory>> history() throws InterruptedException {
    ShardMap map = table.current();
    try {
      return map.isEmpty()
          ? Optional.empty()
          : Optional.of(histories.survey(map, Consistency.LINEARIZABLE))
              .filter(all -> all.size() == map.routes().shards().size());
    } catch (ApiError e) {
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    thread.close();
  }
}
