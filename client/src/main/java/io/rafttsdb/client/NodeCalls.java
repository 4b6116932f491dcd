package io.rafttsdb.client;

import io.rafttsdb.client.Meter.Kind;
import io.rafttsdb.client.NodeCalls.AttemptMeters.Result;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Retries one kind of request across the nodes until one gives a final response. Statuses 5xx and
 * 429 and connection failures are retried. Thread-safe.
 */
final class NodeCalls {

  /** Largest response that is buffered; a larger one fails with an error that says so. */
  static final int RESPONSE_BYTES_MAX = 512 * 1024 * 1024;

  private static final Duration RETRY_AFTER_MAX = Duration.ofSeconds(30);
  private static final int ERROR_TEXT_MAX = 500;

  /** Set by a node that forwarded a write: the leader's HTTP address. */
  private static final String LEADER_HEADER = "X-Raft-Tsdb-Leader";

  private final ClientOptions options;
  private final NodeTransport transport;
  private final Supplier<RandomGenerator> random;

  /** The node that answered the last call, or the leader if that response named one. */
  private final AtomicInteger firstNode = new AtomicInteger();

  private final AttemptMeters meters;

  /**
   * @param kind the value of the {@code call} label in metrics
   */
  NodeCalls(
      ClientOptions options,
      NodeTransport transport,
      Supplier<RandomGenerator> random,
      String kind) {
    this.options = options;
    this.transport = transport;
    this.random = random;
    this.meters = new AttemptMeters(kind);
  }

  /**
   * How a call ended.
   *
   * @param response the final response, or null if none came in time
   * @param doubt whether an earlier, failed attempt may have taken effect
   * @param lastError the last failure; empty if the first attempt was answered
   */
  record Ended<B>(@Nullable HttpResponse<B> response, boolean doubt, String lastError) {

    HttpResponse<B> responseWithin(Duration deadline) throws ClusterUnavailable {
      if (response == null) {
        throw new ClusterUnavailable(
            "no node answered within " + deadline + "; the last error: " + lastError);
      }
      return response;
    }
  }

  /**
   * Why another attempt is needed.
   *
   * @param retryAfter the pause that the node asks for
   */
  private record Failure(Result result, String text, Duration retryAfter) {}

  /** Sends a request and buffers the response. */
  Ended<byte[]> call(Function<URI, HttpRequest.Builder> request, Duration deadline)
      throws InterruptedException {
    return call(
        request, OpenedBody.Whole.handler(RESPONSE_BYTES_MAX), Function.identity(), deadline);
  }

  /** Sends a request and streams the response; the deadline covers only its start. */
  Ended<OpenedBody> open(Function<URI, HttpRequest.Builder> request, Duration deadline)
      throws InterruptedException {
    return call(request, OpenedBody.handler(options.attemptTimeout()), OpenedBody::error, deadline);
  }

  private <B> Ended<B> call(
      Function<URI, HttpRequest.Builder> request,
      BodyHandler<B> form,
      Function<B, byte[]> error,
      Duration deadline)
      throws InterruptedException {
    long start = System.nanoTime();
    NodeRotation rotation = new NodeRotation(start);
    boolean doubt = false;
    String lastError = "";
    while (true) {
      int node = rotation.next();
      long now = System.nanoTime();
      long rest = rotation.restNanos(node, now);
      long left = deadline.toNanos() - (now - start) - rest;
      if (left <= 0) {
        return new Ended<>(
            null, doubt, lastError.isEmpty() ? "no attempt within " + deadline : lastError);
      }
      transport.pause(rest);
      URI address = options.nodes().get(node);
      long sent = System.nanoTime();
      Failure failure;
      try {
        HttpResponse<B> response =
            transport.send(
                request.apply(address), form, Math.min(left, options.attemptTimeout().toNanos()));
        if (response.statusCode() < 500 && response.statusCode() != 429) {
          meters.count(Result.ANSWERED, System.nanoTime() - sent);
          transport.answered(node);
          firstNode.set(
              response.headers().firstValue(LEADER_HEADER).flatMap(this::nodeAt).orElse(node));
          return new Ended<>(response, doubt, lastError);
        }
        failure = unavailable(response, error.apply(response.body()));
      } catch (IOException e) {
        failure = failure(e);
      }
      meters.count(failure.result(), System.nanoTime() - sent);
      transport.failed(node, failure.text());
      rotation.failed(node, System.nanoTime(), failure.retryAfter());
      doubt |= failure.result() != Result.UNREACHABLE;
      if (lastError.isEmpty() || left >= options.attemptTimeout().toNanos()) {
        lastError = address + ": " + failure.text(); // the deadline may cut later attempts short
      }
    }
  }

  /** Empty for an unknown address, to which the nodes then go on forwarding. */
  private Optional<Integer> nodeAt(String address) {
    for (int node = 0; node < options.nodes().size(); node++) {
      if (options.nodes().get(node).getRawAuthority().equalsIgnoreCase(address)) {
        return Optional.of(node);
      }
    }
    return Optional.empty();
  }

  private static Failure unavailable(HttpResponse<?> response, byte[] body) {
    return new Failure(
        Result.UNAVAILABLE,
        "HTTP status " + response.statusCode() + ": " + text(body),
        retryAfter(response));
  }

  private static Failure failure(IOException e) {
    return e instanceof ConnectException || e instanceof HttpConnectTimeoutException
        ? new Failure(
            Result.UNREACHABLE,
            "cannot connect" + (e.getMessage() == null ? "" : ": " + e.getMessage()),
            Duration.ZERO)
        : new Failure(Result.UNANSWERED, e.toString(), Duration.ZERO);
  }

  /** The text of an error answer, shortened. */
  static String text(byte[] body) {
    String text = new String(body, StandardCharsets.UTF_8).strip();
    return text.length() <= ERROR_TEXT_MAX ? text : text.substring(0, ERROR_TEXT_MAX) + "...";
  }

  private static Duration retryAfter(HttpResponse<?> response) {
    try {
      Duration asked =
          Duration.ofSeconds(response.headers().firstValueAsLong("Retry-After").orElse(0));
      return asked.isNegative() || asked.compareTo(RETRY_AFTER_MAX) > 0 ? RETRY_AFTER_MAX : asked;
    } catch (NumberFormatException e) {
      return Duration.ZERO; // a date: the back-off alone decides
    }
  }

  List<Meter> meters() {
    return meters.meters();
  }

  /** Counts the attempts of one kind of call, and their time. For any number of threads. */
  static final class AttemptMeters {

    /** Upper bounds of the duration buckets. */
    private static final List<Integer> RANGES_MS =
        List.of(2, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 15_000);

    private static final double NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    enum Result {
      /** A final response, even if it is a refusal. */
      ANSWERED,
      /** A status that asks for a retry. */
      UNAVAILABLE,
      /** No connection. */
      UNREACHABLE,
      /** No response, though the node may have received the request. */
      UNANSWERED
    }

    private final String call;
    private final Map<Result, LongAdder> results = new EnumMap<>(Result.class);
    private final List<LongAdder> ranges = new ArrayList<>();
    private final LongAdder count = new LongAdder();
    private final LongAdder nanos = new LongAdder();

    AttemptMeters(String call) {
      this.call = call;
      for (Result result : Result.values()) {
        results.put(result, new LongAdder());
      }
      RANGES_MS.forEach(range -> ranges.add(new LongAdder()));
    }

    void count(Result result, long tookNanos) {
      results.getOrDefault(result, count).increment();
      count.increment();
      nanos.add(tookNanos);
      for (int i = 0; i < ranges.size(); i++) {
        if (tookNanos <= TimeUnit.MILLISECONDS.toNanos(RANGES_MS.get(i))) {
          ranges.get(i).increment();
          return;
        }
      }
    }

    /** A counter for each result, and a histogram in the form of a classic one. */
    List<Meter> meters() {
      List<Meter> meters = new ArrayList<>();
      results.forEach((result, counted) ->
          meters.add(
              new Meter(
                  "raft_tsdb_client_attempts_total",
                  "Attempts to get an answer from a node, by how they ended.",
                  Kind.COUNTER,
                  Map.of("call", call, "result", result.name().toLowerCase(Locale.ROOT)),
                  counted::sum)));
      for (int i = 0; i < ranges.size(); i++) {
        List<LongAdder> below = ranges.subList(0, i + 1);
        String end = BigDecimal.valueOf(RANGES_MS.get(i), 3).stripTrailingZeros().toPlainString();
        meters.add(
            duration(
                "_bucket",
                Map.of("call", call, "le", end),
                () -> below.stream().mapToLong(LongAdder::sum).sum()));
      }
      meters.add(duration("_bucket", Map.of("call", call, "le", "+Inf"), count::sum));
      meters.add(duration("_count", Map.of("call", call), count::sum));
      meters.add(duration("_sum", Map.of("call", call), () -> nanos.sum() / NANOS_PER_SECOND));
      return meters;
    }

    private static Meter duration(String suffix, Map<String, String> labels, DoubleSupplier value) {
      return new Meter(
          "raft_tsdb_client_attempt_seconds" + suffix,
          "Time from an attempt's beginning until its answer, or until it was given up.",
          Kind.COUNTER,
          labels,
          value);
    }
  }

  /** Which node a call tries next, and when. Each node has its own exponential backoff. */
  private final class NodeRotation {

    private final int first = firstNode.get();
    private final long[] restsUntilNanos = new long[options.nodes().size()];
    private final int[] failures = new int[options.nodes().size()];

    NodeRotation(long startNanos) {
      Arrays.fill(restsUntilNanos, startNanos);
    }

    /** The node whose backoff ends first. */
    int next() {
      int best = first;
      for (int step = 1; step < restsUntilNanos.length; step++) {
        int node = (first + step) % restsUntilNanos.length;
        if (restsUntilNanos[node] - restsUntilNanos[best] < 0) {
          best = node;
        }
      }
      return best;
    }

    /** Nanoseconds from now until a node's backoff ends, at least 0. */
    long restNanos(int node, long nowNanos) {
      return Math.max(0, restsUntilNanos[node] - nowNanos);
    }

    /**
     * Starts a node's backoff.
     *
     * @param atLeast what the node asked for by Retry-After
     */
    void failed(int node, long nowNanos, Duration atLeast) {
      int doublings = Math.min(failures[node]++, Long.SIZE - 2);
      long pause =
          Math.min(
              options.backoffMax().toNanos(),
              saturatedShift(options.backoffMin().toNanos(), doublings));
      long jittered = pause / 2 + random.get().nextLong(pause / 2 + 1);
      restsUntilNanos[node] = nowNanos + Math.max(jittered, atLeast.toNanos());
    }

    private static long saturatedShift(long value, int doublings) {
      return Long.numberOfLeadingZeros(value) <= doublings + 1
          ? Long.MAX_VALUE
          : value << doublings;
    }
  }
}
