package io.rafttsdb.node.query;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.JsonOutput;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.read.Consistency;
import io.rafttsdb.node.read.Demand;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.HeadStats.LabelCounts;
import io.rafttsdb.storage.model.BudgetScope;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * {@code status/tsdb}: size and cardinality of the shards' Heads; {@code status/tsdb/blocks}: their
 * blocks; {@code status/cardinality}: the labels of one metric in the Heads.
 */
record TsdbStatusEndpoint(Reads reads) {

  private static final int LIMIT_DEFAULT = 10;
  private static final int VALUES_LIMIT_DEFAULT = 8;

  /** Higher limits are reduced to this. */
  private static final int LIMIT_MAX = 10_000;

  /**
   * A stale read, since the local state is of interest even on a partitioned node. The counts cover
   * all series, so users restricted to a label may not call the routes that use it.
   */
  private static final Demand LOCAL_STATE = new Demand(Consistency.STALE, null, "", null);

  void register(Router.Builder router) {
    router
        .get("/api/v1/status/tsdb", Access.READ, PrometheusApi.handler(this::answer))
        .get("/api/v1/status/tsdb/blocks", Access.READ, PrometheusApi.handler(this::blocks))
        .get("/api/v1/status/cardinality", Access.READ_OWN, PrometheusApi.handler(this::ofMetric));
  }

  private HttpReply ofMetric(HttpRequest request) throws ApiError, InterruptedException {
    ReadParameters parameters = new ReadParameters(request);
    String metric = parameters.text("metric");
    if (metric.isEmpty()) {
      throw ApiError.badParameter("metric", "expected the name of a metric");
    }
    int limit = limit(parameters, VALUES_LIMIT_DEFAULT);
    return reads.answer(
        Reads.Kind.LOOKUP,
        request,
        parameters.demand(),
        _ ->
            read -> {
              ShardedStorage storage = read.storage();
              MetricCardinality counts =
                  read.lookUp(budget -> MetricCardinality.of(metric, storage, limit, budget));
              return read.mark(
                  PrometheusApi.success(counts::write, storage.warnings(), List.of()),
                  storage.indexes());
            });
  }

  private HttpReply blocks(HttpRequest request) throws ApiError, InterruptedException {
    return reads.answer(
        Reads.Kind.LOOKUP, request, LOCAL_STATE, _ -> TsdbStatusEndpoint::listBlocks);
  }

  private static HttpReply listBlocks(Reads.Read read) {
    // The children of a split share their parent's blocks until they have rewritten them.
    List<ListBlocks.Block> blocks =
        read.storage().collect(new ListBlocks(), new BudgetScope(read.budget())).stream()
            .flatMap(List::stream)
            .distinct()
            .toList();
    HttpReply reply =
        PrometheusApi.success(json -> {
          json.open().key("blocks").array(blocks, block -> write(json, block));
          json.close();
        });
    return read.mark(reply, read.storage().indexes());
  }

  /** Writes a block in the form of its meta.json, version 1. */
  private static void write(JsonOutput json, ListBlocks.Block block) throws IOException {
    json.open().field("ulid", block.ulid().toString());
    json.field("minTime", block.minMs()).field("maxTime", block.endMs());
    json.key("stats").open().field("numSamples", block.samples());
    json.field("numSeries", block.series()).field("numChunks", block.chunks()).close();
    json.key("compaction").open().field("level", block.level());
    json.key("sources").array(block.sources(), source -> json.string(source.toString()));
    json.close().field("version", 1).close();
  }

  private HttpReply answer(HttpRequest request) throws ApiError, InterruptedException {
    int limit = limit(new ReadParameters(request), LIMIT_DEFAULT);
    return reads.answer(Reads.Kind.QUERY, request, LOCAL_STATE, _ -> read -> answer(read, limit));
  }

  private static HttpReply answer(Reads.Read read, int limit)
      throws ApiError, InterruptedException {
    HttpReply reply =
        read.lookUp(budget ->
            exact(read.storage(), limit, budget)
                .orElseGet(() -> merged(read.storage(), limit, budget)));
    return read.mark(reply, read.storage().indexes());
  }

  /** Empty unless this node has all series. */
  private static Optional<HttpReply> exact(ShardedStorage storage, int limit, BudgetScope budget) {
    List<ShardReader> shards = storage.allLocal().orElse(List.of());
    List<HeadStats> stats = shards.stream().map(ShardReader::stats).toList();
    List<LabelCounts> counts = shards.stream().map(ShardReader::labelCounts).toList();
    Cardinality cardinality = Cardinality.of(counts, limit, budget);
    return shards.isEmpty() || shards.stream().anyMatch(ShardReader::isReleased)
        ? Optional.empty()
        : Optional.of(PrometheusApi.success(json -> write(json, stats, cardinality)));
  }

  private static HttpReply merged(ShardedStorage storage, int limit, BudgetScope budget) {
    try (BudgetScope summaries = budget.nested()) {
      List<SummarizeHead.Summary> shards = storage.collect(new SummarizeHead(limit), summaries);
      List<HeadStats> stats = shards.stream().map(SummarizeHead.Summary::stats).toList();
      Cardinality cardinality = SummarizeHead.merge(shards, limit, budget);
      return PrometheusApi.success(json -> write(json, stats, cardinality));
    }
  }

  private static int limit(ReadParameters parameters, int absent) throws ApiError {
    String words = "limit must be a positive number";
    long limit = parameters.number("limit", absent, _ -> ApiError.badData(words));
    if (limit <= 0) {
      throw ApiError.badData(words);
    }
    return (int) Math.min(limit, LIMIT_MAX);
  }

  private static void write(JsonOutput json, List<HeadStats> stats, Cardinality cardinality)
      throws IOException {
    json.open()
        .key("headStats")
        .open()
        .field("numSeries", stats.stream().mapToLong(HeadStats::seriesCount).sum())
        .field("numLabelPairs", cardinality.pairCount())
        .field("chunkCount", stats.stream().mapToLong(HeadStats::chunkCount).sum())
        .field(
            "minTime", stats.stream().mapToLong(HeadStats::minMs).reduce(Long.MAX_VALUE, Math::min))
        .field(
            "maxTime", stats.stream().mapToLong(HeadStats::maxMs).reduce(Long.MIN_VALUE, Math::max))
        .close();
    JsonOutput.Fragment<Cardinality.Count> count =
        each -> json.open().field("name", each.name()).field("value", each.value()).close();
    json.key("seriesCountByMetricName").array(cardinality.seriesByMetric(), count);
    json.key("labelValueCountByLabelName").array(cardinality.valuesByLabel(), count);
    json.key("memoryInBytesByLabelName").array(cardinality.bytesByLabel(), count);
    json.key("seriesCountByLabelValuePair").array(cardinality.seriesByPair(), count);
    json.close();
  }
}
