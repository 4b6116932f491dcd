package io.rafttsdb.bench;

import io.rafttsdb.bench.RunningContender.Scrape;
import io.rafttsdb.testing.CortexProcess;
import io.rafttsdb.testing.CortexProcess.Ports;
import io.rafttsdb.testing.Executable;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Three Cortex servers. Each passes the writes that it gets to the ingesters of all three. */
record Cortex(Executable program) implements Contender {

  /** Names the program. */
  static final String OPTION = "--cortex";

  private static final int SERVERS = 3;
  private static final Duration COPYING_MAX = Duration.ofSeconds(30);
  private static final long POLL_MS = 200;

  private static final List<String> FLAGS =
      List.of(
          // It gets the same requests as the other systems.
          "-auth.enabled=false",
          "-http.prometheus-http-prefix=",
          "-distributor.ha-tracker.enable=false",
          "-distributor.ha-tracker.enable-for-all-users=false",
          // It refuses nothing, even on a busy machine.
          "-distributor.ingestion-rate-limit=1000000000",
          "-distributor.ingestion-burst-size=1000000000",
          "-distributor.remote-timeout=1m",
          "-ingester.max-series-per-user=0",
          "-ingester.max-series-per-metric=0",
          "-querier.max-samples=2000000000",
          "-querier.max-fetched-chunks-per-query=0",
          "-server.http-write-timeout=2m",
          // The ingesters answer for all data, since no compactor lists the bucket's blocks.
          "-blocks-storage.tsdb.retention-period=87600h");

  static Cortex of(Arguments given) {
    return new Cortex(
        given
            .text(OPTION)
            .map(file -> new Executable(List.of(Path.of(file)), "no program " + file))
            .orElse(CortexProcess.PROGRAM.from("or name it with " + OPTION)));
  }

  @Override
  public String name() {
    return "cortex x" + SERVERS;
  }

  @Override
  public int copies() {
    return SERVERS;
  }

  @Override
  public List<List<String>> commands(Path data, int port) throws IOException {
    List<Ports> ports =
        IntStream.range(port, port + SERVERS)
            .mapToObj(http -> new Ports(http, http + 1000, http + SERVERS))
            .toList();
    List<List<String>> commands = new ArrayList<>();
    for (int i = 0; i < SERVERS; i++) {
      commands.add(CortexProcess.command(program.path().orElseThrow(), data, ports, i, FLAGS));
    }
    return commands;
  }

  @Override
  public String readyPath() {
    return "/ready";
  }

  /** A server that knows only two ingesters accepts writes too, but makes only two copies. */
  @Override
  public List<List<URI>> writeUrls(List<URI> servers) throws IOException {
    for (URI server : servers) {
      if (!CortexProcess.hasActiveIngesters(Scrape.of(server).text(), SERVERS)) {
        return List.of();
      }
    }
    return Contender.oneEach(servers, CortexProcess.WRITE_PATH);
  }

  /**
   * A write is answered once two ingesters have it. So the third may be late, and drops samples
   * that later ones have overtaken. That is how Cortex works, so it is printed and no error.
   */
  @Override
  public void checkCopies(List<URI> servers, int series) throws IOException, InterruptedException {
    checkCopies(servers, series, COPYING_MAX);
  }

  void checkCopies(List<URI> servers, int series, Duration waitMax)
      throws IOException, InterruptedException {
    long endNanos = System.nanoTime() + waitMax.toNanos();
    double stored = 0;
    double dropped = 0;
    for (URI server : servers) {
      Scrape metrics = Scrape.of(server);
      while (seriesIn(metrics) < series && System.nanoTime() - endNanos < 0) {
        TimeUnit.MILLISECONDS.sleep(POLL_MS);
        metrics = Scrape.of(server);
      }
      if (seriesIn(metrics) != series) {
        throw new IllegalStateException(
            "Cortex at " + server + " holds " + seriesIn(metrics) + " series, expected " + series);
      }
      stored += metrics.value("cortex_ingester_ingested_samples_total");
      dropped += metrics.value("cortex_ingester_ingested_samples_failures_total");
    }
    System.out.printf(
        Locale.ROOT,
        "    %s: each server holds all %,d series; together they stored %,.0f samples and dropped %,.0f%n",
        name(),
        series,
        stored,
        dropped);
  }

  private static long seriesIn(Scrape metrics) {
    return (long) metrics.value("cortex_ingester_memory_series");
  }

  @Override
  public boolean isLog(Path file) {
    return new Prometheus().isLog(file); // an ingester embeds its storage
  }
}
