package io.rafttsdb.client;

import io.rafttsdb.client.OpenedBody.BodyStream;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** One attempt at one node, on pooled connections. For any number of threads. */
final class NodeTransport implements AutoCloseable {

  private static final String AGENT = "raft-tsdb-client";
  private static final Duration CONNECT_TIMEOUT_MAX = Duration.ofSeconds(3);

  private final Credentials credentials;
  private final HttpClient http;
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Cancel the requests in flight and the response bodies being streamed. */
  private final Set<Runnable> cancellations = ConcurrentHashMap.newKeySet();

  NodeTransport(ClientOptions options) {
    this.credentials = options.credentials();
    Duration attemptTimeout = options.attemptTimeout();
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .followRedirects(HttpClient.Redirect.NEVER)
            .connectTimeout(
                attemptTimeout.compareTo(CONNECT_TIMEOUT_MAX) < 0
                    ? attemptTimeout
                    : CONNECT_TIMEOUT_MAX);
    options.tls().ifPresent(builder::sslContext);
    this.http = builder.build();
  }

  /** Sleeps. Throws IllegalStateException if the client is closed before or meanwhile. */
  void pause(long nanos) throws InterruptedException {
    if (closed.await(nanos, TimeUnit.NANOSECONDS)) {
      throw new IllegalStateException("the client is closed");
    }
  }

  /** Starts an attempt. The caller takes its {@link #result}, or must {@link #abandon} it. */
  <B> CompletableFuture<HttpResponse<B>> start(HttpRequest.Builder request, BodyHandler<B> form) {
    request.header("User-Agent", AGENT);
    credentials.header().ifPresent(header -> request.header("Authorization", header));
    credentials.tenant().ifPresent(tenant -> request.header(TenantProbe.HEADER, tenant));
    CompletableFuture<HttpResponse<B>> answer = http.sendAsync(request.build(), form);
    Runnable cancellation = () -> answer.cancel(true);
    add(cancellation);
    var unused = answer.whenComplete((response, error) -> cancellations.remove(cancellation));
    return answer;
  }

  /** The response of a completed attempt. */
  <B> HttpResponse<B> result(CompletableFuture<HttpResponse<B>> answer) throws IOException {
    try {
      HttpResponse<B> response = answer.join();
      if (response.body() instanceof OpenedBody.Good good) {
        BodyStream body = good.body();
        Runnable abort = body::abort;
        body.whenDone(() -> cancellations.remove(abort));
        add(abort);
      }
      return response;
    } catch (CancellationException e) {
      throw new IOException("the client is closed", e);
    } catch (CompletionException e) {
      throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
    }
  }

  /** Closes the connection of an attempt, which cancels its query on the node. */
  static <B> void abandon(CompletableFuture<HttpResponse<B>> answer) {
    answer.cancel(true);
    var unused =
        answer.thenAccept(response -> {
          if (response.body() instanceof OpenedBody.Good good) {
            good.body().close();
          }
        });
  }

  /** A single attempt. The timeout includes reading the body, unlike that of an HttpRequest. */
  HttpResponse<byte[]> send(HttpRequest.Builder request, BodyHandler<byte[]> form, Duration timeout)
      throws IOException, InterruptedException {
    CompletableFuture<HttpResponse<byte[]>> answer = start(request, form);
    try {
      return answer.get(Durations.nanos(timeout), TimeUnit.NANOSECONDS);
    } catch (CancellationException | ExecutionException e) {
      return result(answer);
    } catch (TimeoutException e) {
      throw new HttpTimeoutException("timed out: no answer within " + Durations.text(timeout));
    } finally {
      if (!answer.isDone()) {
        abandon(answer);
      }
    }
  }

  private void add(Runnable cancellation) {
    cancellations.add(cancellation);
    if (closed.getCount() == 0) { // close() may have run just before it was added
      cancellation.run();
    }
  }

  /** Ends waiting calls with an IllegalStateException and running ones with an error. */
  @Override
  public void close() {
    closed.countDown();
    cancellations.forEach(Runnable::run);
    endIdleConnections();
  }

  /** Java 17 can't do this: there the connections close when the client is garbage-collected. */
  private void endIdleConnections() {
    try {
      Object unused = HttpClient.class.getMethod("shutdownNow").invoke(http); // since Java 21
    } catch (NoSuchMethodException e) {
      return;
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("failed to close the HTTP client", e);
    }
  }
}
