package io.rafttsdb.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.ConfigFactory;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.testing.Promtool;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Grows three nodes with six shards to six nodes: {@code benchmarks/run grow}. Reports what each
 * node holds and what the moves do to latency, and then restores the backup of the six.
 */
final class GrowBenchmark {

  private static final int NODES = 3;
  private static final int SHARDS = 6;
  private static final int WRITERS = 12;
  private static final int READERS = 6;
  private static final int ROUNDS = 4;

  private static final double MIB = 1 << 20;

  private final InstantSource clock = InstantSource.system();
  private final LocalNodes nodes;
  private final long periodNanos;
  private final LongAdder retries = new LongAdder();

  private GrowBenchmark(LocalNodes nodes, int periodMs) {
    this.periodNanos = TimeUnit.MILLISECONDS.toNanos(periodMs);
    this.nodes = nodes;
  }

  public static void main(String[] arguments) throws Exception {
    Arguments given =
        Arguments.parse(arguments, "--series", "--samples", "--seconds", "--period-ms", "--data");
    Workload workload =
        new Workload("grow", given.number("--series", 10_000), given.number("--samples", 1_400));
    Path data = given.path("--data", "data");
    Path backups = data.resolve("grow-backup");
    DurableFiles.delete(backups);
    Files.createDirectories(backups);
    long samples;
    try (LocalNodes nodes = new LocalNodes(data.resolve("grow"), SHARDS)) {
      new GrowBenchmark(nodes, given.number("--period-ms", 1_000))
          .grow(workload, given.number("--seconds", 20));
      samples = count(nodes);
      nodes.command("backup", "--to=" + backups);
    }
    checkWithPromtool(backups, samples);
    for (int size : new int[] {NODES, 2 * NODES}) {
      try (LocalNodes nodes = new LocalNodes(data.resolve("restored"), SHARDS)) {
        nodes.found(size);
        nodes.command("restore", "--from=" + backups, "--latest");
        check("restored into " + size + " nodes", count(nodes), samples);
      }
    }
  }

  private void grow(Workload workload, int seconds)
      throws IOException, InterruptedException, ExecutionException {
    nodes.found(NODES);
    System.out.printf(Locale.ROOT, "writing %,d samples%n", workload.samples());
    var _ =
        IngestRun.write(
            workload,
            workload.requestsPerStep(),
            sender -> List.of(nodes.url(sender % NODES)),
            clock,
            () -> {});
    nodes.startSpares(NODES);
    IngestRun.Action rest = () -> TimeUnit.SECONDS.sleep(seconds);
    Phase warmingUp = new Phase("warming up");
    measure(warmingUp, rest);
    print(warmingUp);
    nodes.await("blocks to be built", () -> nodes.highest("raft_tsdb_blocks_pending") == 0);
    Phase three = new Phase("three nodes");
    for (int round = 0; round < ROUNDS; round++) {
      measure(three, rest);
    }
    print(three);
    Phase growing = new Phase("growing");
    measure(growing, nodes::addSpares);
    print(growing);
    // These alternate, so that warming JVMs and the machine's noise affect both alike.
    Phase six = new Phase("six nodes");
    Phase moving = new Phase("moving again");
    for (int round = 0; round < ROUNDS; round++) {
      measure(six, rest);
      measure(moving, nodes::drainAndRefillLast);
    }
    print(six);
    print(moving);
  }

  /** The sum of all periods of one kind. */
  private static final class Phase {
    final String name;
    final List<Future<long[]>> writes = new ArrayList<>();
    final List<Future<long[]>> queries = new ArrayList<>();
    double seconds;
    double cpuSeconds;
    long retries;

    Phase(String name) {
      this.name = name;
    }
  }

  /** Writes and queries through the first three nodes for as long as the action takes. */
  private void measure(Phase phase, IngestRun.Action action)
      throws IOException, InterruptedException, ExecutionException {
    AtomicBoolean isOver = new AtomicBoolean();
    long startNanos = System.nanoTime();
    double startCpuSeconds = nodes.tree().cpuSeconds();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < WRITERS; i++) {
        phase.writes.add(threads.submit(writer(i, isOver)));
      }
      for (int i = 0; i < READERS; i++) {
        phase.queries.add(threads.submit(reader(i, isOver)));
      }
      try {
        action.run();
      } finally {
        isOver.set(true);
      }
    }
    phase.seconds += (System.nanoTime() - startNanos) / 1e9;
    phase.cpuSeconds += nodes.tree().cpuSeconds() - startCpuSeconds;
    phase.retries += retries.sumThenReset();
  }

  private void print(Phase phase) throws IOException, InterruptedException, ExecutionException {
    System.out.printf(
        Locale.ROOT,
        "%-12s %4.0f s  %.2f cores  writes %s, %d retried  queries %s  fullest node: blocks %.1f MiB, Head %.1f MiB%n",
        phase.name,
        phase.seconds,
        phase.cpuSeconds / phase.seconds,
        percentiles(phase.writes),
        phase.retries,
        percentiles(phase.queries),
        nodes.highest("raft_tsdb_blocks_bytes") / MIB,
        nodes.highest("raft_tsdb_head_bytes") / MIB);
  }

  private Callable<long[]> writer(int host, AtomicBoolean isOver) {
    int count = DevopsSeries.SERIES_PER_HOST;
    SnappyTemplate request = SnappyTemplate.of(host * count, count);
    return () -> {
      try (Sender sender = new Sender(List.of(nodes.url(host % NODES)))) {
        return paced(
            host * periodNanos / WRITERS,
            isOver,
            () -> {
              long nowMs = clock.millis();
              for (int i = 0; i < count; i++) {
                request.set(i, nowMs, i);
              }
              retries.add(sender.write(request.body()));
            });
      }
    };
  }

  private Callable<long[]> reader(int number, AtomicBoolean isOver) {
    String metric = DevopsSeries.labels(number).get("__name__");
    String target = target("sum by (region) (rate(" + metric + "[1h]))");
    return () -> {
      try (HttpConnection connection = new HttpConnection(nodes.url(number % NODES))) {
        return paced(number * periodNanos / READERS, isOver, () -> connection.get(target));
      }
    };
  }

  /** A latency counts from when the request was due, so a stall is not hidden. */
  private long[] paced(long offsetNanos, AtomicBoolean isOver, IngestRun.Action request)
      throws IOException, InterruptedException {
    LongStream.Builder latencies = LongStream.builder();
    for (long dueNanos = System.nanoTime() + offsetNanos; !isOver.get(); dueNanos += periodNanos) {
      TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
      request.run();
      latencies.add(System.nanoTime() - dueNanos);
    }
    return latencies.build().toArray();
  }

  private static String percentiles(List<Future<long[]>> clients)
      throws InterruptedException, ExecutionException {
    LongStream.Builder all = LongStream.builder();
    for (Future<long[]> client : clients) {
      LongStream.of(client.get()).forEach(all);
    }
    long[] nanos = all.build().toArray();
    return String.format(
        Locale.ROOT,
        "p50 %4.0f ms, p99 %4.0f ms",
        IngestRun.percentileMs(nanos, 0.5),
        IngestRun.percentileMs(nanos, 0.99));
  }

  private static String target(String query) {
    return "/api/v1/query?query=" + URLEncoder.encode(query, UTF_8);
  }

  /** All samples, metric by metric, since series collide without their names. */
  private static long count(LocalNodes nodes) throws IOException {
    long samples = 0;
    String names = HttpConnection.get(nodes.url(1), "/api/v1/label/__name__/values");
    for (String name : ConfigFactory.parseString(names).getStringList("data")) {
      String answer =
          HttpConnection.get(nodes.url(1), target("sum(count_over_time(" + name + "[1y]))"));
      samples +=
          Long.parseLong(
              ConfigFactory.parseString(answer)
                  .getConfigList("data.result")
                  .getFirst()
                  .getStringList("value")
                  .get(1));
    }
    return samples;
  }

  private static void checkWithPromtool(Path backups, long samples)
      throws IOException, InterruptedException {
    if (Promtool.find().isEmpty()) {
      System.out.println("skipped: opening the backup: " + Promtool.PROGRAM.ifMissing());
      return;
    }
    Path backup;
    try (Stream<Path> all = Files.list(backups)) {
      backup = all.filter(Files::isDirectory).findFirst().orElseThrow();
    }
    String table = Promtool.find().orElseThrow().run("tsdb", "list", backup.toString());
    check(
        "promtool tsdb list",
        table.lines().skip(1).mapToLong(line -> Long.parseLong(line.split(" +", -1)[4])).sum(),
        samples);
  }

  private static void check(String where, long found, long expected) throws IOException {
    if (found != expected) {
      throw new IOException(where + ": " + found + " samples, expected " + expected);
    }
    System.out.printf(Locale.ROOT, "%s: all %,d samples%n", where, found);
  }
}
