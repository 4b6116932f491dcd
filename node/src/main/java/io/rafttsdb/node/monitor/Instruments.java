package io.rafttsdb.node.monitor;

import com.codahale.metrics.Counter;
import com.codahale.metrics.LockFreeExponentiallyDecayingReservoir;
import com.codahale.metrics.Metric;
import com.codahale.metrics.Snapshot;
import com.codahale.metrics.Timer;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * The node's own counters and timers, exported with their labels. The key of each is the metric
 * name followed by its labels: {@code requests_total[code, 204]}. Thread-safe; looking up an
 * existing instrument is cheap.
 */
public final class Instruments implements MetricSource {

  /**
   * Label values come from fixed sets such as routes and status codes, so exceeding this is a bug.
   */
  static final int INSTRUMENTS_MAX = 10_000;

  private static final double NANOS = 1e9;
  private static final double[] QUANTILES = {0.5, 0.9, 0.99};

  private record Instrument(String name, String help, List<String> labels, Metric metric) {}

  private final Map<String, Instrument> instruments = new ConcurrentHashMap<>();

  /** The counter with this name and these labels, given as alternating names and values. */
  public Counter counter(String name, String help, String... labels) {
    return (Counter) instrument(name, help, labels, Counter::new);
  }

  /**
   * The timer with this name and these labels, exported as a summary with quantiles of the last
   * minutes.
   */
  public SummedTimer timer(String name, String help, String... labels) {
    return (SummedTimer) instrument(name, help, labels, SummedTimer::new);
  }

  /** A Dropwizard timer that knows the sum of its durations too. */
  public static final class SummedTimer extends Timer {
    private final LongAdder sumNanos = new LongAdder();

    SummedTimer() {
      super(LockFreeExponentiallyDecayingReservoir.builder().build());
    }

    @Override
    public void update(long duration, TimeUnit unit) {
      super.update(duration, unit);
      sumNanos.add(unit.toNanos(duration));
    }
  }

  private Metric instrument(
      String name, String help, String[] labels, Supplier<? extends Metric> maker) {
    String key = labels.length == 0 ? name : name + Arrays.toString(labels);
    Instrument known = instruments.get(key);
    if (known != null) {
      return known.metric;
    }
    synchronized (this) {
      Instrument raced = instruments.get(key);
      if (raced != null) {
        return raced.metric;
      }
      if (instruments.size() == INSTRUMENTS_MAX) {
        throw new IllegalStateException("more than " + INSTRUMENTS_MAX + " metrics, at " + key);
      }
      Metric made = maker.get();
      instruments.put(key, new Instrument(name, help, List.of(labels), made));
      return made;
    }
  }

  @Override
  public void collect(MetricSink sink) {
    for (Instrument each : new TreeMap<>(instruments).values()) {
      String[] labels = each.labels.toArray(String[]::new);
      switch (each.metric) {
        case Counter counter -> sink.counter(each.name, each.help, counter.getCount(), labels);
        case SummedTimer timer -> {
          Snapshot snapshot = timer.getSnapshot();
          for (double quantile : QUANTILES) {
            sink.quantile(
                each.name, each.help, quantile, snapshot.getValue(quantile) / NANOS, labels);
          }
          sink.summary(
              each.name, each.help, timer.sumNanos.sum() / NANOS, timer.getCount(), labels);
        }
        default -> throw new IllegalStateException("no instrument of type " + each.metric);
      }
    }
  }

  /** Counts and times what the HTTP server answers, by the route that matched. */
  public static final class HttpMetrics implements HttpServer.Listener {

    /** A client may send any method name; all but these are counted as "other". */
    private static final Set<String> METHODS =
        Set.of("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS");

    private record Kind(String route, String method, int status) {}

    private record OfKind(Counter requests, Counter bytes, SummedTimer durations) {}

    private final Instruments instruments;
    private final Map<Kind, OfKind> kinds = new ConcurrentHashMap<>();

    public HttpMetrics(Instruments instruments) {
      this.instruments = instruments;
    }

    @Override
    public void answered(Exchange exchange) {
      String method = METHODS.contains(exchange.method()) ? exchange.method() : "other";
      OfKind metrics =
          kinds.computeIfAbsent(
              new Kind(exchange.route(), method, exchange.status()), this::register);
      metrics.requests.inc();
      metrics.bytes.inc(exchange.requestBytes());
      metrics.durations.update(exchange.nanos(), TimeUnit.NANOSECONDS);
    }

    private OfKind register(Kind kind) {
      return new OfKind(
          instruments.counter(
              "raft_tsdb_http_requests_total",
              "HTTP requests answered.",
              "handler",
              kind.route,
              "method",
              kind.method,
              "code",
              Integer.toString(kind.status)),
          instruments.counter(
              "raft_tsdb_http_request_bytes_total",
              "Bytes of the bodies of HTTP requests.",
              "handler",
              kind.route),
          instruments.timer(
              "raft_tsdb_http_request_duration_seconds",
              "Time from the last byte of a request to the last byte of its response.",
              "handler",
              kind.route));
    }
  }
}
