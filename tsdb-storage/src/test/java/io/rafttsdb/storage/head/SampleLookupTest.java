package io.rafttsdb.storage.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Apply looks for repeats of a sample in the Head, and nowhere below it. */
class SampleLookupTest {

  private static final Ulid PART = new Ulid(1, 1);

  /** More than one step of head GC. */
  private static final int SERIES = 2000;

  @TempDir private Path directory;

  private static void appendToAll(Head head, long timestampMs) {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int i = 0; i < SERIES; i++) {
      batch.series(Labels.of("i", "" + i)).sample(timestampMs, 1);
    }
    head.append(batch.build());
  }

  /** The chunk before the border is linked still, but its file is deleted. */
  @Test
  void aSampleRightAfterTheBorderNeedsNoChunkThatWasCutOff() throws IOException {
    try (Head head = new Head(TestChunks.ON_DISK.store(directory.resolve("chunks")))) {
      head.configure(new Settings(1000, 3000));
      appendToAll(head, 900);
      appendToAll(head, 1300);
      assertThat(head.flushChunks()).isEqualTo(SERIES);
      appendToAll(head, 1600);
      head.publish(1);
      assertThat(head.cut(1000, PART)).isInstanceOf(CutResult.Done.class);
      head.publish(2);
      head.forget(PART);
      head.publish(3);
      int _ = head.flushChunks();

      AppendResult result =
          head.append(new SampleBatch.Builder().series(1000).sample(1100, 1).build());

      assertThat(result).isInstanceOf(AppendResult.Applied.class);
      assertThat(head.append(new SampleBatch.Builder().series(1000).sample(1100, 1).build()))
          .isNotEqualTo(result);
    }
  }
}
