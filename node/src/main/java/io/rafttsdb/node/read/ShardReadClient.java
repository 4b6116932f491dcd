package io.rafttsdb.node.read;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerStream;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.api.SampleChanges.Mark;
import io.rafttsdb.storage.model.BudgetScope;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Asks another node's {@link ShardReadServer} about its shards. Thread-safe. */
final class ShardReadClient implements MetricSource {

  /** A node that sends neither data nor a heartbeat for this long is given up on. */
  static final Duration SILENCE_MAX = Duration.ofSeconds(2);

  /** A frame, and the HTTP client's buffers. */
  private static final int CONNECTION_BYTES = 96 << 10;

  /** Of one value or list in an answer. */
  private static final int LENGTH_MAX = 1 << 30;

  private static final int REFUSAL_BYTES_MAX = 1 << 10;

  private final PeerTransport transport;
  private final LongAdder requests = new LongAdder();
  private final LongAdder answered = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final LongAdder receivedBytes = new LongAdder();

  ShardReadClient(PeerTransport transport) {
    this.transport = transport;
  }

  /** After a failure nothing stays charged and the connection is closed, which stops the server. */
  <T> ShardAnswer<T> ask(PeerAddress node, ReadTarget target, Question<T> question)
      throws ReplicaMiss, InterruptedException {
    return ask(node, target, question, null, _ -> {});
  }

  /**
   * The same as a part of a request that other shards share, if it is short enough for that.
   *
   * @param ageWarning told if the node says that a stale answer may be out of date
   */
  <T> ShardAnswer<T> ask(
      PeerAddress node,
      ReadTarget target,
      Question<T> question,
      JoinedRead.@Nullable Part part,
      Consumer<String> ageWarning)
      throws ReplicaMiss, InterruptedException {
    ScopedBudget charges = new ScopedBudget(question.budget());
    Runnable disconnect = () -> {};
    ShardAnswer<T> answer = null;
    try {
      BudgetScope connection = new BudgetScope(charges);
      connection.charge(CONNECTION_BYTES);
      byte[] request = request(target, question, connection);
      InputStream body;
      if (part != null && part.offer(request)) {
        body = part;
        disconnect = part::close;
      } else {
        PeerStream own = send(node, ShardReadServer.PATH, request, ageWarning);
        body = own;
        disconnect = own::close;
      }
      FrameInput frames = new FrameInput(body, charges, receivedBytes);
      answer = read(frames, question.operation(), charges, disconnect);
      if (!question.operation().isStreamed()) {
        connection.close();
      }
      answered.increment();
      return answer;
    } catch (IOException | IllegalArgumentException e) {
      if (Thread.interrupted()) {
        throw new InterruptedException("the read was canceled");
      }
      failed.increment();
      throw missOf(e);
    } finally {
      if (answer == null) {
        charges.close();
        disconnect.run();
      }
    }
  }

  JoinedRead join(PeerAddress node, int parts, Consumer<String> ageWarning) {
    return new JoinedRead(
        parts,
        body ->
            send(
                node,
                ShardReadServer.PATH + "?" + JoinedRead.PARAMETER + "=true",
                body,
                ageWarning));
  }

  private PeerStream send(
      PeerAddress node, String target, byte[] request, Consumer<String> ageWarning)
      throws IOException, InterruptedException {
    requests.increment();
    PeerStream body = transport.stream(PeerRequest.of(node, "POST", target, request, SILENCE_MAX));
    try {
      requireSuccess(body);
      Optional.ofNullable(body.header(ShardReadServer.AGE_HEADER)).ifPresent(ageWarning);
      return body;
    } catch (IOException e) {
      body.close();
      throw e;
    }
  }

  private static ReplicaMiss missOf(Exception failure) {
    return switch (failure) {
      case ReplicaMiss miss
          when String.valueOf(miss.getMessage()).endsWith(ShardReadServer.UNKNOWN_OPERATION) ->
          new ReplicaMiss(
              miss.kind(), "it runs an earlier release, and must be upgraded for this request");
      case ReplicaMiss miss -> miss;
      case ConnectException _ -> new ReplicaMiss(ReplicaMiss.Kind.FAILED, "connecting failed");
      case PeerTransport.WrongNode _, IllegalArgumentException _ ->
          new ReplicaMiss(ReplicaMiss.Kind.FAILED, failure.getMessage());
      default -> new ReplicaMiss(ReplicaMiss.Kind.TEMPORARY, FailureText.of(failure));
    };
  }

  static byte[] request(ReadTarget target, Question<?> question, BudgetScope budget)
      throws IOException {
    ChargedBytes bytes = new ChargedBytes(budget);
    WireWriter out = new WireWriter(bytes);
    target.write(out);
    out.flag(question.operation().isStreamed()).text(Objects.toString(question.label(), ""));
    Mark since = question.since();
    if (since != null && since.engine() instanceof Long engineId) {
      out.flag(true).bits(engineId).number(since.index());
    } else {
      out.flag(false); // a local replica's mark means nothing to another
    }
    out.text(question.operation().name());
    question.operation().writeRequest(out);
    return bytes.toByteArray();
  }

  private static void requireSuccess(PeerStream body) throws IOException {
    if (body.status() != 200) {
      ReplicaMiss.Kind kind =
          switch (body.status()) {
            case 421 -> ReplicaMiss.Kind.ABSENT;
            case 503 -> ReplicaMiss.Kind.TEMPORARY;
            default -> ReplicaMiss.Kind.FAILED;
          };
      throw new ReplicaMiss(kind, new String(body.readNBytes(REFUSAL_BYTES_MAX), UTF_8).strip());
    }
  }

  static <T> ShardAnswer<T> read(
      FrameInput frames, ShardOperation<T> operation, ScopedBudget charges, Runnable disconnect)
      throws IOException {
    WireReader in = new WireReader(frames, LENGTH_MAX, charges);
    ShardMoment moment =
        new ShardMoment(
            in.number(),
            new Mark(in.bits(), in.number()),
            in.number(),
            in.constant(ShardMoment.Phase.class));
    T result = operation.readResult(in);
    if (operation.isStreamed()) {
      frames.liftDeadline();
    } else {
      in.end();
    }
    return new ShardAnswer<>(result, moment, charges, disconnect);
  }

  @Override
  public void collect(MetricSink sink) {
    String name = "raft_tsdb_remote_shard_reads_total";
    String help =
        "Attempts to read a shard on another node. After a failed one the next replica is asked.";
    sink.counter(name, help, answered.sum(), "result", "answered");
    sink.counter(name, help, failed.sum(), "result", "failed");
    sink.counter(
        "raft_tsdb_remote_shard_requests_total",
        "HTTP requests to read shards on other nodes. The shards on one node share a request.",
        requests.sum());
    sink.counter(
        "raft_tsdb_remote_shard_received_bytes_total",
        "Bytes that reads received from shards on other nodes.",
        receivedBytes.sum());
  }

  private static final class ChargedBytes extends ByteArrayOutputStream {
    /** The buffer doubles, is copied at the end, and once more by the HTTP client. */
    private static final long COPIES = 4;

    private final BudgetScope budget;

    ChargedBytes(BudgetScope budget) {
      this.budget = budget;
    }

    @Override
    public synchronized void write(int value) {
      budget.charge(COPIES);
      super.write(value);
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int length) {
      budget.charge(COPIES * length);
      super.write(bytes, offset, length);
    }
  }
}
