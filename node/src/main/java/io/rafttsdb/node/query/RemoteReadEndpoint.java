package io.rafttsdb.node.query;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.Permits;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.query.RemoteReadResponse.ChunkedReadStream;
import io.rafttsdb.node.read.Demand;
import io.rafttsdb.node.read.ShardSeriesMerge;
import io.rafttsdb.node.usage.ReadSelectors;
import io.rafttsdb.storage.api.QueryFailure.MissingBlock;
import io.rafttsdb.storage.api.QueryFailure.UnreadableChunks;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.Snappy;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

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
    router.post("/api/v1/read", Access.READ_OWN, PrometheusApi.plainTextHandler(this::answer));
  }

  private HttpReply answer(HttpRequest request) throws ApiError, InterruptedException {
    Demand demand = new ReadParameters(request).demand();
    return reads.answer(
        Reads.Kind.REMOTE_READ,
        request,
        demand,
        budget -> {
          RemoteReadRequest asked = decoded(request.body(), budget);
          return read -> {
            reads.note(request, selectorsThatRead(request, asked, read));
            return answer(request, asked, read);
          };
        });
  }

  private static List<List<Matcher>> selectorsThatRead(
      HttpRequest request, RemoteReadRequest asked, Reads.Read read) {
    HaPairReads pair = HaPairReads.of(request, read.storage().settings());
    return asked.queries().stream()
        .filter(
            query -> !query.labelsOnly() || ReadSelectors.isByName(query.selection().matchers()))
        .map(query -> pair.withoutWidened(query.selection().matchers()))
        .toList();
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
    HaPairReads pair = HaPairReads.of(request, read.storage().settings());
    if (asked.responseType() == RemoteReadRequest.ResponseType.STREAMED_XOR_CHUNKS
        && read.storage().hasRemoteShards()
        && !pair.widensAny(asked.selections())) {
      boolean withChunks = !asked.queries().stream().allMatch(RemoteReadRequest.Query::labelsOnly);
      ShardSeriesMerge merge = read.storage().stream(asked.selections(), withChunks, read.budget());
      return read.mark(
          streamed(asked, read, permit, merge::forEach, merge::close), read.storage().indexes());
    }
    List<List<SeriesView>> series = pair.select(captured, asked.selections(), read.budget());
    HttpReply reply =
        switch (asked.responseType()) {
          case SAMPLES -> {
            try (permit;
                captured) {
              yield samples(asked, series, read.budget(), read.quota());
            }
          }
          case STREAMED_XOR_CHUNKS ->
              streamed(asked, read, permit, visitor -> visit(series, visitor), captured::close);
        };
    return read.mark(reply, captured.indexes());
  }

  private static HttpReply samples(
      RemoteReadRequest read, List<List<SeriesView>> series, PooledBudget budget, SampleQuota quota)
      throws ApiError {
    long beforeBytes = budget.memory().usedBytes();
    RemoteReadResponse response = new RemoteReadResponse(budget, quota);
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

  /** One pass over the selected series. */
  @FunctionalInterface
  private interface Pass {
    void forEach(ShardSeriesMerge.Visitor visitor) throws IOException;
  }

  private static void visit(List<List<SeriesView>> captured, ShardSeriesMerge.Visitor visitor)
      throws IOException {
    for (int i = 0; i < captured.size(); i++) {
      for (SeriesView series : captured.get(i)) {
        visitor.visit(i, series);
      }
    }
  }

  /** The stream holds the permit and the series until it has been written. */
  private static HttpReply streamed(
      RemoteReadRequest asked,
      Reads.Read read,
      Permits.Permit permit,
      Pass series,
      Runnable release) {
    return HttpReply.streamed(
        200,
        ChunkedReadStream.CONTENT_TYPE,
        out -> {
          try (permit) {
            write(asked, series, new ChunkedReadStream(out, read.budget(), read.quota()));
          } catch (MissingBlock | UnreadableChunks | MemoryRefused | ApiError.Unchecked e) {
            throw new HttpReply.BodyFailure(PrometheusApi.plainText(ApiError.of(e)), e);
          } finally {
            release.run();
          }
        });
  }

  private static void write(RemoteReadRequest read, Pass selected, ChunkedReadStream stream)
      throws IOException {
    long beginNanos = System.nanoTime();
    selected.forEach((query, series) -> {
      if (System.nanoTime() - beginNanos > STREAM_TIME_MAX.toNanos()) {
        throw new IOException(
            "the client did not read the response within " + STREAM_TIME_MAX.toSeconds() + " s");
      }
      if (read.queries().get(query).labelsOnly()) {
        stream.labels(query, series.labels());
      } else {
        stream.series(query, series);
      }
    });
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
          "expected a snappy block, got " + body.length + " bytes that are not valid snappy");
    }
    try {
      return RemoteReadRequest.of(message, budget);
    } catch (IOException | IllegalArgumentException e) {
      throw ApiError.badData("expected a prometheus.ReadRequest: " + e.getMessage());
    }
  }
}
