package io.rafttsdb.bench;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import java.util.Arrays;
import java.util.function.IntToDoubleFunction;

/** A shard with the devops series, fed batch by batch. Each step advances sample time by 15 s. */
final class BenchSeries {

  static final long START_MS = 1_795_000_000_000L;
  static final long STEP_MS = Workload.STEP_MS;

  private final Shard tsdb;
  private final IntToDoubleFunction values;
  private final long startMs;
  private final long[] refs;
  private final SampleBatch.Builder batch = new SampleBatch.Builder();

  /**
   * Writes nothing yet.
   *
   * @param values gives the next value of a series, by its number
   */
  BenchSeries(Shard tsdb, int series, IntToDoubleFunction values, long startMs) {
    this.tsdb = tsdb;
    this.values = values;
    this.startMs = startMs;
    this.refs = new long[series];
  }

  /** A shard in memory in which step 0 is written, with the value 0. */
  BenchSeries(int series) {
    this(inMemory(), series, DevopsSeries.Values.fromZero(series)::next, START_MS);
    for (int i = 0; i < series; i++) {
      batch.series(labels(i)).sample(START_MS, 0);
    }
    append(batch.build());
    lookUpRefs();
  }

  /** An empty shard in memory. */
  static Shard inMemory() {
    Shard tsdb = new Shard();
    for (int version = 1; version <= ClusterVersions.KNOWN; version++) {
      tsdb.raiseClusterVersion(version);
    }
    tsdb.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
    return tsdb;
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
      row.sample(startMs + step * STEP_MS, Double.doubleToRawLongBits(values.applyAsDouble(i)));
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
    tsdb.publish(tsdb.publishedIndex() + 1);
  }

  /** Reads all samples of the first selection, and sums up their bits. */
  static long sum(SelectedSeries selected) {
    long sum = 0;
    for (SeriesView one : selected.series().getFirst()) {
      SampleCursor samples = one.samples();
      while (samples.next()) {
        sum += samples.valueBits();
      }
    }
    return sum;
  }

  static Labels labels(int series) {
    Labels.Builder labels = new Labels.Builder();
    DevopsSeries.labels(series).forEach(labels::set);
    return labels.build();
  }
}
