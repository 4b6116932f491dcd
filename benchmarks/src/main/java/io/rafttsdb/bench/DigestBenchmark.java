package io.rafttsdb.bench;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.model.SampleBatch;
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
import org.openjdk.jmh.annotations.Warmup;

/**
 * Time per sample of a leader's checksum of labels, in requests of 2,000 of 100,000 series. Each
 * replica's apply computes it once more. The rest of the digest is paid per request, not per
 * sample.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 2, time = 1)
@Measurement(iterations = 5, time = 1)
public class DigestBenchmark {

  private static final int SERIES = 100_000;
  private static final int SAMPLES_PER_REQUEST = 2_000;

  private Shard tsdb = new Shard();
  private final SampleBatch[] prepared = new SampleBatch[SERIES / SAMPLES_PER_REQUEST];

  /** Makes an engine and one request for every series. */
  @Setup
  public void prepare() {
    BenchSeries series = new BenchSeries(SERIES);
    tsdb = series.tsdb();
    for (int i = 0; i < prepared.length; i++) {
      prepared[i] = series.next(i * SAMPLES_PER_REQUEST, SAMPLES_PER_REQUEST, 1);
    }
  }

  /** Prepares them all for the log. */
  @Benchmark
  @OperationsPerInvocation(SERIES)
  public long checksum() {
    long sum = 0;
    for (SampleBatch batch : prepared) {
      sum += tsdb.forLog(batch, SERIES + 1).labelsChecksum();
    }
    return sum;
  }
}
