package io.rafttsdb.client;

import java.io.EOFException;
import java.io.IOException;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A response body that may be long: streamed on success, buffered on error. */
sealed interface OpenedBody {

  /** A 2xx response. The receiver must close the stream. */
  record Good(BodyStream body) implements OpenedBody {}

  /** The body of any other response. */
  @SuppressWarnings("ArrayRecordComponent") // taken apart, never compared
  record Bad(byte[] text) implements OpenedBody {}

  /** Largest error body accepted. */
  int ERROR_BYTES_MAX = 1 << 20;

  /** A stream fails if it stalls for longer than {@code idleMax}. */
  static BodyHandler<OpenedBody> handler(Duration idleMax) {
    return answer ->
        answer.statusCode() / 100 == 2
            ? BodySubscribers.mapping(new BodyStream(idleMax), Good::new)
            : BodySubscribers.mapping(new Whole(ERROR_BYTES_MAX), Bad::new);
  }

  /** The body of an error; empty for a successful response. */
  static byte[] error(OpenedBody body) {
    return body instanceof Bad bad ? bad.text() : new byte[0];
  }

  /** Buffers a body up to a size limit. */
  final class Whole implements BodySubscriber<byte[]> {

    private final BodySubscriber<byte[]> whole = BodySubscribers.ofByteArray();
    private final int bytesMax;
    private long bytes;
    private Flow.@Nullable Subscription subscription;

    Whole(int bytesMax) {
      this.bytesMax = bytesMax;
    }

    static BodyHandler<byte[]> handler(int bytesMax) {
      return answer -> new Whole(bytesMax);
    }

    @Override
    public CompletionStage<byte[]> getBody() {
      return whole.getBody();
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
      subscription = given;
      whole.onSubscribe(given);
    }

    @Override
    public void onNext(List<ByteBuffer> item) {
      bytes += item.stream().mapToLong(ByteBuffer::remaining).sum();
      if (bytes <= bytesMax) {
        whole.onNext(item);
      } else if (subscription != null) {
        subscription.cancel();
        subscription = null; // ignore further data
        whole.onError(new IOException("the response exceeds the limit of " + bytesMax + " bytes"));
      }
    }

    @Override
    public void onError(Throwable failure) {
      whole.onError(failure);
    }

    @Override
    public void onComplete() {
      if (bytes <= bytesMax) {
        whole.onComplete();
      }
    }
  }

  /**
   * A streamed response body. Only a few buffers are read ahead; beyond that, backpressure makes
   * the node wait. A stall that lasts too long is an error. Read by one thread.
   */
  final class BodyStream implements BodySubscriber<BodyStream>, AutoCloseable {

    /** Parts requested in advance, of about 16 KiB each. */
    private static final int AHEAD_MAX = 8;

    /**
     * One signal from the connection.
     *
     * @param failure why it ended too early
     */
    private record Received(
        List<ByteBuffer> buffers, boolean isLast, @Nullable Throwable failure) {}

    private final Duration idleMax;
    private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
    private final BlockingQueue<Received> parts = new ArrayBlockingQueue<>(AHEAD_MAX + 1);
    private final Queue<ByteBuffer> buffers = new ArrayDeque<>();
    private boolean isAtEnd;
    private volatile Runnable done = () -> {};

    /**
     * @param idleMax the longest wait for the next byte
     */
    BodyStream(Duration idleMax) {
      this.idleMax = idleMax;
    }

    @Override
    public CompletionStage<BodyStream> getBody() {
      return CompletableFuture.completedStage(this);
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
      subscription.complete(given);
      given.request(AHEAD_MAX);
    }

    @Override
    public void onNext(List<ByteBuffer> item) {
      parts.add(new Received(item, false, null));
    }

    @Override
    public void onError(Throwable failure) {
      parts.add(new Received(List.of(), true, failure));
    }

    @Override
    public void onComplete() {
      parts.add(new Received(List.of(), true, null));
    }

    /** The next byte, 0 to 255, or -1 at the end. */
    int read() throws IOException, InterruptedException {
      ByteBuffer buffer = buffer();
      return buffer == null ? -1 : buffer.get() & 0xff;
    }

    void read(byte[] to, int length) throws IOException, InterruptedException {
      for (int at = 0; at < length; ) {
        ByteBuffer buffer = buffer();
        if (buffer == null) {
          throw new EOFException("expected " + length + " more bytes, found " + at);
        }
        int taken = Math.min(length - at, buffer.remaining());
        buffer.get(to, at, taken);
        at += taken;
      }
    }

    /** A buffer with something in it, or null at the end. */
    private @Nullable ByteBuffer buffer() throws IOException, InterruptedException {
      while (true) {
        ByteBuffer buffer = buffers.peek();
        if (buffer != null && buffer.hasRemaining()) {
          return buffer;
        }
        if (buffer != null) {
          buffers.remove();
        } else if (isAtEnd) {
          return null;
        } else {
          take();
        }
      }
    }

    private void take() throws IOException, InterruptedException {
      Received part = parts.poll(Durations.nanos(idleMax), TimeUnit.NANOSECONDS);
      if (part == null) {
        throw new IOException(
            "timed out reading the response: no data for " + Durations.text(idleMax));
      }
      if (part.failure() != null) {
        throw new IOException(
            "the response was cut off: " + part.failure().getMessage(), part.failure());
      }
      isAtEnd = part.isLast();
      if (isAtEnd) {
        done.run();
      }
      buffers.addAll(part.buffers());
      if (!isAtEnd) {
        subscription.join().request(1);
      }
    }

    /** Sets an action to run, at least once, at the end of the body or on {@link #close}. */
    void whenDone(Runnable action) {
      done = action;
    }

    /** Makes the reader fail. Callable from any thread. */
    void abort() {
      cancel();
      // Fails only if the last part is already queued.
      boolean unused =
          parts.offer(new Received(List.of(), true, new IOException("the client is closed")));
    }

    /** Closes the connection if the body has not ended. */
    @Override
    public void close() {
      done.run();
      cancel();
    }

    private void cancel() {
      CompletableFuture<Void> unused = subscription.thenAccept(Flow.Subscription::cancel);
    }
  }
}
