package io.rafttsdb.node.ingest;

import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.admission.HeapPlan;
import io.rafttsdb.node.ha.HaActivity;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Relay;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.monitor.Instruments;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.peer.JoinedReplies;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.usage.Senders;
import io.rafttsdb.raft.admission.Urgency;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.TenantSettings;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * {@code POST /api/v1/write}: remote write 1.0 and 2.0 on any node. A 1.0 request is appended to
 * the log if this node is the leader, and otherwise forwarded to the leader undecoded; with several
 * shards it is split first. A 2.0 request is transcoded to 1.0. A request that turns out too long
 * for one message becomes a {@link LargeWrite}.
 *
 * <p>204: all stored. 400: some refused, everything else stored. 413, 415: nothing stored, don't
 * retry. 503 with Retry-After: nothing known to be stored; the same request may be sent again.
 * Never 429, on which Prometheus drops a batch.
 */
public final class WriteEndpoint {

  static final String PATH = "/api/v1/write";
  static final String PROTOBUF = "application/x-protobuf";

  /**
   * The specification asks for the first of these types. HTTP libraries send the others for
   * protobuf.
   */
  private static final Set<String> MEDIA_TYPES =
      Set.of(
          PROTOBUF,
          "application/protobuf",
          "application/vnd.google.protobuf",
          "application/x-google-protobuf",
          HttpReply.BINARY);

  // The messages of the two versions, as Content-Type names them.
  private static final String VERSION_1 = "prometheus.WriteRequest";
  private static final String VERSION_2 = "io.prometheus.write.v2.Request";

  /**
   * Time limit of a request. Shorter than the senders' timeouts, so that nothing is appended after
   * a sender has moved on. The Java client waits for 15 s, Prometheus for 30 s.
   */
  static final Duration DEADLINE = Duration.ofSeconds(12);

  /**
   * Bytes of memory reserved for each byte of a 2.0 request. It grows in transcoding, because 1.0
   * repeats the labels in each series.
   */
  private static final int VERSION_2_FACTOR = 16;

  private static final int VERSION_2_BYTES_MIN = 64 << 10;

  /**
   * The most that is reserved in advance: a 2.0 request and its 1.0 message, both at their limits.
   * More is charged as needed.
   */
  private static final int VERSION_2_BYTES_MAX = 2 * MessageSink.MESSAGE_BYTES_MAX;

  /**
   * The longest request that is forwarded without its tenant's label. A longer one might no longer
   * fit into a message once the label is added, and only the node that received it can divide it.
   */
  private static final int UNLABELED_BYTES_MAX = 1 << 20;

  private final ShardWriter writer;

  private final BlockingQueue<Version2Transcoder> transcoders;
  private final Instruments instruments;

  /**
   * @param clock samples too far ahead of it are refused
   * @param head decides what is still accepted when the Heads are full
   * @param refusal any other reason why this node, as leader, accepts no writes; empty if it does
   */
  public WriteEndpoint(
      ShardTable table,
      InstantSource clock,
      HeadGauge head,
      Supplier<Optional<Refusal>> refusal,
      PeerTransport peers,
      HaActivity activity,
      Instruments instruments) {
    int atOnce =
        HeapPlan.ofThisProcess(head.ownLimitBytes())
            .keptBuffers(
                Runtime.getRuntime().availableProcessors(),
                MessageSink.MESSAGE_BYTES_MAX + SpareBuffers.KEPT_BYTES_MAX);
    this.writer =
        new ShardWriter(table, clock, head, refusal, peers, instruments, activity, atOnce);
    this.transcoders = new ArrayBlockingQueue<>(atOnce);
    for (int i = 0; i < atOnce; i++) {
      transcoders.add(new Version2Transcoder());
    }
    this.instruments = instruments;
  }

  public void register(Router.Builder router) {
    router.postData(PATH, Access.SEND, this::relay, this::answer);
  }

  public ShardWriter writer() {
    return writer;
  }

  public MetricSource messageMemory() {
    return writer.memory();
  }

  /** Writes a 1.0 request that this node produced. Returns the error, or "" if all is stored. */
  public String writeOwn(byte[] body) throws InterruptedException {
    WriteReply reply = writer.writeRequest(RequestBody.snappy(body), null, deadlineNanos());
    int status = reply.http().status();
    return status / 100 == 2 ? "" : status + " " + reply.text();
  }

  private @Nullable CompletableFuture<Relay.Outcome> relay(HttpRequest request) {
    boolean hasLabel = request.userLabel() != null;
    if ((hasLabel && !TenantSettings.isName(request.tenant()))
        || request.header(LeaderForwarder.LEFT_HEADER) != null) {
      return null;
    }
    try {
      checkEncoding(request.header("content-encoding"));
      RequestBody body = body(request);
      return isVersion2(request.header("content-type"))
              || body.isTooLong()
              || (hasLabel && body.decodedLength() > UNLABELED_BYTES_MAX)
          ? null
          : writer.relay(
              body.sentBy(request.client()).lackingLabel(hasLabel),
              reply -> reply.reportedTo(request.client()).withPositions().plain());
    } catch (BadRequest e) {
      return null; // the handler refuses it
    }
  }

  private HttpReply counted(HttpReply reply) {
    Senders.requests(instruments, reply.status()).inc();
    return reply;
  }

  private HttpReply answer(HttpRequest request) throws InterruptedException {
    try {
      boolean isVersion2 = isVersion2(request.header("content-type"));
      checkEncoding(request.header("content-encoding"));
      UserLabel user = request.userLabel();
      String left = request.header(LeaderForwarder.LEFT_HEADER);
      // With TLS, PeerFilter has removed this header unless the sender has a node's certificate.
      if (left != null && user == null) {
        return answerForwarded(request, left);
      }
      return isVersion2
          ? writeVersion2(request).reportedTo(request.client()).counted()
          : writeVersion1(request).reportedTo(request.client()).withPositions().plain();
    } catch (BadRequest e) {
      return WriteReply.of(e).counted();
    }
  }

  private HttpReply answerForwarded(HttpRequest request, String left)
      throws BadRequest, InterruptedException {
    long leftMs = Math.clamp(number(left), 0, DEADLINE.toMillis());
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(leftMs);
    String rules = request.header(LeaderForwarder.RULES_HEADER);
    boolean mayWait = request.header(LeaderForwarder.MAY_WAIT_HEADER) != null;
    Urgency urgency = mayWait ? Urgency.MAY_WAIT : Urgency.AT_ONCE;
    RequestBody.Owner owner =
        new RequestBody.Owner(
            request.header(TenantCheck.FORWARDED_HEADER),
            false,
            request.header(LeaderForwarder.UNLABELED_HEADER) != null);
    String parts = request.header(WriteBundle.HEADER);
    if (parts == null) {
      String shard = request.header(LeaderForwarder.SHARD_HEADER);
      int to = shard == null ? 0 : Math.clamp(number(shard), -1, Integer.MAX_VALUE);
      RequestBody body = body(request).with(urgency).ownedBy(owner);
      return counted(
          writer.writeForwarded(body, to, rules, deadlineNanos).withPositions().forwarded());
    }
    List<Callable<WriteReply>> writes = new ArrayList<>();
    for (WriteBundle.Part part : WriteBundle.parse(parts, request.body()).parts()) {
      RequestBody body = body(request, part.block()).with(urgency).ownedBy(owner);
      writes.add(() -> writer.writeForwarded(body, part.shard(), rules, deadlineNanos));
    }
    return JoinedReplies.join(
        ShardWriter.concurrently(writes).stream()
            .map(each -> counted(each.withPositions().forwarded()))
            .toList());
  }

  /** Parses a header that only nodes send; -1 if it is not a number. */
  private static long number(String header) {
    try {
      return Long.parseLong(header);
    } catch (NumberFormatException e) {
      return -1;
    }
  }

  private static RequestBody body(HttpRequest request) {
    return body(request, request.body());
  }

  private static RequestBody body(HttpRequest request, byte[] block) {
    RequestBody body = RequestBody.snappy(block).ownedBy(RequestBody.Owner.of(request));
    return RefusedPositions.WANTED.equalsIgnoreCase(request.header(RefusedPositions.HEADER))
        ? body.wantingPositions()
        : body;
  }

  static long deadlineNanos() {
    return System.nanoTime() + DEADLINE.toNanos();
  }

  private WriteReply writeVersion1(HttpRequest request) throws BadRequest, InterruptedException {
    RequestBody body = body(request);
    if (!body.isTooLong()) {
      WriteReply reply =
          writer.writeRequest(body.sentBy(request.client()), request.userLabel(), deadlineNanos());
      if (!reply.isTooLong()) { // relabeling may have made it too long
        return reply;
      }
    }
    return LargeWrite.ofVersion1(writer, request, body);
  }

  private WriteReply writeVersion2(HttpRequest request) throws BadRequest, InterruptedException {
    WriteReply reply = writeVersion2Whole(request, deadlineNanos());
    return reply.isTooLong() ? LargeWrite.ofVersion2(writer, request, body(request)) : reply;
  }

  private WriteReply writeVersion2Whole(HttpRequest request, long deadlineNanos)
      throws InterruptedException {
    byte[] body = request.body();
    long expectedBytes = (long) VERSION_2_FACTOR * RequestBody.snappy(body).decodedLength();
    return writer.withBudget(
        Math.clamp(expectedBytes, VERSION_2_BYTES_MIN, VERSION_2_BYTES_MAX),
        deadlineNanos,
        budget -> {
          Refusals refusals = new Refusals();
          Version2Transcoder transcoder = LogAppender.take(transcoders, deadlineNanos);
          byte[] message;
          try {
            message = transcoder.transcode(body, refusals, budget);
          } finally {
            transcoders.add(transcoder.recycled());
          }
          budget.keepOnly(message.length);
          RequestBody version1 =
              RequestBody.plain(message)
                  .ownedBy(RequestBody.Owner.of(request))
                  .sentBy(request.client());
          WriteReply reply =
              writer.writeMessage(version1, request.userLabel(), budget, deadlineNanos);
          return refusals.isEmpty() || reply.isTooLong()
              ? reply
              : WriteReply.joined(writer.clusterId(), List.of(WriteReply.of(refusals), reply));
        });
  }

  /** As in Prometheus, the default is snappy. */
  private static void checkEncoding(@Nullable String encoding) throws BadRequest {
    if (encoding != null && !encoding.trim().equalsIgnoreCase("snappy")) {
      throw BadRequest.unsupported(
          encoding
              + " encoding (compression) is not accepted by this server; only snappy is"
              + " acceptable");
    }
  }

  /** As in Prometheus, the default is 1.0. */
  private static boolean isVersion2(@Nullable String type) throws BadRequest {
    if (type == null || type.isBlank()) {
      return false;
    }
    String[] parts = type.split(";", -1);
    if (!MEDIA_TYPES.contains(parts[0].trim().toLowerCase(Locale.ROOT))) {
      throw BadRequest.unsupported(
          "expected " + PROTOBUF + " as the first (media) part, got " + type + " content-type");
    }
    for (int i = 1; i < parts.length; i++) {
      String[] pair = parts[i].trim().split("=", 2);
      if (pair[0].trim().equalsIgnoreCase("proto")) {
        String name = pair.length == 2 ? pair[1].trim() : "";
        if (!name.equals(VERSION_1) && !name.equals(VERSION_2)) {
          throw BadRequest.unsupported(
              String.format(
                  Locale.ROOT,
                  "got %s content type; unknown remote write protobuf message %s,"
                      + " supported: %s, %s",
                  type,
                  name,
                  VERSION_1,
                  VERSION_2));
        }
        return name.equals(VERSION_2);
      }
    }
    return false;
  }
}
