package io.rafttsdb.bench;

import static io.rafttsdb.bench.GeneratedSeries.LONGEST_BLOCK_MS;

import com.typesafe.config.Config;
import io.rafttsdb.bench.ChurningWrites.Write;
import io.rafttsdb.bench.RunningContender.Scrape;
import io.rafttsdb.raft.log.DurableFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * {@code benchmarks/run history}: three nodes merge a large history, back it up and copy it to a
 * replacement, under writes. Fails if a write is refused or data is missing.
 */
final class HistoryBenchmark {

  private static final int NODES = 3;
  private static final int REPLACED = NODES - 1;
  private static final int CALM_SECONDS = 10;
  private static final long WRITES_START_MS = LargeHistory.END_MS + 2 * LONGEST_BLOCK_MS;

  /** Each node's sources and their merge, the backup, and one to spare. */
  private static final int COPIES_ON_DISK = 2 * NODES + 2;

  private record Phase(
      String name, long startNanos, long endNanos, double cpuSeconds, long bytes) {}

  private final LocalNodes nodes;
  private final LargeHistory history;
  private final Path source;
  private final Path backups;
  private final List<Phase> phases = new ArrayList<>();

  private HistoryBenchmark(LocalNodes nodes, LargeHistory history, Path home) throws IOException {
    this.nodes = nodes;
    this.history = history;
    this.source = home.resolve("source");
    this.backups = Files.createDirectories(home.resolve("backups"));
  }

  public static void main(String[] arguments) throws Exception {
    Arguments given = Arguments.parse(arguments, "--series", "--rate", "--java-options", "--data");
    LargeHistory history = new LargeHistory(given.number("--series", 280_000));
    Path home = given.path("--data", "data").resolve("history").toAbsolutePath();
    try (LocalNodes nodes = new LocalNodes(home, 1)) {
      long neededBytes = COPIES_ON_DISK * history.estimatedBytes();
      if (Files.getFileStore(home).getUsableSpace() < neededBytes) {
        throw new IOException(
            home
                + " needs "
                + Markdown.number(neededBytes / 1e9, 0)
                + " GB free; change --data or --series");
      }
      nodes.foundUnsplit(
          NODES,
          "-Xmx1g " + given.text("--java-options").orElse(""),
          "storage.block-range-factor = "
              + LargeHistory.RANGE_FACTOR
              + given
                  .text("--rate")
                  .map(rate -> ", storage.background-bytes-per-second = " + rate)
                  .orElse(""));
      new HistoryBenchmark(nodes, history, home).run();
    }
    try (DirectoryStream<Path> directories = Files.newDirectoryStream(home, Files::isDirectory)) {
      for (Path directory : directories) { // the logs stay
        DurableFiles.delete(directory);
      }
    }
  }

  private void run() throws IOException, InterruptedException, ExecutionException {
    load();
    long bytes = blocks(0).stream().mapToLong(block -> block.getLong("sizeBytes")).sum();
    LargeHistory.writeSuccessors(source);
    // Killing the leader, or a node that is written to, would fail writes with any size of history.
    nodes.command("move-leader", LocalNodes.name(0));
    ChurningWrites writes =
        new ChurningWrites(List.of(nodes.url(0), nodes.url(1)), WRITES_START_MS);
    try (writes) {
      measure("only writes", 0, () -> TimeUnit.SECONDS.sleep(CALM_SECONDS));
      measure("merge", bytes, this::merge);
      measure("backup", bytes, () -> nodes.command("backup", "--to=" + backups));
      nodes.wipe(REPLACED);
      measure("replacement", bytes, this::replace);
    } finally {
      print(writes);
    }
    checkFiles();
    for (int node = 0; node < NODES; node++) {
      history.check(nodes.url(node));
      writes.check(nodes.url(node));
    }
    nodes.command("verify", "--states-only", "--timeout=2m");
    if (writes.refused() > 0) {
      throw new IOException(writes.refused() + " writes were refused; the first are printed above");
    }
    System.out.println("all nodes have the same state, and no write was refused");
  }

  /**
   * Through all nodes at once, since an import mostly waits for the others' throttled downloads.
   */
  private void load() throws IOException, InterruptedException, ExecutionException {
    long startNanos = System.nanoTime();
    try (BlockImports imports = new BlockImports()) {
      for (int block = 0; block < LargeHistory.BLOCKS; block++) {
        imports.add(nodes.url(block % NODES), history.writeBlock(block, source));
      }
      System.out.printf(
          Locale.ROOT, "generated after %.0f s%n", (System.nanoTime() - startNanos) / 1e9);
      imports.await();
    }
    DurableFiles.delete(source);
    awaitBlocks(LargeHistory.BLOCKS);
    System.out.printf(
        Locale.ROOT,
        "imported after %.0f s, with %.0f s of the nodes' CPU time%n",
        (System.nanoTime() - startNanos) / 1e9,
        nodes.tree().cpuSeconds());
  }

  private void merge() throws IOException, InterruptedException {
    new NodeBlocks(nodes.url(0)).importFrom(source);
    awaitBlocks(1);
  }

  private void replace() throws IOException, InterruptedException {
    nodes.command("replace-node", LocalNodes.name(REPLACED));
    awaitBlocks(1);
  }

  private void awaitBlocks(int count) throws IOException, InterruptedException {
    for (int i = 0; i < NODES; i++) {
      int node = i;
      nodes.await(
          LocalNodes.name(node) + " to have the history in " + count + " blocks",
          () -> {
            List<? extends Config> blocks = blocks(node);
            return blocks.size() == count
                && blocks.stream().allMatch(block -> block.getBoolean("here"));
          });
    }
  }

  /** Those of the history. */
  private List<? extends Config> blocks(int node) throws IOException {
    return new NodeBlocks(nodes.url(node))
        .list().stream().filter(block -> block.getLong("minTimeMs") < LargeHistory.END_MS).toList();
  }

  private void measure(String name, long bytes, IngestRun.Action work)
      throws IOException, InterruptedException {
    double cpuSeconds = nodes.tree().cpuSeconds();
    long startNanos = System.nanoTime();
    work.run();
    long endNanos = System.nanoTime();
    phases.add(
        new Phase(name, startNanos, endNanos, nodes.tree().cpuSeconds() - cpuSeconds, bytes));
    System.out.printf(Locale.ROOT, "%s: %.0f s%n", name, (endNanos - startNanos) / 1e9);
  }

  private void print(ChurningWrites writes) {
    Markdown.header(
        "",
        List.of(
            "s",
            "CPU s of all nodes",
            "MB/s",
            "hours for 1 TB",
            "writes",
            "refused",
            "p50 / p99 / max ms"));
    for (Phase phase : phases) {
      double seconds = (phase.endNanos - phase.startNanos) / 1e9;
      double rate = phase.bytes / seconds;
      List<Write> due = writes.dueBetween(phase.startNanos, phase.endNanos);
      long[] latencies = due.stream().mapToLong(Write::latencyNanos).toArray();
      Markdown.row(
          phase.name,
          List.of(
              Markdown.number(seconds, 0),
              Markdown.number(phase.cpuSeconds, 0),
              rate == 0 ? "" : Markdown.number(rate / 1e6, 1),
              rate == 0 ? "" : Markdown.number(1e12 / rate / 3600, 1),
              Markdown.number(due.size(), 0),
              Markdown.number((double) due.stream().filter(write -> !write.isStored()).count(), 0),
              due.isEmpty()
                  ? ""
                  : Stream.of(0.5, 0.99, 1.0)
                      .map(share -> Markdown.number(IngestRun.percentileMs(latencies, share), 0))
                      .collect(Collectors.joining(" / "))));
    }
    System.out.println();
  }

  private void checkFiles() throws IOException {
    Config merged = blocks(REPLACED).getFirst();
    long samples = (long) history.series() * LargeHistory.SAMPLES_PER_SERIES;
    if (merged.getLong("series") != history.series() || merged.getLong("samples") != samples) {
      throw new IOException(
          "expected " + history.series() + " series and " + samples + " samples in " + merged);
    }
    Path block = nodes.data(REPLACED).resolve("shard-0/blocks").resolve(merged.getString("ulid"));
    try (Stream<Path> all = Files.list(backups);
        Stream<Path> segments = Files.list(block.resolve("chunks"))) {
      Path saved =
          all.map(backup -> backup.resolve(block.getFileName()))
              .filter(Files::isDirectory)
              .findFirst()
              .orElseThrow(() -> new IOException("the backup lacks the merged block"));
      for (Path file : Stream.concat(segments, Stream.of(block.resolve("index"))).toList()) {
        if (Files.mismatch(file, saved.resolve(block.relativize(file))) >= 0) {
          throw new IOException(file + " differs from its copy in " + saved);
        }
      }
    }
    System.out.printf(
        Locale.ROOT,
        "the backup and the replacement have the same block: %,d series, %,d samples, %.2f GB, with an index of %.2f GiB%n",
        history.series(),
        samples,
        merged.getLong("sizeBytes") / 1e9,
        Files.size(block.resolve("index")) / (double) (1 << 30));
    System.out.printf(
        Locale.ROOT,
        "the replacement downloaded %.2f GB; the writes have become %d blocks%n",
        Scrape.of(nodes.url(REPLACED)).value("raft_tsdb_pulled_bytes_total") / 1e9,
        new NodeBlocks(nodes.url(REPLACED))
            .list().stream().filter(each -> each.getLong("minTimeMs") >= WRITES_START_MS).count());
  }
}
