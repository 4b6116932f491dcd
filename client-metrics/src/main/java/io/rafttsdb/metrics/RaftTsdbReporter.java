package io.rafttsdb.metrics;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.Histogram;
import com.codahale.metrics.Meter;
import com.codahale.metrics.MetricFilter;
import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.ScheduledReporter;
import com.codahale.metrics.Snapshot;
import com.codahale.metrics.Timer;
import io.rafttsdb.client.RaftTsdbClient;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;

/**
 * Writes an application's Dropwizard metrics into a cluster, with names as Prometheus users expect
 * them.
 *
 * <pre>{@code
 * ScheduledReporter reporter = new RaftTsdbReporter(registry, client, Map.of("job", "shop", "instance", hostName));
 * reporter.start(10, TimeUnit.SECONDS);
 * }</pre>
 *
 * <p>{@link #close} writes once more; the client must stay open until then.
 */
public final class RaftTsdbReporter extends ScheduledReporter {

  private static final double[] QUANTILES = {0.5, 0.75, 0.95, 0.98, 0.99, 0.999};
  private static final double NANOS_PER_SECOND = 1e9;

  private final Map<String, String> labels;
  private final InstantSource clock;
  private final MetricsWriter writer;

  /**
   * @param labels added to every series, to distinguish this application from others
   */
  public RaftTsdbReporter(
      MetricRegistry registry, RaftTsdbClient client, Map<String, String> labels) {
    this(registry, client, labels, InstantSource.system());
  }

  RaftTsdbReporter(
      MetricRegistry registry,
      RaftTsdbClient client,
      Map<String, String> labels,
      InstantSource clock) {
    super(registry, "raft-tsdb", MetricFilter.ALL, TimeUnit.SECONDS, TimeUnit.SECONDS);
    this.labels = Map.copyOf(labels);
    this.clock = clock;
    this.writer = new MetricsWriter(client, MetricsWriter.PENDING_MAX);
  }

  @Override
  @SuppressWarnings("rawtypes") // as Dropwizard declares it
  public void report(
      SortedMap<String, Gauge> gauges,
      SortedMap<String, Counter> counters,
      SortedMap<String, Histogram> histograms,
      SortedMap<String, Meter> meters,
      SortedMap<String, Timer> timers) {
    long now = clock.millis();
    gauges.forEach((name, gauge) -> {
      Object value = gauge.getValue();
      if (value instanceof Number number) {
        writer.write(named(name, ""), labels, now, number.doubleValue());
      } else if (value instanceof Boolean isTrue) {
        writer.write(named(name, ""), labels, now, isTrue ? 1 : 0);
      } // other values can't be samples
    });
    counters.forEach((name, counter) -> count(named(name, ""), now, counter.getCount()));
    meters.forEach((name, meter) -> count(named(name, "_total"), now, meter.getCount()));
    histograms.forEach((name, histogram) -> {
      quantiles(named(name, ""), now, histogram.getSnapshot(), 1);
      count(named(name, "_count"), now, histogram.getCount());
    });
    timers.forEach((name, timer) -> {
      quantiles(named(name, "_seconds"), now, timer.getSnapshot(), NANOS_PER_SECOND);
      count(named(name, "_seconds_count"), now, timer.getCount());
    });
    for (MetricsWriter.End end : MetricsWriter.End.values()) {
      Map<String, String> outcome = and("outcome", end.name().toLowerCase(Locale.ROOT));
      writer.write("raft_tsdb_client_samples_total", outcome, now, (double) writer.count(end));
    }
    writer.logLosses();
  }

  private static String named(String name, String ending) {
    return PrometheusText.metricName(name) + ending;
  }

  private Map<String, String> and(String label, String value) {
    Map<String, String> more = new HashMap<>(labels);
    more.put(label, value);
    return more;
  }

  private void count(String series, long now, long count) {
    writer.write(series, labels, now, (double) count);
  }

  private void quantiles(String series, long now, Snapshot snapshot, double unit) {
    for (double quantile : QUANTILES) {
      writer.write(
          series,
          and("quantile", PrometheusText.number(quantile)),
          now,
          snapshot.getValue(quantile) / unit);
    }
  }

  @Override
  public void close() {
    super.close();
    writer.close();
  }
}
