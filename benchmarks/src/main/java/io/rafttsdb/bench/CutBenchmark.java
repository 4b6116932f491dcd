package io.rafttsdb.bench;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * How long apply is blocked with a million series, a tenth of which have no sample after the cut:
 * by a cut, by a head snapshot, and by head GC in total. Head GC is spread over thousands of log
 * entries.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Fork(value = 1, jvmArgsAppend = "-Xmx6g")
@Warmup(iterations = 1)
@Measurement(iterations = 3)
public class CutBenchmark {

  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final long BORDER_MS = 250_000 * RANGE_MS;
  private static final int SERIES_PER_REQUEST = 2_000;
  private static final Ulid PART = new Ulid(1, 1);

  /** With these facts a part leaves the memory at once, and no block need be written. */
  private static final BlockFacts NO_SAMPLES = new BlockFacts(new Digest(0, 0, 0, 0), 0, 0, 0, 0);

  /** Number of series. */
  @Param("1000000")
  int series;

  private Shard tsdb = new Shard();
  private long index;

  /** Fills an engine. */
  @Setup(Level.Iteration)
  public void fill() {
    tsdb = new Shard();
    tsdb.configure(new Settings(RANGE_MS, 0));
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int i = 0; i < series; i++) {
      Labels labels = BenchSeries.labels(i);
      batch.series(labels).sample(BORDER_MS - 20_000, i).sample(BORDER_MS - 10_000, i);
      if (i % 10 != 0) {
        batch.series(labels).sample(BORDER_MS + 10_000, i);
      }
      if (batch.rowCount() >= SERIES_PER_REQUEST) {
        append(batch.build());
      }
    }
    append(batch.series(BenchSeries.labels(1)).sample(BORDER_MS + RANGE_MS, 1).build());
  }

  private void append(SampleBatch batch) {
    tsdb.append(batch);
    tsdb.publish(++index);
  }

  /** Apply of the cut. */
  @Benchmark
  public CutResult cut() {
    CutResult result = tsdb.cut(BORDER_MS, PART);
    tsdb.publish(++index);
    return result;
  }

  /** A head snapshot. */
  @Benchmark
  public Object snapshot() {
    return tsdb.snapshot();
  }

  /** The cut, followed by enough empty entries to complete head GC. */
  @Benchmark
  public long gc() {
    cut();
    tsdb.built(PART, NO_SAMPLES);
    int entries = series / 256 + 12 * series / 512;
    for (int i = 0; i < entries; i++) {
      tsdb.publish(++index);
    }
    return tsdb.stats().bytes();
  }
}
