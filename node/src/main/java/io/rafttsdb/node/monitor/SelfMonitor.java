package io.rafttsdb.node.monitor;

import io.rafttsdb.client.MetricMetadata;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.node.monitor.MetricSink.MetricFamily;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.storage.api.FailureText;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the node's own metrics into the cluster, as a Prometheus scraping this node would: one
 * sample per series, all with the timestamp of the round, and with the labels job and instance.
 *
 * <p>A node that is down or not ready writes nothing, and its last values would stay for five
 * minutes. So the leader writes for the {@link AbsentNodes}, and marks their other series stale.
 *
 * <p>Rounds run one after another on one thread, so nothing piles up while the cluster is
 * unavailable. The samples of a failed round are lost.
 */
public final class SelfMonitor implements AutoCloseable {

  public static final String JOB = "raft-tsdb";

  /** A metric that every round has, and that only the node itself writes. */
  public static final String ROUNDS = "raft_tsdb_self_monitoring_rounds_total";

  /** For how long queries find a series that has ended without a stale marker. */
  public static final long LOOKBACK_MS = Duration.ofMinutes(5).toMillis();

  static final String UP = "up";

  private static final Logger log = LoggerFactory.getLogger(SelfMonitor.class);

  /** A round that is late by less than this may still come, even if its node seems absent. */
  private static final Duration GRACE = Duration.ofSeconds(5);

  private static final long LOG_EVERY_NANOS = Duration.ofMinutes(1).toNanos();
  private static final Duration STOP_LIMIT = Duration.ofSeconds(2);

  private final NodeMetrics metrics;
  private final String instance;
  private final AbsentNodes absent;
  private final InstantSource clock;
  private final BooleanSupplier begun;
  private final Target target;
  private final Leftovers leftovers;
  private final Instruments instruments;
  private final Rounds thread = new Rounds("self-monitor", this::round);
  private Duration interval = Duration.ZERO; // set before the thread starts

  private final VanishedSeries vanished = new VanishedSeries();
  private final Set<String> described = new HashSet<>();
  private boolean hasEndedEarlierRun;
  private long lastLogNanos = System.nanoTime() - LOG_EVERY_NANOS;

  /** How another voter answers this node. */
  public enum PeerState {
    SILENT,
    NOT_READY,
    READY
  }

  /** Where the samples go: the node's own remote write. */
  @FunctionalInterface
  public interface Target {

    /** Returns an empty string if everything was stored, and otherwise the error text. */
    String write(RemoteWriteRequest request) throws Exception;
  }

  /** Finds the series that nodes have left behind in the cluster. */
  @FunctionalInterface
  public interface Leftovers {

    /** Stale markers for those series of the instances whose last sample is older than a time. */
    List<TimeSeries> markers(List<String> instances, long beforeMs) throws Exception;
  }

  /** Rounds are skipped while {@code begun} is false. */
  public SelfMonitor(
      NodeMetrics metrics,
      String instance,
      AbsentNodes absent,
      InstantSource clock,
      BooleanSupplier begun,
      Target target,
      Leftovers leftovers,
      Instruments instruments) {
    this.metrics = metrics;
    this.instance = instance;
    this.absent = absent;
    this.clock = clock;
    this.begun = begun;
    this.target = target;
    this.leftovers = leftovers;
    this.instruments = instruments;
  }

  /** Starts with an immediate first round. Call only once. */
  public void start(Duration interval, LoopFailures failures) {
    this.interval = interval;
    thread.start(failures);
  }

  private Duration round() throws InterruptedException {
    if (begun.getAsBoolean()) {
      write();
    }
    return interval;
  }

  private void write() throws InterruptedException {
    instruments.counter(ROUNDS, "Rounds of self-monitoring.").inc();
    // The leader may write for a node that has just come back, and rounds that waited for the same
    // entry keep in step. So a node takes even times for itself, and odd ones for others.
    long nowMs = clock.millis() & ~1L;
    AbsentNodes.Round others = absent.round(instance, nowMs - 1);
    String own = failureOf(() -> writeOwn(others.series(), nowMs));
    // Also after a failure, which may be that of a few new series at a limit.
    long overdueMs = nowMs - interval.plus(GRACE).toMillis();
    String ofOthers = failureOf(() -> end(others.instances(), overdueMs));
    if (!own.isEmpty() || !ofOthers.isEmpty()) {
      report(own.isEmpty() ? ofOthers : own);
    }
  }

  private static String failureOf(Callable<String> write) throws InterruptedException {
    try {
      return write.call();
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      return FailureText.of(e);
    }
  }

  private void report(String failure) {
    instruments
        .counter(
            "raft_tsdb_self_monitoring_failures_total",
            "Rounds of self-monitoring in which not all samples were stored.")
        .inc();
    if (System.nanoTime() - lastLogNanos >= LOG_EVERY_NANOS) {
      lastLogNanos = System.nanoTime();
      log.warn(
          "self-monitoring failed to write this node's metrics, and continues with the"
              + " next round (logged at most once a minute): {}",
          failure);
    }
  }

  private String writeOwn(List<TimeSeries> ofOthers, long nowMs) throws Exception {
    List<MetricFamily> families = new ArrayList<>(metrics.collect());
    families.add(
        new MetricFamily(
            UP,
            "Whether the target answers.",
            MetricFamily.Type.GAUGE,
            List.of(new MetricFamily.Point("", Map.of(), 1))));
    List<TimeSeries> series = new ArrayList<>();
    for (MetricFamily family : families) {
      for (MetricFamily.Point point : family.points()) {
        String name = family.name() + point.suffix();
        series.add(series(instance, name, point.labels(), Sample.of(nowMs, point.value())));
      }
    }
    series.addAll(vanished.markers(series, nowMs));
    series.addAll(ofOthers);
    String failure = target.write(RemoteWriteRequest.of(series));
    if (!failure.isEmpty()) {
      return failure;
    }
    vanished.stored();
    failure = describe(families);
    if (failure.isEmpty() && !hasEndedEarlierRun) {
      // After a quick restart, the leader has not ended what only the earlier process exported.
      failure = end(List.of(instance), nowMs);
      hasEndedEarlierRun = failure.isEmpty();
    }
    return failure;
  }

  /** Only once for each metric, so that it does not keep replacing what senders say of theirs. */
  private String describe(List<MetricFamily> families) throws Exception {
    List<MetricMetadata> fresh =
        families.stream()
            .filter(family -> !described.contains(family.name()))
            .map(SelfMonitor::metadata)
            .toList();
    String failure = fresh.isEmpty() ? "" : target.write(RemoteWriteRequest.describing(fresh));
    if (failure.isEmpty()) {
      fresh.forEach(each -> described.add(each.family()));
    }
    return failure;
  }

  private static MetricMetadata metadata(MetricFamily family) {
    MetricMetadata.Type type =
        switch (family.type()) {
          case COUNTER -> MetricMetadata.Type.COUNTER;
          case GAUGE -> MetricMetadata.Type.GAUGE;
          case SUMMARY -> MetricMetadata.Type.SUMMARY;
        };
    return new MetricMetadata(family.name(), type, family.help(), "");
  }

  private String end(List<String> instances, long beforeMs) throws Exception {
    List<TimeSeries> markers =
        instances.isEmpty() ? List.of() : leftovers.markers(instances, beforeMs);
    return markers.isEmpty() ? "" : target.write(RemoteWriteRequest.of(markers));
  }

  static TimeSeries series(
      String instance, String name, Map<String, String> labels, Sample sample) {
    Map<String, String> all = new LinkedHashMap<>(labels);
    all.put(TimeSeries.METRIC_NAME, name);
    all.put("job", JOB);
    all.put("instance", instance);
    return new TimeSeries(all, List.of(sample));
  }

  @Override
  public void close() {
    thread.closeWithin(STOP_LIMIT);
  }
}
