package io.rafttsdb.storage;

import static io.rafttsdb.storage.BlockShard.BASE_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.AppendResult.Applied;
import io.rafttsdb.storage.api.AppendResult.Reason;
import io.rafttsdb.storage.api.AppendResult.Refused;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.RateLimiter;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.ProcessMark;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Several processes write one counter. Times are seconds after the first block's start. */
final class CopiesTest {

  private static final long DAY = 86_400;

  @TempDir private Path directory;
  private BlockShard shard;
  private Labels labels = Labels.of("__name__", "a");
  private LongUnaryOperator flags = ProcessMark::forking;

  private record Point(long start, long time, double value) {}

  @BeforeEach
  void open() throws IOException {
    shard = BlockShard.open(directory.resolve("shard"));
    while (shard.tsdb().clusterVersion() < ClusterVersions.KNOWN) {
      assertThat(shard.tsdb().raiseClusterVersion(shard.tsdb().clusterVersion() + 1)).isTrue();
      shard.tsdb().publish(shard.applied() + 1);
    }
  }

  @AfterEach
  void close() throws IOException {
    shard.close();
  }

  private void restart() throws IOException {
    String hash = shard.stateHash();
    shard.snapshot();
    close();
    open();
    assertThat(shard.stateHash()).isEqualTo(hash);
  }

  private List<Reason> send(long start, long time, double value, boolean wasZero) {
    long startMs = BASE_MS + start * 1000;
    return send(startMs, time, value, wasZero, flags.applyAsLong(ProcessMark.of(startMs, wasZero)));
  }

  private List<Reason> send(long startMs, long time, double value, boolean hasZero, long mark) {
    SampleBatch.Builder batch = new SampleBatch.Builder().series(labels);
    if (hasZero) {
      batch.sample(startMs, 0).asStart().mark(mark);
    }
    batch.sample(BASE_MS + time * 1000, Double.doubleToRawLongBits(value)).mark(mark);
    Applied judged = (Applied) shard.tsdb().append(batch.build());
    shard.tsdb().publish(shard.applied() + 1);
    return judged.refused().stream().map(Refused::reason).toList();
  }

  /** As remote write 2.0 sends it. */
  private void unmarked(long start, long time, double value) {
    assertThat(send(BASE_MS + start * 1000, time, value, true, ProcessMark.NONE)).isEmpty();
  }

  /** Of a counter that is older than its process. */
  private void observed(long start, long time, double value) {
    assertThat(send(start, time, value, false)).isEmpty();
  }

  private boolean isAccepted(Point point) {
    return send(point.start, point.time, point.value, true).isEmpty();
  }

  private void accepted(long start, long time, double value) {
    assertThat(send(start, time, value, true)).isEmpty();
  }

  private void refused(long start, long time, double value) {
    assertThat(send(start, time, value, true)).containsExactly(Reason.OTHER_PROCESS);
  }

  private List<Double> values() {
    return shard.samples(labels.metricName()).stream()
        .map(each -> Double.valueOf(each.split(" ", 2)[1]))
        .toList();
  }

  @Test
  void copiesThatHaveRunForMinutesAreNoRolloutWhenTheyFirstArrive() {
    observed(-560, 0, 5600);
    accepted(-530, 2, 5320);
    accepted(-530, 7, 5370);

    assertThat(values()).containsExactly(5600.0, 0.0, 50.0);
  }

  @Test
  void aFallIsStoredAsSentWhereWorkersAreNotForked() {
    flags = LongUnaryOperator.identity();
    observed(-DAY, 0, 650);
    observed(-DAY, 60, 120);
    observed(-DAY, 180, 400);
    observed(-DAY, 120, 900);

    assertThat(values()).containsExactly(650.0, 120.0, 900.0, 400.0);
  }

  @Test
  void withoutZerosARolloutIsStoredAsSent() {
    flags = ProcessMark::withoutZero;
    for (Point point :
        List.of(new Point(-DAY, 0, 1800), new Point(-5, 55, 500), new Point(-5, 115, 1100))) {
      long startMs = BASE_MS + point.start * 1000;
      long mark = flags.applyAsLong(ProcessMark.of(startMs, true));
      assertThat(send(startMs, point.time, point.value, false, mark)).isEmpty();
    }

    assertThat(values()).containsExactly(1800.0, 500.0, 1100.0);
  }

  @Test
  void theNewerCopyWritesUntilItFallsSilent() throws IOException {
    accepted(-DAY, 0, 9000);
    accepted(-DAY, 60, 9060);
    accepted(30, 90, 60);
    refused(-DAY, 120, 9120);
    accepted(30, 150, 120);
    restart();
    refused(-DAY, 180, 9180);
    refused(-DAY, 300, 9300);
    accepted(-DAY, 360, 9360);
    restart();
    accepted(-DAY, 420, 9420);
    accepted(30, 450, 420);
    accepted(30, 510, 480);

    // Retries get their first answers.
    accepted(-DAY, 60, 9060);
    refused(-DAY, 120, 9120);
    refused(-DAY, 300, 9300);
    accepted(-DAY, 420, 9420);
    assertThat(values())
        .containsExactly(0.0, 9000.0, 9060.0, 0.0, 60.0, 120.0, 0.0, 60.0, 0.0, 60.0);
  }

  @Test
  void aCopyWithAPastBeginsAtZero() {
    accepted(-2 * DAY, 0, 9000);
    accepted(-DAY, 20, 5000);
    accepted(-DAY, 80, 5060);
    assertThat(send(70, 130, 4000, false)).isEmpty();
    assertThat(values()).containsExactly(0.0, 9000.0, 0.0, 60.0, 0.0);
  }

  @Test
  void aValueThatPlainlyContinuesGetsNoZero() {
    accepted(0, 600, 5000);
    accepted(700, 760, 5100);
    accepted(800, 860, 5200);
    accepted(900, 960, 5);
    assertThat(values()).containsExactly(0.0, 5000.0, 5100.0, 5200.0, 0.0, 5.0);
  }

  @Test
  void eachRunOfAShortJobCounts() {
    accepted(0, 20, 1000);
    accepted(180, 200, 1000);
    accepted(360, 380, 9000);
    assertThat(values()).containsExactly(0.0, 1000.0, 0.0, 1000.0, 0.0, 9000.0);
  }

  @Test
  void aRareEventCountsAfterARestart() {
    accepted(0, 600, 1);
    accepted(700, 760, 1);
    assertThat(values()).containsExactly(0.0, 1.0, 0.0, 1.0);
  }

  @Test
  void aBucketGetsItsZeroAlsoInARollout() {
    labels = Labels.of("__name__", "a_bucket", "le", "1");
    accepted(0, 600, 400);
    accepted(700, 760, 500);
    accepted(700, 1500, 500);
    accepted(1490, 1550, 600);
    assertThat(values()).containsExactly(0.0, 400.0, 0.0, 500.0, 500.0, 0.0, 600.0);
  }

  @Test
  void remoteWriteGetsItsZerosUnlessTheValueGoesOn() {
    unmarked(0, 600, 5000);
    unmarked(700, 760, 5100);
    unmarked(800, 860, 5100);
    assertThat(send(0, 1500, Double.NaN, false, ProcessMark.NONE)).isEmpty();
    unmarked(1600, 1660, 6000);
    assertThat(values()).containsExactly(0.0, 5000.0, 5100.0, 0.0, 5100.0, Double.NaN, 0.0, 6000.0);
  }

  @Test
  void workersWithOneStartTimeDoNotAlternate() throws IOException {
    accepted(-DAY, 0, 80_000);
    refused(-DAY, 7, 40_000);
    accepted(-DAY, 60, 80_060);
    refused(-DAY, 59, 40_030);
    refused(-DAY, 30, 90_000);
    accepted(-DAY, 40, 80_040);
    refused(-DAY, 50, 80_030);
    restart();
    refused(-DAY, 187, 40_090);
    accepted(-DAY, 247, 40_120);
    accepted(-DAY, 250, 60_000);
    refused(-DAY, 307, 40_150);
    accepted(-DAY, 310, 60_060);
    assertThat(values()).containsExactly(0.0, 80_000.0, 80_040.0, 80_060.0, 0.0, 0.0, 60.0);
  }

  @Test
  void aResetWithoutANewStartTimeIsSoonStoredAsSent() {
    accepted(0, 540, 5400);
    accepted(0, 600, 6000);
    refused(0, 660, 300);
    accepted(0, 780, 1500);
    accepted(0, 840, 9000);
    assertThat(values()).containsExactly(0.0, 5400.0, 6000.0, 1500.0, 9000.0);
  }

  @Test
  void theSumOfAHistogramMayFall() {
    labels = Labels.of("__name__", "a_sum");
    accepted(0, 60, 50);
    accepted(0, 180, -20);
    accepted(0, 120, 70);
    assertThat(values()).containsExactly(0.0, 50.0, 70.0, -20.0);
  }

  @Test
  void aSuccessorsFirstEventsCountLongAfterARollout() {
    accepted(-DAY, 30, 7);
    accepted(-DAY, 40, 7);
    accepted(0, 1060, 3);
    accepted(0, 1050, 2);
    accepted(0, 1060, 3);
    assertThat(values()).containsExactly(0.0, 7.0, 7.0, 0.0, 2.0, 3.0);
  }

  @Test
  void aCopyThatWasRefusedBringsNoPastAfterASilence() {
    accepted(-DAY, 0, 9000);
    accepted(200, 260, 60);
    refused(100, 270, 170);
    accepted(-DAY, 600, 9600);
    accepted(100, 1500, 1400);
    assertThat(values()).containsExactly(0.0, 9000.0, 0.0, 60.0, 0.0, 0.0);
  }

  @Test
  void theCounterOfAnotherHostBeginsAtZero() {
    observed(-600, 0, 1_000_000);
    observed(-600, 60, 1_000_060);
    observed(100, 160, 1_003_000); // the same host
    observed(100, 220, 1_003_060);
    observed(300, 360, 900_000);
    observed(300, 420, 900_060);
    observed(500, 560, 1_200_000);
    observed(500, 620, 1_200_060);
    observed(700, 760, 500); // it has booted
    assertThat(values())
        .containsExactly(1e6, 1_000_060.0, 1_003_000.0, 1_003_060.0, 0.0, 60.0, 0.0, 60.0, 500.0);
  }

  @Test
  void anInstanceStaysOnItsHost() {
    labels = Labels.of("__name__", "a", "instance", "b");
    observed(-DAY, 0, 1000);
    observed(100, 160, 900_000);
    assertThat(values()).containsExactly(1000.0, 900_000.0);
  }

  @Test
  void aSampleWithoutAMarkKeepsTheBase() {
    accepted(-2 * DAY, 0, 9000);
    accepted(-DAY, 20, 5000);
    assertThat(send(0, 80, 5060, false, ProcessMark.NONE)).isEmpty();
    accepted(-DAY, 140, 5120);
    assertThat(values()).containsExactly(0.0, 9000.0, 0.0, 60.0, 120.0);
  }

  @Test
  void aBacklogFillsTheTimeBeforeATakeover() throws IOException {
    accepted(-2 * DAY, 240, 9000);
    accepted(-DAY, 600, 5600);
    for (long time : new long[] {420, 480, 540, 300, 360, 480, 600, 660}) {
      accepted(-DAY, time, (double) (5000 + time));
      restart();
    }
    assertThat(values()).containsExactly(0.0, 9000.0, 0.0, 60.0, 0.0, 60.0, 120.0, 0.0, 60.0);
  }

  @Test
  void anObservedCounterDoesNotJumpAtARestartAfterATakeover() {
    accepted(-2 * DAY, 0, 5000);
    accepted(-DAY, 20, 5020);
    accepted(100, 160, 5160);
    assertThat(values()).containsExactly(0.0, 5000.0, 0.0, 140.0);
  }

  @Test
  void turnsCountAsMemoryWhileTheirSeriesIsInTheHead() throws IOException {
    observed(-DAY, 0, 5);
    long markedBytes = shard.tsdb().stats().bytes();
    restart();
    assertThat(shard.tsdb().stats().bytes()).isEqualTo(markedBytes);
    labels = Labels.of("__name__", "b");
    assertThat(send(0, 0, 5, false, ProcessMark.NONE)).isEmpty();
    long plainBytes = shard.tsdb().stats().bytes() - markedBytes;
    assertThat(markedBytes).isGreaterThan(plainBytes);

    labels = Labels.of("__name__", "c");
    assertThat(send(0, DAY, 5, false, ProcessMark.NONE)).isEmpty();
    var _ = shard.tsdb().cut(BASE_MS + DAY * 500, BlockShard.ulid(1));
    shard.tsdb().publish(shard.applied() + 1);
    assertThat(shard.tsdb().stats().bytes()).isEqualTo(plainBytes);
  }

  /** Has the series leave the Head, as after a pause of half a day. */
  private void pause() throws IOException {
    Labels paused = labels;
    labels = Labels.of("__name__", "other");
    assertThat(send(0, DAY / 2, 5, false, ProcessMark.NONE)).isEmpty();
    labels = paused;
    var _ = shard.entry(tsdb -> tsdb.cut(BASE_MS + DAY * 250, BlockShard.ulid(1)));
    assertThat(shard.tsdb().stats().seriesCount()).isOne();
    restart();
  }

  /** Goes on with a new shard that has all of a backup but its blocks. */
  private void restore() throws IOException, InterruptedException {
    RateLimiter fast = new RateLimiter(Long.MAX_VALUE, System::nanoTime);
    ShardBackup backup;
    try (ShardSnapshot state = shard.tsdb().snapshotForBackup()) {
      Path to = Files.createDirectory(directory.resolve("backup"));
      backup = state.writeBackup(1, to, Optional.of(BlockShard.ulid(2)), fast, fast);
    }
    close();
    directory = Files.createDirectory(directory.resolve("restored"));
    open();
    shard.apply(tsdb -> tsdb.restore(backup.upToMs(), backup.newestMs(), backup.turns()));
    restart();
  }

  @Test
  void aCopyThatIsStoredFromZeroGoesOnAfterAPause() throws IOException {
    observed(-2 * DAY, 0, 9000);
    observed(-DAY, 20, 5000);
    observed(-DAY, 80, 5060);
    pause();
    observed(-DAY, DAY / 2, 5100);
    assertThat(values()).containsExactly(9000.0, 0.0, 60.0, 100.0);
  }

  @Test
  void anOlderCopyBringsNoPastAfterAPause() throws IOException {
    accepted(0, 60, 60);
    accepted(0, 600, 600);
    pause();
    refused(-DAY, 570, 9000);
    accepted(-DAY, DAY / 2, 9100);
    assertThat(values()).containsExactly(0.0, 60.0, 600.0, 0.0);
  }

  @Test
  void aSingleProcessIsStoredAsSentAfterAPauseWithTheBacklogOfItsRestart() throws IOException {
    accepted(0, 60, 60);
    pause();
    accepted(100, DAY / 2, 900);
    accepted(100, 160, 7);
    accepted(0, 90, 80);
    assertThat(values()).containsExactly(0.0, 60.0, 80.0, 7.0, 900.0);
  }

  private void exportForTenMinutes() {
    for (int time = 60; time <= 600; time += 60) {
      accepted(0, time, time);
    }
  }

  @Test
  void aTurnOfLateSamplesKeepsItsTimeAfterACut() throws IOException {
    pause();
    exportForTenMinutes();
    var late =
        new ImmutableHeadRange(
            BlockShard.ulid(3), ImmutableHeadRange.Kind.OUT_OF_ORDER, BASE_MS, BASE_MS + DAY * 250);
    var _ = shard.entry(tsdb -> tsdb.cutOutOfOrder(List.of(late)));
    assertThat(shard.tsdb().stats().seriesCount()).isOne();
    refused(-DAY, 400, 9000);
  }

  @Test
  void aTurnOfLateSamplesKeepsItsTimeAfterARestore() throws Exception {
    pause();
    exportForTenMinutes();
    restore();
    refused(-DAY, 400, 9000);
  }

  @Test
  void aRepeatAfterARestoreIsComparedWithoutTheBaseOfItsTurn() throws Exception {
    observed(-2 * DAY, 0, 9000);
    observed(-DAY, 20, 5000);
    observed(-DAY, 80, 5060);
    Path block = directory.resolve("backup").resolve(BlockShard.ulid(2).toString());
    restore();
    Shard tsdb = shard.tsdb();
    tsdb.blocks().replayTo(-1);
    try (BlockImport begun =
        ShardFiles.beginImport(block, BlockLabels.NONE, List.of(tsdb.files()))) {
      BackupBlock piece = begun.stage(0, () -> BlockShard.ulid(3)).pieces().getFirst();
      shard.apply(
          each -> each.importBlock(piece.ulid(), piece.minMs(), piece.endMs(), piece.facts()));
    }
    SampleBatch.Builder batch = new SampleBatch.Builder().series(labels);
    for (Point point :
        List.of(
            new Point(-2 * DAY, 0, 9000),
            new Point(-DAY, 20, 5000),
            new Point(-DAY, 80, 5060),
            new Point(-DAY, 80, 5061))) {
      batch
          .sample(BASE_MS + point.time * 1000, Double.doubleToRawLongBits(point.value))
          .mark(ProcessMark.of(BASE_MS + point.start * 1000, false));
    }
    BitSet all = new BitSet();
    all.set(0, 4);

    assertThat(tsdb.conflictsAmong(batch.build(), all, RequestBudget.UNLIMITED).stream())
        .containsExactly(3);
  }

  @Test
  void aTurnKeepsItsTimeIfOnlyALateSampleHoldsItsSeriesInTheHead() {
    exportForTenMinutes();
    accepted(0, 130, 130);
    Labels held = labels;
    labels = Labels.of("__name__", "other");
    unmarked(DAY / 2 - 1, DAY / 2, 5);
    labels = held;
    var _ = shard.entry(tsdb -> tsdb.cut(BASE_MS + DAY * 250, BlockShard.ulid(1)));
    assertThat(shard.tsdb().stats().seriesCount()).isEqualTo(2);
    refused(-DAY, 400, 9000);
  }

  @Test
  void aBaseOutlivesTheDeleteOfAllRecentSamples() {
    observed(-2 * DAY, 0, 9000);
    observed(-DAY, 20, 5000);
    List<Matcher> all = List.of(Matcher.stored(Matcher.Type.EQUAL, "__name__", "a"));
    shard.apply(tsdb -> tsdb.delete(all, BASE_MS, BASE_MS + 20_000));
    assertThat(shard.tsdb().stats().seriesCount()).isZero();
    observed(-DAY, 80, 5060);
    assertThat(values()).containsExactly(60.0);
  }

  @Test
  void aBaseThatNoLongerHoldsDoesNotReturn() throws IOException {
    labels = Labels.of("__name__", "a", "instance", "b");
    observed(-2 * DAY, 0, 9000);
    observed(-DAY, 20, 50);
    pause();
    long now = DAY / 2;
    for (int restarts = 0; restarts < 9; restarts++, now += 100) {
      accepted(now, now + 60, 10);
    }
    var _ =
        shard.entry(tsdb ->
            tsdb.delete(
                List.of(Matcher.stored(Matcher.Type.EQUAL, "__name__", "a")),
                BASE_MS + DAY * 500,
                Long.MAX_VALUE));
    observed(now - 100, now + 20, 70);
    assertThat(values()).containsExactly(9000.0, 0.0, 70.0);
  }

  @Test
  void turnsGoOnAfterARestore() throws Exception {
    observed(-2 * DAY, 0, 9000);
    observed(-DAY, 20, 5000);
    observed(-DAY, 80, 5060);
    observed(-DAY, 140, 5120);
    restore();
    refused(-2 * DAY, 200, 9200);
    observed(-DAY, 210, 5190);
    assertThat(values()).containsExactly(190.0);
  }

  @Test
  void damagedTurnsAreRefused() {
    for (String turns : List.of("?", "AAAA", "AAAAAAAAAAAA")) {
      assertThat(shard.tsdb().restore(BASE_MS + 1, BASE_MS, turns))
          .isInstanceOf(ManifestChange.Refused.class);
    }
  }

  @Test
  void aBacklogStaysOutOfTheForgottenTurnsOfOtherCopies() {
    observed(-DAY, 0, 9000);
    observed(-DAY, 60, 9060);
    for (long start = 100; start < 900; start += 100) {
      observed(start, start + 60, (double) (start * 1000));
    }
    refused(-2 * DAY, 30, 500_000);
  }

  @SeededTest(5)
  void aSingleProcessIsStoredAsSentThroughRestartsInAnyOrder(long seed) throws IOException {
    List<Point> points = new ArrayList<>();
    for (long start = 0; start < 1500; start += 100) {
      for (long time = start + 30; time < start + 100; time += 30) {
        points.add(new Point(start, time, (double) time));
      }
    }
    List<Double> sent = points.stream().map(Point::value).toList();
    points.addAll(List.copyOf(points));
    Collections.shuffle(points, new Random(seed));
    assertThat(points).allMatch(this::isAccepted);
    restart();
    assertThat(values()).filteredOn(value -> value > 0).isEqualTo(sent);
  }

  /** Each copy counts one event a second, and some deliver late or twice. */
  @SeededTest(20)
  void noStepIsLargerThanWhatWasCounted(long seed) {
    Random random = new Random(seed);
    record Delivery(Point point, long arrival) {}
    List<Delivery> deliveries = new ArrayList<>();
    for (int copy = 0; copy < 3; copy++) {
      long start = random.nextBoolean() ? -DAY * (copy + 1) : random.nextInt(300) * 3L + copy;
      long delay = random.nextBoolean() ? 0 : random.nextInt(600);
      long first = Math.max(start, random.nextInt(60)) + 60;
      for (long time = first, end = first + random.nextInt(1200); time < end; time += 60) {
        Point point = new Point(start, time, (double) (time - start));
        deliveries.add(new Delivery(point, time + delay));
        deliveries.add(new Delivery(point, time + delay + random.nextInt(400)));
      }
    }
    deliveries.sort(Comparator.comparingLong(Delivery::arrival));
    assertThat(deliveries.stream().filter(each -> isAccepted(each.point)).count()).isPositive();

    List<Double> values = values();
    List<Long> times =
        shard.samples().stream().map(each -> Long.parseLong(each.split(" ", 2)[0]) / 1000).toList();
    for (int i = 1; i < values.size(); i++) {
      double step = values.get(i) - (values.get(i) < values.get(i - 1) ? 0 : values.get(i - 1));
      // A new copy brings what it counted in up to two and a half intervals beside the other.
      assertThat(step)
          .as("step %s of %s", i, shard.samples())
          .isLessThanOrEqualTo((double) (times.get(i) - times.get(i - 1) + 150));
    }
  }
}
