package io.rafttsdb.client;

import io.rafttsdb.client.OpenedBody.BodyStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One attempt at one node, on pooled connections. For any number of threads. */
final class NodeTransport implements AutoCloseable {

  private static final String AGENT = "raft-tsdb-client";
  private static final Duration CONNECT_TIMEOUT_MAX = Duration.ofSeconds(3);

  private static final int FAILING = 1;

  private final List<URI> nodes;
  private final AtomicIntegerArray failing;
  private final Credentials credentials;
  private final HttpClient http;
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Cancel the requests in flight and the response bodies being streamed. */
  private final Set<Runnable> cancellations = ConcurrentHashMap.newKeySet();

  NodeTransport(ClientOptions options) {
    this.nodes = options.nodes();
    this.failing = new AtomicIntegerArray(nodes.size());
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

  /** The timeout includes reading the body, unless that is streamed. */
  <B> HttpResponse<B> send(HttpRequest.Builder request, BodyHandler<B> form, long timeoutNanos)
      throws IOException, InterruptedException {
    request.header("User-Agent", AGENT);
    credentials.header().ifPresent(header -> request.header("Authorization", header));
    CompletableFuture<HttpResponse<B>> answer = http.sendAsync(request.build(), form);
    Runnable cancellation = () -> answer.cancel(true);
    add(cancellation);
    try {
      // HttpRequest's own timeout only covers the time until the headers arrive.
      HttpResponse<B> response = answer.get(timeoutNanos, TimeUnit.NANOSECONDS);
      if (response.body() instanceof OpenedBody.Good good) {
        BodyStream body = good.body();
        Runnable abort = body::abort;
        body.whenDone(() -> cancellations.remove(abort));
        add(abort);
      }
      return response;
    } catch (CancellationException e) {
      throw new IOException("the client is closed", e);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
    } catch (TimeoutException e) {
      if (answer.cancel(true) || answer.isCompletedExceptionally()) {
        throw new HttpTimeoutException("no answer within " + Duration.ofNanos(timeoutNanos));
      }
      return answer.join(); // it completed just now
    } catch (InterruptedException e) {
      answer.cancel(true);
      throw e;
    } finally {
      cancellations.remove(cancellation);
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
      throw new IllegalStateException("the HTTP client can't be closed", e);
    }
  }

  /**
   * Looked up lazily, because slf4j prints a warning at the first lookup if the application has no
   * binding.
   */
  private static Logger log() {
    return LoggerFactory.getLogger(NodeTransport.class);
  }

  /** Logs once when a node begins to fail, and once when it answers again. */
  void failed(int node, String error) {
    if (failing.getAndSet(node, FAILING) != FAILING) {
      log().warn("{} gives no answer: {}", nodes.get(node), error);
    }
  }

  void answered(int node) {
    if (failing.get(node) == FAILING && failing.getAndSet(node, 0) == FAILING) {
      log().info("{} answers again", nodes.get(node));
    }
  }
}
