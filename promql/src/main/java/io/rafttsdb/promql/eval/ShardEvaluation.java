package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.value.PushDownDeclined;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.promql.value.QueryException.InvalidQuery;
import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SeriesView;
import java.util.List;

/**
 * Answers a {@link PushedQuery} from the series of one shard. The answer starts with its outcome. A
 * failure's message follows, or else the number of series that stay in the shard and a section for
 * each {@link PartialAggregation}.
 */
public record ShardEvaluation(QueryHelpers helpers, long windowBytesMax, RequestBudget request) {
  static final int COMPUTED = 0;
  static final int DECLINED = 1;
  static final int LIMIT_EXCEEDED = 2;

  public byte[] answer(byte[] encoded, List<List<SeriesView>> selected) {
    Budget ofQuery = budget(0);
    try {
      return computed(PushedQuery.decode(encoded, ofQuery.costs()), selected);
    } catch (PushDownDeclined | EvaluationError | InvalidQuery e) {
      // Which error a query reports depends on the order of all series and operands.
      return failed(DECLINED, e);
    } catch (QueryLimitExceeded e) {
      return failed(LIMIT_EXCEEDED, e);
    } finally {
      ofQuery.dropAll();
    }
  }

  private byte[] computed(PushedQuery query, List<List<SeriesView>> selected) {
    PushPlan pushed = PushPlan.at(query.plan(request), query.positions(), selected.size());
    List<List<SeriesView>> series = pushed.inPlanOrder(selected);
    MetricNames names = new MetricNames(false, false);
    try (PushCodec.Writer out = new PushCodec.Writer(request)) {
      out.number(COMPUTED);
      out.number(selected.stream().skip(pushed.plainCount()).mapToLong(List::size).sum());
      for (PushPlan.Pushed each : pushed.aggregations) {
        Budget budget = budget(query.samplesMax());
        try (PushCodec.Writer section = new PushCodec.Writer(request)) {
          Evaluator evaluator =
              new Evaluator(
                  pushed.plan, series, ShardAnswers.NONE, budget, helpers, names, windowBytesMax);
          if (each.isInSubquery()) {
            evaluator.samples.enterSubquery();
          }
          new PartialAggregation(evaluator, each).compute(section);
          out.section(section);
        } finally {
          budget.dropAll();
        }
      }
      return out.toBytes();
    }
  }

  /** Only the request has a deadline. */
  private Budget budget(long samplesMax) {
    return new Budget(samplesMax, System.nanoTime() + Long.MAX_VALUE / 2, request);
  }

  private byte[] failed(int outcome, RuntimeException failure) {
    try (PushCodec.Writer out = new PushCodec.Writer(request)) {
      return out.number(outcome).text(String.valueOf(failure.getMessage())).toBytes();
    }
  }
}
