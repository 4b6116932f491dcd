package io.rafttsdb.node.ingest.otlp;

import static io.rafttsdb.node.ingest.otlp.OtlpTranscoder.NANOS_PER_MS;

import io.rafttsdb.node.ingest.MessageSink;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The {@code target_info} series of one request. Each has a resource's attributes as labels and the
 * value 1, from the resource's first point to its last, in steps of half the lookback so that a
 * query finds it at any time in between.
 */
final class TargetInfoSeries {

  /** Half of the lookback of queries, as in Prometheus. */
  static final Duration STEP = Duration.ofSeconds(150);

  /**
   * Limit on the samples of one request, not counting the last one of each resource. Each resource
   * gets an equal share of what remains and keeps its newest samples, because one wrong timestamp
   * may be decades before the others.
   */
  static final int SAMPLES_MAX = 1_000;

  /** With more than this in memory, the series are written before the request has ended. */
  private static final int HELD_BYTES_MAX = 2 << 20;

  /** Memory of a resource and one range of times, without its labels. */
  private static final int RESOURCE_BYTES = 256;

  private record Times(long earliestNanos, long latestNanos) {

    /** Samples before the last one. */
    long steps() {
      return (latestNanos - earliestNanos + STEP.toNanos() - 1) / STEP.toNanos();
    }

    /** Time of the first sample if only {@code steps} samples precede the last one. */
    long firstNanos(long steps) {
      return steps == steps() ? earliestNanos : latestNanos - steps * STEP.toNanos();
    }
  }

  private final SeriesWriter series;
  private final BudgetScope meter;

  /** By their encoded labels. */
  private final Map<ByteBuffer, List<Times>> resources = new LinkedHashMap<>();

  private long left = SAMPLES_MAX;

  // Of all in the resources.
  private long timesCount;
  private long stepsCount;

  TargetInfoSeries(SeriesWriter series, BudgetScope meter) {
    this.series = series;
    this.meter = meter;
  }

  /** The most that {@link #writeTo} would write now. */
  long samplesMax() {
    return timesCount + Math.min(stepsCount, left);
  }

  boolean isFull() {
    return meter.usedBytes() > HELD_BYTES_MAX;
  }

  /** Returns the name of a label that is not UTF-8, if the series is left out for it. */
  Optional<String> add(
      Attributes resource, ResourceLabels inherited, long earliestNanos, long latestNanos) {
    Map<String, String> labels = resource.labels(key -> !Attributes.IDENTIFYING.contains(key));
    boolean hasMore = !labels.isEmpty();
    // A pod or host alone does not identify a resource: its containers and volumes share it, and
    // two series with the same job and instance make every join with target_info fail.
    resource.identify(labels);
    boolean isIdentified =
        labels.containsKey(Attributes.JOB) || labels.containsKey(Attributes.INSTANCE);
    if (hasMore && isIdentified) {
      inherited.identifyTargetInfo(labels);
      labels.put(Labels.METRIC_NAME, "target_info");
      Optional<String> wrong =
          resource.isUtf8() ? Optional.empty() : Attributes.labelNotUtf8(labels);
      if (wrong.isPresent()) {
        return wrong;
      }
      byte[] encoded = series.written(labels); // covered by the resource's charge until here
      meter.fill((long) RESOURCE_BYTES + encoded.length);
      Times times = new Times(earliestNanos, latestNanos);
      resources.computeIfAbsent(ByteBuffer.wrap(encoded), _ -> new ArrayList<>()).add(times);
      timesCount++;
      stepsCount += times.steps();
    }
    return Optional.empty();
  }

  /** Writes and forgets all series, each in time order and without repeated timestamps. */
  @SuppressWarnings("ByteBufferBackingArray") // each wraps a whole array
  void writeTo(SeriesWriter out) throws MessageSink.Stopped, InterruptedException {
    for (Map.Entry<ByteBuffer, List<Times>> resource : resources.entrySet()) {
      byte[] labels = resource.getKey().array();
      List<Times> sorted = resource.getValue();
      sorted.sort(Comparator.comparingLong(Times::earliestNanos));
      long newestMs = -1;
      for (Times times : sorted) {
        long steps = Math.min(times.steps(), left / timesCount);
        left -= steps;
        timesCount--;
        long firstNanos = times.firstNanos(steps);
        for (long i = 0; i <= steps; i++) {
          long nanos = Math.min(firstNanos + i * STEP.toNanos(), times.latestNanos);
          long timestampMs = nanos / NANOS_PER_MS;
          if (timestampMs > newestMs) {
            out.derived(labels, timestampMs, 1);
            newestMs = timestampMs;
          }
        }
      }
    }
    resources.clear();
    stepsCount = 0;
    meter.shrinkTo(0);
  }
}
