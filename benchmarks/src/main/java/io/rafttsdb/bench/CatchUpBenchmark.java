package io.rafttsdb.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * {@code benchmarks/run catch-up}: how long a real Prometheus takes to deliver its backlog after an
 * outage. It sends to all systems at once.
 */
final class CatchUpBenchmark {
  private static final Duration CATCH_UP_MAX = Duration.ofMinutes(10);
  private static final long POLL_MS = 200;
  private static final long QUEUE_START_SECONDS = 2;
  private static final Pattern NEWEST_SENT =
      Pattern.compile("highest_sent_timestamp_seconds\\{remote_name=\"([^\"]+)\".* (\\S+)");
  private static final Pattern VALUE = Pattern.compile("\"value\":\\[[^,]+,\"([^\"]+)\"");

  private final RunningContender prometheus;
  private final List<RunningContender> systems;
  private final int series;

  /** Where Prometheus writes: the first leader of a cluster. */
  private final Map<RunningContender, URI> receivers;

  private CatchUpBenchmark(
      RunningContender prometheus, List<RunningContender> systems, int series) {
    this.series = series;
    this.prometheus = prometheus;
    this.systems = systems;
    this.receivers =
        systems.stream().collect(Collectors.toMap(each -> each, RunningContender::url));
  }

  public static void main(String[] arguments) throws Exception {
    Arguments given =
        Arguments.parse(arguments, "--series", "--seconds", "--rounds", "--systems", "--data");
    // If it is resharding a queue when an outage begins, it drops that queue after this deadline.
    Contender sender =
        new Contender.Tuned(
            new Contender.Prometheus(), "", List.of("--storage.remote.flush-deadline=1h"));
    if (!sender.takesPart()) {
      return;
    }
    Path data = given.path("--data", "data");
    List<RunningContender> systems = new ArrayList<>();
    int series = given.number("--series", 20_000);
    int outageSeconds = given.number("--seconds", 60);
    HttpServer target = startTarget(series);
    try (RunningContender prometheus = RunningContender.start(sender, data.resolve("sender"))) {
      for (Contender each :
          IngestOptions.contenders(given.text("--systems").orElse("raft-tsdb-x3,baseline-x3"))) {
        if (each.takesPart()) {
          systems.add(RunningContender.start(each, data));
        }
      }
      CatchUpBenchmark benchmark = new CatchUpBenchmark(prometheus, systems, series);
      benchmark.configure(target.getAddress().getPort());
      // Prometheus sends only what it scrapes once its queues have started.
      long startSeconds = InstantSource.system().instant().getEpochSecond() + QUEUE_START_SECONDS;
      for (int round = 1; round <= given.number("--rounds", 2); round++) {
        System.out.println("outage " + round);
        benchmark.stopSystemsFor(outageSeconds, round);
        long outageEndSeconds = InstantSource.system().instant().getEpochSecond();
        benchmark.awaitBacklog(outageEndSeconds);
        benchmark.checkSamples(startSeconds, outageEndSeconds);
      }
    } finally {
      systems.forEach(RunningContender::close);
      target.stop(0);
    }
  }

  private static HttpServer startTarget(int series) throws IOException {
    byte[] page =
        IntStream.range(0, series)
            .mapToObj(i -> "usage{host=\"" + i / 100 + "\",device=\"" + i % 100 + "\"} " + i + "\n")
            .collect(Collectors.joining())
            .getBytes(UTF_8);
    HttpServer target =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    target.createContext(
        "/metrics",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().add("Content-Type", "text/plain");
            exchange.sendResponseHeaders(200, page.length);
            exchange.getResponseBody().write(page);
          }
        });
    target.start();
    return target;
  }

  /** With the default backoff, chance would give one system a lead of up to five seconds. */
  private void configure(int targetPort) throws IOException, InterruptedException {
    StringBuilder config =
        new StringBuilder(
            """
            global: {scrape_interval: 1s}
            scrape_configs: [{job_name: hosts, static_configs: [{targets: ['127.0.0.1:%s']}]}]
            remote_write:
            """
                .formatted(targetPort));
    for (RunningContender each : systems) {
      config.append(
          "- {name: '%s', url: '%s', queue_config: {max_backoff: 100ms}}\n"
              .formatted(each.contender().name(), each.url()));
    }
    Files.writeString(prometheus.data().resolve("prometheus.yml"), config);
    prometheus.signal("HUP");
  }

  private void stopSystemsFor(int seconds, int round) throws IOException, InterruptedException {
    prometheus.signal("STOP"); // so that the outage begins and ends at the same sample for all
    systems.forEach(RunningContender::close);
    prometheus.signal("CONT");
    TimeUnit.SECONDS.sleep(seconds);
    prometheus.signal("STOP");
    // They take turns at starting first, in case that is an advantage.
    for (RunningContender each : round % 2 == 1 ? systems : systems.reversed()) {
      each.launch();
      restoreLeader(each);
    }
    prometheus.signal("CONT");
  }

  private URI receiverOf(RunningContender system) {
    return Objects.requireNonNull(receivers.get(system));
  }

  /** Otherwise chance would have one system forward its backlog, and the other not. */
  private void restoreLeader(RunningContender system) throws IOException, InterruptedException {
    URI receiver = receiverOf(system);
    if (system.url().equals(receiver)) {
      return;
    }
    String node = system.nodeName(receiver);
    int exitCode =
        new ProcessBuilder(
                system.contender().program().path().orElseThrow().toString(),
                "move-leader",
                node,
                "--url=http://" + receiver.getAuthority())
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start()
            .waitFor();
    if (exitCode != 0) {
      throw new IOException("move-leader " + node + " exited with code " + exitCode);
    }
  }

  /** Prints when each system has its backlog. Each has a thread, so none waits for another. */
  private void awaitBacklog(long outageEndSeconds) throws InterruptedException, ExecutionException {
    long startNanos = System.nanoTime();
    List<Callable<Double>> waits = new ArrayList<>();
    for (RunningContender each : systems) {
      waits.add(() -> secondsToCatchUp(each, outageEndSeconds, startNanos));
    }
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Double>> seconds = threads.invokeAll(waits);
      for (int i = 0; i < systems.size(); i++) {
        System.out.printf(
            Locale.ROOT,
            "  %s: caught up after %.1f s%n",
            systems.get(i).contender().name(),
            seconds.get(i).get());
      }
    }
  }

  private double secondsToCatchUp(RunningContender system, long outageEndSeconds, long startNanos)
      throws InterruptedException {
    IOException failure = null;
    while (System.nanoTime() - startNanos < CATCH_UP_MAX.toNanos()) {
      TimeUnit.MILLISECONDS.sleep(POLL_MS);
      try {
        if (hasCaughtUp(system, outageEndSeconds)) {
          return (System.nanoTime() - startNanos) / 1e9;
        }
      } catch (IOException e) {
        failure = e; // a system that is busy with its backlog may refuse a query
      }
    }
    throw new IllegalStateException(
        system.contender().name() + " has not caught up after " + CATCH_UP_MAX + "; see the logs",
        failure);
  }

  /** Fails unless each system has as many samples as Prometheus has scraped in this time. */
  private void checkSamples(long startSeconds, long endSeconds) throws IOException {
    String query =
        "sum(count_over_time(usage[" + (endSeconds - startSeconds) + "s] @ " + endSeconds + "))";
    long scraped = count(prometheus.url(), query);
    for (RunningContender each : systems) {
      long stored = count(receiverOf(each), query);
      if (stored != scraped || stored == 0) {
        throw new IllegalStateException(
            each.contender().name() + " has " + stored + " of " + scraped + " samples");
      }
    }
    System.out.printf(Locale.ROOT, "  each has all %,d samples so far%n", scraped);
  }

  /**
   * Prometheus sends a series in order, so the backlog has arrived once all have a later sample.
   * That query is costly, and waits until the first such sample was sent.
   */
  private boolean hasCaughtUp(RunningContender system, long outageEndSeconds) throws IOException {
    return NEWEST_SENT
            .matcher(RunningContender.Scrape.of(prometheus.url()).text())
            .results()
            .anyMatch(sent ->
                sent.group(1).equals(system.contender().name())
                    && Double.parseDouble(sent.group(2)) > outageEndSeconds)
        && count(receiverOf(system), "count(timestamp(usage) > " + outageEndSeconds + ")")
            == series;
  }

  /** The result of a query that has one number, or 0 if it has none. */
  private static long count(URI server, String query) throws IOException {
    Matcher value =
        VALUE.matcher(
            HttpConnection.get(
                server, "/api/v1/query?nocache=1&query=" + URLEncoder.encode(query, UTF_8)));
    return value.find() ? (long) Double.parseDouble(value.group(1)) : 0;
  }
}
