package io.rafttsdb.node.query;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.JsonOutput;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.query.Reads.Consistency;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.HeadStats.LabelCounts;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Labels.Bytewise;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeSet;

/**
 * {@code status/tsdb}: size and cardinality of this node's Heads; {@code status/tsdb/blocks}: its
 * blocks.
 */
record TsdbStatusEndpoint(Reads reads) {

  private static final int LIMIT_DEFAULT = 10;

  /** Higher limits are reduced to this. */
  private static final int LIMIT_MAX = 10_000;

  /**
   * A stale read, since the local state is of interest even on a partitioned node. The counts cover
   * all series, so users restricted to a label may not call this endpoint.
   */
  private static final Reads.Demand LOCAL_STATE =
      new Reads.Demand(Consistency.STALE, null, "", null);

  void register(Router.Builder router) {
    router
        .get("/api/v1/status/tsdb", PrometheusApi.handler(this::answer))
        .get("/api/v1/status/tsdb/blocks", PrometheusApi.handler(request -> blocks()));
  }

  private HttpReply blocks() throws ApiError, InterruptedException {
    Reads.View view = reads.view(LOCAL_STATE);
    List<Long> indexes = view.storage().publishedIndexes();
    List<ManifestPart> blocks =
        view.storage().shards().stream()
            .flatMap(shard -> shard.manifest().parts().stream())
            .filter(part -> part.facts() != null && !part.facts().isEmpty())
            .toList();
    HttpReply reply =
        PrometheusApi.success(json -> {
          json.open().key("blocks").array(blocks, block -> write(json, block));
          json.close();
        });
    return view.mark(reply, indexes);
  }

  /** Writes a block in the form of its meta.json, version 1. */
  private static void write(JsonOutput json, ManifestPart block) throws IOException {
    BlockFacts facts = Objects.requireNonNull(block.facts());
    json.open().field("ulid", block.ulid().toString());
    json.field("minTime", block.minMs()).field("maxTime", block.endMs());
    json.key("stats").open().field("numSamples", facts.samples());
    json.field("numSeries", facts.series()).field("numChunks", facts.chunks()).close();
    json.key("compaction").open().field("level", block.level());
    json.key("sources").array(block.sources(), source -> json.string(source.toString()));
    json.close().field("version", 1).close();
  }

  private HttpReply answer(HttpRequest request) throws ApiError, InterruptedException {
    int limit = limit(new ReadParameters(request));
    return reads.answer(Reads.Kind.QUERY, request, LOCAL_STATE, _ -> read -> answer(read, limit));
  }

  private static HttpReply answer(Reads.Read read, int limit)
      throws ApiError, InterruptedException {
    List<ShardReader> shards = read.storage().shards();
    List<Long> indexes = read.storage().publishedIndexes();
    List<HeadStats> stats = shards.stream().map(ShardReader::stats).toList();
    List<LabelCounts> counts = shards.stream().map(ShardReader::labelCounts).toList();
    Cardinality cardinality = read.lookUp(budget -> Cardinality.of(counts, limit, budget));
    return read.mark(PrometheusApi.success(json -> write(json, stats, cardinality)), indexes);
  }

  private static int limit(ReadParameters parameters) throws ApiError {
    String words = "limit must be a positive number";
    long limit = parameters.number("limit", LIMIT_DEFAULT, _ -> ApiError.badData(words));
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

  /**
   * Prometheus's top-N cardinality statistics over the Heads of all shards. Computed in one pass
   * over all labels, keeping only the top N.
   */
  static final class Cardinality {

    record Count(String name, long value) {

      /** With its name, and its slots in the queue and in the sorted copy. */
      long memoryBytes() {
        return 24 + 2 * BudgetScope.SLOT_BYTES + BudgetScope.bytesOf(name);
      }
    }

    /** Larger ones first, equal ones by name. */
    private static final Comparator<Count> LARGEST_FIRST =
        Comparator.comparingLong(Count::value)
            .reversed()
            .thenComparing(Count::name, Bytewise.ORDER);

    private static final class Largest {
      private final int limit;
      private final BudgetScope budget;
      private final PriorityQueue<Count> smallestFirst =
          new PriorityQueue<>(LARGEST_FIRST.reversed());

      Largest(int limit, BudgetScope budget) {
        this.budget = budget;
        this.limit = limit;
      }

      /** Whether a count can enter the top N; avoids building a name for the many that can't. */
      boolean mayTake(long value) {
        Count smallest = smallestFirst.peek();
        return smallestFirst.size() < limit || smallest == null || value >= smallest.value;
      }

      void add(Count count) {
        budget.charge(count.memoryBytes());
        smallestFirst.add(count);
        if (smallestFirst.size() > limit) {
          budget.release(smallestFirst.remove().memoryBytes());
        }
      }

      List<Count> sorted() {
        return smallestFirst.stream().sorted(LARGEST_FIRST).toList();
      }
    }

    /** The length prefixes of a name and a value, which Prometheus stores in each series. */
    private static final int LENGTHS_BYTES = 2;

    private final List<LabelCounts> shards;
    private final BudgetScope budget;
    private final Largest metrics;
    private final Largest values;
    private final Largest bytes;
    private final Largest pairs;
    private long pairCount;

    private Cardinality(List<LabelCounts> shards, int limit, BudgetScope budget) {
      this.shards = shards;
      this.budget = budget;
      this.metrics = new Largest(limit, budget);
      this.values = new Largest(limit, budget);
      this.bytes = new Largest(limit, budget);
      this.pairs = new Largest(limit, budget);
    }

    /** Computes the top {@code limit} entries of each statistic. */
    static Cardinality of(List<LabelCounts> shards, int limit, BudgetScope budget) {
      Cardinality cardinality = new Cardinality(shards, limit, budget);
      try (BudgetScope tree = budget.nested()) {
        TreeSet<String> names = new TreeSet<>();
        for (LabelCounts shard : shards) {
          for (String name : shard.names()) {
            tree.work(1);
            if (names.add(name)) {
              tree.charge(BudgetScope.ENTRY_BYTES + BudgetScope.SLOT_BYTES);
            }
          }
        }
        names.forEach(cardinality::count);
      }
      return cardinality;
    }

    /** Counts a label over all shards; each value is handled at the first shard that has it. */
    private void count(String name) {
      long[] valuesAndBytes = new long[2];
      for (int i = 0; i < shards.size(); i++) {
        List<LabelCounts> earlier = shards.subList(0, i);
        List<LabelCounts> later = shards.subList(i + 1, shards.size());
        LabelCounts shard = shards.get(i);
        shard.forEachValue(
            name,
            (value, here) -> {
              budget.work(1);
              if (seriesOf(earlier, name, value) == 0) {
                long series = here + seriesOf(later, name, value);
                pair(name, value, series);
                valuesAndBytes[0]++;
                valuesAndBytes[1] += series * (bytes(name) + bytes(value) + LENGTHS_BYTES);
              }
            });
      }
      pairCount += valuesAndBytes[0];
      if (valuesAndBytes[0] > 0) {
        values.add(new Count(name, valuesAndBytes[0]));
        bytes.add(new Count(name, valuesAndBytes[1]));
      }
    }

    private static int bytes(String text) {
      return text.getBytes(StandardCharsets.UTF_8).length;
    }

    private static long seriesOf(List<LabelCounts> shards, String name, String value) {
      long series = 0;
      for (LabelCounts shard : shards) {
        series += shard.seriesOf(name, value);
      }
      return series;
    }

    private void pair(String name, String value, long series) {
      if (name.equals(Labels.METRIC_NAME)) {
        metrics.add(new Count(value, series));
      }
      if (pairs.mayTake(series)) {
        pairs.add(new Count(name + "=" + value, series));
      }
    }

    long pairCount() {
      return pairCount;
    }

    List<Count> seriesByMetric() {
      return metrics.sorted();
    }

    List<Count> valuesByLabel() {
      return values.sorted();
    }

    /** Bytes of each label, its name and values counted for each series. */
    List<Count> bytesByLabel() {
      return bytes.sorted();
    }

    List<Count> seriesByPair() {
      return pairs.sorted();
    }
  }
}
