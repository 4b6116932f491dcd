package io.rafttsdb.bench;

import io.rafttsdb.promql.PromQl.SeriesSource;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.storage.ChunksHead;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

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
  private final BenchSeries feed;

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
    feed = new BenchSeries(tsdb, new DevopsSeries.Values(0, series), START_MS);
    fill(series);
  }

  /** Evaluates a query, and keeps the series that it selects open until it is done. */
  QueryResult evaluate(Function<SeriesSource, QueryResult> query) {
    List<SelectedSeries> open = new ArrayList<>();
    try {
      return query.apply(selections -> {
        open.add(tsdb.select(selections, SERIES_MAX));
        return open.getLast().series();
      });
    } finally {
      open.forEach(SelectedSeries::close);
    }
  }

  private void fill(int series) throws IOException, InterruptedException {
    for (int step = 0; step < STEPS; step++) {
      feed.write(step, series);
      long timestampMs = START_MS + step * Workload.STEP_MS;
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
    feed.publish();
    for (ImmutableHead head : tsdb.immutableHeads()) {
      tsdb.built(ulid, builder.build(head));
    }
    tsdb.forget(ulid);
    feed.publish();
  }

  @Override
  public void close() throws IOException {
    tsdb.close();
    store.close();
    new LocalDisk().delete(directory);
  }
}
