package io.rafttsdb.promql.function;

import io.rafttsdb.promql.function.Function.HistogramWindowFunction;
import io.rafttsdb.promql.function.Function.WindowFunction;
import io.rafttsdb.promql.value.Annotations.HistogramAnnotations;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.Histogram.Fit;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import java.util.Map;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** The range functions, for windows that contain native histograms. */
public final class HistogramRanges {

  private static final Map<String, HistogramWindowFunction> BY_NAME =
      Map.ofEntries(
          Map.entry("rate", (w, t, r) -> keep(extrapolated(w, r, true, true), t)),
          Map.entry("increase", (w, t, r) -> keep(extrapolated(w, r, true, false), t)),
          Map.entry("delta", (w, t, r) -> keep(extrapolated(w, r, false, false), t)),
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

  static double keep(@Nullable Histogram histogram, HistogramTable table) {
    return histogram == null ? Column.absent() : table.add(histogram);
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
    if (window.histogramCount() < window.size()) {
      annotations.mixed();
      return Column.absent();
    }
    Histogram folded = null;
    for (int i = 0; i < window.size(); i++) {
      Histogram next = histogram(window, i);
      if (folded != null && folded.fit(next) == Fit.CUSTOM_AND_EXPONENTIAL) {
        annotations.incompatibleSchemas();
        return Column.absent();
      }
      if (folded != null) {
        annotations.added(folded, next, "aggregation");
      }
      folded = folded == null ? next : folding.apply(folded, next, i + 1);
    }
    return keep(folded, table);
  }

  static Histogram histogram(Window window, int sample) {
    Histogram histogram = window.histogram(sample);
    if (histogram == null) {
      throw new IllegalStateException("sample " + sample + " is no histogram");
    }
    return histogram;
  }

  /**
   * Counts the adjacent pairs that satisfy a predicate; a float next to a histogram always counts.
   */
  private static double count(
      Window window, BiPredicate<Histogram, Histogram> histograms, DoublesPredicate floats) {
    int count = 0;
    for (int i = 1; i < window.size(); i++) {
      Histogram before = window.histogram(i - 1);
      Histogram histogram = window.histogram(i);
      boolean counts;
      if (before == null && histogram == null) {
        counts = floats.test(window.value(i - 1), window.value(i));
      } else {
        counts = before == null || histogram == null || histograms.test(before, histogram);
      }
      count += counts ? 1 : 0;
    }
    return count;
  }

  @FunctionalInterface
  private interface DoublesPredicate {
    boolean test(double before, double value);
  }

  private static double changes(Window window) {
    return count(
        window,
        (before, histogram) -> !histogram.sameAs(before),
        (before, value) -> value != before && !(Double.isNaN(value) && Double.isNaN(before)));
  }

  private static double resets(Window window) {
    return count(
        window,
        (before, histogram) -> histogram.isResetSince(before),
        (before, value) -> value < before);
  }

  private static double firstCount(Window window) {
    Histogram first = window.histogram(0);
    return first == null ? 0 : first.count();
  }

  static @Nullable Histogram extrapolated(
      Window window, HistogramAnnotations annotations, boolean counter, boolean perSecond) {
    if (window.size() < 2) {
      return null;
    }
    Histogram[] all = all(window, annotations);
    Histogram change = all == null ? null : change(all, annotations, counter);
    if (change == null) {
      return null;
    }
    // A counter is not extrapolated back beyond zero observations.
    double factor = Rates.stretch(window, counter, firstCount(window), change.count());
    if (perSecond) {
      factor /= (window.endMs() - window.startMs()) / 1000.0;
    }
    return change.times(factor).with(CounterResetHint.GAUGE);
  }

  /** All samples, or null where there are floats among them. */
  private static Histogram @Nullable [] all(Window window, HistogramAnnotations annotations) {
    Histogram[] all = new Histogram[window.size()];
    for (int i = 0; i < all.length; i++) {
      Histogram histogram = window.histogram(i);
      if (histogram == null) {
        annotations.mixed();
        return null;
      }
      all[i] = histogram;
    }
    return all;
  }

  private static @Nullable Histogram change(
      Histogram[] all, HistogramAnnotations annotations, boolean counter) {
    Histogram first = all[0];
    Histogram last = all[all.length - 1];
    if (counter) {
      for (Histogram histogram : all) {
        if (histogram.isGauge()) {
          annotations.notCounter();
          break;
        }
      }
    }
    // After a reset at the second sample, the first one's bucket layout is irrelevant.
    if (counter && all[1].isResetSince(first)) {
      first = all[1].zero();
    }
    for (int i = counter ? 1 : all.length - 1; i < all.length; i++) {
      if (all[i].isCustom() != first.isCustom()) {
        annotations.incompatibleSchemas();
        return null;
      }
    }
    Histogram change = difference(last, first, annotations);
    if (change == null) {
      return null;
    }
    if (!counter) {
      if (!all[0].isGauge() || !last.isGauge()) {
        annotations.notGauge();
      }
      return change;
    }
    Histogram before = first;
    for (int i = 1; i < all.length; i++) {
      if (all[i].isResetSince(before)) {
        if (change.fit(before) == Fit.OTHER_BOUNDS) {
          annotations.added(change, before.with(change.hint()), "addition");
        }
        change = change.plus(before);
      }
      before = all[i];
    }
    return change;
  }

  /** Null if the two are incompatible. */
  private static @Nullable Histogram difference(
      Histogram last, Histogram before, HistogramAnnotations annotations) {
    if (last.fit(before) == Fit.CUSTOM_AND_EXPONENTIAL) {
      annotations.incompatibleSchemas();
      return null;
    }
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
    Histogram change = isReset ? last : difference(last, before, annotations);
    return change == null
        ? Column.absent()
        : table.add((rate ? change.by(seconds) : change).with(CounterResetHint.GAUGE));
  }
}
