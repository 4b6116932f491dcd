package io.rafttsdb.storage.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.testing.SeededTest;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SampleChangesTest {

  /** Against a plain list of all entries; the oldest may be forgotten, and then all has changed. */
  @SeededTest(20)
  void reportsTheEarliestTimeChangedByNewerEntries(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    TreeMap<Long, Long> entries = new TreeMap<>();
    SampleChanges changes = SampleChanges.none();
    for (long index = 0; index < 10_000; index += 1 + random.nextInt(3)) {
      long lateMs = random.nextInt(50) == 0 ? random.nextInt(3_000_000) : random.nextInt(3_000);
      long fromMs = index * 700 - lateMs;
      entries.put(index, fromMs);
      changes = changes.with(index, fromMs);
    }
    int known = 0;
    for (long since = -1; since <= entries.lastKey(); since += 7) {
      long expectedMs =
          entries.tailMap(since, false).values().stream()
              .mapToLong(ms -> Math.floorDiv(ms, SampleChanges.PRECISION_MS) * 1_000)
              .min()
              .orElse(Long.MAX_VALUE);
      long foundMs = changes.fromMsSince(changes.mark(since));
      assertThat(foundMs).isIn(expectedMs, Long.MIN_VALUE);
      known += foundMs == expectedMs ? 1 : 0;
    }
    assertThat(known).isGreaterThan(200);
    assertThat(changes.fromMsSince(changes.mark(entries.lastKey()))).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void anythingMayHaveChangedWhereNothingIsKnown() {
    SampleChanges changes = SampleChanges.none().with(1, 5_000);
    assertThat(changes.fromMsSince(SampleChanges.none().mark(9))).isEqualTo(Long.MIN_VALUE);
    assertThat(changes.with(2, Long.MIN_VALUE).fromMsSince(changes.mark(1)))
        .isEqualTo(Long.MIN_VALUE);
    SampleChanges later = changes;
    for (int i = 2; i < 3 * SampleChanges.LENGTH_MAX; i++) {
      later = later.with(i, i * SampleChanges.PRECISION_MS);
    }
    assertThat(later.fromMsSince(changes.mark(1))).isEqualTo(Long.MIN_VALUE);
    assertThat(later.fromMsSince(changes.mark(3 * SampleChanges.LENGTH_MAX - 2)))
        .isEqualTo((3 * SampleChanges.LENGTH_MAX - 1) * SampleChanges.PRECISION_MS);
  }
}
