package io.rafttsdb.node.retention;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.storage.api.Piece;
import java.time.Duration;

/** Opens {@link AdminFanOut} to the tests of other packages. */
public final class AdminRequests {
  private AdminRequests() {}

  /** Sends a request to shard 0 as if a split had just made it. */
  public static HttpReply toNewShard(ShardLeaders leaders, HttpRequest request, Duration limit)
      throws ApiError, InterruptedException {
    return new AdminFanOut(leaders, request, _ -> true, limit).complete(0, Piece.WHOLE, true);
  }
}
