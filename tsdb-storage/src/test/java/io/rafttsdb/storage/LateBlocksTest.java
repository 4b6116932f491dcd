package io.rafttsdb.storage;

import static io.rafttsdb.storage.BlockShard.RANGE_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.LateStats;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.QueryFailure.MissingBlock;
import io.rafttsdb.storage.api.RateLimiter;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.manifest.ClusterRetention;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.RetentionStep;
import io.rafttsdb.storage.manifest.ShardHistory;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.StockPrometheus;
import io.rafttsdb.testing.Promtool;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Late samples of the series "a" on real blocks. Times are in block ranges; a block spans up to
 * four.
 */
class LateBlocksTest {

  /** A multiple of four block ranges. */
  private static final long BASE_MS = BlockShard.BASE_MS + RANGE_MS;

  private static final List<Matcher> A = List.of(new Matcher(Matcher.Type.EQUAL, "__name__", "a"));

  @TempDir private Path root;
  private BlockShard shard;
  private Shard tsdb;
  private int names = 1000;
  private int charges;

  @BeforeEach
  void open() throws IOException {
    shard = BlockShard.open(root.resolve("shard"));
    tsdb = shard.tsdb();
    tsdb.blocks().replayTo(-1);
    shard.raiseVersionTo(ClusterVersions.FLOOR);
    set(40, Settings.UNLIMITED);
  }

  @AfterEach
  void close() throws IOException {
    shard.close();
  }

  private void set(int retentionRanges, long retentionBytes, RetentionFilter... filters) {
    Settings plain = new Settings(RANGE_MS, 0, retentionRanges * RANGE_MS, retentionBytes, 2);
    boolean _ = shard.entry(t -> t.configure(plain.withFilters(List.of(filters))));
  }

  private Settings settings() {
    return Objects.requireNonNull(tsdb.settings());
  }

  private Ulid name() {
    return BlockShard.ulid(++names);
  }

  private static long ms(double range) {
    return BASE_MS + Math.round(range * RANGE_MS);
  }

  private static String sample(double range, double value) {
    return ms(range) - BlockShard.BASE_MS + " " + value;
  }

  private void write(double range, double value) {
    SampleBatch batch =
        new SampleBatch.Builder()
            .series(Labels.of("__name__", "a"))
            .sample(ms(range), Double.doubleToRawLongBits(value))
            .build();
    AppendResult result = shard.entry(t -> t.append(batch));
    assertThat(result).isEqualTo(new AppendResult.Applied(1, 0, 0, List.of()));
  }

  /** Gives blocks of [0, 4), [4, 8), [8, 9) and [9, 10); the first two are too large to be tiny. */
  private void fill() throws Exception {
    shard.raiseVersionTo(ClusterVersions.LATE_SAMPLES);
    SplittableRandom random = new SplittableRandom(1);
    for (int range = 0; range < 10; range++) {
      SampleBatch.Builder batch = new SampleBatch.Builder().series(Labels.of("__name__", "noise"));
      for (int i = 0; i < 10_000; i++) {
        batch.sample(ms(range) + i, Double.doubleToRawLongBits(random.nextDouble()));
      }
      var _ = shard.entry(t -> t.append(batch.build()));
      var _ = shard.block(range + 1);
    }
    compact();
    assertThat(layout()).containsExactly("0-4", "4-8", "8-9", "9-10");
  }

  @Test
  void aSecondValueIsRefusedWhereverTheFirstIs() throws Exception {
    shard.raiseVersionTo(ClusterVersions.LATE_SAMPLES);
    int series = 600;
    assertThat(refused(series, 0.5, _ -> 1)).isEmpty();
    var _ = shard.block(1);
    compact();
    List<Integer> odd = IntStream.range(0, series).filter(i -> i % 2 == 1).boxed().toList();

    assertThat(refused(series + 9, 0.5, i -> 1 + i % 2)).as("in a block").isEqualTo(odd);
    assertThat(refused(series, 0.5, i -> 1 + i % 2)).as("retried").isEqualTo(odd);
    assertThat(refused(series, 0.5, _ -> 1)).as("the first again").isEmpty();

    assertThat(refused(series, 0.6, _ -> 1)).as("another time").isEmpty();
    List<ImmutableHeadRange> ranges = tsdb.blocks().dueOutOfOrder(settings(), this::name);
    assertThat(ranges).isNotEmpty();
    CutResult result = shard.entry(t -> t.cutOutOfOrder(ranges));
    assertThat(result).isInstanceOf(CutResult.Done.class);
    assertThat(refused(series, 0.6, i -> 1 + i % 2)).as("cut off").isEqualTo(odd);
    compact();
    assertThat(refused(series, 0.6, i -> 1 + i % 2)).as("in a late block").isEqualTo(odd);
  }

  @Test
  void aBacklogIntoAGapOfABlockIsReadOnceAndItsEdgesAreStillCompared() throws Exception {
    shard.raiseVersionTo(ClusterVersions.LATE_SAMPLES);
    var _ = shard.block(0); // has "a" at each tenth of the range
    long step = RANGE_MS / 10;
    for (String metric : List.of("a", "absent")) {
      assertThat(refusedAt(metric, 9, step + 5)).isEmpty();
      assertThat(refusedAt(metric, 9, step + 6)).isEmpty();

      charges = 0;
      assertThat(refusedAt(metric, 9, step + 7, step + 1, 2 * step - 1)).isEmpty();
      assertThat(refusedAt(metric, 8, step + 7)).as("by the Head").containsExactly(0);
      assertThat(charges).as("work for " + metric).isZero();
    }
    assertThat(refusedAt("a", 9, step)).containsExactly(0);
    assertThat(refusedAt("a", 9, step + 8)).isEmpty();
    assertThat(refusedAt("a", 9, step + 9, 2 * step, step + 10)).containsExactly(1);
  }

  @Test
  void aGapIsNoneOnceItsBacklogIsCutOff() throws Exception {
    shard.raiseVersionTo(ClusterVersions.LATE_SAMPLES);
    var _ = shard.block(0);
    long ref = tsdb.refOf(Labels.of("__name__", "clock")); // stays in the Head
    assertThat(refusedAt("clock", 9, 5, 6)).isEmpty();

    List<ImmutableHeadRange> ranges = tsdb.blocks().dueOutOfOrder(settings(), this::name);
    CutResult result = shard.entry(t -> t.cutOutOfOrder(ranges));
    assertThat(result).isInstanceOf(CutResult.Done.class);

    assertThat(tsdb.refOf(Labels.of("__name__", "clock"))).isEqualTo(ref);
    assertThat(refusedAt("clock", 8, 7, 6, 4)).containsExactly(1);
  }

  @Test
  void aLostBlockFailsOnlyTheComparisonsOfItsTime() throws Exception {
    shard.raiseVersionTo(ClusterVersions.LATE_SAMPLES);
    var _ = shard.block(0);
    Ulid lost = shard.block(1);
    var _ = shard.block(2);
    shard.store.remove(lost);

    assertThat(refusedAt("a", 9, 0, 2 * RANGE_MS)).containsExactly(0, 1);
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> refusedAt("a", 9, RANGE_MS)).isInstanceOf(MissingBlock.class);
    }
  }

  /** Writes a series as a leader does, by its ref if it has one. Returns the refused samples. */
  private List<Integer> refusedAt(String metric, double value, long... offsetsMs) {
    Labels labels = Labels.of("__name__", metric);
    long ref = tsdb.refOf(labels);
    SampleBatch.Builder builder = new SampleBatch.Builder();
    var _ = ref == SampleBatch.NO_REF ? builder.series(labels) : builder.series(ref);
    for (long offsetMs : offsetsMs) {
      builder.sample(BlockShard.BASE_MS + offsetMs, Double.doubleToRawLongBits(value));
    }
    SampleBatch batch = builder.build();
    AppendResult result = shard.entry(t -> t.append(batch));
    RequestBudget counting =
        new RequestBudget() {
          @Override
          public void charge(long bytes) {
            charges++;
          }

          @Override
          public void release(long bytes) {}

          @Override
          public void checkDeadline() {}
        };
    return tsdb
        .compareWithEarlierValues(batch, (AppendResult.Applied) result, counting)
        .refused()
        .stream()
        .map(AppendResult.Refused::sample)
        .toList();
  }

  /** Writes as a leader does, and returns the refused rows. Some series' labels include others'. */
  private List<Integer> refused(int series, double range, IntToDoubleFunction values) {
    SampleBatch.Builder builder = new SampleBatch.Builder();
    for (int i = 0; i < series; i++) {
      Labels labels = Labels.of("__name__", "m", "id", "é" + i / 2);
      builder
          .series(i % 2 == 0 ? labels : labels.with(i % 4 == 1 ? "A" : "z", "m"))
          .sample(ms(range), Double.doubleToRawLongBits(values.applyAsDouble(i)));
    }
    SampleBatch batch = builder.build();
    AppendResult result = shard.entry(t -> t.append(batch));
    AppendResult.Applied compared =
        tsdb.compareWithEarlierValues(
            batch, (AppendResult.Applied) result, RequestBudget.UNLIMITED);
    assertThat(compared.refused()).hasSize(compared.refusedCount());
    return compared.refused().stream().map(AppendResult.Refused::row).toList();
  }

  private List<String> layout() {
    return tsdb.manifest().parts().stream()
        .map(part -> span(part.minMs(), part.endMs()) + (part.isLate() ? " late" : ""))
        .toList();
  }

  private static String span(long minMs, long endMs) {
    return (minMs - BASE_MS) / RANGE_MS + "-" + Math.ceilDiv(endMs - BASE_MS, RANGE_MS);
  }

  private void cutLate() throws Exception {
    for (OptionalLong upToMs = tsdb.blocks().dueCutForLateSamples(settings(), true);
        upToMs.isPresent();
        upToMs = tsdb.blocks().dueCutForLateSamples(settings(), true)) {
      long atMs = upToMs.getAsLong();
      CutResult result = shard.entry(t -> t.cut(atMs, name()));
      assertThat(result).isInstanceOf(CutResult.Done.class);
      build();
    }
    List<ImmutableHeadRange> ranges = tsdb.blocks().dueOutOfOrder(settings(), this::name);
    CutResult result = shard.entry(t -> t.cutOutOfOrder(ranges));
    assertThat(result).isInstanceOf(CutResult.Done.class);
    compact();
  }

  private void build() throws Exception {
    while (tsdb.blocks().keep()) {
      tsdb.blocks().pendingFacts().forEach(shard::built);
    }
    shard.tick();
  }

  private void compact() throws Exception {
    for (int count = 0; count < 20; count++) {
      build();
      Optional<BlockWork.Compaction> due = tsdb.blocks().dueCompaction(settings(), Set.of(), 0, 0);
      if (due.isEmpty()) {
        return;
      }
      shard.orderCompaction(name(), due.get().sources());
    }
    throw new AssertionError("compactions without an end");
  }

  private void drop() {
    List<Ulid> expired = tsdb.blocks().dueDrops(settings(), Long.MAX_VALUE).expired();
    shard.apply(t -> t.drop(expired));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theBacklogOfAnOutageLeavesMemory(boolean isYoung) throws Exception {
    shard.raiseVersionTo(ClusterVersions.LATE_SAMPLES);
    if (!isYoung) {
      var _ = shard.block(1);
    }
    write(20.2, 0);
    for (int range = 4; range <= 18; range++) {
      write(range + 0.5, range);
    }
    List<String> before = shard.samples();

    cutLate();

    assertThat(tsdb.late()).isEqualTo(LateStats.NONE);
    assertThat(layout()).endsWith("4-8 late", "8-12 late", "12-16 late", "16-19 late");
    assertThat(shard.samples()).isEqualTo(before);
  }

  @Test
  void beforeVersion17EachRangeIsCutAlone() throws Exception {
    boolean _ = shard.entry(t -> t.configure(new Settings(RANGE_MS, 100 * RANGE_MS)));
    write(20.2, 0);
    write(4.5, 1);
    write(5.5, 1);

    cutLate();

    assertThat(layout()).containsExactly("4-5 late", "5-6 late");
  }

  @Test
  void oneLateSampleIsDueWithoutCurrentOnesButNotForALargeHead() throws Exception {
    fill();
    for (int i = 0; i < 1000; i++) {
      shard.tick();
    }
    write(10.9, 1);
    write(1.55, 1);

    assertThat(tsdb.blocks().areLateSamplesDue(settings(), true, 0)).isFalse();
    assertThat(tsdb.blocks().areLateSamplesDue(settings(), false, Duration.ofHours(4).toNanos()))
        .isTrue();
  }

  @Test
  void aTrickleLeavesLargeBlocksAloneAndRepeatsChangeNoAnswer() throws Exception {
    fill();
    List<ManifestPart> ordinary = tsdb.manifest().parts();
    write(1.55, 7);
    cutLate();
    List<String> expected = shard.samples();

    for (int i = 0; i < 5; i++) {
      write(1.55, 100 + i);
      write(3.5, 100 + i);
      write(6.5, 100 + i);
      assertThat(shard.samples()).isEqualTo(expected);
      cutLate();
      assertThat(shard.samples()).isEqualTo(expected);
    }

    assertThat(layout()).containsExactly("0-4", "4-8", "8-9", "9-10", "1-4 late", "6-7 late");
    assertThat(tsdb.manifest().parts()).startsWith(ordinary.toArray(ManifestPart[]::new));
    ManifestPart merged = tsdb.manifest().parts().getLast();
    BlockMeta meta = Block.readMeta(shard.store.directory().of(merged.ulid()));
    assertThat(merged.sources())
        .containsExactly(merged.ulid())
        .isEqualTo(meta.compaction().sources());

    var _ = shard.snapshot();
    shard.close();
    shard = BlockShard.open(root.resolve("shard"));
    assertThat(shard.tsdb().manifest().parts().getLast()).isEqualTo(merged);
  }

  @Test
  void aRecoveryKnowsThatAMergeReplacesItsLateSource() throws Exception {
    fill();
    write(1.55, 7);
    cutLate();
    BlockLineage first = BlockLineage.of(tsdb.manifest().parts().getLast());
    BlockLineage around = BlockLineage.of(tsdb.manifest().parts().getFirst());
    write(1.65, 8);
    cutLate();
    Ulid merged = tsdb.manifest().parts().getLast().ulid();
    BlockLineage second =
        BlockLineage.of(merged, Block.readMeta(shard.store.directory().of(merged)));

    assertThat(first.isReplacedBy(List.of(second))).isTrue();
    assertThat(second.isReplacedBy(List.of(first, around))).isFalse();
  }

  @Test
  void byTimeLateSamplesGoWithTheBlockAroundThem() throws Exception {
    fill();
    write(0.55, 7);
    cutLate();

    set(8, Settings.UNLIMITED);
    drop();
    assertThat(shard.samples()).contains(sample(0.55, 7));
    assertThat(stepsOfCluster()).as("a step within a block, which would be rewritten").isEmpty();

    set(6, Settings.UNLIMITED);
    assertThat(stepsOfCluster()).extracting(RetentionStep::upToMs).containsExactly(ms(4));
    drop();
    assertThat(layout()).containsExactly("4-8", "8-9", "9-10");
  }

  private List<RetentionStep> stepsOfCluster() {
    ShardHistory own =
        ShardHistory.of(tsdb.manifest(), settings(), tsdb.stats(), tsdb.cutUpToMs(), 2);
    return new ClusterRetention(List.of(own), RANGE_MS, OptionalLong.of(Long.MAX_VALUE))
        .stepsFor(tsdb.manifest().beginning());
  }

  @Test
  void bySizeLateSamplesGoNeitherBeforeOlderOnesNorInsteadOfNewerOnes() throws Exception {
    fill();
    long fullBytes = tsdb.manifest().parts().stream().mapToLong(ManifestPart::sizeBytes).sum();
    write(-3.5, 7);
    cutLate();
    set(40, fullBytes);
    drop();
    assertThat(layout()).containsExactly("0-4", "4-8", "8-9", "9-10");

    write(2.55, 7);
    set(40, Settings.UNLIMITED);
    cutLate();
    set(40, fullBytes);
    BlockWork.Retention due = tsdb.blocks().dueDrops(settings(), Long.MAX_VALUE);
    assertThat(due.expired()).isEmpty();
    assertThat(due.toSplit()).contains(tsdb.manifest().parts().getFirst());
  }

  @Test
  void earlierDeletesAndStepsHideNoLateSample() throws Exception {
    fill();
    shard.apply(t -> t.delete(A, ms(4), ms(8)));
    shard.apply(t -> t.retain(new RetentionStep(new Beginning.Step(1, ms(2)), ms(2))));
    write(1.5, 7);
    write(5.5, 8);
    List<String> expected = shard.samples();
    assertThat(expected).contains(sample(1.5, 7), sample(5.5, 8));

    cutLate();
    assertThat(shard.samples()).isEqualTo(expected);
    assertThat(stepsOfCluster()).isEmpty();

    shard.orderCompaction(
        name(), tsdb.manifest().parts().stream().map(ManifestPart::ulid).toList());
    build();
    assertThat(shard.samples()).isEqualTo(expected);
  }

  @Test
  void aFilterDeletesLateSamplesInTheirTurnAndRewritesOnlyTheirBlocks() throws Exception {
    fill();
    RetentionFilter filter = new RetentionFilter("a{}", A, 4 * RANGE_MS);
    set(40, Settings.UNLIMITED, filter);
    expire(filter);
    List<ManifestPart> before = tsdb.manifest().parts();
    write(1.55, 7);
    write(5.55, 8);
    write(6.55, 9);

    cutLate();
    expire(filter);

    assertThat(shard.samples())
        .contains(sample(6.55, 9))
        .doesNotContain(sample(1.55, 7), sample(5.55, 8));
    assertThat(layout()).containsExactly("0-4", "4-8", "8-9", "9-10", "5-7 late");
    assertThat(tsdb.manifest().parts())
        .extracting(ManifestPart::ulid)
        .containsAll(before.stream().map(ManifestPart::ulid).toList());
  }

  private void expire(RetentionFilter filter) throws Exception {
    var step = tsdb.blocks().dueExpiry(settings(), filter, Long.MAX_VALUE).orElseThrow();
    shard.apply(t -> t.expire(step));
    compact();
  }

  /** Some are in a block, some in memory, and one of those repeats a sample with another value. */
  private void fillWithLateSamples() throws Exception {
    fill();
    write(2.55, 6);
    cutLate();
    write(-20.5, 5);
    write(1.55, 7);
    write(3.55, 8);
    write(4.55, 9);
    write(10.9, 10);
  }

  @Test
  void theChildrenOfASplitKeepLateSamples() throws Exception {
    fillWithLateSamples();
    List<String> expected = shard.samples();
    Seal seal = new Seal(Piece.WHOLE, List.of(1, 2));
    assertThat(shard.seal(seal)).isEmpty();

    int owners = 0;
    try (BlockShard parent = shard) {
      for (int child : List.of(1, 2)) {
        try (BlockShard opened = parent.child(seal, child)) {
          shard = opened;
          tsdb = opened.tsdb();
          if (!shard.samples().isEmpty()) {
            owners++;
            cutLate();
            assertThat(shard.samples()).isEqualTo(expected);
            assertThat(tsdb.manifest().inheritedBlocks()).isEmpty();
          }
        }
      }
    }
    assertThat(owners).isOne();
  }

  private ShardBackup backUp(Path directory) throws Exception {
    RateLimiter fast = new RateLimiter(Long.MAX_VALUE, System::nanoTime);
    try (ShardSnapshot state = tsdb.snapshotForBackup()) {
      return state.writeBackup(
          1, Files.createDirectory(directory), Optional.of(name()), fast, fast);
    }
  }

  @Test
  void aBackupHasLateSamplesInBlocksThatBridgeNoOthers() throws Exception {
    fillWithLateSamples();
    write(2.55, 100);
    write(4.5, 100);
    Path directory = root.resolve("backup");

    ShardBackup backup = backUp(directory);

    assertThat(backup.blocks())
        .extracting(block -> span(block.minMs(), block.endMs()))
        .containsExactlyInAnyOrder(
            "-21--20", "0-4", "1-4", "2-3", "4-8", "4-5", "8-9", "9-10", "10-11");
    try (BlockShard restored = BlockShard.open(root.resolve("restored"))) {
      restored.raiseVersionTo(ClusterVersions.LATE_SAMPLES);
      restored.apply(t -> t.restore(backup.upToMs(), backup.newestMs(), ""));
      for (Ulid ulid : backup.precedence()) {
        BackupBlock block =
            backup.blocks().stream()
                .filter(each -> each.ulid().equals(ulid))
                .findAny()
                .orElseThrow();
        Files.move(directory.resolve(ulid.toString()), restored.store.directory().of(ulid));
        restored.store.add(ulid);
        restored.apply(t -> t.importBlock(ulid, block.minMs(), block.endMs(), block.facts()));
      }
      assertThat(restored.samples()).isEqualTo(shard.samples());
    }
  }

  @Test
  @Slow
  void prometheusAnswersWithTheLateSamplesOfABackup() throws Exception {
    List<Promtool> promtools = Promtool.allOrSkip();
    fillWithLateSamples();
    for (Promtool promtool : promtools) {
      Path directory = root.resolve("backup" + names);
      var _ = backUp(directory);
      try (StockPrometheus prometheus =
          StockPrometheus.start(promtool.program().resolveSibling("prometheus"), directory)) {
        assertThat(prometheus.query("a[30d]", ms(11) / 1000.0).get(Labels.of("__name__", "a")))
            .hasSameSizeAs(shard.samples())
            .containsKeys(ms(-20.5), ms(1.55), ms(2.55), ms(4.55));
      }
    }
  }
}
