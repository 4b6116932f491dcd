package io.rafttsdb.storage.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.BackgroundWork.Kind;
import io.rafttsdb.storage.api.BackgroundWork.Permit;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.DiskRoom;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.WriterVersion;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.block.TombstoneFile;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
  private final BackgroundWork background =
      BackgroundWork.ofOneShard(BlockPolicy.DEFAULT, System::nanoTime);

  /** Merges and downloads wait here while a test has taken the permit. */
  private final Semaphore gate = new Semaphore(1);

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
        state,
        store,
        background,
        kind ->
            kind == Kind.MERGE
                ? new PartBuilder(store, by.compactor(), _ -> passGate(), by.blockRangeMs())
                : by,
        _ -> {},
        (ulid, _) -> {
          passGate();
          return !asked.add(ulid);
        },
        room,
        () -> nowNanos);
  }

  private void passGate() {
    gate.acquireUninterruptibly();
    gate.release();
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
              BlockEncoding.PROMETHEUS,
              WriterVersion.NEWEST);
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

    assertThat(new BlockScrubber(state, store, background, keeper).step()).isTrue();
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

  private static FutureTask<Boolean> start(Callable<Boolean> step) {
    FutureTask<Boolean> task = new FutureTask<>(step);
    Thread _ = Thread.ofPlatform().daemon().start(task);
    return task;
  }

  private void assertACutIsBuiltDuring(Callable<Boolean> step) throws Exception {
    gate.acquire();
    FutureTask<Boolean> slow = start(step);
    await().until(gate::hasQueuedThreads);
    Ulid third = new Ulid(1, 5);
    append(5 * RANGE_MS);
    assertThat(tsdb.cut(4 * RANGE_MS, third)).isInstanceOf(CutResult.Done.class);
    tsdb.publish(1010);
    assertThat(start(keeper::cutStep).get(1, TimeUnit.MINUTES)).isTrue();
    assertThat(tsdb.built(third, builtFacts(third))).isInstanceOf(ManifestChange.Accepted.class);
    tsdb.publish(1011);
    assertThat(keeper.cutStep()).isFalse();
    tsdb.publish(1012);
    assertThat(state.published().parts()).isEmpty();
    assertThat(keeper.step()).as("no block is worked on twice").isFalse();
    gate.release();
    assertThat(slow.get()).isTrue();
  }

  @Test
  void aCutDoesNotWaitForAMerge() throws Exception {
    orderMerge(new Ulid(1, 4));
    assertThat(keeper.cutStep()).isFalse();
    assertACutIsBuiltDuring(keeper::mergeStep);
    assertThat(keeper.pendingFacts()).containsOnlyKeys(new Ulid(1, 4));
  }

  @Test
  void aCutDoesNotWaitForADownload() throws Exception {
    ManifestPart _ = certified();
    store.remove(PART);
    assertThat(keeper.cutStep()).isFalse();
    assertACutIsBuiltDuring(keeper::repairStep);
    assertThat(asked).containsExactly(PART);
  }

  @Test
  void aMergeWaitsForThatOfAnotherShardUntilAMajorityHasBuiltIt() throws Exception {
    Ulid merged = new Ulid(1, 4);
    orderMerge(merged);
    BlockFacts facts = builder.build(tsdb.manifest(), tsdb.manifest().compactions().getFirst());
    store.remove(merged);
    FutureTask<Boolean> queued;
    try (Permit _ = background.begin(Kind.MERGE)) {
      queued = start(keeper::mergeStep);
      await().until(() -> background.waiting(Kind.MERGE) == 1);
      assertThat(keeper.isMergingFirstTime()).isTrue();
      assertThat(keeper.repairStep()).isFalse();
      assertThat(tsdb.built(merged, facts)).isInstanceOf(ManifestChange.Accepted.class);
      tsdb.publish(1004);
      assertThat(keeper.repairStep()).isTrue();
      assertThat(store.has(merged)).isTrue();
    }
    assertThat(queued.get()).isFalse();
    assertThat(keeper.isMerging()).isFalse();
    assertThat(background.memoryBytes()).isZero();
  }

  @Test
  void aMergeWaitsUntilItsSourcesAreVerified() throws Exception {
    orderMerge(new Ulid(1, 4));
    keeper = keeper(builder); // as after a restart
    assertThat(keeper.mergeStep()).isFalse();
    assertThat(keeper.cutStep()).isTrue();
    assertThat(keeper.mergeStep()).isTrue();
  }

  private ManifestPart certified() throws InterruptedException {
    workUntilNothingIsLeft();
    certify(builtFacts(PART));
    workUntilNothingIsLeft();
    tsdb.publish(1002);
    return tsdb.manifest().part(PART).orElseThrow();
  }

  @Test
  void theScrubReadsABlockOnceAtARateThatFollowsItsSize() throws Exception {
    long bytes = certified().sizeBytes();
    BlockScrubber scrubber = new BlockScrubber(state, store, background, keeper);
    long _ = scrubber.ask();
    assertThat(scrubber.step()).isTrue();
    assertThat(scrubber.demand()).isInfinite();
    assertThat(scrubber.step()).isFalse();
    assertThat(scrubber.demand()).isEqualTo((double) bytes / BlockScrubber.ROUND.toSeconds());
    assertThat(scrubber.readBytes.sum()).isEqualTo(bytes + TombstoneFile.EMPTY_BYTES);
  }

  @ParameterizedTest
  @ValueSource(strings = {"index", "chunks/000001", "meta.json", "tombstones"})
  void theScrubFindsDamageInEveryFile(String name) throws Exception {
    Path file = store.directory().of(certified().ulid()).resolve(name);
    byte[] bytes = Files.readAllBytes(file);
    bytes[0] ^= 1;
    Files.write(file, bytes, StandardOpenOption.WRITE);
    assertTheScrubFindsDamage();
  }

  @ParameterizedTest
  @ValueSource(strings = {"index", "chunks/000001", "chunks", "tombstones", ""})
  void theScrubFindsMissingFiles(String name) throws Exception {
    new LocalDisk().delete(store.directory().of(certified().ulid()).resolve(name));
    assertTheScrubFindsDamage();
  }

  private void assertTheScrubFindsDamage() throws InterruptedException {
    assertThat(new BlockScrubber(state, store, background, keeper).step()).isTrue();
    assertThat(store.has(PART)).isFalse();
    assertThat(keeper.counts.quarantined.sum()).isEqualTo(1);
  }

  @Test
  void aBlockThatIsDeletedWhileItIsReadIsNotDamaged() throws Exception {
    boolean isHere =
        keeper.verify(
            certified(),
            _ -> {
              try {
                store.remove(PART);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });
    assertThat(isHere).isFalse();
    assertThat(keeper.counts.quarantined.sum()).isZero();
  }
}
