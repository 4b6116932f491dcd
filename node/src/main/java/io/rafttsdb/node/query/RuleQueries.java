package io.rafttsdb.node.query;

import io.rafttsdb.node.monitor.Deadline;
import io.rafttsdb.node.monitor.PooledBudget;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.PromQl.SeriesSource;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Samples.SampleKind;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Runs the queries of rules. They share limits and memory with other queries but have their own
 * permits, so that dashboards don't delay them. Thread-safe.
 */
public final class RuleQueries {

  private static final Duration MEMORY_WAIT = Duration.ofSeconds(10);

  /** Reserved before a query starts; it requests more as needed. */
  private static final long QUERY_BYTES = 64 << 10;

  private static final Reads.Demand LINEARIZABLE =
      new Reads.Demand(Reads.Consistency.LINEARIZABLE, null, "", null);

  private final Reads reads;
  private final PromQl engine;

  RuleQueries(Reads reads, PromQl engine) {
    this.reads = reads;
    this.engine = engine;
  }

  @FunctionalInterface
  public interface Work<T> {
    T with(View storage) throws ApiError, InterruptedException;
  }

  /** Runs work that sees all writes acknowledged before the call, using one read index. */
  public <T> T evaluate(Work<T> work) throws ApiError, InterruptedException {
    ShardedStorage storage = reads.view(LINEARIZABLE).storage();
    return reads
        .permits(Reads.Kind.RULE_GROUP)
        .call(QueryLimits.DEFAULT.timeout(), () -> work.with(new View(storage)));
  }

  /** The storage for the rules of one group. Not thread-safe. */
  public final class View {
    private final ShardedStorage storage;

    private View(ShardedStorage storage) {
      this.storage = storage;
    }

    /**
     * Evaluates an instant query.
     *
     * @param additions overlays samples that are not stored yet
     */
    public QueryResult instant(String text, long timeMs, UnaryOperator<SeriesSource> additions)
        throws ApiError, InterruptedException {
      try (PooledBudget budget = budget();
          ShardedStorage.Querier series = storage.querier(budget)) {
        Expr expr = engine.parse(text, budget);
        return engine.instant(expr, timeMs, additions.apply(series), QueryLimits.DEFAULT, budget);
      } catch (RuntimeException e) {
        throw ApiError.of(e);
      }
    }

    /** The series of these metrics that have a non-stale sample at exactly this time. */
    public Set<Labels> seriesAt(Collection<String> metrics, long timeMs)
        throws ApiError, InterruptedException {
      List<Selection> selections =
          metrics.stream()
              .map(name -> new Matcher(Matcher.Type.EQUAL, Labels.METRIC_NAME, name))
              .map(matcher -> new Selection(List.of(matcher), timeMs, timeMs))
              .toList();
      Set<Labels> found = new HashSet<>();
      try (PooledBudget budget = budget();
          ShardedStorage.Querier series = storage.querier(budget)) {
        for (List<SeriesView> ofMetric : series.select(selections)) {
          for (SeriesView each : ofMetric) {
            if (goesOnAt(each.samples(), timeMs)) {
              found.add(each.labels());
            }
          }
        }
        return found;
      } catch (RuntimeException e) {
        throw ApiError.of(e);
      }
    }

    private PooledBudget budget() throws InterruptedException {
      return new PooledBudget(
          reads.memory().take(QUERY_BYTES, MEMORY_WAIT),
          Deadline.after(QueryLimits.DEFAULT.timeout()));
    }

    private static boolean goesOnAt(SampleCursor samples, long timeMs) {
      return samples.seek(timeMs)
          && samples.timestampMs() == timeMs
          && (samples.kind() == SampleKind.FLOAT
              ? samples.valueBits() != Samples.STALE
              : !samples.histogram().isStale());
    }
  }
}
