package io.rafttsdb.promql.eval;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Costs;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.testing.SeededTest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What holds or encodes columns agrees with a plain map from steps to values. */
final class ColumnsTest {

  private static final Grid GRID = new Grid(0, 1, 400);

  private final Costs costs = new Budget(1, Long.MAX_VALUE, RequestBudget.UNLIMITED).costs();

  private Column column(SplittableRandom random) {
    ColumnBuilder builder = new ColumnBuilder(GRID, costs);
    int step = random.nextInt(GRID.count());
    for (int left = random.nextInt(12); left > 0 && step < GRID.count(); left--) {
      builder.add(step, random.nextInt(5) == 0 ? Column.absent() : random.nextInt(3));
      step += random.nextInt(6) == 0 ? random.nextInt(2, 100) : 1;
    }
    return builder.build();
  }

  private static Map<Integer, Double> values(Column column) {
    Map<Integer, Double> values = new TreeMap<>();
    for (int step = 0; step < GRID.count(); step++) {
      if (!Column.isAbsent(column.at(step))) {
        values.put(step, column.at(step));
      }
    }
    return values;
  }

  @SeededTest(16)
  void tablesAndSetsTakeStepsInAnyOrder(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Budget budget = new Budget(1, Long.MAX_VALUE, RequestBudget.UNLIMITED);
    StepTable table = new StepTable(random.nextInt(1, 4), GRID, budget.costs());
    StepSet set = new StepSet(costs);
    Map<Integer, Double> expected = new TreeMap<>();
    for (int i = 0; i < 80; i++) {
      Column column = column(random);
      int before = expected.size();
      expected.putAll(values(column));
      table.put(random.nextBoolean() ? column : column.compact(column.count()));
      assertThat(values(table.column())).isEqualTo(expected);
      assertThat(table.count()).isEqualTo(expected.size());
      assertThat(set.addAll(column)).isEqualTo(expected.size() - before);
      assertThat(IntStream.range(0, GRID.count()).filter(set::contains).boxed().toList())
          .isEqualTo(List.copyOf(expected.keySet()));
    }
    table.free();
    assertThat(budget.keptBytes()).isZero();
  }

  @SeededTest(16)
  void aSweepVisitsEachValueByStepAndThenByColumn(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Column> columns = IntStream.range(0, 100).mapToObj(_ -> column(random)).toList();
    List<String> expected = new ArrayList<>();
    for (int step = 0; step < GRID.count(); step++) {
      for (int i = 0; i < columns.size(); i++) {
        note(expected, step, i, columns.get(i).at(step));
      }
    }
    List<String> actual = new ArrayList<>();
    StepSweep sweep = new StepSweep(columns, costs);
    while (sweep.next()) {
      for (int place = 0; place < sweep.size(); place++) {
        note(actual, sweep.step(), sweep.index(place), sweep.value(place));
      }
    }
    assertThat(actual).isEqualTo(expected);
  }

  private static void note(List<String> visits, int step, int index, double value) {
    if (!Column.isAbsent(value)) {
      visits.add(step + " " + index + " " + value);
    }
  }

  /** Nodes of other releases read these bytes. */
  @Test
  void anEncodedColumnHasEveryStep() {
    Column column = Column.of(new int[] {200, 201, 399}, new double[] {1, 1, 2});
    byte[] bytes;
    try (PushCodec.Writer out = new PushCodec.Writer(RequestBudget.UNLIMITED)) {
      ColumnCodec.write(out, column, GRID, Column.absent());
      ColumnCodec.write(out, column, GRID, 0);
      bytes = out.toBytes();
    }
    assertThat(HexFormat.of().formatHex(bytes))
        .isEqualTo(
            "00020000000000f07fff46"
                + "00020000000000004040"
                + "000200000000000040ff43"
                + "00020000000000f03f"
                + "ff4706f03f4006f03fff430740");
    PushCodec.Reader in = new PushCodec.Reader(bytes);
    assertThat(values(ColumnCodec.read(in, GRID, new ColumnBuilder(GRID, costs))))
        .isEqualTo(values(column));
    assertThat(ColumnCodec.readBeside(in, GRID, column)).containsExactly(1, 1, 2);
  }
}
