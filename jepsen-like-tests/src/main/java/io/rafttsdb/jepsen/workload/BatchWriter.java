package io.rafttsdb.jepsen.workload;

import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Operation;
import io.rafttsdb.jepsen.history.Recorder;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * A client that acts as several writers, with different request sizes, and writes to random nodes.
 */
final class BatchWriter implements Worker {

  /** Short deadlines leave outcomes unknown during a fault; long ones outlast it. */
  private static final List<Duration> DEADLINES =
      List.of(Duration.ofMillis(300), Duration.ofSeconds(2), Duration.ofSeconds(15));

  private final String name;
  private final List<BatchSeries> writers;
  private final List<NamedCall> nodes;
  private final Recorder recorder;
  private final InstantSource clock;
  private final RandomGenerator random;
  private long lastMs;

  /** A way to write, with the name of the node that it asks. */
  record NamedCall(String node, WriteCall call) {}

  BatchWriter(
      String name,
      List<BatchSeries> writers,
      List<NamedCall> nodes,
      Recorder recorder,
      InstantSource clock,
      RandomGenerator random) {
    this.name = name;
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
    recorder.add(
        new Operation(
            name,
            new Action.WriteBatch(series.writer(), lastMs, series.count()),
            written.outcome(),
            startNs,
            recorder.nowNs(),
            node.node(),
            written.note()));
  }
}
