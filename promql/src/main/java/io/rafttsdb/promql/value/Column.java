package io.rafttsdb.promql.value;

import io.rafttsdb.storage.model.Samples;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * One series' values over the steps of an evaluation: a cell for each of some steps, in their
 * order. Steps outside the series' life have no cell, so a column costs what the series contains.
 *
 * <p>A cell without a value holds the stale marker's bits. No result can have them: stale markers
 * never become values, and arithmetic produces other NaNs. Check {@link #isAbsent} before computing
 * with a value.
 */
public final class Column {

  private static final double ABSENT = Double.longBitsToDouble(Samples.STALE);

  public static final Column EMPTY = from(0, new double[0]);

  private final int first;
  private final int @Nullable [] steps; // null if they are consecutive; never changed
  private final double[] cells;

  private Column(int first, int @Nullable [] steps, double[] cells) {
    this.first = first;
    this.steps = steps;
    this.cells = cells;
  }

  /** Cells at consecutive steps. It takes over the array. */
  public static Column from(int first, double[] cells) {
    return new Column(first, null, cells);
  }

  /** Cells at ascending steps. It takes over the arrays. */
  public static Column of(int[] steps, double[] cells) {
    return new Column(0, steps, cells);
  }

  public static double absent() {
    return ABSENT;
  }

  public static boolean isAbsent(double cell) {
    return Double.doubleToRawLongBits(cell) == Samples.STALE;
  }

  /** The number of cells, with or without a value. */
  public int size() {
    return cells.length;
  }

  public int step(int cell) {
    return steps == null ? first + cell : steps[cell];
  }

  public boolean has(int cell) {
    return !isAbsent(cells[cell]);
  }

  public double value(int cell) {
    return cells[cell];
  }

  public void set(int cell, double value) {
    cells[cell] = value;
  }

  /** The array itself. */
  public double[] cells() {
    return cells;
  }

  /** Other cells at the same steps. */
  public Column with(double[] others) {
    return new Column(first, steps, others);
  }

  /** The value at any step; it may be absent. */
  public double at(int step) {
    int cell = steps == null ? step - first : Arrays.binarySearch(steps, step);
    return cell >= 0 && cell < cells.length ? cells[cell] : ABSENT;
  }

  /** The first cell at or after a step, or {@link #size}. */
  public int cellFrom(int step) {
    if (steps == null) {
      return Math.clamp((long) step - first, 0, cells.length);
    }
    int found = Arrays.binarySearch(steps, step);
    return found < 0 ? -found - 1 : found;
  }

  /** How many cells from this one on are at consecutive steps. */
  public int runLength(int cell) {
    if (steps == null) {
      return cells.length - cell;
    }
    int end = cell + 1;
    while (end < steps.length && steps[end] == steps[end - 1] + 1) {
      end++;
    }
    return end - cell;
  }

  /** The number of values. */
  public int count() {
    int count = 0;
    for (double cell : cells) {
      count += isAbsent(cell) ? 0 : 1;
    }
    return count;
  }

  public boolean isEmpty() {
    for (double cell : cells) {
      if (!isAbsent(cell)) {
        return false;
      }
    }
    return true;
  }

  /** The step of the first value, which must exist. */
  public int firstStep() {
    int cell = 0;
    while (!has(cell)) {
      cell++;
    }
    return step(cell);
  }

  /** The step of the last value, which must exist. */
  public int lastStep() {
    int cell = cells.length - 1;
    while (!has(cell)) {
      cell--;
    }
    return step(cell);
  }

  /** Memory of the arrays' elements. */
  public long cellBytes() {
    return (long) cells.length * (steps == null ? Double.BYTES : Double.BYTES + Integer.BYTES);
  }

  /** The same values, of which there are {@code count}, in the least memory. May be this column. */
  public Column compact(int count) {
    if (count == 0) {
      return EMPTY;
    }
    int from = firstStep();
    int span = lastStep() - from + 1;
    long listedBytes = (long) count * (Double.BYTES + Integer.BYTES);
    long spannedBytes = (long) span * Double.BYTES;
    if (cellBytes() <= Math.min(listedBytes, spannedBytes)) {
      return this;
    }
    return listedBytes < spannedBytes ? listed(count) : spanned(from, span);
  }

  private Column listed(int count) {
    int[] present = new int[count];
    double[] values = new double[count];
    int next = 0;
    for (int i = 0; i < cells.length; i++) {
      if (has(i)) {
        present[next] = step(i);
        values[next++] = cells[i];
      }
    }
    return of(present, values);
  }

  private Column spanned(int from, int span) {
    double[] values = new double[span];
    Arrays.fill(values, ABSENT);
    for (int i = 0; i < cells.length; i++) {
      if (has(i)) {
        values[step(i) - from] = cells[i];
      }
    }
    return from(from, values);
  }
}
