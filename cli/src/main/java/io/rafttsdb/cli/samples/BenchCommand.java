package io.rafttsdb.cli.samples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.cli.command.ArgumentTypes;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.ShutdownHook;
import io.rafttsdb.cli.samples.BenchLoad.BenchSeries;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.client.ClientOptions;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "bench",
    header = "Generates a load of writes and queries.",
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
    exitCodeList = {"0:every request succeeded", "2:invalid options", "5:some requests failed"})
public final class BenchCommand implements Callable<Integer>, ClusterOptions.ActsAsTenant {

  private static final Duration PRINTING_LIMIT = Duration.ofSeconds(5);
  private static final Duration WRITE_LIMIT = Duration.ofSeconds(30);
  private static final Duration QUERY_LIMIT = Duration.ofMinutes(2);
  private static final int RANGE_S = 3600;
  private static final int STEP_S = 60;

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
  @Mixin private CommandConsole console;

  private final InstantSource clock = InstantSource.system();
  private final CountDownLatch stop = new CountDownLatch(1);

  /** When the progress line was last made. */
  private long shownNanos;

  /** The loop of one thread, which runs until {@code stop} is released. */
  @FunctionalInterface
  private interface Work {
    void run() throws InterruptedException;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (series < 1 || batch < 1 || writers < 0 || readers < 0 || writers + readers == 0) {
      throw cluster.usage(
          "expected --series and --batch of at least 1, and --writers or --readers");
    }
    if (!writePath.matches("/[!-~]*")) {
      throw cluster.usage("--write-path: expected a path such as /api/v1/write, got " + writePath);
    }
    CountDownLatch printed = new CountDownLatch(1);
    try (HttpClient client = cluster.client().newHttpClient();
        ShutdownHook _ = new ShutdownHook("bench-end", () -> endEarly(printed))) {
      BenchLoad writes = new BenchLoad("write", "samples", client, cluster.client().identity());
      BenchLoad reads = new BenchLoad("query", "queries", client, cluster.client().identity());
      List<Work> works = works(writes, reads);
      long startNanos = System.nanoTime();
      List<Thread> threads = works.stream().map(this::start).toList();
      shownNanos = System.nanoTime();
      try (Progress _ = Progress.of(console.command(), () -> progress(writes, reads))) {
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
      List<BenchSeries> batches = new ArrayList<>();
      for (int at = start; at < end; at += batch) {
        batches.add(new BenchSeries(at, Math.min(end, at + batch)));
      }
      URI target = ClientOptions.resolve(cluster.client().url(), writePath);
      works.add(() -> write(writes, target, batches));
    }
    for (int i = 0; i < readers; i++) {
      works.add(() -> query(reads));
    }
    return works;
  }

  /** Writes one sample per series in every round, one request at a time. */
  private void write(BenchLoad load, URI target, List<BenchSeries> batches)
      throws InterruptedException {
    long lastMs = 0;
    long nextNanos = System.nanoTime();
    for (long round = 1; stop.getCount() > 0; round++) {
      lastMs = Math.max(lastMs + 1, clock.millis());
      for (BenchSeries each : batches) {
        if (stop.getCount() > 0) {
          load.send(
              HttpRequest.newBuilder(target)
                  .timeout(WRITE_LIMIT)
                  .header("Content-Type", "application/x-protobuf")
                  .header("Content-Encoding", "snappy")
                  .header("X-Prometheus-Remote-Write-Version", "0.1.0")
                  .POST(BodyPublishers.ofByteArray(each.request(lastMs, round))),
              each.count());
        }
      }
      long tookNanos = System.nanoTime() - nextNanos;
      nextNanos += Math.max(interval.toNanos(), tookNanos - interval.toNanos());
      boolean _ = stop.await(nextNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    }
  }

  /** Runs the queries round-robin, one at a time, over the last hour in 60 steps. */
  private void query(BenchLoad load) throws InterruptedException {
    for (int i = 0; stop.getCount() > 0; i++) {
      long now = clock.instant().getEpochSecond();
      String path =
          "/api/v1/query_range?query="
              + URLEncoder.encode(queries.get(i % queries.size()), UTF_8)
              + "&start="
              + (now - RANGE_S)
              + "&end="
              + now
              + "&step="
              + STEP_S;
      load.send(
          HttpRequest.newBuilder(ClientOptions.resolve(cluster.client().url(), path))
              .timeout(QUERY_LIMIT),
          1);
    }
  }

  private Thread start(Work work) {
    return Thread.ofPlatform()
        .name("bench")
        .daemon()
        .start(() -> {
          try {
            work.run();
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
    PrintWriter out = console.out();
    TextTable table = new TextTable(BenchLoad.HEAD);
    loads.forEach(load -> table.add(load.row(seconds)));
    table.print(out);
    loads.forEach(load -> load.printFirstFailure(out));
    out.flush();
  }

  private String progress(BenchLoad writes, BenchLoad reads) {
    long now = System.nanoTime();
    double seconds = Math.max(1e-3, (now - shownNanos) / 1e9);
    shownNanos = now;
    long failed = writes.failed() + reads.failed();
    return "bench: "
        + writes.progress(seconds)
        + "; "
        + reads.progress(seconds)
        + (failed == 0 ? "" : "; " + failed + " failed");
  }
}
