package io.rafttsdb.node.query;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.query.RemoteReadResponse.ChunkedReadStream;
import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.storage.api.QueryFailure.MissingBlock;
import io.rafttsdb.storage.api.QueryFailure.UnreadableChunks;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RegexCompiler;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.Snappy;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * {@code POST /api/v1/read}: remote read, stale markers included, bit for bit; with plain samples
 * in one message, or with chunks, streamed. Errors are plain text, as Prometheus's are.
 */
record RemoteReadEndpoint(Reads reads) {

  /** Maximum size of a decompressed request. */
  private static final int REQUEST_BYTES_MAX = 1 << 20;

  /** How long a client may take to read a stream, which pins the data behind it. */
  private static final Duration STREAM_TIME_MAX = Duration.ofMinutes(30);

  void register(Router.Builder router) {
    router.post("/api/v1/read", PrometheusApi.plainTextHandler(this::answer));
  }

  private HttpReply answer(HttpRequest request) throws ApiError, InterruptedException {
    Reads.Demand demand = new ReadParameters(request).demand();
    return reads.answer(
        Reads.Kind.REMOTE_READ,
        request,
        demand,
        budget -> {
          RemoteReadRequest asked = decoded(request.body(), budget);
          return read -> answer(request, asked, read);
        });
  }

  private static HttpReply answer(HttpRequest request, RemoteReadRequest asked, Reads.Read read)
      throws ApiError, InterruptedException {
    Permits.Permit permit = read.permit();
    ShardedStorage.Querier captured = read.querier();
    try {
      return permit.call(() -> answer(request, asked, read, permit, captured));
    } catch (ApiError | InterruptedException | RuntimeException | Error e) {
      captured.close();
      permit.close();
      throw e;
    }
  }

  private static HttpReply answer(
      HttpRequest request,
      RemoteReadRequest asked,
      Reads.Read read,
      Permits.Permit permit,
      ShardedStorage.Querier captured)
      throws ApiError {
    List<List<SeriesView>> series =
        HaPairReads.of(request, read.storage().replicaLabel())
            .select(captured, asked.selections(), read.budget());
    HttpReply reply =
        switch (asked.responseType()) {
          case SAMPLES -> {
            try (permit;
                captured) {
              yield samples(asked, series, read.budget());
            }
          }
          case STREAMED_XOR_CHUNKS ->
              HttpReply.streamed(
                  200,
                  ChunkedReadStream.CONTENT_TYPE,
                  out -> {
                    // The stream holds the permit and the querier until it has been written.
                    try (permit;
                        captured) {
                      write(asked, series, new ChunkedReadStream(out, read.budget()));
                    } catch (MissingBlock | UnreadableChunks | MemoryRefused e) {
                      throw new HttpReply.BodyFailure(PrometheusApi.plainText(ApiError.of(e)), e);
                    }
                  });
        };
    return read.mark(reply, captured.indexes());
  }

  private static HttpReply samples(
      RemoteReadRequest read, List<List<SeriesView>> series, PooledBudget budget) throws ApiError {
    long beforeBytes = budget.memory().usedBytes();
    RemoteReadResponse response = new RemoteReadResponse(budget);
    for (int i = 0; i < read.queries().size(); i++) {
      if (read.queries().get(i).labelsOnly()) {
        response.labels(series.get(i));
      } else {
        response.result(series.get(i));
      }
    }
    byte[] body = response.compressed();
    budget.release(budget.memory().usedBytes() - beforeBytes - body.length);
    return HttpReply.of(200, "application/x-protobuf", body)
        .withHeader("Content-Encoding", "snappy");
  }

  private static void write(
      RemoteReadRequest read, List<List<SeriesView>> captured, ChunkedReadStream stream)
      throws IOException {
    long beginNanos = System.nanoTime();
    for (int i = 0; i < read.queries().size(); i++) {
      boolean labelsOnly = read.queries().get(i).labelsOnly();
      for (SeriesView series : captured.get(i)) {
        if (System.nanoTime() - beginNanos > STREAM_TIME_MAX.toNanos()) {
          throw new IOException("the client takes longer than " + STREAM_TIME_MAX);
        }
        if (labelsOnly) {
          stream.labels(i, series.labels());
        } else {
          stream.series(i, series);
        }
      }
    }
  }

  private static RemoteReadRequest decoded(byte[] body, RequestBudget budget) throws ApiError {
    byte[] message;
    try {
      int length = Snappy.length(body);
      if (length > REQUEST_BYTES_MAX) {
        throw ApiError.badData(
            "a read request of " + length + " bytes, expected at most " + REQUEST_BYTES_MAX);
      }
      budget.charge(length);
      message = Snappy.decompress(body);
    } catch (MalformedMessage e) {
      throw ApiError.badData(
          "expected a snappy block, got " + body.length + " bytes that are none");
    }
    try {
      return RemoteReadRequest.of(message, budget);
    } catch (IOException | IllegalArgumentException e) {
      throw ApiError.badData("expected a prometheus.ReadRequest: " + e.getMessage());
    }
  }

  /** Message {@code prometheus.ReadRequest}. The function is the only hint used. */
  record RemoteReadRequest(List<Query> queries, ResponseType responseType) {

    /** In the order of their numbers in the protocol. */
    enum ResponseType {
      SAMPLES,
      STREAMED_XOR_CHUNKS
    }

    record Query(Selection selection, boolean labelsOnly) {}

    private static final int REQUEST_QUERY = 0x0a;
    private static final int REQUEST_RESPONSE_TYPE = 0x10;
    private static final int REQUEST_RESPONSE_TYPES_PACKED = 0x12;
    private static final int QUERY_START = 0x08;
    private static final int QUERY_END = 0x10;
    private static final int QUERY_MATCHER = 0x1a;
    private static final int QUERY_HINTS = 0x22;
    private static final int HINTS_FUNCTION = 0x12;
    private static final int MATCHER_TYPE = 0x08;
    private static final int MATCHER_NAME = 0x12;
    private static final int MATCHER_VALUE = 0x1a;

    /** Memory of a query and of a matcher, with their slots in lists but without texts. */
    private static final int QUERY_BYTES = 160;

    private static final int MATCHER_BYTES = 72;

    /** The function hint with which Prometheus asks for label sets only. */
    private static final String SERIES = "series";

    /** In the order of their numbers in the protocol. */
    private static final List<Matcher.Type> TYPES =
        List.of(
            Matcher.Type.EQUAL, Matcher.Type.NOT_EQUAL, Matcher.Type.REGEX, Matcher.Type.NOT_REGEX);

    List<Selection> selections() {
      return queries.stream().map(Query::selection).toList();
    }

    /**
     * Throws IllegalArgumentException for an invalid matcher or range, or if no accepted response
     * type is supported.
     */
    static RemoteReadRequest of(byte[] message, RequestBudget request) throws IOException {
      BudgetScope budget = new BudgetScope(request);
      RegexCompiler regexes = new RegexCompiler(request);
      ProtoReader in = new ProtoReader(message, 0, message.length);
      List<Query> queries = new ArrayList<>();
      Set<Integer> accepted = new LinkedHashSet<>();
      while (in.hasMore()) {
        int tag = in.tag();
        switch (tag) {
          case REQUEST_QUERY -> queries.add(query(in.message(), regexes, budget));
          case REQUEST_RESPONSE_TYPE -> accept(accepted, in, budget);
          case REQUEST_RESPONSE_TYPES_PACKED -> {
            ProtoReader packed = in.message();
            while (packed.hasMore()) {
              accept(accepted, packed, budget);
            }
          }
          default -> in.skip(tag);
        }
      }
      return new RemoteReadRequest(queries, chosen(accepted));
    }

    private static void accept(Set<Integer> accepted, ProtoReader in, BudgetScope budget)
        throws IOException {
      if (accepted.add((int) in.varint())) {
        budget.charge(2 * BudgetScope.ENTRY_BYTES);
      }
    }

    /** The first supported type. A client that names none predates the choice and gets samples. */
    private static ResponseType chosen(Set<Integer> accepted) {
      ResponseType[] known = ResponseType.values();
      for (int type : accepted) {
        if (type >= 0 && type < known.length) {
          return known[type];
        }
      }
      if (!accepted.isEmpty()) {
        throw new IllegalArgumentException(
            "response types " + accepted + ", expected 0 (SAMPLES) or 1 (STREAMED_XOR_CHUNKS)");
      }
      return ResponseType.SAMPLES;
    }

    private static Query query(ProtoReader in, RegexCompiler regexes, BudgetScope budget)
        throws IOException {
      budget.charge(QUERY_BYTES);
      long startMs = 0;
      long endMs = 0;
      List<Matcher> matchers = new ArrayList<>();
      boolean labelsOnly = false;
      while (in.hasMore()) {
        int tag = in.tag();
        switch (tag) {
          case QUERY_START -> startMs = in.varint();
          case QUERY_END -> endMs = in.varint();
          case QUERY_MATCHER -> matchers.add(matcher(in.message(), regexes, budget));
          case QUERY_HINTS -> labelsOnly = isOfLabels(in.message());
          default -> in.skip(tag);
        }
      }
      return new Query(new Selection(matchers, startMs, endMs), labelsOnly);
    }

    private static boolean isOfLabels(ProtoReader hints) throws IOException {
      boolean isOfLabels = false;
      while (hints.findField(HINTS_FUNCTION)) {
        isOfLabels = text(hints).equals(SERIES);
      }
      return isOfLabels;
    }

    /** Rejects invalid UTF-8, since replacing it would change a matcher's meaning. */
    private static String text(ProtoReader in) throws IOException {
      byte[] bytes = in.blob();
      return TextInput.decode(bytes, 0, bytes.length);
    }

    private static Matcher matcher(ProtoReader in, RegexCompiler regexes, BudgetScope budget)
        throws IOException {
      int type = 0;
      String name = "";
      String value = "";
      while (in.hasMore()) {
        int tag = in.tag();
        switch (tag) {
          case MATCHER_TYPE -> type = (int) in.varint();
          case MATCHER_NAME -> name = text(in);
          case MATCHER_VALUE -> value = text(in);
          default -> in.skip(tag);
        }
      }
      if (type < 0 || type >= TYPES.size()) {
        throw new IllegalArgumentException("matcher of type " + type + ", expected 0 to 3");
      }
      budget.charge(MATCHER_BYTES + BudgetScope.bytesOf(name) + BudgetScope.bytesOf(value));
      budget.workOn(value);
      return regexes.matcher(TYPES.get(type), name, value);
    }
  }
}
