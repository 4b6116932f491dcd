package io.rafttsdb.node.query;

import io.rafttsdb.node.monitor.MemoryPool;
import io.rafttsdb.node.query.QueryEndpoint.SharedMemory;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.PromQl.SeriesSource;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * What rules ask of the storage: within the limits and the memory of all queries, but with permits
 * of their own, so that dashboards don't keep them waiting. For any number of threads.
 */
public final class RuleQueries {

  private static final Duration MEMORY_WAIT = Duration.ofSeconds(10);

  /** Set apart before a query begins; what it needs more it asks for. */
  private static final long QUERY_BYTES = 64 << 10;

  private static final Reads.Demand LINEARIZABLE =
      new Reads.Demand(Reads.Consistency.LINEARIZABLE, null, "", null);

  private final Reads reads;
  private final PromQl engine;
  private final QueryLimits limits;

  RuleQueries(Reads reads, PromQl engine, QueryLimits limits) {
    this.reads = reads;
    this.engine = engine;
    this.limits = limits;
  }

  public Expr parse(String expr) {
    return engine.parse(expr);
  }

  @FunctionalInterface
  public interface Work<T> {
    T with(View storage) throws ApiError, InterruptedException;
  }

  /** Has work done that sees everything acknowledged before the call, by a single read index. */
  public <T> T evaluate(Work<T> work) throws ApiError, InterruptedException {
    ShardedStorage storage = reads.view(LINEARIZABLE).storage();
    return reads
        .permits(Reads.Kind.RULE_GROUP)
        .call(limits.timeout(), () -> work.with(new View(storage)));
  }

  /** The storage for the rules of one group. For one thread. */
  public final class View {
    private final ShardedStorage storage;

    private View(ShardedStorage storage) {
      this.storage = storage;
    }

    /**
     * The value of an expression.
     *
     * @param additions what the storage does not have yet, over what it has
     */
    public QueryResult instant(Expr expr, long timeMs, UnaryOperator<SeriesSource> additions)
        throws ApiError, InterruptedException {
      try (MemoryPool.Share share = reads.memory().take(QUERY_BYTES, MEMORY_WAIT);
          ShardedStorage.Querier series = storage.querier(share)) {
        return engine.instant(
            expr, timeMs, additions.apply(series), limits, new SharedMemory(share));
      } catch (RuntimeException e) {
        throw ApiError.of(e);
      }
    }

    /** The series of some metrics that have a sample at exactly this time and do not end there. */
    public Set<Labels> seriesAt(Collection<String> metrics, long timeMs)
        throws ApiError, InterruptedException {
      List<Selection> selections =
          metrics.stream()
              .map(name -> new Matcher(Matcher.Type.EQUAL, Labels.METRIC_NAME, name))
              .map(matcher -> new Selection(List.of(matcher), timeMs, timeMs))
              .toList();
      Set<Labels> found = new HashSet<>();
      try (MemoryPool.Share share = reads.memory().take(QUERY_BYTES, MEMORY_WAIT);
          ShardedStorage.Querier series = storage.querier(share)) {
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

    private static boolean goesOnAt(SampleCursor samples, long timeMs) {
      return samples.seek(timeMs)
          && samples.timestampMs() == timeMs
          && (samples.kind() == SampleKind.FLOAT
              ? samples.valueBits() != Samples.STALE
              : !samples.histogram().isStale());
    }
  }
}
