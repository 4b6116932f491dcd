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
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the shards compute a query's aggregations. Local shards do that too, so that sums are
 * rounded alike on every node. Thread-safe.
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
    Source source = new Source(text, querier, additions);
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
    private boolean hasPushed;

    Source(String text, Querier querier, UnaryOperator<SeriesSource> additions) {
      this.text = text;
      this.querier = querier;
      this.additions = additions;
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
      hasPushed = true;
      List<AggregateSeries.Result> ofShards =
          querier.ask(
              new AggregateSeries(engine, selections, plainCount, request),
              result -> ShardedStorage.count(result.plain()));
      List<List<SeriesView>> stored =
          querier.merged(ofShards.stream().map(AggregateSeries.Result::plain).toList());
      return new Selected(
          additions.apply(_ -> stored).select(selections.subList(0, plainCount)),
          ofShards.stream().map(AggregateSeries.Result::aggregates).toList());
    }
  }
}
