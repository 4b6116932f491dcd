package io.rafttsdb.node.shard;

import static io.rafttsdb.node.http.HttpStatus.MISDIRECTED;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpStatus;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.LeaderRequest.Repeat;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends a request to the leader of a shard, whether or not this node has a replica of it, and
 * follows a change of leader. Only forwarded writes go another way. Thread-safe.
 */
public record ShardLeaders(ShardTable table, PeerTransport peers) {

  /** The status with which a leader tells another node that its shard is sealed or released. */
  public static final int SEALED = HttpStatus.LOCKED;

  private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  /** The work of a request, for when this node is the leader. */
  @FunctionalInterface
  public interface Local<E extends Exception> {
    /** Null has the request tried again after a pause, on whichever node leads then. */
    @Nullable HttpReply run(ShardReplica leader) throws E, InterruptedException;
  }

  /** Whether a replica has lost its leadership, or is handing it over. */
  public static boolean isOutgoing(ShardReplica leader) {
    return leader.membership().isTransferring() || !leader.isLeader();
  }

  /**
   * Does the work here if this node leads the shard, and otherwise returns the leader's answer.
   *
   * @throws StoreUnavailable if no leader was found in time, or it did not answer
   */
  public <E extends Exception> HttpReply call(LeaderRequest request, Local<E> local)
      throws E, StoreUnavailable, InterruptedException {
    Deadline deadline = Deadline.after(request.limit());
    long waitLeftNanos = request.electionWait().toNanos();
    while (true) {
      ShardMap shards = table.current();
      if (shards.isEmpty()) {
        throw new StoreUnavailable(table.refusal());
      }
      long beginNanos = System.nanoTime();
      ShardReplica replica = shards.replica(request.shard()).orElse(null);
      try {
        HttpReply reply =
            replica != null && LeaderWait.leads(replica, deadline)
                ? local.run(replica)
                : send(shards, request, deadline);
        if (reply != null) {
          return reply;
        }
        if (isOver(deadline)) {
          throw new StoreUnavailable(
              "the leader changed or was busy, and no time was left to ask again");
        }
      } catch (NotFound e) {
        // Time spent waiting for a leader that had the request is not time spent on an election.
        waitLeftNanos -= RETRY_PAUSE.toNanos() + (e.wasSent ? 0 : System.nanoTime() - beginNanos);
        if (waitLeftNanos < 0 || isOver(deadline)) {
          throw new StoreUnavailable(String.valueOf(e.getMessage()));
        }
      }
      Pause.of(RETRY_PAUSE);
    }
  }

  private static boolean isOver(Deadline deadline) {
    return deadline.left().compareTo(RETRY_PAUSE) <= 0;
  }

  /** A search has ended without an answer, and another may be started. */
  private static final class NotFound extends Exception {
    private static final long serialVersionUID = 1L;

    private final boolean wasSent;

    NotFound(String reason, boolean wasSent) {
      super(reason, null, false, false);
      this.wasSent = wasSent;
    }
  }

  /** One search. Null if a new leader is known, and may be asked. */
  private @Nullable HttpReply send(ShardMap shards, LeaderRequest request, Deadline deadline)
      throws NotFound, StoreUnavailable, InterruptedException {
    if (request.isRelayed()) {
      return misdirected(shards, request.shard());
    }
    LeaderSearch search = new LeaderSearch(shards, request.shard());
    boolean wasSent = false;
    for (Member asked = search.next(); asked != null; asked = search.next()) {
      try {
        PeerReply reply = ask(search, asked, request, deadline);
        if (!search.continuesAfter(asked, reply)) {
          return reply.relayed(List.of("Retry-After"));
        }
      } catch (IOException e) {
        if (e instanceof LeaderChanged && request.repeat() == Repeat.SAFE) {
          return null;
        }
        search.failed(asked, e);
        wasSent |= !PeerTransport.isUndelivered(e);
        if (wasSent && (request.repeat() == Repeat.NEVER || isOver(deadline))) {
          throw unanswered(request, asked, e);
        }
        if (request.shard() == Placement.HOME_SHARD) {
          break; // the local replica learns of the next leader as soon as any other
        }
      }
    }
    if (shards.replica(request.shard()).filter(ShardReplica::isLeader).isPresent()) {
      return null;
    }
    throw new NotFound(search.obstacle(), wasSent);
  }

  private PeerReply ask(
      LeaderSearch search, Member member, LeaderRequest request, Deadline deadline)
      throws IOException, InterruptedException {
    PeerAddress address = search.addressOf(member);
    PeerRequest.Watch watch =
        switch (request.repeat()) {
          case SAFE -> search.whileLeading(member);
          case NEVER -> new FormerLeaderWatch(search.whileLeading(member), peers, address);
        };
    return peers.call(request.message().to(address, deadline.left(), watch));
  }

  private static StoreUnavailable unanswered(
      LeaderRequest request, Member leader, IOException failure) {
    return new StoreUnavailable(
        "the leader of shard "
            + request.shard()
            + ", "
            + leader.name()
            + ", did not answer, and may have carried out the request: "
            + FailureText.of(failure),
        StoreUnavailable.Kind.UNANSWERED);
  }

  static String noLeader(ShardMap shards, int shard) {
    boolean isOnlyShard = shard == Placement.HOME_SHARD && shards.shardCount() == 1;
    return "no leader is known" + (isOnlyShard ? "" : " for shard " + shard);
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
   * the local replica knows it.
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
    return HttpReply.text(MISDIRECTED, reason)
        .withHeader(LeaderHints.HEADER, leader == null ? "" : leader.id());
  }
}
