package io.rafttsdb.node.backup;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.HttpStatus;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.QuestionFormat;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs jobs on this node's replicas for a node that lacks those shards. A job may take hours, so
 * the asker repeats its request while the answer is 202, and so notices if this node dies. Then it
 * is 200 with the result, 409 for a refusal, or 503 if another node or a retry may succeed.
 * Thread-safe.
 */
public final class JobEndpoint implements MetricSource, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(JobEndpoint.class);

  private static final int JOBS_MAX = 16;

  /** Leaves room for the turns of a backup. */
  private static final int ORDER_BYTES_MAX = 3 << 20;

  /** The answer is the JSON of the job's result. */
  static final PeerRoute<Order, byte[]> ROUTE =
      ShardHolder.route("POST", "/api/v1/cluster/shard-job", Access.NODES)
          .asks(QuestionFormat.json(Order.class, "invalid job", ORDER_BYTES_MAX));

  private static final Duration POLL_LIMIT = Duration.ofSeconds(10);

  private final ShardTable table;
  private final Map<String, Work<Object, Record>> offered = new ConcurrentHashMap<>();

  /** Until their results are fetched. Guarded by this. */
  private final Map<Ulid, FutureTask<Record>> started = new HashMap<>();

  /** Must be safe to repeat. */
  @FunctionalInterface
  interface Work<A, R> {
    R run(List<HeldShard> shards, A arguments)
        throws ApiError, BackupFailure, IOException, InterruptedException;
  }

  record Order(Ulid id, String job, List<Integer> shards, Object arguments) {
    Order {
      shards = shards.stream().distinct().toList();
    }
  }

  JobEndpoint(ShardTable table) {
    this.table = table;
  }

  <A extends Record, R extends Record> void offer(ShardJob<A, R> job, Work<A, R> work) {
    offered.put(
        job.name(),
        (shards, arguments) ->
            work.run(shards, JsonRecords.read(JsonRecords.toLine(arguments), job.arguments())));
  }

  public void register(Router.Builder router) {
    ROUTE.register(router, this::answer);
  }

  Record runHere(String name, List<HeldShard> shards, Object arguments)
      throws BackupFailure, IOException, InterruptedException {
    Work<Object, Record> job = offered.get(name);
    if (job == null) {
      throw new BackupFailure(Kind.REFUSED, "unknown job \"" + name + "\"");
    }
    try {
      return job.run(shards, arguments);
    } catch (ApiError e) {
      throw new BackupFailure(
          e.type() == ApiError.Type.UNAVAILABLE ? Kind.NOT_NOW : Kind.REFUSED,
          String.valueOf(e.getMessage()));
    }
  }

  private HttpReply answer(HttpRequest request) throws InterruptedException {
    if (request.body().length > ORDER_BYTES_MAX) {
      return HttpReply.text(413, "a job may have at most " + ORDER_BYTES_MAX + " bytes");
    }
    return ROUTE.answer(request, this::run);
  }

  private HttpReply run(Order order) throws InterruptedException {
    try {
      return await(order, start(order));
    } catch (IllegalArgumentException e) {
      return HttpReply.text(400, "invalid job: " + e.getMessage());
    } catch (BackupFailure e) {
      return reply(e);
    }
  }

  private HttpReply await(Order order, FutureTask<Record> task) throws InterruptedException {
    HttpReply reply;
    try {
      reply = HttpReply.json(task.get(POLL_LIMIT.toNanos(), TimeUnit.NANOSECONDS));
    } catch (TimeoutException e) {
      return HttpReply.text(HttpStatus.ACCEPTED, "the job is still running");
    } catch (CancellationException e) {
      reply = HttpReply.unavailable("this node is stopping");
    } catch (ExecutionException e) {
      if (e.getCause() instanceof BackupFailure failure) {
        reply = reply(failure);
      } else {
        log.warn("job {} failed for shards {}", order.job, order.shards, e.getCause());
        reply = HttpReply.unavailable(FailureText.of(e.getCause()));
      }
    }
    synchronized (this) {
      started.remove(order.id);
    }
    return reply;
  }

  private static HttpReply reply(BackupFailure failure) {
    String reason = String.valueOf(failure.getMessage());
    return failure.kind() == Kind.REFUSED
        ? HttpReply.text(HttpStatus.CONFLICT, reason)
        : HttpReply.unavailable(reason);
  }

  private synchronized FutureTask<Record> start(Order order) throws BackupFailure {
    FutureTask<Record> known = started.get(order.id);
    if (known != null) {
      return known;
    }
    if (started.size() >= JOBS_MAX && !started.values().removeIf(FutureTask::isDone)) {
      throw new BackupFailure(
          Kind.NOT_NOW, JOBS_MAX + " jobs for other nodes are already running; try again later");
    }
    List<HeldShard> shards = replicas(order.shards);
    FutureTask<Record> task = new FutureTask<>(() -> runHere(order.job, shards, order.arguments));
    started.put(order.id, task);
    Thread.ofPlatform().name("shard-job").daemon().start(task);
    return task;
  }

  private List<HeldShard> replicas(List<Integer> numbers) throws BackupFailure {
    ShardMap shards = table.current();
    List<HeldShard> replicas = new ArrayList<>();
    for (int shard : numbers) {
      replicas.add(
          HeldShard.of(shards, shard)
              .orElseThrow(() ->
                  new BackupFailure(Kind.NOT_NOW, "it has no voting replica of shard " + shard)));
    }
    return replicas;
  }

  @Override
  public synchronized void collect(MetricSink sink) {
    sink.gauge(
        "raft_tsdb_shard_jobs_running",
        "Parts of backups and imports that this node runs for nodes that lack its shards.",
        started.values().stream().filter(task -> !task.isDone()).count());
  }

  /** Interrupts the running jobs. */
  @Override
  public synchronized void close() {
    started.values().forEach(task -> task.cancel(true));
  }
}
