package io.rafttsdb.node.query;

import io.rafttsdb.node.query.Cardinality.Count;
import io.rafttsdb.node.read.ShardOperation;
import io.rafttsdb.node.read.ShardView;
import io.rafttsdb.node.read.WireReader;
import io.rafttsdb.node.read.WireWriter;
import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.HeadStats.LabelCounts;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.RequestBudget;
import java.io.IOException;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.TreeSet;

/** A shard's part of {@code status/tsdb}, of a size that does not grow with its series. */
record SummarizeHead(int limit) implements ShardOperation<SummarizeHead.Summary> {

  static final String NAME = "head";

  /** Top lists are longer than asked for, as the shards rank their entries differently. */
  private static final int TOP_MIN = 1_000;

  /** Up to so many values of a label are counted exactly; more with a standard error of 3%. */
  private static final int HASHES_MAX = 1_024;

  private static final int HASH_BYTES = 32;

  record Summary(
      HeadStats stats, List<Count> metrics, List<Count> pairs, List<LabelSummary> labels) {}

  /**
   * Shards share values, so their counts can't be added. The union is estimated from the smallest
   * hashes instead (a "k minimum values" sketch).
   */
  record LabelSummary(String name, long values, long bytes, List<Long> smallestHashes) {

    static LabelSummary of(String name, LabelCounts counts, BudgetScope budget) {
      TreeSet<Long> smallest = new TreeSet<>();
      long[] valuesAndBytes = new long[2];
      counts.forEachValue(
          name,
          (value, series) -> {
            budget.workOn(value);
            valuesAndBytes[0]++;
            valuesAndBytes[1] += series * Cardinality.pairBytes(name, value);
            keepIfSmall(hash(value), smallest);
          });
      budget.charge(2L * BudgetScope.ENTRY_BYTES + (long) HASH_BYTES * smallest.size());
      return new LabelSummary(name, valuesAndBytes[0], valuesAndBytes[1], List.copyOf(smallest));
    }

    static long distinctValues(List<LabelSummary> shards) {
      TreeSet<Long> smallest = new TreeSet<>();
      shards.forEach(shard -> shard.smallestHashes.forEach(hash -> keepIfSmall(hash, smallest)));
      if (smallest.size() < HASHES_MAX) {
        return smallest.size();
      }
      long estimate = Math.round((HASHES_MAX - 1) * 0x1p63 / smallest.last());
      LongSummaryStatistics counts =
          shards.stream().mapToLong(LabelSummary::values).summaryStatistics();
      return Math.clamp(estimate, counts.getMax(), counts.getSum());
    }

    private static void keepIfSmall(long hash, TreeSet<Long> smallest) {
      if ((smallest.size() < HASHES_MAX || hash < smallest.last())
          && smallest.add(hash)
          && smallest.size() > HASHES_MAX) {
        smallest.pollLast();
      }
    }

    /** 63 bits; the same on all nodes. */
    private static long hash(String value) {
      long multiplier = 0x9e3779b97f4a7c15L;
      long hash = multiplier;
      for (int i = 0; i < value.length(); i++) {
        hash = (hash ^ value.charAt(i)) * multiplier;
        hash ^= hash >>> 32;
      }
      return (hash * multiplier) >>> 1;
    }
  }

  static SummarizeHead readRequest(WireReader in) throws IOException {
    return new SummarizeHead(in.count());
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Summary run(ShardView shard, RequestBudget budget) {
    BudgetScope scope = new BudgetScope(budget);
    LabelCounts counts = shard.unrestricted().labelCounts();
    Cardinality top = Cardinality.of(List.of(counts), Math.max(limit, TOP_MIN), scope);
    return new Summary(
        shard.unrestricted().stats(),
        top.seriesByMetric(),
        top.seriesByPair(),
        counts.names().stream().map(name -> LabelSummary.of(name, counts, scope)).toList());
  }

  @Override
  public void writeRequest(WireWriter out) throws IOException {
    out.number(limit);
  }

  @Override
  public void writeResult(Summary result, WireWriter out) throws IOException {
    HeadStats stats = result.stats;
    out.number(stats.seriesCount()).number(stats.chunkCount()).number(stats.sampleCount());
    out.number(stats.bytes()).number(stats.minMs()).number(stats.maxMs());
    out.number(stats.minValidMs());
    WireWriter.ItemWriter<Count> count = each -> out.text(each.name()).number(each.value());
    out.list(result.metrics, count).list(result.pairs, count);
    out.list(
        result.labels,
        each ->
            out.text(each.name)
                .number(each.values)
                .number(each.bytes)
                .list(each.smallestHashes, out::bits));
  }

  @Override
  public Summary readResult(WireReader in) throws IOException {
    WireReader.ItemReader<Count> count = () -> new Count(in.text(), in.number());
    return new Summary(
        new HeadStats(
            in.number(),
            in.number(),
            in.number(),
            in.number(),
            in.number(),
            in.number(),
            in.number()),
        in.list(count),
        in.list(count),
        in.list(() -> new LabelSummary(in.text(), in.count(), in.number(), in.list(in::bits))));
  }
}
