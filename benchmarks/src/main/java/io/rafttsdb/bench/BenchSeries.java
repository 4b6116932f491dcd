package io.rafttsdb.bench;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Settings;
import java.util.Arrays;

/** A shard with the devops series, fed batch by batch. Each step advances sample time by 15 s. */
final class BenchSeries {

  static final long START_MS = 1_795_000_000_000L;
  static final long STEP_MS = Workload.STEP_MS;

  private final Shard tsdb;
  private final DevopsSeries.Values values;
  private final long startMs;
  private final long[] refs;
  private final SampleBatch.Builder batch = new SampleBatch.Builder();
  private long index;

  /** Writes nothing yet. */
  BenchSeries(Shard tsdb, DevopsSeries.Values values, long startMs) {
    this.tsdb = tsdb;
    this.values = values;
    this.startMs = startMs;
    this.refs = new long[values.count()];
  }

  /** A shard in memory in which step 0 is written, with the value 0. */
  BenchSeries(int series) {
    this(new Shard(), DevopsSeries.Values.fromZero(series), START_MS);
    tsdb.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
    for (int i = 0; i < series; i++) {
      batch.series(labels(i)).sample(START_MS, 0);
    }
    append(batch.build());
    lookUpRefs();
  }

  Shard tsdb() {
    return tsdb;
  }

  long ref(int series) {
    return refs[series];
  }

  /**
   * Builds a batch with one sample for each series in a range. Step 0 names them by labels, later
   * ones by ref.
   */
  SampleBatch next(int firstSeries, int seriesCount, int step) {
    for (int i = firstSeries; i < firstSeries + seriesCount; i++) {
      SampleBatch.Builder row = step == 0 ? batch.series(labels(i)) : batch.series(refs[i]);
      row.sample(startMs + step * STEP_MS, Double.doubleToRawLongBits(values.next(i)));
    }
    return batch.build();
  }

  /** Appends a step of all series, in batches of a size that divides their number. */
  void write(int step, int seriesPerBatch) {
    for (int first = 0; first < refs.length; first += seriesPerBatch) {
      append(next(first, seriesPerBatch, step));
    }
    if (step == 0) {
      lookUpRefs();
    }
  }

  private void lookUpRefs() {
    Arrays.setAll(refs, i -> tsdb.refOf(labels(i)));
  }

  void append(SampleBatch next) {
    tsdb.append(next);
    publish();
  }

  void publish() {
    tsdb.publish(++index);
  }

  static Labels labels(int series) {
    Labels.Builder labels = new Labels.Builder();
    DevopsSeries.labels(series).forEach(labels::set);
    return labels.build();
  }
}
