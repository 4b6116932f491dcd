package io.rafttsdb.node.query;

import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.query.ShardedStorage.Querier;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.SeriesSource;
import io.rafttsdb.promql.ShardedSource;
import io.rafttsdb.promql.value.PushDownDeclined;
import io.rafttsdb.promql.value.PushedRow;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the shards compute a query's aggregations. Local shards do that too, so that sums are
 * rounded alike on every node. Shards on other nodes also compute columns, which changes no result.
 * Thread-safe.
 */
final class PushDown implements MetricSource {
  private static final Logger log = LoggerFactory.getLogger(PushDown.class);

  private final PromQl engine;
  private final boolean isForced;
  private final LongAdder pushed = new LongAdder();
  private final LongAdder declined = new LongAdder();

  PushDown(PromQl engine, boolean isForced) {
    this.engine = engine;
    this.isForced = isForced;
  }

  /** While every node has every shard nothing travels, and sums keep Prometheus's rounding. */
  static boolean isNeeded(ShardedStorage storage) {
    return storage.placement().filter(table -> table.replicas() != Placement.ALL_NODES).isPresent();
  }

  boolean isOn(ShardedStorage storage) {
    return isForced || isNeeded(storage);
  }

  /**
   * Evaluates a query on a source that pushes down. If that is declined, it releases all that the
   * attempt has selected and charged, and returns nothing.
   *
   * @param additions overlays samples that are not stored yet
   */
  <T> Optional<T> attempt(
      String text,
      Querier querier,
      UnaryOperator<SeriesSource> additions,
      PooledBudget budget,
      Function<SeriesSource, T> evaluation) {
    long beforeBytes = budget.memory().usedBytes();
    Source source = new Source(text, querier, additions, true);
    try {
      T result = evaluation.apply(source);
      pushed.add(source.hasPushed ? 1 : 0);
      return Optional.of(result);
    } catch (PushDownDeclined e) {
      log.debug("retrying the query {} without push-down: {}", text, e.getMessage());
      declined.increment();
      querier.close();
      budget.release(budget.memory().usedBytes() - beforeBytes);
      return Optional.empty();
    }
  }

  /** A source for a query that this node aggregates alone. It is never declined. */
  SeriesSource withoutAggregations(
      String text, Querier querier, UnaryOperator<SeriesSource> additions) {
    return querier.getsColumns()
        ? new Source(text, querier, additions, false)
        : additions.apply(querier);
  }

  @Override
  public void collect(MetricSink sink) {
    String name = "raft_tsdb_pushdown_queries_total";
    String help =
        "Queries that asked the shards to aggregate, by result: pushed, or declined (evaluated again from the series).";
    sink.counter(name, help, pushed.sum(), "result", "pushed");
    sink.counter(name, help, declined.sum(), "result", "declined");
  }

  private final class Source implements ShardedSource {
    private final String text;
    private final Querier querier;
    private final UnaryOperator<SeriesSource> additions;
    private final boolean pushesAggregations;
    private final boolean pushesColumns;
    private boolean hasPushed;

    Source(
        String text,
        Querier querier,
        UnaryOperator<SeriesSource> additions,
        boolean pushesAggregations) {
      this.text = text;
      this.querier = querier;
      this.additions = additions;
      this.pushesAggregations = pushesAggregations;
      this.pushesColumns = querier.getsColumns();
    }

    @Override
    public boolean pushesAggregations() {
      return pushesAggregations;
    }

    @Override
    public void noteAggregation() {
      hasPushed = true;
    }

    @Override
    public boolean pushesColumns() {
      return pushesColumns;
    }

    @Override
    public String queryText() {
      return text;
    }

    @Override
    public boolean isStored(Selection selection) {
      return additions
          .apply(_ -> List.of(List.of()))
          .select(List.of(selection))
          .getFirst()
          .isEmpty();
    }

    @Override
    public List<List<SeriesView>> select(List<Selection> selections) {
      return additions.apply(querier).select(selections);
    }

    @Override
    public Selected selectAndAggregate(List<Selection> selections, int plainCount, byte[] request) {
      AggregateSeries aggregate = new AggregateSeries(engine, selections, plainCount, request);
      List<AggregateSeries.Result> ofShards = new ArrayList<>();
      List<PushedRow> rows = new ArrayList<>();
      long replacedCount = 0;
      if (pushesColumns) {
        for (EvaluateSeries.Result each :
            querier.ask(new EvaluateSeries(aggregate), EvaluateSeries.Result::seriesCount)) {
          ofShards.add(each.rest());
          rows.addAll(each.rows());
          replacedCount += each.seriesCount() - ShardedStorage.count(each.rest().plain());
        }
      } else {
        ofShards.addAll(querier.ask(aggregate, result -> ShardedStorage.count(result.plain())));
      }
      List<List<SeriesView>> stored =
          querier.merged(ofShards.stream().map(AggregateSeries.Result::plain).toList());
      return new Selected(
          additions.apply(_ -> stored).select(selections.subList(0, plainCount)),
          ofShards.stream().map(AggregateSeries.Result::aggregates).toList(),
          rows,
          replacedCount);
    }
  }
}
