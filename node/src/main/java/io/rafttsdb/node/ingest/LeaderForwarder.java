package io.rafttsdb.node.ingest;

import io.rafttsdb.node.cluster.LeaderProxy;
import io.rafttsdb.node.cluster.LeaderProxy.LeaderChanged;
import io.rafttsdb.node.http.PeerName.PeerAddress;
import io.rafttsdb.node.http.PeerTransport;
import io.rafttsdb.node.ingest.WriteReply.Written;
import io.rafttsdb.node.query.ReadToken;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ShardReplica;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;

/**
 * Forwards a write unchanged to the leader's HTTP port, over pooled connections, and relays the
 * response. Thread-safe; the HTTP server's limit bounds the requests in flight.
 */
final class LeaderForwarder {

  /**
   * Marks a forwarded request and gives its remaining milliseconds: a duration, so that clocks need
   * not agree. Such a request is never forwarded again.
   */
  static final String LEFT_HEADER = "X-Raft-Tsdb-Forwarded-Ms-Left";

  /** The shard that the body is for; the first if absent. */
  static final String SHARD_HEADER = "X-Raft-Tsdb-Shard";

  /**
   * A checksum of the relabeling rules that the forwarding node has applied, which may be outdated
   * if it has fallen behind. Nodes of release 0.1.0 do not send it.
   */
  static final String RULES_HEADER = "X-Raft-Tsdb-Relabeled-By";

  private static final List<String> RELAYED_HEADERS =
      List.of("Retry-After", ReadToken.HEADER, Refusals.DUPLICATES_HEADER, WriteReply.RETRIED);

  /** Extra wait after the deadline, so that the leader can report the timeout itself. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  private final PeerTransport client;

  LeaderForwarder(PeerTransport client) {
    this.client = client;
  }

  /** The value of {@link #RULES_HEADER}. */
  static String checksum(String rules) {
    return Integer.toHexString(rules.hashCode());
  }

  /** The leader's response, or 503 if there is none. */
  WriteReply forward(
      ShardReplica shard, Member member, String rules, RequestBody body, Duration left)
      throws LeaderChanged, InterruptedException {
    PeerAddress leader = PeerAddress.of(shard.clusterId(), member);
    HttpRequest.Builder request =
        client
            .request(leader, WriteEndpoint.PATH)
            .timeout(left.plus(GRACE))
            .header("Content-Type", WriteEndpoint.PROTOBUF)
            .header("Content-Encoding", "snappy")
            .header(LEFT_HEADER, Long.toString(left.toMillis()))
            .header(SHARD_HEADER, Integer.toString(shard.shard()))
            .header(RULES_HEADER, checksum(rules))
            .POST(BodyPublishers.ofByteArray(body.compressed()));
    if (body.wantsPositions()) {
      request.header(RefusedPositions.HEADER, RefusedPositions.WANTED);
    }
    try {
      HttpResponse<byte[]> response = new LeaderProxy(client).send(shard, member, request.build());
      return new WriteReply(
          LeaderProxy.relay(response, RELAYED_HEADERS),
          Refusals.of(response),
          Written.of(response.headers()));
    } catch (LeaderChanged e) {
      throw e;
    } catch (ConnectException | HttpConnectTimeoutException e) {
      return WriteReply.unavailable("the leader " + leader + " can't be reached");
    } catch (IOException e) {
      return WriteReply.unavailable(
          "the leader " + leader + " did not answer, the samples may be stored: " + e);
    }
  }
}
