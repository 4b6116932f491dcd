package io.rafttsdb.node.query;

import io.rafttsdb.node.read.ShardOperation;
import io.rafttsdb.node.read.ShardView;
import io.rafttsdb.node.read.WireReader;
import io.rafttsdb.node.read.WireWriter;
import io.rafttsdb.promql.value.PushedRow;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Like {@link AggregateSeries}, but another node sends a series' values at the query's steps where
 * those are smaller than its chunks. They are computed while the result is written, so a local
 * shard computes none, and no shard holds more than a local query would.
 */
record EvaluateSeries(AggregateSeries aggregate) implements ShardOperation<EvaluateSeries.Result> {
  static final String NAME = "evaluate";

  /**
   * A shard's answer.
   *
   * @param seriesCount of the plain selections, including those that the rows replace
   * @param budget holds the result
   */
  record Result(
      AggregateSeries.Result rest, List<PushedRow> rows, int seriesCount, RequestBudget budget) {}

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Result run(ShardView shard, RequestBudget budget) {
    AggregateSeries.Result all = aggregate.run(shard, budget);
    return new Result(all, List.of(), ShardedStorage.count(all.plain()), budget);
  }

  @Override
  public void writeRequest(WireWriter out) throws IOException {
    aggregate.writeRequest(out);
  }

  @Override
  public void writeResult(Result result, WireWriter out) throws IOException {
    SelectedSeries left =
        aggregate.computeColumns(
            result.rest.plain(), result.budget, (labels, row) -> writeRow(labels, row, out));
    out.flag(false);
    aggregate.writeResult(new AggregateSeries.Result(left, result.rest.aggregates()), out);
    out.number(result.seriesCount);
  }

  private static void writeRow(Labels labels, byte[] row, WireWriter out) {
    try {
      out.flag(true).labels(labels).bytes(row);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public Result readResult(WireReader in) throws IOException {
    List<PushedRow> rows = new ArrayList<>();
    LongConsumer release = in.budget()::release;
    while (in.flag()) {
      rows.add(new PushedRow(in.labels(), in.bytes(), release));
    }
    return new Result(aggregate.readResult(in), rows, in.count(), in.budget().request());
  }

  @Override
  public long index(Result result) {
    return aggregate.index(result.rest);
  }

  @Override
  public void close(Result result) {
    aggregate.close(result.rest);
  }
}
