package io.rafttsdb.node.overload;

import io.rafttsdb.node.ingest.RawRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The heap and the data of the node that a row runs on. Every node has the series {@code small}.
 *
 * <p>Reads run in a heap of 96 MiB, of which a raised Head limit leaves them about 16. Ten times
 * that is quick to compute and still more than the heap. Writes, rules and large bodies run with
 * the default limits in the smallest heap that the manual mentions.
 */
enum Setup {
  /**
   * The floats {@code m} and the native histograms {@code h}, each with {@link #seriesCount}
   * series; {@code m} is in a block too. {@code target_info} has one series.
   */
  SERIES(96, 41),
  /** One native histogram, {@code latency}, whose buckets take ten times the memory for reads. */
  LONG_HISTOGRAM(96, 41),
  /**
   * A dense block with one series {@code long} and many series {@code wide}. Decoded, either metric
   * takes ten times the memory for reads.
   */
  DENSE(96, 41),
  /** The pods of {@link ChurnRows}: a block with a hundred times the series of the Head. */
  CHURN(96, 41),

  /** The same series as {@link #SERIES}, but more of them. */
  MORE_SERIES(256, 64),
  /** As many rules as the cluster stores. */
  MANY_RULES(256, 64),
  EMPTY(256, 64);

  /** The most steps that a range query may have. */
  static final int STEPS = 11_000;

  private static final int SERIES_PER_WRITE = 1_000;
  private static final int LONG_HISTOGRAM_BUCKETS = 1_000;
  private static final int HISTOGRAMS_PER_WRITE = 500;

  final int heapMebibytes;
  final int headMebibytes;

  Setup(int heapMebibytes, int headMebibytes) {
    this.headMebibytes = headMebibytes;
    this.heapMebibytes = heapMebibytes;
  }

  /** So many that a float for each step of each takes ten times the memory for reads. */
  static int seriesCount(Limits limits) {
    return limits.tenTimesReadMemory((long) STEPS * Double.BYTES);
  }

  void load(NodeProcess node, Limits limits, Path scratch)
      throws IOException, InterruptedException {
    switch (this) {
      case SERIES, MORE_SERIES -> loadSeries(node, limits);
      case LONG_HISTOGRAM -> loadLongHistogram(node, limits);
      case DENSE -> DenseHistory.load(node, limits, scratch);
      case CHURN -> ChurnRows.load(node, limits, scratch);
      case MANY_RULES -> RuleRows.fillStore(node);
      case EMPTY -> {}
    }
    write(node, series(floatAt(limits.timeMs(), 1), "__name__", "small"));
  }

  private static void loadSeries(NodeProcess node, Limits limits)
      throws IOException, InterruptedException {
    long nowMs = limits.timeMs();
    writeMany(node, limits, "m", floatAt(nowMs - Duration.ofHours(8).toMillis(), 1));
    writeMany(node, limits, "m", floatAt(nowMs - 10_000, 0.25).raw(floatAt(nowMs, 0.5).bytes()));
    writeMany(node, limits, "h", histogramAt(nowMs, 2, 1));
    write(
        node,
        series(floatAt(nowMs, 1), "__name__", "target_info", "big", longValue(), "instance", "i"));
    node.waitUntil("the old samples are in a block", () -> node.status("blocks") > 0);
  }

  /** A label value that takes as much memory as a float for each step. */
  static String longValue() {
    return "x".repeat(STEPS * Double.BYTES);
  }

  private static void writeMany(NodeProcess node, Limits limits, String name, RawRequest samples)
      throws IOException, InterruptedException {
    int count = seriesCount(limits);
    for (int first = 0; first < count; first += SERIES_PER_WRITE) {
      RawRequest request = new RawRequest();
      for (int i = first; i < Math.min(count, first + SERIES_PER_WRITE); i++) {
        // Pairs of floats are the buckets of a classic histogram.
        String id = Integer.toString(i / 2);
        String side = name.equals("m") ? "le" : "side";
        String bound = i % 2 == 0 ? "1" : "+Inf";
        request.raw(
            series(samples, "__name__", name, "id", id, "instance", "i", side, bound).bytes());
      }
      write(node, request);
    }
  }

  private static void loadLongHistogram(NodeProcess node, Limits limits)
      throws IOException, InterruptedException {
    int count = limits.tenTimesReadMemory((long) LONG_HISTOGRAM_BUCKETS * Double.BYTES);
    for (int first = 0; first < count; first += HISTOGRAMS_PER_WRITE) {
      RawRequest samples = new RawRequest();
      for (int i = first; i < Math.min(count, first + HISTOGRAMS_PER_WRITE); i++) {
        long timeMs = limits.timeMs() - 10L * (count - i);
        samples.raw(histogramAt(timeMs, LONG_HISTOGRAM_BUCKETS, i + 1).bytes());
      }
      write(node, series(samples, "__name__", "latency"));
    }
  }

  static void write(NodeProcess node, RawRequest request) throws IOException, InterruptedException {
    node.require(Request.post("/api/v1/write", Request.PROTOBUF, request.body()));
  }

  /** A remote write request of one series. */
  static RawRequest series(RawRequest samples, String... labels) {
    byte[] series = new RawRequest().raw(RawRequest.labels(labels)).raw(samples.bytes()).bytes();
    return new RawRequest().field(RawRequest.SERIES, series);
  }

  static RawRequest floatAt(long timeMs, double value) {
    return new RawRequest().field(RawRequest.SAMPLE, RawRequest.sample(timeMs, value));
  }

  /** A native histogram whose buckets all have the same count. */
  static RawRequest histogramAt(long timeMs, int buckets, long countEach) {
    byte[] deltas = new RawRequest().varint(2 * countEach).raw(new byte[buckets - 1]).bytes();
    RawRequest histogram =
        new RawRequest()
            .varint(1, buckets * countEach)
            .fixed64(3, Double.doubleToRawLongBits((double) countEach))
            .varint(4, 6) // schema 3
            .field(11, new RawRequest().varint(2, buckets).bytes())
            .field(12, deltas)
            .varint(15, timeMs);
    return new RawRequest().field(RawRequest.HISTOGRAM, histogram.bytes());
  }
}
