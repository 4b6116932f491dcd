package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.wire.Snappy;
import io.rafttsdb.wire.WriteMessage;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;

/**
 * Sends the writes or the queries of a benchmark and records results and latencies. Thread-safe.
 */
final class BenchLoad {

  static final String METRIC = "raft_tsdb_bench";

  private static final int ANSWER_BYTES_MAX = 64 << 20;
  private static final int PROBLEM_LENGTH_MAX = 200;

  private final String name;
  private final String unit;
  private final HttpClient client;
  private final Optional<String> authorization;
  private final Latencies latencies = new Latencies();
  private final LongAdder failed = new LongAdder();
  private final LongAdder units = new LongAdder();
  private final AtomicReference<String> problem = new AtomicReference<>("");

  BenchLoad(String name, String unit, HttpClient client, Optional<String> authorization) {
    this.authorization = authorization;
    this.name = name;
    this.unit = unit;
    this.client = client;
  }

  /** Sends a request and waits for the response; a success counts as {@code unitCount} units. */
  void send(HttpRequest.Builder request, long unitCount) throws InterruptedException {
    authorization.ifPresent(value -> request.header("Authorization", value));
    long start = System.nanoTime();
    try {
      HttpResponse<byte[]> answer =
          client.send(
              request.build(), BodyHandlers.limiting(BodyHandlers.ofByteArray(), ANSWER_BYTES_MAX));
      if (answer.statusCode() / 100 == 2) {
        latencies.add(System.nanoTime() - start);
        units.add(unitCount);
      } else {
        String text = new String(answer.body(), StandardCharsets.UTF_8).strip();
        fail(answer.statusCode() + ": " + text);
      }
    } catch (IOException e) {
      fail(e instanceof ConnectException ? "the server can't be reached" : e.getMessage() + "");
    }
  }

  private void fail(String text) {
    failed.increment();
    problem.compareAndSet("", text.substring(0, Math.min(text.length(), PROBLEM_LENGTH_MAX)));
  }

  String name() {
    return name;
  }

  String unit() {
    return unit;
  }

  Latencies latencies() {
    return latencies;
  }

  long failed() {
    return failed.sum();
  }

  long units() {
    return units.sum();
  }

  /** The message of the first failure; empty if there was none. */
  String problem() {
    return problem.get();
  }

  /** A latency histogram with a relative error of at most 1/16. Thread-safe. */
  static final class Latencies {

    /** Buckets per power of two. */
    private static final int STEPS = 16;

    private static final int STEP_BITS = 4;

    private final AtomicLongArray counts = new AtomicLongArray(Long.SIZE * STEPS);
    private final LongAdder all = new LongAdder();

    void add(long nanos) {
      counts.incrementAndGet(bucket(Math.max(STEPS, nanos)));
      all.increment();
    }

    private static int bucket(long nanos) {
      int power = Long.SIZE - 1 - Long.numberOfLeadingZeros(nanos);
      return power * STEPS + (int) (nanos >>> (power - STEP_BITS)) - STEPS;
    }

    private static long endOf(int bucket) {
      return (long) (bucket % STEPS + STEPS + 1) << (bucket / STEPS - STEP_BITS);
    }

    long count() {
      return all.sum();
    }

    /** The upper bound of the bucket that holds this percentile; 0 without observations. */
    double percentileMs(double percent) {
      long below = (long) Math.ceil(percent / 100 * all.sum());
      for (int bucket = 0; bucket < counts.length() && below > 0; bucket++) {
        below -= counts.get(bucket);
        if (below <= 0) {
          return endOf(bucket) / 1e6;
        }
      }
      return 0;
    }
  }

  /** Runs the queries round-robin, one at a time, over the last hour in 60 steps. */
  static final class Reader {

    private static final Duration REQUEST_LIMIT = Duration.ofMinutes(2);
    private static final int RANGE_S = 3600;
    private static final int STEP_S = 60;

    private final BenchLoad load;
    private final URI server;
    private final List<String> queries;
    private final InstantSource clock;

    Reader(BenchLoad load, URI server, List<String> queries, InstantSource clock) {
      this.load = load;
      this.server = server;
      this.queries = List.copyOf(queries);
      this.clock = clock;
    }

    void run(CountDownLatch stop) throws InterruptedException {
      for (int i = 0; stop.getCount() > 0; i++) {
        long now = clock.instant().getEpochSecond();
        String parameters =
            ("?query=" + URLEncoder.encode(queries.get(i % queries.size()), UTF_8))
                + ("&start=" + (now - RANGE_S) + "&end=" + now + "&step=" + STEP_S);
        load.send(
            HttpRequest.newBuilder(server.resolve("/api/v1/query_range" + parameters))
                .timeout(REQUEST_LIMIT),
            1);
      }
    }
  }

  /** Writes one sample per series in every round, one request at a time. */
  static final class Writer {

    private static final Duration REQUEST_LIMIT = Duration.ofSeconds(30);

    private final BenchLoad load;
    private final URI target;
    private final Duration interval;
    private final InstantSource clock;
    private final List<BenchSeries> requests = new ArrayList<>();

    /** {@code interval} is the time between the starts of two rounds; zero means no pause. */
    Writer(BenchLoad load, URI target, Duration interval, InstantSource clock) {
      this.load = load;
      this.target = target;
      this.interval = interval;
      this.clock = clock;
    }

    /** Assigns the series from start to end (exclusive), {@code batch} per request. */
    Writer with(int start, int end, int batch) {
      for (int at = start; at < end; at += batch) {
        requests.add(new BenchSeries(at, Math.min(end, at + batch)));
      }
      return this;
    }

    void run(CountDownLatch stop) throws InterruptedException {
      long lastMs = 0;
      long nextNanos = System.nanoTime();
      for (long round = 1; stop.getCount() > 0; round++) {
        lastMs = Math.max(lastMs + 1, clock.millis());
        for (BenchSeries series : requests) {
          if (stop.getCount() > 0) {
            load.send(
                HttpRequest.newBuilder(target)
                    .timeout(REQUEST_LIMIT)
                    .header("Content-Type", "application/x-protobuf")
                    .header("Content-Encoding", "snappy")
                    .header("X-Prometheus-Remote-Write-Version", "0.1.0")
                    .POST(BodyPublishers.ofByteArray(series.request(lastMs, round))),
                series.count());
          }
        }
        nextNanos =
            Math.max(nextNanos + interval.toNanos(), System.nanoTime() - interval.toNanos());
        boolean _ = stop.await(nextNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      }
    }
  }

  /**
   * A request that is encoded once; each round overwrites its times and values. Not thread-safe.
   */
  private static final class BenchSeries {

    /** Varint length of a timestamp between 2004 and 2109. */
    private static final int TIME_BYTES = 6;

    private static final long TIME_PLACEHOLDER = 1L << 40;
    private static final int HOSTS = 100;

    private final byte[] message;
    private final int[] valueOffsets;
    private final Snappy snappy = new Snappy();

    BenchSeries(int start, int end) {
      WriteMessage out = new WriteMessage();
      valueOffsets = new int[end - start];
      for (int number = start; number < end; number++) {
        out.beginSeries();
        out.label("__name__", METRIC);
        out.label("host", "host-" + number % HOSTS);
        out.label("series", Integer.toString(number / HOSTS));
        out.sample(TIME_PLACEHOLDER, 0); // ends with the value, then the time
        out.endSeries();
        valueOffsets[number - start] = out.length() - TIME_BYTES - 1 - Double.BYTES;
      }
      message = out.build();
    }

    int count() {
      return valueOffsets.length;
    }

    /** The compressed request body; the counters grow with each round. */
    byte[] request(long timestampMs, long round) {
      ByteBuffer out = ByteBuffer.wrap(message).order(ByteOrder.LITTLE_ENDIAN);
      for (int i = 0; i < valueOffsets.length; i++) {
        int offset = valueOffsets[i];
        out.putDouble(offset, (double) (round * (1 + i % HOSTS)));
        long left = timestampMs;
        for (int at = offset + Double.BYTES + 1;
            at < offset + Double.BYTES + 1 + TIME_BYTES;
            at++) {
          boolean isLast = at == offset + Double.BYTES + TIME_BYTES;
          out.put(at, (byte) (isLast ? left & 0x7f : (left & 0x7f) | 0x80));
          left >>>= 7;
        }
      }
      return snappy.compress(message, message.length);
    }
  }
}
