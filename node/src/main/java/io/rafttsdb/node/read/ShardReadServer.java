package io.rafttsdb.node.read;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.admission.MemoryPool;
import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.QueryFailure;
import io.rafttsdb.storage.api.SampleChanges.Mark;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.model.RequestBudget;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers other nodes' reads from this node's replicas. It never asks a third node for data, and
 * waits for neither memory nor a permit, so nodes can't wait for each other in a circle.
 */
public final class ShardReadServer {

  public static final String PATH = "/api/v1/cluster/read";

  /** On the answer to a stale read: the warning for the user, if it may be out of date. */
  static final String AGE_HEADER = "X-Raft-Tsdb-Age-Warning";

  /** Askers recognize an earlier release by these words, so they must not change. */
  static final String UNKNOWN_OPERATION = "unknown operation";

  private static final Logger log = LoggerFactory.getLogger(ShardReadServer.class);

  private static final Duration HEARTBEAT_INTERVAL = ShardReadClient.SILENCE_MAX.dividedBy(4);

  /** A frame, and the HTTP server's buffers. */
  private static final int REPLY_BYTES = 160 << 10;

  /** Enough for a small read, whose share then does not grow by a whole step. */
  private static final int FIRST_SHARE_BYTES = 2 * REPLY_BYTES;

  /** A {@link ReadTarget} is shorter. */
  private static final int TARGET_BYTES_MAX = 256;

  public interface Replicas {
    boolean has(int shard);

    default Optional<String> ageWarning(List<Integer> shards) {
      return Optional.empty();
    }

    /** Those of the shards that need no {@link #await} any more. */
    default Map<Integer, ShardReader> confirmTogether(
        Map<Integer, Freshness> demands, Duration wait) throws InterruptedException {
      return Map.of();
    }

    ShardReader await(int shard, Freshness freshness, Duration wait)
        throws ReplicaMiss, ApiError, InterruptedException;
  }

  /** Each has its own permits, so that neither slow clients nor dashboards hold up the others. */
  public enum Purpose {
    QUERY,
    STREAM,
    RULE
  }

  /** Limits how many reads are served at once. */
  @FunctionalInterface
  public interface Workers {
    /** Runs the work on a platform thread and waits for it, or refuses at once. */
    void run(Purpose purpose, String tenant, Runnable work) throws ApiError, InterruptedException;
  }

  private final Replicas replicas;
  private final MemoryPool pool;
  private final Workers workers;
  private final Map<String, ShardOperation.Decoder> decoders = new HashMap<>();

  // Guarded by this.
  private final Map<Object, Long> engineIds = new WeakHashMap<>();
  private long nextEngineId;

  /**
   * @param operations by name, in addition to those of this package
   * @param firstEngineId random, so that no other node or later process accepts this one's marks
   */
  public ShardReadServer(
      Replicas replicas,
      MemoryPool pool,
      Workers workers,
      Map<String, ShardOperation.Decoder> operations,
      long firstEngineId) {
    this.replicas = replicas;
    this.pool = pool;
    this.workers = workers;
    this.nextEngineId = firstEngineId;
    decoders.put(Probe.NAME, _ -> new Probe());
    decoders.put(SelectSeries.NAME, SelectSeries::readRequest);
    decoders.put(FindFirst.NAME, FindFirst::readRequest);
    decoders.put(FindUnchanged.NAME, FindUnchanged::readRequest);
    decoders.put(FindLabels.NAME, FindLabels::readRequest);
    decoders.put(FindExemplars.NAME, FindExemplars::readRequest);
    decoders.put(ReadHistory.NAME, ReadHistory::readRequest);
    decoders.putAll(operations);
    decoders.put(ReadFrom.NAME, ReadFrom.decoder(Map.copyOf(decoders)));
  }

  public void register(Router.Builder router) {
    router.postData(PATH, Access.NODES, this::handle);
  }

  static String absent(int shard) {
    return "the node runs no voting replica of shard " + shard;
  }

  private HttpReply handle(HttpRequest request) {
    request.client().whenGone(Thread.currentThread()::interrupt);
    return request.parameter(JoinedRead.PARAMETER) == null
        ? reply(request.body())
        : replyJoined(request.body());
  }

  HttpReply reply(byte[] request) {
    ByteArrayInputStream body = new ByteArrayInputStream(request);
    ReadTarget target;
    try {
      target = target(body);
    } catch (IOException | IllegalArgumentException e) {
      return HttpReply.text(400, malformed(e));
    }
    return replicas.has(target.shard())
        ? answer(
            List.of(target),
            out ->
                stream(
                    target,
                    confirm(List.of(target)).get(target.shard()),
                    body,
                    new FrameOutput(out)))
        : HttpReply.text(421, absent(target.shard()));
  }

  HttpReply replyJoined(byte[] request) {
    List<ReadTarget> targets = new ArrayList<>();
    try {
      List<ByteArrayInputStream> parts = JoinedAnswers.requests(request);
      for (ByteArrayInputStream part : parts) {
        targets.add(target(part));
      }
      return answer(targets, out -> streamJoined(targets, parts, out));
    } catch (IOException | IllegalArgumentException e) {
      return HttpReply.text(400, malformed(e));
    }
  }

  private HttpReply answer(List<ReadTarget> targets, HttpReply.BodyWriter frames) {
    HttpReply reply = HttpReply.streamed(200, HttpReply.BINARY, frames);
    List<Integer> stale =
        targets.stream()
            .filter(each -> each.freshness().consistency() == Consistency.STALE)
            .map(ReadTarget::shard)
            .toList();
    return replicas.ageWarning(stale).map(age -> reply.withHeader(AGE_HEADER, age)).orElse(reply);
  }

  private static ReadTarget target(ByteArrayInputStream request) throws IOException {
    return ReadTarget.read(new WireReader(request, TARGET_BYTES_MAX, RequestBudget.UNLIMITED));
  }

  private void streamJoined(
      List<ReadTarget> targets, List<ByteArrayInputStream> requests, OutputStream out)
      throws IOException {
    Map<Integer, ShardReader> fresh = confirm(targets);
    List<HttpReply.BodyWriter> answers = new ArrayList<>();
    for (ReadTarget target : targets) {
      ByteArrayInputStream request = requests.get(answers.size());
      answers.add(own -> {
        FrameOutput frames = new FrameOutput(own);
        if (replicas.has(target.shard())) {
          stream(target, fresh.get(target.shard()), request, frames);
        } else {
          frames.fail(new ReplicaMiss(ReplicaMiss.Kind.ABSENT, absent(target.shard())));
        }
        if (frames.hasFailed()) {
          own.flush(); // the asker goes on to the next holder, whatever the other parts take
        }
      });
    }
    JoinedAnswers.write(answers, out);
  }

  private Map<Integer, ShardReader> confirm(List<ReadTarget> targets) {
    Map<Integer, Freshness> demands = new HashMap<>();
    targets.forEach(each -> demands.put(each.shard(), each.freshness()));
    try { // Briefly, since no heartbeats are sent yet.
      Duration share = targets.getFirst().barrierWait().dividedBy(4);
      return replicas.confirmTogether(
          demands, Collections.min(List.of(share, LocalReplicas.BRIEF_WAIT)));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the next wait reports it
      return Map.of();
    }
  }

  private static String malformed(Exception problem) {
    return "malformed shard read request: " + problem.getMessage();
  }

  private void stream(
      ReadTarget target,
      @Nullable ShardReader fresh,
      ByteArrayInputStream request,
      FrameOutput frames)
      throws IOException {
    CountDownLatch done = new CountDownLatch(1);
    Thread.ofVirtual().name("read-heartbeat").start(() -> sendHeartbeats(frames, done));
    try (PooledBudget budget =
        new PooledBudget(firstShare(target), Deadline.after(target.timeLeft()))) {
      budget.charge(REPLY_BYTES);
      serve(target, fresh, new WireReader(request, request.available(), budget), budget, frames);
      frames.end();
    } catch (ReplicaMiss e) {
      frames.fail(e);
    } catch (ApiError e) {
      frames.fail(new ReplicaMiss(ReplicaMiss.Kind.TEMPORARY, e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      frames.fail(new ReplicaMiss(ReplicaMiss.Kind.FAILED, "the node is stopping"));
    } catch (UncheckedIOException e) {
      frames.fail(new ReplicaMiss(ReplicaMiss.Kind.FAILED, e.getMessage()));
    } catch (RuntimeException e) {
      report(target, e, frames);
    } finally {
      done.countDown();
      frames.close();
    }
  }

  private MemoryPool.Share firstShare(ReadTarget target) throws InterruptedException {
    return target.isOfRule()
        ? pool.takeUrgent(FIRST_SHARE_BYTES, Duration.ZERO)
        : pool.take(FIRST_SHARE_BYTES, Duration.ZERO);
  }

  private static void report(ReadTarget target, RuntimeException failure, FrameOutput frames)
      throws IOException {
    ApiError error = ApiError.of(failure);
    ApiError.Type type = error.type();
    if (type == ApiError.Type.INTERNAL) {
      log.error("reading shard {} for another node failed", target.shard(), failure);
    }
    boolean isOfThisNode =
        type == ApiError.Type.UNAVAILABLE
            || type == ApiError.Type.CANCELED
            || type == ApiError.Type.INTERNAL;
    if (!isOfThisNode && failure instanceof MemoryRefused) {
      frames.fail(
          new ApiError(
              type, "on the node that read shard " + target.shard() + ", " + error.getMessage()));
    } else if (failure instanceof MemoryRefused) {
      frames.fail(new ReplicaMiss(ReplicaMiss.Kind.BUSY, error.getMessage()));
    } else if (!isOfThisNode || failure instanceof ApiError.Unchecked) {
      frames.fail(error);
    } else if (type == ApiError.Type.UNAVAILABLE && failure instanceof QueryFailure ofStorage) {
      frames.fail(ReplicaMiss.of(ofStorage));
    } else {
      frames.fail(new ReplicaMiss(ReplicaMiss.Kind.FAILED, error.getMessage()));
    }
  }

  private static void sendHeartbeats(FrameOutput frames, CountDownLatch done) {
    try {
      while (!done.await(HEARTBEAT_INTERVAL.toNanos(), TimeUnit.NANOSECONDS)) {
        frames.heartbeat();
      }
    } catch (IOException e) {
      log.debug("sending a heartbeat failed: {}", FailureText.of(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void serve(
      ReadTarget target,
      @Nullable ShardReader fresh,
      WireReader in,
      PooledBudget budget,
      FrameOutput frames)
      throws ReplicaMiss, ApiError, InterruptedException {
    ShardReader shard =
        fresh != null
            ? fresh
            : replicas.await(target.shard(), target.freshness(), target.barrierWait());
    Piece piece = shard.manifest().piece().orElse(target.piece());
    if (!piece.equals(target.piece())) {
      throw new ReplicaMiss(
          ReplicaMiss.Kind.FAILED, "the replica has piece " + piece + ", not " + target.piece());
    }
    Purpose ofClient = decode(in::flag) ? Purpose.STREAM : Purpose.QUERY;
    String labelText = decode(in::text);
    UserLabel label = labelText.isEmpty() ? null : decode(() -> UserLabel.parse(labelText));
    String tenant =
        label != null && TenantSettings.in(shard.settings()).isOn() ? label.value() : "";
    if (!tenant.isEmpty()) {
      budget.memory().assignTo(tenant);
    }
    workers.run(
        target.isOfRule() ? Purpose.RULE : ofClient,
        tenant,
        () -> {
          try {
            answer(decode(() -> question(in, label, shard, budget)), shard, new WireWriter(frames));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  private static <T> T decode(WireReader.ItemReader<T> reader) throws ReplicaMiss {
    try {
      return reader.read();
    } catch (IOException | IllegalArgumentException e) {
      throw new ReplicaMiss(ReplicaMiss.Kind.FAILED, malformed(e));
    }
  }

  private Question<?> question(
      WireReader in, @Nullable UserLabel label, ShardReader shard, RequestBudget budget)
      throws IOException {

    Mark since = in.flag() ? localMark(shard, in.bits(), in.number()) : null;
    ShardOperation.Decoder decoder = decoders.get(in.text());
    if (decoder == null) {
      throw new IOException(UNKNOWN_OPERATION);
    }
    ShardOperation<?> operation = decoder.read(in);
    in.end();
    return new Question<>(operation, label, since, budget);
  }

  private <T> void answer(Question<T> question, ShardReader shard, WireWriter out)
      throws IOException {
    try (ShardAnswer<T> answer = question.answerFrom(shard)) {
      ShardMoment moment = answer.moment();
      out.number(moment.index()).bits(idOf(moment.mark().engine())).number(moment.mark().index());
      out.number(moment.changedFromMs()).constant(moment.phase());
      question.operation().writeResult(answer.result(), out);
    }
  }

  /** Null if the mark is of another replica, or from before a restart or a received snapshot. */
  private @Nullable Mark localMark(ShardReader shard, long engineId, long index) {
    Object engine = shard.mark().engine();
    return idOf(engine) == engineId ? new Mark(engine, index) : null;
  }

  private synchronized long idOf(Object engine) {
    return engineIds.computeIfAbsent(engine, _ -> nextEngineId++);
  }
}
