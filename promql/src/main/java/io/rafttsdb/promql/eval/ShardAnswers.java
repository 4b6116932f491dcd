package io.rafttsdb.promql.eval;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.value.Costs;
import io.rafttsdb.promql.value.PushDownDeclined;
import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The answers of all {@link ShardEvaluation}s of a query. They stay encoded until they are used.
 */
public final class ShardAnswers {
  public static final ShardAnswers NONE = new ShardAnswers(Map.of(), 0);

  private final Map<Integer, Sections> byPosition;
  private final long seriesCount;

  private record Sections(PushPlan.Pushed pushed, List<PushCodec.Reader> ofShards) {}

  private ShardAnswers(Map<Integer, Sections> byPosition, long seriesCount) {
    this.byPosition = byPosition;
    this.seriesCount = seriesCount;
  }

  /** Throws if a shard has declined, or has exceeded a limit. */
  public static ShardAnswers of(PushPlan plan, List<byte[]> answers, Costs costs) {
    costs.add((long) Kept.ENTRY_BYTES * plan.aggregations.size() * (answers.size() + 1));
    List<PushCodec.Reader> shards = answers.stream().map(PushCodec.Reader::new).toList();
    long seriesCount = 0;
    for (PushCodec.Reader in : shards) {
      seriesCount +=
          switch (in.count()) {
            case ShardEvaluation.COMPUTED -> in.number();
            case ShardEvaluation.LIMIT_EXCEEDED -> throw new QueryLimitExceeded(in.text());
            default -> throw new PushDownDeclined(in.text());
          };
    }
    Map<Integer, Sections> byPosition = new HashMap<>();
    for (PushPlan.Pushed each : plan.aggregations) {
      byPosition.put(
          each.position(),
          new Sections(each, shards.stream().map(PushCodec.Reader::section).toList()));
    }
    return new ShardAnswers(byPosition, seriesCount);
  }

  /** How many series the shards have selected only to aggregate them. */
  public long seriesCount() {
    return seriesCount;
  }

  boolean has(Aggregation aggregation) {
    return byPosition.containsKey(aggregation.span().start());
  }

  void merge(Evaluator evaluator, Aggregation aggregation, Grid grid, SeriesSink sink) {
    Sections sections = requireNonNull(byPosition.get(aggregation.span().start()));
    if (!grid.equals(sections.pushed.grid())) {
      throw new IllegalStateException(
          "the shards aggregated at " + sections.pushed.grid() + ", but the query needs " + grid);
    }
    new PartialAggregation(evaluator, sections.pushed)
        .merge(sections.ofShards.stream().map(PushCodec.Reader::copy).toList(), sink);
  }
}
