package io.rafttsdb.node.shard;

import static io.rafttsdb.node.http.HttpStatus.CONFLICT;
import static io.rafttsdb.node.http.HttpStatus.OK;
import static io.rafttsdb.node.http.HttpStatus.UNPROCESSABLE;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.UnknownFormat;
import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.peer.QuestionFormat;
import io.rafttsdb.node.shard.LeaderRequest.Repeat;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.api.Transaction.Outcome;
import io.rafttsdb.storage.model.SampleBatch;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's key-value store, replicated in the first shard's log. Any node can read and change
 * it. Thread-safe.
 */
public record ClusterStore(ShardTable table, PeerTransport peers, Proposer proposer) {

  private static final Duration LIMIT = Duration.ofSeconds(10);

  /** No larger transaction fits into the log, so none is decoded. */
  private static final int ENTRY_BYTES_MAX = 4 << 20;

  /** The store holds no more keys, so no transaction needs more conditions or changes. */
  private static final int KEYS_MAX = 100_000;

  /**
   * Takes an encoded log entry. Replies 409 if a conflicting transaction came first, and 422 to one
   * that is refused. Without {@code reasons}, a leader of release 0.4.0 gives none for refused
   * samples.
   */
  private static final PeerRoute<byte[], String> COMMIT =
      PeerRoute.of("POST", "/api/v1/cluster/transaction", Access.ADMIN, LIMIT)
          .with("reasons", true)
          .withHeader("Content-Type", HttpReply.BINARY)
          .asks(QuestionFormat.BYTES);

  private static final String HEAD_FULL =
      "the Head has no room for new series (storage.head-bytes-max)";

  private static final String NOT_COMPARED =
      "the leader can't read an imported block of their time (backfill them once it can)";

  private static final String TOO_LARGE =
      "a log entry may have at most " + ShardReplica.COMMAND_BYTES_MAX + " bytes";

  private static final HttpReply SEALED =
      HttpReply.text(ShardLeaders.SEALED, "the shard is being split; try again later");

  /** Appends a transaction to the log on the leader, without samples that it has no room for. */
  @FunctionalInterface
  public interface Proposer {
    /** Throws if nothing was appended, and a later attempt may succeed. */
    Proposal propose(ShardReplica leader, Transaction transaction)
        throws TimeoutException, InterruptedException;
  }

  /** With the numbers of the samples that were left out of the entry. */
  public record Proposal(Future<Outcome> outcome, int withoutRoom, int tooOld, int notCompared) {}

  public void register(Router.Builder router) {
    COMMIT.register(router, this::answer);
  }

  /** A linearizable read: includes everything acknowledged before the call. */
  public List<KeyValue> read(String prefix) throws StoreUnavailable, InterruptedException {
    ShardReplica home = home();
    Optional<String> hopeless = Leaderless.refusal(home);
    if (hopeless.isPresent()) {
      throw new StoreUnavailable(hopeless.get());
    }
    try {
      long _ = home.awaitReadable(LIMIT);
    } catch (ReplicaFailure.Unavailable e) {
      throw new StoreUnavailable(String.valueOf(e.getMessage()));
    }
    return home.storage().keyValues(prefix);
  }

  /** A local, possibly stale read; empty if the node has no replica. */
  public List<KeyValue> applied(String prefix) {
    return table.home().map(home -> home.storage().keyValues(prefix)).orElse(List.of());
  }

  /** As applied on this node; without shards while it has no replica. */
  public SeriesRoutes routes() {
    return table.current().routes();
  }

  private ShardReplica home() throws StoreUnavailable {
    return table.home().orElseThrow(() -> new StoreUnavailable(table.refusal()));
  }

  /**
   * The outcome of a transaction.
   *
   * @param refusedSamples how many of the samples written with it were rejected
   * @param reasons why; only those of the first few samples
   */
  public record Committed(boolean isTaken, int refusedSamples, List<String> reasons) {}

  /**
   * Commits a transaction on the leader. It is not taken if a conflicting one came first.
   *
   * @throws IllegalArgumentException if the leader refuses it, for example for exceeding a limit
   */
  public Committed commit(Transaction transaction) throws StoreUnavailable, InterruptedException {
    return commit(Placement.HOME_SHARD, transaction);
  }

  /** Stores a placement table; false if the one that it was derived from has been replaced. */
  public boolean update(Placement changed) throws StoreUnavailable, InterruptedException {
    return commit(PlacementFormat.update(changed)).isTaken();
  }

  /** Writes samples through the leader of the shard they belong to. */
  public Committed write(int shard, SampleBatch samples)
      throws StoreUnavailable, InterruptedException {
    return commit(shard, new Transaction(List.of(), List.of(), samples));
  }

  /** Returns once every shard has committed an entry, which changes no value. */
  public void probe() throws StoreUnavailable, InterruptedException {
    Set<Integer> shards = new TreeSet<>(routes().shards());
    shards.add(Placement.HOME_SHARD);
    for (int shard : shards) {
      var _ = commit(shard, new Transaction(List.of(), List.of(), null)); // passes a seal
    }
  }

  private Committed commit(int shard, Transaction transaction)
      throws StoreUnavailable, InterruptedException {
    byte[] entry = CommandCodec.encode(new LogCommand.Commit(transaction));
    // The leader's HTTP server may drop so large a body, which would look like an outage.
    if (entry.length > ShardReplica.COMMAND_BYTES_MAX) {
      throw new IllegalArgumentException(TOO_LARGE);
    }
    // A second attempt at a change would conflict with the first, or undo a later one.
    Repeat repeat =
        transaction.conditions().isEmpty() && transaction.changes().isEmpty()
            ? Repeat.SAFE
            : Repeat.NEVER;
    LeaderRequest request = LeaderRequest.of(shard, COMMIT, entry, repeat);
    HttpReply reply =
        new ShardLeaders(table, peers).call(request, leader -> take(leader, transaction));
    return read(reply.status(), reply.bodyText());
  }

  /**
   * Reads the leader's reply: the number of rejected samples and a line for each of their reasons,
   * or the reason for failure.
   */
  private static Committed read(int status, String text) throws StoreUnavailable {
    return switch (status) {
      case OK -> {
        List<String> lines = text.lines().toList();
        yield new Committed(
            true, Integer.parseInt(lines.getFirst()), lines.subList(1, lines.size()));
      }
      case CONFLICT -> new Committed(false, 0, List.of());
      case UNPROCESSABLE -> throw new IllegalArgumentException(text);
      case ShardLeaders.SEALED -> throw new StoreUnavailable(text, StoreUnavailable.Kind.SEALED);
      default -> throw new StoreUnavailable(text);
    };
  }

  private HttpReply take(ShardReplica home, Transaction transaction) throws InterruptedException {
    if (transaction.samples() != null && home.storage().isSealedOrReleased()) {
      return SEALED;
    }
    Proposal proposal;
    try {
      proposal = proposer.propose(home, transaction);
    } catch (TimeoutException e) {
      return HttpReply.text(503, String.valueOf(e.getMessage()));
    }
    try {
      return switch (ReplicaFailure.await(proposal.outcome, LIMIT)) {
        case Outcome.Taken(long _, AppendResult samples) -> taken(proposal, samples);
        case Outcome.Overtaken(String key) -> HttpReply.text(CONFLICT, key);
        case Outcome.Sealed _ -> SEALED;
        case Outcome.Refused(String reason) -> HttpReply.text(UNPROCESSABLE, reason);
      };
    } catch (TimeoutException e) {
      return HttpReply.text(
          503,
          "timed out waiting for a majority to commit the transaction after "
              + LIMIT.toSeconds()
              + " s");
    } catch (ReplicaFailure e) {
      return e instanceof ReplicaFailure.TooLarge
          ? HttpReply.text(UNPROCESSABLE, TOO_LARGE)
          : HttpReply.text(503, String.valueOf(e.getMessage()));
    }
  }

  private static HttpReply taken(Proposal proposal, @Nullable AppendResult samples) {
    long refused = (long) proposal.withoutRoom + proposal.tooOld + proposal.notCompared;
    Set<String> reasons = new TreeSet<>();
    if (proposal.withoutRoom > 0) {
      reasons.add(HEAD_FULL);
    }
    if (proposal.tooOld > 0) {
      reasons.add(AppendResult.Reason.OUT_OF_BOUNDS.words());
    }
    if (proposal.notCompared > 0) {
      reasons.add(NOT_COMPARED);
    }
    if (samples instanceof AppendResult.Applied judged) {
      refused += judged.refusedCount();
      judged.refused().forEach(each -> reasons.add(each.reason().words()));
    }
    return HttpReply.text(OK, (refused + "\n" + String.join("\n", reasons)).strip());
  }

  private HttpReply answer(HttpRequest request) throws InterruptedException {
    int length = request.body().length;
    if (length > ENTRY_BYTES_MAX) {
      return HttpReply.text(
          UNPROCESSABLE,
          "expected a transaction of at most " + ENTRY_BYTES_MAX + " bytes, got " + length);
    }
    LogCommand command;
    try {
      command = CommandCodec.decodeProposal(request.body(), KEYS_MAX);
    } catch (UnknownFormat e) {
      return HttpReply.text(400, String.valueOf(e.getMessage()));
    }
    ShardMap shards = table.current();
    if (shards.isEmpty()) {
      return HttpReply.text(503, table.refusal());
    }
    if (command instanceof LogCommand.Malformed(String reason)) {
      return HttpReply.text(400, "invalid transaction: " + reason);
    }
    if (!(command instanceof LogCommand.Commit(Transaction transaction))) {
      return HttpReply.text(400, "the request body is not a transaction");
    }
    int shard = ShardTable.shardOf(request);
    ShardReplica replica = shards.replica(shard).orElse(null);
    if (replica == null || !LeaderWait.leads(replica, Deadline.after(LIMIT))) {
      return ShardLeaders.misdirected(shards, shard);
    }
    return take(replica, transaction);
  }
}
