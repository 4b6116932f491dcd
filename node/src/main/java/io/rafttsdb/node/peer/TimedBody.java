package io.rafttsdb.node.peer;

import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow.Subscription;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Limits the time for a reply's body. A request's own timeout ends with the headers, so a
 * connection that goes silent after them would hold the caller forever.
 */
final class TimedBody<T> implements BodySubscriber<T> {
  private final BodySubscriber<T> body;
  private final Duration limit;
  private final CompletableFuture<Subscription> subscription = new CompletableFuture<>();

  TimedBody(BodySubscriber<T> body, Duration limit) {
    this.body = body;
    this.limit = limit;
  }

  @Override
  public CompletionStage<T> getBody() {
    return body.getBody()
        .toCompletableFuture()
        .copy()
        .orTimeout(limit.toNanos(), TimeUnit.NANOSECONDS)
        .exceptionallyCompose(failure -> {
          if (!(failure instanceof TimeoutException)) {
            return CompletableFuture.failedFuture(failure);
          }
          var _ = subscription.thenAccept(Subscription::cancel); // closes the connection
          return CompletableFuture.failedFuture(
              new HttpTimeoutException("reading the reply timed out"));
        });
  }

  @Override
  public void onSubscribe(Subscription given) {
    body.onSubscribe(given);
    subscription.complete(given);
  }

  @Override
  public void onNext(List<ByteBuffer> buffers) {
    body.onNext(buffers);
  }

  @Override
  public void onError(Throwable failure) {
    body.onError(failure);
  }

  @Override
  public void onComplete() {
    body.onComplete();
  }
}
