package io.rafttsdb.node.shard;

import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.HttpStatus;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerMessage;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerRequest.Watch;
import io.rafttsdb.node.peer.PeerStream;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/**
 * Relays a client's request to the node that can answer it, since a client may reach only one node.
 * The other node serves it with a node's rights. So the caller must have checked the client's, and
 * must allow only the paths and parameters that these cover. For a shard's leader, which may change
 * meanwhile, {@link ShardLeaders} takes the same {@link PeerMessage}. Thread-safe.
 */
public record RequestRelay(ShardTable table, PeerTransport peers) {

  /** Marks a request to a shard's holder, which does not relay it again. */
  public static final String RELAYED = "relayed";

  private static final Duration HOLDER_LIMIT = Duration.ofSeconds(5);

  /** The list of some 10,000 blocks. */
  private static final int HOLDER_BYTES_MAX = 4 << 20;

  /** As long as the command line waits for the import of a block. */
  private static final Duration TRANSFER_LIMIT = Duration.ofDays(1);

  /** The first member that matches; empty also while this node knows no members. */
  public Optional<PeerAddress> find(Predicate<Member> isMeant) {
    ShardMap shards = table.current();
    List<Member> members = shards.isEmpty() ? List.of() : shards.members().all();
    return members.stream()
        .filter(isMeant)
        .findFirst()
        .map(member -> PeerAddress.of(shards.clusterId(), member));
  }

  /** Returns the node's reply, whatever its status, without its headers. */
  public HttpReply toNode(PeerAddress node, PeerMessage message, Duration timeout)
      throws IOException, InterruptedException {
    return peers.call(message.to(node, timeout, Watch.NONE)).relayed(List.of());
  }

  /**
   * Relays an upload, a download or other long work with its body, and stops if the client leaves.
   * The reply to a GET is streamed.
   */
  public HttpReply transfer(
      PeerAddress node, HttpRequest request, Predicate<String> isParameterAllowed)
      throws IOException, InterruptedException {
    PeerMessage message =
        PeerMessage.of(request.method(), request.path())
            .withAll(request.parameters(), isParameterAllowed)
            .withHeader(
                "Content-Type", requireNonNullElse(request.header("Content-Type"), HttpReply.TEXT))
            .withBody(request.isForm() ? new byte[0] : request.body());
    PeerRequest relayed = message.to(node, TRANSFER_LIMIT, whileConnected(request.client()));
    if (!request.method().equals("GET")) {
      return peers.call(relayed).relayed(List.of("Retry-After"));
    }
    PeerStream reply = peers.stream(relayed);
    String type = requireNonNullElse(reply.header("Content-Type"), HttpReply.BINARY);
    return HttpReply.streamed(reply.status(), type, reply::transferTo).holding(reply::close);
  }

  /** Also interrupts the current thread when the client leaves, since a stream has no watch. */
  private static Watch whileConnected(HttpRequest.Client client) {
    Thread thread = Thread.currentThread();
    AtomicBoolean isGone = new AtomicBoolean();
    client.whenGone(() -> {
      isGone.set(true);
      thread.interrupt();
    });
    return () -> {
      if (isGone.get()) {
        throw new IOException("the client has left");
      }
    };
  }

  /**
   * Answers a GET about one shard with {@code local} or, if only other nodes hold the shard, with
   * the JSON of the first of them that replies 200. No parameter but the shard is relayed.
   */
  public Router.Handler toHolder(String path, Router.Handler local) {
    return request -> {
      ShardMap shards = table.current();
      int shard = ShardTable.shardOf(request);
      boolean isElsewhere =
          shards.replica(shard).isEmpty() && shards.routes().pieceOf(shard).isPresent();
      return isElsewhere && request.parameter(RELAYED) == null
          ? askHolders(shards, shard, path)
          : local.handle(request);
    };
  }

  private HttpReply askHolders(ShardMap shards, int shard, String path)
      throws InterruptedException {
    PeerMessage message =
        PeerMessage.of("GET", path).with(ShardTable.SHARD_PARAMETER, shard).with(RELAYED, true);
    List<String> failures = new ArrayList<>();
    for (Member holder : shards.holders(shard)) {
      PeerAddress node = PeerAddress.of(shards.clusterId(), holder);
      try {
        PeerReply reply =
            peers.stream(message.to(node, HOLDER_LIMIT, Watch.NONE)).whole(HOLDER_BYTES_MAX);
        if (reply.status() == HttpStatus.OK) {
          return HttpReply.of(HttpStatus.OK, HttpReply.JSON, reply.body());
        }
        failures.add(holder.name() + ": status " + reply.status());
      } catch (IOException e) {
        failures.add(holder.name() + ": " + FailureText.of(e));
      }
    }
    return HttpReply.unavailable(
        "no replica of shard " + shard + " answered; try again. " + String.join("; ", failures));
  }
}
