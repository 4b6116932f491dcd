package io.rafttsdb.bench;

import static io.rafttsdb.bench.GeneratedSeries.DAY_MS;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.ConfigFactory;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Writes series that come and go, and retries nothing. The samples' time runs fast, so that the
 * Head is cut every half minute.
 */
final class ChurningWrites implements AutoCloseable {

  private static final String METRIC = "live";
  private static final int SERIES = 500;
  private static final int NEW_SERIES = 10;
  private static final long PERIOD_MS = 250;
  private static final int SPEED = 240;
  private static final int REFUSALS_PRINTED = 10;

  /** Prometheus's default for remote write. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** The latency counts from when the request was due, so a stall is not hidden. */
  record Write(long dueNanos, long latencyNanos, boolean isStored) {}

  private final long startMs;
  private final long startNanos = System.nanoTime();
  private final ScheduledExecutorService threads;
  private final List<Write> writes = Collections.synchronizedList(new ArrayList<>());
  private final AtomicInteger refused = new AtomicInteger();

  /** Starts a sender for each node. Its first samples are at {@code startMs}. */
  ChurningWrites(List<URI> nodes, long startMs) {
    this.startMs = startMs;
    threads = Executors.newScheduledThreadPool(nodes.size());
    for (URI node : nodes) {
      AtomicInteger turn = new AtomicInteger();
      var _ =
          threads.scheduleAtFixedRate(
              () -> write(node, turn.getAndIncrement()), 0, PERIOD_MS, TimeUnit.MILLISECONDS);
    }
  }

  private void write(URI node, int turn) {
    boolean isStored = false;
    try (HttpConnection connection = new HttpConnection(node)) {
      connection.limitSilence(TIMEOUT);
      connection.writeOnce(body(node, turn));
      isStored = true;
    } catch (IOException | RuntimeException e) { // the executor would end this sender in silence
      if (refused.incrementAndGet() <= REFUSALS_PRINTED) {
        System.out.println("a write to " + node + " failed: " + e);
      }
    }
    long dueNanos = startNanos + TimeUnit.MILLISECONDS.toNanos(turn * PERIOD_MS);
    writes.add(new Write(dueNanos, System.nanoTime() - dueNanos, isStored));
  }

  private byte[] body(URI node, int turn) {
    List<Sample> sample = List.of(Sample.of(startMs + turn * PERIOD_MS * SPEED, turn));
    List<TimeSeries> series = new ArrayList<>();
    for (int i = 0; i < SERIES; i++) {
      String pod = "pod-" + (turn * NEW_SERIES + i);
      series.add(
          new TimeSeries(
              Map.of(TimeSeries.METRIC_NAME, METRIC, "pod", pod, "sender", node.getAuthority()),
              sample));
    }
    return RemoteWriteRequest.of(series).body();
  }

  List<Write> dueBetween(long fromNanos, long endNanos) {
    return List.copyOf(writes).stream()
        .filter(write -> write.dueNanos - fromNanos >= 0 && write.dueNanos - endNanos < 0)
        .toList();
  }

  int refused() {
    return refused.get();
  }

  /** After {@link #close}, throws unless the node has as many samples as were acknowledged. */
  void check(URI node) throws IOException {
    String query =
        URLEncoder.encode("sum(count_over_time(" + METRIC + "[1y])) or vector(0)", UTF_8);
    String answer =
        HttpConnection.get(
            node, "/api/v1/query?query=" + query + "&time=" + (startMs + 364 * DAY_MS) / 1000);
    long found =
        Long.parseLong(
            ConfigFactory.parseString(answer)
                .getConfigList("data.result")
                .getFirst()
                .getStringList("value")
                .get(1));
    long sent = (long) writes.size() * SERIES;
    long acknowledged = sent - (long) refused() * SERIES;
    if (found < acknowledged || found > sent) {
      throw new IOException(
          node.getAuthority() + " has " + found + " written samples, expected " + acknowledged);
    }
    System.out.printf(
        Locale.ROOT, "%s has all %,d acknowledged samples%n", node.getAuthority(), acknowledged);
  }

  @Override
  public void close() {
    threads.close();
  }
}
