package io.rafttsdb.storage;

import static io.rafttsdb.storage.BlockShard.BASE_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.rafttsdb.storage.BlockImport.Staged;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.BlockLimits;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.RateLimiter;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange.Accepted;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** After an import the shard has the block's samples, in blocks that are within its limits. */
final class BlockImportTest {

  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final long YEAR_MS = 365 * 12 * RANGE_MS;

  @TempDir private Path root;
  private BlockShard shard;
  private Shard tsdb;
  private Random random = new Random(1);
  private final Set<Ulid> entered = new HashSet<>();

  private record Place(String series, long timestampMs) {}

  private record Foreign(Path directory, Map<Place, Long> samples) {}

  @BeforeEach
  void open() throws IOException {
    shard = BlockShard.open(root.resolve("shard"));
    tsdb = shard.tsdb();
    tsdb.blocks().replayTo(-1);
    shard.raiseVersionTo(ClusterVersions.KNOWN);
  }

  @AfterEach
  void close() throws IOException {
    shard.close();
  }

  private Ulid name() {
    return new Ulid(random.nextLong() >>> 2, random.nextLong());
  }

  private void publish() {
    tsdb.publish(shard.applied() + 1);
  }

  private BlockLimits retain(long timeMs, long bytes) {
    Settings settings = new Settings(RANGE_MS, YEAR_MS, timeMs, bytes, 2);
    assertThat(tsdb.configure(settings)).isTrue();
    publish();
    return BlockLimits.of(settings, 1);
  }

  /** Series s0, s1 and so on, with values that depend only on the place and barely compress. */
  private static Map<Place, Long> samples(int series, long fromMs, long endMs, long stepMs) {
    Map<Place, Long> samples = new LinkedHashMap<>();
    for (long ms = fromMs; ms < endMs; ms += stepMs) {
      for (int i = 0; i < series; i++) {
        samples.put(new Place("s" + i, ms), new Random(ms * 31 + i).nextLong() >>> 2);
      }
    }
    return samples;
  }

  private static void append(Shard to, Map<Place, Long> samples) {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    samples.forEach((place, bits) ->
        batch.series(Labels.of("__name__", place.series)).sample(place.timestampMs, bits));
    var _ = to.append(batch.build());
    to.publish(to.publishedIndex() + 1);
  }

  private Foreign foreign(Map<Place, Long> samples) throws Exception {
    return foreign(samples, 16 * RANGE_MS);
  }

  private Foreign foreign(Map<Place, Long> samples, long chunkRangeMs) throws Exception {
    Ulid name = name();
    try (Shard other = new Shard()) {
      other.configure(new Settings(chunkRangeMs, YEAR_MS));
      append(other, samples);
      try (ShardSnapshot snapshot = other.snapshot()) {
        var _ = snapshot.writeBlocks(root, name);
      }
    }
    return new Foreign(root.resolve(name.toString()), samples);
  }

  private Staged importBlock(Path block) throws Exception {
    return importBlock(block, Integer.MAX_VALUE);
  }

  /** Stops after some pieces, as an import that is interrupted. */
  private Staged importBlock(Path block, int piecesMax) throws Exception {
    try (BlockImport begun =
        ShardFiles.beginImport(block, BlockLabels.NONE, List.of(tsdb.files()))) {
      Staged staged = begun.stage(0, this::name);
      for (BackupBlock piece : staged.pieces().stream().limit(piecesMax).toList()) {
        assertThat(entered.add(piece.ulid())).as("a new name").isTrue();
        assertThat(
                tsdb.importBlock(
                    piece.ulid(), piece.minMs(), piece.endMs(), piece.facts(), piece.encoding()))
            .isInstanceOf(Accepted.class);
        publish();
      }
      begun.release();
      return staged.pieces().size() > piecesMax ? staged : shard.finishImport(begun, staged);
    }
  }

  private boolean isKnown(Path block) throws IOException {
    return !tsdb.files()
        .importedInto(ShardFiles.importId(block, BlockLabels.NONE), Piece.WHOLE)
        .isEmpty();
  }

  private List<Ulid> reliedOn(Path block) throws Exception {
    try (BlockImport begun =
        ShardFiles.beginImport(block, BlockLabels.NONE, List.of(tsdb.files()))) {
      var _ = begun.stage(0, this::name);
      begun.release();
      return begun.reliedOn(0).stream().map(ManifestPart::ulid).toList();
    }
  }

  private void delete(String series, long minMs, long maxMs) {
    Matcher matcher = new Matcher(Matcher.Type.EQUAL, "__name__", series);
    assertThat(tsdb.delete(List.of(matcher), minMs, maxMs)).isInstanceOf(Accepted.class);
    publish();
  }

  private void compact(List<Ulid> sources) throws Exception {
    Ulid result = name();
    shard.orderCompaction(result, sources);
    shard.built(result, shard.buildCompaction(result));
    tsdb.blocks().sweep();
  }

  private List<Ulid> blocks() {
    return tsdb.manifest().parts().stream().map(ManifestPart::ulid).toList();
  }

  private Map<Place, Long> stored() {
    Map<Place, Long> samples = new HashMap<>();
    Selection all = new Selection(List.of(), Long.MIN_VALUE, Long.MAX_VALUE);
    try (SelectedSeries selected = tsdb.select(List.of(all), 1000)) {
      for (SeriesView series : selected.series().getFirst()) {
        for (SampleCursor cursor = series.samples(); cursor.next(); ) {
          samples.put(
              new Place(series.labels().metricName(), cursor.timestampMs()), cursor.valueBits());
        }
      }
    }
    return samples;
  }

  private List<BackupBlock> backUp(Path directory) throws Exception {
    RateLimiter fast = new RateLimiter(Long.MAX_VALUE, System::nanoTime);
    try (ShardSnapshot snapshot = tsdb.snapshotForBackup()) {
      return snapshot
          .writeBackup(1, Files.createDirectory(directory), Optional.of(name()), fast, fast)
          .blocks();
    }
  }

  private Path backUpOnlyBlock(String name) throws Exception {
    List<BackupBlock> blocks = backUp(root.resolve(name));
    assertThat(blocks).hasSize(1);
    return root.resolve(name).resolve(blocks.getFirst().ulid().toString());
  }

  /** Replaces the file, so that the hard links of a backup stay intact. */
  private void damage(Ulid block) throws IOException {
    Path file = shard.store.directory().of(block).resolve("chunks/000001");
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length - 6] ^= 1;
    Files.delete(file);
    Files.write(file, bytes);
  }

  private static long sampleCount(List<BackupBlock> blocks) {
    return blocks.stream().mapToLong(block -> block.facts().samples()).sum();
  }

  private static void assertWithin(BlockLimits limits, List<BackupBlock> blocks) {
    assertThat(blocks)
        .allMatch(block -> limits.permits(block.minMs(), block.endMs(), block.facts().sizeBytes()));
  }

  @SeededTest(7)
  void importedSamplesArePresentAfterAnyHistory(long seed) throws Exception {
    random = new Random(seed);
    BlockLimits limits =
        retain((20 + random.nextInt(200)) * RANGE_MS, 5_000 + random.nextInt(50_000));
    List<Foreign> foreigns = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      long stepMs = RANGE_MS / (1 + random.nextInt(8));
      long fromMs = (random.nextInt(30) - 15) * RANGE_MS + stepMs;
      long endMs = fromMs + (1 + random.nextInt(12)) * RANGE_MS;
      foreigns.add(foreign(samples(1 + random.nextInt(4), fromMs, endMs, stepMs)));
    }
    for (int step = 0; step < 25; step++) {
      Foreign block = foreigns.get(random.nextInt(foreigns.size()));
      List<Ulid> blocks = blocks();
      long fromMs = (random.nextInt(40) - 20) * RANGE_MS;
      switch (random.nextInt(blocks.isEmpty() ? 3 : 7)) {
        case 0 -> assertWithin(limits, importBlock(block.directory, random.nextInt(3)).pieces());
        case 3 -> delete("s" + random.nextInt(4), fromMs, fromMs + 9 * RANGE_MS);
        case 4 -> shard.drop(blocks.get(random.nextInt(blocks.size())));
        case 5 -> compact(blocks.subList(0, 1 + random.nextInt(blocks.size())));
        default -> {
          boolean wasThere = stored().entrySet().containsAll(block.samples.entrySet());
          Staged staged = importBlock(block.directory);
          assertThat(staged.pieces().isEmpty()).isEqualTo(wasThere);
          assertWithin(limits, staged.pieces());
          assertThat(stored()).containsAllEntriesOf(block.samples);
        }
      }
      for (Foreign each : foreigns) {
        if (isKnown(each.directory)) {
          assertThat(stored()).containsAllEntriesOf(each.samples);
        }
      }
    }
  }

  @Test
  void aBlockStaysKnownWhenItsPiecesAreMergedAndUntilADelete() throws Exception {
    retain(40 * RANGE_MS, Settings.UNLIMITED);
    Foreign block = foreign(samples(2, 0, 12 * RANGE_MS, RANGE_MS / 4));
    assertThat(importBlock(block.directory).pieces()).hasSize(3);
    compact(blocks());
    assertThat(isKnown(block.directory)).isTrue();

    delete("s1", 5 * RANGE_MS, 6 * RANGE_MS - 1);
    compact(blocks());
    assertThat(isKnown(block.directory)).isFalse();
    assertThat(sampleCount(importBlock(block.directory).pieces())).as("only those").isEqualTo(4);
    assertThat(stored()).isEqualTo(block.samples);
  }

  @Test
  void anInterruptedImportGoesOnWithTheRemainingPieces() throws Exception {
    retain(40 * RANGE_MS, Settings.UNLIMITED);
    Foreign block = foreign(samples(2, 0, 12 * RANGE_MS, RANGE_MS / 4));
    importBlock(block.directory, 2);
    assertThat(isKnown(block.directory)).isFalse();
    assertThat(importBlock(block.directory).pieces()).hasSize(1);
    assertThat(stored()).isEqualTo(block.samples);
  }

  @Test
  void aDenseStretchIsSplitFurtherAndGapsAreSkipped() throws Exception {
    BlockLimits limits = retain(Settings.UNLIMITED, 100_000);
    Map<Place, Long> samples = samples(1, -300 * 12 * RANGE_MS, -300 * 12 * RANGE_MS + 1, 1);
    samples.putAll(samples(4, 0, 8 * RANGE_MS, RANGE_MS / 100));
    List<BackupBlock> pieces = importBlock(foreign(samples).directory).pieces();
    assertWithin(limits, pieces);
    assertThat(pieces).hasSizeBetween(5, 9);
    assertThat(stored()).isEqualTo(samples);
  }

  @Test
  void samplesOutsideTheRangeInMetaJsonAreImportedToo() throws Exception {
    retain(Settings.UNLIMITED, Settings.UNLIMITED);
    Foreign block = foreign(samples(2, 1000, 1010, 1));
    Path meta = block.directory.resolve("meta.json");
    String narrowed =
        Files.readString(meta)
            .replace("\"minTime\": 1000", "\"minTime\": 1001")
            .replace("\"maxTime\": 1010", "\"maxTime\": 1009");
    assertThat(Files.writeString(meta, narrowed)).content().contains(": 1001", ": 1009");

    importBlock(block.directory);

    assertThat(stored()).isEqualTo(block.samples);
  }

  @Test
  void conflictingStoredValuesAreCountedAndKept() throws Exception {
    Foreign first = foreign(samples(1, 0, 10, 1));
    importBlock(first.directory);
    Map<Place, Long> corrected = samples(1, 0, 10, 1);
    corrected.put(new Place("s0", 3), 7L);
    assertThat(importBlock(foreign(corrected).directory))
        .isEqualTo(new Staged(List.of(), true, false, 1));
    assertThat(stored()).isEqualTo(first.samples);
  }

  @Test
  void conflictingHeadValuesAreCountedAndKept() throws Exception {
    retain(Settings.UNLIMITED, Settings.UNLIMITED);
    Map<Place, Long> expected = samples(3, 0, 10, 1);
    for (long ms : List.of(8L, 2L, 3L, 6L)) {
      append(tsdb, Map.of(new Place("s1", ms), 7L));
      expected.put(new Place("s1", ms), 7L);
    }
    append(tsdb, samples(3, 5, 6, 1));

    Foreign late = foreign(Map.of(new Place("s1", 2), 9L));
    assertThat(importBlock(late.directory)).isEqualTo(new Staged(List.of(), true, false, 1));

    Foreign all = foreign(samples(3, 0, 10, 1));
    assertThat(importBlock(all.directory).conflicts()).isEqualTo(4);
    assertThat(stored()).isEqualTo(expected);
    assertThat(isKnown(all.directory)).isFalse();
    assertThat(importBlock(all.directory)).isEqualTo(new Staged(List.of(), true, false, 4));
  }

  @Test
  void anInOrderSampleOfTheHeadIsComparedInsteadOfTheBlockThatItHides() throws Exception {
    retain(Settings.UNLIMITED, Settings.UNLIMITED);
    Foreign hidden = foreign(Map.of(new Place("s0", 1), 9L));
    Foreign served = foreign(Map.of(new Place("s0", 1), 1L));
    importBlock(hidden.directory);
    append(tsdb, served.samples);
    assertThat(stored()).isEqualTo(served.samples);

    assertThat(isKnown(hidden.directory)).isFalse();
    assertThat(importBlock(hidden.directory)).isEqualTo(new Staged(List.of(), true, false, 1));
    assertThat(importBlock(served.directory)).isEqualTo(new Staged(List.of(), true, false, 0));
  }

  @Test
  void aBlockIsNotKnownOnceACutWasPutBeforeIt() throws Exception {
    Foreign hidden = foreign(Map.of(new Place("a", BlockShard.BASE_MS), 7L));
    importBlock(hidden.directory);
    assertThat(isKnown(hidden.directory)).isTrue();
    shard.cutOff(0);
    assertThat(importBlock(hidden.directory)).isEqualTo(new Staged(List.of(), true, false, 1));
  }

  @Test
  void aBlockIsNotKnownOnceItWasMergedWithACutThatReplacedAValue() throws Exception {
    Place place = new Place("a", BlockShard.BASE_MS);
    Foreign hidden = foreign(Map.of(place, 7L));
    importBlock(hidden.directory);
    shard.block(0);
    compact(blocks());
    assertThat(stored()).containsEntry(place, 0L);

    assertThat(isKnown(hidden.directory)).isFalse();
    assertThat(importBlock(hidden.directory)).isEqualTo(new Staged(List.of(), true, false, 1));
  }

  /** Writes a late sample into the first block range, and makes a block of it. */
  private void writeLateAndCut(Place place, long bits) throws Exception {
    append(tsdb, Map.of(place, bits));
    Ulid late = name();
    long fromMs = BlockShard.BASE_MS;
    ImmutableHeadRange range =
        new ImmutableHeadRange(
            late, ImmutableHeadRange.Kind.OUT_OF_ORDER, fromMs, fromMs + RANGE_MS);
    assertThat(tsdb.cutOutOfOrder(List.of(range))).isInstanceOf(CutResult.Done.class);
    publish();
    shard.built(late, shard.build(late));
    shard.forget(late);
  }

  @Test
  void aLateSampleAfterAnImportReplacesNoValueAndTheBlockStaysKnown() throws Exception {
    shard.block(0);
    Place place = new Place("s0", BlockShard.BASE_MS);
    Foreign block = foreign(Map.of(place, 7L));
    importBlock(block.directory);

    retain(Settings.UNLIMITED, Settings.UNLIMITED);
    writeLateAndCut(place, 1);
    compact(blocks());

    assertThat(stored()).containsEntry(place, 7L);
    assertThat(isKnown(block.directory)).isTrue();
  }

  @Test
  void aBlockIsNotKnownIfALateSampleWasCutDuringItsImport() throws Exception {
    retain(Settings.UNLIMITED, Settings.UNLIMITED);
    shard.block(0);
    Place place = new Place("s0", BlockShard.BASE_MS);
    Path block = foreign(Map.of(place, 7L)).directory;
    try (BlockImport begun =
        ShardFiles.beginImport(block, BlockLabels.NONE, List.of(tsdb.files()))) {
      BackupBlock piece = begun.stage(0, this::name).pieces().getFirst();
      writeLateAndCut(place, 1);
      shard.apply(t -> t.importBlock(piece.ulid(), piece.minMs(), piece.endMs(), piece.facts()));
    }
    assertThat(stored()).containsEntry(place, 1L);

    assertThat(importBlock(block)).isEqualTo(new Staged(List.of(), true, false, 1));
    compact(blocks());
    assertThat(importBlock(block)).isEqualTo(new Staged(List.of(), true, false, 1));
  }

  @Test
  void aBlockIsNotKnownAfterARepairAndTheRepeatOfALostDelete() throws Exception {
    Foreign block = foreign(samples(2, 0, 10, 1));
    delete("s0", 0, 10);
    importBlock(block.directory);
    shard.close();
    ShardInspection stopped = Shard.inspect(shard.directory, BlockShard.CLUSTER, _ -> false);
    try (ShardRecovery recovery =
        stopped.recoverInto(root.resolve("repaired"), stopped.origins(), _ -> {})) {
      assertThat(recovery.keepAllBlocks().adopted()).hasSize(1);
      recovery.writeSnapshot(BlockShard.CLUSTER, 1, List.of("node1"));
    }
    shard = BlockShard.open(root.resolve("repaired"));
    tsdb = shard.tsdb();
    shard.raiseVersionTo(ClusterVersions.KNOWN);

    delete("s0", 0, 10);
    importBlock(block.directory);
    assertThat(stored()).isEqualTo(block.samples);
  }

  @Test
  void aBlockHidesAnOutOfOrderSampleOfTheHeadInTheComparisonToo() throws Exception {
    retain(Settings.UNLIMITED, Settings.UNLIMITED);
    Map<Place, Long> served = Map.of(new Place("s0", 1), 9L);
    importBlock(foreign(served).directory);
    append(tsdb, samples(1, 5, 6, 1));
    append(tsdb, Map.of(new Place("s0", 1), 1L));
    assertThat(stored()).containsAllEntriesOf(served);
    assertThat(importBlock(foreign(served).directory))
        .isEqualTo(new Staged(List.of(), true, false, 0));
  }

  @Test
  void aBlockWithTombstonesIsDistinctFromOneWithout() throws Exception {
    Foreign block = foreign(samples(2, 0, 10, 1));
    importBlock(block.directory);
    Path before = backUpOnlyBlock("before");
    delete("s1", 0, 10);
    Path after = backUpOnlyBlock("after");
    shard.drop(blocks().getFirst());

    importBlock(after);
    assertThat(isKnown(after)).isTrue();
    assertThat(isKnown(before)).isFalse();
    importBlock(before);
    assertThat(stored()).isEqualTo(block.samples);
  }

  @Test
  void aBackupReplacesADamagedBlockAndBringsBackWhatWasDeleted() throws Exception {
    Foreign block = foreign(samples(2, 0, 10, 1));
    importBlock(block.directory);
    Ulid own = blocks().getFirst();
    Path backup = backUpOnlyBlock("backup");
    delete("s0", 0, 10);
    damage(own);

    Staged staged = importBlock(backup);
    assertThat(staged.isRepaired()).isTrue();
    assertThat(sampleCount(staged.pieces())).isEqualTo(10);
    assertThat(tsdb.blocks().missing()).isEmpty();
    assertThat(stored()).isEqualTo(block.samples);
  }

  @Test
  void samplesOfADamagedBlockDoNotCountAsPresent() throws Exception {
    Foreign block = foreign(samples(2, 0, 10, 1));
    importBlock(block.directory);
    Ulid own = blocks().getFirst();
    Path file = shard.store.directory().of(own).resolve("chunks/000001");
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length - 6] ^= 1;
    Files.write(file, bytes, StandardOpenOption.WRITE);

    assertThat(sampleCount(importBlock(foreign(block.samples).directory).pieces())).isEqualTo(20);
    assertThat(tsdb.blocks().missing()).containsExactly(own);
    assertThat(isKnown(block.directory)).isFalse();
    shard.drop(own);
    assertThat(stored()).isEqualTo(block.samples);
  }

  /** Ten series for each hour, with names that take far more space than their samples. */
  private static Map<Place, Long> shortLived(int hours) {
    Map<Place, Long> samples = new LinkedHashMap<>();
    for (int hour = 0; hour < hours; hour++) {
      for (int i = 0; i < 10; i++) {
        samples.put(new Place(hour + "_" + i + "x".repeat(200), hour * RANGE_MS / 2), 1L);
      }
    }
    return samples;
  }

  private static long sizeOf(Path block) throws IOException {
    return BlockFiles.countedBytes(BlockFiles.of(block));
  }

  private static long sizeOf(List<BackupBlock> blocks) {
    return blocks.stream().mapToLong(block -> block.facts().sizeBytes()).sum();
  }

  @Test
  void anImportedPieceHasOnlyItsOwnSymbols() throws Exception {
    Foreign block = foreign(shortLived(32));
    retain(Settings.UNLIMITED, 2 * sizeOf(block.directory));
    assertThat(importBlock(block.directory).pieces()).hasSizeGreaterThan(4);
    Settings settings = Objects.requireNonNull(tsdb.settings());
    tsdb.blocks().dueDrops(settings, YEAR_MS).expired().forEach(shard::drop);
    assertThat(stored().size()).isEqualTo(block.samples.size());
  }

  @Test
  void aPieceOfABackupHasOnlyItsOwnSymbols() throws Exception {
    long wholeBytes = sizeOf(foreign(shortLived(16)).directory);
    retain(10 * RANGE_MS, Settings.UNLIMITED);
    append(tsdb, shortLived(16));
    List<BackupBlock> blocks = backUp(root.resolve("backup"));
    assertThat(blocks).hasSize(8);
    assertThat(sizeOf(blocks)).isLessThan(2 * wholeBytes);
  }

  @Test
  void aPieceLacksTheSymbolsOfASeriesWhoseChunkOnlySpansIt() throws Exception {
    retain(10 * RANGE_MS, Settings.UNLIMITED);
    Map<Place, Long> samples = samples(1, 0, 3 * RANGE_MS, RANGE_MS);
    samples.put(new Place("x".repeat(1000), 0), 1L);
    samples.put(new Place("x".repeat(1000), 2 * RANGE_MS), 1L);
    assertThat(importBlock(foreign(samples).directory).pieces())
        .map(piece -> piece.facts().sizeBytes() > 1000)
        .containsExactly(true, false, true);
  }

  @Test
  void piecesThatRepeatTheIndexOfLongLivedSeriesMayNotFitWhereTheBlockWould() throws Exception {
    Foreign block = foreign(samples(20, 0, 16 * RANGE_MS, RANGE_MS));
    retain(Settings.UNLIMITED, 2 * sizeOf(block.directory));
    try (BlockImport begun =
        ShardFiles.beginImport(block.directory, BlockLabels.NONE, List.of(tsdb.files()))) {
      assertThat(begun.fits(0, begun.stage(0, this::name).pieces())).isFalse();
    }
  }

  @Test
  void stagingStopsWhenAPieceReachesTheReserveOfTheDisk() throws Exception {
    retain(10 * RANGE_MS, Settings.UNLIMITED);
    Foreign block = foreign(samples(1, 0, 4 * RANGE_MS, RANGE_MS));
    List<Ulid> named = new ArrayList<>();
    Supplier<Ulid> names =
        () -> {
          named.add(name());
          shard.reserveBytes = named.size() < 2 ? 0 : shard.roomBytes + 1;
          return named.getLast();
        };
    shard.roomBytes = 1 << 30;
    try (BlockImport begun =
        ShardFiles.beginImport(block.directory, BlockLabels.NONE, List.of(tsdb.files()))) {
      assertThatIOException()
          .isThrownBy(() -> begun.stage(0, names))
          .withMessageContaining("not enough disk space");
    }
    assertThat(named).hasSize(2);
  }

  private Foreign withOtherValue(Map<Place, Long> samples, Place place) throws Exception {
    Map<Place, Long> corrected = new LinkedHashMap<>(samples);
    corrected.put(place, 7L);
    return foreign(corrected);
  }

  @Test
  void aMergeThatThisNodeHasNotBuiltIsComparedThroughItsSources() throws Exception {
    importBlock(foreign(samples(1, 0, 10, 1)).directory);
    importBlock(foreign(samples(1, RANGE_MS, RANGE_MS + 10, 1)).directory);
    delete("s0", 9, 9);
    Ulid merged = name();
    shard.orderCompaction(merged, blocks());
    BlockFacts facts = shard.buildCompaction(merged);
    shard.store.remove(merged);
    shard.built(merged, facts);

    Foreign corrected = withOtherValue(samples(1, 0, 10, 1), new Place("s0", 3));
    Staged staged = importBlock(corrected.directory);
    assertThat(staged.conflicts()).isEqualTo(1);
    assertThat(staged.pieces()).as("for the deleted sample").hasSize(1);
    shard.rebuild(merged);
    assertThat(isKnown(corrected.directory)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBlockThatIsStillInMemoryIsCompared(boolean isBuiltElsewhere) throws Exception {
    Ulid cut = shard.cutOff(0);
    if (isBuiltElsewhere) {
      BlockFacts facts = shard.build(cut);
      shard.store.remove(cut);
      shard.built(cut, facts);
    }
    Foreign corrected = foreign(Map.of(new Place("a", BlockShard.BASE_MS), 7L));
    assertThat(importBlock(corrected.directory)).isEqualTo(new Staged(List.of(), true, false, 1));
  }

  @Test
  void anImportThatCouldNotReadABlockSaysSoAndIsNotKnownAfterwards() throws Exception {
    Foreign first = foreign(samples(1, 0, 10, 1));
    importBlock(first.directory);
    Ulid own = blocks().getFirst();
    shard.store.remove(own);

    Path corrected = withOtherValue(first.samples, new Place("s0", 3)).directory;
    try (BlockImport begun =
        ShardFiles.beginImport(corrected, BlockLabels.NONE, List.of(tsdb.files()))) {
      assertThat(begun.stage(0, this::name).pieces()).hasSize(1);
      assertThat(begun.notCompared(0)).containsExactly(own);
    }
    importBlock(corrected);
    assertThat(isKnown(corrected)).isFalse();
  }

  private void openAnother(String directory) throws IOException {
    shard.close();
    shard = BlockShard.open(root.resolve(directory));
    tsdb = shard.tsdb();
    shard.raiseVersionTo(ClusterVersions.KNOWN);
  }

  @Test
  void backupsOfABlockInMemoryFromBeforeAndAfterADeleteAreToldApart() throws Exception {
    Ulid cut = shard.cutOff(0);
    backUp(root.resolve("before"));
    delete("a", BlockShard.BASE_MS, BlockShard.BASE_MS + RANGE_MS / 2);
    backUp(root.resolve("after"));
    openAnother("new");

    importBlock(root.resolve("after/" + cut));
    assertThat(isKnown(root.resolve("before/" + cut))).isFalse();
    importBlock(root.resolve("before/" + cut));
    assertThat(stored()).hasSize(10);
  }

  @Test
  void aLateSampleDoesNotStretchTheBlockThatABackupMakesOfTheHead() throws Exception {
    BlockLimits limits = retain(180 * RANGE_MS, Settings.UNLIMITED);
    append(tsdb, samples(3, 144 * RANGE_MS, 145 * RANGE_MS, RANGE_MS / 10));
    append(tsdb, samples(1, 5, 6, 1));
    List<BackupBlock> blocks = backUp(root.resolve("backup"));
    assertWithin(limits, blocks);
    assertThat(blocks).hasSize(2);
    assertThat(sampleCount(blocks)).isEqualTo(31);
  }

  @Test
  void aLargeHeadIsBackedUpInBlockRanges() throws Exception {
    BlockLimits limits = retain(Settings.UNLIMITED, 1000);
    append(tsdb, samples(3, RANGE_MS / 2, 2 * RANGE_MS, RANGE_MS / 10));
    List<BackupBlock> blocks = backUp(root.resolve("backup"));
    assertWithin(limits, blocks);
    assertThat(sampleCount(blocks)).isEqualTo(45);
    assertThat(root.resolve("backup").toFile().list()).hasSize(2);
  }

  @Test
  void anInterruptedImportIsCompletedInTheEncodingThatIsSetThen() throws Exception {
    var _ = retain(20 * RANGE_MS, Settings.UNLIMITED);
    Foreign foreign = foreign(samples(3, BASE_MS, BASE_MS + 6 * RANGE_MS, RANGE_MS / 10));
    shard.setEncoding(BlockEncoding.DENSE);
    var _ = importBlock(foreign.directory, 1);
    shard.setEncoding(BlockEncoding.PROMETHEUS);
    var _ = importBlock(foreign.directory);

    assertThat(stored()).isEqualTo(foreign.samples);
    assertThat(tsdb.manifest().parts())
        .allMatch(part -> part.encoding() == shard.encodingOnDisk(part.ulid()))
        .extracting(ManifestPart::encoding)
        .startsWith(BlockEncoding.DENSE, BlockEncoding.PROMETHEUS);
    shard.setEncoding(BlockEncoding.DENSE);
    assertThat(importBlock(foreign.directory).pieces()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(BlockEncoding.class)
  void aDenseBlockIsImportedInTheShardsEncoding(BlockEncoding encoding) throws Exception {
    Foreign foreign = foreign(samples(3, BASE_MS, BASE_MS + RANGE_MS, 5000));
    shard.setEncoding(BlockEncoding.DENSE);
    Path dense =
        shard.store.directory().of(importBlock(foreign.directory).pieces().getFirst().ulid());
    shard.close();
    shard = BlockShard.open(root.resolve("second"));
    tsdb = shard.tsdb();
    shard.setEncoding(encoding);

    assertThat(importBlock(dense).pieces())
        .extracting(piece -> shard.encodingOnDisk(piece.ulid()))
        .containsExactly(encoding);
    assertThat(stored()).isEqualTo(foreign.samples);
  }

  @Test
  void aDenseBlockListsASeriesOnlyWithinABlockRangeOfItsSamples() throws Exception {
    var _ = retain(Settings.UNLIMITED, Settings.UNLIMITED);
    TreeSet<Long> times = new TreeSet<>();
    Map<Place, Long> samples = new LinkedHashMap<>();
    for (long ms = BASE_MS; times.size() < 50; ms += 1 + random.nextLong(4 * RANGE_MS)) {
      times.add(ms);
      samples.put(new Place("s", ms), 1L);
    }
    shard.setEncoding(BlockEncoding.DENSE);
    // A dense chunk spans the gaps that a chunk of its source spans.
    var _ = importBlock(foreign(samples, RANGE_MS).directory);

    for (long minMs = BASE_MS; minMs < times.last(); minMs += RANGE_MS / 4) {
      long maxMs = minMs + random.nextLong(RANGE_MS / 2);
      List<Selection> asked = List.of(new Selection(List.of(), minMs, maxMs));
      List<Labels> listed = tsdb.series(asked);
      if (listed.isEmpty()) {
        assertThat(times.subSet(minMs, true, maxMs, true)).isEmpty();
      } else {
        assertThat(times.subSet(minMs - RANGE_MS, true, maxMs + RANGE_MS, true)).isNotEmpty();
        assertThat(tsdb.labelValues("__name__", asked)).containsExactly("s");
      }
    }
  }

  @Test
  void aBlockThatIsWithinTheLimitsOnceItIsDenseIsNotSplit() throws Exception {
    Map<Place, Long> samples = samples(20, 0, 16 * RANGE_MS, RANGE_MS / 120);
    samples.replaceAll((_, _) -> Double.doubleToRawLongBits(random.nextInt(4) / 10.0));
    Path block = foreign(samples).directory;
    long denseBytes = ShardFiles.sizeAs(BlockEncoding.DENSE, block, root, _ -> {});
    var _ = retain(Settings.UNLIMITED, 11 * denseBytes);
    shard.setEncoding(BlockEncoding.DENSE);

    assertThat(importBlock(block).pieces())
        .extracting(piece -> piece.facts().sizeBytes())
        .containsExactly(denseBytes);
  }

  @Test
  void aRewriteOfSparseSeriesStaysWithinTheRetentionSize() throws Exception {
    Map<Place, Long> samples = samples(20, 0, 256 * RANGE_MS, RANGE_MS * 3 / 2);
    samples.replaceAll((_, _) -> Double.doubleToRawLongBits(1));
    var _ = retain(Settings.UNLIMITED, Settings.UNLIMITED);
    long limitBytes =
        2 * importBlock(foreign(samples).directory).pieces().getFirst().facts().sizeBytes();
    var _ = retain(Settings.UNLIMITED, limitBytes);
    shard.setEncoding(BlockEncoding.DENSE);
    delete("s0", 0, 0);

    BlockWork.Compaction due =
        tsdb.blocks()
            .dueCompaction(
                Objects.requireNonNull(tsdb.settings()), Set.of(), Long.MAX_VALUE, Long.MAX_VALUE)
            .orElseThrow();
    Ulid result = name();
    shard.apply(_ -> tsdb.compact(result, due.sources(), due.encoding()));

    assertThat(shard.buildCompaction(result).sizeBytes()).isLessThanOrEqualTo(limitBytes);
  }

  @Test
  void anImportReliesOnTheBlocksThatHaveItsSamplesButNotOnLostOnes() throws Exception {
    var _ = retain(YEAR_MS, Settings.UNLIMITED);
    Path first = foreign(samples(1, 0, 1000, 100)).directory;
    var _ = importBlock(first);
    Ulid holder = blocks().getFirst();
    Path copy = backUpOnlyBlock("backup");
    Path between = foreign(samples(1, 50, 1000, 100)).directory;
    assertThat(reliedOn(between)).as("all samples are new").isEmpty();
    var _ = importBlock(between);
    assertThat(reliedOn(first)).as("known by name").containsExactly(holder);

    Ulid lost = blocks().getLast();
    damage(lost);
    tsdb.files().searchBlock(lost);
    assertThat(reliedOn(foreign(samples(2, 0, 1000, 100)).directory))
        .as("partly there")
        .containsExactly(holder);
    damage(holder);
    assertThat(reliedOn(copy)).as("repaired").containsExactly(holder);
  }
}
