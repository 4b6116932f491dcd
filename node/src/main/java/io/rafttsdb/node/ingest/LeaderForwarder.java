package io.rafttsdb.node.ingest;

import io.rafttsdb.node.api.ReadToken;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.node.ingest.RequestSplitter.ShardMessage;
import io.rafttsdb.node.ingest.WriteReply.Written;
import io.rafttsdb.node.monitor.Instruments;
import io.rafttsdb.node.peer.JoinedReplies;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.LeaderChanged;
import io.rafttsdb.node.shard.LeaderSearch;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.admission.Urgency;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.Snappy;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a write unchanged to the leader's HTTP port, over pooled connections, and relays the
 * response. Thread-safe; the HTTP server's limit bounds the requests in flight.
 */
final class LeaderForwarder {

  /**
   * Marks a forwarded request and gives its remaining milliseconds: a duration, so that clocks need
   * not agree. Such a request is not forwarded again, except once after it has got its {@linkplain
   * #UNLABELED_HEADER label}.
   */
  static final String LEFT_HEADER = "X-Raft-Tsdb-Forwarded-Ms-Left";

  /** The shard that the body is for; the first if absent. */
  static final String SHARD_HEADER = "X-Raft-Tsdb-Shard";

  /**
   * A checksum of the relabeling rules and the tenant label that the forwarding node has applied,
   * which may be outdated if it has fallen behind.
   */
  static final String RULES_HEADER = "X-Raft-Tsdb-Relabeled-By";

  /** Present if the write may wait for a group commit, which only the sender's node can tell. */
  static final String MAY_WAIT_HEADER = "X-Raft-Tsdb-May-Wait";

  /** Present if the leader must add the tenant's label. */
  static final String UNLABELED_HEADER = "X-Raft-Tsdb-Unlabeled";

  /** On a 503: the write was interrupted by a change of leader, and the successor is known. */
  static final String HANDED_OVER_HEADER = "X-Raft-Tsdb-Handed-Over";

  private static final List<String> RELAYED_HEADERS =
      List.of("Retry-After", ReadToken.HEADER, Refusals.DUPLICATES_HEADER, WriteReply.RETRIED);

  /** Extra wait after the deadline, so that the leader can report the timeout itself. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  /** Labels compress well, so several messages of this length fit into a bundle. */
  private static final int BUNDLED_MESSAGE_BYTES_MAX = 8 * WriteBundle.BYTES_MAX;

  private final PeerTransport client;
  private final Instruments instruments;
  private final Supplier<String> tenantLabel;

  /** Its buffers are larger than most messages, and at most a few hundred KiB. */
  private final AtomicReference<@Nullable Snappy> spareCompressor = new AtomicReference<>();

  LeaderForwarder(PeerTransport client, Instruments instruments, Supplier<String> tenantLabel) {
    this.tenantLabel = tenantLabel;
    this.instruments = instruments;
    this.client = client;
  }

  /** The value of {@link #RULES_HEADER}. */
  static String checksum(String rules, String tenantLabel) {
    return Integer.toHexString(31 * tenantLabel.hashCode() + rules.hashCode());
  }

  /** Sends a write to the leader. Never blocks. */
  Forwarded forward(
      LeaderSearch search, Member member, String rules, RequestBody body, Duration left) {
    Map<String, String> headers = headers(rules, body, left);
    headers.put(SHARD_HEADER, Integer.toString(search.shard()));
    return new Forwarded(
        search,
        member,
        send(
            search.addressOf(member),
            headers,
            body.isCompressed() ? body.bytes() : compress(body.bytes()),
            left,
            search.whileLeading(member)));
  }

  /**
   * Sends those parts of a write that can share a {@link WriteBundle}, and returns them by shard.
   * The budget stays charged with {@link Bundled#bytes}.
   */
  Bundled forwardInBundles(
      ShardMap shards,
      RequestBody whole,
      List<ShardMessage> messages,
      String rules,
      RequestBudget budget,
      Duration left) {
    // A leader of 0.4.0 gives no positions for the parts of a bundle.
    boolean losesPositions =
        whole.wantsPositions() && shards.clusterVersion() < ClusterVersions.LATE_SAMPLES;
    if (losesPositions || !left.isPositive()) {
      return Bundled.NONE;
    }
    Map<Member, List<ShardMessage>> byLeader = new HashMap<>();
    for (ShardMessage each : messages) {
      // Nothing may wait for shard 0, which can be unavailable on its own.
      boolean fits =
          each.shard() != Placement.HOME_SHARD
              && each.message().length <= BUNDLED_MESSAGE_BYTES_MAX;
      Member leader = fits ? shards.leader(each.shard()) : null;
      if (leader != null && !leader.id().equals(shards.self().id())) {
        byLeader.computeIfAbsent(leader, _ -> new ArrayList<>()).add(each);
      }
    }
    byLeader.values().removeIf(parts -> parts.size() == 1);
    long bytes =
        byLeader.values().stream()
            .flatMap(List::stream)
            .mapToLong(each -> whole.derived(each.message()).compressingBytes())
            .sum();
    budget.charge(bytes);
    Map<Integer, Forwarded> sent = new HashMap<>();
    byLeader.forEach((leader, parts) -> {
      for (WriteBundle bundle : bundles(parts)) {
        forward(shards, leader, bundle, headers(rules, whole, left), left)
            .forEach(each -> sent.put(each.search.shard(), each));
      }
    });
    return new Bundled(sent, bytes);
  }

  record Bundled(Map<Integer, Forwarded> byShard, long bytes) {
    static final Bundled NONE = new Bundled(Map.of(), 0);
  }

  private byte[] compress(byte[] message) {
    Snappy snappy = Objects.requireNonNullElseGet(spareCompressor.getAndSet(null), Snappy::new);
    byte[] block = snappy.compress(message, message.length);
    if (message.length <= BUNDLED_MESSAGE_BYTES_MAX) {
      spareCompressor.set(snappy);
    }
    return block;
  }

  private List<WriteBundle> bundles(List<ShardMessage> messages) {

    List<WriteBundle> bundles = new ArrayList<>();
    for (ShardMessage each : messages) {
      WriteBundle.Part part = new WriteBundle.Part(each.shard(), compress(each.message()));
      if (part.block().length > WriteBundle.BYTES_MAX) {
        continue; // it is forwarded alone
      }
      if (bundles.isEmpty() || !bundles.getLast().hasRoom(part)) {
        bundles.add(new WriteBundle());
      }
      bundles.getLast().add(part);
    }

    return bundles;
  }

  private List<Forwarded> forward(
      ShardMap shards,
      Member leader,
      WriteBundle bundle,
      Map<String, String> headers,
      Duration left) {
    List<LeaderSearch> searches =
        bundle.parts().stream().map(part -> new LeaderSearch(shards, part.shard())).toList();
    List<PeerRequest.Watch> watches =
        searches.stream().map(each -> each.whileLeading(leader)).toList();
    PeerRequest.Watch whileLeadingAll =
        () -> {
          for (PeerRequest.Watch each : watches) {
            each.check();
          }
        };
    headers.put(WriteBundle.HEADER, bundle.header());
    CompletableFuture<List<PeerReply>> replies =
        send(searches.getFirst().addressOf(leader), headers, bundle.body(), left, whileLeadingAll)
            .thenApply(reply -> {
              try {
                return JoinedReplies.split(reply, searches.size());
              } catch (IOException e) {
                throw new CompletionException(e);
              }
            });
    return IntStream.range(0, searches.size())
        .mapToObj(i -> new Forwarded(searches.get(i), leader, replies.thenApply(all -> all.get(i))))
        .toList();
  }

  private Map<String, String> headers(String rules, RequestBody body, Duration left) {
    Map<String, String> headers = new HashMap<>();
    headers.put("Content-Type", WriteEndpoint.PROTOBUF);
    headers.put("Content-Encoding", "snappy");
    headers.put(LEFT_HEADER, Long.toString(left.toMillis()));
    headers.put(RULES_HEADER, checksum(rules, tenantLabel.get()));
    String restriction = body.owner().restriction();
    if (restriction != null) {
      headers.put(TenantCheck.FORWARDED_HEADER, restriction);
    }
    if (body.owner().lacksLabel()) {
      headers.put(UNLABELED_HEADER, "true");
    }
    if (body.wantsPositions()) {
      headers.put(RefusedPositions.HEADER, RefusedPositions.WANTED);
    }
    if (body.urgency() == Urgency.MAY_WAIT) {
      headers.put(MAY_WAIT_HEADER, "true");
    }
    return headers;
  }

  private CompletableFuture<PeerReply> send(
      PeerAddress leader,
      Map<String, String> headers,
      byte[] body,
      Duration left,
      PeerRequest.Watch watch) {
    PeerRequest request =
        new PeerRequest(leader, "POST", WriteEndpoint.PATH, headers, body, left.plus(GRACE), watch);
    instruments
        .counter("raft_tsdb_write_forwarded_total", "Write requests forwarded to the leader.")
        .inc();
    return client.startCall(request);
  }

  /** A write that is on its way to the leader. */
  record Forwarded(LeaderSearch search, Member member, CompletableFuture<PeerReply> call) {

    /**
     * The leader's response; null if nothing was stored, and the search for it goes on.
     *
     * @throws IOException if the samples may have been stored
     */
    @Nullable WriteReply await() throws IOException, InterruptedException {
      try {
        PeerReply reply = PeerTransport.await(call);
        if (reply.header(HANDED_OVER_HEADER) != null) {
          throw new LeaderChanged();
        }
        return search.continuesAfter(member, reply) ? null : relayed(reply);
      } catch (LeaderChanged e) {
        throw e;
      } catch (IOException e) {
        search.failed(member, e);
        if (PeerTransport.isTimeout(e)) {
          return unanswered(e);
        }
        if (PeerTransport.isUndelivered(e)) {
          return null;
        }
        throw e;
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
                  + FailureText.of(failure)));
    }

    private WriteReply named(WriteReply reply) {
      return reply.withHeader(WriteReply.LEADER, search.addressOf(member).address());
    }
  }
}
