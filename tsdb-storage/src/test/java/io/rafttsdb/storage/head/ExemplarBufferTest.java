package io.rafttsdb.storage.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.head.ExemplarBuffer.ExemplarSlice;
import io.rafttsdb.storage.head.ExemplarBuffer.Verdict;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SeriesExemplar;
import io.rafttsdb.testing.SeededTest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  /** Slices taken at any moment stay what they were, over many copies of the array. */
  @SeededTest(10)
  void keepsTheNewestExemplars(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    int max = random.nextInt(1, 3_000);
    ExemplarBuffer bounded = new ExemplarBuffer(max, Long.MAX_VALUE);
    List<SeriesExemplar> stored = new ArrayList<>();
    Map<ExemplarSlice, List<SeriesExemplar>> slices = new HashMap<>();
    for (int i = 0; i < 4_000; i++) {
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

  private static TenantSettings tenants(int exemplarsMax) {
    return new TenantSettings("tenant", TenantSettings.NONE.limits(), 10, 8192, exemplarsMax);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 8_000})
  void aTenantsFloodEvictsOnlyItsOwn(int labelBytes) {
    Labels quiet = Labels.of("tenant", "x");
    TenantSettings tenants = tenants(10_000);
    int shards = 10;
    assertThat(buffer.add(quiet, exemplar(1, 1), shards, tenants)).isEqualTo(Verdict.STORED);
    for (int i = 0; i < 2 * ExemplarBuffer.EXEMPLARS_MAX / shards; i++) {
      Verdict _ =
          buffer.add(
              Labels.of("n", "n".repeat(labelBytes) + i, "tenant", "y"),
              exemplar(1, 1),
              shards,
              tenants);
    }
    assertThat(all(buffer.slice()))
        .startsWith(new SeriesExemplar(quiet, exemplar(1, 1)))
        .hasSizeBetween(50, 1_001);
    assertThat(buffer.slice().bytes()).isLessThan(ExemplarBuffer.BYTES_MAX / shards / 9);
  }

  /** The label is set late, the limit changes, and the buffer is rebuilt as from an image. */
  @SeededTest(10)
  void keepsTheNewestOfEachTenantAndOfAll(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    int max = random.nextInt(1, 200);
    ExemplarBuffer bounded = new ExemplarBuffer(max, ExemplarBuffer.BYTES_MAX);
    TenantSettings tenants = TenantSettings.NONE;
    List<SeriesExemplar> kept = new ArrayList<>();
    Map<ExemplarSlice, List<SeriesExemplar>> slices = new HashMap<>();
    for (int i = 1; i < 3_000; i++) {
      if (i % 300 == 0) {
        tenants = tenants(random.nextInt(1, 60));
      }
      if (random.nextInt(200) == 0) {
        bounded = new ExemplarBuffer(max, ExemplarBuffer.BYTES_MAX);
        for (SeriesExemplar each : kept) {
          assertThat(bounded.add(each.series(), each.exemplar())).isEqualTo(Verdict.STORED);
        }
      }
      String tenant = "t".repeat(random.nextInt(random.nextInt(1, 7)));
      Labels series = UP.toBuilder().set("n", "" + random.nextInt(5)).set("tenant", tenant).build();
      assertThat(bounded.add(series, exemplar(i, 1), 1, tenants)).isEqualTo(Verdict.STORED);
      kept.add(new SeriesExemplar(series, exemplar(i, 1)));
      for (List<SeriesExemplar> own :
          kept.stream()
              .collect(Collectors.groupingBy(each -> each.series().get("tenant")))
              .values()) {
        kept.removeAll(own.subList(0, Math.max(0, own.size() - tenants.exemplarsMax())));
      }
      kept.subList(0, Math.max(0, kept.size() - max)).clear();
      slices.put(bounded.slice(), List.copyOf(kept));
    }
    slices.forEach(
        (slice, expected) -> assertThat(all(slice)).isEqualTo(expected).hasSize(slice.count()));
  }
}
