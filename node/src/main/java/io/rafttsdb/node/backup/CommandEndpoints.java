package io.rafttsdb.node.backup;

import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.schedule.Pause;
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
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Internal endpoints that ask a shard's leader to append a command, or a voter to fetch a block.
 * They answer 200, 202 while a block is being fetched, 409 for a refused command, and 503 if the
 * request may be retried.
 */
public final class CommandEndpoints {

  static final String FREEZE = "/api/v1/cluster/freeze";
  static final String RESTORE = "/api/v1/cluster/restore";
  static final String ENTER = "/api/v1/cluster/blocks/enter";
  static final String CONFIRM = "/api/v1/cluster/blocks/confirm";
  static final String STAGE = "/api/v1/cluster/blocks/stage";
  static final String DROP = "/api/v1/cluster/blocks/drop";
  static final int UNDERWAY = 202;
  static final int REFUSED = 409;
  private static final int BAD_REQUEST = 400;
  private static final int UNAVAILABLE = 503;
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(10);
  private static final Duration DOWNLOAD_POLL = Duration.ofMillis(250);

  private final ShardTable table;
  private final boolean isOpen;
  private final Stagings stagings = new Stagings();

  /** The commands that change data are refused unless {@code isOpen}. */
  public CommandEndpoints(ShardTable table, boolean isOpen) {
    this.table = table;
    this.isOpen = isOpen;
  }

  public void register(Router.Builder router) {
    router
        .post(FREEZE, Access.ADMIN, handler(CommandEndpoints::freeze))
        .post(RESTORE, Access.NODES, opened(CommandEndpoints::restore))
        .post(
            ENTER,
            Access.NODES,
            opened((replica, request) -> reply(replica.proposals().importBlock(block(request)))))
        .post(CONFIRM, Access.NODES, opened(CommandEndpoints::confirm))
        .post(DROP, Access.NODES, opened(CommandEndpoints::drop))
        .post(STAGE, Access.NODES, opened(this::stage));
  }

  private Router.Handler opened(ShardHandler handler) {
    String refusal =
        "admin APIs disabled on this node: start it with --web.enable-admin-api, or with admin-api = true in its configuration file";
    return isOpen ? handler(handler) : _ -> HttpReply.text(REFUSED, refusal);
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

  private static HttpReply freeze(ShardReplica replica, HttpRequest request)
      throws InterruptedException {
    return reply(replica.proposals().freeze(Ulid.parse(text(request, "name"))));
  }

  private static HttpReply restore(ShardReplica replica, HttpRequest request)
      throws InterruptedException {
    String turns = new String(request.body(), StandardCharsets.UTF_8);
    return reply(
        replica.proposals().restore(number(request, "up_to"), number(request, "newest"), turns));
  }

  private static HttpReply confirm(ShardReplica replica, HttpRequest request)
      throws InterruptedException {
    return reply(replica.proposals().confirmImport(Ulid.parse(text(request, "ulid"))));
  }

  private static HttpReply drop(ShardReplica replica, HttpRequest request)
      throws InterruptedException {
    return reply(replica.proposals().dropBlock(Ulid.parse(text(request, "ulid"))));
  }

  private static HttpReply reply(Future<CommandResult> proposed) throws InterruptedException {
    return reply(proposed, ANSWER_LIMIT);
  }

  static HttpReply reply(Future<CommandResult> proposed, Duration limit)
      throws InterruptedException {
    try {
      return switch (ReplicaFailure.await(proposed, limit)) {
        case CommandResult.Done _ -> HttpReply.text(200, "done");
        case CommandResult.Refused(String reason) -> HttpReply.text(REFUSED, reason);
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

  private HttpReply stage(ShardReplica replica, HttpRequest request) throws InterruptedException {
    BackupBlock block = block(request);
    String from = text(request, "from");
    Member source =
        replica.membership().present().all().stream()
            .filter(member -> member.id().equals(from))
            .findFirst()
            .orElseThrow(() -> new IllegalArgumentException(from + " is not a member"));
    Stagings.Staging staging =
        () -> {
          ShardLogContext.adoptThread(replica.shard());

          // A replica fetches a block of its manifest without being asked.
          while (replica.files().isDownloading(block.ulid())) {
            Pause.of(DOWNLOAD_POLL);
          }
          replica.files().stageBlock(block.ulid(), block.facts(), replica.on(source));
        };
    try {
      return stagings.await(block.ulid(), staging, ANSWER_LIMIT)
          ? HttpReply.text(200, "staged")
          : HttpReply.text(UNDERWAY, "the block is still being fetched");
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

  static BackupBlock block(HttpRequest request) {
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

  static String text(HttpRequest request, String name) {
    @Nullable String value = request.parameter(name);
    if (value == null) {
      throw new IllegalArgumentException("parameter " + name + " is missing");
    }
    return value;
  }

  static long number(HttpRequest request, String name) {
    return Long.parseLong(text(request, name));
  }
}
