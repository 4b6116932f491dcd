package io.rafttsdb.storage;

import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.model.AppendResult;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.shard.part.Blocks;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Builds a block from samples in any order, holding them in memory until written. Not thread-safe.
 */
public final class SampleBlock implements AutoCloseable {

  /** Longest time from the oldest to the newest sample. */
  public static final Duration SPAN_MAX = Duration.ofDays(31);

  private final Shard samples = new Shard();
  private long batches;

  public SampleBlock() {
    samples.configure(new Settings(SPAN_MAX.toMillis(), SPAN_MAX.toMillis()));
  }

  /**
   * Adds samples. The result lists the rejected ones, such as another value for a stored timestamp.
   */
  public AppendResult add(SampleBatch batch) {
    AppendResult result = samples.append(batch);
    samples.publish(++batches);
    return result;
  }

  /**
   * Writes and forces the block as subdirectory {@code name} of an existing directory. Returns
   * false, and writes no block, if there are no samples.
   */
  public boolean writeTo(Path directory, Ulid name) throws IOException, InterruptedException {
    try (TsdbSnapshot snapshot = samples.snapshot()) {
      List<Ulid> written =
          snapshot.writeBlocks(
              new LocalDisk(), directory, Blocks.NONE, Optional.of(name), Pace.UNBOUNDED);
      return !written.isEmpty();
    }
  }

  @Override
  public void close() throws IOException {
    samples.close();
  }
}
