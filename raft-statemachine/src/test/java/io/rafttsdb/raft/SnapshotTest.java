package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.batch;
import static io.rafttsdb.raft.TestCluster.samples;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.admission.GroupCommit;
import io.rafttsdb.raft.log.DirectoryRefused.DamagedLog;
import io.rafttsdb.storage.SnapshotTaker;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.testing.Integration;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Integration
class SnapshotTest {
  @TempDir Path root;
  private TestCluster cluster;
  private int written;

  /** Snapshots every few entries, segments of a dozen. */
  static ReplicaLimits smallLimits() {
    return new ReplicaLimits(
        ReplicaLimits.DEFAULT.electionMin(),
        ReplicaLimits.DEFAULT.electionMax(),
        600,
        Duration.ofDays(1),
        Duration.ofMillis(50),
        1L << 30,
        1 << 20,
        1200,
        1,
        Duration.ofDays(1),
        GroupCommit.DEFAULT);
  }

  /** Almost a megabyte of log that adds nothing to the Head. */
  static SampleBatch repeatsOfTheFirstSample() {
    SampleBatch.Builder repeats = new SampleBatch.Builder().series(Labels.of("__name__", "a"));
    for (int i = 0; i < 100_000; i++) {
      repeats.sample(TestCluster.START_MS, 0);
    }
    return repeats.build();
  }

  @BeforeEach
  void makeCluster() throws Exception {
    cluster = new TestCluster(root, 1);
    cluster.limits = smallLimits();
  }

  private void write(int count) {
    for (int end = written + count; written < end; written++) {
      cluster.write(batch("a", written, written));
    }
  }

  private List<Path> snapshots() throws IOException {
    return sorted(cluster.directory(0).resolve("snapshots"), "");
  }

  private List<Path> segments() throws IOException {
    return sorted(cluster.log(0), "log_");
  }

  private static List<Path> sorted(Path directory, String prefix) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.getFileName().toString().startsWith(prefix))
          .filter(file -> !file.getFileName().toString().contains("."))
          .sorted(Comparator.comparingLong(SnapshotTest::lastNumber))
          .toList();
    }
  }

  private static long lastNumber(Path file) {
    String[] parts = file.getFileName().toString().split("[_-]", -1);
    return Long.parseLong(parts[parts.length - 1]);
  }

  private long firstIndexOfLog() throws IOException {
    return Long.parseLong(
        segments()
            .getFirst()
            .getFileName()
            .toString()
            .replaceAll("log_(?:inprogress_)?(\\d+).*", "$1"));
  }

  @Test
  void logSizeTriggersSnapshotsAndTheLogIsPurgedUpToTheOlderOne() throws Exception {
    cluster.startAll();
    await()
        .atMost(TestCluster.PATIENCE)
        .until(() -> {
          write(10);
          return firstIndexOfLog() > 20;
        });
    assertThat(snapshots()).hasSize(2);
    assertThat(firstIndexOfLog()).isLessThanOrEqualTo(lastNumber(snapshots().getFirst()) + 1);
    cluster.stop(0);
    long last = lastNumber(snapshots().getLast());

    ShardReplica replica = cluster.start(0);
    assertThat(replica.status().snapshotIndex()).isEqualTo(last);
    // The only voter elects itself at once, and may have applied the first entry of its term.
    assertThat(replica.storage().publishedIndex()).isGreaterThanOrEqualTo(last);
    replica.awaitReadable(TestCluster.PATIENCE);
    assertThat(samples(replica)).isEqualTo(written);
    cluster.close();
    assertThat(cluster.failures).isEmpty();
  }

  @Test
  void aSmallHeadGetsItsSnapshotsEarlyAndKeepsTheConfiguredLog() throws Exception {
    long configuredBytes = 30 << 20;
    cluster.limits = TestLimits.withSnapshots(cluster.limits, configuredBytes, Duration.ofDays(1));
    cluster.startAll();
    write(1);
    SampleBatch large = repeatsOfTheFirstSample();
    for (int start = 0; start < 2; start++) {
      long first = firstIndexOfLog();
      SnapshotTaker taker = cluster.replica(0).loaded().storage.snapshots();
      await()
          .atMost(TestCluster.PATIENCE)
          .pollInterval(Duration.ofMillis(1))
          .until(() -> {
            cluster.write(large);
            return firstIndexOfLog() > first;
          });
      assertThat(taker.stats().dueLogBytes()).isLessThan(configuredBytes / 3);
      cluster.stop(0);
      assertThat(segments().stream().mapToLong(file -> file.toFile().length()).sum())
          .isGreaterThanOrEqualTo(configuredBytes);
      cluster.start(0).awaitReadable(TestCluster.PATIENCE);
    }
    assertThat(samples(cluster.replica(0))).isEqualTo(written);
    cluster.close();
    assertThat(cluster.failures).isEmpty();
  }

  @Test
  void aDamagedSnapshotIsQuarantinedAndTheOlderOneIsLoaded() throws Exception {
    makeTwoSnapshots();
    Path newest = snapshots().getLast();
    flip(newest.resolve("head"));

    ShardReplica replica = cluster.start(0);
    replica.awaitReadable(TestCluster.PATIENCE);
    assertThat(samples(replica)).isEqualTo(written);
    assertThat(root.resolve(newest + ".damaged")).exists();
    write(5);
    cluster.close();
    assertThat(cluster.failures).isEmpty();
  }

  @Test
  void aPurgedLogWithoutAUsableSnapshotIsRefused() throws Exception {
    makeTwoSnapshots();
    for (Path snapshot : snapshots()) {
      flip(snapshot.resolve("manifest"));
    }
    assertThatThrownBy(() -> cluster.start(0))
        .isInstanceOf(DamagedLog.class)
        .hasMessageContaining("begins only at index");
  }

  @Test
  void leftoversOfAnInterruptedPurgeAreDeleted() throws Exception {
    cluster.limits = TestLimits.withSnapshots(cluster.limits, 1L << 40, Duration.ofDays(1));
    cluster.startAll();
    write(60);
    cluster.stop(0);
    List<Path> segments = segments();
    assertThat(segments).hasSizeGreaterThan(3);
    Files.delete(segments.get(1)); // Ratis deletes the newest of the purged ones first

    ShardReplica replica = cluster.start(0);
    assertThat(replica.repairs())
        .singleElement()
        .satisfies(r -> assertThat(r.file()).isEqualTo(segments.getFirst()));
    replica.awaitReadable(TestCluster.PATIENCE);
    assertThat(samples(replica)).isEqualTo(written);
    cluster.close();
    assertThat(cluster.failures).isEmpty();
  }

  @Test
  void elapsedTimeTriggersSnapshots() throws Exception {
    cluster.limits = TestLimits.withSnapshots(cluster.limits, 1L << 40, Duration.ofMillis(500));
    cluster.startAll();
    write(1);
    await().atMost(TestCluster.PATIENCE).until(() -> !snapshots().isEmpty());
    cluster.close();
  }

  private void makeTwoSnapshots() throws Exception {
    cluster.startAll();
    await()
        .atMost(TestCluster.PATIENCE)
        .until(() -> {
          write(10);
          return firstIndexOfLog() > 0;
        });
    cluster.stop(0);
    assertThat(snapshots()).hasSize(2);
  }

  private static void flip(Path path) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      long middle = file.length() / 2;
      file.seek(middle);
      int old = file.read();
      file.seek(middle);
      file.write(old ^ 1);
    }
  }
}
