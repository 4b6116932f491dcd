package io.rafttsdb.bench;

import io.rafttsdb.bench.IngestRun.SeriesGroup;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Writes to one system at a steady rate, as agents do: each has its own series, and sends them at a
 * fixed, random offset within the scrape interval. A latency counts from when the request was due,
 * so a stalled system can't hide the requests that it kept from being sent.
 */
final class PacedRun {

  static final int INTERVAL_SECONDS = 10;
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(INTERVAL_SECONDS);
  private static final int STEPS_PER_MINUTE = 60 / INTERVAL_SECONDS;

  /** The rate is in requests per second, of {@code samples} each. */
  record Load(int rate, int samples, int connections, int minutes) {}

  private final RunningContender system;
  private final Load load;
  private final List<SeriesGroup> agents;
  private final long[] offsetNanos;
  private final long[] latencies;
  private final AtomicInteger retries = new AtomicInteger();

  PacedRun(RunningContender system, Load load) {
    this.system = system;
    this.load = load;
    int count = load.rate * INTERVAL_SECONDS;
    this.agents =
        IntStream.range(0, count)
            .mapToObj(agent -> new SeriesGroup(agent * load.samples, load.samples))
            .toList();
    this.offsetNanos = new Random(1).longs(count, 0, INTERVAL_NANOS).sorted().toArray();
    this.latencies = new long[count * STEPS_PER_MINUTE * load.minutes];
  }

  /** Sends the requests of one connection, until the run is over. */
  void send(int connection, long startNanos, long startMs)
      throws IOException, InterruptedException {
    try (Sender sender = new Sender(system.urlsOf(connection))) {
      for (int i = connection; i < latencies.length; i += load.connections) {
        int step = i / agents.size();
        long dueNanos = step * INTERVAL_NANOS + offsetNanos[i % agents.size()];
        TimeUnit.NANOSECONDS.sleep(startNanos + dueNanos - System.nanoTime());
        SeriesGroup agent = agents.get(i % agents.size());
        retries.addAndGet(sender.write(agent.await(step, startMs + dueNanos / 1_000_000)));
        latencies[i] = System.nanoTime() - startNanos - dueNanos;
        agent.sent();
      }
    }
  }

  /** Of the requests that were due in a minute, counted from 1. For after the run. */
  long[] latencies(int minute) {
    int count = agents.size() * STEPS_PER_MINUTE;
    return Arrays.copyOfRange(latencies, (minute - 1) * count, minute * count);
  }

  int retries() {
    return retries.get();
  }
}
