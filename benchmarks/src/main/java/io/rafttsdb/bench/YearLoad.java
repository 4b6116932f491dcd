package io.rafttsdb.bench;

import static io.rafttsdb.bench.GeneratedSeries.DAY_MS;
import static io.rafttsdb.bench.GeneratedSeries.LONGEST_BLOCK_MS;

import io.rafttsdb.bench.Contender.Tuned;
import io.rafttsdb.bench.RunningContender.Scrape;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.wire.Snappy;
import io.rafttsdb.wire.WriteMessage;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Gives all systems the {@link YearSeries} at once, while they are generated: our nodes import the
 * blocks, Prometheus opens them, and VictoriaMetrics gets their samples by remote write.
 */
final class YearLoad {

  /** In a system's directory once it is complete, with the size of the data. */
  private static final String LOADED = "loaded";

  private static final int MERGE_SECONDS_MAX = 600;

  private final List<RunningContender> nodes = new ArrayList<>();
  private final List<RunningContender> receivers = new ArrayList<>();
  private final WriteMessage message = new WriteMessage();
  private final Snappy snappy = new Snappy();
  private long samples;

  private YearLoad() {}

  static boolean isLoaded(Contender system, YearSeries series, Path data) throws IOException {
    Path file = RunningContender.home(system, data).resolve(LOADED);
    return Files.exists(file) && Files.readString(file).equals(series.toString());
  }

  /** Replaces the systems' directories, and leaves the systems stopped. */
  static void load(List<Tuned> systems, YearSeries series, Path data)
      throws IOException, InterruptedException, ExecutionException {
    Path source = data.resolve("source");
    DurableFiles.delete(source);
    new YearLoad().fillRunning(systems, series, data, source);
    for (Tuned system : systems) {
      Path home = RunningContender.home(system, data);
      if (system.base() instanceof Contender.Prometheus) {
        DurableFiles.delete(home);
        Files.move(source, Files.createDirectories(home.resolve("data")).resolve("data"));
      }
      Files.writeString(home.resolve(LOADED), series.toString());
    }
    DurableFiles.delete(source);
  }

  private void fillRunning(List<Tuned> systems, YearSeries series, Path data, Path source)
      throws IOException, InterruptedException, ExecutionException {
    try {
      for (Tuned system : systems) {
        if (system.base() instanceof Contender.RaftTsdb) {
          nodes.add(RunningContender.start(system, data));
        } else if (system.base() instanceof Contender.VictoriaMetrics) {
          receivers.add(RunningContender.start(system, data));
        }
      }
      try (BlockImports imports = new BlockImports()) {
        generate(series, source, imports);
        for (RunningContender receiver : receivers) {
          check(receiver, mergeAndCount(receiver.url()));
        }
        imports.await();
      }
      for (RunningContender node : nodes) {
        check(
            node,
            new NodeBlocks(node.url())
                .list().stream().mapToLong(block -> block.getLong("samples")).sum());
      }
    } finally {
      nodes.forEach(RunningContender::close);
      receivers.forEach(RunningContender::close);
    }
  }

  private void generate(YearSeries series, Path source, BlockImports imports)
      throws IOException, InterruptedException {
    List<GeneratedSeries> steady = series.steady();
    for (long fromMs = series.startMs(); fromMs < YearSeries.END_MS; ) {
      long upToMs = (fromMs / LONGEST_BLOCK_MS + 1) * LONGEST_BLOCK_MS;
      List<GeneratedSeries> all = new ArrayList<>(steady);
      all.addAll(series.podsIn(fromMs, upToMs));
      try (Sender sender = new Sender(receivers.stream().map(RunningContender::url).toList())) {
        Path block =
            GeneratedSeries.writeBlock(all, fromMs, upToMs, source, batch -> send(batch, sender));
        nodes.forEach(node -> imports.add(node.url(), block));
      }
      System.out.printf(
          Locale.ROOT,
          "generated %d days, %,d samples%n",
          (upToMs - series.startMs()) / DAY_MS,
          samples);
      fromMs = upToMs;
    }
  }

  private void send(SampleBatch batch, Sender sender) throws IOException, InterruptedException {
    samples += batch.sampleCount();
    if (receivers.isEmpty()) {
      return;
    }
    message.clear();
    for (int row = 0; row < batch.rowCount(); row++) {
      message.beginSeries();
      batch.definition(row).forEach(message::label);
      for (int i = batch.sampleStart(row); i < batch.sampleEnd(row); i++) {
        message.sample(batch.timestampMs(i), batch.valueBits(i));
      }
      message.endSeries();
    }
    byte[] plain = message.build();
    int _ = sender.write(snappy.compress(plain, plain.length));
  }

  /** Months that have passed would long have been merged. */
  private static long mergeAndCount(URI server) throws IOException, InterruptedException {
    String _ = HttpConnection.get(server, "/internal/force_flush");
    String _ = HttpConnection.get(server, "/internal/force_merge");
    for (int second = 0; second < MERGE_SECONDS_MAX; second += 2) {
      TimeUnit.SECONDS.sleep(2); // it caches its metrics for one
      Scrape metrics = Scrape.of(server);
      if (metrics.value("vm_active_force_merges") == 0) {
        return (long) metrics.value("vm_rows\\{type=\"storage/\\w+\"}");
      }
    }
    throw new IOException("VictoriaMetrics is still merging after " + MERGE_SECONDS_MAX + " s");
  }

  private void check(RunningContender system, long found) throws IOException {
    String name = system.contender().name();
    if (found != samples) {
      throw new IOException(
          name + " has " + found + " samples, expected " + samples + "; see its log");
    }
    System.out.printf(
        Locale.ROOT,
        "%s has all samples, after %.0f s of CPU time%n",
        name,
        system.tree().cpuSeconds());
  }
}
