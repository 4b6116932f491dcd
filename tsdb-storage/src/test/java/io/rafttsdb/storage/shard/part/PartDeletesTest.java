package io.rafttsdb.storage.shard.part;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.BlockWriter;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.Tombstones;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.chunk.XorWriter;
import io.rafttsdb.storage.file.ForgetfulDisk;
import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ChargedStrings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Queries, counts and backups must agree with a compaction, which tests each label set. */
final class PartDeletesTest {

  private static final Ulid ULID = new Ulid(1, 1);
  private static final int END_MS = 20;
  private static final List<String> NAMES = List.of("a", "b", "c", "absent");
  private static final List<String> VALUES =
      List.of("", "v0", "v1", "v12", "v1.*", "v0|v2", "v3|", ".+", ".*", "(?i)V2");

  @TempDir private Path directory;

  /** Each series has one sample, at the given time. */
  private Block block(SortedMap<Labels, Integer> series) throws IOException {
    Set<String> symbols = new TreeSet<>();
    series
        .keySet()
        .forEach(
            labels -> labels.forEach((name, value) -> Collections.addAll(symbols, name, value)));
    try (BlockWriter writer = new BlockWriter(new ForgetfulDisk(), directory, ULID)) {
      writer.symbols(symbols.iterator());
      for (Map.Entry<Labels, Integer> each : series.entrySet()) {
        long timeMs = each.getValue();
        XorWriter xor = new XorWriter();
        xor.append(timeMs, 0);
        writer.series(
            each.getKey(), List.of(new Chunk(Encoding.XOR, timeMs, timeMs, xor.toBytes())));
      }
      var _ = writer.finish(0, END_MS, BlockMeta.Compaction.ofHead(ULID));
    }
    return Block.open(directory.resolve(ULID.toString()));
  }

  private static List<Matcher> selector(SplittableRandom random) {
    return Stream.generate(() ->
            new Matcher(
                List.of(Matcher.Type.values()).get(random.nextInt(4)),
                NAMES.get(random.nextInt(NAMES.size())),
                VALUES.get(random.nextInt(VALUES.size()))))
        .limit(random.nextInt(4))
        .toList();
  }

  private static PartDeletes deletes(SplittableRandom random) {
    List<BlockDelete> all = new ArrayList<>();
    for (int left = random.nextInt(1, 6); left > 0; left--) {
      long minMs = random.nextInt(-END_MS, END_MS);
      BlockDelete.Cause cause =
          random.nextBoolean() ? BlockDelete.Cause.USER : BlockDelete.Cause.FILTER;
      all.add(
          new BlockDelete(
              all.size() + 1L, selector(random), minMs, minMs + random.nextInt(2 * END_MS), cause));
    }
    return new PartDeletes(all);
  }

  private static List<Labels> withSamples(BlockReader block) throws IOException {
    return BlockReader.stream(block.series())
        .filter(each -> !each.chunks().isEmpty())
        .map(ChunkSeries::labels)
        .toList();
  }

  private static List<Labels> select(
      Block block, PartDeletes deletes, List<Matcher> matchers, BudgetScope budget)
      throws IOException {
    Tombstones hidden = deletes.hiddenAmong(matchers, budget);
    return block
        .select(new Selection(matchers, 0, END_MS), Integer.MAX_VALUE, hidden, Piece.WHOLE, budget)
        .stream()
        .map(Block.BlockSeries::labels)
        .toList();
  }

  @SeededTest(4)
  void allReadersHideTheSameSeries(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    SortedMap<Labels, Integer> series = new TreeMap<>();
    for (int i = 0; i < 200; i++) {
      Labels.Builder labels = new Labels.Builder().set("__name__", "m");
      NAMES
          .subList(0, 3)
          .forEach(
              name -> labels.set(name, random.nextInt(4) == 0 ? "" : "v" + random.nextInt(14)));
      series.put(labels.build(), random.nextInt(END_MS));
    }
    try (Block block = block(series);
        Lease lease = block.acquire()) {
      for (int round = 0; round < 40; round++) {
        PartDeletes deletes = deletes(random);
        List<Labels> left = withSamples(deletes.over(block));
        assertThat(deletes.hidesAnything(block))
            .as("%s", deletes)
            .isEqualTo(left.size() < series.size());

        BlockDelete first = deletes.deletes().getFirst();
        int hidden =
            series.size() - withSamples(new PartDeletes(List.of(first)).over(block)).size();
        assertThat(
                block.countSeries(
                    first.matchers(), Intervals.NONE.with(first.minMs(), first.maxMs())))
            .isEqualTo(hidden);

        for (List<Matcher> asked : List.of(selector(random), first.matchers())) {
          assertThat(select(block, deletes, asked, BudgetScope.unlimited()))
              .as("%s under %s", asked, deletes)
              .isEqualTo(left.stream().filter(new BlockDelete(1, asked, 0, 0)::matches).toList());
        }

        Path backup = Files.createDirectory(directory.resolve("backup" + round));
        BlockFiles.export(new ForgetfulDisk(), lease, deletes, backup);
        try (Block exported = Block.open(backup.resolve(ULID.toString()))) {
          assertThat(withSamples(exported)).isEqualTo(left);
        }
      }
    }
  }

  @Test
  void readsNeedNoMemoryForTheSeriesThatAreDeleted() throws IOException {
    Labels up = Labels.of("__name__", "up", "a", "7");
    SortedMap<Labels, Integer> series = new TreeMap<>(Map.of(up, 0));
    for (int i = 0; i < 40_000; i++) {
      series.put(Labels.of("__name__", "bad", "a", "" + i / 200, "b", "" + i % 200), 0);
    }
    List<Matcher> bad = List.of(new Matcher(Matcher.Type.EQUAL, "__name__", "bad"));
    PartDeletes deletes = new PartDeletes(List.of(new BlockDelete(1, bad, 0, END_MS)));
    try (Block block = block(series);
        BudgetScope budget = new BudgetScope(new SmallBudget())) {
      assertThat(select(block, deletes, bad, budget)).isEmpty();
      assertThat(select(block, deletes, List.of(new Matcher(Matcher.Type.EQUAL, "a", "7")), budget))
          .containsExactly(up);
      Selection all = new Selection(List.of(), 0, END_MS);
      Tombstones hidden = deletes.hiddenAmong(List.of(), budget);
      ChargedStrings found = new ChargedStrings(Integer.MAX_VALUE, budget);
      block.labelNames(all, hidden, Piece.WHOLE, budget, found);
      block.labelValues("__name__", all, hidden, Piece.WHOLE, budget, found);
      assertThat(found.toSorted()).containsExactly("__name__", "a", "up");
    }
  }

  private static final class SmallBudget implements RequestBudget {
    private long usedBytes;

    @Override
    public void charge(long bytes) {
      usedBytes += bytes;
      assertThat(usedBytes).isLessThan(200_000);
    }

    @Override
    public void release(long bytes) {
      usedBytes -= bytes;
    }

    @Override
    public void checkDeadline() {}
  }
}
