package io.rafttsdb.storage.shard.part;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.merge.MemorySource;
import io.rafttsdb.storage.block.merge.RandomParts;
import io.rafttsdb.storage.block.merge.RandomParts.Part;
import io.rafttsdb.storage.block.merge.RandomParts.SeriesSamples;
import io.rafttsdb.storage.block.merge.Sample;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.file.Scratch;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Blocks whose series get other labels, against plain maps. */
class RelabeledBlockTest {

  private static final long END_MS = 1_000_000;
  private static final Ulid BLOCK = new Ulid(1, 1);
  private static final Ulid AGAIN = new Ulid(1, 2);

  @TempDir private Path directory;

  private void write(Ulid name, BlockReader source) throws Exception {
    assertThat(
            new Compactor(new LocalDisk(), directory, Pace.UNBOUNDED)
                .build(name, source, 0, END_MS, List.of()))
        .isPresent();
  }

  private static SortedMap<Labels, List<Sample>> read(BlockReader source) throws IOException {
    SortedMap<Labels, List<Sample>> all = new TreeMap<>();
    for (Iterator<ChunkSeries> each = source.series(); each.hasNext(); ) {
      ChunkSeries series = each.next();
      assertThat(all.isEmpty() || all.lastKey().compareTo(series.labels()) < 0).isTrue();
      all.put(series.labels(), Sample.rest(SeriesMerge.cursor(List.of(series), 0, END_MS)));
    }
    return all;
  }

  /** Few names and values: some sets begin others, and some differ in one label only. */
  private static Part part(SplittableRandom random) {
    SortedMap<Labels, SeriesSamples> series = new TreeMap<>();
    for (SeriesSamples samples :
        new RandomParts(random).part(60, 0, END_MS).withoutDeletions().series().values()) {
      Labels.Builder labels = new Labels.Builder().set("__name__", "up");
      for (String name : List.of("a", "d", "f", "\uffee")) {
        labels.set(name, random.nextBoolean() ? "" : "v" + random.nextInt(3));
      }
      series.put(labels.build(), samples);
    }
    return new Part(series);
  }

  @SeededTest(16)
  void seriesComeInTheOrderOfTheirNewLabels(long seed) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    Part part = part(random);
    Map<String, String> set = new TreeMap<>();
    for (String name : List.of("a", "b", "d", "e", "\ud83d\ude00")) {
      if (random.nextInt(3) == 0) {
        set.put(name, random.nextInt(4) == 0 ? "" : "v" + random.nextInt(6));
      }
    }
    UnaryOperator<Labels> change =
        labels -> {
          Labels.Builder changed = labels.toBuilder();
          set.forEach(changed::set);
          return changed.build();
        };
    List<String> strings = new ArrayList<>(set.keySet());
    strings.addAll(set.values());
    SortedMap<Labels, SortedMap<Long, Sample>> expected = new TreeMap<>();
    part.seen(0, END_MS)
        .forEach((labels, samples) -> {
          Map<Long, Sample> merged =
              expected.computeIfAbsent(change.apply(labels), none -> new TreeMap<>());
          samples.forEach(merged::putIfAbsent);
        });

    write(BLOCK, new MemorySource(part));
    try (Block block = Block.open(directory.resolve(BLOCK.toString()));
        Scratch scratch = Scratch.in(new LocalDisk(), directory);
        Lease _ = block.acquire()) {
      write(AGAIN, RelabeledBlock.of(block, change, strings, scratch));
    }
    try (Block block = Block.open(directory.resolve(AGAIN.toString()));
        Lease _ = block.acquire()) {
      SortedMap<Labels, List<Sample>> found = read(block);
      SortedMap<Labels, List<Sample>> wanted = new TreeMap<>();
      expected.forEach((labels, samples) -> wanted.put(labels, List.copyOf(samples.values())));
      assertThat(found).isEqualTo(wanted);
    }
  }

  @Test
  void mergingTooManySeriesIntoOneFails() throws Exception {
    SeriesSamples samples =
        new RandomParts(new SplittableRandom(1)).part(9, 0, END_MS).series().lastEntry().getValue();
    SortedMap<Labels, SeriesSamples> series = new TreeMap<>();
    for (int i = 0; i <= RelabeledBlock.SAME_MAX; i++) {
      series.put(Labels.of("__name__", "up", "instance", "host" + i), samples);
    }
    write(BLOCK, new MemorySource(new Part(series).withoutDeletions()));
    try (Block block = Block.open(directory.resolve(BLOCK.toString()));
        Scratch scratch = Scratch.in(new LocalDisk(), directory);
        Lease _ = block.acquire()) {
      assertThatThrownBy(() ->
              RelabeledBlock.of(block, labels -> labels.without("instance"), List.of(), scratch))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("more than 1000 series would be merged into {__name__=\"up\"}");
    }
  }
}
