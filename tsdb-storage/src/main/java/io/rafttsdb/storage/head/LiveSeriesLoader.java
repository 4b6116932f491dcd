package io.rafttsdb.storage.head;

import io.rafttsdb.storage.chunk.ChunkCut;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor.FloatRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Puts the live series of an image into a Head while the next ones are still being read. Until
 * {@link #finish} returns, other threads own the Head's table, index and totals.
 */
final class LiveSeriesLoader implements AutoCloseable {

  /** A smaller image is loaded before threads would have started. */
  private static final long LARGE_IMAGE_BYTES = 1 << 20;

  /** Few enough to be in the processor's cache when they are added. */
  private static final int PORTION_SERIES = 1024;

  private final Path image;
  private final HeadContents head;
  private final LongConsumer beforeSeries;
  private final long cutUpToMs;
  private final long rangeMs;
  private final Pipeline pipeline;
  private List<Read> portion = new ArrayList<>();

  /** A series whose bytes end at an offset of the image. */
  record Read(long ref, Labels labels, @Nullable OpenChunk open, OutOfOrder others, long offset) {}

  /** {@code beforeSeries} gets each ref, on the thread that is about to add its series. */
  LiveSeriesLoader(Path image, long sizeBytes, HeadContents head, LongConsumer beforeSeries) {
    this.image = image;
    this.head = head;
    this.beforeSeries = beforeSeries;
    this.cutUpToMs = head.immutableHeads.cutUpToMs();
    this.rangeMs = head.totals.rangeMs();
    this.pipeline = new Pipeline(sizeBytes >= LARGE_IMAGE_BYTES);
  }

  void add(Read series) throws IOException {
    portion.add(series);
    if (portion.size() == PORTION_SERIES) {
      submit();
    }
  }

  void finish() throws IOException {
    submit();
    pipeline.awaitAll();
  }

  private void submit() throws IOException {
    List<Read> full = portion;
    portion = new ArrayList<>();
    pipeline.submit(() -> decode(full));
  }

  private Pipeline.Rest decode(List<Read> series) throws CorruptFile {
    FloatRun run = new FloatRun(ChunkCut.SAMPLES_MAX);
    List<Consumer<MemSeries>> resumers = new ArrayList<>(series.size());
    for (Read each : series) {
      int _ = each.labels.hashCode(); // kept for the table
      try {
        resumers.add(each.open == null ? _ -> {} : each.open.decode(run, cutUpToMs, rangeMs));
      } catch (CorruptChunk e) {
        throw new CorruptFile(
            image,
            each.offset,
            "a valid open chunk before this offset",
            String.valueOf(e.getMessage()));
      }
    }
    return () -> {
      for (int i = 0; i < series.size(); i++) {
        restore(series.get(i), resumers.get(i));
      }
    };
  }

  private void restore(Read read, Consumer<MemSeries> resumer) throws CorruptFile {
    beforeSeries.accept(read.ref);
    MemSeries series =
        new MemSeries(head.table.pageFor(read.ref), read.ref, head.index.share(read.labels));
    resumer.accept(series);
    if (!head.restore(series, read.labels, read.others)) {
      throw new CorruptFile(
          image, read.offset, "each label set once", read.labels + " a second time");
    }
  }

  @Override
  public void close() {
    pipeline.close();
  }
}
