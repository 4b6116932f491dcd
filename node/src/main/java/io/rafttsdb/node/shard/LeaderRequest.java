package io.rafttsdb.node.shard;

import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.peer.PeerMessage;
import io.rafttsdb.node.peer.PeerRoute;
import java.time.Duration;

/**
 * A request for {@link ShardLeaders}.
 *
 * @param limit for all attempts together
 * @param electionWait how long to go on while no leader can be reached
 * @param isRelayed whether another node has relayed it here. If this node does not lead, that one
 *     asks the next leader. A frozen leader must not relay it on waking up, long after the client
 *     had its answer
 */
public record LeaderRequest(
    int shard,
    PeerMessage message,
    Repeat repeat,
    Duration limit,
    Duration electionWait,
    boolean isRelayed) {

  /** Marks a request that another node has passed on. */
  private static final String HOPS_HEADER = "X-Raft-Tsdb-Hops";

  /**
   * Without this header, a node of release 0.4.0 that does not lead passes the request on again.
   */
  private static final String LEADER_ONLY_HEADER = "X-Raft-Tsdb-Leader-Only";

  /** Enough for a usual election. */
  private static final Duration CLIENTS_WAIT = Duration.ofSeconds(5);

  /** Whether a request is sent again after a leader may have executed it. */
  public enum Repeat {
    SAFE,
    NEVER
  }

  /** A request of this node, which waits for no election. */
  public static <Q> LeaderRequest of(int shard, PeerRoute<Q, ?> route, Q question, Repeat repeat) {
    PeerMessage message = route.message(question).with(ShardTable.SHARD_PARAMETER, shard);
    return new LeaderRequest(shard, message, repeat, route.timeout(), Duration.ZERO, false);
  }

  /** A change that this node asks for on a route of clients, which takes no shard's number. */
  public static <Q> LeaderRequest asClient(int shard, PeerRoute<Q, ?> route, Q question) {
    PeerMessage message = marked(route.message(question));
    return new LeaderRequest(shard, message, Repeat.NEVER, route.timeout(), Duration.ZERO, false);
  }

  /** A client's request, with its parameters as they are. */
  public static LeaderRequest passed(
      int shard, HttpRequest request, Repeat repeat, Duration limit) {
    PeerMessage message = marked(PeerMessage.copyOf(request));
    return new LeaderRequest(shard, message, repeat, limit, CLIENTS_WAIT, wasPassed(request));
  }

  private static PeerMessage marked(PeerMessage message) {
    return message.withHeader(HOPS_HEADER, "1").withHeader(LEADER_ONLY_HEADER, "true");
  }

  /** Whether another node has passed the request on. */
  public static boolean wasPassed(HttpRequest request) {
    return request.header(HOPS_HEADER) != null;
  }

  public LeaderRequest withElectionWait(Duration wait) {
    return new LeaderRequest(shard, message, repeat, limit, wait, isRelayed);
  }
}
