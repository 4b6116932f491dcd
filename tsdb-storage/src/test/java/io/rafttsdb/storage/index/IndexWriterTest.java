package io.rafttsdb.storage.index;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.index.SeriesCursor.ChunkMeta;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class IndexWriterTest {

  /** Each chunk takes three numbers of six bytes in its series' entry. */
  private static final int CHUNK_BYTES = 18;

  @TempDir private Path directory;

  private static List<ChunkMeta> chunks(long first, int count) {
    return new AbstractList<>() {
      @Override
      public ChunkMeta get(int i) {
        return new ChunkMeta((2L * i) << 36, (2L * i + 1) << 36, (first + i) << 36);
      }

      @Override
      public int size() {
        return count;
      }
    };
  }

  @Test
  void aSeriesEntryThatCouldNotBeReadIsNotWritten() throws IOException {
    int fitting = SeriesCursor.ENTRY_BYTES_MAX / CHUNK_BYTES;
    try (IndexWriter index = new IndexWriter(new LocalDisk(), directory.resolve("index"))) {
      index.symbols(List.of("a", "b").iterator());
      index.series(Labels.of("a", "a"), chunks(0, fitting));

      assertThatThrownBy(() -> index.series(Labels.of("a", "b"), chunks(fitting, fitting + 2)))
          .hasMessageContaining("the limit of its entry");
    }
  }
}
