package io.rafttsdb.bench;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.ToDoubleFunction;

/**
 * {@code benchmarks/run ingest}: remote-writes to each system in turn at the highest rate it
 * accepts, for several rounds. Each run starts with an empty directory.
 */
final class IngestBenchmark {

  private final IngestOptions options;
  private final InstantSource clock = InstantSource.system();
  private final HttpClient http = HttpClient.newHttpClient();

  private IngestBenchmark(IngestOptions options) {
    this.options = options;
  }

  /**
   * Runs the benchmark.
   *
   * @param arguments {@code --rounds N}, {@code --workload wide|long|SERIESxSAMPLES}, {@code
   *     --systems NAME,NAME}, {@code --data DIR}, {@code --out FILE}
   */
  public static void main(String[] arguments) throws Exception {
    IngestOptions options = IngestOptions.parse(arguments);
    List<Figures> all = new IngestBenchmark(options).run();
    Report report = new Report(all);
    System.out.print(report.table());
    Files.createDirectories(options.out().toAbsolutePath().getParent());
    Files.writeString(options.out(), report.json());
    System.out.println("written to " + options.out());
  }

  private List<Figures> run() throws IOException, InterruptedException {
    List<Contender> contenders = options.present();
    List<Figures> all = new ArrayList<>();
    for (Workload workload : options.workloads()) {
      for (int round = 1; round <= options.rounds(); round++) {
        for (Contender contender : contenders) {
          Figures figures = run(contender, workload, round);
          all.add(figures);
          System.out.println("round " + round + ": " + figures.line());
        }
      }
    }
    return all;
  }

  private Figures run(Contender contender, Workload workload, int round)
      throws IOException, InterruptedException {
    try (RunningContender running = RunningContender.start(contender, options.data())) {
      ProcessTree tree = running.tree();
      LogVolume log = LogVolume.watch(running.data(), contender);
      double cpuBefore = tree.cpuSeconds();
      Optional<LeaderCosts> costsBefore = costs(contender, running);
      AtomicReference<Double> cpuWarm = new AtomicReference<>(cpuBefore);
      AtomicReference<ThreadCpu> threadsWarm = new AtomicReference<>(ThreadCpu.of(tree));
      IngestRun.Result result =
          IngestRun.write(
              workload,
              running.urls(),
              clock,
              () -> {
                cpuWarm.set(tree.cpuSeconds());
                threadsWarm.set(ThreadCpu.of(tree));
              });
      double cpuAfter = tree.cpuSeconds();
      double samples = workload.samples();
      if (costsBefore.isPresent()) {
        System.out.println(
            costs(contender, running).orElseThrow().since(costsBefore.get(), result.seconds()));
        System.out.print(
            ThreadCpu.of(tree)
                .since(
                    threadsWarm.get(), ThreadCpu.WRITING, workload.warmSamples() / 1e6, "CPU s/M"));
      }
      return new Figures(
          contender.name(),
          workload.name(),
          round,
          samples / result.seconds(),
          (cpuAfter - cpuBefore) / samples * 1e6,
          workload.warmSamples() / result.warmSeconds(),
          (cpuAfter - cpuWarm.get()) / workload.warmSamples() * 1e6,
          result.percentileMs(0.5),
          result.percentileMs(0.99),
          tree.peakRssMib(),
          log.bytes() / samples / contender.copies(),
          result.retries());
    }
  }

  private Optional<LeaderCosts> costs(Contender contender, RunningContender running)
      throws IOException, InterruptedException {
    return contender instanceof Contender.RaftTsdb
        ? Optional.of(LeaderCosts.of(http, running.url()))
        : Optional.empty();
  }

  /** The runs of a benchmark, as a table of medians with ratios, and as JSON with every run. */
  record Report(List<Figures> runs) {

    private record Column(String name, String format, ToDoubleFunction<Figures> value) {}

    private static final List<Column> COLUMNS =
        List.of(
            new Column("samples/s", "%,.0f", Figures::samplesPerSecond),
            new Column("CPU s/M samples", "%.2f", Figures::cpuSecondsPerMillion),
            new Column("second half: samples/s", "%,.0f", Figures::warmSamplesPerSecond),
            new Column("second half: CPU s/M samples", "%.2f", Figures::warmCpuSecondsPerMillion),
            new Column("p50 ms", "%.1f", Figures::p50Ms),
            new Column("p99 ms", "%.1f", Figures::p99Ms),
            new Column("peak RSS MiB", "%,.0f", Figures::rssMib),
            new Column("log B/sample", "%.1f", Figures::logBytesPerSample));

    /** Medians over the rounds; in brackets the ratio to the first system. */
    String table() {
      StringBuilder table = new StringBuilder();
      for (String workload : distinct(runs, true)) {
        List<Figures> ofWorkload =
            runs.stream().filter(r -> r.workload().equals(workload)).toList();
        List<String> systems = List.copyOf(distinct(ofWorkload, false));
        table.append("\nworkload ").append(workload).append(", medians\n| |");
        systems.forEach(system -> table.append(' ').append(system).append(" |"));
        table.append("\n|---|").append("---|".repeat(systems.size())).append('\n');
        for (Column column : COLUMNS) {
          table.append("| ").append(column.name()).append(" |");
          double first = median(ofWorkload, systems.getFirst(), column);
          for (String system : systems) {
            double value = median(ofWorkload, system, column);
            table.append(' ').append(String.format(Locale.ROOT, column.format(), value));
            if (!system.equals(systems.getFirst()) && value > 0) {
              table.append(String.format(Locale.ROOT, " (%.2f)", first / value));
            }
            table.append(" |");
          }
          table.append('\n');
        }
      }
      return table
          .append("In brackets: the first system's figure divided by this one's.\n")
          .toString();
    }

    String json() throws IOException {
      StringWriter text = new StringWriter();
      try (JsonGenerator json = new JsonFactory().createGenerator(text)) {
        json.useDefaultPrettyPrinter();
        json.writeStartObject();
        json.writeNumberField("processors", Runtime.getRuntime().availableProcessors());
        json.writeArrayFieldStart("runs");
        for (Figures run : runs) {
          json.writeStartObject();
          json.writeStringField("workload", run.workload());
          json.writeStringField("system", run.system());
          json.writeNumberField("round", run.round());
          for (Column column : COLUMNS) {
            json.writeNumberField(column.name(), column.value().applyAsDouble(run));
          }
          json.writeNumberField("retries", run.retries());
          json.writeEndObject();
        }
        json.writeEndArray();
        json.writeEndObject();
      }
      return text + "\n";
    }

    private static Set<String> distinct(List<Figures> runs, boolean workloads) {
      Set<String> names = new LinkedHashSet<>();
      runs.forEach(run -> names.add(workloads ? run.workload() : run.system()));
      return names;
    }

    private static double median(List<Figures> runs, String system, Column column) {
      List<Double> values = new ArrayList<>();
      for (Figures run : runs) {
        if (run.system().equals(system)) {
          values.add(column.value().applyAsDouble(run));
        }
      }
      values.sort(Double::compare);
      int middle = values.size() / 2;
      return values.size() % 2 == 1
          ? values.get(middle)
          : (values.get(middle - 1) + values.get(middle)) / 2;
    }
  }

  /**
   * The results of one run of one system.
   *
   * @param cpuSecondsPerMillion user and system CPU time of all its processes, per million samples
   * @param warmSamplesPerSecond in the second half of the run
   * @param warmCpuSecondsPerMillion in the second half of the run
   * @param p50Ms median latency of a request of 2,000 samples
   * @param rssMib sum of the peak RSS of its processes
   * @param logBytesPerSample for one copy
   * @param retries the number of 503 responses, each of which was retried
   */
  record Figures(
      String system,
      String workload,
      int round,
      double samplesPerSecond,
      double cpuSecondsPerMillion,
      double warmSamplesPerSecond,
      double warmCpuSecondsPerMillion,
      double p50Ms,
      double p99Ms,
      double rssMib,
      double logBytesPerSample,
      int retries) {

    String line() {
      return String.format(
          Locale.ROOT,
          "%-6s %-18s %,12.0f samples/s  %5.2f CPU s/M  second half %,10.0f  %5.2f  p50 %7.1f ms  p99"
              + " %7.1f ms  %,6.0f MiB  log %5.1f B/sample  %d retries",
          workload,
          system,
          samplesPerSecond,
          cpuSecondsPerMillion,
          warmSamplesPerSecond,
          warmCpuSecondsPerMillion,
          p50Ms,
          p99Ms,
          rssMib,
          logBytesPerSample,
          retries);
    }
  }

  /**
   * A leader's cumulative Raft costs, read from its metrics.
   *
   * @param entries log entries submitted, both samples and commands
   * @param fsyncs fsyncs of the log
   * @param applySeconds busy time of the apply thread
   * @param samples samples stored
   * @param snapshots snapshots taken
   * @param freezeSeconds how long the last snapshot blocked apply
   */
  record LeaderCosts(
      double entries,
      double logBytes,
      double fsyncs,
      double applySeconds,
      double samples,
      double snapshots,
      double freezeSeconds) {

    private static final double NANOS = 1e9;
    private static final double MILLIS = 1e3;

    /** Scrapes the leader's metrics. */
    static LeaderCosts of(HttpClient http, URI node) throws IOException, InterruptedException {
      String text =
          http.send(
                  HttpRequest.newBuilder(node.resolve("/metrics")).build(), BodyHandlers.ofString())
              .body();
      Map<String, Double> values = new HashMap<>();
      text.lines()
          .filter(line -> line.startsWith("raft_tsdb_") && line.indexOf(' ') > 0)
          .forEach(line -> {
            int space = line.indexOf(' ');
            String series = line.substring(0, space);
            int labels = series.indexOf('{');
            values.merge(
                labels < 0 ? series : series.substring(0, labels),
                Double.valueOf(line.substring(space + 1)),
                Double::sum);
          });
      return new LeaderCosts(
          value(values, "raft_entries_submitted_total"),
          value(values, "raft_bytes_submitted_total"),
          value(values, "raft_fsyncs_total"),
          value(values, "raft_apply_seconds_total"),
          value(values, "samples_stored_total"),
          value(values, "snapshots_taken_total"),
          value(values, "snapshot_freeze_seconds"));
    }

    private static double value(Map<String, Double> values, String name) {
      Double value = values.get("raft_tsdb_" + name);
      if (value == null) {
        throw new IllegalStateException("the node has no metric raft_tsdb_" + name);
      }
      return value;
    }

    /** Formats the costs incurred since {@code start}, which was {@code seconds} ago. */
    String since(LeaderCosts start, double seconds) {
      double stored = samples - start.samples;
      return String.format(
          Locale.ROOT,
          "    leader: %.2f log bytes a sample, %,.0f entries/s, %,.0f forced writes/s, apply %,.0f"
              + " ns a sample, %.0f snapshots, the last stopped apply for %.1f ms",
          (logBytes - start.logBytes) / stored,
          (entries - start.entries) / seconds,
          (fsyncs - start.fsyncs) / seconds,
          (applySeconds - start.applySeconds) / stored * NANOS,
          snapshots - start.snapshots,
          freezeSeconds * MILLIS);
    }
  }
}
