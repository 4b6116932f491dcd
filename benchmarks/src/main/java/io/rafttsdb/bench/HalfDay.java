package io.rafttsdb.bench;

import io.rafttsdb.promql.SeriesSource;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import java.io.IOException;
import java.nio.file.Files;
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

  private final BenchShard shard;

  HalfDay(int series) throws IOException, InterruptedException {
    shard = new BenchShard(Files.createTempDirectory("half-day"), new Settings(RANGE_MS, 0));
    BenchSeries feed =
        new BenchSeries(shard.tsdb(), series, new DevopsSeries.Values(0, series)::next, START_MS);
    for (int step = 0; step < STEPS; step++) {
      feed.write(step, series);
      if (shard.cut()) {
        shard.build();
      }
    }
    int _ = shard.tsdb().flushChunks();
  }

  /** Evaluates a query, and keeps the series that it selects open until it is done. */
  QueryResult evaluate(Function<SeriesSource, QueryResult> query) {
    List<SelectedSeries> open = new ArrayList<>();
    try {
      return query.apply(selections -> {
        open.add(shard.tsdb().select(selections, SERIES_MAX));
        return open.getLast().series();
      });
    } finally {
      open.forEach(SelectedSeries::close);
    }
  }

  @Override
  public void close() throws IOException {
    shard.close();
  }
}
