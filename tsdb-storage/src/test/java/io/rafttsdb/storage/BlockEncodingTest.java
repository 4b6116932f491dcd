package io.rafttsdb.storage;

import static io.rafttsdb.storage.BlockShard.BASE_MS;
import static io.rafttsdb.storage.BlockShard.RANGE_MS;
import static io.rafttsdb.storage.BlockShard.ulid;
import static io.rafttsdb.storage.api.BlockEncoding.DENSE;
import static io.rafttsdb.storage.api.BlockEncoding.PROMETHEUS;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.RateLimiter;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.compat.OldVersions;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockSplit;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange.Refused;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Ulid;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log decides a block's encoding, not the setting at the time when a node builds it. */
final class BlockEncodingTest {

  private static final Ulid MERGED = ulid(100);
  private static final List<Ulid> SOURCES = List.of(ulid(0), ulid(1));
  private static final List<Ulid> PIECES = List.of(ulid(101), ulid(102));
  private static final List<Long> MIDDLE = List.of(BASE_MS + RANGE_MS);

  @TempDir private Path root;

  private BlockShard withThreeBlocks(String name) throws Exception {
    BlockShard shard = BlockShard.open(root.resolve(name));
    for (int range = 0; range < 3; range++) {
      Ulid _ = shard.block(range);
    }
    return shard;
  }

  private BlockShard withOrderedMerge(String name, BlockEncoding encoding) throws Exception {
    BlockShard shard = withThreeBlocks(name);
    shard.setEncoding(encoding);
    shard.apply(tsdb -> tsdb.compact(MERGED, SOURCES, encoding));
    return shard;
  }

  @ParameterizedTest
  @CsvSource({"DENSE, PROMETHEUS", "PROMETHEUS, DENSE"})
  void aChangeOfTheSettingAndARestartDoNotChangeAnOrderedBlock(
      BlockEncoding ordered, BlockEncoding later) throws Exception {
    BlockFacts facts;
    List<String> samples;
    try (BlockShard prompt = withOrderedMerge("prompt", ordered);
        BlockShard late = withOrderedMerge("late", ordered);
        BlockShard outvoted = withOrderedMerge("outvoted", ordered)) {
      samples = prompt.samples();
      facts = prompt.buildCompaction(MERGED);
      assertThat(prompt.encodingOnDisk(MERGED)).isEqualTo(ordered);
      outvoted.built(MERGED, facts);
      for (BlockShard each : List.of(late, outvoted)) {
        each.setEncoding(later);
        var _ = each.snapshot();
      }
    }

    try (BlockShard late = BlockShard.open(root.resolve("late"));
        BlockShard outvoted = BlockShard.open(root.resolve("outvoted"))) {
      assertThat(late.tsdb().settings()).isEqualTo(new Settings(RANGE_MS, 0).with(later));
      assertThat(late.buildCompaction(MERGED)).isEqualTo(facts);
      outvoted.rebuild(MERGED);
      assertThat(outvoted.parts.builder.factsOf(MERGED)).isEqualTo(facts);
      assertThat(outvoted.samples()).isEqualTo(samples);
    }
  }

  @Test
  void splitsAndMergesOfADenseBlockStayDense() throws Exception {
    try (BlockShard shard = withOrderedMerge("shard", DENSE)) {
      List<String> samples = shard.samples();
      shard.built(MERGED, shard.buildCompaction(MERGED));
      shard.setEncoding(PROMETHEUS);

      shard.apply(tsdb -> tsdb.split(new BlockSplit(MERGED, MIDDLE, PIECES, PROMETHEUS)));
      for (Ulid piece : PIECES) {
        shard.built(piece, shard.buildCompaction(piece));
      }
      shard.store.remove(PIECES.getFirst());
      shard.rebuild(PIECES.getFirst());
      shard.apply(tsdb -> tsdb.compact(ulid(103), List.of(PIECES.getLast(), ulid(2)), PROMETHEUS));
      shard.built(ulid(103), shard.buildCompaction(ulid(103)));

      assertThat(shard.tsdb().manifest().parts())
          .hasSize(2)
          .allMatch(part -> part.encoding() == DENSE && shard.encodingOnDisk(part.ulid()) == DENSE);
      assertThat(shard.samples()).isEqualTo(samples);
    }
  }

  @Test
  void denseBlocksAreRefusedUntilAllMembersCanReadThem() throws Exception {
    try (BlockShard shard = withThreeBlocks("shard")) {
      shard.raiseVersionTo(OldVersions.HISTORY - 1);
      shard.orderCompaction(MERGED, SOURCES);
      BlockFacts facts = shard.buildCompaction(MERGED);
      shard.built(MERGED, facts);
      Shard tsdb = shard.tsdb();

      assertThat(
              List.of(
                  tsdb.compact(ulid(103), List.of(MERGED), DENSE),
                  tsdb.split(new BlockSplit(MERGED, MIDDLE, PIECES, DENSE)),
                  tsdb.importBlock(ulid(104), 0, 1, facts, DENSE)))
          .containsOnly(new Refused("not all members can read dense blocks: upgrade them"));
    }
  }

  @Test
  void theLeaderConvertsBlocksOnlyWhileTheSettingIsDense() throws Exception {
    try (BlockShard shard = withThreeBlocks("shard")) {
      Settings withoutMerges = new Settings(RANGE_MS, 0, 10 * RANGE_MS, Settings.UNLIMITED, 2);
      BlockWork work = shard.tsdb().blocks();

      assertThat(work.dueCompaction(withoutMerges, Set.of(), 0, Long.MAX_VALUE)).isEmpty();
      assertThat(work.dueCompaction(withoutMerges.with(DENSE), Set.of(), 0, Long.MAX_VALUE))
          .contains(new BlockWork.Compaction(List.of(ulid(2)), List.of(), DENSE));
    }
  }

  @ParameterizedTest
  @CsvSource({"DENSE, false", "DENSE, true", "PROMETHEUS, false", "PROMETHEUS, true"})
  void aBackupIsIntactIfThisNodeHasNotBuiltThePiecesOfASplitYet(
      BlockEncoding encoding, boolean deletes) throws Exception {
    try (BlockShard shard = withOrderedMerge("shard", encoding)) {
      shard.built(MERGED, shard.buildCompaction(MERGED));
      shard.apply(tsdb -> tsdb.split(new BlockSplit(MERGED, MIDDLE, PIECES, encoding)));
      for (Ulid piece : PIECES) {
        BlockFacts facts = shard.buildCompaction(piece);
        shard.store.remove(piece);
        shard.built(piece, facts);
      }
      if (deletes) {
        List<Matcher> series = List.of(new Matcher(Matcher.Type.EQUAL, "__name__", "a"));
        shard.apply(tsdb -> tsdb.delete(series, BASE_MS, BASE_MS));
      }

      Path backup = Files.createDirectory(root.resolve("backup"));
      RateLimiter fast = new RateLimiter(Long.MAX_VALUE, System::nanoTime);
      try (ShardSnapshot snapshot = shard.tsdb().snapshotForBackup()) {
        assertThat(snapshot.writeBackup(1, backup, Optional.empty(), fast, fast).blocks())
            .allSatisfy(block -> assertThat(block.damageIn(backup)).isEmpty())
            .extracting(BackupBlock::encoding)
            .containsExactly(encoding, encoding, PROMETHEUS);
      }
    }
  }
}
