package io.rafttsdb.storage.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A delete gives back the memory of the series that it leaves without samples in the Head. */
final class DeletedSeriesTest {

  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final long STEP_MS = 15_000;

  @TempDir private Path directory;
  private long index;

  private Head head(int clusterVersion, ChunkStore chunks) {
    Head head = new Head(1 << 10, chunks);
    head.configure(new Settings(RANGE_MS, 0));
    for (int version = ClusterVersions.NONE + 1; version <= clusterVersion; version++) {
      assertThat(head.raiseClusterVersion(version)).isTrue();
    }
    head.publish(++index);
    return head;
  }

  private static Labels labels(String metric, int id) {
    return Labels.of("__name__", metric, "id", "" + id);
  }

  private static List<Matcher> named(String metric) {
    return List.of(new Matcher(Matcher.Type.EQUAL, "__name__", metric));
  }

  private static SampleBatch batch(String metric, int series, long fromMs, int samples) {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int id = 0; id < series; id++) {
      batch.series(labels(metric, id));
      for (int i = 0; i < samples; i++) {
        batch.sample(fromMs + i * STEP_MS, Double.doubleToLongBits(i * 37 % 11));
      }
    }
    return batch.build();
  }

  private void append(Head head, SampleBatch batch) {
    assertThat(head.append(batch)).isInstanceOf(AppendResult.Applied.class);
    head.publish(++index);
  }

  private void delete(Head head, String metric, long fromMs) {
    head.delete(named(metric), fromMs, Long.MAX_VALUE);
    head.publish(++index);
  }

  /** The times of all samples, by series. */
  private static Map<String, List<Long>> read(Head head) {
    Map<String, List<Long>> all = new TreeMap<>();
    Selection every = new Selection(List.of(), Long.MIN_VALUE, Long.MAX_VALUE);
    try (var selected =
        new HeadQuerier(head).select(List.of(every), Integer.MAX_VALUE, BudgetScope.unlimited())) {
      for (HeadSeriesView series : selected.series().getFirst()) {
        for (SampleCursor samples = series.samples(); samples.next(); ) {
          all.computeIfAbsent(series.labels().toString(), _ -> new ArrayList<>())
              .add(samples.timestampMs());
        }
      }
    }
    return all;
  }

  @Test
  void theDeleteOfASeriesThatWaitsForItsBlockHidesNothingOfItsSuccessor() {
    Head head = head(ClusterVersions.LATE_SAMPLES, ChunkStore.MEMORY);
    append(head, batch("again", 1, RANGE_MS - 3 * STEP_MS, 3));
    append(head, batch("other", 1, RANGE_MS, 300));
    head.delete(named("again"), RANGE_MS - STEP_MS, RANGE_MS + STEP_MS);
    head.publish(++index);
    append(head, batch("again", 1, RANGE_MS, 2));
    head.delete(named("again"), RANGE_MS - STEP_MS, RANGE_MS + STEP_MS);
    assertThat(head.cut(RANGE_MS, new Ulid(1, 1))).isInstanceOf(CutResult.Done.class);
    head.publish(++index);
    delete(head, "again", RANGE_MS - STEP_MS);

    append(head, batch("again", 1, RANGE_MS, 2));

    assertThat(read(head).get(labels("again", 0).toString()))
        .containsExactly(
            RANGE_MS - 3 * STEP_MS, RANGE_MS - 2 * STEP_MS, RANGE_MS, RANGE_MS + STEP_MS);
  }

  @Test
  void theyAreNotCountedWhileTheIndexStillHasThem() {
    Head head = head(ClusterVersions.LATE_SAMPLES, ChunkStore.MEMORY);
    append(head, batch("kept", 3, 10 * RANGE_MS, 1));
    append(head, batch("gone", 50_000, 10 * RANGE_MS, 1));

    delete(head, "gone", Long.MIN_VALUE);

    assertThat(head.contents.index.valueCount("id")).isGreaterThan(3);
    var counts = new HeadQuerier(head).labelCounts();
    Map<String, Long> seriesById = new TreeMap<>();
    counts.forEachValue("id", seriesById::put);
    assertThat(seriesById).isEqualTo(Map.of("0", 1L, "1", 1L, "2", 1L));
    assertThat(counts.seriesOf("__name__", "gone")).isZero();
  }

  @Test
  void nothingOfThemStaysInMemoryWhetherTheirChunksWereFlushedOrQueued() throws IOException {
    Head head =
        head(ClusterVersions.LATE_SAMPLES, TestChunks.ON_DISK.store(directory.resolve("c")));
    append(head, batch("kept", 10, 10 * RANGE_MS + 1, 300));
    int _ = head.flushChunks();
    long keptBytes = head.memoryBytes();
    var keptStats = new HeadQuerier(head).stats();
    append(head, batch("gone", 5_000, 10 * RANGE_MS, 150));
    int _ = head.flushChunks();
    append(head, batch("gone", 5_000, 10 * RANGE_MS + 150 * STEP_MS, 150));
    append(head, batch("gone", 5_100, 0, 3));
    long ref = head.refOf(labels("gone", 0));

    delete(head, "gone", Long.MIN_VALUE);
    int _ = head.flushChunks();
    for (int i = 0; i < 100; i++) {
      head.publish(++index);
    }

    assertThat(head.memoryBytes()).isEqualTo(keptBytes);
    assertThat(new HeadQuerier(head).stats()).isEqualTo(keptStats);
    assertThat(head.contents.table.seriesCount()).isEqualTo(10);
    assertThat(head.contents.index.valueCount("id")).isEqualTo(10);
    assertThat(head.published().deletes().isEmpty()).isTrue();
    SampleBatch.Builder byRef = new SampleBatch.Builder();
    byRef.series(ref).sample(11 * RANGE_MS, 0);
    assertThat(head.append(byRef.build())).isEqualTo(new AppendResult.UnknownRef(ref));
  }

  @Test
  void theyKeepTheirRefsAtAnOlderClusterVersion() {
    Head head = head(ClusterVersions.LATE_SAMPLES - 1, ChunkStore.MEMORY);
    append(head, batch("gone", 1, 0, 3));

    delete(head, "gone", Long.MIN_VALUE);

    assertThat(head.refOf(labels("gone", 0))).isEqualTo(1);
  }

  @Test
  void anEarlierSnapshotStillHasThem() {
    Head head = head(ClusterVersions.LATE_SAMPLES, ChunkStore.MEMORY);
    append(head, batch("gone", 3, 0, 300));
    try (HeadSnapshot snapshot = head.snapshot()) {
      byte[] hash = ImageWriter.hash(snapshot);

      delete(head, "gone", Long.MIN_VALUE);
      head.publish(++index);

      assertThat(head.contents.table.seriesCount()).isZero();
      assertThat(ImageWriter.hash(snapshot)).isEqualTo(hash);
    }
  }

  @Test
  void aQuerySeesAllOfTheirSamplesOrOnlyThoseThatWereCutOff() throws Exception {
    for (int round = 0; round < 20; round++) {
      Head head = head(ClusterVersions.LATE_SAMPLES, ChunkStore.MEMORY);
      append(head, batch("gone", 200, RANGE_MS - 10 * STEP_MS, 300));
      assertThat(head.cut(RANGE_MS, new Ulid(1, 1))).isInstanceOf(CutResult.Done.class);
      head.publish(++index);
      append(head, batch("gone", 200, RANGE_MS + 1, 1));
      AtomicBoolean isDone = new AtomicBoolean();
      CompletableFuture<Void> begun = new CompletableFuture<>();
      CompletableFuture<Void> reader =
          CompletableFuture.runAsync(() -> {
            begun.complete(null);
            do {
              assertThat(read(head).values().stream().mapToInt(List::size).sum())
                  .isIn(200 * 301, 200 * 10);
            } while (!isDone.get());
          });
      begun.get();

      delete(head, "gone", RANGE_MS);

      isDone.set(true);
      reader.get();
      assertThat(new HeadQuerier(head).stats().seriesCount()).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void aReplicaFromAnImageGoesOnAlikeAndNoOtherSampleIsLost(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    Head head =
        head(ClusterVersions.LATE_SAMPLES, TestChunks.ON_DISK.store(directory.resolve("c")));
    Head restored = reread(head);
    Map<String, TreeSet<Long>> model = new TreeMap<>();
    long nowMs = 10 * RANGE_MS;
    for (int step = 0; step < 150; step++) {
      String metric = "m" + random.nextInt(4);
      int kind = random.nextInt(10);
      List<Head> both = List.of(head, restored);
      if (kind < 6) {
        long fromMs = kind == 0 ? nowMs - random.nextLong(3 * RANGE_MS) : nowMs;
        int samples = kind == 0 ? 2 : random.nextInt(1, 200);
        SampleBatch batch = batch(metric, 1, fromMs, samples);
        both.forEach(each -> each.append(batch));
        for (int i = 0; i < samples; i++) {
          model
              .computeIfAbsent(labels(metric, 0).toString(), _ -> new TreeSet<>())
              .add(fromMs + i * STEP_MS);
        }
        nowMs += samples * STEP_MS;
      } else if (kind < 8) {
        long fromMs = random.nextBoolean() ? head.cutUpToMs() : nowMs - random.nextLong(RANGE_MS);
        both.forEach(each -> each.delete(named(metric), fromMs, Long.MAX_VALUE));
        model.getOrDefault(labels(metric, 0).toString(), new TreeSet<>()).tailSet(fromMs).clear();
      } else {
        long upToMs = (nowMs / RANGE_MS - 1) * RANGE_MS;
        Ulid ulid = new Ulid(1, step);
        for (Head each : both) {
          for (ImmutableHeadRange range : new HeadQuerier(each).waiting()) {
            assertThat(each.built(range.ulid())).isTrue();
          }
          var _ = each.cut(upToMs, ulid);
        }
      }
      head.publish(++index);
      restored.publish(index);
      if (random.nextBoolean()) {
        int _ = head.flushChunks();
      }

      model.values().removeIf(TreeSet::isEmpty);
      Map<String, List<Long>> expected = new TreeMap<>();
      model.forEach((series, times) -> expected.put(series, List.copyOf(times)));
      assertThat(read(head)).isEqualTo(expected);
      assertThat(read(restored)).isEqualTo(expected);
      assertThat(hash(restored)).isEqualTo(hash(head));
      assertThat(restored.published().stats()).isEqualTo(head.published().stats());
      assertThat(restored.published().late()).isEqualTo(head.published().late());
      if (random.nextInt(4) == 0) {
        restored.close();
        restored = reread(head);
        assertThat(restored.memoryBytes()).isEqualTo(head.memoryBytes());
      }
    }
  }

  private Head reread(Head head) throws IOException {
    try (HeadSnapshot snapshot = head.snapshot()) {
      return TestChunks.ON_DISK.reread(snapshot, directory.resolve("image" + index));
    }
  }

  private static byte[] hash(Head head) {
    try (HeadSnapshot snapshot = head.snapshot()) {
      return ImageWriter.hash(snapshot);
    }
  }
}
