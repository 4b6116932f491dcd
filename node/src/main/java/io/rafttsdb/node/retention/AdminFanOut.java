package io.rafttsdb.node.retention;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.ReadyShards;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.LeaderRequest;
import io.rafttsdb.node.shard.LeaderRequest.Repeat;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.Piece;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Runs one admin request on the leaders of all pieces concurrently. What a shard does before its
 * seal, its children inherit. A sealed shard does nothing, so the request waits for the split to
 * end, and goes to whichever shards have that piece then.
 *
 * @param limit for the answer of another node
 */
record AdminFanOut(ShardLeaders leaders, HttpRequest request, Work work, Duration limit) {

  private static final Duration SPLIT_WAIT = Duration.ofSeconds(30);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(250);

  @FunctionalInterface
  interface Work {
    /** Returns false if the shard was sealed before all was done. */
    boolean run(ShardReplica leader) throws ApiError, InterruptedException;
  }

  /**
   * Answers when the shard that the request names is done, or all shards. A failure does not undo
   * the other shards' work; the first failure is the answer.
   */
  HttpReply answer() throws ApiError, InterruptedException {
    ShardMap shards = ReadyShards.of(leaders.table());
    if (request.parameter(ShardTable.SHARD_PARAMETER) == null) {
      return cover(shards, Piece.WHOLE, false);
    }
    int shard = ShardTable.shardOf(request);
    if (LeaderRequest.wasPassed(request)) {
      return shards.replica(shard).isEmpty()
          ? ShardLeaders.misdirected(shards, shard)
          : once(shard);
    }
    Piece piece = shards.routes().pieceOf(shard).orElseThrow(() -> unknownShard(shards));
    return complete(shard, piece, false);
  }

  private static ApiError unknownShard(ShardMap shards) {
    return ApiError.badParameter(
        ShardTable.SHARD_PARAMETER,
        "the cluster has "
            + shards.shardCount()
            + " shards with series: "
            + shards.routes().shards());
  }

  private HttpReply cover(ShardMap shards, Piece whole, boolean areNew)
      throws ApiError, InterruptedException {
    List<FutureTask<HttpReply>> tasks = new ArrayList<>();
    for (int shard : shards.routes().shards()) {
      Piece piece = shards.routes().pieceOf(shard).orElseThrow();
      if (whole.covers(piece)) {
        tasks.add(new FutureTask<>(() -> complete(shard, piece, areNew)));
        Thread.ofVirtual().name("admin-shard-" + shard).start(tasks.getLast());
      }
    }
    if (tasks.isEmpty()) { // it replays older tables
      throw ApiError.unavailable("this node is restarting its replicas; retrying is safe");
    }
    try {
      HttpReply answer = HttpReply.noContent();
      for (FutureTask<HttpReply> task : tasks) {
        HttpReply reply = task.get();
        answer = answer.status() / 100 == 2 ? reply : answer;
      }
      return answer;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof ApiError refused) {
        throw refused;
      }
      throw new IllegalStateException("an admin operation on a shard failed unexpectedly", e);
    } finally {
      tasks.forEach(task -> task.cancel(true));
    }
  }

  /** A shard that {@code isNew} may still be electing its first leader. */
  HttpReply complete(int shard, Piece piece, boolean isNew) throws ApiError, InterruptedException {
    Deadline deadline = Deadline.after(SPLIT_WAIT);
    while (true) {
      String failure;
      try {
        HttpReply reply = attempt(shard);
        if (reply.status() != ShardLeaders.SEALED
            && (reply.status() != 503 || !(isNew || isInSplit(shard)))) {
          return reply;
        }
        failure = "retrying is safe";
      } catch (ApiError e) {
        if (e.type() != ApiError.Type.UNAVAILABLE || !(isNew || isInSplit(shard))) {
          throw e;
        }
        failure = e.getMessage();
      } catch (StoreUnavailable e) {
        // An unanswered delete may yet arrive, and take samples that were written after our 204.
        if (e.isUnanswered() || !(isNew || isInSplit(shard))) {
          throw unavailable(e);
        }
        failure = unavailable(e).getMessage();
      }
      Pause.of(RETRY_PAUSE);
      ShardMap shards = ReadyShards.of(leaders.table());
      if (shards.routes().pieceOf(shard).isEmpty()) {
        return cover(shards, piece, true);
      }
      if (deadline.isOver()) {
        throw ApiError.unavailable(
            "timed out waiting for shard " + shard + ", which is part of a split; " + failure);
      }
    }
  }

  private boolean isInSplit(int shard) {
    ShardMap shards = leaders.table().current();
    if (shards.isEmpty()) {
      return false;
    }
    ShardSplit split = shards.placement().split();
    return shards.routes().pieceOf(shard).isEmpty() || (split != null && split.involves(shard));
  }

  private HttpReply once(int shard) throws ApiError, InterruptedException {
    try {
      return attempt(shard);
    } catch (StoreUnavailable e) {
      throw unavailable(e);
    }
  }

  private HttpReply attempt(int shard) throws ApiError, StoreUnavailable, InterruptedException {
    HttpRequest named = request.with(ShardTable.SHARD_PARAMETER, List.of(Integer.toString(shard)));
    return leaders.call(LeaderRequest.passed(shard, named, Repeat.NEVER, limit), this::run);
  }

  private static ApiError unavailable(StoreUnavailable cause) {
    return ApiError.unavailable(cause.getMessage() + "; retrying is safe");
  }

  private HttpReply run(ShardReplica leader) throws ApiError, InterruptedException {
    return !leader.storage().isSealedOrReleased() && work.run(leader)
        ? HttpReply.noContent()
        : HttpReply.text(ShardLeaders.SEALED, "shard " + leader.shard() + " is being split");
  }
}
