package io.rafttsdb.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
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
  private static final Pattern NEWEST_SENT =
      Pattern.compile("highest_sent_timestamp_seconds\\{remote_name=\"([^\"]+)\".* (\\S+)");

  private final RunningContender prometheus;
  private final List<RunningContender> systems;

  private CatchUpBenchmark(RunningContender prometheus, List<RunningContender> systems) {
    this.prometheus = prometheus;
    this.systems = systems;
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Arguments given =
        Arguments.parse(arguments, "--series", "--seconds", "--rounds", "--systems", "--data");
    Contender sender = new Contender.Prometheus();
    if (!sender.takesPart()) {
      return;
    }
    Path data = given.path("--data", "data");
    List<RunningContender> systems = new ArrayList<>();
    HttpServer target = startTarget(given.number("--series", 20_000));
    try (RunningContender prometheus = RunningContender.start(sender, data.resolve("sender"))) {
      for (Contender each :
          IngestOptions.contenders(given.text("--systems").orElse("raft-tsdb-x3,baseline-x3"))) {
        if (each.takesPart()) {
          systems.add(RunningContender.start(each, data));
        }
      }
      CatchUpBenchmark benchmark = new CatchUpBenchmark(prometheus, systems);
      benchmark.configure(target.getAddress().getPort());
      for (int round = 1; round <= given.number("--rounds", 3); round++) {
        System.out.println("outage " + round);
        benchmark.stopSystemsFor(given.number("--seconds", 60));
        benchmark.awaitBacklog();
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

  private void stopSystemsFor(int seconds) throws IOException, InterruptedException {
    prometheus.signal("STOP"); // so that the outage begins and ends at the same sample for all
    systems.forEach(RunningContender::close);
    prometheus.signal("CONT");
    TimeUnit.SECONDS.sleep(seconds);
    prometheus.signal("STOP");
    for (RunningContender each : systems) {
      each.launch();
    }
    prometheus.signal("CONT");
  }

  /** Prints when each system has got a sample from after the outage. */
  private void awaitBacklog() throws IOException, InterruptedException {
    long outageEndMs = InstantSource.system().millis();
    long startNanos = System.nanoTime();
    Set<String> caughtUp = new HashSet<>();
    while (caughtUp.size() < systems.size()) {
      if (System.nanoTime() - startNanos > CATCH_UP_MAX.toNanos()) {
        throw new IllegalStateException(
            "after " + CATCH_UP_MAX + " only " + caughtUp + " have caught up; see the logs");
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MS);
      Matcher sent = NEWEST_SENT.matcher(RunningContender.Scrape.of(prometheus.url()).text());
      while (sent.find()) {
        if (Double.parseDouble(sent.group(2)) * 1000 > outageEndMs && caughtUp.add(sent.group(1))) {
          System.out.printf(
              Locale.ROOT,
              "  %s: caught up after %.1f s%n",
              sent.group(1),
              (System.nanoTime() - startNanos) / 1e9);
        }
      }
    }
  }
}
