package io.rafttsdb.cli;

import io.rafttsdb.cli.BenchLoad.Latencies;
import io.rafttsdb.cli.Terminal.TextTable;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.http.HttpClient;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "bench",
    description = {
      "Puts load on a server that accepts remote write and PromQL: a cluster, or"
          + " Prometheus with --web.enable-remote-write-receiver. It writes the metric "
          + BenchLoad.METRIC
          + " and does not delete it afterwards. Ctrl-C stops it early."
    },
    footer = {
      "  raft-tsdb bench --series 100000 --interval 15s --duration 10m",
      "  raft-tsdb bench --interval 0s                   as fast as possible",
      "  raft-tsdb bench --writers 0 --readers 8 --query 'sum(up)'"
    },
    exitCodeList = {"0:every request succeeded", "2:wrong options", "5:some requests failed"})
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class BenchCommand implements Callable<Integer> {

  private static final Duration PRINTING_LIMIT = Duration.ofSeconds(5);
  private static final List<String> HEAD =
      List.of("LOAD", "REQUESTS", "FAILED", "RATE", "P50 ms", "P99 ms", "MAX ms");

  @Option(
      names = "--series",
      defaultValue = "10000",
      description = "Number of series (default: ${DEFAULT-VALUE}).")
  private int series;

  @Option(
      names = "--interval",
      paramLabel = "DURATION",
      converter = ArgumentTypes.DurationConverter.class,
      defaultValue = "1s",
      description =
          "Time between the samples of a series; 0s for no pause (default: ${DEFAULT-VALUE}).")
  private Duration interval;

  @Option(
      names = "--batch",
      defaultValue = "2000",
      description = "Samples per request (default: ${DEFAULT-VALUE}).")
  private int batch;

  @Option(
      names = "--writers",
      defaultValue = "4",
      description = "Concurrent write requests (default: ${DEFAULT-VALUE}).")
  private int writers;

  @Option(
      names = "--readers",
      defaultValue = "1",
      description = "Concurrent queries (default: ${DEFAULT-VALUE}).")
  private int readers;

  @Option(
      names = "--query",
      paramLabel = "EXPRESSION",
      description =
          "Query to run over the last hour in 60 steps; repeat it to run several in turn.")
  private List<String> queries =
      new ArrayList<>(
          List.of(
              BenchLoad.METRIC + "{host=\"host-7\",series=\"0\"}",
              "sum by (host) (rate(" + BenchLoad.METRIC + "{host=~\"host-1.*\"}[1m]))"));

  @Option(
      names = "--duration",
      paramLabel = "DURATION",
      defaultValue = "30s",
      description = "How long to run (default: ${DEFAULT-VALUE}).")
  private Duration duration;

  @Option(
      names = "--write-path",
      paramLabel = "PATH",
      defaultValue = "/api/v1/write",
      description = "The server's remote write path (default: ${DEFAULT-VALUE}).")
  private String writePath;

  @Mixin private ClusterOptions cluster;

  private final InstantSource clock = InstantSource.system();
  private final CountDownLatch stop = new CountDownLatch(1);

  /** The loop of one thread, which runs until {@code stop} is released. */
  @FunctionalInterface
  private interface Work {
    void run(CountDownLatch stop) throws InterruptedException;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (series < 1 || batch < 1 || writers < 0 || readers < 0 || writers + readers == 0) {
      throw cluster.usage(
          "expected --series and --batch of at least 1, and --writers or --readers");
    }
    if (!writePath.matches("/[!-~]*")) {
      throw cluster.usage("--write-path: expected one as /api/v1/write, got " + writePath);
    }
    CountDownLatch printed = new CountDownLatch(1);
    try (HttpClient client = cluster.client();
        ShutdownHook _ = new ShutdownHook("bench-end", () -> endEarly(printed))) {
      BenchLoad writes = new BenchLoad("write", "samples", client, cluster.authorization());
      BenchLoad reads = new BenchLoad("query", "queries", client, cluster.authorization());
      List<Work> works = works(writes, reads);
      long startNanos = System.nanoTime();
      List<Thread> threads = works.stream().map(this::start).toList();
      try (Progress _ = Progress.of(cluster.command(), new Rates(writes, reads)::text)) {
        boolean _ = stop.await(duration.toNanos(), TimeUnit.NANOSECONDS);
        stop.countDown();
        for (Thread thread : threads) {
          thread.join();
        }
      }
      print(List.of(writes, reads), (System.nanoTime() - startNanos) / 1e9);
      return writes.failed() + reads.failed() == 0 ? ExitCode.OK : ExitCode.NOT_DONE;
    } finally {
      printed.countDown();
    }
  }

  private List<Work> works(BenchLoad writes, BenchLoad reads) {
    List<Work> works = new ArrayList<>();
    for (int i = 0; i < writers; i++) {
      int start = (int) ((long) series * i / writers);
      int end = (int) ((long) series * (i + 1) / writers);
      works.add(
          new BenchLoad.Writer(writes, cluster.url().resolve(writePath), interval, clock)
                  .with(start, end, batch)
              ::run);
    }
    for (int i = 0; i < readers; i++) {
      works.add(new BenchLoad.Reader(reads, cluster.url(), queries, clock)::run);
    }
    return works;
  }

  private Thread start(Work work) {
    return Thread.ofPlatform()
        .name("bench")
        .daemon()
        .start(() -> {
          try {
            work.run(stop);
          } catch (InterruptedException e) {
            stop.countDown();
          }
        });
  }

  /** On Ctrl-C: delays the exit until the result table is printed. */
  private void endEarly(CountDownLatch printed) {
    stop.countDown();
    try {
      boolean _ = printed.await(PRINTING_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void print(List<BenchLoad> loads, double seconds) {
    PrintWriter out = cluster.out();
    TextTable table = new TextTable(HEAD);
    for (BenchLoad load : loads) {
      Latencies latencies = load.latencies();
      table.add(
          List.of(
              load.name(),
              Long.toString(latencies.count()),
              Long.toString(load.failed()),
              Humanize.count(load.units() / seconds) + " " + load.unit() + "/s",
              milliseconds(latencies.percentileMs(50)),
              milliseconds(latencies.percentileMs(99)),
              milliseconds(latencies.percentileMs(100))));
    }
    table.print(out);
    for (BenchLoad load : loads) {
      if (!load.problem().isEmpty()) {
        out.println(load.name() + ", first failure: " + load.problem());
      }
    }
    out.flush();
  }

  private static String milliseconds(double ms) {
    return String.format(Locale.ROOT, "%.1f", ms);
  }

  /** The progress line, with rates since the previous call. Not thread-safe. */
  private static final class Rates {

    private final BenchLoad writes;
    private final BenchLoad reads;
    private long lastNanos = System.nanoTime();
    private long lastSamples;
    private long lastQueries;

    Rates(BenchLoad writes, BenchLoad reads) {
      this.writes = writes;
      this.reads = reads;
    }

    String text() {
      long now = System.nanoTime();
      double seconds = Math.max(1e-3, (now - lastNanos) / 1e9);
      long samples = writes.units();
      long queries = reads.units();
      String text =
          ("bench: " + Humanize.count((samples - lastSamples) / seconds) + " samples/s")
              + (latency(writes) + "; " + Humanize.count((queries - lastQueries) / seconds))
              + (" queries/s" + latency(reads) + failures());
      lastNanos = now;
      lastSamples = samples;
      lastQueries = queries;
      return text;
    }

    private static String latency(BenchLoad load) {
      return String.format(
          Locale.ROOT,
          " (p50 %.1f ms, p99 %.1f ms)",
          load.latencies().percentileMs(50),
          load.latencies().percentileMs(99));
    }

    private String failures() {
      long failed = writes.failed() + reads.failed();
      return failed == 0 ? "" : "; " + failed + " failed";
    }
  }
}
