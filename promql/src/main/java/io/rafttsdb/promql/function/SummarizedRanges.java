package io.rafttsdb.promql.function;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.promql.function.Function.OverRange;
import io.rafttsdb.promql.function.Window.Sample;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Costs;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.HistogramAnnotations;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Ranges of a function that needs only their edges (the first two and the last two samples), some
 * counts, and the samples before counter resets. The counts run over the whole series and a range
 * takes their difference, so a sample costs the same however many ranges are open.
 */
final class SummarizedRanges implements RunningRanges {

  /** Functions that give the same result for the edges as for the whole range. */
  private static final Set<String> OF_EDGES =
      Set.of(
          "irate",
          "idelta",
          "present_over_time",
          "first_over_time",
          "last_over_time",
          "ts_of_first_over_time",
          "ts_of_last_over_time");

  private static final Set<String> OF_COUNTS =
      Set.of("rate", "increase", "delta", "changes", "resets", "count_over_time");

  private static final int EDGE = 2;

  /** Memory of a range and of a reset, each without histograms. */
  private static final long RANGE_BYTES = 256;

  private static final long RESET_BYTES = 40;

  private final String function;
  private final boolean isOfCounter; // rate or increase
  private final boolean countsChanges;
  private final boolean comparesSamples;
  private final Costs costs;
  private final Output output;
  private final Deque<Range> open = new ArrayDeque<>();

  /**
   * The resets in the open ranges. They can't be summed as they come: Prometheus adds them one by
   * one to the difference of the last and first sample, and another order gives other digits.
   */
  private final Deque<Reset> resets = new ArrayDeque<>();

  private final Deque<Sample> newest = new ArrayDeque<>();
  private @Nullable Window window; // the one that the slices are in

  private long samples;
  private long histograms;
  private long gauges;
  private long customs; // histograms with custom buckets
  private long events; // changes or resets

  /** The counts at the start of a range, and its first samples. */
  private final class Range {
    final long samplesBefore = samples;
    final long histogramsBefore = histograms;
    final long gaugesBefore = gauges;
    final long customsBefore = customs;
    final List<Sample> edges = new ArrayList<>(2 * EDGE);
    long eventsBefore; // includes one between the preceding sample and the range's first
    long bytes = RANGE_BYTES;
  }

  /** What the counter had reached before the sample with this number, counted from 0. */
  private record Reset(long sample, double value, @Nullable Histogram histogram) {

    long bytes() {
      return RESET_BYTES + bytesOf(histogram);
    }
  }

  static boolean supports(String function) {
    return OF_EDGES.contains(function) || OF_COUNTS.contains(function);
  }

  SummarizedRanges(String function, Costs costs, Output output) {
    this.function = function;
    this.costs = costs;
    this.output = output;
    isOfCounter = function.equals("rate") || function.equals("increase");
    countsChanges = function.equals("changes");
    comparesSamples = isOfCounter || countsChanges || function.equals("resets");
  }

  private static long bytesOf(@Nullable Histogram histogram) {
    return histogram == null ? 0 : histogram.memoryBytes();
  }

  @Override
  public void open(long evaluationMs, double[] parameters) {
    costs.add(RANGE_BYTES);
    open.add(new Range());
  }

  @Override
  public void add(Window slice) {
    window = slice;
    if (comparesSamples && !newest.isEmpty()) {
      compare(newest.getLast(), slice.sample(0), samples);
    }
    addFirstSamples(slice);
    if (slice.histogramCount() > 0) {
      addMixed(slice);
    } else if (comparesSamples) {
      addFloats(slice);
    }
    for (int i = Math.max(0, slice.size() - EDGE); i < slice.size(); i++) {
      newest.add(slice.sample(i));
    }
    while (newest.size() > EDGE) {
      newest.remove();
    }
    samples += slice.size();
  }

  /** Only the youngest ranges can still lack their first samples. */
  private void addFirstSamples(Window slice) {
    for (Iterator<Range> ranges = open.descendingIterator(); ranges.hasNext(); ) {
      Range range = ranges.next();
      if (range.edges.size() == EDGE) {
        return;
      }
      if (range.edges.isEmpty()) {
        range.eventsBefore = events;
      }
      for (int i = 0; i < slice.size() && range.edges.size() < EDGE; i++) {
        long bytes = bytesOf(slice.histogram(i));
        costs.add(bytes);
        range.bytes += bytes;
        range.edges.add(slice.sample(i));
      }
    }
  }

  private void addFloats(Window slice) {
    for (int i = 1; i < slice.size(); i++) {
      double before = slice.value(i - 1);
      if (countsChanges ? Rates.isChange(before, slice.value(i)) : slice.value(i) < before) {
        addEvent(samples + i, before, null);
      }
    }
  }

  private void addMixed(Window slice) {
    for (int i = 0; i < slice.size(); i++) {
      Histogram histogram = slice.histogram(i);
      if (histogram != null) {
        histograms++;
        gauges += histogram.isGauge() ? 1 : 0;
        customs += histogram.isCustom() ? 1 : 0;
      }
      if (comparesSamples && i > 0) {
        compare(slice.sample(i - 1), slice.sample(i), samples + i);
      }
    }
  }

  private void compare(Sample before, Sample next, long number) {
    if (countsChanges
        ? HistogramRanges.isChange(before, next)
        : HistogramRanges.isReset(before, next)) {
      addEvent(number, before.value(), before.histogram());
    }
  }

  private void addEvent(long number, double before, @Nullable Histogram histogramBefore) {
    events++;
    if (isOfCounter) {
      Reset reset = new Reset(number, before, histogramBefore);
      costs.add(reset.bytes());
      resets.add(reset);
    }
  }

  @Override
  public long size() {
    return samples - open.element().samplesBefore;
  }

  @Override
  public double close(long startMs, long endMs) {
    long size = size();
    Range range = open.remove();
    costs.add(-range.bytes);
    while (!resets.isEmpty() && resets.element().sample <= range.samplesBefore) {
      costs.add(-resets.remove().bytes());
    }
    if (size == 0) {
      return Column.absent();
    }
    return switch (function) {
      case "count_over_time" -> size;
      case "changes", "resets" -> events - range.eventsBefore;
      case "rate", "increase", "delta" -> extrapolated(range, edges(range, startMs, endMs));
      default -> ofEdges(edges(range, startMs, endMs));
    };
  }

  private Window edges(Range range, long startMs, long endMs) {
    for (Sample sample : newest) {
      if (sample.timeMs() > range.edges.getLast().timeMs()) {
        range.edges.add(sample);
      }
    }
    return requireNonNull(window).holding(range.edges, startMs, endMs);
  }

  private double ofEdges(Window edges) {
    return edges.histogramCount() == 0
        ? ((OverRange) Functions.of(function)).compute().apply(edges, new double[0])
        : requireNonNull(HistogramRanges.of(function))
            .apply(edges, output.table(), output.annotations().get());
  }

  private double extrapolated(Range range, Window edges) {
    long intervals = samples - range.samplesBefore - 1;
    if (intervals < 1) {
      return Column.absent();
    }
    boolean perSecond = function.equals("rate");
    if (histograms == range.histogramsBefore) {
      costs.work(resets.size());
      double change = edges.last() - edges.first();
      for (Reset reset : resets) {
        change += reset.value;
      }
      return Rates.stretched(change, edges, intervals, isOfCounter, perSecond);
    }
    HistogramAnnotations annotations = output.annotations().get();
    if (histograms - range.histogramsBefore <= intervals) {
      annotations.mixed();
      return Column.absent();
    }
    Histogram change =
        isOfCounter
            ? increase(range, edges, annotations)
            : HistogramRanges.delta(edges, annotations);
    return change == null
        ? Column.absent()
        : output
            .table()
            .add(HistogramRanges.stretched(change, edges, intervals, isOfCounter, perSecond));
  }

  private @Nullable Histogram increase(
      Range range, Window edges, HistogramAnnotations annotations) {
    if (gauges > range.gaugesBefore) {
      annotations.notCounter();
    }
    Histogram baseline = HistogramRanges.baseline(edges);
    long laterCustoms =
        customs - range.customsBefore - (HistogramRanges.histogram(edges, 0).isCustom() ? 1 : 0);
    if (laterCustoms != (baseline.isCustom() ? samples - range.samplesBefore - 1 : 0)) {
      annotations.incompatibleSchemas();
      return null;
    }
    Histogram last = HistogramRanges.histogram(edges, edges.size() - 1);
    Histogram change = HistogramRanges.difference(last, baseline, annotations);
    if (HistogramRanges.histogram(edges, 1).isResetSince(baseline)) {
      change = HistogramRanges.plusLost(change, baseline, annotations);
    }
    for (Reset reset : resets) {
      if (reset.sample > range.samplesBefore + 1) { // the baseline covers the second sample
        change = HistogramRanges.plusLost(change, requireNonNull(reset.histogram), annotations);
        costs.work(change.weight());
      }
    }
    return change;
  }
}
