package io.rafttsdb.node.overload;

import static io.rafttsdb.node.overload.Setup.floatAt;
import static io.rafttsdb.node.overload.Setup.series;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.http.GrpcClient;
import io.rafttsdb.node.ingest.RawRequest;
import io.rafttsdb.node.ingest.RawRequest2;
import io.rafttsdb.node.ingest.otlp.OtlpEndpoint;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The rows of the ingest formats, and of the routes that list what writes leave behind. */
final class WriteRows {

  private static final String REMOTE_WRITE = "/api/v1/write";
  private static final String OTLP = "/api/v1/otlp/v1/metrics";
  private static final String TEXT = "/api/v1/import/prometheus";
  private static final String VERSION_2 =
      Request.PROTOBUF + ";proto=io.prometheus.write.v2.Request";
  private static final String JSON = "application/json";
  private static final String PLAIN = "text/plain";
  private static final String OPEN_METRICS = "application/openmetrics-text";

  // The limits of the formats, as in the manual.
  private static final int MESSAGE_BYTES_MAX = 16 << 20;
  private static final int OTLP_BYTES_MAX = 64 << 20;
  private static final int LINE_BYTES_MAX = 1 << 20;
  private static final int METADATA_BYTES_MAX = 16 << 20;

  /** What a series takes at least in the Head. */
  private static final int SERIES_BYTES = 512;

  /** Fills the Head within a few requests, and fits the size limit of every format. */
  private static final int SERIES_PER_REQUEST = 30_000;

  private final List<Row> rows = new ArrayList<>();

  private WriteRows() {}

  static List<Row> all() {
    WriteRows table = new WriteRows();
    table.tooLarge();
    table.amplified();
    table.attachments();
    table.newSeries();
    return table.rows;
  }

  /** Small bodies that decompress to ten times the limit of their format. */
  private void tooLarge() {
    addTooLarge(
        "remote write 1.0: too large",
        _ -> Request.post(REMOTE_WRITE, Request.PROTOBUF, snappyZeros()));
    addTooLarge(
        "remote write 2.0: too large", _ -> Request.post(REMOTE_WRITE, VERSION_2, snappyZeros()));
    addTooLarge("OTLP protobuf: too large", _ -> spaces(OTLP, Request.PROTOBUF, OTLP_BYTES_MAX));
    addTooLarge("OTLP JSON: too large", _ -> spaces(OTLP, JSON, OTLP_BYTES_MAX));
    rows.add(
        Row.of(
                "OTLP over gRPC: too large",
                Setup.EMPTY,
                _ -> call(GrpcClient.gzip(new byte[3 * OTLP_BYTES_MAX])))
            .covering("POST " + OtlpEndpoint.GRPC_METHOD)
            .inFamily("too large"));
    addTooLarge("line protocol: too large", _ -> spaces("/write", PLAIN, MESSAGE_BYTES_MAX));
    addTooLarge("text format: a long line", _ -> spaces(TEXT, PLAIN, LINE_BYTES_MAX));
    addTooLarge("OpenMetrics: a long line", _ -> spaces(TEXT, OPEN_METRICS, LINE_BYTES_MAX));
  }

  private void addTooLarge(String name, Function<Limits, Row.Attempt> request) {
    rows.add(Row.of(name, Setup.EMPTY, request).inFamily("too large"));
  }

  private static Row.Attempt call(byte[] gzipped) {
    byte[] body = GrpcClient.framedAsCompressed(gzipped);
    return node -> {
      try (GrpcClient client = GrpcClient.plain(node.port())) {
        return Outcome.ofError(
            client.call(OtlpEndpoint.GRPC_METHOD, body, "grpc-encoding", "gzip"));
      }
    };
  }

  private static byte[] snappyZeros() {
    int copies = Limits.tenTimes(MESSAGE_BYTES_MAX, 64);
    RawRequest block = new RawRequest().varint(1 + 64L * copies).raw(new byte[] {0, 0});
    return block.raw(repeated(new byte[] {(byte) 0xfe, 1, 0}, copies)).bytes();
  }

  private static Request spaces(String path, String type, int limitBytes) {
    byte[] part = " ".repeat(1 << 20).getBytes(UTF_8);
    return Request.gzipped(
        path, type, Collections.nCopies(Limits.tenTimes(limitBytes, part.length), part));
  }

  /** The series is invalid, and to say so is as good an answer as a limit. */
  private static Row.Attempt emptyLabels(Limits limits) {
    RawRequest series = floatAt(limits.timeMs(), 1).raw(filled(MESSAGE_BYTES_MAX, 0x0a, 0));
    Request request = remoteWrite(field(1, series.bytes()));
    return node -> {
      NodeProcess.Reply reply = node.send(request);
      return reply.status() == 400 && reply.text().startsWith("empty label name")
          ? Outcome.answered(reply.text())
          : Outcome.of(reply);
    };
  }

  /** Requests within the size limit of their format that are many times as large once decoded. */
  private void amplified() {
    add("remote write 1.0: empty labels", WriteRows::emptyLabels);
    add("remote write 1.0: empty series", _ -> remoteWrite(filled(MESSAGE_BYTES_MAX, 0x0a, 0)));
    add("remote write 2.0: empty symbols", _ -> version2(filled(MESSAGE_BYTES_MAX, 0x22, 0)));
    add("remote write 2.0: a long symbol in many series", WriteRows::longSymbolInLabels);
    add("remote write 2.0: alternating metadata", _ -> alternatingMetadata());
    add(
        "OTLP protobuf: empty attributes",
        _ -> otlp(field(1, field(1, filled(OTLP_BYTES_MAX, 0x0a, 0)))));
    add(
        "OTLP JSON: empty attributes",
        _ ->
            Request.gzipped(
                OTLP,
                JSON,
                List.of(
                    bytes("{\"resourceMetrics\":[{\"resource\":{\"attributes\":["),
                    filled(OTLP_BYTES_MAX, '{', '}', ','),
                    bytes("{}]}}]}"))));
    add("OTLP protobuf: many resources", WriteRows::manyResources);
    add("OTLP protobuf: deltas with a long label, each twice", WriteRows::repeatedDeltas);
    add("line protocol: long tags with many fields", WriteRows::longTags);
    add("text format: a long extra label on many lines", WriteRows::longExtraLabel);
  }

  private static Request longSymbolInLabels(Limits limits) {
    String value = "x".repeat(1 << 20);
    byte[] series =
        new RawRequest()
            .field(1, new byte[] {1, 2})
            .raw(floatAt(limits.timeMs(), 1).bytes())
            .bytes();
    RawRequest request = symbols("", "__name__", value);
    return version2(
        request.raw(repeated(field(5, series), limits.tenTimesReadMemory(value.length()))).bytes());
  }

  /** The cost was the product of the number of series and the length of the texts. */
  private static Request alternatingMetadata() {
    int length = MESSAGE_BYTES_MAX / 4;
    RawRequest pair = new RawRequest();
    for (int help = 3; help <= 4; help++) {
      byte[] metadata = new RawRequest().varint(3, help).bytes();
      pair.field(5, new RawRequest().field(1, new byte[] {1, 2}).field(5, metadata).bytes());
    }
    RawRequest request = symbols("", "__name__", "m", "a".repeat(length), "b".repeat(length));
    return version2(request.raw(repeated(pair.bytes(), length / pair.bytes().length)).bytes());
  }

  /** Every resource adds a sample of the same {@code target_info}. */
  private static Request manyResources(Limits limits) {
    RawRequest resource = new RawRequest().field(1, attribute("service.name", "shop"));
    for (int i = 0; i < 30; i++) {
      resource.field(1, attribute("attribute" + i, "value" + i));
    }
    byte[] scope = field(2, gauge("m", field(1, point(limits, "0"))));
    byte[] one = field(1, new RawRequest().field(1, resource.bytes()).field(2, scope).bytes());
    return otlp(repeated(one, OTLP_BYTES_MAX / one.length));
  }

  /** They wait until the request has ended, and each pair's sum is held with its labels. */
  private static Request repeatedDeltas(Limits limits) {
    String instance = "x".repeat(10_000);
    RawRequest resource = new RawRequest().field(1, attribute("service.instance.id", instance));
    byte[] points =
        joined(limits.tenTimesReadMemory(instance.length()), i -> field(1, point(limits, "" + i)));
    byte[] sum = new RawRequest().raw(points).raw(points).varint(2, 1).bytes();
    byte[] scope = field(2, new RawRequest().field(1, bytes("m")).field(7, sum).bytes());
    return otlp(field(1, new RawRequest().field(1, resource.bytes()).field(2, scope).bytes()));
  }

  private static Request longTags(Limits limits) {
    String tags = "m,tag=" + "x".repeat(60_000);
    String fields = "f=1,".repeat(Limits.tenTimes(MESSAGE_BYTES_MAX, tags.length()));
    return Request.post("/write", PLAIN, bytes(tags + " " + fields + "f=1 " + limits.timeMs()));
  }

  private static Request longExtraLabel(Limits limits) {
    String target = TEXT + "?timestamp=" + limits.timeMs() + "&extra_label=a=" + "x".repeat(60_000);
    return Request.post(
        target, PLAIN, bytes("m 1\n".repeat(Limits.tenTimes(MESSAGE_BYTES_MAX, target.length()))));
  }

  /** Offers ten times what the node keeps of something, and then lists it. */
  private void attachments() {
    int helpBytes = 4_000;
    int perRequest = 1_000;
    rows.add(
        offering(
                "metadata",
                _ -> Limits.tenTimes(METADATA_BYTES_MAX, (long) helpBytes * perRequest),
                (_, name) ->
                    remoteWrite(
                        joined(
                            perRequest,
                            i ->
                                field(
                                    RawRequest.METADATA,
                                    RawRequest.metadata(
                                        1, name + "_" + i, "x".repeat(helpBytes), "")))),
                Request.get("/api/v1/metadata"))
            .covering("GET /api/v1/metadata")
            .inFamily("new series"));
    rows.add(
        offering(
                "HA replicas",
                _ -> 1,
                (limits, name) ->
                    remoteWrite(
                        joined(
                            SERIES_PER_REQUEST,
                            i ->
                                series(
                                        floatAt(limits.timeMs(), 1),
                                        "__name__",
                                        "m",
                                        "__replica__",
                                        name + i,
                                        "cluster",
                                        "c")
                                    .bytes())),
                Request.get("/api/v1/cluster/ha"))
            .covering("GET /api/v1/cluster/ha"));
  }

  /** New series for ten times the Head. */
  private void newSeries() {
    newSeries(
        "remote write 1.0",
        REMOTE_WRITE,
        (limits, name) -> remoteWrite(manySeries(name, floatAt(limits.timeMs(), 1))));
    newSeries(
        "remote write 1.0 with native histograms",
        REMOTE_WRITE,
        (limits, name) ->
            remoteWrite(manySeries(name, Setup.histogramAt(limits.timeMs(), 160, 1))));
    newSeries(
        "remote write 2.0",
        REMOTE_WRITE,
        (limits, name) ->
            Request.post(
                REMOTE_WRITE,
                VERSION_2,
                RawRequest2.body(name, SERIES_PER_REQUEST, limits.timeMs())));
    newSeries(
        "OTLP protobuf",
        OTLP,
        (limits, name) -> {
          byte[] points = joined(SERIES_PER_REQUEST, i -> field(1, point(limits, "" + i)));
          return otlp(field(1, field(2, field(2, gauge(name, points)))));
        });
    newSeries(
        "OTLP JSON",
        OTLP,
        (_, name) -> {
          String points =
              lines(
                  "{\"asInt\":1,\"attributes\":[{\"key\":\"id\",\"value\":{\"intValue\":%d}}]}",
                  ",");
          String metric = "{\"name\":\"" + name + "\",\"gauge\":{\"dataPoints\":[" + points + "]}}";
          return Request.post(
              OTLP,
              JSON,
              bytes("{\"resourceMetrics\":[{\"scopeMetrics\":[{\"metrics\":[" + metric + "]}]}]}"));
        });
    for (String path : List.of("/write", "/api/v2/write")) {
      newSeries(
          "line protocol at " + path,
          path,
          (_, name) -> Request.post(path, PLAIN, bytes(lines(name + ",id=%d value=1", "\n"))));
    }
    newSeries(
        "text format",
        TEXT,
        (_, name) -> Request.post(TEXT, PLAIN, bytes(lines(name + "{id=\"%d\"} 1\n", ""))));
    newSeries(
        "OpenMetrics",
        TEXT,
        (_, name) ->
            Request.post(
                TEXT, OPEN_METRICS, bytes(lines(name + "{id=\"%d\"} 1\n", "") + "# EOF\n")));
  }

  private void newSeries(String format, String path, BiFunction<Limits, String, Request> request) {
    rows.add(
        offering(
                format + ": new series",
                limits ->
                    Limits.tenTimes(limits.headBytes(), (long) SERIES_BYTES * SERIES_PER_REQUEST),
                request,
                Request.get("/api/v1/status/tsdb?limit=10000"))
            .covering("POST " + path, "GET /api/v1/status/tsdb")
            .inFamily("new series"));
  }

  /**
   * Each client sends so many requests, each with a name of its own, or stops at the first refusal.
   * Then it asks for a listing of what the node has stored.
   */
  private static Row offering(
      String name,
      Function<Limits, Integer> count,
      BiFunction<Limits, String, Request> request,
      Request listing) {
    return Row.ofEach(
            name,
            Setup.EMPTY,
            (limits, client) -> {
              String metric = "m" + Integer.toHexString(name.hashCode()) + "_" + client;
              Request first = request.apply(limits, metric); // built ahead, to arrive together
              return node -> {
                Outcome outcome = first.run(node);
                for (int i = 1;
                    i < count.apply(limits) && outcome.kind() == Outcome.Kind.ANSWERED;
                    i++) {
                  outcome = request.apply(limits, metric + "_" + i).run(node);
                }
                return Outcome.worst(List.of(outcome, listing.run(node)));
              };
            })
        .filling();
  }

  private void add(String name, Function<Limits, Row.Attempt> request) {
    rows.add(Row.of(name, Setup.EMPTY, request).inFamily("amplified"));
  }

  private static Request remoteWrite(byte[] message) {
    return Request.post(REMOTE_WRITE, Request.PROTOBUF, RawRequest.compress(message));
  }

  private static Request version2(byte[] message) {
    return Request.post(REMOTE_WRITE, VERSION_2, RawRequest.compress(message));
  }

  private static Request otlp(byte[] message) {
    return Request.gzipped(OTLP, Request.PROTOBUF, List.of(message));
  }

  private static byte[] manySeries(String name, RawRequest sample) {
    return joined(SERIES_PER_REQUEST, i -> series(sample, "__name__", name, "id", "" + i).bytes());
  }

  private static RawRequest symbols(String... symbols) {
    RawRequest request = new RawRequest();
    for (String symbol : symbols) {
      request.field(4, bytes(symbol));
    }
    return request;
  }

  private static byte[] gauge(String name, byte[] points) {
    return new RawRequest().field(1, bytes(name)).field(5, points).bytes();
  }

  private static byte[] point(Limits limits, String id) {
    return new RawRequest()
        .fixed64(3, limits.timeMs() * 1_000_000)
        .fixed64(6, 1)
        .field(7, attribute("id", id))
        .bytes();
  }

  private static byte[] attribute(String key, String value) {
    return new RawRequest().field(1, bytes(key)).field(2, field(1, bytes(value))).bytes();
  }

  private static String lines(String template, String separator) {
    return IntStream.range(0, SERIES_PER_REQUEST)
        .mapToObj(i -> template.replace("%d", Integer.toString(i)))
        .collect(Collectors.joining(separator));
  }

  private static byte[] joined(int count, IntFunction<byte[]> part) {
    RawRequest all = new RawRequest();
    for (int i = 0; i < count; i++) {
      all.raw(part.apply(i));
    }
    return all.bytes();
  }

  /** Repeats a few bytes up to a limit, less some room for what surrounds them. */
  private static byte[] filled(int limitBytes, int... pattern) {
    byte[] part = new byte[pattern.length];
    for (int i = 0; i < part.length; i++) {
      part[i] = (byte) pattern[i];
    }
    return repeated(part, (limitBytes - 100) / part.length);
  }

  private static byte[] repeated(byte[] part, int count) {
    byte[] all = Arrays.copyOf(part, part.length * count);
    for (int done = part.length; done < all.length; done *= 2) {
      System.arraycopy(all, 0, all, done, Math.min(done, all.length - done));
    }
    return all;
  }

  private static byte[] field(int number, byte[] content) {
    return new RawRequest().field(number, content).bytes();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
