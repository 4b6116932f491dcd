package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Costs;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Reads several columns step by step. It visits only the steps at which some have a cell, and there
 * only those columns, in their given order. It is charged until it has reached the end.
 */
final class StepSweep {

  /** A run, and its places in the arrays and the queue. */
  private static final long COLUMN_BYTES = 48;

  private static final Comparator<Run> BY_START =
      (a, b) -> a.start == b.start ? a.index - b.index : a.start - b.start;

  private final List<Column> columns;
  private final Costs costs;
  private final PriorityQueue<Run> waiting = new PriorityQueue<>(1, BY_START);
  private Run[] active;
  private Run[] spare;
  private int size;
  private int step;
  private int change; // the next step at which a run starts or ends

  /** The cells of a column at the consecutive steps in [start, end). */
  private static final class Run {
    final int index;
    final double[] cells;
    int start;
    int end;
    int shift; // from a step to its cell

    Run(int index, double[] cells) {
      this.index = index;
      this.cells = cells;
    }

    void moveTo(Column column, int cell) {
      start = column.step(cell);
      end = start + column.runLength(cell);
      shift = cell - start;
    }
  }

  StepSweep(List<Column> columns, Costs costs) {
    costs.add(COLUMN_BYTES * columns.size());
    this.columns = columns;
    this.costs = costs;
    active = new Run[columns.size()];
    spare = new Run[columns.size()];
    step = -1;
    for (int i = 0; i < columns.size(); i++) {
      Column column = columns.get(i);
      if (column.size() > 0) {
        Run run = new Run(i, column.cells());
        run.moveTo(column, 0);
        if (run.start == 0) {
          active[size++] = run;
        } else {
          waiting.add(run);
        }
      }
    }
  }

  /** Moves to the next step; must not be called again once it has returned false. */
  boolean next() {
    if (++step == change) {
      endRuns();
      if (size == 0) {
        if (waiting.isEmpty()) {
          costs.add(-COLUMN_BYTES * columns.size());
          return false;
        }
        step = waiting.element().start;
      }
      startRuns();
    }
    costs.work(size);
    return true;
  }

  private void endRuns() {
    int left = 0;
    for (int i = 0; i < size; i++) {
      Run run = active[i];
      if (run.end > step) {
        active[left++] = run;
      } else if (run.end + run.shift < run.cells.length) {
        run.moveTo(columns.get(run.index), run.end + run.shift);
        waiting.add(run);
      }
    }
    size = left;
  }

  private void startRuns() {
    Run[] merged = spare;
    int count = 0;
    int old = 0;
    while (!waiting.isEmpty() && waiting.element().start == step) {
      Run run = waiting.remove();
      while (old < size && active[old].index < run.index) {
        merged[count++] = active[old++];
      }
      merged[count++] = run;
    }
    System.arraycopy(active, old, merged, count, size - old);
    size += count - old;
    spare = active;
    active = merged;
    change = waiting.isEmpty() ? Integer.MAX_VALUE : waiting.element().start;
    for (int i = 0; i < size; i++) {
      change = Math.min(change, active[i].end);
    }
  }

  int step() {
    return step;
  }

  /** How many columns have a cell at this step. Their places count from 0. */
  int size() {
    return size;
  }

  /** Where the column at a place is in the given list. */
  int index(int place) {
    return active[place].index;
  }

  /** May be absent. */
  double value(int place) {
    Run run = active[place];
    return run.cells[step + run.shift];
  }

  void set(int place, double value) {
    Run run = active[place];
    run.cells[step + run.shift] = value;
  }
}
