package io.rafttsdb.promql.function;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.promql.function.Function.HistogramWindowFunction;
import io.rafttsdb.promql.function.Function.WindowFunction;
import io.rafttsdb.promql.value.Annotations.HistogramAnnotations;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.Histogram.Fit;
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
          Map.entry("sum_over_time", (w, t, r) -> fold(w, t, r, (sum, next, _) -> sum.plus(next))),
          Map.entry("avg_over_time", (w, t, r) -> fold(w, t, r, Histogram::meanWith)));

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

  @FunctionalInterface
  private interface Folding {
    Histogram apply(Histogram folded, Histogram next, int count);
  }

  private static double fold(
      Window window, HistogramTable table, HistogramAnnotations annotations, Folding folding) {
    if (isMixed(window, annotations)) {
      return Column.absent();
    }
    Histogram folded = histogram(window, 0);
    for (int i = 1; i < window.size(); i++) {
      Histogram next = histogram(window, i);
      if (!areCompatible(folded, next, annotations)) {
        return Column.absent();
      }
      annotations.added(folded, next, "aggregation");
      folded = folding.apply(folded, next, i + 1);
    }
    return table.add(folded);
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

  /** A float next to a histogram counts as a change, and as a reset. */
  private static double changes(Window window) {
    int changes = 0;
    for (int i = 1; i < window.size(); i++) {
      Histogram before = window.histogram(i - 1);
      Histogram next = window.histogram(i);
      if (before == null && next == null) {
        changes += Rates.isChange(window.value(i - 1), window.value(i)) ? 1 : 0;
      } else if (before == null || next == null || !next.sameAs(before)) {
        changes++;
      }
    }
    return changes;
  }

  private static double resets(Window window) {
    int resets = 0;
    for (int i = 1; i < window.size(); i++) {
      Histogram before = window.histogram(i - 1);
      Histogram next = window.histogram(i);
      if (before == null && next == null) {
        resets += window.value(i) < window.value(i - 1) ? 1 : 0;
      } else if (before == null || next == null || next.isResetSince(before)) {
        resets++;
      }
    }
    return resets;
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
    if (change == null) {
      return Column.absent();
    }
    // A counter is not extrapolated back beyond zero observations.
    double factor = Rates.stretch(window, counter, histogram(window, 0).count(), change.count());
    if (perSecond) {
      factor /= (window.endMs() - window.startMs()) / 1000.0;
    }
    return table.add(change.times(factor).with(CounterResetHint.GAUGE));
  }

  private static @Nullable Histogram delta(Window window, HistogramAnnotations annotations) {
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
    Histogram before = histogram(window, 0);
    // After a reset at the second sample, the first one's bucket layout is irrelevant.
    if (histogram(window, 1).isResetSince(before)) {
      before = histogram(window, 1).zero();
    }
    if (!fitAll(before, window, annotations)) {
      return null;
    }
    Histogram change = difference(histogram(window, window.size() - 1), before, annotations);
    for (int i = 1; i < window.size(); i++) {
      Histogram next = histogram(window, i);
      if (next.isResetSince(before)) {
        if (change.fit(before) == Fit.OTHER_BOUNDS) {
          annotations.added(change, before.with(change.hint()), "addition");
        }
        change = change.plus(before);
      }
      before = next;
    }
    return change;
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

  private static Histogram difference(
      Histogram last, Histogram before, HistogramAnnotations annotations) {
    if (last.fit(before) == Fit.OTHER_BOUNDS) {
      annotations.added(last, before.with(last.hint()), "subtraction");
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
