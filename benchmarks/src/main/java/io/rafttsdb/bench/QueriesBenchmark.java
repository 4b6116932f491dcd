package io.rafttsdb.bench;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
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
    Report report = new Report(all);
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

  /**
   * Connections to systems that hold the same data. They take turns request by request, so that
   * noise on the machine affects all alike.
   */
  record Targets(List<Target> all) implements AutoCloseable {

    /**
     * A query's warm-up ends after this many responses or after {@link #WARM_UP_NANOS} per system.
     */
    private static final int WARM_UP_ANSWERS = 50;

    private static final long WARM_UP_NANOS = 1_000_000_000;

    private record Target(Contender contender, ProcessTree tree, HttpConnection connection) {

      byte[] ask(BenchQuery query, long endMs) throws IOException {
        boolean isNew = query.kind() != BenchQuery.Kind.REFRESHED;
        return connection.get(query.target(endMs) + (isNew ? "&nocache=1" : ""));
      }
    }

    /**
     * Connects to systems.
     *
     * @param running the running contenders, in the same order
     */
    static Targets connect(List<Contender> contenders, List<RunningContender> running)
        throws IOException {
      List<Target> all = new ArrayList<>();
      for (int i = 0; i < contenders.size(); i++) {
        RunningContender system = running.get(i);
        all.add(new Target(contenders.get(i), system.tree(), new HttpConnection(system.url())));
      }
      return new Targets(all);
    }

    void warmUp(BenchQuery query, long endMs) throws IOException {
      long end = System.nanoTime() + WARM_UP_NANOS * all.size();
      for (int i = 0; i < WARM_UP_ANSWERS && System.nanoTime() - end < 0; i++) {
        for (Target target : all) {
          byte[] _ = target.ask(query, endMs);
        }
      }
    }

    /**
     * Times a query on every system, and reports any response that differs from the first system's.
     */
    List<QueryFigures> measure(BenchQuery query, long endMs, int answers) throws IOException {
      byte[] first = all.getFirst().ask(query, endMs);
      int[] bytes = new int[all.size()];
      long[][] nanos = new long[all.size()][answers];
      double[] cpuSeconds = new double[all.size()];
      for (int t = 0; t < all.size(); t++) {
        byte[] answer = all.get(t).ask(query, endMs);
        bytes[t] = answer.length;
        if (!QueryAnswer.areSame(first, answer)) {
          System.out.println(
              query.name()
                  + ": "
                  + all.get(t).contender.name()
                  + " answers otherwise than "
                  + all.getFirst().contender.name());
        }
        cpuSeconds[t] = -all.get(t).tree.cpuSeconds();
      }
      for (int i = 0; i < answers; i++) {
        for (int t = 0; t < all.size(); t++) {
          long start = System.nanoTime();
          byte[] _ = all.get(t).ask(query, endMs);
          nanos[t][i] = System.nanoTime() - start;
        }
      }
      List<QueryFigures> figures = new ArrayList<>();
      for (int t = 0; t < all.size(); t++) {
        cpuSeconds[t] += all.get(t).tree.cpuSeconds();
        figures.add(
            QueryFigures.of(all.get(t).contender, query, nanos[t], cpuSeconds[t], bytes[t]));
      }
      System.out.println(figures.stream().map(QueryFigures::line).toList());
      return figures;
    }

    @Override
    public void close() throws IOException {
      for (Target target : all) {
        target.connection.close();
      }
    }
  }

  /** Figures of queries as a table with ratios, and as JSON. */
  record Report(Map<Workload, List<QueryFigures>> byWorkload) {

    /** One row per query. In brackets: the first system's median divided by this system's. */
    String table() {
      StringBuilder table = new StringBuilder();
      byWorkload.forEach((workload, all) -> table(table, workload, all));
      return table
          .append(
              "p50 / p90 ms, CPU ms; in brackets the first system's p50 divided by this one's.\n")
          .toString();
    }

    private static void table(StringBuilder table, Workload workload, List<QueryFigures> all) {
      Set<String> systems = new LinkedHashSet<>();
      Set<String> queries = new LinkedHashSet<>();
      all.forEach(figures -> {
        systems.add(figures.system());
        queries.add(figures.query());
      });
      table.append("\n| ").append(workload.name()).append(" |");
      systems.forEach(system -> table.append(' ').append(system).append(" |"));
      table.append("\n|---|").append("---:|".repeat(systems.size())).append('\n');
      for (String query : queries) {
        table.append("| ").append(query).append(" |");
        double first = 0;
        for (String system : systems) {
          QueryFigures figures =
              all.stream()
                  .filter(f -> f.query().equals(query) && f.system().equals(system))
                  .findFirst()
                  .orElseThrow();
          table.append(
              String.format(
                  Locale.ROOT,
                  " %.2f / %.2f, %.1f",
                  figures.p50Ms(),
                  figures.p90Ms(),
                  figures.cpuMs()));
          if (first == 0) {
            first = figures.p50Ms();
          } else {
            table.append(String.format(Locale.ROOT, " (%.2f)", first / figures.p50Ms()));
          }
          table.append(" |");
        }
        table.append('\n');
      }
    }

    String json() throws IOException {
      StringWriter text = new StringWriter();
      try (JsonGenerator json = new JsonFactory().createGenerator(text)) {
        json.useDefaultPrettyPrinter();
        json.writeStartObject();
        json.writeNumberField("processors", Runtime.getRuntime().availableProcessors());
        json.writeArrayFieldStart("queries");
        for (Map.Entry<Workload, List<QueryFigures>> entry : byWorkload.entrySet()) {
          for (QueryFigures figures : entry.getValue()) {
            json.writeStartObject();
            json.writeStringField("workload", entry.getKey().name());
            json.writeStringField("system", figures.system());
            json.writeStringField("query", figures.query());
            json.writeNumberField("p50_ms", figures.p50Ms());
            json.writeNumberField("p90_ms", figures.p90Ms());
            json.writeNumberField("cpu_ms", figures.cpuMs());
            json.writeNumberField("bytes", figures.bytes());
            json.writeEndObject();
          }
        }
        json.writeEndArray();
        json.writeEndObject();
      }
      return text + "\n";
    }
  }

  /**
   * The measurements of one query on one system.
   *
   * @param p50Ms median of the time until the whole answer was read
   * @param p90Ms the 90th percentile of that time
   * @param cpuMs CPU time of all the system's processes, per response
   * @param bytes size of a response
   */
  record QueryFigures(
      String system, String query, double p50Ms, double p90Ms, double cpuMs, int bytes) {

    static QueryFigures of(
        Contender contender, BenchQuery query, long[] nanos, double cpuSeconds, int bytes) {
      long[] sorted = nanos.clone();
      Arrays.sort(sorted);
      return new QueryFigures(
          contender.name(),
          query.name(),
          at(sorted, 0.5),
          at(sorted, 0.9),
          cpuSeconds * 1000 / nanos.length,
          bytes);
    }

    String line() {
      return String.format(Locale.ROOT, "%s %s %.2f ms, %.1f ms CPU", query, system, p50Ms, cpuMs);
    }

    private static double at(long[] sorted, double share) {
      return sorted[(int) Math.min(sorted.length - 1, share * sorted.length)] / 1e6;
    }
  }
}
