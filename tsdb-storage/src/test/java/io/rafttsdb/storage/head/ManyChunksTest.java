package io.rafttsdb.storage.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.head.HeadQuerier.SelectedHeadSeries;
import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.BucketLayout.BucketSpans;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.IntegerHistogram;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A series of very many chunks: one a sample, where a client resets its histogram each time. */
class ManyChunksTest {

  private static final int RANGE_MS = 30_000;

  private static final IntegerHistogram RESET =
      new IntegerHistogram(
          BucketLayout.exponential(0, 0, BucketSpans.of(0, 1), BucketSpans.NONE),
          CounterResetHint.RESET,
          1,
          0,
          0,
          new long[] {1},
          new long[0]);

  @TempDir private Path directory;

  /** Appends a sample a millisecond. */
  private static void append(Head head, int startMs, int endMs) {
    SampleBatch.Builder batch = new SampleBatch.Builder().series(Labels.of("n", "m"));
    for (int timestampMs = startMs; timestampMs < endMs; timestampMs++) {
      batch.histogram(timestampMs, RESET);
    }
    head.append(batch.build());
  }

  private static void cut(Head head) {
    assertThat(head.cut(RANGE_MS, new Ulid(1, 1))).isInstanceOf(CutResult.Done.class);
    head.publish(1);
  }

  @ParameterizedTest
  @EnumSource
  void manyChunksSurviveAFlushAndAnImageRoundTrip(TestChunks chunks) throws IOException {
    int endMs = 2 * RANGE_MS;
    try (Head head = new Head(chunks.store(directory.resolve("chunks")))) {
      head.configure(new Settings(RANGE_MS, 0));
      append(head, 0, endMs);
      cut(head);

      assertThat(head.flushChunks()).isEqualTo(chunks == TestChunks.ON_DISK ? endMs - 1 : 0);

      try (HeadSnapshot snapshot = head.snapshot();
          Head loaded = chunks.reread(snapshot, directory.resolve("snapshot"))) {
        assertThat(loaded.published().stats()).isEqualTo(head.published().stats());
        assertThat(loaded.published().parts().getFirst().sampleCount()).isEqualTo(RANGE_MS);
      }
    }
  }

  @Test
  void oldChunksAreReadWithThoseOfARecreatedSeries() throws IOException {
    try (Head head = new Head()) {
      head.configure(new Settings(RANGE_MS, 0));
      append(head, 0, RANGE_MS);
      head.append(
          new SampleBatch.Builder().series(Labels.of("n", "k")).sample(2 * RANGE_MS, 1).build());
      cut(head);
      append(head, 2 * RANGE_MS, 2 * RANGE_MS + 1);
      head.publish(2);

      Selection selection = new Selection(List.of(), 0, Long.MAX_VALUE);
      try (SelectedHeadSeries selected =
          new HeadQuerier(head).select(List.of(selection), 2, BudgetScope.unlimited())) {
        SampleCursor samples = selected.series().getFirst().getLast().samples();
        int count = 0;
        while (samples.next()) {
          count++;
        }
        assertThat(count).isEqualTo(RANGE_MS + 1);
      }
    }
  }
}
