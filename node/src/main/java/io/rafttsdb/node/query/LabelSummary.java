package io.rafttsdb.node.query;

import io.rafttsdb.storage.api.HeadStats.LabelCounts;
import io.rafttsdb.storage.model.BudgetScope;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.TreeSet;

/**
 * The values of one label in one shard. Shards share values, so their counts can't be added. The
 * union is estimated from the smallest hashes instead (a "k minimum values" sketch).
 */
record LabelSummary(String name, long values, long bytes, List<Long> smallestHashes) {

  /** Up to so many values of a label are counted exactly; more with a standard error of 3%. */
  private static final int HASHES_MAX = 1_024;

  private static final int HASH_BYTES = 32;

  /** The length prefixes of a name and a value, which Prometheus stores in each series. */
  private static final int LENGTHS_BYTES = 2;

  static LabelSummary of(String name, LabelCounts counts, BudgetScope budget) {
    TreeSet<Long> smallest = new TreeSet<>();
    long[] valuesAndBytes = new long[2];
    counts.forEachValue(
        name,
        (value, series) -> {
          budget.workOn(value);
          valuesAndBytes[0]++;
          valuesAndBytes[1] += series * pairBytes(name, value);
          keepIfSmall(hash(value), smallest);
        });
    budget.charge(2L * BudgetScope.ENTRY_BYTES + (long) HASH_BYTES * smallest.size());
    return new LabelSummary(name, valuesAndBytes[0], valuesAndBytes[1], List.copyOf(smallest));
  }

  /** The bytes that a label takes in one series. */
  static int pairBytes(String name, String value) {
    return utf8Length(name) + utf8Length(value) + LENGTHS_BYTES;
  }

  private static int utf8Length(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  static long distinctValues(List<LabelSummary> shards) {
    TreeSet<Long> smallest = new TreeSet<>();
    shards.forEach(shard -> shard.smallestHashes.forEach(hash -> keepIfSmall(hash, smallest)));
    if (smallest.size() < HASHES_MAX) {
      return smallest.size();
    }
    long estimate = Math.round((HASHES_MAX - 1) * 0x1p63 / smallest.last());
    LongSummaryStatistics counts =
        shards.stream().mapToLong(LabelSummary::values).summaryStatistics();
    return Math.clamp(estimate, counts.getMax(), counts.getSum());
  }

  private static void keepIfSmall(long hash, TreeSet<Long> smallest) {
    if ((smallest.size() < HASHES_MAX || hash < smallest.last())
        && smallest.add(hash)
        && smallest.size() > HASHES_MAX) {
      smallest.pollLast();
    }
  }

  /** Returns a hash of 63 bits that is the same on all nodes. */
  private static long hash(String value) {
    long multiplier = 0x9e3779b97f4a7c15L;
    long hash = multiplier;
    for (int i = 0; i < value.length(); i++) {
      hash = (hash ^ value.charAt(i)) * multiplier;
      hash ^= hash >>> 32;
    }
    return (hash * multiplier) >>> 1;
  }
}
