package io.rafttsdb.promql;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.promql.value.Value.Element;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.testing.SeededTest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** An instant topk or bottomk equals sorting all series, in its order too. */
final class InstantRankingTest {

  private static final double[] VALUES = {Double.NaN, -0.0, 0, 1, 2, Double.NEGATIVE_INFINITY};

  private final PromQl engine = new PromQl(QueryLimits.DEFAULT, EnumSet.noneOf(Feature.class));
  private final MemorySource source = new MemorySource();

  @SeededTest(value = 24, quick = 24)
  void keepsTheFirstOfEachSortedGroup(long seed) {
    Random random = new Random(seed);
    for (int i = 0; i < 60; i++) {
      Labels labels = Labels.of("__name__", "m", "i", "i" + i, "zone", "z" + random.nextInt(6));
      source.add(labels, 0, Double.doubleToRawLongBits(VALUES[random.nextInt(VALUES.length)]));
    }
    long k = seed / 2 % 12;
    int sign = seed % 2 == 0 ? -1 : 1;
    Map<String, List<Element>> groups = new LinkedHashMap<>();
    for (Element each : query("m")) {
      groups.computeIfAbsent(each.labels().get("zone"), _ -> new ArrayList<>()).add(each);
    }
    // Adding zero makes both zeros equal; NaN sorts last.
    Comparator<Element> order = Comparator.comparingDouble(each -> sign * each.value() + 0.0);
    List<Element> expected =
        groups.values().stream().flatMap(group -> group.stream().sorted(order).limit(k)).toList();

    for (String operand : List.of("m", "sort(m)", "m{i=~'.*[5-9]'} or m")) {
      String text = (sign < 0 ? "topk" : "bottomk") + " by (zone) (" + k + ", " + operand + ")";
      assertThat(query(text)).as(text).isEqualTo(expected);
    }
  }

  private List<Element> query(String text) {
    return ((Value.Vector) engine.instant(engine.parse(text), 0, source).value()).elements();
  }
}
