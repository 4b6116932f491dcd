package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Costs;
import java.util.Arrays;
import java.util.function.IntToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * A row of numbers for each of some steps, which may come in any order. It takes memory in
 * proportion to its rows: steps that lie close together index an array, and scattered ones are
 * hashed. A row is an offset into the array that {@link #reserve} returns. In a new row the first
 * number is absent and the others are 0.
 */
final class StepTable {

  private static final long OWN_BYTES = 48;
  private static final int SLOTS_PER_ROW_MAX = 4;
  private static final int GOLDEN_RATIO = 0x9e37_79b9;
  private static final double[] NONE = {};

  private final int width;
  private final int stepCount;
  private final Costs costs;
  private double[] cells = NONE;
  private int @Nullable [] keys; // the step in each slot, if they are hashed
  private int first; // otherwise the step in slot 0
  private int slots;
  private int count;

  StepTable(int width, Grid grid, Costs costs) {
    costs.add(OWN_BYTES);
    this.width = width;
    this.stepCount = grid.count();
    this.costs = costs;
  }

  /** The number of rows. */
  int count() {
    return count;
  }

  /** Valid until the next {@link #reserve}. */
  double[] cells() {
    return cells;
  }

  /** Makes room for the steps at which the column has values. */
  double[] reserve(Column column) {
    int size = column.size();
    if (size == 0 || hasRoom(column.step(0), column.step(size - 1), size) || column.isEmpty()) {
      return cells;
    }
    return reserve(column.firstStep(), column.lastStep(), column.count());
  }

  /** Makes room for so many more rows, from one step up to and including another. */
  double[] reserve(int lowest, int highest, int more) {
    if (!hasRoom(lowest, highest, more)) {
      grow(lowest, highest, (long) count + more);
    }
    return cells;
  }

  private boolean hasRoom(int lowest, int highest, int more) {
    return keys == null
        ? lowest >= first && highest < first + slots
        : count + more <= slots - slots / 4;
  }

  private void grow(int lowest, int highest, long rows) {
    int from = lowest;
    int to = highest + 1;
    for (int slot = 0; slot < slots; slot++) {
      if (!Column.isAbsent(cells[slot * width])) {
        int step = keys == null ? first + slot : keys[slot];
        from = Math.min(from, step);
        to = Math.max(to, step + 1);
      }
    }
    if (to - from > SLOTS_PER_ROW_MAX * rows) {
      int capacity = SLOTS_PER_ROW_MAX * Integer.highestOneBit((int) rows);
      costs.add((long) Integer.BYTES * capacity);
      move(new int[capacity], 0, capacity);
    } else {
      int spare = count == 0 ? 0 : (to - from) / 2; // most groups never grow
      from = Math.max(0, from - spare);
      move(null, from, Math.min(stepCount, to + spare) - from);
    }
  }

  private void move(int @Nullable [] newKeys, int newFirst, int newSlots) {
    costs.add((long) Double.BYTES * width * newSlots);
    long oldBytes = arrayBytes();
    double[] oldCells = cells;
    int[] oldKeys = keys;
    int oldFirst = first;
    cells = new double[Math.multiplyExact(width, newSlots)];
    keys = newKeys;
    first = newFirst;
    slots = newSlots;
    count = 0;
    for (int slot = 0; slot < newSlots; slot++) {
      cells[slot * width] = Column.absent();
    }
    for (int slot = 0; slot * width < oldCells.length; slot++) {
      if (!Column.isAbsent(oldCells[slot * width])) {
        int step = oldKeys == null ? oldFirst + slot : oldKeys[slot];
        System.arraycopy(oldCells, slot * width, cells, row(step), width);
      }
    }
    costs.add(-oldBytes);
  }

  private long arrayBytes() {
    return (long) Double.BYTES * cells.length + (keys == null ? 0 : (long) Integer.BYTES * slots);
  }

  /** The row of a reserved step. If it is new, the caller must set its first number at once. */
  int row(int step) {
    int slot = slot(step);
    if (Column.isAbsent(cells[slot * width])) {
      count++;
      if (keys != null) {
        keys[slot] = step;
      }
    }
    return slot * width;
  }

  private int slot(int step) {
    return keys == null ? step - first : probe(keys, step);
  }

  private int probe(int[] hashed, int step) {
    int slot = (step * GOLDEN_RATIO) >>> Integer.numberOfLeadingZeros(slots - 1);
    while (hashed[slot] != step && !Column.isAbsent(cells[slot * width])) {
      slot = (slot + 1) & (slots - 1);
    }
    return slot;
  }

  /** The first number of any step's row; absent if there is none. */
  double at(int step) {
    int slot = slot(step);
    return slot >= 0 && slot < slots ? cells[slot * width] : Column.absent();
  }

  /** Makes the column's values the first numbers of their rows. */
  void put(Column column) {
    double[] rows = reserve(column);
    for (int i = 0; i < column.size(); i++) {
      if (column.has(i)) {
        rows[row(column.step(i))] = column.value(i);
      }
    }
  }

  /** Adds 1 to the first number of a reserved step's row, and returns it. */
  double increment(int step) {
    int row = row(step);
    cells[row] = Column.isAbsent(cells[row]) ? 1 : cells[row] + 1;
    return cells[row];
  }

  /** The first numbers of the rows. The column may share the table's array. */
  Column column() {
    return width == 1 && keys == null ? Column.from(first, cells) : column(row -> cells[row]);
  }

  Column column(IntToDoubleFunction ofRow) {
    if (keys == null) {
      double[] values = new double[slots];
      for (int slot = 0; slot < values.length; slot++) {
        int row = slot * width;
        values[slot] = Column.isAbsent(cells[row]) ? Column.absent() : ofRow.applyAsDouble(row);
      }
      return Column.from(first, values);
    }
    int[] steps = new int[count];
    int next = 0;
    for (int slot = 0; slot < slots; slot++) {
      if (!Column.isAbsent(cells[slot * width])) {
        steps[next++] = keys[slot];
      }
    }
    Arrays.sort(steps);
    double[] values = new double[count];
    Arrays.setAll(values, i -> ofRow.applyAsDouble(row(steps[i])));
    return Column.of(steps, values);
  }

  /** Gives back its charge; it must not be used again. */
  void free() {
    costs.add(-OWN_BYTES - arrayBytes());
    cells = NONE;
    keys = null;
  }
}
