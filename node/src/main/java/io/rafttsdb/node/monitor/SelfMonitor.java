package io.rafttsdb.node.monitor;

import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.node.monitor.MetricSink.MetricFamily;
import io.rafttsdb.node.schedule.LoopFailures;
import io.rafttsdb.node.schedule.Rounds;
import io.rafttsdb.storage.api.FailureText;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the node's own metrics into the cluster, as a Prometheus scraping this node would: one
 * sample per series, all with the timestamp of the round, and with the labels job and instance.
 *
 * <p>A node that is down or not ready writes nothing, and its last {@code up} would stay 1. So the
 * leader writes {@code up} and {@code raft_tsdb_ready} for such a voter, as a scrape would find
 * them.
 *
 * <p>Rounds run one after another on one thread, so nothing piles up while the cluster is
 * unavailable. The samples of a failed round are lost.
 */
public final class SelfMonitor implements AutoCloseable {

  public static final String JOB = "raft-tsdb";

  private static final Logger log = LoggerFactory.getLogger(SelfMonitor.class);
  private static final String UP = "up";
  private static final String READY = "raft_tsdb_ready";
  private static final long LOG_EVERY_NANOS = Duration.ofMinutes(1).toNanos();
  private static final Duration STOP_LIMIT = Duration.ofSeconds(2);

  private final NodeMetrics metrics;
  private final String instance;
  private final Supplier<@Nullable Map<String, PeerState>> ledVoters;
  private final InstantSource clock;
  private final BooleanSupplier begun;
  private final Target target;
  private final Instruments instruments;
  private final Rounds thread = new Rounds("self-monitor", this::round);
  private Duration interval = Duration.ZERO; // set before the thread starts

  private final DepartedShards departed = new DepartedShards();
  private long lastLogNanos = System.nanoTime() - LOG_EVERY_NANOS;

  /** The other voters as of the last round; empty if this node did not lead then. */
  private Map<String, PeerState> lastVoters = Map.of();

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

  /**
   * Rounds are skipped while {@code begun} is false.
   *
   * @param ledVoters the other voters by instance; null while this node does not lead
   */
  public SelfMonitor(
      NodeMetrics metrics,
      String instance,
      Supplier<@Nullable Map<String, PeerState>> ledVoters,
      InstantSource clock,
      BooleanSupplier begun,
      Target target,
      Instruments instruments) {
    this.metrics = metrics;
    this.instance = instance;
    this.ledVoters = ledVoters;
    this.clock = clock;
    this.begun = begun;
    this.target = target;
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
    String failure;
    try {
      failure = target.write(request());
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      failure = FailureText.of(e);
    }
    count("raft_tsdb_self_monitoring_rounds_total", "Rounds of self-monitoring.");
    if (failure.isEmpty()) {
      departed.stored();
    } else {
      count(
          "raft_tsdb_self_monitoring_failures_total",
          "Rounds of self-monitoring in which not all samples were stored.");
      if (System.nanoTime() - lastLogNanos >= LOG_EVERY_NANOS) {
        lastLogNanos = System.nanoTime();
        log.warn(
            "self-monitoring failed to write this node's metrics, and continues with the"
                + " next round (logged at most once a minute): {}",
            failure);
      }
    }
  }

  private void count(String name, String help) {
    instruments.counter(name, help).inc();
  }

  private RemoteWriteRequest request() {
    long now = clock.millis();
    List<TimeSeries> series = new ArrayList<>();
    series.add(series(instance, UP, Map.of(), Sample.of(now, 1)));
    addOtherVoters(series, now);
    for (MetricFamily family : metrics.collect()) {
      for (MetricFamily.Point point : family.points()) {
        String name = family.name() + point.suffix();
        series.add(series(instance, name, point.labels(), Sample.of(now, point.value())));
      }
    }
    series.addAll(departed.markers(series, now));
    return RemoteWriteRequest.of(series);
  }

  /**
   * A ready voter writes for itself. Its return is written once, since its own self-monitoring may
   * be off.
   */
  private void addOtherVoters(List<TimeSeries> series, long now) {
    Map<String, PeerState> voters = ledVoters.get();
    if (voters == null) {
      lastVoters = Map.of();
      return;
    }
    voters.forEach((voter, state) -> {
      boolean isReady = state == PeerState.READY;
      if (!isReady || lastVoters.getOrDefault(voter, state) != state) {
        series.add(series(voter, UP, Map.of(), Sample.of(now, state == PeerState.SILENT ? 0 : 1)));
        series.add(series(voter, READY, Map.of(), Sample.of(now, isReady ? 1 : 0)));
      }
    });
    for (String voter : lastVoters.keySet()) {
      if (!voters.containsKey(voter)) { // removed, so neither up nor down
        series.add(series(voter, UP, Map.of(), new Sample(now, Sample.STALE_BITS)));
        series.add(series(voter, READY, Map.of(), new Sample(now, Sample.STALE_BITS)));
      }
    }
    lastVoters = voters;
  }

  private static TimeSeries series(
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
