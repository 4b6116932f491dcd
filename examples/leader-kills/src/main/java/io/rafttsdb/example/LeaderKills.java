package io.rafttsdb.example;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.SampleWriter;
import io.rafttsdb.client.WriterOptions;
import io.rafttsdb.client.WriterOptions.WhenFull;
import io.rafttsdb.example.LocalCluster.LocalNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Writes readings to three nodes while their leader is killed again and again, then reads
 * everything back from each node and compares. Exit code 0: every acknowledged reading is there
 * once, and nothing that should not be; 1: otherwise; 2: wrong options.
 */
public final class LeaderKills {

  private static final long INTERVAL_MS = 5_000;

  /** Readings of one meter that are sent together, as by a device that buffers them. */
  private static final int READINGS_TOGETHER = 20;

  /** Bounds the writer's memory: it blocks when 50,000 samples are pending. */
  private static final WriterOptions WRITING =
      new WriterOptions(
          4, 5_000, Duration.ofMillis(100), 50_000, WhenFull.BLOCK, Duration.ofSeconds(30));

  private final Options options;
  private final MeterReadings readings;
  private final Outcomes outcomes;

  private LeaderKills(Options options, long nowMs) {
    int perSeries = (int) (options.samples() / options.series());
    this.options = options;
    this.readings =
        new MeterReadings(
            options.series(), perSeries, nowMs - perSeries * INTERVAL_MS, INTERVAL_MS);
    this.outcomes = new Outcomes(readings.count());
  }

  public static void main(String[] args) throws Exception {
    Options options;
    try {
      options = Options.parse(args);
    } catch (IllegalArgumentException e) {
      System.err.println("leader-kills: " + e.getMessage());
      System.exit(2);
      return;
    }
    boolean isRight = new LeaderKills(options, System.currentTimeMillis()).run();
    System.exit(isRight ? 0 : 1);
  }

  private boolean run() throws IOException, InterruptedException {
    say(
        "%,d readings of %,d meters, %d s apart",
        readings.count(), readings.seriesCount(), INTERVAL_MS / 1000);
    try (LocalCluster cluster =
        new LocalCluster(options.launcher(), options.data(), options.port())) {
      cluster.awaitReady();
      say("three nodes are ready; their files are in %s", options.data());
      boolean isRight = write(cluster);
      for (LocalNode node : cluster.nodes()) {
        isRight &= isRightOn(node);
      }
      say(
          isRight
              ? "RIGHT: every acknowledged reading is on every node, once, and nothing else is"
              : "WRONG: see above");
      return isRight;
    }
  }

  /**
   * Returns whether a leader was killed, every reading got exactly one outcome, none was refused,
   * and the writer kept to its limit.
   */
  private boolean write(LocalCluster cluster) throws IOException, InterruptedException {
    try (SampleWriter writer = new SampleWriter(cluster.client(), WRITING)) {
      long start = System.nanoTime();
      Faults faults = new Faults(cluster, options.pause(), options.away());
      Progress progress = new Progress(writer, faults, System.out);
      try {
        writeAll(writer, faults);
        writer.flush();
      } finally {
        progress.end();
        faults.end();
      }
      long unsettled = outcomes.unsettled(readings.count());
      say(
          "written in %,d s: %,d acknowledged, %,d unknown, %,d refused, %,d without one"
              + " outcome",
          Duration.ofNanos(System.nanoTime() - start).toSeconds(),
          writer.acknowledged(),
          writer.unknown(),
          writer.refused(),
          unsettled);
      if (writer.refused() > 0) {
        say("the first refusal: %s", outcomes.refusal());
      }
      say(
          "leaders killed: %d; at most %,d readings were pending, and %d MiB of heap in use",
          faults.kills(), progress.pendingMax(), progress.heapMax());
      return faults.kills() > 0
          && unsettled == 0
          && writer.refused() == 0
          && progress.pendingMax() <= WRITING.pendingMax();
    }
  }

  private void writeAll(SampleWriter writer, Faults faults) throws InterruptedException {
    Pace pace = new Pace(options.rate());
    for (int start = 0; start < readings.perSeries(); start += READINGS_TOGETHER) {
      int end = Math.min(readings.perSeries(), start + READINGS_TOGETHER);
      for (int series = 0; series < readings.seriesCount(); series++) {
        for (int position = start; position < end; position++) {
          long number = readings.number(series, position);
          var _ =
              writer
                  .write(readings.series(series), readings.sample(series, position))
                  .thenAccept(outcome -> outcomes.settle(number, outcome));
        }
        pace.await(end - start);
      }
      if (start < readings.perSeries() / 2 && end >= readings.perSeries() / 2) {
        faults.halfIsWritten();
      }
    }
  }

  private boolean isRightOn(LocalNode node) throws IOException, InterruptedException {
    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(node.address())))) {
      long start = System.nanoTime();
      FullRead.Result result = new FullRead(readings, outcomes).read(client);
      long seconds = Duration.ofNanos(System.nanoTime() - start).toSeconds();
      say("%s, read in %d s: %s", node.name(), seconds, result);
      return result.isRight();
    }
  }

  @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
  private static void say(String format, Object... arguments) {
    System.out.println(String.format(Locale.ROOT, format, arguments));
  }

  /**
   * The command-line options.
   *
   * @param samples the total, divided equally among the series
   * @param rate maximum samples per second; 0 for no limit
   * @param pause time from all nodes being ready to the next kill
   * @param away how long all nodes are paused halfway through; zero for no pause
   * @param data directory for the nodes; must not exist yet
   * @param port of the first node
   * @param launcher the program {@code raft-tsdb}
   */
  record Options(
      long samples,
      int series,
      long rate,
      Duration pause,
      Duration away,
      Path data,
      int port,
      Path launcher) {

    private static final Map<String, String> DEFAULTS =
        Map.of(
            "--samples", "2000000",
            "--series", "5000",
            "--rate", "40000",
            "--pause", "2",
            "--away", "70",
            "--data", "data",
            "--port", "17090",
            "--launcher", "raft-tsdb");

    Options {
      if (series < 1 || samples < series || samples / series > Integer.MAX_VALUE) {
        throw new IllegalArgumentException(
            "--samples "
                + samples
                + " --series "
                + series
                + ", expected at least one sample a series");
      }
    }

    /**
     * @param args alternating names and values
     * @throws IllegalArgumentException on an unknown option or invalid value
     */
    static Options parse(String... args) {
      Map<String, String> given = new HashMap<>(DEFAULTS);
      for (int i = 0; i < args.length; i += 2) {
        if (!DEFAULTS.containsKey(args[i]) || i + 1 == args.length) {
          throw new IllegalArgumentException(
              args[i] + ", expected an option and its value; known are " + DEFAULTS.keySet());
        }
        given.put(args[i], args[i + 1]);
      }
      return new Options(
          number(given, "--samples"),
          Math.toIntExact(number(given, "--series")),
          number(given, "--rate"),
          Duration.ofSeconds(number(given, "--pause")),
          Duration.ofSeconds(number(given, "--away")),
          Path.of(given.getOrDefault("--data", "")).toAbsolutePath(),
          Math.toIntExact(number(given, "--port")),
          Path.of(given.getOrDefault("--launcher", "")).toAbsolutePath());
    }

    private static long number(Map<String, String> given, String name) {
      String value = given.getOrDefault(name, "");
      if (!value.matches("\\d{1,15}")) {
        throw new IllegalArgumentException(name + " " + value + ", expected a whole number");
      }
      return Long.parseLong(value);
    }
  }

  /** Limits the write rate. Not thread-safe. */
  static final class Pace {

    /** Shorter pauses are deferred until they add up to this. */
    private static final long PAUSE_MIN_MS = 10;

    private final long perSecond;
    private final long startNanos = System.nanoTime();
    private long written;

    /**
     * @param perSecond 0: no limit
     */
    Pace(long perSecond) {
      this.perSecond = perSecond;
    }

    /** Counts written samples, and sleeps if the writer is ahead of the rate. */
    void await(int samples) throws InterruptedException {
      written += samples;
      if (perSecond > 0) {
        long dueMs = TimeUnit.SECONDS.toMillis(written) / perSecond;
        long aheadMs = dueMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        if (aheadMs >= PAUSE_MIN_MS) {
          Thread.sleep(aheadMs);
        }
      }
    }
  }
}
