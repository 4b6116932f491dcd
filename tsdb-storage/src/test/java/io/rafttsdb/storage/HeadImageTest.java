package io.rafttsdb.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.io.TempDir;

class HeadImageTest {

  private static final BlockFacts FACTS = new BlockFacts(new Digest(1, 2, 3, 4), 1, 1, 1, 1);

  @TempDir private Path directory;

  @SeededTest(
      value = 16,
      regressions = {58, 67, 189})
  void anEngineLoadedFromImagesInBetweenStaysTheSame(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed ^ 0x5eed);
    RandomBatches batches = new RandomBatches(seed);
    boolean flushes = seed % 2 != 0;
    SplittableRandom moments = new SplittableRandom(seed ^ 0xd15c);
    Path file = directory.resolve("image");
    Path chunks = directory.resolve("chunks_head");
    Shard steady = new Shard();
    Shard reloaded = flushes ? Shards.empty(SmallChunksHead.in(chunks)) : new Shard();
    long index = 0;
    for (int entry = 0; entry < 400; entry++) {
      if (entry == 3) {
        Settings settings = new Settings(RandomBatches.BLOCK_RANGE_MS, 0);
        assertThat(steady.configure(settings)).isEqualTo(reloaded.configure(settings)).isTrue();
      }
      if (entry % 100 == 99) {
        Settings settings = new Settings(RandomBatches.BLOCK_RANGE_MS, random.nextInt(4) * 40_000L);
        assertThat(steady.configure(settings)).isEqualTo(reloaded.configure(settings)).isTrue();
      }
      SampleBatch batch = batches.next(steady.stats().seriesCount() + 1);
      assertThat(reloaded.append(batch)).isEqualTo(steady.append(batch));
      cut(steady, reloaded, entry, random);
      if (random.nextInt(15) == 0) {
        List<Matcher> matchers =
            List.of(new Matcher(Matcher.Type.REGEX, "__name__", "metric_[0-" + entry % 5 + "]"));
        long minMs = RandomBatches.START_MS + random.nextLong(400_000);
        steady.delete(matchers, minMs, minMs + 50_000);
        reloaded.delete(matchers, minMs, minMs + 50_000);
      }
      index += random.nextInt(1, 3);
      steady.publish(index);
      reloaded.publish(index);
      if (random.nextInt(20) == 0 || entry < 6) {
        byte[] hash = Shards.writeImage(reloaded.snapshot(), file);
        assertThat(hash).isEqualTo(steady.snapshot().stateHash());
        if (flushes && moments.nextInt(4) > 0) {
          reloaded = SmallChunksHead.reload(reloaded, directory.resolve("snapshot"), chunks);
        } else if (flushes) {
          reloaded.close();
          Path bare = Files.createDirectories(directory.resolve("bare"));
          Files.copy(file, bare.resolve("head"), StandardCopyOption.REPLACE_EXISTING);
          reloaded = Shards.load(bare, SmallChunksHead.in(chunks));
        } else {
          reloaded = Shards.load(file);
        }
      }
      if (moments.nextInt(5) == 0) {
        int _ = reloaded.flushChunks();
      }
      assertThat(reloaded.publishedIndex()).isEqualTo(index);
      assertThat(reloaded.stats()).isEqualTo(steady.stats());
      assertThat(reloaded.attachmentStats()).isEqualTo(steady.attachmentStats());
      assertThat(reloaded.settings()).isEqualTo(steady.settings());
    }

    Path other = directory.resolve("other");
    assertThat(Shards.writeImage(steady.snapshot(), other))
        .isEqualTo(Shards.writeImage(reloaded.snapshot(), file));
    assertThat(Files.mismatch(file, other)).isEqualTo(-1);
    assertThat(steady.attachmentStats().exemplarCount()).isPositive();
    assertThat(steady.attachmentStats().metadataCount()).isPositive();
    assertThat(reloaded.exemplars(List.of(List.of()), Long.MIN_VALUE, Long.MAX_VALUE))
        .isEqualTo(steady.exemplars(List.of(List.of()), Long.MIN_VALUE, Long.MAX_VALUE));
    assertThat(reloaded.metadata()).isEqualTo(steady.metadata());
    assertThat(steady.cutUpToMs()).isGreaterThan(RandomBatches.START_MS);
  }

  /** Cuts both engines alike now and then; what is kept in memory, too, is the same. */
  private static void cut(Shard steady, Shard reloaded, int entry, SplittableRandom random) {
    if (random.nextInt(10) == 0) {
      long behindMs = steady.stats().maxMs() - RandomBatches.BLOCK_RANGE_MS / 2;
      long upToMs = behindMs - Math.floorMod(behindMs, RandomBatches.BLOCK_RANGE_MS);
      Ulid ulid = new Ulid(entry, entry);
      assertThat(reloaded.cut(upToMs, ulid)).isEqualTo(steady.cut(upToMs, ulid));
    }
    List<ImmutableHeadRange> ranges = new ArrayList<>();
    for (long fromMs : steady.state.published().outOfOrderRanges()) {
      Ulid ulid = new Ulid(entry, fromMs);
      long upToMs = fromMs + RandomBatches.BLOCK_RANGE_MS;
      if (upToMs <= steady.cutUpToMs() && random.nextInt(5) == 0) {
        ranges.add(
            new ImmutableHeadRange(ulid, ImmutableHeadRange.Kind.OUT_OF_ORDER, fromMs, upToMs));
      }
    }
    assertThat(reloaded.cutOutOfOrder(ranges)).isEqualTo(steady.cutOutOfOrder(ranges));
    for (ImmutableHeadRange range : steady.waiting()) {
      if (random.nextInt(20) == 0) {
        assertThat(reloaded.built(range.ulid(), FACTS))
            .isEqualTo(steady.built(range.ulid(), FACTS));
      }
    }
    for (ImmutableHead part : steady.state.published().parts()) {
      if (random.nextInt(40) == 0) {
        steady.state.head().forget(part.range().ulid());
        reloaded.state.head().forget(part.range().ulid());
      }
    }
  }
}
