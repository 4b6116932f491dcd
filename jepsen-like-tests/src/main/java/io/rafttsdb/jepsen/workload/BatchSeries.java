package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Action.Batches;
import io.rafttsdb.jepsen.history.Action.View;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * The series of one writer in the batch workload. Every request covers all of them, so all its
 * samples share one fate, even if a later request overtakes it. A sample's value is a function of
 * its series and timestamp.
 */
public record BatchSeries(int writer) {

  private static final String METRIC = "jepsen_batch";

  /** Series per writer. Each count is used by a third of the writers. */
  private static final List<Integer> COUNTS = List.of(1, 30, 300);

  int count() {
    return COUNTS.get(writer % COUNTS.size());
  }

  RemoteWriteRequest request(long timeMs) {
    List<TimeSeries> all = new ArrayList<>();
    for (int s = 0; s < count(); s++) {
      all.add(new TimeSeries(labels(s), List.of(new Sample(timeMs, valueBits(s, timeMs)))));
    }
    return RemoteWriteRequest.of(all);
  }

  /** Selects all of the writer's series. */
  public ReadQuery query(long fromMs, long toMs) {
    return new ReadQuery(
        fromMs,
        toMs,
        List.of(
            Matcher.equal(TimeSeries.METRIC_NAME, METRIC),
            Matcher.equal("writer", Integer.toString(writer))));
  }

  /** Sums up what a read found. */
  public Batches seen(List<TimeSeries> found) {
    SortedMap<Long, Integer> counts = new TreeMap<>();
    List<String> wrong = new ArrayList<>();
    for (TimeSeries each : found) {
      int series = Integer.parseInt(each.labels().getOrDefault("series", "-1"));
      if (!each.labels().equals(labels(series))) {
        wrong.add("nobody writes the series " + each.labels());
        continue;
      }
      long lastMs = Long.MIN_VALUE;
      for (Sample sample : each.samples()) {
        if (sample.timestampMs() <= lastMs) {
          wrong.add(each.labels() + " has " + sample.timestampMs() + " after " + lastMs);
        } else if (sample.valueBits() != valueBits(series, sample.timestampMs())) {
          wrong.add(
              each.labels()
                  + " has another value at "
                  + sample.timestampMs()
                  + ": "
                  + Long.toHexString(sample.valueBits()));
        } else {
          counts.merge(sample.timestampMs(), 1, Integer::sum);
        }
        lastMs = sample.timestampMs();
      }
    }
    return new Batches(counts, wrong);
  }

  private Map<String, String> labels(int series) {
    return Map.of(
        TimeSeries.METRIC_NAME,
        METRIC,
        "series",
        Integer.toString(series),
        "writer",
        Integer.toString(writer));
  }

  /** Pseudo-random bits, often NaN payloads, so that any change to a value is detected. */
  private long valueBits(int series, long timeMs) {
    long mixed = (timeMs * 1_000_003 + writer * 1009L + series) * 0x9e3779b97f4a7c15L;
    return timeMs % 7 == 0 ? mixed | 0x7ff0000000000001L : mixed | 1;
  }

  /**
   * A client that acts as several writers, with different request sizes, and writes to random
   * nodes.
   */
  static final class BatchWriter implements Worker {

    /** Short deadlines leave outcomes unknown during a fault; long ones outlast it. */
    private static final List<Duration> DEADLINES =
        List.of(Duration.ofMillis(300), Duration.ofSeconds(2), Duration.ofSeconds(15));

    private final List<BatchSeries> writers;
    private final List<NamedCall> nodes;
    private final ClientRecorder recorder;
    private final InstantSource clock;
    private final RandomGenerator random;
    private long lastMs;

    /** A way to write, with the name of the node that it asks. */
    record NamedCall(String node, WriteCall call) {}

    BatchWriter(
        List<BatchSeries> writers,
        List<NamedCall> nodes,
        ClientRecorder recorder,
        InstantSource clock,
        RandomGenerator random) {
      this.writers = writers;
      this.nodes = nodes;
      this.recorder = recorder;
      this.clock = clock;
      this.random = random;
    }

    @Override
    public void step() throws InterruptedException {
      lastMs = Math.max(lastMs + 1, clock.millis());
      BatchSeries series = writers.get(random.nextInt(writers.size()));
      NamedCall node = nodes.get(random.nextInt(nodes.size()));
      Duration deadline = DEADLINES.get(random.nextInt(DEADLINES.size()));
      long startNs = recorder.nowNs();
      WriteCall.Written written = node.call().write(series.request(lastMs), deadline);
      recorder.write(
          node.node(),
          new Action.WriteBatch(series.writer(), lastMs, series.count()),
          startNs,
          written);
    }
  }

  /** Reads the last seconds of a writer's batches from a random node, linearizably or stale. */
  static final class BatchReader implements Worker {

    private static final Duration DEADLINE = Duration.ofSeconds(5);
    private static final long WINDOW_MS = 3_000;

    /** Timestamps come from the writers, so skewed node clocks do not matter. */
    private static final long MARGIN_MS = 60_000;

    private final int writers;
    private final List<NodeReader> nodes;
    private final ClientRecorder recorder;
    private final InstantSource clock;
    private final RandomGenerator random;

    BatchReader(
        int writers,
        List<NodeReader> nodes,
        ClientRecorder recorder,
        InstantSource clock,
        RandomGenerator random) {
      this.writers = writers;
      this.nodes = nodes;
      this.recorder = recorder;
      this.clock = clock;
      this.random = random;
    }

    @Override
    public void step() throws InterruptedException {
      BatchSeries series = new BatchSeries(random.nextInt(writers));
      NodeReader node = nodes.get(random.nextInt(nodes.size()));
      View view = random.nextInt(4) == 0 ? View.OWN : View.LINEARIZABLE;
      long nowMs = clock.millis();
      long fromMs = nowMs - WINDOW_MS;
      long toMs = nowMs + MARGIN_MS;
      Consistency consistency =
          view == View.LINEARIZABLE ? Consistency.LINEARIZABLE : Consistency.STALE;
      recorder.read(
          node.node(),
          new Action.ReadBatches(series.writer(), fromMs, toMs, view, Batches.NONE),
          () -> {
            Batches seen =
                series.seen(node.read(series.query(fromMs, toMs), consistency, DEADLINE).series());
            return new Action.ReadBatches(series.writer(), fromMs, toMs, view, seen);
          });
    }

    @Override
    public void close() {
      nodes.forEach(NodeReader::close);
    }
  }
}
