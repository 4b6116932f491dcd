package io.rafttsdb.node.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.testing.SeededTest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Which backup is the newest, and which are too old, whatever the clocks said. */
final class BackupOrderTest {

  private static final Instant START = Instant.parse("2026-11-01T00:00:00Z");

  /** In the order in which they were made. */
  private final List<BackupDescription> made = new ArrayList<>();

  private final Set<String> unreadable = new HashSet<>();
  private long count;

  private static Instant day(long day) {
    return START.plus(Duration.ofDays(day));
  }

  private BackupOrder order() {
    BackupOrder order = new BackupOrder();
    made.stream()
        .sorted(Comparator.comparing(BackupDescription::name).reversed())
        .forEach(each -> order.add(each.name(), unreadable.contains(each.name()) ? null : each));
    return order;
  }

  /** As release 0.3.0 writes it. */
  private String released(long day, long upToMs, long... indexes) {
    List<ShardBackup> shards =
        LongStream.of(indexes)
            .mapToObj(
                index -> new ShardBackup(1, index, null, upToMs, upToMs - 1, List.of(), List.of()))
            .toList();
    made.add(new BackupDescription(Backups.name(day(day), - ++count), "c", "n", shards, null));
    return made.getLast().name();
  }

  private String current(long day, long upToMs, long... indexes) throws IOException {
    List<String> follows = order().toFollow("c");
    String name = released(day, upToMs, indexes);
    made.add(BackupDescription.parse(made.removeLast().following(follows).toBytes()));
    return name;
  }

  private void assertInOrder() {
    assertThat(order().newestFirst())
        .isEqualTo(made.reversed().stream().map(BackupDescription::name).toList());
  }

  @SeededTest(20)
  void neitherDatesNorPositionsNorDeletesMatter(long seed) throws IOException {
    made.clear();
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < 60; i++) {
      current(
          random.nextInt(-9, 9),
          random.nextInt(3),
          random.longs(random.nextInt(1, 3), 0, 3).toArray());
      if (random.nextInt(4) == 0) {
        made.remove(random.nextInt(made.size()));
      }
      assertInOrder();
    }
  }

  @Test
  void releasedBackupsKeepTheirPlaces() {
    released(1, 10, 500);
    released(2, 10, 500); // equal positions
    released(3, 20, 40); // a repair has set the log back
    released(4, 30, 5, 5); // a split
    released(5, 30, 9, 1); // recover-shard has made an empty shard
    assertInOrder();
  }

  @Test
  void theLogsCorrectTheDatesOfReleasedBackups() {
    released(1, 10, 100);
    released(31, 10, 200);
    released(2, 20, 300);
    released(-30, 20, 5, 5);
    released(3, 30, 6, 6);
    assertInOrder();
  }

  @Test
  void releasesMayTakeTurns() throws IOException {
    released(31, 10, 100);
    current(1, 10, 50);
    released(2, 20, 200);
    current(32, 30, 300);
    released(3, 40, 400);
    current(-30, 40, 10);
    released(4, 50, 20);
    assertInOrder();
  }

  @Test
  void aLongHistoryIsNamedOnlyOnce() throws IOException {
    IntStream.range(0, 100).forEach(day -> released(day, 1, 100 + day));
    current(-1, 1, 2);
    current(-2, 1, 1);
    assertInOrder();
    assertThat(made.getLast().follows()).hasSize(32);
  }

  @Test
  void anUnreadableBackupKeepsItsPlace() throws IOException {
    unreadable.add(current(40, 1, 1));
    current(30, 1, 2);
    unreadable.add(current(1, 1, 3));
    assertInOrder();
  }

  private static int expired(long today, long... days) {
    return BackupExpiry.expired(
        LongStream.of(days).mapToObj(BackupOrderTest::day).toList(),
        day(today),
        Duration.ofDays(7));
  }

  @Test
  void oneRunUnderAWrongClockExpiresNothing() {
    assertThat(expired(34, 34, 4, 3, 2, 1)).as("both clocks are ahead").isZero();
    assertThat(expired(34, 5, 4, 3, 2, 1)).as("only the command's is").isZero();
    assertThat(expired(5, 5, 34, 4, 3, 2, 1)).as("the run after it").isZero();
    assertThat(expired(6, 6, 5, -30, 4, 3, 2, 1)).as("one was dated too early").isZero();
  }

  @Test
  void oldBackupsExpireAFewAtATime() {
    assertThat(expired(10, 10, 9, 8, 2, 1)).isEqualTo(1);
    assertThat(expired(35, 35, 34, 4, 3, 2, 1)).isEqualTo(2);
    assertThat(expired(100, LongStream.range(0, 100).map(day -> 100 - day).toArray()))
        .isEqualTo(10);
    assertThat(expired(10, 10, 9, 1, 999)).as("one from the future is no obstacle").isEqualTo(2);
  }
}
