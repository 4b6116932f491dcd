package io.rafttsdb.storage.head;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Images that are large enough to be loaded by several threads. */
class LargeImageTest {

  private static final int SERIES = 9_000;
  private static final int STEP_MS = 1_000;

  @TempDir private Path directory;

  /** Series of different lengths, so that their open chunks are in all states. */
  private static void append(Head head, int firstStep, int stepsMin, int index) {
    SplittableRandom random = new SplittableRandom(index);
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int series = 0; series < SERIES; series++) {
      batch.series(Labels.of("n", "series-" + (10_000 + series)));
      for (int step = 0; step < stepsMin + series % 60; step++) {
        long timeMs = (long) (firstStep + step) * STEP_MS + random.nextInt(2);
        batch.sample(timeMs, Double.doubleToRawLongBits(random.nextInt(100)));
      }
    }
    head.append(batch.build());
    head.publish(index);
  }

  private Head filled(TestChunks chunks) throws IOException {
    Head head = new Head(chunks.store(directory.resolve("chunks")));
    head.configure(new Settings(7_200_000, 0));
    append(head, 0, 125, 1);
    int _ = head.flushChunks();
    return head;
  }

  private static byte[] hash(Head head) {
    try (HeadSnapshot snapshot = head.snapshot()) {
      return ImageWriter.hash(snapshot);
    }
  }

  @ParameterizedTest
  @EnumSource
  void theLoadedHeadGoesOnAsTheOriginal(TestChunks chunks) throws IOException {
    try (Head head = filled(chunks);
        HeadSnapshot snapshot = head.snapshot();
        Head loaded = chunks.reread(snapshot, directory.resolve("snapshot"))) {
      assertThat(hash(loaded)).isEqualTo(hash(head));
      append(head, 200, 40, 2);
      append(loaded, 200, 40, 2);
      assertThat(hash(loaded)).isEqualTo(hash(head));
      assertThat(loaded.published().stats()).isEqualTo(head.published().stats());
    }
  }

  @Test
  void theFirstDamageIsReportedWhicheverThreadFindsIt() throws IOException {
    try (Head head = filled(TestChunks.IN_MEMORY);
        HeadSnapshot snapshot = head.snapshot()) {
      TestChunks.IN_MEMORY.reread(snapshot, directory.resolve("snapshot")).close();
    }
    Path image = directory.resolve("snapshot").resolve("image");
    String bytes = Files.readString(image, ISO_8859_1);
    Files.writeString(
        image,
        bytes.replace("series-14000", "series-10001").replace("series-15200", "series-10002"),
        ISO_8859_1);

    assertThatThrownBy(() -> ImageReader.read(image))
        .isInstanceOf(CorruptFile.class)
        .hasMessageContainingAll("each label set once", "series-10001");
  }
}
