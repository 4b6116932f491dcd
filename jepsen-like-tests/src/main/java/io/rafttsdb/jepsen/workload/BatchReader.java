package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.Consistency;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Batches;
import io.rafttsdb.jepsen.history.Operation;
import io.rafttsdb.jepsen.history.Outcome;
import io.rafttsdb.jepsen.history.Recorder;
import io.rafttsdb.jepsen.history.View;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.random.RandomGenerator;

/** Reads the last seconds of a writer's batches from a random node, linearizably or stale. */
final class BatchReader implements Worker {

  private static final Duration DEADLINE = Duration.ofSeconds(5);
  private static final long WINDOW_MS = 3_000;

  /** Timestamps come from the writers, so skewed node clocks do not matter. */
  private static final long MARGIN_MS = 60_000;

  private final String name;
  private final int writers;
  private final List<NodeReader> nodes;
  private final Recorder recorder;
  private final InstantSource clock;
  private final RandomGenerator random;

  BatchReader(
      String name,
      int writers,
      List<NodeReader> nodes,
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
    BatchSeries series = new BatchSeries(random.nextInt(writers));
    NodeReader node = nodes.get(random.nextInt(nodes.size()));
    View view = random.nextInt(4) == 0 ? View.OWN : View.LINEARIZABLE;
    long nowMs = clock.millis();
    recorder.add(read(node, series, nowMs - WINDOW_MS, nowMs + MARGIN_MS, view));
  }

  private Operation read(NodeReader node, BatchSeries series, long fromMs, long toMs, View view)
      throws InterruptedException {
    long startNs = recorder.nowNs();
    Batches seen = Batches.NONE;
    Outcome outcome = Outcome.OK;
    String note = "";
    try {
      Consistency consistency =
          view == View.LINEARIZABLE ? Consistency.LINEARIZABLE : Consistency.STALE;
      seen = series.seen(node.read(series.query(fromMs, toMs), consistency, DEADLINE).series());
    } catch (IOException e) {
      outcome = Outcome.FAIL;
      note = e.toString();
    }
    return new Operation(
        name,
        new Action.ReadBatches(series.writer(), fromMs, toMs, view, seen),
        outcome,
        startNs,
        recorder.nowNs(),
        node.node(),
        note);
  }

  @Override
  public void close() {
    nodes.forEach(NodeReader::close);
  }
}
