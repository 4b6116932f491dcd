package io.rafttsdb.bench;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/** Reading a shard that has only a mapped block of 2 hours: 200 hosts with 100 series each. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(value = 1, jvmArgsAppend = "-Xmx1g")
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
public class BlockBenchmark {

  private static final int SERIES = 20_000;
  private static final int HOSTS = SERIES / DevopsSeries.SERIES_PER_HOST;
  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final int STEPS = (int) (RANGE_MS / Workload.STEP_MS);
  private static final long START_MS = BenchSeries.START_MS / RANGE_MS * RANGE_MS;

  private final List<Matcher> oneSeries =
      List.of(equal("__name__", "cpu_usage_user"), equal("hostname", "host_7"));
  private final List<Matcher> oneRegion =
      List.of(
          equal("__name__", "net_bytes_recv"),
          equal("interface", "eth0"),
          equal("region", "us-east-1"),
          equal("job", "devops"));
  private final List<Matcher> hostsByRegex =
      List.of(equal("__name__", "cpu_usage_user"), matching("hostname", "host_1[0-9]+"));
  private final List<Matcher> namesByRegex =
      List.of(matching("__name__", "cpu_usage_(user|system|idle)"), matching("rack", ".+"));
  private final List<Matcher> gauge = List.of(equal("__name__", "cpu_usage_user"));

  private BenchShard once;

  /** Has the same samples in two blocks. */
  private BenchShard twice;

  private static Matcher equal(String name, String value) {
    return new Matcher(Matcher.Type.EQUAL, name, value);
  }

  private static Matcher matching(String name, String pattern) {
    return new Matcher(Matcher.Type.REGEX, name, pattern);
  }

  /** Writes the blocks. */
  @Setup
  public void write() throws IOException, InterruptedException {
    Shard source = BenchSeries.inMemory();
    BenchSeries feed =
        new BenchSeries(source, SERIES, new DevopsSeries.Values(0, SERIES)::next, START_MS);
    for (int step = 0; step < STEPS; step++) {
      feed.write(step, SERIES);
    }
    once = new BenchShard(Files.createTempDirectory("once"), new Settings(RANGE_MS, 0));
    once.importHeadOf(source);
    twice = new BenchShard(Files.createTempDirectory("twice"), new Settings(RANGE_MS, 0));
    twice.importHeadOf(source);
    twice.importHeadOf(source);
  }

  /** Deletes them. */
  @TearDown
  public void delete() throws IOException {
    once.close();
    twice.close();
  }

  private static SelectedSeries select(BenchShard shard, List<Matcher> matchers) {
    Selection selection = new Selection(matchers, START_MS, START_MS + RANGE_MS);
    return shard.tsdb().select(List.of(selection), SERIES);
  }

  private int count(List<Matcher> matchers) {
    try (SelectedSeries selected = select(once, matchers)) {
      return selected.series().getFirst().size();
    }
  }

  private long sumOfGauge(BenchShard shard) {
    try (SelectedSeries selected = select(shard, gauge)) {
      return BenchSeries.sum(selected);
    }
  }

  /** Two postings lists, one series in common. */
  @Benchmark
  public int selectOneSeries() {
    return count(oneSeries);
  }

  /** Four postings lists, the longest of all series; 23 series. */
  @Benchmark
  public int selectOneRegion() {
    return count(oneRegion);
  }

  /** A regular expression over 200 values; 110 series. */
  @Benchmark
  public int selectHostsByRegex() {
    return count(hostsByRegex);
  }

  /** Regular expressions over metric names, and over a label that all have; 600 series. */
  @Benchmark
  public int selectNamesByRegex() {
    return count(namesByRegex);
  }

  /** Time per sample to select and decode 200 series. */
  @Benchmark
  @OperationsPerInvocation(HOSTS * STEPS)
  @OutputTimeUnit(TimeUnit.NANOSECONDS)
  public long decode() {
    return sumOfGauge(once);
  }

  /** Time per returned sample to merge two blocks that hold the same samples. */
  @Benchmark
  @OperationsPerInvocation(HOSTS * STEPS)
  @OutputTimeUnit(TimeUnit.NANOSECONDS)
  public long decodeMerged() {
    return sumOfGauge(twice);
  }
}
