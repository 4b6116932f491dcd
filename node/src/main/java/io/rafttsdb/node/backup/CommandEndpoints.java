package io.rafttsdb.node.backup;

import static io.rafttsdb.node.http.HttpStatus.ACCEPTED;
import static io.rafttsdb.node.http.HttpStatus.BAD_REQUEST;
import static io.rafttsdb.node.http.HttpStatus.CONFLICT;
import static io.rafttsdb.node.http.HttpStatus.UNAVAILABLE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerMessage;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.PeerRoute.None;
import io.rafttsdb.node.peer.QuestionFormat;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.ShardTable.ShardHandler;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.schedule.ShardLogContext;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.SeriesExemplar;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Internal endpoints that ask a shard's leader to append a command, or a voter to fetch a block.
 * They answer 200, 202 while a block is being fetched, 409 for a refused command, and 503 if the
 * request may be retried.
 */
public final class CommandEndpoints {

  /** Longer than a leader change takes. */
  private static final Duration COMMAND_LIMIT = Duration.ofSeconds(30);

  /** Longer than a node takes to answer that it is still fetching. */
  private static final Duration STAGE_LIMIT = Duration.ofMinutes(1);

  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(10);

  static final Command<Ulid> FREEZE =
      new Command<>(
          route("freeze", Access.ADMIN).asks(ulidIn("name")),
          (leader, name) -> leader.proposals().freeze(name));

  static final Command<Restore> RESTORE =
      new Command<>(
          route("restore", Access.NODES).asks(Restore::addTo, Restore::read),
          (leader, asked) -> leader.proposals().restore(asked.upToMs, asked.newestMs, asked.turns));

  static final Command<List<SeriesExemplar>> EXEMPLARS =
      new Command<>(
          route("restore/exemplars", Access.NODES)
              .withHeader("Content-Type", HttpReply.BINARY)
              .asks(
                  (message, exemplars) -> message.withBody(ExemplarBatches.encode(exemplars)),
                  request -> ExemplarBatches.decode(request.body())),
          (leader, exemplars) -> leader.proposals().restoreExemplars(exemplars));

  static final Command<BackupBlock> ENTER =
      new Command<>(
          route("blocks/enter", Access.NODES)
              .asks(
                  (message, block) -> message.with(blockParameters(block)),
                  CommandEndpoints::block),
          (leader, block) -> leader.proposals().importBlock(block));

  static final Command<Ulid> CONFIRM =
      new Command<>(
          route("blocks/confirm", Access.NODES).asks(ulidIn("ulid")),
          (leader, lastPiece) -> leader.proposals().confirmImport(lastPiece));

  static final Command<Ulid> DROP =
      new Command<>(
          route("blocks/drop", Access.NODES).asks(ulidIn("ulid")),
          (leader, block) -> leader.proposals().dropBlock(block));

  static final PeerRoute<Stage, String> STAGE =
      route("blocks/stage", Access.NODES)
          .withTimeout(STAGE_LIMIT)
          .acceptingJson()
          .asks(
              (message, asked) ->
                  message.with(blockParameters(asked.block)).with("from", asked.sourceId),
              request -> new Stage(block(request), text(request, "from")));

  /** A route to a shard's leader, and what the leader proposes for its question. */
  record Command<Q>(
      PeerRoute<Q, String> route, BiFunction<ShardReplica, Q, Future<CommandResult>> proposal) {}

  record Restore(long upToMs, long newestMs, String turns) {

    static PeerMessage addTo(PeerMessage message, Restore asked) {
      PeerMessage bounded = message.with("newest", asked.newestMs).with("up_to", asked.upToMs);
      return asked.turns.isEmpty()
          ? bounded
          : bounded
              .withHeader("Content-Type", HttpReply.BINARY)
              .withBody(asked.turns.getBytes(UTF_8));
    }

    static Restore read(HttpRequest request) {
      return new Restore(
          number(request, "up_to"), number(request, "newest"), new String(request.body(), UTF_8));
    }
  }

  record Stage(BackupBlock block, String sourceId) {}

  private final ShardTable table;
  private final boolean isOpen;
  private final Stagings stagings = new Stagings();

  /** The commands that change data are refused unless {@code isOpen}. */
  public CommandEndpoints(ShardTable table, boolean isOpen) {
    this.table = table;
    this.isOpen = isOpen;
  }

  public void register(Router.Builder router) {
    FREEZE.route.register(router, handler(proposing(FREEZE)));
    for (Command<?> command : List.of(RESTORE, EXEMPLARS, ENTER, CONFIRM, DROP)) {
      command.route.register(router, opened(proposing(command)));
    }
    STAGE.register(
        router,
        opened((replica, request) -> STAGE.answer(request, asked -> stage(replica, asked))));
  }

  private Router.Handler opened(ShardHandler handler) {
    String refusal =
        "admin APIs disabled on this node: start it with --web.enable-admin-api, or with admin-api = true in its configuration file";
    return isOpen ? handler(handler) : _ -> HttpReply.text(CONFLICT, refusal);
  }

  private Router.Handler handler(ShardHandler handler) {
    return table.handler((replica, request) -> {
      try {
        return handler.handle(replica, request);
      } catch (IllegalArgumentException e) {
        return HttpReply.text(BAD_REQUEST, String.valueOf(e.getMessage()));
      }
    });
  }

  private static <Q> ShardHandler proposing(Command<Q> command) {
    return (replica, request) ->
        command.route.answer(
            request, question -> reply(command.proposal.apply(replica, question), ANSWER_LIMIT));
  }

  static HttpReply reply(Future<CommandResult> proposed, Duration limit)
      throws InterruptedException {
    try {
      return switch (ReplicaFailure.await(proposed, limit)) {
        case CommandResult.Done _ -> HttpReply.text(200, "done");
        case CommandResult.Refused(String reason) -> HttpReply.text(CONFLICT, reason);
        case CommandResult.Sealed _ ->
            HttpReply.text(UNAVAILABLE, "the shard is being split; try again later");
        case CommandResult.Committed _ ->
            throw new IllegalStateException("unexpected transaction result for a command");
      };
    } catch (ReplicaFailure e) {
      return HttpReply.text(UNAVAILABLE, String.valueOf(e.getMessage()));
    } catch (TimeoutException e) {
      return HttpReply.text(UNAVAILABLE, "not committed within " + limit.toSeconds() + " s");
    }
  }

  private HttpReply stage(ShardReplica replica, Stage asked) throws InterruptedException {
    BackupBlock block = asked.block;
    String from = asked.sourceId;
    Member source =
        replica.membership().present().all().stream()
            .filter(member -> member.id().equals(from))
            .findFirst()
            .orElseThrow(() -> new IllegalArgumentException(from + " is not a member"));
    Stagings.Staging staging =
        () -> {
          ShardLogContext.adoptThread(replica.shard());
          replica.files().stageBlock(block.ulid(), block.facts(), replica.on(source));
        };
    try {
      return stagings.await(block.ulid(), staging, ANSWER_LIMIT)
          ? HttpReply.text(200, "staged")
          : HttpReply.text(ACCEPTED, "the block is still being fetched");
    } catch (IOException e) {
      return HttpReply.text(UNAVAILABLE, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Fetches blocks on their own threads: a fetch may take hours, a request only seconds.
   * Thread-safe.
   */
  static final class Stagings {

    private final ConcurrentHashMap<Ulid, FutureTask<Boolean>> underway = new ConcurrentHashMap<>();

    @FunctionalInterface
    interface Staging {
      void run() throws IOException, InterruptedException;
    }

    /** Whether the block arrived within the limit; if not, the caller asks again. */
    boolean await(Ulid block, Staging staging, Duration limit)
        throws IOException, InterruptedException {
      FutureTask<Boolean> task = underway.computeIfAbsent(block, _ -> begin(block, staging));
      try {
        return task.get(limit.toNanos(), TimeUnit.NANOSECONDS);
      } catch (TimeoutException e) {
        return false;
      } catch (ExecutionException e) {
        if (e.getCause() instanceof IOException failure) {
          throw failure;
        }
        throw new IllegalStateException("failed to fetch block " + block, e.getCause());
      }
    }

    private FutureTask<Boolean> begin(Ulid block, Staging staging) {
      FutureTask<Boolean> task =
          new FutureTask<>(() -> {
            staging.run();
            return true;
          });
      Thread.ofVirtual()
          .name("staging-" + block)
          .start(() -> {
            task.run();
            underway.remove(block);
          });
      return task;
    }
  }

  private static PeerRoute<None, String> route(String path, Access access) {
    return PeerRoute.of("POST", "/api/v1/cluster/" + path, access, COMMAND_LIMIT);
  }

  private static QuestionFormat<Ulid> ulidIn(String parameter) {
    return new QuestionFormat<>(
        (message, ulid) -> message.with(parameter, ulid),
        request -> Ulid.parse(text(request, parameter)));
  }

  static Map<String, String> blockParameters(BackupBlock block) {
    return Map.of(
        "ulid",
        block.ulid().toString(),
        "min",
        Long.toString(block.minMs()),
        "max",
        Long.toString(block.endMs()),
        "checksum",
        block.facts().checksum().toString(),
        "size",
        Long.toString(block.facts().sizeBytes()),
        "series",
        Long.toString(block.facts().series()),
        "chunks",
        Long.toString(block.facts().chunks()),
        "samples",
        Long.toString(block.facts().samples()),
        "encoding",
        block.encoding().toString());
  }

  private static BackupBlock block(HttpRequest request) {
    return new BackupBlock(
        Ulid.parse(text(request, "ulid")),
        number(request, "min"),
        number(request, "max"),
        new BlockFacts(
            Digest.of(HexFormat.of().parseHex(text(request, "checksum"))),
            number(request, "size"),
            number(request, "series"),
            number(request, "chunks"),
            number(request, "samples")),
        BlockEncoding.parse(text(request, "encoding")));
  }

  private static String text(HttpRequest request, String name) {
    @Nullable String value = request.parameter(name);
    if (value == null) {
      throw new IllegalArgumentException("parameter " + name + " is missing");
    }
    return value;
  }

  private static long number(HttpRequest request, String name) {
    return Long.parseLong(text(request, name));
  }
}
