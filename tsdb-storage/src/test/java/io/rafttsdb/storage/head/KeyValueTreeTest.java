package io.rafttsdb.storage.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.model.Labels.Bytewise;
import java.util.List;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class KeyValueTreeTest {
  private static final List<String> LETTERS = List.of("a", "b", "/", "\uFFFD", "\uD83D\uDE00");

  @ParameterizedTest
  @ValueSource(longs = {0, 1, 2})
  void agreesWithASortedMapAndLeavesEarlierTreesAlone(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    NavigableMap<String, KeyValue> model = new TreeMap<>(Bytewise.ORDER);
    KeyValueTree tree = KeyValueTree.EMPTY;
    for (int step = 1; step <= 2_000; step++) {
      KeyValueTree earlier = tree;
      List<KeyValue> before = List.copyOf(model.values());
      String key = text(random, 4);
      if (random.nextInt(3) == 0) {
        model.remove(key);
        tree = tree.without(key);
      } else {
        KeyValue entry = new KeyValue(key, "v", step);
        model.put(key, entry);
        tree = tree.with(entry);
      }
      String prefix = text(random, 3);

      assertThat(tree.size()).isEqualTo(model.size());
      assertThat(tree.get(prefix)).isEqualTo(model.get(prefix));
      assertThat(tree.startingWith(prefix))
          .isEqualTo(
              model.values().stream().filter(each -> each.key().startsWith(prefix)).toList());
      assertThat(earlier.startingWith("")).isEqualTo(before);
    }
  }

  private static String text(SplittableRandom random, int lengthMax) {
    StringBuilder text = new StringBuilder();
    random
        .ints(random.nextInt(lengthMax + 1), 0, LETTERS.size())
        .forEach(i -> text.append(LETTERS.get(i)));
    return text.toString();
  }

  @Test
  void staysBalancedWhenKeysComeAndGoInOrder() {
    KeyValueTree tree = KeyValueTree.EMPTY;
    for (int i = 10_000; i < 30_000; i++) {
      tree = tree.with(new KeyValue("k" + i, "v", 1)).without("k" + (i - 1_000));
    }

    assertThat(tree.size()).isEqualTo(1_000);
    assertThat(tree.height()).isLessThanOrEqualTo(14); // 1.44 log2 n
  }
}
