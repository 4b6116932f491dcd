package io.rafttsdb.bench;

import io.rafttsdb.bench.BenchQuery.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * {@code benchmarks/run scaling}: what ten times the series cost a query over all of them, in the
 * Head and in a block, beside Prometheus with the larger number.
 */
final class ScalingBenchmark {

  private static final int FACTOR = 10;
  private static final int SAMPLES_PER_SERIES = 2;

  /** Samples this much older than the newest are moved to a block by both systems. */
  private static final Duration BLOCK_AGE = Duration.ofHours(6);

  private static final int BLOCK_SECONDS_MAX = 300;

  /** In each round a system repeats a query for at least this long. */
  private static final long TURN_NANOS = 600_000_000;

  /**
   * Each system first repeats a query for this long. A node needs thousands of short answers to be
   * compiled, and a cold small one would understate the growth.
   */
  private static final long WARM_UP_NANOS = 5_000_000_000L;

  private static final String ALL = "{hostname!=\"\"}";
  private static final long LOOKUP_MS = Duration.ofHours(2).toMillis();

  private static final List<BenchQuery> QUERIES =
      List.of(
          new BenchQuery("count", Kind.INSTANT, 0, 0, "count(" + ALL + ")"),
          new BenchQuery("sum by", Kind.INSTANT, 0, 0, "sum by (region) (" + ALL + ")"),
          new BenchQuery("topk", Kind.INSTANT, 0, 0, "topk(10, " + ALL + ")"),
          new BenchQuery("series", Kind.SERIES, LOOKUP_MS, 0, ALL),
          new BenchQuery("label values", Kind.LABEL_VALUES, LOOKUP_MS, 0, "hostname"));

  private static final BenchQuery MERGING =
      new BenchQuery("merge", Kind.INSTANT, 0, 0, "count(last_over_time(" + ALL + "[8h]))");

  private enum Place {
    HEAD("Head"),
    BLOCK("block"),
    BOTH("both");

    private final String text;

    Place(String text) {
      this.text = text;
    }
  }

  private record Row(BenchQuery query, Place place) {
    String name() {
      return query.name() + ", " + place.text;
    }
  }

  private final RunningContender small;
  private final RunningContender large;
  private final RunningContender prometheus;
  private final int rounds;

  /** The samples end just before a block range does, so that the lookups cover the whole block. */
  private final Instant headEnd =
      Instant.ofEpochMilli(InstantSource.system().millis() / LOOKUP_MS * LOOKUP_MS);

  private final Instant blockEnd = headEnd.minus(BLOCK_AGE);

  private ScalingBenchmark(
      RunningContender small, RunningContender large, RunningContender prometheus, int rounds) {
    this.small = small;
    this.large = large;
    this.prometheus = prometheus;
    this.rounds = rounds;
  }

  /** Runs the benchmark; {@code benchmarks/run} lists the options. */
  public static void main(String[] arguments) throws Exception {
    Arguments given = Arguments.parse(arguments, "--series", "--rounds", "--query", "--data");
    Path data = given.path("--data", "data");
    List<Row> rows = rowsWith(given.text("--query").orElse(""));
    Contender ours = new Contender.RaftTsdb(1, /* isBaseline= */ false);
    Contender peer = new Contender.Prometheus();
    if (!peer.takesPart()) {
      throw new IllegalStateException("this benchmark needs Prometheus: set PROMETHEUS_HOME");
    }
    try (RunningContender prometheus = RunningContender.start(peer, data.resolve("large"));
        RunningContender large = RunningContender.start(ours, data.resolve("large"));
        RunningContender small = RunningContender.start(ours, data.resolve("small"))) {
      new ScalingBenchmark(small, large, prometheus, given.number("--rounds", 3))
          .run(given.number("--series", 1_000_000), rows);
    }
  }

  private static List<Row> rowsWith(String text) {
    List<Row> all = new ArrayList<>();
    QUERIES.forEach(query -> all.add(new Row(query, Place.HEAD)));
    QUERIES.forEach(query -> all.add(new Row(query, Place.BLOCK)));
    all.add(new Row(MERGING, Place.BOTH));
    List<Row> rows = all.stream().filter(row -> row.name().contains(text)).toList();
    if (rows.isEmpty()) {
      throw new IllegalArgumentException(
          "--query expects a part of one of these names: "
              + String.join("; ", all.stream().map(Row::name).toList()));
    }
    return rows;
  }

  private void run(int series, List<Row> rows) throws IOException, InterruptedException {
    Workload few = new Workload("small", series / FACTOR, SAMPLES_PER_SERIES);
    Workload many = new Workload("large", series, SAMPLES_PER_SERIES);
    writeBlock(prometheus, many);
    writeBlock(large, many);
    writeBlock(small, few);
    writeHead(small, few, "raft_tsdb_blocks");
    writeHead(large, many, "raft_tsdb_blocks");
    writeHead(prometheus, many, "prometheus_tsdb_blocks_loaded");
    System.out.printf(
        Locale.ROOT,
        "| median ms (CPU ms) | %,d series | %,d | Prometheus | growth | against Prometheus |%n",
        few.series(),
        many.series());
    System.out.println("|---|---:|---:|---:|---:|---:|");
    for (Row row : rows) {
      measure(row);
    }
  }

  /** Writes the old samples, and a few recent ones that make the system cut them off. */
  private void writeBlock(RunningContender system, Workload workload) throws InterruptedException {
    IngestRun.write(workload, system.url(), InstantSource.fixed(blockEnd));
    Workload recent = new Workload("recent", Workload.SAMPLES_PER_REQUEST, 1);
    IngestRun.write(
        recent, system.url(), InstantSource.fixed(headEnd.minus(Duration.ofMinutes(10))));
  }

  /**
   * Waits for the block first: a node reads its samples from memory until it is written to again.
   */
  private void writeHead(RunningContender system, Workload workload, String metric)
      throws IOException, InterruptedException {
    for (int second = 0; RunningContender.Scrape.of(system.url()).value(metric) < 1; second++) {
      if (second == BLOCK_SECONDS_MAX) {
        throw new IllegalStateException(
            system.contender().name() + " has no block after " + second + " s; see its log");
      }
      TimeUnit.SECONDS.sleep(1);
    }
    IngestRun.write(workload, system.url(), InstantSource.fixed(headEnd));
    QueriesBenchmark.awaitRest(system.contender(), system.tree());
  }

  private void measure(Row row) throws IOException {
    Instant end = row.place() == Place.BLOCK ? blockEnd : headEnd;
    String target = row.query().target(end.toEpochMilli());
    boolean agree = agree(row.query(), target);
    for (RunningContender system : List.of(small, large, prometheus)) {
      new Timing(system, target).repeatFor(WARM_UP_NANOS);
    }
    Timing few = new Timing(small, target);
    Timing many = new Timing(large, target);
    Timing peer = new Timing(prometheus, target);
    for (int round = 0; round < rounds; round++) {
      few.repeatFor(TURN_NANOS);
      many.repeatFor(TURN_NANOS);
      peer.repeatFor(TURN_NANOS);
    }
    System.out.printf(
        Locale.ROOT,
        "| %s%s | %s | %s | %s | %.1f | %.2f |%n",
        row.name(),
        agree ? "" : " (THE ANSWERS DIFFER)",
        few.cell(),
        many.cell(),
        peer.cell(),
        many.medianMs() / few.medianMs(),
        many.medianMs() / peer.medianMs());
  }

  private boolean agree(BenchQuery query, String target) throws IOException {
    try (HttpConnection ours = new HttpConnection(large.url());
        HttpConnection theirs = new HttpConnection(prometheus.url())) {
      return query.kind() == Kind.SERIES
          ? QueryAnswer.haveSameSeries(ours.get(target), theirs.get(target))
          : QueryAnswer.areSame(ours.get(target), theirs.get(target));
    }
  }

  /** The times of one query on one system. */
  private static final class Timing {
    private final RunningContender system;
    private final String target;
    private final List<Long> nanos = new ArrayList<>();
    private double cpuSeconds;

    Timing(RunningContender system, String target) {
      this.system = system;
      this.target = target;
    }

    void repeatFor(long leastNanos) throws IOException {
      cpuSeconds -= system.tree().cpuSeconds();
      for (long spent = 0; spent < leastNanos; spent += nanos.getLast()) {
        long start = System.nanoTime();
        // Discarded as it arrives: buffering hundreds of megabytes would measure this process.
        try (InputStream answer = system.url().resolve(target).toURL().openStream()) {
          answer.transferTo(OutputStream.nullOutputStream());
        }
        nanos.add(System.nanoTime() - start);
      }
      cpuSeconds += system.tree().cpuSeconds();
    }

    double medianMs() {
      return IngestRun.percentileMs(nanos.stream().mapToLong(Long::longValue).toArray(), 0.5);
    }

    String cell() {
      return String.format(
          Locale.ROOT, "%.2f (%.2f)", medianMs(), cpuSeconds * 1000 / nanos.size());
    }
  }
}
