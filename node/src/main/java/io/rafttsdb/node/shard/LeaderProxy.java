package io.rafttsdb.node.shard;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.PeerAddress;
import io.rafttsdb.node.http.PeerRequest;
import io.rafttsdb.node.http.PeerTransport;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ShardReplica;
import java.io.IOException;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Forwards HTTP requests to the leader of a shard. */
public record LeaderProxy(PeerTransport client) {

  /**
   * How many times a request was forwarded; during a leader change several nodes may forward it.
   */
  private static final String HOPS_HEADER = "X-Raft-Tsdb-Hops";

  private static final int HOPS_MAX = 3;

  /** How often to check for a new leader; a check is only a memory read. */
  private static final Duration POLL_PERIOD = Duration.ofMillis(50);

  public static boolean mayPass(HttpRequest request) {
    return hops(request) < HOPS_MAX;
  }

  /** Whether another node has forwarded the request. */
  public static boolean wasPassed(HttpRequest request) {
    return hops(request) > 0;
  }

  private static int hops(HttpRequest request) {
    String header = request.header(HOPS_HEADER);
    try {
      return header == null ? 0 : Integer.parseInt(header);
    } catch (NumberFormatException e) {
      return HOPS_MAX;
    }
  }

  /** Forwards a request. If the leader does not answer, it may still have executed it. */
  public HttpReply pass(HttpRequest request, PeerAddress leader, Duration limit)
      throws IOException, InterruptedException {
    PeerRequest passed =
        new PeerRequest(
            leader,
            request.method(),
            request.path() + query(request.parameters()),
            Map.of(HOPS_HEADER, Integer.toString(hops(request) + 1)),
            new byte[0],
            limit,
            PeerRequest.Watch.NONE);
    return client.call(passed).relayed(List.of("Retry-After"));
  }

  /** A request as it is forwarded by {@link ShardLeaders}, which names the shard itself. */
  public static ShardLeaders.Request passed(HttpRequest request, Duration limit) {
    Map<String, List<String>> parameters = new LinkedHashMap<>(request.parameters());
    parameters.remove(ShardTable.SHARD_PARAMETER);
    return new ShardLeaders.Request(
        request.method(),
        request.path() + query(parameters),
        Map.of(HOPS_HEADER, Integer.toString(hops(request) + 1)),
        new byte[0],
        limit);
  }

  private static String query(Map<String, List<String>> parameters) {
    StringBuilder query = new StringBuilder();
    parameters.forEach((name, values) ->
        values.forEach(value ->
            query
                .append(query.isEmpty() ? '?' : '&')
                .append(URLEncoder.encode(name, UTF_8))
                .append('=')
                .append(URLEncoder.encode(value, UTF_8))));
    return query.toString();
  }

  /** The leader changed before the old one answered. It may still have executed the request. */
  public static final class LeaderChanged extends IOException {
    private static final long serialVersionUID = 1L;

    public LeaderChanged(Member asked) {
      super(asked.name() + " gave up leadership; the request may or may not have been applied");
    }

    private LeaderChanged(Member asked, Member now) {
      super(
          asked.name()
              + " had not answered when "
              + now.name()
              + " became the leader; the request may or may not have been applied");
    }
  }

  static void requireUnchanged(Member leader, @Nullable Member now) throws LeaderChanged {
    if (now != null && !now.id().equals(leader.id())) {
      throw new LeaderChanged(leader, now);
    }
  }

  /**
   * Waits for the call until another node becomes leader: a frozen leader keeps its connections
   * open and never answers. The call must end when its thread is interrupted.
   */
  public static <T> T awaitAnswer(ShardReplica shard, Member leader, Callable<T> call)
      throws IOException, InterruptedException {
    return awaitAnswer(shard::leader, leader, call);
  }

  static <T> T awaitAnswer(Supplier<@Nullable Member> present, Member leader, Callable<T> call)
      throws IOException, InterruptedException {
    FutureTask<T> task = new FutureTask<>(call);
    Thread.ofVirtual().name("ask-leader").start(task);
    try {
      while (true) {
        try {
          return task.get(POLL_PERIOD.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
          requireUnchanged(leader, present.get());
        }
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw new IllegalStateException("forwarding to the leader failed unexpectedly", e.getCause());
    } finally {
      task.cancel(true);
    }
  }
}
