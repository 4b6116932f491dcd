package io.rafttsdb.storage.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.head.ExemplarBuffer.ExemplarSlice;
import io.rafttsdb.storage.head.ExemplarBuffer.SeriesExemplar;
import io.rafttsdb.storage.head.ExemplarBuffer.Verdict;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.testing.SeededTest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ExemplarBufferTest {

  private static final Labels UP = Labels.of("__name__", "up");
  private static final Labels DOWN = Labels.of("__name__", "down");

  private final ExemplarBuffer buffer = new ExemplarBuffer();

  private static Exemplar exemplar(long timestampMs, double value, String... labels) {
    return new Exemplar(Labels.of(labels), timestampMs, Double.doubleToRawLongBits(value));
  }

  private static List<SeriesExemplar> all(ExemplarSlice slice) {
    List<SeriesExemplar> all = new ArrayList<>();
    slice.forEach(all::add);
    return all;
  }

  @Test
  void exemplarsAreOrderedByTimeThenValueThenLabels() {
    assertThat(buffer.add(UP, exemplar(10, 1, "a", "b"))).isEqualTo(Verdict.STORED);
    assertThat(buffer.add(UP, exemplar(10, 1, "a", "b"))).isEqualTo(Verdict.REPEATED);
    assertThat(buffer.add(UP, exemplar(10, 1, "a", "a"))).isEqualTo(Verdict.OUT_OF_ORDER);
    assertThat(buffer.add(UP, exemplar(10, 1, "a", "c"))).isEqualTo(Verdict.STORED);
    assertThat(buffer.add(UP, exemplar(10, 0, "a", "d"))).isEqualTo(Verdict.OUT_OF_ORDER);
    assertThat(buffer.add(UP, exemplar(10, Double.NaN))).isEqualTo(Verdict.STORED);
    assertThat(buffer.add(UP, exemplar(10, Double.NaN))).isEqualTo(Verdict.REPEATED);
    assertThat(buffer.add(UP, exemplar(9, 5))).isEqualTo(Verdict.OUT_OF_ORDER);
    assertThat(buffer.add(DOWN, exemplar(9, 5))).isEqualTo(Verdict.STORED);
    assertThat(buffer.slice().count()).isEqualTo(4);
  }

  @Test
  void labelsOfMoreThan128CharactersAreTooLong() {
    assertThat(buffer.add(UP, exemplar(1, 1, "é", "\uD83D\uDE00".repeat(127))))
        .isEqualTo(Verdict.STORED);
    assertThat(buffer.add(UP, exemplar(2, 1, "é", "\uD83D\uDE00".repeat(126), "b", "c")))
        .isEqualTo(Verdict.TOO_LONG);
    assertThat(buffer.slice().count()).isEqualTo(1);
  }

  @Test
  void aSeriesStartsOverOnceItsExemplarsAreEvicted() {
    ExemplarBuffer two = new ExemplarBuffer(2, ExemplarBuffer.BYTES_MAX);
    assertThat(two.add(UP, exemplar(100, 1))).isEqualTo(Verdict.STORED);
    assertThat(two.add(DOWN, exemplar(1, 1))).isEqualTo(Verdict.STORED);
    assertThat(two.add(UP, exemplar(50, 1))).isEqualTo(Verdict.OUT_OF_ORDER);
    assertThat(two.add(DOWN, exemplar(2, 1))).isEqualTo(Verdict.STORED);
    assertThat(two.add(UP, exemplar(50, 1))).isEqualTo(Verdict.STORED);
    assertThat(all(two.slice()))
        .containsExactly(
            new SeriesExemplar(DOWN, exemplar(2, 1)), new SeriesExemplar(UP, exemplar(50, 1)));
  }

  @Test
  void longLabelsOfSeriesCountForTheLimitOfBytes() {
    ExemplarBuffer small = new ExemplarBuffer(1000, 10_000);
    for (int i = 0; i < 100; i++) {
      Labels series = Labels.of("__name__", "x".repeat(i % 2 == 0 ? 3_000 : 20) + i);
      assertThat(small.add(series, exemplar(i, 1))).isEqualTo(Verdict.STORED);
      assertThat(small.slice().bytes()).isLessThanOrEqualTo(10_000);
    }
    assertThat(small.slice().count()).isBetween(4, 7);
    assertThat(small.add(Labels.of("__name__", "y".repeat(50_000)), exemplar(1, 1)))
        .isEqualTo(Verdict.STORED);
    assertThat(small.slice().count()).isEqualTo(1);
  }

  /** Slices taken at any moment stay what they were, over many borders of arrays. */
  @SeededTest(10)
  void keepsTheNewestExemplars(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    int max = random.nextInt(1, 3 * ExemplarSlice.BLOCK);
    ExemplarBuffer bounded = new ExemplarBuffer(max, Long.MAX_VALUE);
    List<SeriesExemplar> stored = new ArrayList<>();
    Map<ExemplarSlice, List<SeriesExemplar>> slices = new HashMap<>();
    for (int i = 0; i < 4 * ExemplarSlice.BLOCK; i++) {
      Labels series = Labels.of("__name__", "m" + random.nextInt(10));
      Exemplar exemplar = exemplar(i, 1, "n", "" + i);
      assertThat(bounded.add(series, exemplar)).isEqualTo(Verdict.STORED);
      stored.add(new SeriesExemplar(series, exemplar));
      if (random.nextInt(100) == 0) {
        List<SeriesExemplar> kept = stored.subList(Math.max(0, stored.size() - max), stored.size());
        slices.put(bounded.slice(), List.copyOf(kept));
      }
    }
    assertThat(slices).isNotEmpty();
    slices.forEach((slice, expected) -> assertThat(all(slice)).isEqualTo(expected));
  }
}
