package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Costs;
import java.util.Arrays;

/** Makes columns from cells in the order of their steps. Its buffers stay charged. */
final class ColumnBuilder {

  private final int stepCount;
  private final Costs costs;
  private double[] cells = {};
  private int[] steps = {}; // in use from the first gap on
  private boolean hasGap;
  private int first;
  private int size;

  ColumnBuilder(Grid grid, Costs costs) {
    this.stepCount = grid.count();
    this.costs = costs;
  }

  int size() {
    return size;
  }

  void clear() {
    size = 0;
    hasGap = false;
  }

  void add(int step, double cell) {
    if (size == cells.length) {
      grow();
    }
    if (size == 0) {
      first = step;
    } else if (step != first + size) {
      list(step);
    }
    cells[size++] = cell;
  }

  private void grow() {
    int capacity = (int) Math.min(2L * size + 2, stepCount);
    costs.add((long) Double.BYTES * (capacity - size));
    cells = Arrays.copyOf(cells, capacity);
  }

  private void list(int step) {
    if (steps.length < cells.length) {
      costs.add((long) Integer.BYTES * (cells.length - steps.length));
      steps = Arrays.copyOf(steps, cells.length);
    }
    for (int i = 0; !hasGap && i < size; i++) {
      steps[i] = first + i;
    }
    hasGap = true;
    steps[size] = step;
  }

  /** Exactly the cells that were added since {@link #clear}. */
  Column build() {
    if (size == 0) {
      return Column.EMPTY;
    }
    double[] copy = Arrays.copyOf(cells, size);
    return hasGap ? Column.of(Arrays.copyOf(steps, size), copy) : Column.from(first, copy);
  }
}
