package io.rafttsdb.bench;

import static io.rafttsdb.bench.Workload.SAMPLES_PER_REQUEST;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * {@code benchmarks/run head}: the memory use of a Head with many devops series, with full chunks
 * flushed to disk as on a node, and how long operations on all series block apply.
 */
final class HeadBenchmark {

  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final long START_MS = BenchSeries.START_MS / RANGE_MS * RANGE_MS;
  private static final long BORDER_MS = START_MS + RANGE_MS;
  private static final Ulid PART = new Ulid(1, 1);
  private static final long TERM = 1;
  private static final double NANOS_PER_MS = 1e6;
  private static final double NANOS_PER_SECOND = 1e9;

  /** Five hours, the most that a Head holds. */
  private static final int SAMPLES_MAX = 1_200;

  private final int series;
  private final Path directory;
  private final Shard tsdb;
  private final BenchSeries feed;

  private HeadBenchmark(int series, Path directory, Shard tsdb) {
    this.series = series;
    this.directory = directory;
    this.tsdb = tsdb;
    this.feed = new BenchSeries(tsdb, series, DevopsSeries.Values.fromZero(series)::next, START_MS);
  }

  /**
   * Runs the benchmark.
   *
   * @param arguments {@code --series N}, {@code --samples N}, {@code --classes N}, {@code --data
   *     DIR}
   */
  public static void main(String[] arguments) throws Exception {
    Arguments given = Arguments.parse(arguments, "--series", "--samples", "--classes", "--data");
    int series = given.number("--series", 1_000_000);
    int samples = given.number("--samples", SAMPLES_MAX);
    int classes = given.number("--classes", 0);
    if (series < 1 || series % SAMPLES_PER_REQUEST != 0 || samples < 1 || samples > SAMPLES_MAX) {
      throw new IllegalArgumentException(
          "%d series of %d samples, expected a multiple of %d with at most %d"
              .formatted(series, samples, SAMPLES_PER_REQUEST, SAMPLES_MAX));
    }
    System.out.printf(Locale.ROOT, "%,d series of %d samples%n", series, samples);
    Path directory = given.path("--data", "data").resolve("head");
    try (BenchShard shard = new BenchShard(directory, new Settings(RANGE_MS, 2 * RANGE_MS))) {
      HeadBenchmark benchmark = new HeadBenchmark(series, directory, shard.tsdb());
      benchmark.fill(samples);
      printClasses(classes);
      benchmark.standstills();
      benchmark.snapshots();
    }
  }

  private void fill(int samples) throws IOException {
    Memory before = Memory.now();
    long flushed = 0;
    long flushNanos = 0;
    for (int step = 0; step < samples; step++) {
      feed.write(step, SAMPLES_PER_REQUEST);
      long start = System.nanoTime();
      flushed += tsdb.flushChunks();
      flushNanos += System.nanoTime() - start;
    }
    System.out.printf(
        Locale.ROOT,
        "%,d full chunks written to disk in %.1f s%n",
        flushed,
        flushNanos / NANOS_PER_SECOND);
    System.out.println(Memory.now().line(before, series));
    System.out.printf(
        Locale.ROOT, "%.0f bytes as accounted%n", (double) tsdb.memoryBytes() / series);
  }

  /** Memory in use after a full garbage collection. */
  private record Memory(long heapBytes, long directBytes) {

    static Memory now() {
      System.gc();
      System.gc();
      long direct = 0;
      for (BufferPoolMXBean pool : ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class)) {
        direct += pool.getName().equals("direct") ? pool.getMemoryUsed() : 0;
      }
      long heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
      return new Memory(heap, direct);
    }

    String line(Memory before, int series) {
      return String.format(
          Locale.ROOT,
          "%.0f bytes of heap, %.0f direct, a series",
          (double) (heapBytes - before.heapBytes) / series,
          (double) (directBytes - before.directBytes) / series);
    }
  }

  private static void printClasses(int lines) throws JMException {
    if (lines > 0) {
      Object histogram =
          ManagementFactory.getPlatformMBeanServer()
              .invoke(
                  new ObjectName("com.sun.management:type=DiagnosticCommand"),
                  "gcClassHistogram",
                  new Object[] {new String[0]},
                  new String[] {String[].class.getName()});
      histogram.toString().lines().limit(lines).forEach(System.out::println);
    }
  }

  private interface Step {
    Object run() throws IOException;
  }

  private static void timed(String what, Step step) throws IOException {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long startCpu = threads.getCurrentThreadCpuTime();
    long start = System.nanoTime();
    Object result = step.run();
    System.out.printf(
        Locale.ROOT,
        "%-34s %8.1f ms, %8.1f ms of CPU  %s%n",
        what,
        (System.nanoTime() - start) / NANOS_PER_MS,
        (threads.getCurrentThreadCpuTime() - startCpu) / NANOS_PER_MS,
        result.getClass().getSimpleName());
  }

  /** Times the operations that touch all series. */
  private void standstills() throws IOException {
    for (int i = 1; i <= 4; i++) {
      timed(
          "head snapshot, time " + i,
          () -> {
            try (ShardSnapshot snapshot = tsdb.snapshot()) {
              return snapshot;
            }
          });
    }
    timed("delete of all series", () -> tsdb.delete(List.of(), START_MS, START_MS + 10_000));
    feed.publish();
  }

  private void snapshots() throws IOException {
    byte[] hash;
    try (ShardSnapshot snapshot = tsdb.snapshot()) {
      timed("state hash", snapshot::stateHash);
      hash = snapshot.stateHash();
    }
    long index = tsdb.publishedIndex();
    timed("snapshot written", () -> tsdb.snapshots().takeLast(TERM, index));
    Path image = directory.resolve("snapshots", TERM + "_" + index, "head");
    System.out.printf(Locale.ROOT, "image of %,d MiB%n", Files.size(image) >> 20);
    cuts();
    tsdb.close();
    timed(
        "snapshot loaded, with its files",
        () -> {
          try (Shard loaded = BenchShard.open(directory);
              ShardSnapshot snapshot = loaded.snapshot()) {
            if (!Arrays.equals(snapshot.stateHash(), hash)) {
              throw new IllegalStateException("the state hash has changed");
            }
            return loaded;
          }
        });
  }

  private void cuts() throws IOException {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int i = 0; i < series; i++) {
      batch.series(feed.ref(i)).sample(BORDER_MS - 1, 1);
      if (batch.rowCount() == SAMPLES_PER_REQUEST) {
        feed.append(batch.build());
      }
    }
    batch.series(feed.ref(0)).sample(BORDER_MS + RANGE_MS, 1);
    feed.append(batch.build());
    timed("cut", () -> tsdb.cut(BORDER_MS, PART));
    feed.publish();
    tsdb.built(PART, new BlockFacts(new Digest(1, 2, 3, 4), 1, 1, 1, 1));
    feed.publish();
    ImmutableHeadRange late =
        new ImmutableHeadRange(
            new Ulid(2, 2), ImmutableHeadRange.Kind.OUT_OF_ORDER, START_MS, BORDER_MS);
    timed("cut of out-of-order samples", () -> tsdb.cutOutOfOrder(List.of(late)));
    feed.publish();
  }
}
