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

/** The body of an answer that may be a long one: only where it is good it is a stream. */
sealed interface OpenedBody {

  /** An answer with a status 2xx; whoever takes it closes it. */
  record Good(BodyStream body) implements OpenedBody {}

  /** The whole body of another one. */
  @SuppressWarnings("ArrayRecordComponent") // taken apart, never compared
  record Bad(byte[] text) implements OpenedBody {}

  /** Bytes of an error answer that are taken; more is an error of its own. */
  int ERROR_BYTES_MAX = 1 << 20;

  /** A stream may stand still for so long. */
  static BodyHandler<OpenedBody> handler(Duration idleMax) {
    return answer ->
        answer.statusCode() / 100 == 2
            ? BodySubscribers.mapping(new BodyStream(idleMax), Good::new)
            : BodySubscribers.mapping(new Whole(ERROR_BYTES_MAX), Bad::new);
  }

  /** The text of an error; nothing of a good answer. */
  static byte[] error(OpenedBody body) {
    return body instanceof Bad bad ? bad.text() : new byte[0];
  }

  /** The whole body of an answer, which may not be longer than told. */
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
        subscription = null; // what comes now is passed over
        whole.onError(new IOException("an answer of more than " + bytesMax + " bytes"));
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
   * The body of an answer, read while it comes. What is not read yet is held to a few buffers: the
   * node is made to wait. An answer that stands still for too long is an error. Read by one thread.
   */
  final class BodyStream implements BodySubscriber<BodyStream>, AutoCloseable {

    /** Parts that may come before they are asked for, of some 16 KiB each. */
    private static final int AHEAD_MAX = 8;

    /**
     * What the connection gave.
     *
     * @param failure why it ended too early
     */
    private record Part(List<ByteBuffer> buffers, boolean isLast, @Nullable Throwable failure) {}

    private final Duration idleMax;
    private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
    private final BlockingQueue<Part> parts = new ArrayBlockingQueue<>(AHEAD_MAX + 1);
    private final Queue<ByteBuffer> buffers = new ArrayDeque<>();
    private boolean isAtEnd;
    private volatile Runnable done = () -> {};

    /** An answer may stand still for so long while a byte is waited for. */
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
      parts.add(new Part(item, false, null));
    }

    @Override
    public void onError(Throwable failure) {
      parts.add(new Part(List.of(), true, failure));
    }

    @Override
    public void onComplete() {
      parts.add(new Part(List.of(), true, null));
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
      Part part = parts.poll(idleMax.toNanos(), TimeUnit.NANOSECONDS);
      if (part == null) {
        throw new IOException("the answer stood still for " + idleMax);
      }
      if (part.failure() != null) {
        throw new IOException(
            "the answer broke off: " + part.failure().getMessage(), part.failure());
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

    /** Is run once or more when nothing is read any more: at the end, or by {@link #close}. */
    void whenDone(Runnable action) {
      done = action;
    }

    /** Any thread: whoever reads gets an error. */
    void abort() {
      cancel();
      // Refused only where the last part is there.
      boolean unused =
          parts.offer(new Part(List.of(), true, new IOException("the client is closed")));
    }

    /** Ends the connection where the body has not ended. */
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
