package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.eval.SeriesColumns.ColumnMaker;
import io.rafttsdb.promql.eval.SeriesColumns.ColumnMaker.Made;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SeriesView;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Emits the columns of a selector's series in order. Once a query has done or expects enough work,
 * helper threads compute columns ahead, in batches. Everything but floats (histograms, annotations,
 * counts, limits, errors) is handled on the query's own thread in series order, so the result and
 * its annotations don't depend on which thread computed a column.
 */
final class SeriesColumns {

  /** Work for which helpers are used: a third of a millisecond or more. */
  private static final long LARGE_WORK = 1 << 15;

  private static final int BATCH_SERIES_MAX = 1024;
  private static final int BATCH_VALUES_MAX = 1 << 18;

  /** A thread claims this share of a batch at once, so that threads seldom share a cache line. */
  private static final int RUNS_PER_BATCH = 16;

  /** Memory for a value, its step and its sample count. */
  private static final long VALUE_BYTES = Double.BYTES + 2 * Integer.BYTES;

  private final Budget budget;
  private final QueryHelpers helpers;
  private final int steps;
  private boolean isLarge;
  private boolean isAlone;

  SeriesColumns(Evaluator evaluator, int steps) {
    this.budget = evaluator.budget;
    this.helpers = evaluator.helpers;
    this.steps = steps;
  }

  /** {@code own} computes any column on this thread; {@code makers} are for {@link SeriesBatch}. */
  void each(
      List<SeriesView> series,
      Function<SeriesView, Made> own,
      Function<Budget, ColumnMaker> makers,
      BiConsumer<SeriesView, Made> consumer) {
    int next = 0;
    long doneBefore = budget.done();
    while (next < series.size()) {
      // Aligned, so that a thread's run is what the storage fetches ahead for it.
      int most = Math.min(series.size() - next, BATCH_SERIES_MAX - next % BATCH_SERIES_MAX);
      long expected = next == 0 ? 0 : (budget.done() - doneBefore) / next * (series.size() - next);
      isLarge |= budget.done() + expected >= LARGE_WORK;
      int size = batchSize(most);
      if (size < 2) {
        SeriesView view = series.get(next++);
        consumer.accept(view, own.apply(view));
        continue;
      }
      SeriesBatch batch = new SeriesBatch(series.subList(next, next + most), size, makers);
      long batchBytes = VALUE_BYTES * batch.room.get();
      budget.keep(batchBytes);
      @Nullable Made[] made = batch.make();
      for (int i = 0; i < made.length; i++) {
        SeriesView view = batch.view(i);
        Made column = made[i];
        made[i] = null; // the consumer decides whether to keep it
        isAlone |= column == null;
        consumer.accept(view, column == null ? own.apply(view) : column);
      }
      budget.drop(batchBytes);
      next += made.length;
    }
  }

  /**
   * For how many full columns the next batch has room; below 2, this thread computes the next
   * series alone.
   */
  private int batchSize(int left) {
    if (isAlone || helpers.count() == 0 || !isLarge) {
      return 0;
    }
    int size = Math.min(left, BATCH_VALUES_MAX / steps);
    return windowMax() > BATCH_VALUES_MAX ? size : 0;
  }

  /**
   * Samples that each thread may hold at once, so that together they stay within the query's limit.
   */
  private long windowMax() {
    return budget.left() / (helpers.count() + 2);
  }

  /** Computes the columns of a selector's series, one at a time. Not thread-safe. */
  interface ColumnMaker {

    /** Null if the series has native histograms and this maker declines them. */
    @Nullable Made make(Labels labels, SampleCursor samples);

    /** {@code found}: the number of samples in each cell's range; empty if it is one per value. */
    @SuppressWarnings("ArrayRecordComponent") // handed over, never compared
    record Made(Column column, int[] found) {}
  }

  /**
   * A batch of series that the query's thread and the helpers compute together, each claiming the
   * next run of series. What a helper can't finish is left to the query's thread. All helpers have
   * left when {@link #make} returns, so the storage can then be released; on an overloaded machine
   * that may mean waiting for a descheduled helper.
   */
  private final class SeriesBatch {

    private final List<SeriesView> series;
    private final long windowMax = windowMax();
    private final Function<Budget, ColumnMaker> makers;
    private final @Nullable Made[] made;
    private final @Nullable SeriesView[] views;
    private final AtomicInteger next = new AtomicInteger();
    private final int run;

    /** Cells that may still be made. Short columns leave room for more series. */
    private final AtomicInteger room;

    /** Set when a column can't be computed; the rest is then left to the query's thread too. */
    private volatile boolean isStopped;

    /**
     * Its parties are the query's thread and the active helpers; it terminates when the last one
     * leaves.
     */
    private final Phaser inside = new Phaser(1);

    /** Each maker gets its own budget of {@code windowMax} samples, and declines histograms. */
    SeriesBatch(List<SeriesView> series, int fullColumns, Function<Budget, ColumnMaker> makers) {
      this.run = Math.max(1, fullColumns / RUNS_PER_BATCH);
      this.room = new AtomicInteger(Math.ceilDiv(fullColumns, run) * run * steps);
      this.series = series;
      this.makers = makers;
      this.made = new Made[series.size()];
      this.views = new SeriesView[series.size()];
    }

    /** Kept, since the storage may make a view and its labels on each access. */
    SeriesView view(int i) {
      SeriesView view = views[i];
      if (view == null) {
        view = series.get(i);
        views[i] = view;
      }
      return view;
    }

    /** The columns of the first series, in order; null where one is left to the query's thread. */
    @Nullable Made[] make() {
      helpers.start(this::help);
      try {
        makeNext();
      } catch (Error e) {
        isStopped = true;
        throw e;
      } finally {
        awaitHelpers();
      }
      return Arrays.copyOf(made, Math.min(next.get(), made.length));
    }

    private void help() {
      if (inside.register() >= 0) {
        try {
          makeNext();
        } finally {
          int _ = inside.arriveAndDeregister();
        }
      }
    }

    private void makeNext() {
      Budget own = budget.ofPart(windowMax, () -> isStopped);
      ColumnMaker maker = makers.apply(own);
      try {
        int claim = run * steps;
        while (next.get() < made.length && room.addAndGet(-claim) >= 0) {
          room.addAndGet(claim - makeRun(maker, next.getAndAdd(run)));
        }
      } finally {
        own.dropAll();
      }
    }

    /** Returns the number of cells made. */
    private int makeRun(ColumnMaker maker, int from) {
      int cells = 0;
      for (int i = from; i < Math.min(from + run, made.length) && !isStopped; i++) {
        Made one = make(maker, view(i));
        made[i] = one;
        if (one == null) {
          isStopped = true;
        } else {
          cells += one.column().size();
        }
      }
      return cells;
    }

    private static @Nullable Made make(ColumnMaker maker, SeriesView view) {
      try {
        // The view keeps its labels, which takes this work off the query's thread.
        return maker.make(view.labels(), view.samples());
      } catch (RuntimeException e) {
        return null; // the query's thread hits it again when it reaches this series
      }
    }

    /** Waits for the active helpers: at most one run each, less if the query is cancelled. */
    private void awaitHelpers() {
      int phase = inside.arriveAndDeregister();
      try {
        int _ = inside.awaitAdvanceInterruptibly(phase);
      } catch (InterruptedException e) {
        isStopped = true;
        int _ = inside.awaitAdvance(phase);
        Thread.currentThread().interrupt();
      }
    }
  }
}
