package io.rafttsdb.storage.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.DiskRoom;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a node does about one immutable head: builds it, and where it can't, fetches it. */
class BlockKeeperTest {

  private static final long RANGE_MS = 7_200_000;
  private static final Ulid PART = new Ulid(1, 2);
  private static final BlockFacts OTHER =
      new BlockFacts(Digest.of(new byte[Digest.BYTES]), 100, 1, 1, 1);

  @TempDir private Path directory;
  private PartStore store;
  private ShardState state;
  private Shard tsdb;
  private PartBuilder builder;
  private BlockKeeper keeper;

  /** What the other nodes were asked for; none of them has it. */
  private final List<Ulid> asked = new ArrayList<>();

  private long roomBytes = Long.MAX_VALUE;
  private long urgentBytes = Long.MAX_VALUE;

  private final DiskRoom room =
      new DiskRoom() {
        @Override
        public long bytes() {
          return roomBytes;
        }

        @Override
        public long urgentBytes() {
          return urgentBytes;
        }
      };
  private long nowNanos;

  @BeforeEach
  void cutAPart() throws IOException {
    Path blocks = Files.createDirectories(directory.resolve("blocks"));
    LocalDisk disk = new LocalDisk();
    store = PartStore.open(new BlockDirectory(blocks, disk), Runnable::run, refused -> {});
    state =
        ShardState.empty(new ChunksHead(directory.resolve("chunks_head"), Runnable::run), store);
    tsdb = new Shard(state);
    tsdb.configure(new Settings(RANGE_MS, 0));
    for (int i = 0; i < 1000; i++) {
      append(i * 15_000L);
      tsdb.publish(i);
    }
    assertThat(tsdb.flushChunks()).isPositive();
    assertThat(tsdb.cut(RANGE_MS, PART)).isInstanceOf(CutResult.Done.class);
    tsdb.publish(1000);
    builder = builder(blocks);
    keeper = keeper(builder);
  }

  private void append(long timestampMs) {
    tsdb.append(
        new SampleBatch.Builder()
            .series(Labels.of("__name__", "m"))
            .sample(timestampMs, timestampMs)
            .build());
  }

  private PartBuilder builder(Path blocks) {
    return new PartBuilder(
        store, new Compactor(new LocalDisk(), blocks, bytes -> {}), bytes -> {}, () -> RANGE_MS);
  }

  private BlockKeeper keeper(PartBuilder by) {
    return new BlockKeeper(
        state, store, by, (ulid, facts) -> !asked.add(ulid), room, () -> nowNanos);
  }

  @AfterEach
  void close() throws IOException {
    tsdb.close();
    store.close();
  }

  private void certify(BlockFacts facts) {
    assertThat(tsdb.built(PART, facts)).isInstanceOf(ManifestChange.Accepted.class);
    tsdb.publish(1001);
  }

  private void workUntilNothingIsLeft() throws InterruptedException {
    for (int steps = 0; keeper.step(); steps++) {
      assertThat(steps).as("steps without an end").isLessThan(10);
    }
  }

  @Test
  void anImmutableHeadIsBuiltAndReleasedOnceCertified() throws Exception {
    workUntilNothingIsLeft();
    Map<Ulid, BlockFacts> found = keeper.pendingFacts();
    assertThat(found).containsOnlyKeys(PART);
    assertThat(state.published().parts()).hasSize(1);

    certify(found.values().iterator().next());
    workUntilNothingIsLeft();
    tsdb.publish(1002);
    assertThat(state.published().parts()).isEmpty();
    assertThat(store.has(PART)).isTrue();
    assertThat(asked).isEmpty();
  }

  @Test
  void aBlockUnlikeTheMajoritysIsQuarantinedAndFetched() throws Exception {
    workUntilNothingIsLeft();
    certify(OTHER);
    workUntilNothingIsLeft();
    assertThat(keeper.counts.differing.sum()).isEqualTo(1);
    assertThat(directory.resolve("blocks/quarantine")).isNotEmptyDirectory();
    assertThat(asked).contains(PART);
  }

  /** A node of an older release imports a block under the name that it had in a backup. */
  @Test
  void aUlidReusedWithOtherContentIsNotQuarantined() throws Exception {
    workUntilNothingIsLeft();
    BlockFacts first = builtFacts(PART);
    certify(first);
    workUntilNothingIsLeft();
    assertThat(tsdb.drop(List.of(PART))).isInstanceOf(ManifestChange.Accepted.class);
    tsdb.publish(1002);
    BlockFacts second;
    try (Lease old = store.acquire(PART).orElseThrow()) {
      store.remove(PART);
      second =
          builder.rewrite(
              PART,
              old.block().meta().withRange(0, RANGE_MS / 2),
              old.block(),
              BlockEncoding.PROMETHEUS);
    }
    assertThat(second).isNotEqualTo(first);
    assertThat(tsdb.importBlock(PART, 0, RANGE_MS / 2, second))
        .isInstanceOf(ManifestChange.Accepted.class);
    tsdb.publish(1003);

    workUntilNothingIsLeft();
    assertThat(store.has(PART)).isTrue();
    assertThat(keeper.counts.differing.sum()).isZero();
  }

  /** As one whose version was damaged, and which so looks like that of a newer program. */
  @Test
  void aDirectoryThatCouldNotBeOpenedIsNotInTheWay() throws Exception {
    Files.writeString(Files.createDirectory(store.directory().of(PART)).resolve("index"), "?");
    workUntilNothingIsLeft();
    assertThat(store.has(PART)).isTrue();
    assertThat(directory.resolve("blocks/quarantine/" + PART + "-unopened/index")).exists();
    assertThat(keeper.counts.quarantined.sum()).isEqualTo(1);
  }

  /** What the block is to be built from is damaged: another node has it. */
  @Test
  void aPartOfWhichTheChunksAreDamagedIsFetched() throws Exception {
    try (Stream<Path> files = Files.walk(directory.resolve("chunks_head"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        byte[] bytes = Files.readAllBytes(file);
        for (int i = 40; i < bytes.length; i++) {
          bytes[i] ^= 0x55;
        }
        Files.write(file, bytes, StandardOpenOption.WRITE);
      }
    }
    workUntilNothingIsLeft();
    assertThat(keeper.counts.failed.sum()).isEqualTo(1);
    assertThat(keeper.pendingFacts()).isEmpty();

    certify(OTHER);
    workUntilNothingIsLeft();
    assertThat(asked).as("before the time to try again").isEmpty();
    nowNanos = BlockKeeper.RETRY.toNanos();
    assertThat(keeper.step()).isTrue();
    assertThat(asked).containsExactly(PART);
  }

  private BlockFacts builtFacts(Ulid ulid) {
    return Objects.requireNonNull(keeper.pendingFacts().get(ulid));
  }

  private void orderMerge(Ulid result) throws InterruptedException {
    workUntilNothingIsLeft();
    certify(builtFacts(PART));
    Ulid second = new Ulid(1, 3);
    append(3 * RANGE_MS);
    assertThat(tsdb.cut(2 * RANGE_MS, second)).isInstanceOf(CutResult.Done.class);
    tsdb.publish(1002);
    workUntilNothingIsLeft();
    assertThat(tsdb.built(second, builtFacts(second))).isInstanceOf(ManifestChange.Accepted.class);
    assertThat(tsdb.compact(result, List.of(PART, second)))
        .isInstanceOf(ManifestChange.Accepted.class);
    tsdb.publish(1003);
  }

  /** Immutable heads are built all the same: what is in memory has to leave it. */
  @Test
  void aMergeWaitsUntilTheDiskHasRoomForIt() throws Exception {
    Ulid merged = new Ulid(1, 4);
    roomBytes = 0;
    orderMerge(merged);
    workUntilNothingIsLeft();
    assertThat(store.has(merged)).isFalse();
    assertThat(keeper.counts.failed.sum()).isZero();

    roomBytes = 1 << 20;
    workUntilNothingIsLeft();
    assertThat(store.has(merged)).isTrue();
  }

  @Test
  void anImmutableHeadWaitsIfOnlyTheLogReserveIsFree() throws Exception {
    long needed = state.published().parts().getFirst().bytes();
    urgentBytes = needed - 1;
    workUntilNothingIsLeft();
    assertThat(store.has(PART)).isFalse();
    assertThat(keeper.counts.failed.sum()).isZero();

    urgentBytes = needed;
    workUntilNothingIsLeft();
    assertThat(store.has(PART)).isTrue();
  }

  /** A directory in the place of a file can be opened, and each read of it fails. */
  @Test
  void anUnreadableBlockIsQuarantinedAndFetched() throws Exception {
    workUntilNothingIsLeft();
    certify(builtFacts(PART));
    workUntilNothingIsLeft();
    tsdb.publish(1002);
    Path index = store.directory().of(PART).resolve("index");
    Files.delete(index);
    Files.createDirectory(index);

    assertThat(new BlockScrubber(state, store, builder, keeper).step()).isTrue();
    assertThat(store.has(PART)).isFalse();
    assertThat(keeper.counts.quarantined.sum()).isEqualTo(1);
    assertThat(keeper.step()).isTrue();
    assertThat(asked).containsExactly(PART);
  }

  @Test
  void aMergeThatFailsHereIsFetchedOnceAMajorityHasIt() throws Exception {
    Ulid merged = new Ulid(1, 4);
    orderMerge(merged);
    assertThat(tsdb.built(merged, OTHER)).isInstanceOf(ManifestChange.Accepted.class);
    tsdb.publish(1004);
    keeper = keeper(builder(directory.resolve("nowhere")));
    workUntilNothingIsLeft();
    assertThat(asked).containsExactly(merged);
  }
}
