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

/** A shard's part of {@code status/tsdb}, of a size that does not grow with its series. */
record SummarizeHead(int limit) implements ShardOperation<SummarizeHead.Summary> {

  static final String NAME = "head";

  /** Top lists are longer than asked for, as the shards rank their entries differently. */
  private static final int TOP_MIN = 1_000;

  record Summary(
      HeadStats stats, List<Count> metrics, List<Count> pairs, List<LabelSummary> labels) {}

  /** Merges the shards' summaries. The result is approximate for large Heads. */
  static Cardinality merge(List<Summary> shards, int limit, BudgetScope budget) {
    return Cardinality.merged(
        shards.stream().flatMap(each -> each.metrics().stream()),
        shards.stream().flatMap(each -> each.pairs().stream()),
        shards.stream().flatMap(each -> each.labels().stream()),
        limit,
        budget);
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
            out.text(each.name())
                .number(each.values())
                .number(each.bytes())
                .list(each.smallestHashes(), out::bits));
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
