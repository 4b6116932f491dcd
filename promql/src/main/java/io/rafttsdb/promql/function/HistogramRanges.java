package io.rafttsdb.promql.function;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.promql.function.Function.HistogramWindowFunction;
import io.rafttsdb.promql.function.Function.WindowFunction;
import io.rafttsdb.promql.function.Window.Sample;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.Histogram.Fit;
import io.rafttsdb.promql.value.HistogramAnnotations;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The range functions, for windows that contain native histograms. */
public final class HistogramRanges {

  private static final Map<String, HistogramWindowFunction> BY_NAME =
      Map.ofEntries(
          Map.entry("rate", (w, t, r) -> extrapolated(w, t, r, true, true)),
          Map.entry("increase", (w, t, r) -> extrapolated(w, t, r, true, false)),
          Map.entry("delta", (w, t, r) -> extrapolated(w, t, r, false, false)),
          Map.entry("irate", (w, t, r) -> ofLastTwo(w, t, r, true)),
          Map.entry("idelta", (w, t, r) -> ofLastTwo(w, t, r, false)),
          Map.entry("changes", (w, _, _) -> changes(w)),
          Map.entry("resets", (w, _, _) -> resets(w)),
          Map.entry("count_over_time", (w, _, _) -> w.size()),
          Map.entry("present_over_time", (_, _, _) -> 1),
          Map.entry("first_over_time", (w, t, _) -> sample(w, 0, t)),
          Map.entry("last_over_time", (w, t, _) -> sample(w, w.size() - 1, t)),
          Map.entry("ts_of_first_over_time", (w, _, _) -> w.firstMs() / 1000.0),
          Map.entry("ts_of_last_over_time", (w, _, _) -> w.lastMs() / 1000.0),
          Map.entry("sum_over_time", (w, t, r) -> fold(w, t, r, HistogramFold.sum())),
          Map.entry("avg_over_time", (w, t, r) -> fold(w, t, r, HistogramFold.mean())));

  private HistogramRanges() {}

  /** Null if the function ignores histograms. */
  public static @Nullable HistogramWindowFunction of(String function) {
    return BY_NAME.get(function);
  }

  /** Evaluates a function that ignores histograms on the window's floats. */
  public static double ofFloats(
      WindowFunction compute,
      Window window,
      double[] parameters,
      HistogramAnnotations annotations) {
    if (window.histogramCount() == window.size()) {
      return Column.absent();
    }
    annotations.ignoredHistograms();
    return compute.apply(window.floats(), parameters);
  }

  private static double sample(Window window, int sample, HistogramTable table) {
    Histogram histogram = window.histogram(sample);
    return histogram == null ? window.value(sample) : table.add(histogram);
  }

  private static double fold(
      Window window, HistogramTable table, HistogramAnnotations annotations, HistogramFold fold) {
    if (isMixed(window, annotations)) {
      return Column.absent();
    }
    fold.add(window);
    return fold.result(table, annotations);
  }

  /** Whether there are floats among the histograms, which is annotated. */
  static boolean isMixed(Window window, HistogramAnnotations annotations) {
    boolean isMixed = window.histogramCount() < window.size();
    if (isMixed) {
      annotations.mixed();
    }
    return isMixed;
  }

  /** Whether the two can be added; if not, that is annotated. */
  private static boolean areCompatible(
      Histogram one, Histogram other, HistogramAnnotations annotations) {
    boolean areCompatible = one.isCustom() == other.isCustom();
    if (!areCompatible) {
      annotations.incompatibleSchemas();
    }
    return areCompatible;
  }

  static Histogram histogram(Window window, int sample) {
    return requireNonNull(window.histogram(sample));
  }

  private static double changes(Window window) {
    int changes = 0;
    for (int i = 1; i < window.size(); i++) {
      changes += isChange(window.sample(i - 1), window.sample(i)) ? 1 : 0;
    }
    return changes;
  }

  /** A float next to a histogram counts as a change. */
  static boolean isChange(Sample before, Sample next) {
    Histogram earlier = before.histogram();
    Histogram later = next.histogram();
    return (earlier == null && later == null)
        ? Rates.isChange(before.value(), next.value())
        : earlier == null || later == null || !later.sameAs(earlier);
  }

  private static double resets(Window window) {
    int resets = 0;
    for (int i = 1; i < window.size(); i++) {
      resets += isReset(window.sample(i - 1), window.sample(i)) ? 1 : 0;
    }
    return resets;
  }

  /** A float next to a histogram counts as a reset. */
  static boolean isReset(Sample before, Sample next) {
    Histogram earlier = before.histogram();
    Histogram later = next.histogram();
    return (earlier == null && later == null)
        ? next.value() < before.value()
        : earlier == null || later == null || later.isResetSince(earlier);
  }

  private static double extrapolated(
      Window window,
      HistogramTable table,
      HistogramAnnotations annotations,
      boolean counter,
      boolean perSecond) {
    if (window.size() < 2 || isMixed(window, annotations)) {
      return Column.absent();
    }
    Histogram change = counter ? increase(window, annotations) : delta(window, annotations);
    return change == null
        ? Column.absent()
        : table.add(stretched(change, window, window.size() - 1, counter, perSecond));
  }

  /** Extrapolates a change. Of the window it needs only the first and the last sample. */
  static Histogram stretched(
      Histogram change, Window window, long intervals, boolean counter, boolean perSecond) {
    // A counter is not extrapolated back beyond zero observations.
    double factor =
        Rates.stretch(window, intervals, counter, histogram(window, 0).count(), change.count());
    if (perSecond) {
      factor /= (window.endMs() - window.startMs()) / 1000.0;
    }
    return change.times(factor).with(CounterResetHint.GAUGE);
  }

  static @Nullable Histogram delta(Window window, HistogramAnnotations annotations) {
    Histogram first = histogram(window, 0);
    Histogram last = histogram(window, window.size() - 1);
    if (!areCompatible(first, last, annotations)) {
      return null;
    }
    if (!first.isGauge() || !last.isGauge()) {
      annotations.notGauge();
    }
    return difference(last, first, annotations);
  }

  private static @Nullable Histogram increase(Window window, HistogramAnnotations annotations) {
    for (int i = 0; i < window.size(); i++) {
      if (histogram(window, i).isGauge()) {
        annotations.notCounter();
        break;
      }
    }
    Histogram before = baseline(window);
    if (!fitAll(before, window, annotations)) {
      return null;
    }
    Histogram change = difference(histogram(window, window.size() - 1), before, annotations);
    for (int i = 1; i < window.size(); i++) {
      Histogram next = histogram(window, i);
      if (next.isResetSince(before)) {
        change = plusLost(change, before, annotations);
        window.costs().work(change.weight());
      }
      before = next;
    }
    return change;
  }

  /** After a reset at the second sample, the first one's bucket layout is irrelevant. */
  static Histogram baseline(Window window) {
    Histogram first = histogram(window, 0);
    Histogram second = histogram(window, 1);
    return second.isResetSince(first) ? second.zero() : first;
  }

  /** Adds what a counter had reached before a reset. */
  static Histogram plusLost(Histogram change, Histogram lost, HistogramAnnotations annotations) {
    if (change.fit(lost) == Fit.OTHER_BOUNDS) {
      annotations.reconciled("addition");
    }
    return change.plus(lost);
  }

  /** Whether all samples after the first are compatible with a histogram. */
  static boolean fitAll(Histogram first, Window window, HistogramAnnotations annotations) {
    for (int i = 1; i < window.size(); i++) {
      if (!areCompatible(first, histogram(window, i), annotations)) {
        return false;
      }
    }
    return true;
  }

  static Histogram difference(Histogram last, Histogram before, HistogramAnnotations annotations) {
    if (last.fit(before) == Fit.OTHER_BOUNDS) {
      annotations.reconciled("subtraction");
    }
    return last.minus(before);
  }

  static double ofLastTwo(
      Window window, HistogramTable table, HistogramAnnotations annotations, boolean rate) {
    int size = window.size();
    if (size < 2) {
      return Column.absent();
    }
    Histogram before = window.histogram(size - 2);
    Histogram last = window.histogram(size - 1);
    double seconds = (window.lastMs() - window.timeMs(size - 2)) / 1000.0;
    if (before == null || last == null) {
      if (before == null && last == null) {
        double[] none = {};
        return rate ? Rates.irate(window, none) : Rates.idelta(window, none);
      }
      annotations.mixed();
      return Column.absent();
    }
    if (rate && (last.isGauge() || before.isGauge())) {
      annotations.notCounter();
    }
    if (!rate && !(last.isGauge() && before.isGauge())) {
      annotations.notGauge();
    }
    boolean isReset = rate && last.isResetSince(before);
    if (!isReset && !areCompatible(last, before, annotations)) {
      return Column.absent();
    }
    Histogram change = isReset ? last : difference(last, before, annotations);
    return table.add((rate ? change.by(seconds) : change).with(CounterResetHint.GAUGE));
  }
}
