package io.rafttsdb.bench;

import io.rafttsdb.bench.IngestRun.SeriesGroup;
import io.rafttsdb.node.text.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * {@code benchmarks/run latency}: small requests of one sender, or a few, that each wait for their
 * answer. Group commit must not slow them down. The systems take short turns.
 */
final class LatencyBenchmark {

  private static final Duration TURN = Duration.ofSeconds(1);

  /** Sender 0 writes to the leader. Each pauses between an answer and its next request. */
  private record Load(String name, int firstSender, int senders, int pauseMs) {}

  private static final List<Load> LOADS =
      List.of(
          new Load("one sender, to the leader", 0, 1, 0),
          new Load("one sender, to a follower", 1, 1, 0),
          new Load("one sender, pausing 10 ms", 0, 1, 10),
          new Load("four senders", 0, 4, 0),
          new Load("four senders, pausing 10 ms", 0, 4, 10));

  private static final Load WARM_UP = new Load("warm-up", 0, 3, 0);

  /** In the first minutes the JIT compilers compete with the requests for the cores. */
  private static final int WARM_UP_TURNS = 120;

  /** More than a sender's requests in one turn, which are a millisecond apart in sample time. */
  private static final int TURN_SAMPLE_MS = 20_000;

  private long timestampMs = InstantSource.system().millis() - Duration.ofDays(1).toMillis();

  private LatencyBenchmark() {}

  public static void main(String[] arguments) throws Exception {
    IngestOptions options = IngestOptions.parse(arguments, "latency.json", 5);
    List<RunningContender> systems = new ArrayList<>();
    try {
      for (Contender contender : options.present()) {
        systems.add(RunningContender.start(contender, options.data()));
      }
      LatencyBenchmark benchmark = new LatencyBenchmark();
      List<JsonObject> figures = benchmark.measure(systems, WARM_UP, WARM_UP_TURNS);
      for (Load load : LOADS) {
        figures.addAll(benchmark.measure(systems, load, options.rounds()));
      }
      options.writeOut("loads", figures);
    } finally {
      systems.forEach(RunningContender::close);
    }
  }

  private List<JsonObject> measure(List<RunningContender> systems, Load load, int turns)
      throws InterruptedException, ExecutionException {
    System.out.println(load.name);
    List<LongStream.Builder> latencies = systems.stream().map(_ -> LongStream.builder()).toList();
    for (int turn = 0; turn < turns; turn++) {
      timestampMs += TURN_SAMPLE_MS;
      for (int i = 0; i < systems.size(); i++) {
        takeTurn(systems.get(i), load, latencies.get(i));
      }
    }
    List<JsonObject> figures = new ArrayList<>();
    for (int i = 0; i < systems.size(); i++) {
      String name = systems.get(i).contender().name();
      long[] nanos = latencies.get(i).build().toArray();
      double p50Ms = IngestRun.percentileMs(nanos, 0.5);
      double p99Ms = IngestRun.percentileMs(nanos, 0.99);
      System.out.printf(
          Locale.ROOT,
          "  %-20s p50 %5.2f ms, p99 %5.1f ms, longest %5.1f ms, %,d requests%n",
          name,
          p50Ms,
          p99Ms,
          IngestRun.percentileMs(nanos, 1),
          nanos.length);
      figures.add(
          new JsonObject()
              .with("load", load.name)
              .with("system", name)
              .with("p50Ms", p50Ms)
              .with("p99Ms", p99Ms));
    }
    return figures;
  }

  private void takeTurn(RunningContender system, Load load, LongStream.Builder latencies)
      throws InterruptedException, ExecutionException {
    List<FutureTask<LongStream>> senders = new ArrayList<>();
    for (int i = 0; i < load.senders; i++) {
      int host = load.firstSender + i;
      senders.add(new FutureTask<>(() -> send(system.urlsOf(host), host, load.pauseMs)));
      Thread.ofPlatform().start(senders.getLast());
    }
    for (FutureTask<LongStream> sender : senders) {
      sender.get().forEach(latencies);
    }
  }

  private LongStream send(List<URI> urls, int host, int pauseMs)
      throws IOException, InterruptedException {
    SeriesGroup series =
        new SeriesGroup(host * DevopsSeries.SERIES_PER_HOST, DevopsSeries.SERIES_PER_HOST);
    LongStream.Builder latencies = LongStream.builder();
    long endNanos = System.nanoTime() + TURN.toNanos();
    try (Sender sender = new Sender(urls)) {
      for (int step = 0; step < TURN_SAMPLE_MS && System.nanoTime() - endNanos < 0; step++) {
        byte[] body = series.await(step, timestampMs + step);
        long startNanos = System.nanoTime();
        int _ = sender.write(body);
        latencies.add(System.nanoTime() - startNanos);
        series.sent();
        TimeUnit.MILLISECONDS.sleep(pauseMs);
      }
    }
    return latencies.build();
  }
}
