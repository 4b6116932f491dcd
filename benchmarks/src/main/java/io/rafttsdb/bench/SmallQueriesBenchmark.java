package io.rafttsdb.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * {@code benchmarks/run small-queries}: the CPU time of all nodes for a linearizable query of one
 * series, with and without writes. Turns with queries alternate with turns without, whose cost is
 * subtracted. The JIT compilers are left out.
 */
final class SmallQueriesBenchmark {
  private static final String QUERY =
      "/api/v1/query?query="
          + URLEncoder.encode(
              DevopsSeries.labels(0).get("__name__") + "{hostname=\"host_0\"}", UTF_8);
  private static final PacedRun.Load WRITES =
      new PacedRun.Load(40, DevopsSeries.SERIES_PER_HOST, IngestOptions.CONNECTIONS_DEFAULT, 3);
  private static final Duration WARM_UP = Duration.ofSeconds(80);
  private static final int TURNS = 4;

  private final List<RunningContender> systems = new ArrayList<>();
  private final List<List<HttpConnection>> connections = new ArrayList<>();
  private final int rate;

  private SmallQueriesBenchmark(int rate) {
    this.rate = rate;
  }

  public static void main(String[] arguments) throws Exception {
    Arguments given = Arguments.parse(arguments, "--rate", "--systems", "--data");
    SmallQueriesBenchmark benchmark = new SmallQueriesBenchmark(given.number("--rate", 50));
    try {
      for (Contender each :
          IngestOptions.contenders(given, "--systems", "sharded-x3,raft-tsdb-x3")) {
        benchmark.systems.add(RunningContender.start(each, given.path("--data", "data")));
      }
      benchmark.run();
    } finally {
      benchmark.systems.forEach(RunningContender::close);
    }
  }

  private void run() throws IOException, InterruptedException, ExecutionException {
    List<PacedRun> writers = new ArrayList<>();
    for (RunningContender system : systems) {
      writers.add(new PacedRun(system::urlsOf, WRITES));
      writers.getLast().start(System.nanoTime(), InstantSource.system().millis());
      connections.add(new ArrayList<>());
      for (URI node : system.nodes()) {
        connections.getLast().add(new HttpConnection(node));
      }
    }
    System.out.println("warming up ...");
    TimeUnit.SECONDS.sleep(PacedRun.INTERVAL_SECONDS);
    long startNanos = System.nanoTime();
    for (int i = 0; System.nanoTime() - startNanos < WARM_UP.toNanos(); i++) {
      askAll(i);
    }
    measure("with writes", PacedRun.INTERVAL_SECONDS);
    for (PacedRun writer : writers) {
      writer.awaitEnd();
    }
    measure("without writes", PacedRun.INTERVAL_SECONDS / 2);
  }

  private void askAll(int number) throws IOException {
    for (List<HttpConnection> nodes : connections) {
      String answer = new String(nodes.get(number % nodes.size()).get(QUERY), UTF_8);
      if (!answer.contains("host_0")) {
        throw new IOException("the series is missing: " + answer);
      }
    }
  }

  private void measure(String name, int turnSeconds) throws IOException, InterruptedException {
    double[] seconds = new double[systems.size()];
    for (int turn = 0; turn < TURNS; turn++) {
      addCpu(seconds, -1);
      long startNanos = System.nanoTime();
      for (int i = 1; i <= rate * turnSeconds; i++) {
        askAll(i);
        TimeUnit.NANOSECONDS.sleep(startNanos + i * 1_000_000_000L / rate - System.nanoTime());
      }
      long tookNanos = System.nanoTime() - startNanos;
      addCpu(seconds, 2); // ends this turn, and begins the one that is subtracted
      TimeUnit.NANOSECONDS.sleep(tookNanos);
      addCpu(seconds, -1);
    }
    for (int i = 0; i < seconds.length; i++) {
      System.out.printf(
          Locale.ROOT,
          "%s, %s: %.2f CPU ms a query, %.2f of %s%n",
          systems.get(i).contender().name(),
          name,
          1e3 * seconds[i] / (TURNS * rate * turnSeconds),
          seconds[i] / seconds[seconds.length - 1],
          systems.getLast().contender().name());
    }
  }

  private void addCpu(double[] seconds, int factor) throws IOException {
    for (int i = 0; i < seconds.length; i++) {
      seconds[i] += factor * systems.get(i).tree().cpuSecondsWithoutCompilers();
    }
  }
}
