package io.rafttsdb.bench;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Settings;
import java.util.SplittableRandom;

/** A shard with the devops series, fed batch by batch. Each step advances sample time by 15 s. */
final class BenchSeries {

  static final long START_MS = 1_795_000_000_000L;
  static final long STEP_MS = Workload.STEP_MS;

  private final Shard tsdb = new Shard();
  private final long[] refs;
  private final double[] values;
  private final SplittableRandom random = new SplittableRandom(1);
  private final SampleBatch.Builder batch = new SampleBatch.Builder();
  private long index;

  BenchSeries(int series) {
    refs = new long[series];
    values = new double[series];
    tsdb.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
    for (int i = 0; i < series; i++) {
      batch.series(labels(i)).sample(START_MS, Double.doubleToRawLongBits(values[i]));
    }
    tsdb.append(batch.build());
    tsdb.publish(++index);
    for (int i = 0; i < series; i++) {
      refs[i] = tsdb.refOf(labels(i));
    }
  }

  Shard tsdb() {
    return tsdb;
  }

  /** Builds a batch with one sample for each series in a range. Steps count from 1. */
  SampleBatch next(int firstSeries, int seriesCount, int step) {
    for (int i = firstSeries; i < firstSeries + seriesCount; i++) {
      if (DevopsSeries.isCounter(i)) {
        values[i] += random.nextInt(1000);
      } else if (random.nextInt(10) != 0) {
        values[i] = Math.clamp(values[i] + random.nextInt(-200, 201) / 100.0, 0, 100);
      }
      batch.series(refs[i]);
      batch.sample(START_MS + step * STEP_MS, Double.doubleToRawLongBits(values[i]));
    }
    return batch.build();
  }

  void append(SampleBatch next) {
    tsdb.append(next);
    tsdb.publish(++index);
  }

  static Labels labels(int series) {
    Labels.Builder labels = new Labels.Builder();
    DevopsSeries.labels(series).forEach(labels::set);
    return labels.build();
  }
}
