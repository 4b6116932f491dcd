package io.rafttsdb.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.testing.SeededTest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** The shortcuts that order label sets, refs and label values agree with a plain sort. */
final class LabelOrderTest {

  @SeededTest(12)
  void labelSetsAreSortedStablyAndRepeatsAreMarked(long seed) {
    Random random = new Random(seed);
    List<LabelIndex> indexes = List.of(new LabelIndex(), new LabelIndex());
    List<Labels> plain = new ArrayList<>();
    List<byte[][]> shared = new ArrayList<>();
    for (int left = random.nextInt(4000); left > 0; left--) {
      plain.add(labels(random, seed % 2 == 0 ? 2 : 30));
      boolean isUnshared = seed % 3 == 0 && random.nextInt(500) == 0;
      shared.add(indexes.get(isUnshared ? 1 : 0).share(plain.getLast()));
    }
    List<Integer> sorted =
        IntStream.range(0, plain.size()).boxed().sorted(Comparator.comparing(plain::get)).toList();
    int[] expected = new int[sorted.size()];
    for (int i = 0; i < expected.length; i++) {
      int position = sorted.get(i);
      boolean isRepeated = i > 0 && plain.get(position).equals(plain.get(sorted.get(i - 1)));
      expected[i] = isRepeated ? ~position : position;
    }
    BudgetScope budget = BudgetScope.unlimited();

    assertThat(LabelOrder.of(shared.size(), shared::get, budget)).isEqualTo(expected);
    assertThat(budget.usedBytes()).isEqualTo((long) Integer.BYTES * expected.length);
  }

  private static Labels labels(Random random, int values) {
    Labels.Builder labels = new Labels.Builder();
    for (String name : List.of("a", "ab", "b", "é")) {
      if (random.nextInt(3) > 0) {
        int value = random.nextInt(values);
        labels.set(name, value % 7 == 6 ? "é".repeat(60 + value) : Integer.toString(value));
      }
    }
    return labels.build();
  }

  @SeededTest(12)
  void denseAndSparseUnionsAreSortedAndDistinct(long seed) {
    Random random = new Random(seed);
    long first = 1 + random.nextLong(1L << 40);
    List<Refs> sets = new ArrayList<>();
    TreeSet<Long> expected = new TreeSet<>();
    for (int i = 0; i < 20; i++) {
      long[] refs =
          random.longs(random.nextInt(20), first, first + (1L << (2 * seed))).sorted().toArray();
      Arrays.stream(refs).forEach(expected::add);
      sets.add(Refs.ofSorted(refs));
    }
    Refs union = Refs.union(sets, BudgetScope.unlimited());

    assertThat(IntStream.range(0, union.count()).mapToObj(union::get).toList())
        .isEqualTo(List.copyOf(expected));
  }

  @SeededTest(12)
  void sortedValuesFollowAddedAndRemovedSeries(long seed) {
    Random random = new Random(seed);
    LabelIndex index = new LabelIndex();
    Map<Long, String> live = new HashMap<>();
    long nextRef = 1;
    for (int round = 0; round < 6; round++) {
      if (round % 2 == 0) {
        for (int i = 0; i < 600; i++) {
          String value = "v" + random.nextInt(5000);
          live.put(nextRef, value);
          var _ = index.add(nextRef++, Labels.of("a", value));
        }
      } else {
        live.keySet().removeIf(_ -> random.nextInt(4) == 0);
        assertThat(index.removal().step(Long.MAX_VALUE, live::containsKey)).isTrue();
      }
      SortedValues values = index.sortedValues("a", BudgetScope.unlimited());
      List<String> found = IntStream.range(0, values.count()).mapToObj(values::text).toList();
      assertThat(found).isEqualTo(List.copyOf(new TreeSet<>(live.values())));
    }
  }
}
