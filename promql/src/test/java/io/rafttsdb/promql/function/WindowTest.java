package io.rafttsdb.promql.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.promql.eval.Budget;
import io.rafttsdb.storage.chunk.XorReader;
import io.rafttsdb.storage.chunk.XorWriter;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.testing.SeededTest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;

final class WindowTest {

  /** Ranges overlap or have gaps between them; samples are read ahead or not. */
  @SeededTest(64)
  void hasTheSamplesOfEachRangeWithoutStaleMarkers(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    TreeMap<Long, Double> samples = new TreeMap<>();
    XorWriter chunk = new XorWriter();
    long timeMs = 0;
    for (int i = 0; i < 150; i++) {
      timeMs += random.nextInt(10) == 0 ? random.nextInt(1, 200) : 15;
      double value = random.nextInt(200) == 0 ? Double.NEGATIVE_INFINITY : i % 40;
      boolean isStale = random.nextInt(100) == 0;
      chunk.append(timeMs, isStale ? Samples.STALE : Double.doubleToRawLongBits(value));
      if (!isStale) {
        samples.put(timeMs, value);
      }
    }
    long rangeMs = random.nextInt(1, 300);
    long stepMs = random.nextInt(1, 300);
    Window window = new Window(new Budget(1, Long.MAX_VALUE, RequestBudget.UNLIMITED).costs());
    window.reset(
        new XorReader(chunk.toBytes(), chunk.count()), seed % 4 == 0 ? Long.MIN_VALUE : timeMs);

    for (long endMs = 0; endMs < timeMs + 2 * rangeMs; endMs += stepMs) {
      window.slide(endMs - rangeMs, endMs, endMs);

      Map<Long, Double> expected = samples.subMap(endMs - rangeMs, false, endMs, true);
      List<Double> values = new ArrayList<>(expected.values());
      assertThat(
              IntStream.range(0, window.size())
                  .mapToObj(i -> Map.entry(window.timeMs(i), window.value(i))))
          .containsExactlyElementsOf(expected.entrySet());
      assertThat(IntStream.range(0, window.dropCount()).map(window::drop).toArray())
          .isEqualTo(
              IntStream.range(1, values.size())
                  .filter(i -> values.get(i) < values.get(i - 1))
                  .toArray());
    }
  }
}
