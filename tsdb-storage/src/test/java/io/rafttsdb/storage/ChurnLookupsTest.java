package io.rafttsdb.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.testing.SeededTest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.io.TempDir;

/** Selections and lookups of series that come and go, with and without limits, against a model. */
final class ChurnLookupsTest {

  private static final int BLOCKS = 5;

  /** Few distinct times, so that ranges often end exactly at a sample or beside it. */
  private static final int SLOTS = 8;

  private static final List<Matcher> MATCHERS =
      List.of(
          new Matcher(Matcher.Type.EQUAL, "__name__", "m1"),
          new Matcher(Matcher.Type.NOT_EQUAL, "pod", ""),
          new Matcher(Matcher.Type.REGEX, "pod", "p1.*"),
          new Matcher(Matcher.Type.EQUAL, "pod", "p7"),
          new Matcher(Matcher.Type.EQUAL, "team", "t2"));

  @TempDir private Path directory;

  private final Map<Labels, TreeSet<Long>> written = new TreeMap<>();

  @SeededTest(4)
  void theFirstResultsAreThoseOfTheModel(long seed) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    try (BlockShard shard = BlockShard.open(directory)) {
      shard.setEncoding(seed % 2 == 0 ? BlockEncoding.DENSE : BlockEncoding.PROMETHEUS);
      for (int range = 0; range <= BLOCKS; range++) {
        write(shard, range, random);
        if (range < BLOCKS) {
          var _ = shard.block(range);
        }
      }
      for (int round = 0; round < 300; round++) {
        Selection selection = selection(random);
        if (round > 200 && round % 25 == 0 && !selection.matchers().isEmpty()) {
          shard.apply(
              tsdb -> tsdb.delete(selection.matchers(), selection.minMs(), selection.maxMs()));
          selected(selection)
              .forEach((labels, times) ->
                  times.forEach(written.getOrDefault(labels, new TreeSet<>())::remove));
        }
        check(shard.tsdb(), selection);
      }
    }
  }

  private static long timeOf(int slot) {
    return BlockShard.BASE_MS + slot * BlockShard.RANGE_MS / SLOTS;
  }

  private void write(BlockShard shard, int range, SplittableRandom random) {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int pod = 0; pod < 120; pod++) {
      int metrics = pod < 10 || random.nextInt(3) == 0 ? 1 + random.nextInt(3) : 0;
      for (int metric = 0; metric < metrics; metric++) {
        Labels labels =
            Labels.of(
                "__name__",
                "m" + metric,
                "pod",
                "p" + pod,
                "team",
                "t" + pod % 4,
                "long" + pod % 3,
                pod % 7 == 0 ? "x".repeat(40 * pod) : "");
        batch.series(labels);
        for (int slot : random.ints(2, 0, SLOTS / 2).sorted().distinct().toArray()) {
          long timeMs = timeOf(range * SLOTS + slot);
          batch.sample(timeMs, 0);
          written.computeIfAbsent(labels, _ -> new TreeSet<>()).add(timeMs);
        }
      }
    }
    var _ = shard.entry(tsdb -> tsdb.append(batch.build()));
  }

  private static Selection selection(SplittableRandom random) {
    long one = timeOf(random.nextInt((BLOCKS + 1) * SLOTS)) + random.nextInt(-1, 2);
    long near = one + random.nextInt(3) * BlockShard.RANGE_MS / SLOTS;
    long far = timeOf(random.nextInt((BLOCKS + 1) * SLOTS));
    long other = (random.nextBoolean() ? near : far) + random.nextInt(-1, 2);
    return new Selection(
        random.ints(random.nextInt(3), 0, MATCHERS.size()).mapToObj(MATCHERS::get).toList(),
        Math.min(one, other),
        Math.max(one, other),
        random.nextBoolean() ? Selection.UNLIMITED : 1 + random.nextInt(1 << random.nextInt(7)),
        true);
  }

  private Map<Labels, List<Long>> selected(Selection selection) {
    Map<Labels, List<Long>> selected = new TreeMap<>();
    written.forEach((labels, times) -> {
      if (selection.matchers().stream().allMatch(each -> each.matches(labels.get(each.name())))) {
        selected.put(labels, List.copyOf(times.subSet(selection.minMs(), selection.maxMs() + 1)));
      }
    });
    selected.values().removeIf(List::isEmpty);
    return selected;
  }

  private void check(Shard tsdb, Selection selection) {
    Map<Labels, List<Long>> expected = selected(selection);
    for (String name : List.of("pod", "team", "long1")) {
      assertThat(tsdb.labelValues(name, List.of(selection)))
          .as("%s in %s", name, selection)
          .isEqualTo(
              expected.keySet().stream()
                  .filter(each -> each.has(name))
                  .map(each -> each.get(name))
                  .distinct()
                  .sorted()
                  .limit(selection.limit())
                  .toList());
    }
    if (selection.matchers().isEmpty()) {
      return; // the shard also has series of its own, without those labels
    }
    TreeSet<String> names = new TreeSet<>();
    expected.keySet().forEach(labels -> labels.forEach((name, _) -> names.add(name)));
    assertThat(tsdb.labelNames(List.of(selection)))
        .as("%s", selection)
        .isEqualTo(names.stream().limit(selection.limit()).toList());
    try (SelectedSeries found = tsdb.select(List.of(selection), expected.size())) {
      assertThat(found.series().getFirst().stream().map(ChurnLookupsTest::times).toList())
          .as("%s", selection)
          .isEqualTo(expected.entrySet().stream().limit(selection.limit()).toList());
    }
  }

  private static Map.Entry<Labels, List<Long>> times(SeriesView series) {
    List<Long> times = new ArrayList<>();
    for (SampleCursor cursor = series.samples(); cursor.next(); ) {
      times.add(cursor.timestampMs());
    }
    return Map.entry(series.labels(), times);
  }
}
