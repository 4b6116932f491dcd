package io.rafttsdb.client;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Retries one kind of request across the nodes until one gives a final response. Statuses 5xx and
 * 429 and connection failures are retried. A call throws {@link RequestRefused} instead of sending
 * anything if the cluster fails the {@link TenantProbe}. Thread-safe.
 */
final class NodeCalls {

  /** Largest response that is buffered; a larger one fails with an error that says so. */
  static final int RESPONSE_BYTES_MAX = 512 * 1024 * 1024;

  private static final int ERROR_TEXT_MAX = 500;

  private final ClientOptions options;
  private final NodeTransport transport;
  private final TenantProbe probe;
  private final NodeHealth health;
  private final BiFunction<ClientOptions, Duration, CallLimits> limits;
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
      TenantProbe probe,
      NodeHealth health,
      Supplier<RandomGenerator> random,
      String kind,
      BiFunction<ClientOptions, Duration, CallLimits> limits) {
    this.options = options;
    this.transport = transport;
    this.probe = probe;
    this.health = health;
    this.random = random;
    this.limits = limits;
    this.meters = new AttemptMeters(kind);
  }

  /**
   * How a call ended.
   *
   * @param response the final response, or null if none came in time
   * @param doubt whether another attempt may have taken effect
   * @param lastError the last failure; empty if the first attempt was answered
   */
  record Ended<B>(@Nullable HttpResponse<B> response, boolean doubt, String lastError) {

    HttpResponse<B> responseWithin(Duration deadline) throws ClusterUnavailable {
      if (response == null) {
        throw new ClusterUnavailable(
            "no node answered within "
                + Durations.text(deadline)
                + "; the last error: "
                + lastError);
      }
      return response;
    }
  }

  /** Sends a request and buffers the response. */
  Ended<byte[]> call(Function<URI, HttpRequest.Builder> request, Duration deadline)
      throws InterruptedException {
    return call(request, OpenedBody.Whole.handler(RESPONSE_BYTES_MAX), limits, deadline);
  }

  /** The same for a request that changes nothing, and so may always be hedged. */
  Ended<byte[]> read(Function<URI, HttpRequest.Builder> request, Duration deadline)
      throws InterruptedException {
    return call(
        request, OpenedBody.Whole.handler(RESPONSE_BYTES_MAX), CallLimits::ofRead, deadline);
  }

  /** Sends a request and streams the response; the deadline covers only its start. */
  Ended<OpenedBody> open(Function<URI, HttpRequest.Builder> request, Duration deadline)
      throws InterruptedException {
    return call(request, OpenedBody.handler(options.attemptTimeout()), limits, deadline);
  }

  /** Sends the probe, unless the cluster has passed it. Returns what is left of the deadline. */
  Duration checkTenant(Duration deadline) throws ClusterUnavailable, InterruptedException {
    if (probe.hasPassed()) {
      return deadline;
    }
    long startNanos = System.nanoTime();
    probe.judge(
        run(
                probe::request,
                OpenedBody.Whole.handler(RESPONSE_BYTES_MAX),
                CallLimits.ofWrite(options, deadline))
            .responseWithin(deadline));
    Duration left = deadline.minusNanos(System.nanoTime() - startNanos);
    return left.isNegative() ? Duration.ZERO : left;
  }

  private <B> Ended<B> call(
      Function<URI, HttpRequest.Builder> request,
      BodyHandler<B> form,
      BiFunction<ClientOptions, Duration, CallLimits> callLimits,
      Duration deadline)
      throws InterruptedException {
    try {
      return run(request, form, callLimits.apply(options, checkTenant(deadline)));
    } catch (ClusterUnavailable e) {
      return new Ended<>(
          null, false, "can't tell whether the cluster has tenants: " + e.getMessage());
    }
  }

  private <B> Ended<B> run(
      Function<URI, HttpRequest.Builder> request, BodyHandler<B> form, CallLimits callLimits)
      throws InterruptedException {
    NodeRotation rotation = new NodeRotation(options, health, firstNode, random.get());
    return new Call<B>(
            callLimits,
            rotation,
            meters,
            transport,
            node -> transport.start(request.apply(node), form))
        .run();
  }

  /** The {@code error} of an answer in JSON, or else its whole text; shortened. */
  static String text(byte[] body) {
    String text;
    try {
      text = Json.parse(body).get("error").text();
    } catch (IOException e) {
      text = new String(body, StandardCharsets.UTF_8).strip();
    }
    return text.length() <= ERROR_TEXT_MAX ? text : text.substring(0, ERROR_TEXT_MAX) + "...";
  }

  List<Meter> meters() {
    return meters.meters();
  }
}
