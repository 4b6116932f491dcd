package io.rafttsdb.storage.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.testing.SeededTest;
import java.util.Arrays;
import java.util.SplittableRandom;

class HeadDeletesTest {

  private static final int SERIES = 6;

  @SeededTest(55)
  void joinedTablesHaveTheUnionOfTheirIntervals(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Intervals[] model = new Intervals[SERIES];
    Arrays.fill(model, Intervals.NONE);
    HeadDeletes all = HeadDeletes.NONE;
    for (int round = 0; round < 8; round++) {
      HeadDeletes.Rows rows = new HeadDeletes.Rows();
      for (int i = 0; i < SERIES; i++) {
        Intervals more = intervals(random);
        for (Intervals.Interval each : more.ranges()) {
          rows.add(i + 1L, each.minMs(), each.maxMs());
        }
        model[i] = model[i].with(more);
      }
      all = all.and(rows.build());
      for (int i = 0; i < SERIES; i++) {
        assertThat(all.of(i + 1L)).isEqualTo(model[i]);
      }
    }
  }

  /** Few and close, so that they overlap and touch; some have no beginning or no end. */
  private static Intervals intervals(SplittableRandom random) {
    Intervals some = Intervals.NONE;
    for (int left = random.nextInt(3); left > 0; left--) {
      long atMs = random.nextLong(-20, 20);
      long minMs = random.nextInt(20) == 0 ? Long.MIN_VALUE : atMs;
      long maxMs = random.nextInt(20) == 0 ? Long.MAX_VALUE : atMs + random.nextInt(4);
      some = some.with(minMs, maxMs);
    }
    return some;
  }
}
