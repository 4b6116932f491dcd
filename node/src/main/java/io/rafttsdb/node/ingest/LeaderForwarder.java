package io.rafttsdb.node.ingest;

import io.rafttsdb.node.api.ReadToken;
import io.rafttsdb.node.http.PeerAddress;
import io.rafttsdb.node.http.PeerReply;
import io.rafttsdb.node.http.PeerRequest;
import io.rafttsdb.node.http.PeerTransport;
import io.rafttsdb.node.ingest.WriteReply.Written;
import io.rafttsdb.node.monitor.Instruments;
import io.rafttsdb.node.shard.LeaderProxy.LeaderChanged;
import io.rafttsdb.node.shard.LeaderSearch;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Urgency;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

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

  /** Present if the write may wait for a group commit, which only the sender's node can tell. */
  static final String MAY_WAIT_HEADER = "X-Raft-Tsdb-May-Wait";

  private static final List<String> RELAYED_HEADERS =
      List.of("Retry-After", ReadToken.HEADER, Refusals.DUPLICATES_HEADER, WriteReply.RETRIED);

  /** Extra wait after the deadline, so that the leader can report the timeout itself. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  private final PeerTransport client;
  private final Instruments instruments;

  LeaderForwarder(PeerTransport client, Instruments instruments) {
    this.instruments = instruments;
    this.client = client;
  }

  /** The value of {@link #RULES_HEADER}. */
  static String checksum(String rules) {
    return Integer.toHexString(rules.hashCode());
  }

  /** Sends a write to the leader. Never blocks. */
  Forwarded forward(
      LeaderSearch search, Member member, String rules, RequestBody body, Duration left) {
    Map<String, String> headers = new HashMap<>();
    headers.put("Content-Type", WriteEndpoint.PROTOBUF);
    headers.put("Content-Encoding", "snappy");
    headers.put(LEFT_HEADER, Long.toString(left.toMillis()));
    headers.put(SHARD_HEADER, Integer.toString(search.shard()));
    headers.put(RULES_HEADER, checksum(rules));
    if (body.wantsPositions()) {
      headers.put(RefusedPositions.HEADER, RefusedPositions.WANTED);
    }
    if (body.urgency() == Urgency.MAY_WAIT) {
      headers.put(MAY_WAIT_HEADER, "true");
    }
    PeerAddress leader = search.addressOf(member);
    PeerRequest request =
        new PeerRequest(
            leader,
            "POST",
            WriteEndpoint.PATH,
            headers,
            body.compressed(),
            left.plus(GRACE),
            search.whileLeading(member));
    instruments
        .counter("raft_tsdb_write_forwarded_total", "Write requests forwarded to the leader.")
        .inc();
    return new Forwarded(search, member, client.startCall(request));
  }

  /** A write that is on its way to the leader. */
  record Forwarded(LeaderSearch search, Member member, CompletableFuture<PeerReply> call) {

    /** The leader's response, or 503 if there is none; null if the search for it goes on. */
    @Nullable WriteReply await() throws LeaderChanged, InterruptedException {
      try {
        PeerReply reply = PeerTransport.await(call);
        return search.continuesAfter(member, reply) ? null : relayed(reply);
      } catch (LeaderChanged e) {
        throw e;
      } catch (IOException e) {
        if (search.continuesAfter(member, e)) {
          return null;
        }
        return e instanceof ConnectException
            ? named(
                WriteReply.unavailable(
                    "the leader " + search.addressOf(member) + " can't be reached"))
            : unanswered(e);
      }
    }

    WriteReply relayed(PeerReply reply) {
      try {
        return named(
            new WriteReply(reply.relayed(RELAYED_HEADERS), Refusals.of(reply), Written.of(reply)));
      } catch (IOException e) {
        return unanswered(e);
      }
    }

    private WriteReply unanswered(IOException failure) {
      return named(
          WriteReply.unavailable(
              "the leader "
                  + search.addressOf(member)
                  + " did not answer; the samples may have been stored, and retrying is safe: "
                  + failure));
    }

    private WriteReply named(WriteReply reply) {
      return reply.withHeader(WriteReply.LEADER, search.addressOf(member).address());
    }
  }
}
