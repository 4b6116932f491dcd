package io.rafttsdb.node.shard;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.PeerAddress;
import io.rafttsdb.node.http.PeerReply;
import io.rafttsdb.node.http.PeerRequest;
import io.rafttsdb.node.http.PeerTransport;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ShardReplica;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.function.Function;

/** Calls the leader of a shard, whether or not this node has a replica of it. Thread-safe. */
public record ShardLeaders(ShardTable table, PeerTransport peers) {

  /** The status with which a node says that it does not lead a shard, and has done nothing. */
  public static final int MISDIRECTED = 421;

  /** The status with which a leader tells another node that its shard is sealed or released. */
  public static final int SEALED = 423;

  /**
   * A request for a leader.
   *
   * @param target the path with any query; the shard is added to it
   * @param limit for each member that is asked
   */
  @SuppressWarnings("ArrayRecordComponent") // handed through, never compared
  public record Request(
      String method, String target, Map<String, String> headers, byte[] body, Duration limit) {

    public static Request post(String target, Duration limit) {
      return new Request("POST", target, Map.of(), new byte[0], limit);
    }

    private PeerRequest to(PeerAddress leader, int shard, PeerRequest.Watch watch) {
      String query = (target.contains("?") ? "&" : "?") + ShardTable.SHARD_PARAMETER + "=" + shard;
      return new PeerRequest(leader, method, target + query, headers, body, limit, watch);
    }
  }

  /** The work of a request, for when this node is the leader. */
  @FunctionalInterface
  public interface Local<T, E extends Exception> {
    T run(ShardReplica leader) throws E, InterruptedException;
  }

  /** Does the work here if this node leads the shard, and otherwise {@linkplain #send sends} it. */
  public <T, E extends Exception> T call(
      int shard, Local<T, E> local, Request request, Function<PeerReply, T> reader)
      throws E, StoreUnavailable, InterruptedException {
    ShardReplica replica = table.current().replica(shard).orElse(null);
    return replica != null && replica.isLeader()
        ? local.run(replica)
        : reader.apply(send(shard, request));
  }

  /**
   * Sends a request to the member that leads the shard, going past those that answer 421 or refuse
   * the connection. It does not wait for an election, and the request is executed at most once.
   *
   * @throws StoreUnavailable if no leader was found, or it did not answer
   */
  public PeerReply send(int shard, Request request) throws StoreUnavailable, InterruptedException {
    ShardMap shards = table.current();
    if (shards.isEmpty()) {
      throw new StoreUnavailable(table.refusal());
    }
    LeaderSearch search = new LeaderSearch(shards, shard);
    for (Member asked = search.next(); asked != null; asked = search.next()) {
      PeerAddress address = search.addressOf(asked);
      try {
        PeerReply reply = peers.call(request.to(address, shard, search.whileLeading(asked)));
        if (!search.continuesAfter(asked, reply)) {
          return reply;
        }
      } catch (IOException e) {
        if (!search.continuesAfter(asked, e)) {
          throw new StoreUnavailable(
              "the leader of shard " + shard + ", " + asked.name() + ", did not answer: " + e);
        }
      }
    }
    throw new StoreUnavailable(noLeader(shards, shard));
  }

  /** Why a search has found nobody. */
  public static String noLeader(ShardMap shards, int shard) {
    return "no leader is known" + (shards.hasStoredPlacement() ? " for shard " + shard : "");
  }

  /** Answers on the leader of the shard that a request names, and turns it away elsewhere. */
  public Router.Handler handler(ShardTable.ShardHandler onLeader) {
    return request -> {
      ShardMap shards = table.current();
      int shard = ShardTable.shardOf(request);
      ShardReplica replica = shards.replica(shard).orElse(null);
      return replica != null && replica.isLeader()
          ? onLeader.handle(replica, request)
          : misdirected(shards, shard);
    };
  }

  /**
   * The reply to a peer's request for a shard that this node does not lead: 421, with the leader if
   * the local replica knows it. A node without a placement table, which may also be starting,
   * answers 503 with the same header: members of older releases would pass a 421 on to the client.
   */
  public static HttpReply misdirected(ShardMap shards, int shard) {
    ShardReplica replica = shards.replica(shard).orElse(null);
    Member leader = replica == null ? null : replica.leader();
    String reason;
    if (replica == null) {
      reason = "this node has no running replica of shard " + shard + "; retry the request";
    } else if (leader == null) {
      reason = noLeader(shards, shard);
    } else {
      reason =
          "this node is no longer the leader; retry the request. The leader is " + leader.name();
    }
    HttpReply reply =
        shards.hasStoredPlacement()
            ? HttpReply.text(MISDIRECTED, reason)
            : HttpReply.unavailable(reason);
    return reply.withHeader(LeaderHints.HEADER, leader == null ? "" : leader.id());
  }
}
