package io.rafttsdb.storage;

import static io.rafttsdb.storage.BlockShard.BASE_MS;
import static io.rafttsdb.storage.BlockShard.RANGE_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.BlockImport.Staged;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a shard gets between an import's comparison and its entries stays, and is reported. */
final class ImportRaceTest {

  private static final long LATER_MS = BASE_MS + 100 * RANGE_MS;
  private static final long DAY_MS = Duration.ofDays(1).toMillis();

  @TempDir private Path root;
  private BlockShard shard;
  private Shard tsdb;
  private long names;

  /** The clock that names blocks. */
  private long clockMs = BASE_MS;

  /** Has the value 7 of series "a" at the first two milliseconds. */
  private Path block;

  private interface Step {
    void run() throws Exception;
  }

  @BeforeEach
  void begin() throws Exception {
    open();
    shard.raiseVersionTo(ClusterVersions.FLOOR);
    block = blockWith(7, 1, 2);
  }

  private void open() throws IOException {
    shard = BlockShard.open(root.resolve("shard"));
    tsdb = shard.tsdb();
    tsdb.blocks().replayTo(-1);
  }

  @AfterEach
  void close() throws IOException {
    shard.close();
  }

  private void upgrade() {
    shard.raiseVersionTo(ClusterVersions.KNOWN);
  }

  private Ulid name() {
    return new Ulid(clockMs << 16, ++names);
  }

  private static SampleBatch.Builder sample(String series, long timestampMs, double value) {
    return new SampleBatch.Builder()
        .series(Labels.of("__name__", series))
        .sample(timestampMs, Double.doubleToRawLongBits(value));
  }

  private void write(SampleBatch.Builder batch) {
    AppendResult result = shard.entry(each -> each.append(batch.build()));
    assertThat(result).isEqualTo(new AppendResult.Applied(1, 0, 0, List.of()));
  }

  private void write(String series, long timestampMs, double value) {
    write(sample(series, timestampMs, value));
  }

  private Path blockWith(double value, long... offsetsMs) throws Exception {
    Ulid name = name();
    try (Shard other = new Shard()) {
      other.configure(new Settings(RANGE_MS, 0));
      for (long offsetMs : offsetsMs) {
        var _ = other.append(sample("a", BASE_MS + offsetMs, value).build());
      }
      other.publish(0);
      try (ShardSnapshot snapshot = other.snapshot()) {
        var _ = snapshot.writeBlocks(root, name);
      }
    }
    return root.resolve(name.toString());
  }

  /** Makes the block's time late, with or without a cut after it. */
  private void moveOn(boolean cuts) {
    upgrade();
    write("clock", LATER_MS, 0);
    if (cuts) {
      CutResult cut = shard.entry(each -> each.cut(LATER_MS - RANGE_MS, name()));
      assertThat(cut).isInstanceOf(CutResult.Done.class);
    }
  }

  private BlockImport beginImport(Path directory) throws IOException {
    return ShardFiles.beginImport(directory, BlockLabels.NONE, List.of(tsdb.files()));
  }

  private void enter(BackupBlock piece) {
    shard.apply(
        each -> each.importBlock(piece.ulid(), piece.minMs(), piece.endMs(), piece.facts()));
  }

  private long conflictsOf(Path directory, Step beforeEntry, Step afterEntry) throws Exception {
    try (BlockImport begun = beginImport(directory)) {
      Staged staged = begun.stage(0, this::name);
      beforeEntry.run();
      staged.pieces().forEach(this::enter);
      afterEntry.run();
      return shard.finishImport(begun, staged).conflicts();
    }
  }

  private long conflictsIf(Step meanwhile) throws Exception {
    return conflictsOf(block, meanwhile, () -> {});
  }

  private boolean isKnown() throws IOException {
    Ulid id = ShardFiles.importId(block, BlockLabels.NONE);
    return !tsdb.files().importedInto(id, Piece.WHOLE).isEmpty();
  }

  private List<Ulid> parts() {
    return tsdb.manifest().parts().stream().map(ManifestPart::ulid).toList();
  }

  private void buildWaiting() throws Exception {
    for (Ulid waiting : tsdb.manifest().pendingBlocks()) {
      shard.built(waiting, shard.build(waiting));
    }
  }

  private void buildAndMerge() throws Exception {
    for (Ulid waiting : tsdb.manifest().pendingBlocks()) {
      shard.built(waiting, shard.build(waiting));
      shard.forget(waiting);
    }
    Ulid merged = name();
    shard.orderCompaction(merged, parts());
    shard.built(merged, shard.buildCompaction(merged));
  }

  private void cutLateSamples() {
    ImmutableHeadRange range =
        new ImmutableHeadRange(
            name(), ImmutableHeadRange.Kind.OUT_OF_ORDER, BASE_MS, BASE_MS + RANGE_MS);
    CutResult cut = shard.entry(each -> each.cutOutOfOrder(List.of(range)));
    assertThat(cut).isInstanceOf(CutResult.Done.class);
  }

  private void restart() throws IOException {
    var _ = shard.snapshot();
    String hash = shard.stateHash();
    shard.close();
    open();
    assertThat(shard.stateHash()).isEqualTo(hash);
  }

  /** The samples stay through a restart and a merge, and each repeat reports the conflict. */
  private void assertOneConflictWith(String... samples) throws Exception {
    for (Step step : List.<Step>of(() -> {}, this::restart, this::buildAndMerge)) {
      step.run();
      assertThat(shard.samples()).containsExactly(samples);
      assertThat(isKnown()).isFalse();
      assertThat(conflictsIf(() -> {})).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLateSampleStays(boolean isBeforeTheCut) throws Exception {
    moveOn(isBeforeTheCut);
    assertThat(conflictsIf(() -> write("a", BASE_MS + 1, 1))).isEqualTo(1);
    assertOneConflictWith("1 1.0", "2 7.0");
  }

  @Test
  void aLateSampleStaysThatWasCutOffAndMerged() throws Exception {
    moveOn(true);
    Step meanwhile =
        () -> {
          write("a", BASE_MS + 1, 1);
          cutLateSamples();
          buildAndMerge();
        };
    assertThat(conflictsOf(block, meanwhile, this::buildAndMerge)).isEqualTo(1);
    assertOneConflictWith("1 1.0", "2 7.0");
  }

  @Test
  void aLateSampleStaysWhileOthersWaitForTheirBlock() throws Exception {
    moveOn(true);
    Step meanwhile =
        () -> {
          write("other", BASE_MS + 1, 1);
          cutLateSamples();
          write("a", BASE_MS + 1, 1);
        };
    assertThat(conflictsIf(meanwhile)).isEqualTo(1);
    assertOneConflictWith("1 1.0", "2 7.0");
  }

  @Test
  void aSampleInOrderStays() throws Exception {
    upgrade();
    assertThat(conflictsIf(() -> write("a", BASE_MS + 1, 1))).isEqualTo(1);
    assertOneConflictWith("1 1.0", "2 7.0");
  }

  @Test
  void aSampleInOrderStaysThatWasCutOff() throws Exception {
    upgrade();
    Step meanwhile =
        () -> {
          write("a", BASE_MS + 1, 1);
          moveOn(true);
        };
    assertThat(conflictsOf(block, meanwhile, this::buildAndMerge)).isEqualTo(1);
    assertOneConflictWith("1 1.0", "2 7.0");
  }

  @Test
  void aCurrentSampleOutOfOrderStaysAndItsPartDoesNotEndInTheFuture() throws Exception {
    upgrade();
    write("a", BASE_MS + 3, 3);
    assertThat(conflictsIf(() -> write("a", BASE_MS + 1, 1))).isEqualTo(1);
    assertThat(tsdb.manifest().parts()).allMatch(part -> part.endMs() <= BASE_MS + 4);
    assertOneConflictWith("1 1.0", "2 7.0", "3 3.0");
  }

  @Test
  void aSampleStaysThatHasReplacedAStartZero() throws Exception {
    upgrade();
    Step meanwhile =
        () -> {
          shard.entry(each -> each.append(sample("a", BASE_MS + 1, 0).asStart().build()));
          assertThat(shard.samples()).containsExactly("1 0.0");
          write("a", BASE_MS + 1, 1);
        };
    assertThat(conflictsIf(meanwhile)).isEqualTo(1);
    assertOneConflictWith("1 1.0", "2 7.0");
    moveOn(true);
    assertOneConflictWith("1 1.0", "2 7.0");
  }

  private BitSet conflictsWithImports(SampleBatch batch, long nowMs) {
    return tsdb.conflictsAmong(
        batch, tsdb.inOrderOverImports(batch, nowMs), RequestBudget.UNLIMITED);
  }

  @Test
  void aLaterWriteInOrderIsComparedBeforeItsEntryAlsoAfterAMerge() throws Exception {
    upgrade();
    assertThat(conflictsIf(() -> {})).isZero();
    assertThat(conflictsOf(blockWith(7, 2, 3), () -> {}, () -> {})).isZero();
    SampleBatch batch =
        sample("a", BASE_MS + 1, 0)
            .asStart()
            .sample(BASE_MS + 2, Double.doubleToRawLongBits(1))
            .sample(BASE_MS + 3, Double.doubleToRawLongBits(7))
            .sample(BASE_MS + 4, Double.doubleToRawLongBits(4))
            .sample(BASE_MS + 4, Double.doubleToRawLongBits(5))
            .build();
    assertThat(tsdb.inOrderOverImports(batch, BASE_MS).stream()).containsExactly(0, 1, 2);
    assertThat(conflictsWithImports(batch, BASE_MS).stream()).containsExactly(0, 1);
    buildAndMerge();
    BitSet conflicts = conflictsWithImports(batch, BASE_MS);

    var applied = (AppendResult.Applied) shard.entry(each -> each.append(batch.without(conflicts)));

    assertThat(applied.withLeftOut(batch, conflicts).refused())
        .extracting(AppendResult.Refused::sample)
        .containsExactly(1, 4);
    assertThat(shard.samples()).containsExactly("1 7.0", "2 7.0", "3 7.0", "4 4.0");
  }

  private void rewindFromTheFuture() throws Exception {
    write("a", LATER_MS + DAY_MS, 1);
    for (int step = 0; step < 2; step++) {
      assertThat(shard.<CutResult>entry(each -> each.rewind(BASE_MS, name())))
          .isInstanceOf(CutResult.Done.class);
      buildWaiting();
    }
    assertThat(tsdb.stats().minValidMs()).isEqualTo(BASE_MS);
  }

  @Test
  void anImportedValueStaysBesideABlockFromTheFuture() throws Exception {
    upgrade();
    rewindFromTheFuture();
    assertThat(conflictsIf(() -> {})).isZero();
    SampleBatch batch =
        sample("a", BASE_MS + 1, 1).sample(BASE_MS + 3, 1).sample(LATER_MS + DAY_MS, 2).build();

    assertThat(tsdb.inOrderOverImports(batch, BASE_MS).stream()).containsExactly(0);
    assertThat(conflictsWithImports(batch, BASE_MS).stream()).containsExactly(0);
  }

  @Test
  void anImportedValueStaysInAMergeWithABlockFromTheFutureWhoseLaterValuesYield() throws Exception {
    upgrade();
    clockMs = BASE_MS - DAY_MS;
    assertThat(conflictsOf(blockWith(7, 0, 3, RANGE_MS - 1), () -> {}, () -> {})).isZero();
    clockMs = BASE_MS + 2;
    assertThat(conflictsIf(() -> {})).isZero();
    SampleBatch batch = sample("a", BASE_MS + 2, 1).sample(BASE_MS + 3, 1).build();

    assertThat(conflictsWithImports(batch, clockMs).stream()).containsExactly(0);
    buildAndMerge();
    assertThat(conflictsWithImports(batch, clockMs).stream()).containsExactly(0);
  }

  @Test
  void aCurrentSampleWinsOverALateOneFromTheFutureUntilItsEnd() throws Exception {
    upgrade();
    clockMs = BASE_MS - DAY_MS;
    write("clock", LATER_MS + DAY_MS, 0);
    write("a", BASE_MS + RANGE_MS - 1, 1);
    assertThat(shard.<CutResult>entry(each -> each.cut(LATER_MS, name())))
        .isInstanceOf(CutResult.Done.class);
    buildWaiting();
    cutLateSamples();
    buildWaiting();
    rewindFromTheFuture();
    SampleBatch current = sample("a", BASE_MS + RANGE_MS - 1, 2).build();

    assertThat(conflictsWithImports(current, BASE_MS + RANGE_MS).stream()).isEmpty();
  }

  @Test
  void aCurrentSampleWinsOverOneFromAClockThatWasAhead() throws Exception {
    upgrade();
    rewindFromTheFuture();
    SampleBatch current = sample("a", LATER_MS + DAY_MS, 2).build();

    assertThat(conflictsWithImports(current, LATER_MS + DAY_MS + RANGE_MS).stream()).isEmpty();
  }

  @Test
  void aCurrentSampleWinsOverARestoredOneFromTheFuture() throws Exception {
    upgrade();
    assertThat(conflictsOf(blockWith(7, 1, DAY_MS), () -> {}, () -> {})).isZero();

    assertThat(conflictsWithImports(sample("a", BASE_MS + 1, 1).build(), BASE_MS).stream())
        .isEmpty();
    SampleBatch last = sample("a", BASE_MS + DAY_MS, 1).build();
    assertThat(conflictsWithImports(last, BASE_MS + DAY_MS).stream()).isEmpty();
  }

  @Test
  void theCutOfASlowImportIsNotFromTheFuture() throws Exception {
    upgrade();
    clockMs = BASE_MS + 2;
    long entryMs = BASE_MS + Duration.ofMinutes(30).toMillis();
    Step meanwhile =
        () -> {
          write("b", entryMs, 1);
          write("b", BASE_MS + 1, 1);
        };
    assertThat(conflictsIf(meanwhile)).isZero();
    SampleBatch other = sample("a", BASE_MS + 2, 1).build();

    assertThat(conflictsWithImports(other, entryMs).stream()).containsExactly(0);
    clockMs = entryMs;
    buildAndMerge();
    assertThat(conflictsWithImports(other, entryMs).stream()).containsExactly(0);
  }

  @Test
  void aBlockFromTheFutureStaysOneIfItIsMergedAtItsEnd() throws Exception {
    upgrade();
    clockMs = BASE_MS - DAY_MS;
    assertThat(conflictsIf(() -> {})).isZero();
    assertThat(conflictsOf(blockWith(7, 2, 3), () -> {}, () -> {})).isZero();
    clockMs = BASE_MS;
    buildAndMerge();

    assertThat(conflictsWithImports(sample("a", BASE_MS + 3, 1).build(), BASE_MS).stream())
        .isEmpty();
  }

  @Test
  void aBlockThatWasMadeUnderAClockAheadIsFromTheFutureUntilItsEnd() throws Exception {
    upgrade();
    clockMs = BASE_MS + Duration.ofHours(1).toMillis();
    assertThat(conflictsIf(() -> {})).isZero();

    assertThat(conflictsWithImports(sample("a", BASE_MS + 2, 1).build(), BASE_MS).stream())
        .isEmpty();
  }

  @Test
  void theSampleOfASecondImportStays() throws Exception {
    moveOn(true);
    Path second = blockWith(1, 1);
    assertThat(conflictsIf(() -> conflictsOf(second, () -> {}, () -> {}))).isEqualTo(1);
    assertOneConflictWith("1 1.0", "2 7.0");
  }

  @Test
  void aSampleStaysThatAnUpgradeHasLetIn() throws Exception {
    write("clock", LATER_MS, 0);
    Step meanwhile =
        () -> {
          upgrade();
          write("a", BASE_MS + 1, 1);
        };
    assertThat(conflictsIf(meanwhile)).isEqualTo(1);
    assertOneConflictWith("1 1.0", "2 7.0");
  }

  @Test
  void aSampleThatArrivesWhileThePieceIsWrittenDoesNotEmptyIt() throws Exception {
    moveOn(true);
    try (BlockImport begun = beginImport(blockWith(7, 1))) {
      Staged staged =
          begun.stage(
              0,
              () -> {
                write("a", BASE_MS + 1, 1);
                return name();
              });
      staged.pieces().forEach(this::enter);
      assertThat(shard.finishImport(begun, staged).conflicts()).isEqualTo(1);
    }
    assertThat(shard.samples()).containsExactly("1 1.0");
  }

  @Test
  void otherLateSamplesAreNoConflictAndARepeatNeedsNoComparison() throws Exception {
    moveOn(true);
    Step meanwhile =
        () -> {
          write("other", BASE_MS + 1, 1);
          write("a", BASE_MS + 2, 7);
          write("a", BASE_MS + 3, 3);
        };
    assertThat(conflictsIf(meanwhile)).isZero();
    write("a", BASE_MS + 1, 9);
    for (Step step : List.<Step>of(() -> {}, this::restart, this::buildAndMerge)) {
      step.run();
      assertThat(shard.samples()).containsExactly("1 7.0", "2 7.0", "3 3.0");
      assertThat(isKnown()).isTrue();
    }
  }

  @Test
  void samplesOfOtherTimesCostNeitherACutNorASecondComparison() throws Exception {
    moveOn(true);
    try (BlockImport begun = beginImport(block)) {
      Staged staged = begun.stage(0, this::name);
      write("a", BASE_MS - 1, 1);
      write("a", BASE_MS + RANGE_MS, 1);
      write("a", LATER_MS, 1);
      staged.pieces().forEach(this::enter);
      assertThat(begun.isOvertaken(0, staged)).isFalse();
      assertThat(parts()).containsExactly(staged.pieces().getFirst().ulid());
    }
  }

  @Test
  void aRepeatedEntryCutsNothing() throws Exception {
    moveOn(true);
    try (BlockImport begun = beginImport(block)) {
      BackupBlock piece = begun.stage(0, this::name).pieces().getFirst();
      enter(piece);
      write("a", BASE_MS + 1, 1);
      enter(piece);
      assertThat(parts()).containsExactly(piece.ulid());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 7})
  void anImportThatEndsAfterItsEntriesIsKnownOnceARepeatFindsNoConflict(int value)
      throws Exception {
    moveOn(true);
    try (BlockImport begun = beginImport(block)) {
      Staged staged = begun.stage(0, this::name);
      write("a", BASE_MS + 1, value);
      staged.pieces().forEach(this::enter);
    }
    buildAndMerge();
    assertThat(isKnown()).isFalse();
    assertThat(conflictsIf(() -> {})).isEqualTo(value == 7 ? 0 : 1);
    assertThat(isKnown()).isEqualTo(value == 7);
  }

  @Test
  void anImportIsNotKnownAfterADeleteDuringIt() throws Exception {
    moveOn(true);
    List<Matcher> matchers = List.of(new Matcher(Matcher.Type.EQUAL, "__name__", "a"));
    Step delete = () -> shard.apply(each -> each.delete(matchers, BASE_MS, BASE_MS + 1));
    assertThat(conflictsOf(block, () -> {}, delete)).isZero();
    assertThat(isKnown()).isFalse();
  }

  @Test
  void aConfirmationIsNotTakenForABlock() throws Exception {
    moveOn(true);
    assertThat(conflictsIf(() -> {})).isZero();
    ManifestPart piece = tsdb.manifest().parts().getFirst();
    assertThat(isKnown()).isTrue();
    assertThat(BlockLineage.of(piece).sources()).isEqualTo(Set.of(piece.ulid()));
  }

  @Test
  void beforeTheUpgradeAnImportCutsAndConfirmsNothing() throws Exception {
    write("a", BASE_MS + 3, 3);
    write("a", BASE_MS + 1, 1);
    assertThat(conflictsOf(blockWith(7, 0, 2), () -> {}, () -> {})).isZero();
    assertThat(shard.samples()).containsExactly("0 7.0", "1 1.0", "2 7.0", "3 3.0");
    assertThat(parts()).hasSize(1);
    assertThat(tsdb.confirmImport(parts().getFirst())).isInstanceOf(ManifestChange.Refused.class);
  }
}
