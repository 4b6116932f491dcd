package io.rafttsdb.bench;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongToDoubleFunction;

/** A series that is generated as time goes on, for histories that do not fit in memory. */
final class GeneratedSeries {

  static final long MINUTE_MS = 60_000;
  static final long HOUR_MS = 60 * MINUTE_MS;
  static final long DAY_MS = 24 * HOUR_MS;

  /** The longest range to which blocks are merged. */
  static final long LONGEST_BLOCK_MS = 512 * HOUR_MS;

  private final Labels labels;
  private final long endMs;
  private final long stepMs;
  private final LongToDoubleFunction values;
  private long nextMs;

  /** Times are whole seconds. {@code values} is called once for each scrape, in order. */
  GeneratedSeries(
      Labels labels, long fromMs, long endMs, long stepMs, LongToDoubleFunction values) {
    this.labels = labels;
    this.nextMs = fromMs;
    this.endMs = endMs;
    this.stepMs = stepMs;
    this.values = values;
  }

  interface Receiver {
    void take(SampleBatch samples) throws IOException, InterruptedException;
  }

  /** Adds a row with the samples before that time which have not been taken yet. */
  void takeUpTo(long upToMs, SampleBatch.Builder batch) {
    batch.series(labels);
    for (; nextMs < Math.min(upToMs, endMs); nextMs += stepMs) {
      batch.sample(
          nextMs + delayMs(nextMs), Double.doubleToRawLongBits(values.applyAsDouble(nextMs)));
    }
  }

  /** One scrape in 32 is a few milliseconds late, for all series of its target alike. */
  private static long delayMs(long dueMs) {
    long drawn = new SplittableRandom(dueMs).nextInt(4 * 32);
    return drawn < 4 ? 3 + drawn : 0;
  }

  /**
   * Writes the samples of [fromMs, upToMs) as one XOR block into a directory, and returns the
   * block. They pass through a Head with the usual block range, so the chunks are those of a real
   * server.
   *
   * @param copy gets the same samples, an hour at a time
   */
  static Path writeBlock(
      List<GeneratedSeries> all, long fromMs, long upToMs, Path directory, Receiver copy)
      throws IOException, InterruptedException {
    ArrayDeque<GeneratedSeries> waiting =
        new ArrayDeque<>(
            all.stream().sorted(Comparator.comparingLong(each -> each.nextMs)).toList());
    List<GeneratedSeries> alive = new ArrayList<>();
    try (Shard shard = new Shard()) {
      shard.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
      for (long hourEndMs = fromMs + HOUR_MS; hourEndMs <= upToMs; hourEndMs += HOUR_MS) {
        while (!waiting.isEmpty() && waiting.peek().nextMs < hourEndMs) {
          alive.add(waiting.remove());
        }
        SampleBatch.Builder builder = new SampleBatch.Builder();
        for (GeneratedSeries series : alive) {
          series.takeUpTo(hourEndMs, builder);
        }
        alive.removeIf(series -> series.nextMs >= series.endMs);
        SampleBatch batch = builder.build();
        AppendResult result = shard.append(batch);
        if (!(result instanceof AppendResult.Applied applied) || applied.refusedCount() > 0) {
          throw new IllegalStateException("generated samples were refused: " + result);
        }
        shard.publish(shard.publishedIndex() + 1);
        copy.take(batch);
      }
      Ulid name = new Ulid(upToMs << 16, 1);
      try (ShardSnapshot snapshot = shard.snapshot()) {
        snapshot.writeBlocks(Files.createDirectories(directory), name);
      }
      return directory.resolve(name.toString());
    }
  }

  static String hex(SplittableRandom random, int bytes) {
    byte[] drawn = new byte[bytes];
    random.nextBytes(drawn);
    return HexFormat.of().formatHex(drawn);
  }
}
