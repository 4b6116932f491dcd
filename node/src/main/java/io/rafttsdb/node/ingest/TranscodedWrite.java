package io.rafttsdb.node.ingest;

import io.rafttsdb.node.http.ServerSecurity.UserLabel;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Writes the messages that one request in another protocol is transcoded into, each with its own
 * deadline, and combines the responses. Stops at the first temporary failure. For one thread.
 */
public final class TranscodedWrite implements MessageSink {

  /** Memory for the message being built, the one being written, and what that is decoded into. */
  static final long MESSAGES_BYTES = 4L * MESSAGE_BYTES;

  /** Produces the messages, and records what it drops in the refusals. */
  @FunctionalInterface
  public interface Transcoding {
    void make(TranscodedWrite messages, Refusals refusals)
        throws BadRequest, MalformedMessage, Stopped, InterruptedException;
  }

  private final ShardWriter writer;
  private final MessageBudget.Share share;
  private final UUID clusterId;
  private final @Nullable UserLabel user;
  private WriteReply joined = WriteReply.done();

  TranscodedWrite(
      ShardWriter writer, MessageBudget.Share share, UUID clusterId, @Nullable UserLabel user) {
    this.writer = writer;
    this.share = share;
    this.clusterId = clusterId;
    this.user = user;
  }

  WriteReply write(Transcoding transcoding)
      throws BadRequest, MalformedMessage, InterruptedException {
    Refusals refusals = new Refusals();
    try {
      transcoding.make(this, refusals);
    } catch (Stopped e) {
      // The joined reply has the reason.
    }
    return WriteReply.joined(clusterId, List.of(WriteReply.of(refusals), joined));
  }

  /** Shrinks the reserved memory to the request's size plus {@link #MESSAGES_BYTES}. */
  public void keep(long bytes) {
    share.keep(bytes + MESSAGES_BYTES);
  }

  @Override
  public void take(byte[] message) throws Stopped, InterruptedException {
    add(write(message));
  }

  /** A sink for series that this node derives. Their refusals are not reported to the sender. */
  public MessageSink added() {
    return message -> {
      WriteReply reply = write(message);
      add(reply.refusals().isEmpty() ? reply : WriteReply.done());
    };
  }

  private WriteReply write(byte[] message) throws InterruptedException {
    return writer.writeMessage(message, user, WriteEndpoint.deadlineNanos());
  }

  private void add(WriteReply reply) throws Stopped {
    joined = WriteReply.joined(clusterId, List.of(joined, reply));
    if (reply.http().status() / 100 == 5) {
      throw new Stopped();
    }
  }

  /**
   * Bounds the memory of transcoded and split messages, from before they are built until they are
   * stored. A request waits while the budget is exhausted. Thread-safe.
   */
  public static final class MessageBudget implements MetricSource {

    private static final int UNIT_BYTES = 1 << 10;

    /** A remote write request plus the message built from it. */
    private static final int SHARE_BYTES = 2 * MessageSink.MESSAGE_BYTES_MAX;

    /** The budget always has room for this many shares. */
    private static final int SHARES_MIN = 2;

    private final Semaphore units;
    private final int allUnits;

    /** The budget is an eighth of the heap. */
    MessageBudget(long heapBytes) {
      long free = Math.max((long) SHARES_MIN * SHARE_BYTES, heapBytes / 8) / UNIT_BYTES;
      this.allUnits = (int) Math.min(Integer.MAX_VALUE, free);
      this.units = new Semaphore(allUnits, true);
    }

    @Override
    public void collect(MetricSink sink) {
      sink.gauge(
          "raft_tsdb_write_message_bytes",
          "Memory set apart for messages made of other protocols or for several shards.",
          (long) (allUnits - units.availablePermits()) * UNIT_BYTES);
      sink.gauge(
          "raft_tsdb_write_message_bytes_max",
          "The most that they may take together.",
          (long) allUnits * UNIT_BYTES);
    }

    /** One request's reservation. For one thread. */
    public final class Share implements AutoCloseable {
      private int held;

      private Share(int units) {
        held = units;
      }

      public void keep(long bytes) {
        int needed = (int) Math.min(held, (bytes + UNIT_BYTES - 1) / UNIT_BYTES);
        units.release(held - needed);
        held = needed;
      }

      @Override
      public void close() {
        keep(0);
      }
    }

    /** Reserves room for the largest remote write request. The deadline is by System.nanoTime. */
    public Share take(long deadlineNanos) throws TimeoutException, InterruptedException {
      return take(SHARE_BYTES, deadlineNanos);
    }

    /** Reserves this many bytes, or the whole budget if that is less. */
    Share take(long bytes, long deadlineNanos) throws TimeoutException, InterruptedException {
      int needed = (int) Math.min(allUnits, (bytes + UNIT_BYTES - 1) / UNIT_BYTES);
      long nanos = deadlineNanos - System.nanoTime();
      if (!units.tryAcquire(needed, nanos, TimeUnit.NANOSECONDS)) {
        throw new TimeoutException("too many requests wait to be decoded");
      }
      return new Share(needed);
    }
  }
}
