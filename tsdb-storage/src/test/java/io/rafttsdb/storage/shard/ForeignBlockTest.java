package io.rafttsdb.storage.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.ShardRouting;
import io.rafttsdb.storage.api.WriterVersion;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Sha256;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A block of many series is divided among shards. */
class ForeignBlockTest {
  private static final int SERIES = 300;
  private static final long START_MS = 1_700_000_000_000L;
  private static final Ulid NAME = new Ulid(0x0123456789abcdefL, 42);

  @TempDir private Path root;
  private Path foreign;

  @BeforeEach
  void write() throws Exception {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int i = 0; i < SERIES; i++) {
      batch.series(labels(i)).sample(START_MS, i).sample(START_MS + 1000, i + 1);
    }
    foreign = written(batch.build(), NAME);
  }

  private Path written(SampleBatch batch, Ulid name) throws Exception {
    Path blocks = Files.createDirectories(root.resolve("blocks"));
    try (Shard shard = new Shard()) {
      shard.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
      assertThat(shard.append(batch)).isNotNull();
      shard.publish(10);
      try (ShardSnapshot snapshot = shard.snapshot()) {
        assertThat(snapshot.writeBlocks(blocks, name)).containsExactly(name);
      }
    }
    return blocks.resolve(name.toString());
  }

  private static Labels labels(int number) {
    return Labels.of("__name__", "m", "only" + number, "value" + number);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aBlockThatCannotBeDividedIsReleased() throws Exception {
    Path index = foreign.resolve("index");
    byte[] bytes = Files.readAllBytes(index);
    bytes[bytes.length / 2] ^= 1;
    Files.write(index, bytes);
    Block.open(foreign).close(); // the damage is found when the series are read
    assertThatThrownBy(() -> ForeignBlock.open(foreign, BlockLabels.NONE, 3))
        .isInstanceOf(IOException.class);
    assertThat(Files.readString(Path.of("/proc/self/maps"))).doesNotContain(index.toString());
  }

  @Test
  void eachSeriesGoesToItsShardWithAllItsSamplesAndNoOthersSymbols() throws Exception {
    int shards = 3;
    Set<Labels> found = new HashSet<>();
    Set<Ulid> names = new HashSet<>();
    try (ForeignBlock block = ForeignBlock.open(foreign, BlockLabels.NONE, shards);
        PartStore store = store()) {
      assertThat(block.shards()).containsExactly(0, 1, 2);
      for (int shard : block.shards()) {
        Ulid name = block.idIn(shard);
        names.add(name);
        BlockFacts facts =
            builder(store)
                .rewrite(
                    name,
                    block.meta(),
                    block.part(shard),
                    BlockEncoding.PROMETHEUS,
                    WriterVersion.NEWEST);
        List<Labels> series = series(root.resolve("parts").resolve(name.toString()), shard);
        found.addAll(series);
        assertThat(series)
            .allMatch(labels -> ShardRouting.shardOf(labels, shards) == shard)
            .hasSize((int) facts.series());
        assertThat(facts.samples()).isEqualTo(2 * facts.series());
      }
    }
    assertThat(names).hasSize(shards).doesNotContain(NAME);
    assertThat(found).hasSize(SERIES);
  }

  /** A label that all series get may take them to another shard. */
  @Test
  void aSeriesBelongsToTheShardOfItsNewLabels() throws Exception {
    int shards = 3;
    BlockLabels external = BlockLabels.of(Map.of("cluster", "eu"), Map.of());
    Set<Labels> found = new HashSet<>();
    try (ForeignBlock block = ForeignBlock.open(foreign, external, shards);
        PartStore store = store()) {
      for (int shard : block.shards()) {
        Ulid name = block.idIn(shard);
        byte[] meta = Sha256.newDigest().digest(Files.readAllBytes(foreign.resolve("meta.json")));
        assertThat(name)
            .isEqualTo(ShardRouting.partOf(external.nameOf(NAME).derived(meta), shard, 16));
        BlockFacts _ =
            builder(store)
                .rewrite(
                    name,
                    block.meta(),
                    block.part(shard),
                    BlockEncoding.PROMETHEUS,
                    WriterVersion.NEWEST);
        List<Labels> series = series(root.resolve("parts").resolve(name.toString()), shard);
        assertThat(series).allMatch(labels -> ShardRouting.shardOf(labels, shards) == shard);
        found.addAll(series);
      }
    }
    assertThat(found).hasSize(SERIES).allMatch(labels -> labels.get("cluster").equals("eu"));
  }

  private List<Labels> series(Path directory, int shard) throws IOException {
    List<Labels> series = new ArrayList<>();
    Set<String> used = new HashSet<>(Set.of(""));
    try (Block part = Block.open(directory);
        Lease _ = part.acquire()) {
      for (Iterator<ChunkSeries> all = part.series(); all.hasNext(); ) {
        Labels labels = all.next().labels();
        series.add(labels);
        labels.forEach((name, value) -> used.addAll(List.of(name, value)));
      }
      Set<String> written = new HashSet<>();
      part.symbols().forEachRemaining(written::add);
      written.add("");
      // Hashes may meet, by chance one in ten thousand here.
      assertThat(written).containsAll(used).hasSizeLessThan(used.size() + 3);
      assertThat(part.meta().ulid()).hasToString(String.valueOf(directory.getFileName()));
    }
    assertThat(series).as("shard %d", shard).isNotEmpty();
    return series;
  }

  @Test
  void addedLabelsKeepTheSamplesBeyondTheRangeInMetaJson() throws Exception {
    Path meta = foreign.resolve(Block.META);
    Files.writeString(
        meta, Files.readString(meta).replace("" + (START_MS + 1001), "" + (START_MS + 1)));
    assertThat(Block.readMeta(foreign).endMs()).isEqualTo(START_MS + 1);
    BlockLabels external = BlockLabels.of(Map.of("cluster", "eu"), Map.of());
    try (ForeignBlock block = ForeignBlock.open(foreign, external, 1)) {
      assertThat(BlockReader.stream(block.part(0).series()))
          .hasSize(SERIES)
          .allMatch(series -> series.chunks().getLast().maxMs() == START_MS + 1000);
    }
  }

  @Test
  void oneShardTakesTheWholeBlock() throws Exception {
    try (ForeignBlock block = ForeignBlock.open(foreign, BlockLabels.NONE, 1);
        PartStore store = store()) {
      assertThat(block.shards()).containsExactly(0);
      assertThat(block.idIn(0)).isEqualTo(ForeignBlock.idOf(foreign, BlockLabels.NONE));
      BlockFacts facts =
          builder(store)
              .rewrite(
                  NAME,
                  block.meta(),
                  block.part(0),
                  BlockEncoding.PROMETHEUS,
                  WriterVersion.NEWEST);
      assertThat(facts.samples()).isEqualTo(2 * SERIES);
    }
  }

  @Test
  void aShardWithoutSeriesGetsNoPart() throws Exception {
    int shards = 16;
    SampleBatch up =
        new SampleBatch.Builder().series(Labels.of("__name__", "up")).sample(START_MS, 1).build();
    Path small = written(up, new Ulid(8, 8));
    try (ForeignBlock block = ForeignBlock.open(small, BlockLabels.NONE, shards)) {
      assertThat(block.shards()).containsExactly(15); // as docs/format/routing.md says of "up"
    }
  }

  /** The values are of docs/format/routing.md: a repeated import must find what there is. */
  @Test
  void namesOfPartsAreTheDocumentedOnes() {
    Ulid block = Ulid.parse("01JDH3V0T0ABCDEFGHJKMNPQRS");
    assertThat(ShardRouting.partOf(block, 0, 16)).hasToString("01JDH3V0T0P4K2KGY5NS30MF59");
    assertThat(ShardRouting.partOf(block, 1, 16)).hasToString("01JDH3V0T0CTEM6RSKP8MDYMTY");
    assertThat(ShardRouting.partOf(block, 15, 16)).hasToString("01JDH3V0T0PF0A0EK7QW42NWZE");
  }

  /** As above; of the same table. */
  @Test
  void namesOfBlocksWithLabelsAreTheDocumentedOnes() {
    Ulid block = Ulid.parse("01JDH3V0T0ABCDEFGHJKMNPQRS");
    assertThat(BlockLabels.NONE.nameOf(block)).isEqualTo(block);
    Map<String, String> labels = Map.of("cluster", "eu", "replica", "0");
    assertThat(BlockLabels.of(labels, Map.of()).nameOf(block))
        .hasToString("01JDH3V0T08HEPJXZGF99SGFQM");
    assertThat(BlockLabels.of(labels, Map.of("replica", "")).nameOf(block))
        .hasToString("01JDH3V0T05GJNJZGZSP322987");
  }

  @Test
  void anInvalidBlockIsRejected() {
    assertThatThrownBy(() -> ForeignBlock.open(root, BlockLabels.NONE, 2))
        .isInstanceOf(IOException.class);
  }

  private PartStore store() throws IOException {
    return PartStore.open(
        new BlockDirectory(Files.createDirectories(root.resolve("parts")), new LocalDisk()),
        Runnable::run,
        refused -> {});
  }

  private PartBuilder builder(PartStore store) {
    return new PartBuilder(
        store,
        new Compactor(new LocalDisk(), root.resolve("parts"), Pace.UNBOUNDED),
        bytes -> {},
        () -> Settings.BLOCK_RANGE_DEFAULT_MS);
  }
}
