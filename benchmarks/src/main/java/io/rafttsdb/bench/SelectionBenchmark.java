package io.rafttsdb.bench;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Selection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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
import org.openjdk.jmh.annotations.Warmup;

/**
 * How the cost of lookups in the Head grows with its size. The same 1,000 series are selected each
 * time; only the number of other series varies.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(value = 1, jvmArgsAppend = "-Xmx4g")
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
public class SelectionBenchmark {

  private static final int SELECTED = 1000;
  private static final int SERIES_MAX = 1_000_000;
  private static final long TIME_MS = BenchSeries.START_MS;

  /** Series of other metrics, each with a host of its own. */
  @Param({"1000", "100000", "1000000"})
  public int others;

  private final Shard tsdb = new Shard();
  private final Matcher up = new Matcher(Matcher.Type.EQUAL, Labels.METRIC_NAME, "up");
  private final List<Selection> ofUp = List.of(new Selection(List.of(up), 0, Long.MAX_VALUE));
  private final List<Selection> byWildcards =
      List.of(new Selection(List.of(up, wildcards()), 0, Long.MAX_VALUE));

  private static Matcher wildcards() {
    String alternatives =
        IntStream.range(0, SELECTED)
            .mapToObj(i -> "h.*-" + i + ".example")
            .collect(Collectors.joining("|"));
    return new Matcher(Matcher.Type.REGEX, "host", alternatives);
  }

  /** Fills the engine. */
  @Setup
  public void fill() {
    tsdb.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int i = 0; i < SELECTED + others; i++) {
      Labels.Builder labels = new Labels.Builder();
      labels.set(Labels.METRIC_NAME, i < SELECTED ? "up" : "other_" + i % 100);
      labels.set("host", "host-" + i + ".example");
      batch.series(labels.build()).sample(TIME_MS, 0);
    }
    tsdb.append(batch.build());
    tsdb.publish(1);
  }

  /** What Grafana asks for a variable: {@code label_values(up, host)}. */
  @Benchmark
  public List<String> labelValues() {
    return tsdb.labelValues("host", ofUp);
  }

  /** The names of the labels that a metric has. */
  @Benchmark
  public List<String> labelNames() {
    return tsdb.labelNames(ofUp);
  }

  /** Series by 1,000 alternatives with wildcards. */
  @Benchmark
  public int wildcardMatchers() {
    return tsdb.select(byWildcards, SERIES_MAX).series().getFirst().size();
  }
}
