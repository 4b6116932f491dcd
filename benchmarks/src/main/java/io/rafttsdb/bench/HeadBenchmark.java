package io.rafttsdb.bench;

import io.rafttsdb.storage.ChunksHead;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.TsdbSnapshot;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.ImmutableHeadRange;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Settings;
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
import java.util.SplittableRandom;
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
  private static final double NANOS_PER_MS = 1e6;
  private static final double NANOS_PER_SECOND = 1e9;

  private final Options options;
  private final Shard tsdb;
  private final long[] refs;
  private final double[] values;
  private final SplittableRandom random = new SplittableRandom(1);
  private final SampleBatch.Builder batch = new SampleBatch.Builder();
  private long index;
  private long flushedCount;
  private long flushedNanos;

  private HeadBenchmark(Options options) throws IOException {
    this.options = options;
    Files.createDirectories(options.data());
    new LocalDisk().delete(snapshot());
    this.tsdb = Shard.empty(chunks());
    this.refs = new long[options.series()];
    this.values = new double[options.series()];
  }

  private Path snapshot() {
    return options.data().resolve("snapshot");
  }

  private ChunksHead chunks() {
    return new ChunksHead(options.data().resolve("chunks_head"), Runnable::run);
  }

  /**
   * Runs the benchmark.
   *
   * @param arguments {@code --series N}, {@code --samples N}, {@code --classes N}, {@code --data
   *     DIR}
   */
  public static void main(String[] arguments) throws Exception {
    new HeadBenchmark(Options.parse(arguments)).run();
  }

  private void run() throws IOException, JMException {
    System.out.printf(
        Locale.ROOT, "%,d series of %d samples%n", options.series(), options.samples());
    Memory before = Memory.now();
    fill();
    System.out.printf(
        Locale.ROOT,
        "%,d full chunks brought to disk in %.1f s%n",
        flushedCount,
        flushedNanos / NANOS_PER_SECOND);
    System.out.println(Memory.now().line(before, options.series()));
    System.out.printf(
        Locale.ROOT, "%.0f bytes as accounted%n", (double) tsdb.memoryBytes() / options.series());
    classes();
    standstills();
    snapshots();
  }

  private void fill() throws IOException {
    tsdb.configure(new Settings(RANGE_MS, 2 * RANGE_MS));
    for (int step = 0; step < options.samples(); step++) {
      for (int i = 0; i < options.series(); i++) {
        if (DevopsSeries.isCounter(i)) {
          values[i] += random.nextInt(1000);
        } else if (random.nextInt(10) != 0) {
          values[i] = Math.clamp(values[i] + random.nextInt(-200, 201) / 100.0, 0, 100);
        }
        if (step == 0) {
          batch.series(BenchSeries.labels(i));
        } else {
          batch.series(refs[i]);
        }
        batch.sample(START_MS + step * Workload.STEP_MS, Double.doubleToRawLongBits(values[i]));
        if (batch.rowCount() == Options.SERIES_PER_REQUEST) {
          append();
        }
      }
      flushChunks();
      for (int i = 0; step == 0 && i < options.series(); i++) {
        refs[i] = tsdb.refOf(BenchSeries.labels(i));
      }
    }
  }

  private void flushChunks() throws IOException {
    long start = System.nanoTime();
    flushedCount += tsdb.flushChunks();
    flushedNanos += System.nanoTime() - start;
  }

  private void append() {
    tsdb.append(batch.build());
    publish();
  }

  private void publish() {
    tsdb.publish(++index);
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

  private void classes() throws JMException {
    if (options.classes() > 0) {
      Object histogram =
          ManagementFactory.getPlatformMBeanServer()
              .invoke(
                  new ObjectName("com.sun.management:type=DiagnosticCommand"),
                  "gcClassHistogram",
                  new Object[] {new String[0]},
                  new String[] {String[].class.getName()});
      histogram.toString().lines().limit(options.classes()).forEach(System.out::println);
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
            try (TsdbSnapshot snapshot = tsdb.snapshot()) {
              return snapshot;
            }
          });
    }
    timed("delete of all series", () -> tsdb.delete(List.of(), START_MS, START_MS + 10_000));
    publish();
  }

  private void snapshots() throws IOException {
    byte[] hash;
    try (TsdbSnapshot snapshot = tsdb.snapshot()) {
      timed("state hash", snapshot::stateHash);
      Files.createDirectories(snapshot());
      timed("snapshot written", () -> snapshot.writeSnapshot(snapshot()));
      hash = snapshot.stateHash();
    }
    System.out.printf(
        Locale.ROOT,
        "image of %,d MiB%n",
        Files.size(snapshot().resolve(TsdbSnapshot.IMAGE_NAME)) >> 20);
    cuts();
    tsdb.close();
    timed(
        "snapshot loaded, with its files",
        () -> {
          try (Shard loaded = Shard.load(snapshot(), chunks());
              TsdbSnapshot snapshot = loaded.snapshot()) {
            if (!Arrays.equals(snapshot.stateHash(), hash)) {
              throw new IllegalStateException("another state hash than before");
            }
            return loaded;
          }
        });
  }

  private void cuts() throws IOException {
    for (int i = 0; i < options.series(); i++) {
      batch.series(refs[i]).sample(START_MS + 1, 1);
      if (batch.rowCount() == Options.SERIES_PER_REQUEST) {
        append();
      }
    }
    batch.series(refs[0]).sample(BORDER_MS + RANGE_MS, 1);
    append();
    timed("cut", () -> tsdb.cut(BORDER_MS, PART));
    publish();
    tsdb.built(PART, new BlockFacts(new Digest(1, 2, 3, 4), 1, 1, 1, 1));
    publish();
    ImmutableHeadRange late =
        new ImmutableHeadRange(
            new Ulid(2, 2), ImmutableHeadRange.Kind.OUT_OF_ORDER, START_MS, BORDER_MS);
    timed("cut of what came out of order", () -> tsdb.cutOutOfOrder(List.of(late)));
    publish();
  }

  /**
   * The command-line options.
   *
   * @param series a multiple of the series per request
   * @param samples per series, one every 15 s; a Head holds at most five hours
   * @param classes how many lines of the class histogram to print
   * @param data a directory on the disk to measure; emptied first
   */
  record Options(int series, int samples, int classes, Path data) {

    static final int SERIES_PER_REQUEST = 2_000;

    private static final int SERIES_DEFAULT = 1_000_000;
    private static final int SAMPLES_MAX = 1_200;

    Options {
      if (series < 1 || series % SERIES_PER_REQUEST != 0 || samples < 1 || samples > SAMPLES_MAX) {
        throw new IllegalArgumentException(
            series
                + " series of "
                + samples
                + " samples, expected a multiple of "
                + SERIES_PER_REQUEST
                + " with at most "
                + SAMPLES_MAX);
      }
    }

    /**
     * The options of a command line.
     *
     * @throws IllegalArgumentException on an unknown option or value
     */
    static Options parse(String[] arguments) {
      int series = SERIES_DEFAULT;
      int samples = SAMPLES_MAX;
      int classes = 0;
      Path data =
          Path.of(System.getProperty("raft-tsdb.home", ".")).resolve("benchmarks/target/data");
      for (int i = 0; i < arguments.length; i += 2) {
        if (i + 1 == arguments.length) {
          throw new IllegalArgumentException(arguments[i] + " needs a value");
        }
        String value = arguments[i + 1];
        switch (arguments[i]) {
          case "--series" -> series = Integer.parseInt(value);
          case "--samples" -> samples = Integer.parseInt(value);
          case "--classes" -> classes = Integer.parseInt(value);
          case "--data" -> data = Path.of(value);
          default ->
              throw new IllegalArgumentException(
                  "unknown option "
                      + arguments[i]
                      + ", expected --series, --samples, --classes or --data");
        }
      }
      return new Options(series, samples, classes, data);
    }
  }
}
