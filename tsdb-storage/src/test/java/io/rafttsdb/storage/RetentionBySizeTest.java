package io.rafttsdb.storage;

import static io.rafttsdb.storage.BlockShard.RANGE_MS;
import static io.rafttsdb.storage.BlockShard.ulid;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.compat.OldVersions;
import io.rafttsdb.storage.manifest.BlockSplit;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Retention by size on real blocks with hourly samples, where every piece repeats the index. */
class RetentionBySizeTest {

  private static final long HOUR_MS = 3_600_000;
  private static final long YEAR_MS = 365 * 24 * HOUR_MS;

  @TempDir private Path root;
  private BlockShard shard;
  private Shard tsdb;
  private int names;

  @BeforeEach
  void open() throws IOException {
    shard = BlockShard.open(root.resolve("shard"));
    tsdb = shard.tsdb();
    tsdb.blocks().replayTo(-1);
    IntStream.rangeClosed(1, OldVersions.RECOVERY).forEach(tsdb::raiseClusterVersion);
    tsdb.publish(shard.applied() + 1);
    assertThat(tsdb.configure(retaining(Settings.UNLIMITED))).isTrue();
    tsdb.publish(shard.applied() + 1);
  }

  @AfterEach
  void close() throws IOException {
    shard.close();
  }

  private Ulid name() {
    return ulid(++names);
  }

  private static Settings retaining(long bytes) {
    return new Settings(RANGE_MS, YEAR_MS, Settings.UNLIMITED, bytes, 2);
  }

  private void enterBlock(int fromRange, int endRange) throws Exception {
    enterBlock("series_of_customer_", 50, fromRange, endRange);
  }

  private void enterBlock(String prefix, int series, int fromRange, int endRange) throws Exception {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (long hour = 2L * fromRange; hour < 2L * endRange; hour++) {
      for (int i = 0; i < series; i++) {
        batch
            .series(Labels.of("__name__", prefix + i))
            .sample(hour * HOUR_MS, Double.doubleToLongBits((double) (hour / 3 + i)));
      }
    }
    Ulid block = name();
    try (Shard other = new Shard()) {
      other.configure(new Settings(16 * RANGE_MS, YEAR_MS));
      var _ = other.append(batch.build());
      other.publish(other.publishedIndex() + 1);
      try (ShardSnapshot snapshot = other.snapshot()) {
        var _ = snapshot.writeBlocks(root, block);
      }
    }
    try (BlockImport begun =
        ShardFiles.beginImport(
            root.resolve(block.toString()), BlockLabels.NONE, List.of(tsdb.files()))) {
      for (BackupBlock piece : begun.stage(0, this::name).pieces()) {
        shard.apply(t -> t.importBlock(piece.ulid(), piece.minMs(), piece.endMs(), piece.facts()));
      }
      begun.release();
    }
  }

  private List<ManifestPart> parts() {
    return tsdb.manifest().parts();
  }

  private long bytes() {
    return parts().stream().mapToLong(ManifestPart::sizeBytes).sum();
  }

  private long samples() {
    return parts().stream().mapToLong(part -> Objects.requireNonNull(part.facts()).samples()).sum();
  }

  /** Does the leader's and the node's work until nothing more is due. */
  private void settle(long limitBytes) throws Exception {
    Settings settings = retaining(limitBytes);
    BlockWork work = tsdb.blocks();
    for (int round = 0; ; round++) {
      assertThat(round).as("compactions without an end").isLessThan(300);
      while (work.keep()) {
        work.pendingFacts().forEach(shard::built);
      }
      work.dueDrops(settings, Long.MAX_VALUE).expired().forEach(shard::drop);
      Optional<BlockWork.Compaction> due =
          work.dueCompaction(settings, Set.of(), tsdb.manifest().lastDelete(), Long.MAX_VALUE);
      if (due.isEmpty()) {
        return;
      }
      order(due.get());
    }
  }

  private void order(BlockWork.Compaction due) {
    if (due.splitAtMs().isEmpty()) {
      shard.orderCompaction(name(), due.sources());
    } else {
      List<Ulid> pieces = Stream.generate(this::name).limit(due.splitAtMs().size() + 1).toList();
      shard.apply(t -> t.split(new BlockSplit(due.sources().getFirst(), due.splitAtMs(), pieces)));
    }
  }

  @Test
  void aShardUnderItsLimitLosesNothing() throws Exception {
    enterBlock(0, 256);
    long before = samples();

    settle(bytes() * 6 / 5);

    assertThat(samples()).isEqualTo(before);
  }

  @Test
  void aDeleteCostsNoOtherSamples() throws Exception {
    enterBlock(0, 256);
    long before = samples();
    Matcher one = new Matcher(Matcher.Type.EQUAL, "__name__", "series_of_customer_1");
    shard.apply(t -> t.delete(List.of(one), 0, 0));

    settle(bytes() * 6 / 5);

    assertThat(samples()).isEqualTo(before - 1);
  }

  @Test
  void beingALittleOverTheLimitCostsLittle() throws Exception {
    enterBlock(0, 256);
    long before = samples();
    long limitBytes = bytes() * 95 / 100;

    settle(limitBytes);

    assertThat(bytes()).isLessThanOrEqualTo(limitBytes);
    assertThat(samples()).isGreaterThan(before * 8 / 10);
  }

  /** The time from which the blocks with this many series have samples, in hours. */
  private long firstHourOf(int series) {
    return parts().stream()
            .filter(part -> Objects.requireNonNull(part.facts()).series() == series)
            .mapToLong(ManifestPart::minMs)
            .min()
            .orElseThrow()
        / HOUR_MS;
  }

  @Test
  void theOldSamplesOfALargeBlockGoBeforeNewerBlocksWithinItsRange() throws Exception {
    enterBlock("a", 20, 0, 256);
    enterBlock("b", 4, 230, 250);
    long limitBytes = bytes() * 995 / 1000;

    settle(limitBytes);

    assertThat(bytes()).isLessThanOrEqualTo(limitBytes);
    assertThat(firstHourOf(4)).isEqualTo(460);
    assertThat(firstHourOf(20)).isBetween(1L, 100L);
  }

  @Test
  void twoLargeBlocksOverTheSameRangeBothLoseTheirOlderHalf() throws Exception {
    enterBlock("a", 10, 0, 256);
    enterBlock("b", 11, 0, 256);
    long limitBytes = bytes() * 55 / 100;

    settle(limitBytes);

    assertThat(bytes()).isLessThanOrEqualTo(limitBytes);
    assertThat(List.of(firstHourOf(10), firstHourOf(11)))
        .allSatisfy(hour -> assertThat(hour).isBetween(200L, 350L));
  }

  @Test
  void aMergeThatWaitsForDiskSpaceDoesNotHoldUpRetention() throws Exception {
    for (int i = 0; i < 3; i++) {
      enterBlock(16 * i, 16 * (i + 1));
    }
    shard.orderCompaction(name(), parts().stream().limit(2).map(ManifestPart::ulid).toList());
    shard.roomBytes = bytes() / 2; // enough to split one block, not to merge two
    long limitBytes = bytes() * 3 / 4;

    settle(limitBytes);

    assertThat(bytes()).isLessThanOrEqualTo(limitBytes);
  }
}
