package io.rafttsdb.storage.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.SampleChanges.Unchanged;
import io.rafttsdb.testing.SeededTest;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SampleChangesTest {

  /** Against a plain list of all entries; old times may be rounded down. */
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
      assertThat(foundMs).isBetween(expectedMs - 10_000_000 / SampleChanges.AGE_PARTS, expectedMs);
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
  }

  @Test
  void aWeekOfWritesIsKnownWithinAShareOfEachAge() {
    long seconds = 7 * 86_400L;
    SampleChanges changes = SampleChanges.none();
    for (long second = 0; second <= seconds; second++) {
      changes = changes.with(second, 1_000 * second);
    }
    for (long second = 0; second <= seconds; second += 997) {
      long roundingMs = 1_000 * (seconds - second) / SampleChanges.AGE_PARTS;
      assertThat(changes.fromMsSince(changes.mark(second - 1)))
          .isBetween(1_000 * second - roundingMs, 1_000 * second);
    }
  }

  @Test
  void retentionChangesOnlyTheOldEnd() {
    SampleChanges changes =
        SampleChanges.none().withUpTo(1, 4_500).withUpTo(2, 1_999).with(3, 9_500);
    assertThat(changes.unchangedSince(changes.mark(0))).isEqualTo(new Unchanged(4_999, 9_000));
    assertThat(changes.unchangedSince(changes.mark(1))).isEqualTo(new Unchanged(1_999, 9_000));
    assertThat(changes.fromMsSince(changes.mark(1))).isEqualTo(Long.MIN_VALUE);
    assertThat(changes.fromMsSince(changes.mark(2))).isEqualTo(9_000);
    assertThat(changes.unchangedSince(changes.mark(3))).isEqualTo(Unchanged.ALL);
  }
}
