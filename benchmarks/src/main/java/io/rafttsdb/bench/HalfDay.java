package io.rafttsdb.bench;

import io.rafttsdb.promql.PromQl.SeriesSource;
import io.rafttsdb.storage.ChunksHead;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.compact.Compactor;
import io.rafttsdb.storage.compact.PacedDisk.Pace;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.part.PartBuilder;
import io.rafttsdb.storage.part.PartStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A shard with 12.5 hours of devops series, in 2-hour blocks and the Head. */
final class HalfDay implements AutoCloseable {

  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;

  /** The workload that this data resembles. */
  static final Workload WORKLOAD = Workload.ALL.getLast();

  private static final int STEPS = WORKLOAD.samplesPerSeries();
  private static final int SERIES_MAX = 1_000_000;
  private static final long START_MS = BenchSeries.START_MS / RANGE_MS * RANGE_MS;

  /** Timestamp of the newest sample. */
  static final long END_MS = START_MS + (STEPS - 1) * Workload.STEP_MS;

  private final Path directory;
  private final PartStore store;
  private final PartBuilder builder;
  private final Shard tsdb;
  private long index;

  HalfDay(int series) throws IOException, InterruptedException {
    LocalDisk disk = new LocalDisk();
    directory = Files.createTempDirectory("half-day");
    Path blocks = Files.createDirectory(directory.resolve("blocks"));
    store =
        PartStore.open(
            new BlockDirectory(blocks, disk),
            Runnable::run,
            refused -> {
              throw new IllegalStateException(refused.toString(), refused.reason());
            });
    builder = new PartBuilder(store, new Compactor(disk, blocks, Pace.UNBOUNDED), _ -> {});
    tsdb = Shard.empty(new ChunksHead(directory.resolve("chunks_head"), Runnable::run), store);
    tsdb.configure(new Settings(RANGE_MS, 0));
    fill(series);
  }

  /** A source for one query. The caller closes it. */
  Source source() {
    return new Source(tsdb);
  }

  /** Keeps the selected series open until it is closed. */
  static final class Source implements SeriesSource, AutoCloseable {
    private final Shard tsdb;
    private @Nullable SelectedSeries selected;

    private Source(Shard tsdb) {
      this.tsdb = tsdb;
    }

    @Override
    public List<List<SeriesView>> select(List<Selection> selections) {
      SelectedSeries captured = tsdb.select(selections, SERIES_MAX);
      selected = captured;
      return captured.series();
    }

    @Override
    public void close() {
      if (selected != null) {
        selected.close();
      }
    }
  }

  private void fill(int series) throws IOException, InterruptedException {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    DevopsSeries.Values values = new DevopsSeries.Values(0, series);
    long[] refs = new long[series];
    for (int step = 0; step < STEPS; step++) {
      long timestampMs = START_MS + step * Workload.STEP_MS;
      values.step();
      for (int i = 0; i < series; i++) {
        SampleBatch.Builder row =
            step == 0 ? batch.series(BenchSeries.labels(i)) : batch.series(refs[i]);
        row.sample(timestampMs, Double.doubleToRawLongBits(values.get(i)));
      }
      tsdb.append(batch.build());
      tsdb.publish(++index);
      for (int i = 0; step == 0 && i < series; i++) {
        refs[i] = tsdb.refOf(BenchSeries.labels(i));
      }
      long cutMs = (timestampMs - RANGE_MS / 2) / RANGE_MS * RANGE_MS;
      if (cutMs > Math.max(START_MS, tsdb.cutUpToMs())) {
        cut(cutMs);
      }
    }
    int _ = tsdb.flushChunks();
  }

  private void cut(long upToMs) throws IOException, InterruptedException {
    Ulid ulid = new Ulid(upToMs, 0);
    tsdb.cut(upToMs, ulid);
    tsdb.publish(++index);
    for (ImmutableHead head : tsdb.immutableHeads()) {
      tsdb.built(ulid, builder.build(head));
    }
    tsdb.forget(ulid);
    tsdb.publish(++index);
  }

  @Override
  public void close() throws IOException {
    tsdb.close();
    store.close();
    new LocalDisk().delete(directory);
  }
}
