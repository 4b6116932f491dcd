package io.rafttsdb.promql;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.lang.management.ManagementFactory;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A query costs what its series contain, which here is a 2,500th of series times steps. */
class ShortLivedSeriesTest {

  private static final int PODS = 1_000;
  private static final int STEPS = 10 * PODS;
  private static final int VALUES = 4 * PODS;
  private static final long STEP_MS = 60_000;

  private static final MemorySource SOURCE = pods();

  private final PromQl engine =
      new PromQl(
          QueryLimits.DEFAULT,
          EnumSet.complementOf(
              EnumSet.of(Feature.DELAYED_NAME_REMOVAL, Feature.TYPE_AND_UNIT_LABELS)));

  /** One pod at a time. Each lives for two steps, and again half the range later. */
  private static MemorySource pods() {
    MemorySource source = new MemorySource();
    for (int pod = 0; pod < PODS; pod++) {
      Labels labels = Labels.of("instance", "i" + pod, "job", "j" + pod % 100, "le", "+Inf");
      for (Labels series :
          List.of(
              labels.with("__name__", "m"),
              labels.with("__name__", "target_info").with("x", "y"))) {
        for (long step = 5L * pod; step < STEPS; step += STEPS / 2) {
          source.add(series, step * STEP_MS, Double.doubleToRawLongBits(pod));
          source.add(series, (step + 1) * STEP_MS, Double.doubleToRawLongBits(pod + 0.5));
          source.add(series, (step + 2) * STEP_MS, Samples.STALE);
        }
      }
    }
    return source;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "m",
        "-clamp_min(m, time()) * 2",
        "timestamp(m)",
        "rate(m[3m])",
        "max_over_time(m[1m:1m])",
        "sum by (instance) (m)",
        "avg by (job) (m)",
        "stddev by (instance) (m)",
        "max by (instance) (m)",
        "count by (job) (m)",
        "quantile by (job) (0.5, m)",
        "count_values('v', m)",
        "topk(5, m)",
        "bottomk by (job) (1, m)",
        "limitk by (instance) (1, m)",
        "limit_ratio(1, m)",
        "m / m",
        "m / on (job) m",
        "m * on () group_left (x) target_info",
        "m + fill (0) m{job='j1'}",
        "m and m",
        "m unless m offset 2m",
        "m{job='j1'} or m",
        "label_replace(m, 'instance', '', '', '')",
        "histogram_quantile(0.5, m)",
        "histogram_quantiles(m, 'q', 0.5)",
        "info(m)"
      })
  void aQueryCostsWhatItsSeriesContain(String query) {
    assertCheap(query, SOURCE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sum by (instance) (m)", "avg by (job) (m)", "min by (instance) (m)"})
  void soDoesAnAggregationOnAShard(String query) {
    CountingBudget ofShard = new CountingBudget();
    assertCheap(query, new OneShard(query, engine, ofShard));
    assertThat(ofShard.peakBytes).isBetween(1L, 3L << 20);
  }

  private void assertCheap(String query, SeriesSource source) {
    CountingBudget request = new CountingBudget();
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    Expr expr = engine.parse(query);
    long beforeBytes = threads.getCurrentThreadAllocatedBytes();
    QueryResult result =
        engine.range(expr, 0, (STEPS - 1) * STEP_MS, STEP_MS, source, QueryLimits.DEFAULT, request);
    assertThat(threads.getCurrentThreadAllocatedBytes() - beforeBytes).isLessThan(20 << 20);
    assertThat(
            ((Value.Matrix) result.value()).series().stream().mapToInt(Value.Points::count).sum())
        .isEqualTo(VALUES);
    assertThat(result.stats().peakSamples()).isBetween((long) VALUES, 2L * STEPS + 3 * VALUES);
    assertThat(request.peakBytes).isLessThan(3 << 20);
    assertThat(request.checks).isLessThan(20);
  }

  private record OneShard(String queryText, PromQl engine, RequestBudget budget)
      implements ShardedSource {

    @Override
    public boolean isStored(Selection selection) {
      return true;
    }

    @Override
    public List<List<SeriesView>> select(List<Selection> selections) {
      return SOURCE.select(selections);
    }

    @Override
    public Selected selectAndAggregate(List<Selection> selections, int plainCount, byte[] request) {
      return new Selected(
          List.of(), List.of(engine.aggregate(request, select(selections), budget)));
    }
  }
}
