package io.rafttsdb.node.query;

import io.rafttsdb.node.query.ShardedStorage.Querier;
import io.rafttsdb.node.read.SelectSeries;
import io.rafttsdb.node.read.ShardOperation;
import io.rafttsdb.node.read.ShardView;
import io.rafttsdb.node.read.WireReader;
import io.rafttsdb.node.read.WireWriter;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import java.io.IOException;
import java.util.List;
import java.util.function.BiConsumer;

/** A shard's plain selections and pushed aggregations for one query, all from one state. */
final class AggregateSeries implements ShardOperation<AggregateSeries.Result> {
  static final String NAME = "aggregate";

  private final PromQl engine;
  private final List<Selection> selections;
  private final SelectSeries plain;
  private final byte[] request;

  @SuppressWarnings("ArrayRecordComponent") // passed on, never compared
  record Result(SelectedSeries plain, byte[] aggregates) {}

  /** See {@link io.rafttsdb.promql.ShardedSource#selectAndAggregate}. */
  AggregateSeries(PromQl engine, List<Selection> selections, int plainCount, byte[] request) {
    if (plainCount > selections.size()) {
      throw new IllegalArgumentException(
          plainCount + " of " + selections.size() + " selections are plain");
    }
    this.engine = engine;
    this.selections = selections;
    this.plain = new SelectSeries(selections.subList(0, plainCount), Querier.SERIES_MAX, true);
    this.request = request;
  }

  static AggregateSeries readRequest(PromQl engine, WireReader in) throws IOException {
    return new AggregateSeries(engine, in.selections(), in.count(), in.bytes());
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Result run(ShardView shard, RequestBudget budget) {
    SelectedSeries all = shard.select(selections, Querier.SERIES_MAX, budget);
    boolean isKept = false;
    try {
      byte[] aggregates = engine.aggregate(request, all.series(), budget);
      List<List<SeriesView>> series =
          List.copyOf(all.series().subList(0, plain.selections().size()));
      isKept = !series.isEmpty();
      return new Result(
          new SelectedSeries(all.index(), series, isKept ? all::close : () -> {}), aggregates);
    } finally {
      if (!isKept) {
        all.close();
      }
    }
  }

  /** Returns the plain series that the rows do not replace; see {@link PromQl#computeColumns}. */
  SelectedSeries computeColumns(
      SelectedSeries all, RequestBudget budget, BiConsumer<Labels, byte[]> rows) {
    return new SelectedSeries(
        all.index(),
        engine.computeColumns(request, selections.size(), all.series(), budget, rows),
        () -> {});
  }

  @Override
  public void writeRequest(WireWriter out) throws IOException {
    out.selections(selections).number(plain.selections().size()).bytes(request);
  }

  @Override
  public void writeResult(Result result, WireWriter out) throws IOException {
    plain.writeResult(result.plain, out);
    out.bytes(result.aggregates);
  }

  @Override
  public Result readResult(WireReader in) throws IOException {
    return new Result(plain.readResult(in), in.bytes());
  }

  @Override
  public long index(Result result) {
    return result.plain.index();
  }

  @Override
  public void close(Result result) {
    result.plain.close();
  }
}
