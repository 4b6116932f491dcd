package io.rafttsdb.storage;

import static io.rafttsdb.storage.BlockShard.RANGE_MS;
import static io.rafttsdb.storage.BlockShard.ulid;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.RateLimiter;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.compat.OldVersions;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockSplit;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestCodec;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ExpiryScan;
import io.rafttsdb.storage.shard.StoredParts;
import io.rafttsdb.storage.shard.TombstoneCounts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The blocks of a child of a split, which has no series in its Head. */
class InheritedBlocksTest {

  private static final int BLOCKS = 3;
  private static final long BLOCK_MS = 2 * RANGE_MS;
  private static final int SAMPLES = 60;
  private static final Piece HALF = new Piece(1, 2);
  private static final Settings UNLIMITED = retaining(Settings.UNLIMITED);
  private static final List<Selection> ALL =
      List.of(new Selection(List.of(), Long.MIN_VALUE, Long.MAX_VALUE));
  private static final List<Labels> SERIES =
      IntStream.range(0, 48)
          .mapToObj(i -> Labels.of("__name__", "m", "id", "v" + i, "only" + i, "x"))
          .sorted()
          .toList();

  @TempDir private static Path parent;
  @TempDir private Path root;
  private final List<BlockShard> opened = new ArrayList<>();
  private int names = BLOCKS;

  @BeforeAll
  static void writeTheParentsBlocks() throws Exception {
    SplittableRandom random = new SplittableRandom(1);
    for (int block = 0; block < BLOCKS; block++) {
      SampleBatch.Builder batch = new SampleBatch.Builder();
      for (Labels labels : SERIES) {
        batch.series(labels);
        for (int i = 0; i < SAMPLES; i++) {
          batch.sample(
              block * BLOCK_MS + i * BLOCK_MS / SAMPLES,
              Double.doubleToLongBits(random.nextDouble()));
        }
      }
      try (Shard head = new Shard()) {
        head.configure(new Settings(BLOCK_MS, 0));
        var _ = head.append(batch.build());
        head.publish(0);
        try (ShardSnapshot snapshot = head.snapshot()) {
          var _ = snapshot.writeBlocks(parent, ulid(block));
        }
      }
    }
  }

  @AfterEach
  void close() throws IOException {
    for (BlockShard shard : opened) {
      shard.close();
    }
  }

  private static Settings retaining(long bytes) {
    return new Settings(RANGE_MS, 0, Settings.UNLIMITED, bytes, 2);
  }

  private static Path filesOf(int block) {
    return parent.resolve(ulid(block).toString());
  }

  /** Has the newest block first, so that the manifest's order is not that of age. */
  private BlockShard unsplit() throws IOException {
    BlockShard shard = BlockShard.open(root.resolve("shard" + opened.size()));
    opened.add(shard);
    shard.raiseVersionTo(OldVersions.SCALE_OUT);
    shard.tsdb().blocks().replayTo(-1);
    for (int block = BLOCKS - 1; block >= 0; block--) {
      BlockMeta meta = Block.readMeta(filesOf(block));
      shard.store.link(meta.ulid(), filesOf(block));
      BlockFacts facts = shard.parts.builder.factsOf(meta.ulid());
      shard.apply(t -> t.importBlock(meta.ulid(), meta.minMs(), meta.endMs(), facts));
    }
    return shard;
  }

  private static BlockShard narrow(BlockShard shard, Piece piece) {
    shard.parts.state.head().setManifest(shard.tsdb().manifest().forChild(piece, piece.count()));
    shard.tsdb().publish(shard.applied() + 1);
    return shard;
  }

  private BlockShard child(Piece piece) throws IOException {
    return narrow(unsplit(), piece);
  }

  private static void build(BlockShard shard) throws InterruptedException {
    while (shard.tsdb().blocks().keep()) {
      shard.tsdb().blocks().pendingFacts().forEach(shard::built);
    }
  }

  private static Optional<BlockWork.Compaction> due(BlockShard shard) {
    return shard
        .tsdb()
        .blocks()
        .dueCompaction(UNLIMITED.with(BlockEncoding.DENSE), Set.of(), 0, Long.MAX_VALUE);
  }

  /** Returns the sources in the order in which they were rewritten. */
  private List<Ulid> rewrite(BlockShard shard) throws InterruptedException {
    List<Ulid> sources = new ArrayList<>();
    for (int left = shard.tsdb().blocks().inherited().size(); left > 0; left--) {
      BlockWork.Compaction due = due(shard).orElseThrow();
      sources.addAll(due.sources());
      shard.apply(t -> t.compact(ulid(++names), due.sources(), due.encoding()));
      assertThat(due(shard)).as("a second rewrite at the same time").isEmpty();
      build(shard);
    }
    return sources;
  }

  private static List<Labels> seriesOf(Piece piece) {
    return SERIES.stream().filter(piece::contains).toList();
  }

  private static List<Matcher> only(Labels series) {
    return List.of(new Matcher(Matcher.Type.EQUAL, "id", series.get("id")));
  }

  private static void assertAnswers(BlockShard shard, List<Labels> expected) throws IOException {
    Shard tsdb = shard.tsdb();
    Set<String> labelNames = new TreeSet<>();
    expected.forEach(labels -> labels.forEach((name, _) -> labelNames.add(name)));
    List<Matcher> byName = List.of(new Matcher(Matcher.Type.EQUAL, "__name__", "m"));
    for (List<Selection> asked : List.of(ALL, List.of(new Selection(byName, 1, RANGE_MS)))) {
      assertThat(tsdb.series(asked)).isEqualTo(expected);
      assertThat(tsdb.labelNames(asked)).containsExactlyElementsOf(labelNames);
      assertThat(tsdb.labelValues("id", asked))
          .isEqualTo(expected.stream().map(each -> each.get("id")).toList());
    }
    tsdb.select(ALL, expected.size())
        .close(); // the series of siblings do not count towards the limit
    try (StoredParts parts = StoredParts.open(shard.parts.state, shard.store, 0, 1, Labels.EMPTY)) {
      assertThat(BlockReader.stream(parts.readers().getFirst().series()).map(each -> each.labels()))
          .as("what an import is compared with")
          .containsExactlyElementsOf(expected);
    }
  }

  @Test
  void aChildAnswersWithItsOwnSeriesBeforeAndAfterTheRewrite() throws Exception {
    List<Labels> own = seriesOf(HALF);
    BlockShard shard = unsplit();
    shard.apply(t -> t.delete(only(own.get(0)), 0, Long.MAX_VALUE));
    narrow(shard, HALF).apply(t -> t.delete(only(own.get(1)), 0, Long.MAX_VALUE));
    assertAnswers(shard, own.subList(2, own.size()));

    assertThat(rewrite(shard)).containsExactly(ulid(0), ulid(1), ulid(2));

    assertAnswers(shard, own.subList(2, own.size()));
    assertThat(shard.tsdb().manifest().deletes()).isEmpty();
    assertThat(shard.tsdb().manifest().piece()).contains(HALF);
  }

  @Test
  void theSeriesOfSiblingsNeverBecomeTombstones() throws Exception {
    BlockShard shard = child(HALF);
    assertAnswers(shard, seriesOf(HALF));

    assertThat(new TombstoneCounts(shard.store).of(shard.tsdb().manifest(), ulid(0))).isZero();
  }

  @Test
  void aRewriteKeepsTheEncodingAndDropsTheSymbolsOfSiblings() throws Exception {
    BlockShard shard = unsplit();
    shard.apply(t -> t.compact(ulid(++names), List.of(ulid(1)), BlockEncoding.DENSE));
    build(shard);

    rewrite(narrow(shard, HALF));

    assertThat(shard.tsdb().manifest().parts())
        .map(part -> shard.encodingOnDisk(part.ulid()))
        .containsExactly(BlockEncoding.PROMETHEUS, BlockEncoding.DENSE, BlockEncoding.PROMETHEUS);
    try (Block.Lease lease = shard.store.acquire(ulid(names)).orElseThrow()) {
      assertThat(BlockReader.stream(lease.block().symbols()).filter(each -> each.startsWith("v")))
          .hasSameSizeAs(seriesOf(HALF));
    }
  }

  @Test
  void mergesAndSplitsByTimeKeepOnlyTheChildsSeries() throws Exception {
    BlockShard shard = child(HALF);
    shard.apply(
        t -> t.split(new BlockSplit(ulid(0), List.of(RANGE_MS), List.of(ulid(10), ulid(11)))));
    shard.apply(t -> t.compact(ulid(12), List.of(ulid(2), ulid(1)), BlockEncoding.DENSE));
    build(shard);

    Manifest manifest = shard.tsdb().manifest();
    assertThat(manifest.inheritedBlocks()).isEmpty();
    assertThat(manifest.share(BlockFacts::samples))
        .isEqualTo((long) BLOCKS * SAMPLES * seriesOf(HALF).size());

    // A replica that is behind reads the inherited blocks in their place, and then builds the same
    // bytes.
    for (ManifestPart part : manifest.parts()) {
      shard.store.remove(part.ulid());
    }
    assertAnswers(shard, seriesOf(HALF));
    for (ManifestPart part : manifest.parts()) {
      assertThat(shard.parts.builder.rebuild(part)).isEqualTo(part.facts());
    }
  }

  @Test
  void aChildWithoutSeriesEndsWithoutBlocks() throws Exception {
    Piece empty =
        Piece.WHOLE.split(Piece.COUNT_MAX).stream()
            .filter(each -> seriesOf(each).isEmpty())
            .findFirst()
            .orElseThrow();
    BlockShard shard = child(empty);

    rewrite(shard);

    assertThat(shard.tsdb().manifest().parts()).isEmpty();
  }

  @Test
  void aDamagedBlockHoldsUpNeitherOtherBlocksNorChangesASiblingsFiles() throws Exception {
    BlockShard shard = child(HALF);
    BlockShard sibling = child(new Piece(0, 2));
    shard.orderCompaction(ulid(++names), List.of(ulid(0)));
    shard.store.quarantine(ulid(0), "corrupt");

    assertThat(rewrite(shard)).containsExactly(ulid(1), ulid(2));
    shard.tsdb().blocks().sweep();

    for (ManifestPart part : sibling.tsdb().manifest().parts()) {
      assertThat(sibling.parts.builder.factsOf(part.ulid())).isEqualTo(part.facts());
    }
    shard.store.link(ulid(0), filesOf(0));
    build(shard);
    assertThat(shard.tsdb().manifest().inheritedBlocks()).isEmpty();
  }

  @Test
  void aRetentionFilterIgnoresTheSeriesOfSiblings() throws Exception {
    RetentionFilter filter = new RetentionFilter("{}", only(seriesOf(HALF).getFirst()), RANGE_MS);
    for (Piece piece : Piece.WHOLE.split(2)) {
      BlockShard shard = child(piece);
      assertThat(
              new ExpiryScan(shard.store, shard.tsdb().manifest(), filter)
                  .upTo(BLOCK_MS)
                  .unaffected())
          .isEqualTo(piece.equals(HALF) ? List.of() : List.of(ulid(0)));
    }
  }

  @Test
  void twelveChildrenThatEachListAllBytesDropNothing() throws Exception {
    long totalBytes = unsplit().tsdb().manifest().share(BlockFacts::sizeBytes);
    long sharesBytes = 0;
    for (Piece piece : Piece.WHOLE.split(12)) {
      Shard child = child(piece).tsdb();
      assertThat(child.blocks().dueDrops(retaining(totalBytes), Long.MAX_VALUE))
          .isEqualTo(new BlockWork.Retention(List.of(), Optional.empty(), Optional.empty()));
      sharesBytes += child.manifest().share(BlockFacts::sizeBytes);
    }
    assertThat(sharesBytes).isBetween(totalBytes - 12 * BLOCKS, totalBytes);
  }

  @Test
  void afterTheRewriteAChildKeepsItsShareOfTheLimit() throws Exception {
    BlockShard shard = child(new Piece(2, 3));
    rewrite(shard);
    long bytes = shard.tsdb().manifest().share(BlockFacts::sizeBytes);

    BlockWork work = shard.tsdb().blocks();
    assertThat(work.dueDrops(retaining(3 * bytes), Long.MAX_VALUE).toSplit()).isEmpty();
    assertThat(work.dueDrops(retaining(3 * bytes - 1), Long.MAX_VALUE).toSplit()).isPresent();
  }

  @Test
  void retentionByTimeContinues() throws Exception {
    Settings byTime = new Settings(RANGE_MS, 0, 2 * BLOCK_MS, 1, 2);

    assertThat(child(HALF).tsdb().blocks().dueDrops(byTime, Long.MAX_VALUE).expired())
        .containsExactly(ulid(0));
  }

  @Test
  void aSnapshotGivesUpRewrittenBlocksWhenTheNextRewriteNeedsTheRoom() throws Exception {
    BlockShard shard = child(HALF);
    var _ = shard.snapshot();
    shard.orderCompaction(ulid(++names), List.of(ulid(0)));
    build(shard);
    shard.tsdb().blocks().sweep();
    assertThat(shard.tsdb().snapshots().isDue(shard.applied())).isFalse();

    shard.roomBytes = shard.tsdb().blocks().inherited().getFirst().sizeBytes();
    shard.tsdb().blocks().sweep();

    assertThat(shard.tsdb().snapshots().isDue(shard.applied())).isTrue();
  }

  @Test
  void manifestsOfChildrenSurviveEncoding() throws Exception {
    BlockShard shard = child(HALF);
    Manifest inherited = shard.tsdb().manifest();
    rewrite(shard);
    Manifest rewritten = shard.tsdb().manifest();
    Manifest ofOnlyChild = rewritten.forChild(HALF, 1);

    assertThat(ofOnlyChild.inheritedBlocks()).isEmpty();
    for (Manifest each :
        List.of(inherited, rewritten, ofOnlyChild, rewritten.forChild(new Piece(4, 6), 3))) {
      assertThat(ManifestCodec.decode(ManifestCodec.encode(each, OldVersions.SCALE_OUT)))
          .isEqualTo(each);
    }
  }

  private List<BackupBlock> backUp(BlockShard shard, String name) throws Exception {
    RateLimiter fast = new RateLimiter(1L << 40, System::nanoTime);
    try (ShardSnapshot snapshot = shard.tsdb().snapshotForBackup()) {
      return snapshot
          .writeBackup(1, Files.createDirectories(root.resolve(name)), Optional.empty(), fast, fast)
          .blocks();
    }
  }

  @Test
  void siblingsBackUpTheirOwnSeriesUnderNamesThatChangeOnlyWithTheContent() throws Exception {
    Set<Ulid> used = new HashSet<>(List.of(ulid(0), ulid(1), ulid(2)));
    for (Piece piece : Piece.WHOLE.split(2)) {
      BlockShard shard = child(piece);
      List<BackupBlock> first = backUp(shard, "first");
      assertThat(first).hasSize(BLOCKS);
      for (BackupBlock each : first) {
        assertThat(used.add(each.ulid())).isTrue();
        try (Block block = Block.open(root.resolve("first/" + each.ulid()))) {
          assertThat(BlockReader.stream(block.series()).map(series -> series.labels()))
              .containsExactlyElementsOf(seriesOf(piece));
        }
      }

      shard.apply(t -> t.delete(only(seriesOf(piece).getFirst()), 0, 0));
      List<BackupBlock> second = backUp(shard, "second");

      assertThat(second.getFirst().ulid()).isNotIn(used);
      assertThat(second.getFirst().facts().samples())
          .isEqualTo(first.getFirst().facts().samples() - 1);
      assertThat(second.subList(1, BLOCKS)).isEqualTo(first.subList(1, BLOCKS));
    }
  }
}
