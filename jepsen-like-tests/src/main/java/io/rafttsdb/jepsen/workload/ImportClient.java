package io.rafttsdb.jepsen.workload;

import io.rafttsdb.cli.format.SampleBlocks;
import io.rafttsdb.jepsen.history.Action.WriteTagged;
import io.rafttsdb.jepsen.history.TaggedSeries;
import io.rafttsdb.jepsen.history.TaggedSeries.Kind;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Imports small blocks: older than the run, beyond the retention, and overlapping the Head. */
final class ImportClient implements Worker {

  private static final Duration DEADLINE = Duration.ofSeconds(20);
  private static final int SERIES = 4;

  private record Turn(Kind kind, Duration age) {}

  private static final List<Turn> TURNS =
      List.of(
          new Turn(Kind.IMPORTED, Duration.ofMinutes(20)),
          new Turn(Kind.EXPIRED, Duration.ofHours(3)),
          new Turn(Kind.IMPORTED, Duration.ofMinutes(1)));

  private final Client client;
  private final Path directory;
  private int attempts;

  /** Advances only on success, so that faults can't starve one of the turns. */
  private int imported;

  /** The nodes must be able to read the directory. */
  ImportClient(Client client, Path directory) {
    this.client = client;
    this.directory = directory;
  }

  @Override
  public void step() throws InterruptedException {
    Turn turn = TURNS.get(imported % TURNS.size());
    long timeMs = client.clock().millis() - turn.age().toMillis();
    WriteTagged write = new WriteTagged(turn.kind(), 0, SERIES, timeMs);
    String path = "/api/v1/admin/tsdb/import?dir=" + NodeClient.encoded(block(write).toString());
    NodeClient node = client.anyNode();
    if (client.write(node, write, () -> node.change(path, DEADLINE)).isOk()) {
      imported++;
    }
  }

  /** Returns a new directory with one block. */
  private Path block(WriteTagged write) throws InterruptedException {
    Path home = directory.resolve(Integer.toString(++attempts)).toAbsolutePath();
    try {
      SampleBlocks samples = new SampleBlocks(Files.createDirectories(home.resolve("samples")));
      for (TaggedSeries series : write.series()) {
        String key = Integer.toString(series.key());
        samples.take(
            Labels.of(Labels.METRIC_NAME, write.kind().metric(), Metric.KEY, key),
            write.timeMs(),
            Double.doubleToRawLongBits(series.valueAt(write.timeMs())));
      }
      Path blocks = Files.createDirectories(home.resolve("blocks"));
      samples.make(block -> {
        var _ = block.writeTo(blocks);
      });
      return blocks;
    } catch (IOException e) {
      throw new UncheckedIOException("writing a block to " + home, e);
    }
  }
}
