package io.rafttsdb.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.api.QueryFailure.LimitExceeded;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Selections large enough to be packed return what was written, from the Head and from a block. */
@Slow
final class LargeSelectionTest {

  private static final long OLD_MS = BlockShard.BASE_MS;
  private static final long NEW_MS = OLD_MS + 2 * BlockShard.RANGE_MS;
  private static final List<Matcher> ALL = List.of(new Matcher(Matcher.Type.NOT_EQUAL, "host", ""));

  private final Map<Labels, TreeMap<Long, Long>> written = new TreeMap<>();

  /** With many hosts, the dictionary of a block's labels fills up part of the way. */
  @ParameterizedTest
  @ValueSource(ints = {300, 100_000})
  void seriesAndLabelValuesAreThoseWritten(int hosts, @TempDir Path directory) throws Exception {
    Random random = new Random(hosts);
    try (BlockShard shard = BlockShard.open(directory)) {
      write(shard, random, hosts, OLD_MS);
      Ulid ulid = shard.cutOff(0);
      write(shard, random, hosts, NEW_MS);
      checkRanges(shard.tsdb());
      shard.built(ulid, shard.build(ulid));
      shard.forget(ulid);
      checkRanges(shard.tsdb());
    }
  }

  /** A block with many hosts is not packed, and changes how the rest is merged. */
  @ParameterizedTest
  @ValueSource(ints = {-1, 1, 2})
  void severalBlocksAreMergedWithTheHead(int withManyHosts, @TempDir Path directory)
      throws Exception {
    Random random = new Random(withManyHosts);
    try (BlockShard shard = BlockShard.open(directory)) {
      for (int block = 0; block < 5; block++) {
        write(
            shard,
            random,
            block == withManyHosts ? 100_000 : 300,
            OLD_MS + block * BlockShard.RANGE_MS);
        check(shard.tsdb(), OLD_MS, Long.MAX_VALUE);
        Ulid ulid = shard.cutOff(block);
        shard.built(ulid, shard.build(ulid));
        shard.forget(ulid);
        check(shard.tsdb(), OLD_MS + 20, Long.MAX_VALUE);
        List<Selection> all = List.of(new Selection(ALL, OLD_MS, Long.MAX_VALUE));
        assertThatThrownBy(() -> shard.tsdb().select(all, written.size() - 1))
            .isInstanceOf(LimitExceeded.class);
      }
    }
  }

  @Test
  void fewerBlocksNeedNoLargerBudget(@TempDir Path directory) throws Exception {
    List<Long> peaks = new ArrayList<>();
    try (BlockShard shard = BlockShard.open(directory)) {
      for (int block = 0; block < 5; block++) {
        write(shard, new Random(1), 300, OLD_MS + block * BlockShard.RANGE_MS);
        PeakBudget budget = new PeakBudget();
        List<Selection> all = List.of(new Selection(ALL, OLD_MS, Long.MAX_VALUE));
        shard.tsdb().select(all, written.size(), budget).close();
        peaks.add(budget.peakBytes);
        Ulid ulid = shard.cutOff(block);
        shard.built(ulid, shard.build(ulid));
        shard.forget(ulid);
      }
    }
    assertThat(peaks).isSorted();
  }

  private static final class PeakBudget implements RequestBudget {
    private long usedBytes;
    private long peakBytes;

    @Override
    public void charge(long bytes) {
      usedBytes += bytes;
      peakBytes = Math.max(peakBytes, usedBytes);
    }

    @Override
    public void release(long bytes) {
      usedBytes -= bytes;
    }

    @Override
    public void checkDeadline() {}
  }

  private void write(BlockShard shard, Random random, int hosts, long startMs) {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    Set<Labels> seen = new HashSet<>();
    while (seen.size() < 4000) {
      Labels labels =
          Labels.of(
              "__name__",
              "m" + random.nextInt(10),
              "host",
              "h" + random.nextInt(hosts),
              "zone",
              "z".repeat(random.nextInt(4)));
      if (seen.add(labels)) {
        long timeMs = startMs + random.nextInt(100);
        long bits = Double.doubleToRawLongBits(random.nextDouble());
        batch.series(labels).sample(timeMs, bits);
        written.computeIfAbsent(labels, _ -> new TreeMap<>()).put(timeMs, bits);
      }
    }
    shard.tsdb().append(batch.build());
    shard.tsdb().publish(shard.applied() + 1);
  }

  private void checkRanges(Shard tsdb) {
    check(tsdb, OLD_MS, OLD_MS);
    check(tsdb, OLD_MS, NEW_MS - 1);
    check(tsdb, OLD_MS + 20, NEW_MS + 80);
    check(tsdb, NEW_MS, NEW_MS + 3);
    check(tsdb, NEW_MS, Long.MAX_VALUE);
  }

  private void check(Shard tsdb, long minMs, long maxMs) {
    List<Map.Entry<Labels, Map<Long, Long>>> expected = new ArrayList<>();
    written.forEach(
        (labels, all) -> expected.add(Map.entry(labels, all.subMap(minMs, true, maxMs, true))));
    expected.removeIf(series -> series.getValue().isEmpty());
    List<SeriesView> found;
    try (SelectedSeries selected =
        tsdb.select(List.of(new Selection(ALL, minMs, maxMs)), expected.size())) {
      found = selected.series().getFirst();
      assertThat(found.stream().map(LargeSelectionTest::samples).toList())
          .isEqualTo(expected.stream().map(Map.Entry::getValue).toList());
    }
    assertThat(found.stream().map(SeriesView::labels).toList())
        .isEqualTo(expected.stream().map(Map.Entry::getKey).toList());
    assertThat(
            tsdb.labelValues(
                "host", List.of(new Selection(List.of(), minMs, maxMs)), BudgetScope.unlimited()))
        .isEqualTo(
            expected.stream()
                .map(series -> series.getKey().get("host"))
                .distinct()
                .sorted()
                .toList());
  }

  private static Map<Long, Long> samples(SeriesView series) {
    Map<Long, Long> samples = new TreeMap<>();
    for (SampleCursor cursor = series.samples(); cursor.next(); ) {
      samples.put(cursor.timestampMs(), cursor.valueBits());
    }
    return samples;
  }
}
