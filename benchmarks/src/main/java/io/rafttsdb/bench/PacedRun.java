package io.rafttsdb.bench;

import io.rafttsdb.bench.IngestRun.SeriesGroup;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Writes to one system at a steady rate, as agents do: each has its own series, and sends them at a
 * fixed, random offset within the scrape interval. A latency counts from when the request was due,
 * so a stalled system can't hide the requests that it kept from being sent.
 */
final class PacedRun {

  /** Unless a load has its own. */
  static final int INTERVAL_SECONDS = 10;

  /**
   * The rate is in requests per second, of {@code samples} each. In the first {@code rampMinutes}
   * the agents start one after another, since cold systems can build up a backlog that outlasts the
   * run.
   */
  record Load(
      int rate, int samples, int connections, int minutes, int intervalSeconds, int rampMinutes) {
    Load {
      if (rampMinutes < 0 || rampMinutes >= minutes) {
        throw new IllegalArgumentException(
            "a ramp of " + rampMinutes + " minutes, expected one that is shorter than the run");
      }
      if (intervalSeconds < 1 || 60 % intervalSeconds != 0) {
        throw new IllegalArgumentException(
            "an interval of " + intervalSeconds + " s, expected one that divides a minute");
      }
    }

    Load(int rate, int samples, int connections, int minutes) {
      this(rate, samples, connections, minutes, INTERVAL_SECONDS, 0);
    }

    int firstStepOf(int agent) {
      return rampMinutes == 0 ? 0 : agent % (rampMinutes * 60 / intervalSeconds);
    }

    long intervalNanos() {
      return TimeUnit.SECONDS.toNanos(intervalSeconds);
    }

    int series() {
      return rate * intervalSeconds * samples;
    }

    int requestsPerMinute() {
      return rate * 60;
    }
  }

  private final IntFunction<List<URI>> urls;
  private final List<FutureTask<Void>> senders = new ArrayList<>();
  private final Load load;
  private final List<SeriesGroup> agents;
  private final long[] offsetNanos;
  private final long[] latencies;
  private final AtomicInteger retries = new AtomicInteger();

  /** {@code urls} has the servers of each connection. */
  PacedRun(IntFunction<List<URI>> urls, Load load) {
    this.urls = urls;
    this.load = load;
    int count = load.rate * load.intervalSeconds;
    this.agents =
        IntStream.range(0, count)
            .mapToObj(agent -> new SeriesGroup(agent * load.samples, load.samples))
            .toList();
    this.offsetNanos = new Random(1).longs(count, 0, load.intervalNanos()).sorted().toArray();
    this.latencies = new long[load.requestsPerMinute() * load.minutes];
  }

  void start(long startNanos, long startMs) {
    for (int i = 0; i < load.connections; i++) {
      int connection = i;
      senders.add(
          new FutureTask<>(() -> {
            send(connection, startNanos, startMs);
            return null;
          }));
      Thread.ofPlatform().daemon().start(senders.getLast());
    }
  }

  /** Throws if a sender has failed, since the others would wait for its series. */
  void check() throws InterruptedException, ExecutionException {
    for (FutureTask<Void> sender : senders) {
      if (sender.isDone()) {
        sender.get();
      }
    }
  }

  void awaitEnd() throws InterruptedException, ExecutionException {
    check();
    for (FutureTask<Void> sender : senders) {
      sender.get();
    }
  }

  /** Sends the requests of one connection, until the run is over. */
  private void send(int connection, long startNanos, long startMs)
      throws IOException, InterruptedException {
    try (Sender sender = new Sender(urls.apply(connection))) {
      for (int i = connection; i < latencies.length; i += load.connections) {
        int step = i / agents.size();
        long dueNanos = step * load.intervalNanos() + offsetNanos[i % agents.size()];
        TimeUnit.NANOSECONDS.sleep(startNanos + dueNanos - System.nanoTime());
        SeriesGroup agent = agents.get(i % agents.size());
        byte[] body = agent.await(step, startMs + dueNanos / 1_000_000);
        if (step >= load.firstStepOf(i % agents.size())) {
          retries.addAndGet(sender.write(body));
        }
        latencies[i] = System.nanoTime() - startNanos - dueNanos;
        agent.sent();
      }
    }
  }

  /** Of the requests that were due in a minute, counted from 1. For after the run. */
  long[] latencies(int minute) {
    int count = load.requestsPerMinute();
    return Arrays.copyOfRange(latencies, (minute - 1) * count, minute * count);
  }

  int retries() {
    return retries.get();
  }
}
