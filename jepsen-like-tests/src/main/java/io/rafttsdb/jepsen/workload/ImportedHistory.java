package io.rafttsdb.jepsen.workload;

import io.rafttsdb.cli.format.SampleBlocks;
import io.rafttsdb.client.SampleStream;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Action.View;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;

/** Some megabytes of samples that are in blocks alone, so that no log can bring them back. */
final class ImportedHistory {

  /** Older than the other imports, and within the retention until a run ends. */
  private static final Duration AGE = Duration.ofMinutes(30);

  private static final Metric METRIC = new Metric("jepsen_imported_history");
  private static final int BLOCKS = 4;
  private static final int SERIES = 100;
  private static final int SCRAPES_PER_BLOCK = 1_200;
  private static final long STEP_MS = 100;
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  private ImportedHistory() {}

  /** The nodes must be able to read the directory. */
  static void store(Client client, Path directory) throws IOException, InterruptedException {
    long startMs = client.clock().millis() - AGE.toMillis();
    Path blocks = Files.createDirectories(directory.resolve("blocks")).toAbsolutePath();
    Path scratch = Files.createDirectories(directory.resolve("samples"));
    for (int i = 0; i < BLOCKS; i++) {
      writeBlock(startMs + STEP_MS * SCRAPES_PER_BLOCK * i, scratch, blocks);
    }
    String path = "/api/v1/admin/tsdb/import?dir=" + NodeClient.encoded(blocks.toString());
    SettingsClient.await(
        "the history is imported", () -> client.nodes().getFirst().post(path, DEADLINE), "");
    client.observe("model", observed(BLOCKS * SERIES * SCRAPES_PER_BLOCK, 0));
  }

  private static void writeBlock(long startMs, Path scratch, Path blocks)
      throws IOException, InterruptedException {
    SampleBlocks samples = new SampleBlocks(scratch);
    for (int key = 0; key < SERIES; key++) {
      Labels labels = Labels.of(Labels.METRIC_NAME, METRIC.name(), Metric.KEY, "" + key);
      for (int scrape = 0; scrape < SCRAPES_PER_BLOCK; scrape++) {
        long timeMs = startMs + scrape * STEP_MS;
        samples.take(labels, timeMs, valueBits(key, timeMs));
      }
    }
    samples.make(block -> {
      var _ = block.writeTo(blocks);
    });
  }

  /** Compares every sample, bit for bit. */
  static Action read(NodeClient node) throws IOException, InterruptedException {
    int right = 0;
    int wrong = 0;
    try (SampleStream stream = node.stream(METRIC.query(), View.LINEARIZABLE, DEADLINE)) {
      while (stream.nextSeries()) {
        int key = Integer.parseInt(stream.labels().getOrDefault(Metric.KEY, "-1"));
        while (stream.next()) {
          if (stream.valueBits() == valueBits(key, stream.timestampMs())) {
            right++;
          } else {
            wrong++;
          }
        }
      }
    }
    return observed(right, wrong);
  }

  private static Action observed(int right, int wrong) {
    return new Action.Observed(
        "the imported history", right + " right samples and " + wrong + " wrong ones");
  }

  /** Random, so that no encoding makes the blocks small. */
  private static long valueBits(int key, long timeMs) {
    return Double.doubleToRawLongBits(new SplittableRandom(timeMs * SERIES + key).nextDouble());
  }
}
