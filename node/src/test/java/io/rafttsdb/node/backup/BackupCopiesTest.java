package io.rafttsdb.node.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.backup.BackupCopies.Turn;
import io.rafttsdb.node.config.BackupEncoding;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.ForcedFiles;
import io.rafttsdb.testing.Integration;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Copies of a real node's backup, under names of several days. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Integration
final class BackupCopiesTest {

  private static final Duration SILENCE_MAX = Duration.ofHours(1); // no sign of life in a test
  private static final Instant NOW = Instant.parse("2026-11-30T00:00:00Z");

  private NodesInProcess node;
  private Path backup;
  private BackupDescription description;
  private Path block;

  private Path archive;
  private volatile Instant now = NOW;
  private final AtomicLong nanos = new AtomicLong();
  private BackupCopies copies;

  @BeforeAll
  void backUp(@TempDir Path nodes) throws Exception {
    node = new NodesInProcess(nodes, 1, "admin-api = true, storage.free-bytes-margin = 1MiB");
    node.startAll();
    node.write(0, "written", System.currentTimeMillis(), 1, NodesInProcess.LIMIT);
    assertThat(node.post(0, "/api/v1/admin/tsdb/snapshot", new byte[0]).statusCode())
        .isEqualTo(200);
    backup = list(node.dataOf(0).resolve("backups")).getFirst();
    description =
        BackupDescription.parse(Files.readAllBytes(backup.resolve(BackupDirectory.DESCRIPTION)));
    block = Path.of(description.blocks().getFirst().ulid().toString());
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @BeforeEach
  void begin(@TempDir Path empty) {
    archive = empty;
    now = NOW;
    copies = another();
  }

  private BackupCopies another() {
    return new BackupCopies(
        new DirectoryStore(archive), bytes -> {}, SILENCE_MAX, () -> now, nanos::get);
  }

  private static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> all = Files.list(directory)) {
      return all.sorted().toList();
    }
  }

  private static String name(int day) {
    return "202611" + (10 + day) + "T081500Z-0f3a77c1d2e4b596";
  }

  private byte[] described(int day) {
    return described(name(day));
  }

  private byte[] described(String name) {
    return new BackupDescription(
            name,
            description.clusterId(),
            description.node(),
            description.shards(),
            description.state())
        .toBytes();
  }

  /** How many bytes that took. */
  private long copy(int day) throws IOException {
    try (Turn turn = copies.claim(description.clusterId()).orElseThrow()) {
      assertThat(
              turn.copy(described(day), BackupCopies.sourceOf(backup), BackupEncoding.PROMETHEUS))
          .isEqualTo(archive.resolve(name(day)).toString());
      return turn.copiedBytes();
    }
  }

  private Path index(int day) {
    return archive.resolve(name(day)).resolve(block).resolve("index");
  }

  private byte[] sound() throws IOException {
    return Files.readAllBytes(backup.resolve(block).resolve("index"));
  }

  @Test
  void onlyNewBlocksAreCopied() throws Exception {
    long all = copy(1);
    long more = copy(2);

    assertThat(Files.getAttribute(index(2), "unix:ino"))
        .isEqualTo(Files.getAttribute(index(1), "unix:ino"));
    assertThat(all - more).isGreaterThanOrEqualTo(Files.size(index(1)));
    assertThat(copies.lastMade(description.clusterId()))
        .contains(Instant.parse("2026-11-12T08:15:00Z"));
    assertThat(copies.lastMade("another")).isEmpty();
    assertThat(list(archive)).hasSize(2);
  }

  /** A killed attempt, or whoever copied the earlier backup, may not have synced them. */
  @Test
  void reusedFilesAreOnTheDiskBeforeABackupIsComplete() throws Exception {
    copy(1);
    assertThat(ForcedFiles.during(() -> copy(2)))
        .anyMatch(file -> file.endsWith(block.resolve("index")))
        .anyMatch(file -> file.endsWith(block.resolve("chunks/000001")));
  }

  /** Names of one second say no order. */
  @Test
  void backupsWithinOneSecondAreOrdered() throws Exception {
    copy(1);
    Files.setLastModifiedTime(
        archive.resolve(name(1)).resolve(BackupDirectory.DESCRIPTION), FileTime.from(NOW));
    String later = name(1).replace("Z-0f", "Z-00");
    byte[] described =
        new BackupDescription(
                later,
                description.clusterId(),
                description.node(),
                description.shards(),
                description.state())
            .toBytes();
    try (Turn turn = copies.claim(description.clusterId()).orElseThrow()) {
      turn.copy(described, BackupCopies.sourceOf(backup), BackupEncoding.PROMETHEUS);
    }

    copies.prune(description.clusterId(), 1, null);

    assertThat(list(archive)).containsExactly(archive.resolve(later));
  }

  @Test
  void aDamagedBlockIsCopiedAgain() throws Exception {
    copy(1);
    byte[] damaged = sound();
    damaged[damaged.length / 2] ^= 1;
    Files.write(index(1), damaged);

    assertThat(copy(2)).isGreaterThan(damaged.length);
    assertThat(index(2)).hasBinaryContent(sound());

    Files.delete(index(2)); // it is a link to the repaired one
    Files.write(index(2), new byte[3]); // now the newest whole one is the one before
    assertThat(copies.lastMade(description.clusterId()))
        .contains(Instant.parse("2026-11-11T08:15:00Z"));
  }

  @Test
  void aNewBackupRepairsTheEarlierOnesThatShareADamagedBlock() throws Exception {
    byte[] flipped = sound();
    flipped[flipped.length / 2] ^= 1;
    copy(1);
    int day = 2;
    for (byte[] damaged : List.of(flipped, new byte[3])) {
      copy(day++);
      Files.write(index(1), damaged);
      assertThat(index(day - 1)).hasBinaryContent(damaged);

      copy(day++);

      for (int each = 1; each < day; each++) {
        assertThat(index(each)).hasBinaryContent(sound());
      }
      assertThat(list(archive.resolve(name(day - 1))))
          .hasSameSizeAs(list(archive.resolve(name(1))));
    }
  }

  /** A source whose file of a name can't be read. */
  private BackupSource without(String lost) {
    BackupSource source = BackupCopies.sourceOf(backup);
    return new BackupSource() {
      @Override
      public Map<String, Long> files(Ulid ulid) throws IOException {
        return source.files(ulid);
      }

      @Override
      public InputStream open(Ulid ulid, String file) throws IOException {
        if (file.equals(lost)) {
          throw new IOException("lost " + file);
        }
        return source.open(ulid, file);
      }
    };
  }

  @Test
  void theBlocksOfAnInterruptedBackupAreReused() throws Exception {
    try (Turn turn = copies.claim(description.clusterId()).orElseThrow()) {
      assertThatThrownBy(
              () -> turn.copy(described(1), without("tombstones"), BackupEncoding.PROMETHEUS))
          .hasMessage("lost tombstones");
    }
    assertThat(copies.lastMade(description.clusterId())).isEmpty();

    Path from = backup.resolve(block);
    assertThat(copy(2))
        .isEqualTo(Files.size(from.resolve("meta.json")) + Files.size(from.resolve("tombstones")));
    assertThat(index(2)).hasBinaryContent(sound());
    assertThat(list(archive)).containsExactly(archive.resolve(name(2)));
  }

  @Test
  void anAbandonedBackupLockIsTakenOver() throws Exception {
    String cluster = description.clusterId();
    Turn ended = copies.claim(cluster).orElseThrow();
    BackupCopies other = another();
    nanos.addAndGet(SILENCE_MAX.toNanos() * 2);
    assertThat(other.claim(cluster)).isEmpty(); // seen for the first time
    nanos.addAndGet(SILENCE_MAX.toNanos() + 1);
    try (Turn next = other.claim(cluster).orElseThrow()) {
      assertThat(copies.claim(cluster)).isEmpty();
      assertThatThrownBy(() ->
              ended.copy(described(1), BackupCopies.sourceOf(backup), BackupEncoding.PROMETHEUS))
          .isInstanceOf(IOException.class);
      ended.close();
      next.copy(described(2), BackupCopies.sourceOf(backup), BackupEncoding.PROMETHEUS);
    }
    assertThat(list(archive)).containsExactly(archive.resolve(name(2)));
  }

  @Test
  void backupsExpireByCountAndAgeExceptTheNewest() throws Exception {
    String cluster = description.clusterId();
    for (int day = 1; day <= 6; day++) {
      copy(day);
    }
    Path foreign = Files.createDirectory(archive.resolve(name(0)));
    copies.prune(cluster, 5, null);
    assertThat(list(archive)).hasSize(6).contains(foreign).doesNotContain(archive.resolve(name(1)));
    copies.prune(cluster, 5, Duration.ofDays(2));
    assertThat(list(archive)).hasSize(5).doesNotContain(archive.resolve(name(2)));
    copies.prune(cluster, 5, Duration.ofSeconds(1));
    assertThat(list(archive))
        .containsExactly(foreign, archive.resolve(name(5)), archive.resolve(name(6)));
    copies.prune(cluster, 1, Duration.ofSeconds(1));
    assertThat(list(archive)).containsExactly(foreign, archive.resolve(name(6)));
  }

  @Test
  void theClockJumpsBothWays() throws Exception {
    List<String> newestFirst = new ArrayList<>();
    for (int day : List.of(8, 9, 10, 20, 11, 0, 12, 13)) {
      now = Backups.timeOf(name(day));
      copy(day);
      copies.prune(description.clusterId(), 5, Duration.ofDays(6));
      newestFirst.addFirst(name(day));
      assertThat(((BackupCatalog.Many) BackupCatalog.of(archive)).backups())
          .extracting(BackupCatalog.Entry::name)
          .isEqualTo(newestFirst.stream().limit(5).toList());
    }
  }

  @Test
  void aBackupFromTheFutureNeverDelaysTheNext() throws Exception {
    String cluster = description.clusterId();
    copy(1);
    copy(3);
    now = Backups.timeOf(name(2));
    assertThat(copies.lastMade(cluster)).contains(Backups.timeOf(name(1)));
    now = Backups.timeOf(name(3));
    assertThat(copies.lastMade(cluster)).as("its date has come").contains(Backups.timeOf(name(1)));

    copy(4);
    Instant seen = Backups.timeOf(name(4)).minusSeconds(60);
    now = seen;
    assertThat(copies.lastMade(cluster)).as("a small skew").contains(seen);
    now = NOW;
    assertThat(copies.lastMade(cluster)).contains(seen);
  }

  @Test
  void aBackupThatIsSlightlyAheadDoesNotHideLaterOnes() throws Exception {
    String cluster = description.clusterId();
    copy(1);
    Instant date = Backups.timeOf(name(1));
    now = date.minusSeconds(540);
    assertThat(copies.lastMade(cluster)).contains(now);
    now = date.minusSeconds(480);
    try (Turn turn = copies.claim(cluster).orElseThrow()) {
      byte[] next = described(Backups.name(now, 1));
      turn.copy(next, BackupCopies.sourceOf(backup), BackupEncoding.PROMETHEUS);
    }
    assertThat(copies.lastMade(cluster)).contains(now);
  }

  @Test
  void aWriterWhoseClockIsAheadDoesNotFindEachBackupOverdue() throws Exception {
    copy(19);
    copy(1);
    assertThat(copies.lastMade(description.clusterId())).contains(Backups.timeOf(name(19)));
  }

  @Test
  void incompleteBackupsDoNotCountTowardsKeep() throws Exception {
    for (int day = 1; day <= 5; day++) {
      copy(day);
    }
    Files.delete(index(4));
    Files.delete(index(5));

    copies.prune(description.clusterId(), 2, null);
    assertThat(list(archive))
        .hasSize(4)
        .contains(archive.resolve(name(2)), archive.resolve(name(3)));

    copy(6);
    copy(7);
    copies.prune(description.clusterId(), 2, null);
    assertThat(list(archive)).containsExactly(archive.resolve(name(6)), archive.resolve(name(7)));
  }

  @Test
  void aMissingDirectoryIsNotCreated() {
    archive = archive.resolve("not-mounted");
    assertThatThrownBy(() -> another().lastMade("any"))
        .hasMessageContaining("its volume is mounted");
    assertThat(archive).doesNotExist();
  }
}
