package io.rafttsdb.cli.samples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.wire.Snappy;
import io.rafttsdb.wire.WriteMessage;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.ConnectException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;

/**
 * Sends the writes or the queries of a benchmark and records results and latencies. Thread-safe.
 */
public final class BenchLoad {

  static final String METRIC = "raft_tsdb_bench";
  static final List<String> HEAD =
      List.of("LOAD", "REQUESTS", "FAILED", "RATE", "P50 ms", "P99 ms", "MAX ms");

  private static final int ANSWER_BYTES_MAX = 64 << 20;
  private static final int PROBLEM_LENGTH_MAX = 200;

  private final String name;
  private final String unit;
  private final HttpClient client;
  private final Map<String, String> identity;
  private final Latencies latencies = new Latencies();
  private final LongAdder failed = new LongAdder();
  private final LongAdder units = new LongAdder();
  private final AtomicReference<String> problem = new AtomicReference<>("");
  private long unitsShown;

  BenchLoad(String name, String unit, HttpClient client, Map<String, String> identity) {
    this.identity = identity;
    this.name = name;
    this.unit = unit;
    this.client = client;
  }

  /** Sends a request and waits for the response; a success counts as {@code unitCount} units. */
  void send(HttpRequest.Builder request, long unitCount) throws InterruptedException {
    identity.forEach(request::header);
    long start = System.nanoTime();
    try {
      HttpResponse<byte[]> answer =
          client.send(
              request.build(), BodyHandlers.limiting(BodyHandlers.ofByteArray(), ANSWER_BYTES_MAX));
      if (answer.statusCode() / 100 == 2) {
        latencies.add(System.nanoTime() - start);
        units.add(unitCount);
      } else {
        String text = new String(answer.body(), UTF_8).strip();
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

  long failed() {
    return failed.sum();
  }

  /** The rate since the previous call, and the latencies so far. For one thread. */
  String progress(double secondsSince) {
    long unitsNow = units.sum();
    String rate = rate(unitsNow - unitsShown, secondsSince);
    unitsShown = unitsNow;
    return rate + " (p50 " + percentile(50) + " ms, p99 " + percentile(99) + " ms)";
  }

  /** The cells under {@link #HEAD}, for a run of this length. */
  List<String> row(double seconds) {
    return List.of(
        name,
        Long.toString(latencies.count()),
        Long.toString(failed()),
        rate(units.sum(), seconds),
        percentile(50),
        percentile(99),
        percentile(100));
  }

  private String rate(long count, double seconds) {
    return Humanize.count(count / seconds) + " " + unit + "/s";
  }

  private String percentile(double percent) {
    return String.format(Locale.ROOT, "%.1f", latencies.percentileMs(percent));
  }

  void printFirstFailure(PrintWriter out) {
    if (!problem.get().isEmpty()) {
      out.println(name + ", first failure: " + problem.get());
    }
  }

  /** A latency histogram with a relative error of at most 1/16. Thread-safe. */
  public static final class Latencies {

    /** Buckets per power of two. */
    private static final int STEPS = 16;

    private static final int STEP_BITS = 4;

    private final AtomicLongArray counts = new AtomicLongArray(Long.SIZE * STEPS);
    private final LongAdder all = new LongAdder();

    public void add(long nanos) {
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

    public long count() {
      return all.sum();
    }

    /** The upper bound of the bucket that holds this percentile; 0 without observations. */
    public double percentileMs(double percent) {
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

  /**
   * A request that is encoded once; each round overwrites its times and values. Not thread-safe.
   */
  static final class BenchSeries {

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
        int last = offset + Double.BYTES + TIME_BYTES;
        for (int at = offset + Double.BYTES + 1; at <= last; at++) {
          out.put(at, (byte) (at == last ? left & 0x7f : (left & 0x7f) | 0x80));
          left >>>= 7;
        }
      }
      return snappy.compress(message, message.length);
    }
  }
}
