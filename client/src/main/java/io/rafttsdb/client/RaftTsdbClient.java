package io.rafttsdb.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.wire.Snappy;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes to and reads from a cluster. It knows several nodes and asks another one where one does
 * not answer or answers 503, with growing pauses, until the deadline of the call. Repeats are safe:
 * the cluster takes a sample that it has as stored.
 *
 * <p>Reads end with {@link RequestRefused} where what they ask for is wrong or too large, and with
 * {@link ClusterUnavailable} where no node answers in time.
 *
 * <p>For any number of threads, virtual ones too. Calls block, and end with an InterruptedException
 * where their thread is interrupted.
 */
public final class RaftTsdbClient implements AutoCloseable {

  /** Response header with the log index of each shard whose state a read saw. */
  private static final String INDEX_HEADER = "X-Raft-Tsdb-Index";

  private final NodeTransport transport;
  private final NodeCalls writes;
  private final NodeCalls reads;
  private final ClusterAdmin admin;
  private final AtomicReference<ReadToken> token = new AtomicReference<>(ReadToken.NONE);

  /** A client that connects when it is first used. */
  public RaftTsdbClient(ClientOptions options) {
    this(options, ThreadLocalRandom::current);
  }

  RaftTsdbClient(ClientOptions options, Supplier<RandomGenerator> random) {
    this.transport = new NodeTransport(options);
    this.writes = new NodeCalls(options, transport, random, "write");
    this.reads = new NodeCalls(options, transport, random, "read");
    this.admin = new ClusterAdmin(transport, new NodeCalls(options, transport, random, "admin"));
  }

  /**
   * Sends a write until it is answered for good or the deadline has passed.
   *
   * <p>A refusal as out of bounds or too old after an attempt without an answer is reported as
   * unknown: that attempt may have stored the samples, and time went on.
   */
  public WriteOutcome write(RemoteWriteRequest request, Duration deadline)
      throws InterruptedException {
    NodeCalls.Ended<byte[]> ended = send(request.body(), deadline);
    HttpResponse<byte[]> response = ended.response();
    if (response == null) {
      return new WriteOutcome.Unknown(ended.lastError());
    }
    int status = response.statusCode();
    if (status / 100 == 2) {
      return new WriteOutcome.Acknowledged();
    }
    String text = new String(response.body(), UTF_8).strip();
    if (ended.doubt() && mayBeRepeat(text)) {
      return new WriteOutcome.Unknown(
          text + " (after an attempt that failed: " + ended.lastError() + ")");
    }
    return new WriteOutcome.Refused(status, text);
  }

  /** Sends the body of a write likewise, and leaves the judgement to the caller. */
  NodeCalls.Ended<byte[]> send(byte[] body, Duration deadline) throws InterruptedException {
    NodeCalls.Ended<byte[]> ended =
        writes.call(
            node ->
                HttpRequest.newBuilder(node.resolve("/api/v1/write"))
                    .header("Content-Type", RemoteWriteRequest.CONTENT_TYPE)
                    .header("Content-Encoding", RemoteWriteRequest.CONTENT_ENCODING)
                    .header(RemoteWriteRequest.VERSION_HEADER, RemoteWriteRequest.VERSION)
                    .POST(BodyPublishers.ofByteArray(body)),
            deadline);
    recordToken(ended.response());
    return ended;
  }

  /** Evaluates a PromQL expression at one time. */
  public QueryResult query(String expression, Instant time, ReadOptions options)
      throws IOException, InterruptedException {
    return evaluate(
        "/api/v1/query", new Parameters().add("query", expression).add("time", time), options);
  }

  /** Evaluates a PromQL expression at each step from start to end, both inclusive. */
  public QueryResult queryRange(
      String expression, Instant start, Instant end, Duration step, ReadOptions options)
      throws IOException, InterruptedException {
    return evaluate(
        "/api/v1/query_range",
        new Parameters()
            .add("query", expression)
            .add("start", start)
            .add("end", end)
            .addMillis("step", step.toMillis()),
        options);
  }

  /**
   * The label sets of series, sorted.
   *
   * @param lookup with a selector at least
   */
  public List<Map<String, String>> series(Lookup lookup, ReadOptions options)
      throws IOException, InterruptedException {
    return form("/api/v1/series", lookup.parameters(), options).list(Json::texts);
  }

  /** The names of the labels that series have, sorted. */
  public List<String> labelNames(Lookup lookup, ReadOptions options)
      throws IOException, InterruptedException {
    return form("/api/v1/labels", lookup.parameters(), options).list(Json::text);
  }

  /** The values that a label has, sorted. */
  public List<String> labelValues(String name, Lookup lookup, ReadOptions options)
      throws IOException, InterruptedException {
    String path =
        String.format(
            Locale.ROOT,
            "/api/v1/label/%s/values?%s",
            URLEncoder.encode(name, UTF_8).replace("+", "%20"),
            lookup.parameters().add(options));
    HttpResponse<byte[]> response =
        read(node -> HttpRequest.newBuilder(node.resolve(path)), options);
    return Json.parse(response.body()).get("data").list(Json::text);
  }

  /** Reads samples as they are stored, stale markers included, bit for bit. */
  public RawSamples remoteRead(ReadQuery query, ReadOptions options)
      throws IOException, InterruptedException {
    HttpResponse<byte[]> response = read(readRequest(query.toMessage(), options), options);
    return RawSamples.decode(response.body(), NodeCalls.RESPONSE_BYTES_MAX, indexes(response));
  }

  /**
   * Reads samples as they are stored while they come, so that there may be any number of them.
   *
   * @param options the deadline is for the beginning of the answer; later it may not stand still
   *     for longer than {@link ClientOptions#attemptTimeout}
   */
  public SampleStream stream(ReadQuery query, ReadOptions options)
      throws IOException, InterruptedException {
    NodeCalls.Ended<OpenedBody> ended =
        reads.open(
            withToken(options, readRequest(query.toChunksMessage(), options)), options.deadline());
    HttpResponse<OpenedBody> response = answered(ended, options);
    if (response.body() instanceof OpenedBody.Good good) {
      return new SampleStream(good.body(), query, indexes(response));
    }
    throw new RequestRefused(
        response.statusCode(), NodeCalls.text(OpenedBody.error(response.body())));
  }

  private static Function<URI, HttpRequest.Builder> readRequest(
      byte[] message, ReadOptions options) {
    byte[] body = new Snappy().compress(message, message.length);
    String path = "/api/v1/read?" + new Parameters().add(options);
    return node ->
        HttpRequest.newBuilder(node.resolve(path))
            .header("Content-Type", "application/x-protobuf")
            .header("Content-Encoding", "snappy")
            .header("X-Prometheus-Remote-Read-Version", "0.1.0")
            .POST(BodyPublishers.ofByteArray(body));
  }

  /** What runs the cluster: members, leadership, settings, backups. */
  public ClusterAdmin admin() {
    return admin;
  }

  /**
   * What the acknowledgements and answers that came through this client have shown of the cluster.
   * A read {@link ReadOptions#after after} it sees all of that, on any node.
   */
  public ReadToken token() {
    return token.get();
  }

  /** What this client counts, for whoever publishes metrics. */
  public List<Meter> meters() {
    return Stream.of(writes.meters(), reads.meters(), admin.meters())
        .flatMap(List::stream)
        .toList();
  }

  /** Ends calls that are under way with an error. */
  @Override
  public void close() {
    transport.close();
  }

  private QueryResult evaluate(String path, Parameters form, ReadOptions options)
      throws IOException, InterruptedException {
    HttpResponse<byte[]> response = post(path, form, options);
    return QueryResult.parse(response.body(), indexes(response));
  }

  private Json form(String path, Parameters form, ReadOptions options)
      throws IOException, InterruptedException {
    return Json.parse(post(path, form, options).body()).get("data");
  }

  private HttpResponse<byte[]> post(String path, Parameters form, ReadOptions options)
      throws IOException, InterruptedException {
    form.add(options);
    return read(node -> form.postTo(node.resolve(path)), options);
  }

  private HttpResponse<byte[]> read(Function<URI, HttpRequest.Builder> request, ReadOptions options)
      throws IOException, InterruptedException {
    return ClusterAdmin.good(
        answered(reads.call(withToken(options, request), options.deadline()), options));
  }

  /** A request that says what has been seen before. */
  private static Function<URI, HttpRequest.Builder> withToken(
      ReadOptions options, Function<URI, HttpRequest.Builder> request) {
    String seen = options.token().toString();
    return seen.isEmpty() ? request : node -> request.apply(node).header(ReadToken.HEADER, seen);
  }

  private <B> HttpResponse<B> answered(NodeCalls.Ended<B> ended, ReadOptions options)
      throws ClusterUnavailable {
    HttpResponse<B> response = ClusterUnavailable.answerOf(ended, options.deadline());
    recordToken(response);
    return response;
  }

  private void recordToken(@Nullable HttpResponse<?> response) {
    String header =
        response == null ? "" : response.headers().firstValue(ReadToken.HEADER).orElse("");
    if (!header.isEmpty()) {
      ReadToken seen;
      try {
        seen = ReadToken.parse(header);
      } catch (IllegalArgumentException e) {
        return; // told by something else than a node
      }
      token.updateAndGet(before -> before.with(seen));
    }
  }

  /** Whether a refusal may also mean samples that an earlier attempt has stored. */
  static boolean mayBeRepeat(String text) {
    return text.contains("out of bounds") || text.contains("too old sample");
  }

  private static List<Long> indexes(HttpResponse<?> response) {
    String header = response.headers().firstValue(INDEX_HEADER).orElse("");
    try {
      return header.isEmpty()
          ? List.of()
          : Arrays.stream(header.split(",", -1)).map(Long::valueOf).toList();
    } catch (NumberFormatException e) {
      return List.of(); // told by something else than a node
    }
  }
}
