package io.rafttsdb.node.read;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.manifest.ShardHistory;
import io.rafttsdb.storage.model.RequestBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks every shard what it has in blocks, wherever its replicas are. Thread-safe. */
public final class ShardHistories {
  private static final Logger log = LoggerFactory.getLogger(ShardHistories.class);

  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(4);

  private final ShardLocator locator;

  public ShardHistories(ShardTable table, PeerTransport transport) {
    this.locator = new ShardLocator(table, transport, false); // its reads count in no metric
  }

  /** Of the shards that answer in time. It reads as rules do, so that queries can't hold it up. */
  public List<ShardHistory> survey(ShardMap map, Consistency consistency)
      throws ApiError, InterruptedException {
    Demand demand = new Demand(consistency, null, "", null, true);
    ClusterRead read = new ClusterRead(locator, map, demand, Deadline.after(ANSWER_LIMIT));
    List<ShardCall<ShardHistory>> calls = new ArrayList<>();
    List<ShardHistory> shards = new ArrayList<>();
    try {
      for (ShardSource source : read.sources(map, Piece.WHOLE)) {
        ReadHistory operation =
            new ReadHistory(map.routes().pieceOf(source.shard()).orElseThrow().count());
        calls.add(
            new ShardCall<>(
                source, new Question<>(operation, null, null, RequestBudget.UNLIMITED)));
        if (consistency != Consistency.STALE || !source.isExpectedHere()) {
          calls.getLast().start();
        }
      }
      for (ShardCall<ShardHistory> call : calls) {
        try (ShardAnswer<ShardHistory> answer = call.take()) {
          shards.add(answer.result());
        } catch (ShardSource.Retired | ApiError | ApiError.Unchecked | MemoryRefused e) {
          log.debug("retention leaves out shard {}: {}", call.source.shard(), e.getMessage());
        }
      }
    } finally {
      calls.forEach(ShardCall::cancel);
      calls.forEach(ShardCall::discard);
    }
    return shards;
  }
}
