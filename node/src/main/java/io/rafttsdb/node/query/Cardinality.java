package io.rafttsdb.node.query;

import io.rafttsdb.storage.api.HeadStats.LabelCounts;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Prometheus's top-N cardinality statistics over the Heads of all shards. Computed in one pass over
 * all labels, keeping only the top N.
 */
final class Cardinality {

  record Count(String name, long value) {

    /** With its name, and its slots in the queue and in the sorted copy. */
    long memoryBytes() {
      return 24 + 2 * BudgetScope.SLOT_BYTES + BudgetScope.bytesOf(name);
    }
  }

  private final List<LabelCounts> shards;
  private final BudgetScope budget;
  private final LargestCounts metrics;
  private final LargestCounts values;
  private final LargestCounts bytes;
  private final LargestCounts pairs;
  private long pairCount;

  private Cardinality(List<LabelCounts> shards, int limit, BudgetScope budget) {
    this.shards = shards;
    this.budget = budget;
    this.metrics = new LargestCounts(limit, budget);
    this.values = new LargestCounts(limit, budget);
    this.bytes = new LargestCounts(limit, budget);
    this.pairs = new LargestCounts(limit, budget);
  }

  /** Computes the top {@code limit} entries of each statistic. */
  static Cardinality of(List<LabelCounts> shards, int limit, BudgetScope budget) {
    Cardinality cardinality = new Cardinality(shards, limit, budget);
    try (BudgetScope tree = budget.nested()) {
      TreeSet<String> names = new TreeSet<>();
      for (LabelCounts shard : shards) {
        for (String name : shard.names()) {
          tree.work(1);
          if (names.add(name)) {
            tree.charge(BudgetScope.ENTRY_BYTES + BudgetScope.SLOT_BYTES);
          }
        }
      }
      names.forEach(cardinality::count);
    }
    return cardinality;
  }

  /** Adds up the shards' top lists. The result is approximate if a list was cut short. */
  static Cardinality merged(
      Stream<Count> metrics,
      Stream<Count> pairs,
      Stream<LabelSummary> labels,
      int limit,
      BudgetScope budget) {
    Cardinality merged = new Cardinality(List.of(), limit, budget);
    try (BudgetScope tables = budget.nested()) {
      forEachName(
          metrics, Count::name, tables, (name, counts) -> merged.metrics.add(sum(name, counts)));
      forEachName(
          pairs, Count::name, tables, (name, counts) -> merged.pairs.add(sum(name, counts)));
      forEachName(
          labels,
          LabelSummary::name,
          tables,
          (name, parts) ->
              merged.label(
                  name,
                  LabelSummary.distinctValues(parts),
                  parts.stream().mapToLong(LabelSummary::bytes).sum()));
    }
    return merged;
  }

  private static Count sum(String name, List<Count> counts) {
    return new Count(name, counts.stream().mapToLong(Count::value).sum());
  }

  private static <T> void forEachName(
      Stream<T> items,
      Function<T, String> name,
      BudgetScope budget,
      BiConsumer<String, List<T>> action) {
    Map<String, List<T>> groups = new HashMap<>();
    items.forEach(item -> {
      budget.work(1);
      budget.charge(2 * BudgetScope.ENTRY_BYTES);
      groups.computeIfAbsent(name.apply(item), _ -> new ArrayList<>(1)).add(item);
    });
    groups.forEach(action);
  }

  /** Counts a label over all shards; each value is handled at the first shard that has it. */
  private void count(String name) {
    long[] valuesAndBytes = new long[2];
    for (int i = 0; i < shards.size(); i++) {
      List<LabelCounts> earlier = shards.subList(0, i);
      List<LabelCounts> later = shards.subList(i + 1, shards.size());
      LabelCounts shard = shards.get(i);
      shard.forEachValue(
          name,
          (value, here) -> {
            budget.work(1);
            if (seriesOf(earlier, name, value) == 0) {
              long series = here + seriesOf(later, name, value);
              pair(name, value, series);
              valuesAndBytes[0]++;
              valuesAndBytes[1] += series * LabelSummary.pairBytes(name, value);
            }
          });
    }
    label(name, valuesAndBytes[0], valuesAndBytes[1]);
  }

  private void label(String name, long valueCount, long byteCount) {
    pairCount += valueCount;
    if (valueCount > 0) {
      values.add(new Count(name, valueCount));
      bytes.add(new Count(name, byteCount));
    }
  }

  private static long seriesOf(List<LabelCounts> shards, String name, String value) {
    long series = 0;
    for (LabelCounts shard : shards) {
      series += shard.seriesOf(name, value);
    }
    return series;
  }

  private void pair(String name, String value, long series) {
    if (name.equals(Labels.METRIC_NAME)) {
      metrics.add(new Count(value, series));
    }
    if (pairs.mayTake(series)) {
      pairs.add(new Count(name + "=" + value, series));
    }
  }

  long pairCount() {
    return pairCount;
  }

  List<Count> seriesByMetric() {
    return metrics.sorted();
  }

  List<Count> valuesByLabel() {
    return values.sorted();
  }

  /** Bytes of each label, its name and values counted for each series. */
  List<Count> bytesByLabel() {
    return bytes.sorted();
  }

  List<Count> seriesByPair() {
    return pairs.sorted();
  }
}
