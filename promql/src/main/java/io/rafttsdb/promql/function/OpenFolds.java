package io.rafttsdb.promql.function;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Fold}s of all open ranges of a series, oldest first. The caller charges the memory for
 * each range.
 */
interface OpenFolds {

  /** Folds that do the work on a slice together; null if the function has none. */
  static @Nullable OpenFolds shared(String function) {
    return switch (function) {
      case "sum_over_time" -> new OpenSums((_, sum, error) -> new Fold.Sum(sum, error));
      case "avg_over_time" -> new OpenSums(Fold.Average::new);
      case "min_over_time" -> new Extremes(() -> new Fold.Extreme(false));
      case "max_over_time" -> new Extremes(() -> new Fold.Extreme(true));
      case "ts_of_min_over_time" -> new Extremes(() -> new Fold.TimeOfExtreme(-1));
      case "ts_of_max_over_time" -> new Extremes(() -> new Fold.TimeOfExtreme(1));
      default -> null;
    };
  }

  void open(long evaluationMs, double[] parameters);

  /** Adds one or more floats to all ranges. */
  void add(Window slice);

  /** Ends the oldest range, and returns a fold that has its result. */
  Fold close();

  /** Each range reads each sample. */
  final class Separate implements OpenFolds {
    private final Fold.Start start;
    private final Deque<Fold> folds = new ArrayDeque<>();

    Separate(Fold.Start start) {
      this.start = start;
    }

    @Override
    public void open(long evaluationMs, double[] parameters) {
      folds.add(start.at(evaluationMs, parameters));
    }

    @Override
    public void add(Window slice) {
      for (Fold fold : folds) {
        slice.costs().work(slice.size());
        fold.add(slice);
      }
    }

    @Override
    public Fold close() {
      return folds.remove();
    }
  }

  /** Keeps the extremes of the slices that no later one beats, at most one for each range. */
  final class Extremes implements OpenFolds {
    private final Supplier<Fold.Choice> start;
    private final Deque<Candidate> candidates = new ArrayDeque<>();
    private int opened;
    private int closed;

    /** Its slice came when so many ranges had been opened. */
    private record Candidate(Fold.Choice fold, int ranges) {}

    Extremes(Supplier<Fold.Choice> start) {
      this.start = start;
    }

    @Override
    public void open(long evaluationMs, double[] parameters) {
      opened++;
    }

    @Override
    public void add(Window slice) {
      Fold.Choice fold = start.get();
      fold.add(slice);
      while (!candidates.isEmpty() && candidates.getLast().fold.yieldsTo(fold.extreme())) {
        candidates.removeLast();
      }
      if (candidates.isEmpty() || candidates.getLast().ranges < opened) {
        candidates.add(new Candidate(fold, opened));
      }
    }

    @Override
    public Fold close() {
      closed++;
      if (candidates.isEmpty()) {
        return start.get();
      }
      Candidate best = candidates.element();
      if (best.ranges == closed) {
        candidates.remove();
      }
      return best.fold;
    }
  }
}
