package io.rafttsdb.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * {@code benchmarks/run queries}: queries the same data in every system over HTTP. The systems run
 * side by side and are queried in turn, so that noise on the machine affects all alike.
 */
final class QueriesBenchmark {

  /** Unmeasured rounds of all queries, to warm up the JIT. */
  private static final int WARM_UP_ROUNDS = 4;

  /** A system counts as idle once it uses less than this share of a core per copy. */
  private static final double REST_SHARE = 0.05;

  private static final int REST_SECONDS = 3;
  private static final int REST_SECONDS_MAX = 180;

  private final IngestOptions options;

  private QueriesBenchmark(IngestOptions options) {
    this.options = options;
  }

  /**
   * Runs the benchmark.
   *
   * @param arguments as those of {@link IngestBenchmark}; a round is one measured answer to each
   *     query
   */
  public static void main(String[] arguments) throws Exception {
    IngestOptions options = IngestOptions.parse(arguments, "queries.json", 30);
    new QueriesBenchmark(options).run();
  }

  private void run() throws IOException, InterruptedException {
    List<Contender> contenders = options.present();
    Map<Workload, List<QueryFigures>> all = new LinkedHashMap<>();
    for (Workload workload : options.workloads()) {
      List<RunningContender> running = new ArrayList<>();
      try {
        all.put(workload, run(workload, contenders, running));
      } finally {
        running.forEach(RunningContender::close);
      }
    }
    QueriesReport report = new QueriesReport(all);
    System.out.print(report.table());
    Files.createDirectories(options.out().toAbsolutePath().getParent());
    Files.writeString(options.out(), report.json());
    System.out.println("written to " + options.out());
  }

  private List<QueryFigures> run(
      Workload workload, List<Contender> contenders, List<RunningContender> running)
      throws IOException, InterruptedException {
    InstantSource clock = InstantSource.fixed(InstantSource.system().instant());
    long endMs = workload.endMs(clock.instant()) - Workload.STEP_MS;
    for (Contender contender : contenders) {
      RunningContender system = RunningContender.start(contender, options.data());
      running.add(system);
      IngestRun.Result _ = IngestRun.write(workload, system.url(), clock);
      awaitRest(contender, system);
    }
    List<BenchQuery> queries = BenchQuery.of(workload);
    for (int round = 0; round < WARM_UP_ROUNDS; round++) {
      for (BenchQuery query : queries) {
        try (Targets targets = Targets.connect(contenders, running)) {
          targets.warmUp(query, endMs);
        }
      }
    }
    List<QueryFigures> figures = new ArrayList<>();
    for (BenchQuery query : queries) {
      try (Targets targets = Targets.connect(contenders, running)) {
        figures.addAll(targets.measure(query, endMs, options.rounds()));
      }
    }
    return figures;
  }

  /** Waits until the system has finished the background work caused by the writes. */
  private static void awaitRest(Contender contender, RunningContender running)
      throws IOException, InterruptedException {
    ProcessTree tree = running.tree();
    double before = tree.cpuSeconds();
    for (int second = 0; second < REST_SECONDS_MAX; second += REST_SECONDS) {
      TimeUnit.SECONDS.sleep(REST_SECONDS);
      double now = tree.cpuSeconds();
      if (now - before < REST_SHARE * REST_SECONDS * contender.copies()) {
        return;
      }
      before = now;
    }
    System.out.println(contender.name() + " is still at work after " + REST_SECONDS_MAX + " s");
  }
}
