package io.rafttsdb.node.shard;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A request for {@link ShardLeaders}.
 *
 * @param target the path with its query
 * @param limit for all attempts together
 * @param electionWait how long to go on while no leader can be reached
 * @param goesBack whether it came from a node that asks the next leader itself
 */
@SuppressWarnings("ArrayRecordComponent") // handed through, never compared
public record LeaderRequest(
    int shard,
    String method,
    String target,
    Map<String, String> headers,
    byte[] body,
    Repeat repeat,
    Duration limit,
    Duration electionWait,
    boolean goesBack) {

  /** How many nodes have passed a request on; during a leader change there may be several. */
  private static final String HOPS_HEADER = "X-Raft-Tsdb-Hops";

  private static final int HOPS_MAX = 3;

  /**
   * Asks a node that does not lead to turn the request away. Otherwise a frozen leader would pass
   * it on when it wakes up, long after the client had its answer. Release 0.2.0 does not know it.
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
  public static LeaderRequest post(
      int shard, String path, Map<String, String> parameters, Repeat repeat, Duration limit) {
    Map<String, List<String>> all = new TreeMap<>();
    parameters.forEach((name, value) -> all.put(name, List.of(value)));
    all.put(ShardTable.SHARD_PARAMETER, List.of(Integer.toString(shard)));
    return new LeaderRequest(
        shard,
        "POST",
        path + PeerRequest.query(all),
        Map.of(),
        new byte[0],
        repeat,
        limit,
        Duration.ZERO,
        false);
  }

  /** A client's request, with its parameters as they are. */
  public static LeaderRequest passed(
      int shard, HttpRequest request, Repeat repeat, Duration limit) {
    return new LeaderRequest(
        shard,
        request.method(),
        request.path() + PeerRequest.query(request.parameters()),
        Map.of(
            HOPS_HEADER,
            Integer.toString(hops(request.header(HOPS_HEADER)) + 1),
            LEADER_ONLY_HEADER,
            "true"),
        new byte[0],
        repeat,
        limit,
        CLIENTS_WAIT,
        wasPassed(request) && request.header(LEADER_ONLY_HEADER) != null);
  }

  /** Whether another node has passed the request on. */
  public static boolean wasPassed(HttpRequest request) {
    return hops(request.header(HOPS_HEADER)) > 0;
  }

  public LeaderRequest withElectionWait(Duration wait) {
    return new LeaderRequest(shard, method, target, headers, body, repeat, limit, wait, goesBack);
  }

  LeaderRequest withBody(byte[] binary) {
    Map<String, String> typed = new TreeMap<>(headers);
    typed.put("Content-Type", HttpReply.BINARY);
    return new LeaderRequest(
        shard, method, target, typed, binary, repeat, limit, electionWait, goesBack);
  }

  boolean hasTooManyHops() {
    return hops(headers.get(HOPS_HEADER)) > HOPS_MAX;
  }

  PeerRequest to(PeerAddress leader, Duration left, PeerRequest.Watch watch) {
    return new PeerRequest(leader, method, target, headers, body, left, watch);
  }

  private static int hops(@Nullable String header) {
    try {
      return header == null ? 0 : Math.clamp(Integer.parseInt(header), 0, HOPS_MAX + 1);
    } catch (NumberFormatException e) {
      return HOPS_MAX;
    }
  }
}
