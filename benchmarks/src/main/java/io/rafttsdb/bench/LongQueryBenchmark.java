package io.rafttsdb.bench;

import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.value.QueryResult;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/** The long queries of {@code benchmarks/run queries}, without HTTP and on a fifth of the hosts. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(value = 1, jvmArgsAppend = "-Xmx2g")
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 1)
public class LongQueryBenchmark {

  private static final int SERIES = 20 * DevopsSeries.SERIES_PER_HOST;

  /** Name of a {@link BenchQuery}. */
  @Param({
    "single_12h",
    "cpu_max_all_8h",
    "double_groupby_12h",
    "rate_by_region_12h",
    "histogram_quantile_6h",
    "topk_6h",
    "regex_count_6h"
  })
  public String query = "";

  private final PromQl engine = new PromQl(QueryLimits.DEFAULT);
  private HalfDay data;
  private BenchQuery asked;
  private Expr expr;

  /** Fills the engine. */
  @Setup
  public void fill() throws IOException, InterruptedException {
    data = new HalfDay(SERIES);
    asked =
        BenchQuery.of(HalfDay.WORKLOAD).stream()
            .filter(each -> each.name().equals(query))
            .findFirst()
            .orElseThrow();
    expr = engine.parse(asked.text());
  }

  /** Deletes its files. */
  @TearDown
  public void delete() throws IOException {
    data.close();
  }

  /** From the selection to the result. */
  @Benchmark
  public QueryResult range() {
    long startMs = HalfDay.END_MS - asked.rangeMs();
    return data.evaluate(
        source -> engine.range(expr, startMs, HalfDay.END_MS, asked.stepMs(), source));
  }
}
