package io.rafttsdb.bench;

import io.rafttsdb.bench.RunningContender.Scrape;
import io.rafttsdb.node.text.JsonObject;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * {@code benchmarks/run paced}: what everyday load costs, minute by minute. All systems get the
 * same stream at the same time, so a change in the machine's speed affects all alike.
 */
final class PacedBenchmark {

  /** Between the streams, or each request would compete with its twin for a core. */
  private static final long STAGGER_NANOS = TimeUnit.MILLISECONDS.toNanos(137);

  /** A system under load, with its CPU time at the start and after each minute. */
  private record Measured(
      RunningContender system, PacedRun run, List<Double> cpuSeconds, List<ThreadCpu> threads) {

    void sample() throws IOException {
      cpuSeconds.add(system.tree().cpuSeconds());
      threads.add(ThreadCpu.of(system.tree()));
    }

    double cpuSecondsIn(int minute) {
      return cpuSeconds.get(minute) - cpuSeconds.get(minute - 1);
    }
  }

  private PacedBenchmark() {}

  public static void main(String[] arguments) throws Exception {
    Arguments given =
        Arguments.parse(
            arguments,
            "--rate",
            "--samples",
            "--connections",
            "--minutes",
            "--systems",
            "--data",
            "--out");
    PacedRun.Load load =
        new PacedRun.Load(
            given.number("--rate", 100),
            given.number("--samples", DevopsSeries.SERIES_PER_HOST),
            given.number("--connections", IngestOptions.CONNECTIONS_DEFAULT),
            given.number("--minutes", 6));
    String names = given.text("--systems").orElse("raft-tsdb-x3,victoria-metrics-x3");
    List<Measured> all = new ArrayList<>();
    try {
      for (Contender contender : IngestOptions.contenders(names)) {
        if (contender.takesPart()) {
          RunningContender system = RunningContender.start(contender, given.path("--data", "data"));
          all.add(
              new Measured(
                  system, new PacedRun(system, load), new ArrayList<>(), new ArrayList<>()));
        }
      }
      run(all, load);
      List<JsonObject> figures = new ArrayList<>();
      for (Measured each : all) {
        figures.addAll(report(each, all.getLast(), load));
      }
      IngestOptions.writeOut(given.path("--out", "paced.json"), "minutes", figures);
    } finally {
      all.forEach(each -> each.system.close());
    }
  }

  private static void run(List<Measured> all, PacedRun.Load load)
      throws IOException, InterruptedException, ExecutionException {
    for (Measured each : all) {
      each.sample();
    }
    long startNanos = System.nanoTime();
    long startMs = InstantSource.system().millis();
    List<FutureTask<Void>> senders = new ArrayList<>();
    for (int i = 0; i < all.size(); i++) {
      PacedRun run = all.get(i).run;
      long ownStartNanos = startNanos + i * STAGGER_NANOS;
      for (int c = 0; c < load.connections(); c++) {
        int connection = c;
        senders.add(
            new FutureTask<>(() -> {
              run.send(connection, ownStartNanos, startMs);
              return null;
            }));
        Thread.ofPlatform().daemon().start(senders.getLast());
      }
    }
    for (int minute = 1; minute <= load.minutes(); minute++) {
      TimeUnit.NANOSECONDS.sleep(startNanos + TimeUnit.MINUTES.toNanos(minute) - System.nanoTime());
      System.out.print("minute " + minute + " of " + load.minutes() + ", CPU seconds:");
      for (Measured each : all) {
        each.sample();
        System.out.printf(Locale.ROOT, " %.2f", each.cpuSecondsIn(minute));
      }
      System.out.println();
      for (FutureTask<Void> sender : senders) {
        if (sender.isDone()) {
          sender.get(); // throws if it has failed, since the others would wait for its series
        }
      }
    }
    for (FutureTask<Void> sender : senders) {
      sender.get();
    }
  }

  private static List<JsonObject> report(Measured measured, Measured last, PacedRun.Load load)
      throws IOException, InterruptedException {
    String name = measured.system.contender().name();
    double thousands = load.rate() * 60 / 1e3; // of requests in a minute
    System.out.printf(
        Locale.ROOT,
        "%n%s: %d retries, %,.0f MiB at most%n",
        name,
        measured.run.retries(),
        measured.system.tree().peakRssMib());
    List<JsonObject> figures = new ArrayList<>();
    for (int minute = 1; minute <= load.minutes(); minute++) {
      double cpuMs = measured.cpuSecondsIn(minute) / thousands;
      double ratio = measured.cpuSecondsIn(minute) / last.cpuSecondsIn(minute);
      double p50Ms = IngestRun.percentileMs(measured.run.latencies(minute), 0.5);
      double p99Ms = IngestRun.percentileMs(measured.run.latencies(minute), 0.99);
      System.out.printf(
          Locale.ROOT,
          "  minute %d: %5.2f CPU ms a request, %.2f of %s; p50 %.1f ms, p99 %.1f ms%n",
          minute,
          cpuMs,
          ratio,
          last.system.contender().name(),
          p50Ms,
          p99Ms);
      figures.add(
          new JsonObject()
              .with("system", name)
              .with("minute", minute)
              .with("cpuMs", cpuMs)
              .with("cpuRatio", ratio)
              .with("p50Ms", p50Ms)
              .with("p99Ms", p99Ms));
    }
    if (measured.system.contender() instanceof Contender.RaftTsdb) {
      Scrape leader = Scrape.of(measured.system.url());
      System.out.printf(
          Locale.ROOT,
          "  %.1f requests an entry; in the last minute:%n",
          leader.value("raft_tsdb_raft_requests_submitted_total")
              / leader.value("raft_tsdb_raft_entries_submitted_total"));
      ThreadCpu before = measured.threads.get(load.minutes() - 1);
      System.out.print(
          measured
              .threads
              .getLast()
              .since(before, ThreadCpu.WRITING, thousands, "CPU ms a request"));
    }
    return figures;
  }
}
