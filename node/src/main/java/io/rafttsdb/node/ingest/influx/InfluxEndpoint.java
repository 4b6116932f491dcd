package io.rafttsdb.node.ingest.influx;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.ingest.BadRequest;
import io.rafttsdb.node.ingest.BodyEncoding;
import io.rafttsdb.node.ingest.MessageSink;
import io.rafttsdb.node.ingest.Refusals;
import io.rafttsdb.node.ingest.ShardWriter;
import io.rafttsdb.node.ingest.WriteReply;
import io.rafttsdb.node.ingest.influx.LineParser.Point;
import io.rafttsdb.node.ingest.influx.LineParser.Point.Field;
import io.rafttsdb.node.ingest.influx.LineParser.Point.Tag;
import io.rafttsdb.node.query.JsonOutput;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.WriteMessage;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The part of InfluxDB's API that Telegraf and other writers use: {@code POST /write} of version 1,
 * {@code POST /api/v2/write} of version 2, and the probes that they send first, on any node.
 *
 * <p>204: all stored. 400: some lines or samples refused, everything else stored; or nothing can be
 * stored. 413, 415: nothing stored, don't retry. 503 with Retry-After: the same may be sent again.
 */
public final class InfluxEndpoint {

  /** Limit on the decompressed request. */
  static final int REQUEST_BYTES_MAX = 16 << 20;

  private static final String VERSION = "X-Influxdb-Version";

  /** The InfluxDB version that we report; clients check the first digit. */
  private static final String VERSION_SPOKEN = "1.8.10";

  private final ShardWriter writer;
  private final InstantSource clock;
  private final Supplier<String> notReady;

  /**
   * @param clock read once per request for points without a timestamp
   * @param notReady why this node does not serve; empty if it does
   */
  public InfluxEndpoint(ShardWriter writer, InstantSource clock, Supplier<String> notReady) {
    this.writer = writer;
    this.clock = clock;
    this.notReady = notReady;
  }

  public void register(Router.Builder router) {
    router
        .postData("/write", this::write)
        .postData("/api/v2/write", this::write)
        .getOrPost("/query", InfluxEndpoint::query)
        .get("/ping", request -> HttpReply.noContent().withHeader(VERSION, VERSION_SPOKEN))
        .get("/health", request -> health());
  }

  private HttpReply write(HttpRequest request) throws InterruptedException {
    try {
      return reply(store(request));
    } catch (BadRequest e) {
      return reply(WriteReply.of(e));
    }
  }

  private WriteReply store(HttpRequest request) throws BadRequest, InterruptedException {
    LineParser.Precision precision = LineParser.Precision.of(request.parameter("precision"));
    String database = request.parameter("db");
    BodyEncoding encoding = BodyEncoding.of(request);
    int bytesMax = (int) Math.min(encoding.decodedLength(request.body()), REQUEST_BYTES_MAX);
    long nowMs = clock.millis();
    return writer.write(
        request,
        bytesMax,
        bytesMax,
        (messages, refusals) -> {
          byte[] text = encoding.decode(request.body(), bytesMax, messages.budget());
          messages.countInput(text.length);
          LineParser lines = new LineParser(text, precision, messages.budget());
          PointWriter points =
              new PointWriter(messages, database == null ? "" : database, nowMs, messages.budget());
          for (Point point = lines.next(refusals); point != null; point = lines.next(refusals)) {
            points.write(point);
          }
          points.end();
        });
  }

  /** Telegraf creates its database before it writes. Here that is a no-op. */
  private static HttpReply query(HttpRequest request) {
    String query = request.parameter("q");
    if (query != null && query.strip().toLowerCase(Locale.ROOT).startsWith("create database")) {
      byte[] done = "{\"results\":[{\"statement_id\":0}]}".getBytes(UTF_8);
      return HttpReply.of(200, HttpReply.JSON, done).withHeader(VERSION, VERSION_SPOKEN);
    }
    return error(
        400, "expected CREATE DATABASE, the one query known here: ask PromQL at /api/v1/query");
  }

  private HttpReply health() {
    String reason = notReady.get();
    boolean isReady = reason.isEmpty();
    return json(
        isReady ? 200 : 503,
        Map.of(
            "name", "raft-tsdb",
            "status", isReady ? "pass" : "fail",
            "message", isReady ? "ready for queries and writes" : reason));
  }

  /**
   * The words "partial write" tell a version 1 client that the rest is stored, so that it drops the
   * refused points instead of retrying the request.
   */
  private static HttpReply reply(WriteReply reply) {
    HttpReply http = reply.http();
    if (http.status() / 100 == 2) {
      return http;
    }
    Refusals refusals = reply.refusals();
    String text =
        refusals.isEmpty()
            ? reply.text()
            : "partial write: " + refusals.text() + "; dropped=" + refusals.count();
    return error(http.status(), text).withHeaders(http.headers());
  }

  /** A JSON error with the fields of both version 1 and version 2. */
  private static HttpReply error(int status, String text) {
    Map<String, String> members = new LinkedHashMap<>();
    members.put("code", code(status));
    members.put("message", text);
    members.put("error", text);
    return json(status, members);
  }

  private static String code(int status) {
    return switch (status) {
      case 413 -> "request too large";
      case 415 -> "unsupported media type";
      case 503 -> "unavailable";
      default -> "invalid";
    };
  }

  private static HttpReply json(int status, Map<String, String> members) {
    byte[] bytes = JsonOutput.bytes(json -> json.object(members, json::string));
    return HttpReply.of(status, HttpReply.JSON, bytes);
  }

  /**
   * Transcodes points to remote write messages: a series for each field, named {@code
   * measurement_field}, with the tags as its labels. For one thread.
   */
  static final class PointWriter {

    private static final byte[] METRIC_NAME = Labels.METRIC_NAME.getBytes(UTF_8);
    private static final byte[] DATABASE = "db".getBytes(UTF_8);
    private static final Comparator<Tag> BY_NAME =
        (a, b) -> Arrays.compareUnsigned(a.name(), b.name());

    private final WriteMessage out;
    private final MessageSink sink;
    private final byte[] database;
    private final long nowMs;

    /**
     * @param database label {@code db} of series that have no tag of that name; empty: none
     * @param nowMs time of points without one
     */
    PointWriter(MessageSink sink, String database, long nowMs, RequestBudget budget) {
      this.out = MessageSink.newMessage(budget);
      this.sink = sink;
      this.database = database.getBytes(UTF_8);
      this.nowMs = nowMs;
    }

    void write(Point point) throws MessageSink.Stopped, InterruptedException {
      List<Tag> tags = point.tags();
      if (database.length > 0
          && tags.stream().noneMatch(tag -> Arrays.equals(tag.name(), DATABASE))) {
        tags.add(new Tag(DATABASE, database));
      }
      tags.sort(BY_NAME); // canonical order; the metric name is inserted below
      int before = 0;
      while (before < tags.size()
          && Arrays.compareUnsigned(tags.get(before).name(), METRIC_NAME) < 0) {
        before++;
      }
      Long statedMs = point.timestampMs();
      for (Field field : point.fields()) {
        out.beginSeries();
        labels(tags.subList(0, before));
        out.label(METRIC_NAME, metric(point.measurement(), field.name()));
        labels(tags.subList(before, tags.size()));
        out.sample(statedMs == null ? nowMs : statedMs, Double.doubleToRawLongBits(field.value()));
        out.endSeries();
        sink.takeFull(out);
      }
    }

    void end() throws MessageSink.Stopped, InterruptedException {
      sink.takeRest(out);
    }

    private void labels(List<Tag> tags) {
      for (Tag tag : tags) {
        out.label(tag.name(), tag.value());
      }
    }

    private static byte[] metric(byte[] measurement, byte[] field) {
      byte[] name = Arrays.copyOf(measurement, measurement.length + 1 + field.length);
      name[measurement.length] = '_';
      System.arraycopy(field, 0, name, measurement.length + 1, field.length);
      return name;
    }
  }
}
