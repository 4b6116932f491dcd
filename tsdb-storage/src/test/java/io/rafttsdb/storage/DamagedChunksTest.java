package io.rafttsdb.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.QueryFailure.UnreadableChunks;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.ForgetfulDisk;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.shard.ChunksHead;
import io.rafttsdb.testing.SeededTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damage in files of full chunks gives errors, never other samples or another verdict. */
class DamagedChunksTest {

  private static final long T0 = 1_700_000_000_000L;
  private static final int SAMPLES = 1000;
  private static final int SERIES = 3;
  private static final Selection ALL = new Selection(List.of(), 0, Long.MAX_VALUE);

  @TempDir private Path directory;
  private Shard tsdb = new Shard();

  /** Of the mark that ends a file (docs/format/chunks-head.md). */
  private static final int END_BYTES = 30;

  @BeforeEach
  void fill() throws IOException {
    tsdb = Shards.empty(chunks());
    tsdb.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
    for (int i = 0; i < SAMPLES; i++) {
      SampleBatch.Builder batch = new SampleBatch.Builder();
      for (int series = 0; series < SERIES; series++) {
        batch.series(labels(series)).sample(T0 + i * 1000L, i * 10L + series);
      }
      tsdb.append(batch.build());
      tsdb.publish(i);
    }
    assertThat(tsdb.flushChunks()).isEqualTo(SERIES * (SAMPLES / 120));
  }

  @AfterEach
  void close() throws IOException {
    tsdb.close();
  }

  private ChunksHead chunks() {
    return new ChunksHead(
        new ForgetfulDisk(), directory.resolve("chunks_head"), 1 << 20, Runnable::run);
  }

  private static Labels labels(int series) {
    return Labels.of("__name__", "m", "series", String.valueOf(series));
  }

  private Path snapshot() throws IOException {
    Path snapshot = Files.createDirectory(directory.resolve("snapshot"));
    try (ShardSnapshot state = tsdb.snapshot()) {
      Shards.writeHead(state, snapshot);
    }
    return snapshot;
  }

  private static Path onlyFileIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).toList().getFirst();
    }
  }

  /** Writes over the file itself, as a disk does that fails. */
  private static void damage(Path file, SplittableRandom random) throws IOException {
    damage(file, 0, (int) Files.size(file), random);
  }

  /** Only in [from, to). */
  private static void damage(Path file, int from, int to, SplittableRandom random)
      throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    int start = random.nextInt(from, to);
    int end = Math.min(to, start + 1 + random.nextInt(3));
    for (int i = start; i < end; i++) {
      bytes[i] ^= (byte) random.nextInt(1, 256);
    }
    Files.write(file, bytes, StandardOpenOption.WRITE);
  }

  /** Samples of a series, all of them checked. */
  private static int check(SeriesView view) {
    int series = Integer.parseInt(view.labels().get("series"));
    int count = 0;
    for (SampleCursor cursor = view.samples(); cursor.next(); count++) {
      assertThat(cursor.timestampMs()).isEqualTo(T0 + count * 1000L);
      assertThat(cursor.valueBits()).isEqualTo(count * 10L + series);
    }
    return count;
  }

  @Test
  void whatIsOnDiskIsAnsweredLikeWhatIsInMemory() throws IOException {
    Path snapshot = snapshot();
    assertThat(Files.size(snapshot.resolve("head"))).isLessThan(3000);
    tsdb.close();
    tsdb = Shards.load(snapshot, chunks());
    try (SelectedSeries selected = tsdb.select(List.of(ALL), SERIES)) {
      assertThat(selected.series().getFirst()).hasSize(SERIES);
      assertThat(selected.series().getFirst()).allMatch(view -> check(view) == SAMPLES);
    }
  }

  @Test
  void aClosedCaptureCannotBeRead() {
    List<SeriesView> views;
    try (SelectedSeries selected = tsdb.select(List.of(ALL), SERIES)) {
      views = selected.series().getFirst();
    }
    assertThatThrownBy(() -> check(views.getFirst()))
        .isInstanceOf(UnreadableChunks.class)
        .hasMessageContaining("closed");
  }

  @SeededTest(16)
  void aDamagedFileIsRefusedByALoad(long seed) throws IOException {
    Path snapshot = snapshot();
    tsdb.close();
    Path file = onlyFileIn(snapshot.resolve("chunks_head"));
    damage(file, 0, (int) Files.size(file) - END_BYTES, new SplittableRandom(seed));
    assertThatThrownBy(() -> Shards.load(snapshot, chunks()))
        .as("seed %d", seed)
        .isInstanceOf(CorruptFile.class);
  }

  /** It holds no sample, and whether one lacks is known from the image of the Head. */
  @SeededTest(16)
  void loadingRewritesADamagedEndMarker(long seed) throws IOException {
    Path snapshot = snapshot();
    tsdb.close();
    Path file = onlyFileIn(snapshot.resolve("chunks_head"));
    int size = (int) Files.size(file);
    damage(file, size - END_BYTES, size, new SplittableRandom(seed));
    tsdb = Shards.load(snapshot, chunks());
    try (SelectedSeries selected = tsdb.select(List.of(ALL), SERIES)) {
      assertThat(selected.series().getFirst()).hasSize(SERIES);
      assertThat(selected.series().getFirst())
          .as("seed %d", seed)
          .allMatch(view -> check(view) == SAMPLES);
    }
  }

  @Test
  void loadingFailsIfAFileIsMissing() throws IOException {
    Path snapshot = snapshot();
    tsdb.close();
    Files.delete(onlyFileIn(snapshot.resolve("chunks_head")));
    assertThatThrownBy(() -> Shards.load(snapshot, chunks()))
        .isInstanceOf(CorruptFile.class)
        .hasMessageContaining("24 chunks");
    assertThatThrownBy(() -> Shards.load(snapshot.resolve("head")))
        .isInstanceOf(CorruptFile.class)
        .hasMessageContaining("has no head chunk files");
  }

  @Test
  void theFileOfAnotherShardIsRefusedByALoad() throws IOException {
    Path snapshot = snapshot();
    tsdb.close();
    Path other = directory.resolve("other");
    try (Shard another =
        Shards.empty(new ChunksHead(new ForgetfulDisk(), other, 1 << 20, Runnable::run))) {
      another.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
      for (int i = 0; i < SAMPLES; i++) {
        another.append(
            new SampleBatch.Builder().series(labels(0)).sample(T0 + i * 1000L, -i).build());
        another.publish(i);
      }
      assertThat(another.flushChunks()).isEqualTo(SAMPLES / 120);
      Path into = Files.createDirectory(directory.resolve("into"));
      Shards.writeHead(another.snapshot(), into);
      Path file = onlyFileIn(snapshot.resolve("chunks_head"));
      Files.delete(file);
      Files.copy(onlyFileIn(into.resolve("chunks_head")), file);
    }
    assertThatThrownBy(() -> Shards.load(snapshot, chunks())).isInstanceOf(CorruptFile.class);
  }

  @SeededTest(16)
  void aQueryThatTouchesDamageFails(long seed) throws IOException {
    damage(onlyFileIn(directory.resolve("chunks_head")), new SplittableRandom(seed));
    int failed = 0;
    try (SelectedSeries selected = tsdb.select(List.of(ALL), SERIES)) {
      for (SeriesView view : selected.series().getFirst()) {
        try {
          assertThat(check(view)).isEqualTo(SAMPLES);
        } catch (UnreadableChunks e) {
          assertThat(e).hasCauseInstanceOf(CorruptFile.class);
          failed++;
        }
      }
    }
    assertThat(failed).isLessThanOrEqualTo(2);
    try (SelectedSeries newest =
        tsdb.select(List.of(new Selection(List.of(), T0 + 960_000, Long.MAX_VALUE)), SERIES)) {
      for (SeriesView view : newest.series().getFirst()) {
        assertThat(view.samples().next()).as("the open chunk is in memory").isTrue();
      }
    }
  }

  @Test
  void theDuplicateCheckReadsFromDiskAndFailsOnCorruption() throws IOException {
    assertThat(repeat(100, 1000)).isEqualTo(new AppendResult.Applied(0, 1, 0, List.of()));
    assertThat(repeat(100, 77))
        .isInstanceOfSatisfying(
            AppendResult.Applied.class,
            refused -> {
              assertThat(refused.refusedCount()).isEqualTo(1);
            });
    Path file = onlyFileIn(directory.resolve("chunks_head"));
    byte[] zeros = new byte[(int) Files.size(file)];
    Files.write(file, zeros, StandardOpenOption.WRITE);
    assertThatThrownBy(() -> repeat(300, 3000))
        .isInstanceOf(UncheckedIOException.class)
        .hasCauseInstanceOf(CorruptFile.class);
  }

  private AppendResult repeat(int i, long bits) {
    return tsdb.append(
        new SampleBatch.Builder().series(labels(0)).sample(T0 + i * 1000L, bits).build());
  }
}
