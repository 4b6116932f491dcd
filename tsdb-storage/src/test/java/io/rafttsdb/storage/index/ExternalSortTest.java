package io.rafttsdb.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.file.ForgetfulDisk;
import io.rafttsdb.storage.index.ExternalSort.Groups;
import io.rafttsdb.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;

final class ExternalSortTest {

  private static final List<Integer> COUNTS = List.of(0, 1, 3_000, 60_000);

  @TempDir private Path directory;

  @SeededTest(8)
  void groupsLikeASortedMapAndLeavesNoFiles(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    long half = random.nextLong();
    long mask = random.nextBoolean() ? -1 : half & random.nextLong();
    long[] keys = random.longs(random.nextInt(1, 2_000)).map(key -> key & mask).toArray();
    Map<Long, List<Integer>> expected = new TreeMap<>(Long::compareUnsigned);
    List<Map.Entry<Long, List<Integer>>> found = new ArrayList<>();
    Path path = directory.resolve("runs");
    try (ExternalSort sort =
        new ExternalSort(
            new ForgetfulDisk(), path, random.nextInt(50, 900), random.nextInt(2, 20))) {
      for (int left = COUNTS.get(Math.floorMod(seed, COUNTS.size())); left > 0; left--) {
        long key = keys[random.nextInt(keys.length)];
        int value = random.nextInt();
        sort.add(key, value);
        expected.computeIfAbsent(key, _ -> new ArrayList<>()).add(value);
      }
      for (Groups groups = sort.sorted(); groups.nextKey(); ) {
        List<Integer> values = new ArrayList<>();
        while (values.size() < groups.count()) {
          values.add(groups.nextValue());
        }
        found.add(Map.entry(groups.key(), values));
      }
    }
    assertThat(found).isEqualTo(List.copyOf(expected.entrySet()));
    assertThat(directory).isEmptyDirectory();
  }
}
