package io.rafttsdb.node.backup;

import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.ReadyShards;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerStream;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/**
 * An upload or a backup lives on one node, but a load balancer sends each request to any. So such a
 * request names its node, and the others pass it on. The server has checked the user's role by
 * then.
 */
record TransferRelay(ShardTable table, PeerTransport peers) {

  /** A member's name, or its name and incarnation with a dash between them. */
  private static final String NODE = "node";

  /** As long as the command line waits for the import of a block. */
  private static final Duration ANSWER_LIMIT = Duration.ofDays(1);

  /** Empty if the request is for this node. */
  Optional<HttpReply> pass(HttpRequest request) throws ApiError, InterruptedException {
    String name = requireNonNullElse(request.parameter(NODE), "");
    if (name.isEmpty()) {
      return Optional.empty();
    }
    ShardMap shards = ReadyShards.of(table);
    Predicate<Member> isMeant = each -> each.id().equals(name) || each.name().equals(name);
    if (isMeant.test(shards.self())) {
      return Optional.empty();
    }
    Member member =
        shards.members().all().stream()
            .filter(isMeant)
            .findFirst()
            .orElseThrow(() -> ApiError.badParameter(NODE, "the cluster has no member " + name));
    try {
      return Optional.of(send(request, PeerAddress.of(shards.clusterId(), member)));
    } catch (IOException e) {
      throw ApiError.unavailable(
          member.name() + ", which has this transfer, does not answer: " + FailureText.of(e));
    }
  }

  private HttpReply send(HttpRequest request, PeerAddress to)
      throws IOException, InterruptedException {
    Map<String, List<String>> parameters = new LinkedHashMap<>(request.parameters());
    parameters.remove(NODE);
    String type = requireNonNullElse(request.header("Content-Type"), HttpReply.TEXT);
    Thread thread = Thread.currentThread();
    AtomicBoolean isGone = new AtomicBoolean();
    request
        .client()
        .whenGone(() -> {
          isGone.set(true);
          thread.interrupt();
        });
    PeerRequest passed =
        new PeerRequest(
            to,
            request.method(),
            request.path() + PeerRequest.query(parameters),
            Map.of("Content-Type", type),
            request.isForm() ? new byte[0] : request.body(),
            ANSWER_LIMIT,
            () -> {
              if (isGone.get()) {
                throw new IOException("the client has left");
              }
            });
    if (!request.method().equals("GET")) {
      return peers.call(passed).relayed(List.of("Retry-After"));
    }
    PeerStream reply = peers.stream(passed);
    return HttpReply.streamed(
            reply.status(),
            requireNonNullElse(reply.header("Content-Type"), HttpReply.BINARY),
            reply::transferTo)
        .holding(reply::close);
  }
}
