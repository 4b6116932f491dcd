package io.rafttsdb.storage.head;

import io.rafttsdb.storage.chunk.ChunkCut;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.chunk.HistogramWriter;
import io.rafttsdb.storage.chunk.OpenHistograms;
import io.rafttsdb.storage.chunk.XorReader;
import io.rafttsdb.storage.chunk.XorWriter;
import io.rafttsdb.storage.head.SeriesTable.SeriesPage;
import io.rafttsdb.storage.index.LabelBytes;
import io.rafttsdb.storage.index.LabelIndex;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleKind;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/**
 * One series of the Head: its labels, its chunks, the writer of the open one, and what came out of
 * order. It has at least one sample in order or out of it: an entry creates a series with its first
 * stored sample, where Prometheus creates it even if all its samples are refused. So refused
 * requests, as of a sender whose clock is hours behind, can't fill the Head. Its chunks go on,
 * without a border, into those that were cut off since; a series whose samples were all cut off is
 * never changed again.
 *
 * <p>Owned by the apply thread, which publishes {@link #newest}, {@link #newestMs}, {@link #total}
 * and {@link #outOfOrder} with release, each after what it stands for. What a reader may conclude
 * from them, {@link Isolation} says.
 */
final class MemSeries {

  /** Accounted memory of a series beside labels and chunks: objects and places in tables. */
  static final int SERIES_BYTES = 216;

  /** Accounted memory of the writer of histograms and the idle one of floats, beside arrays. */
  private static final int HISTOGRAMS_BYTES = 416;

  private static final VarHandle NEWEST;
  private static final VarHandle TOTAL;
  private static final VarHandle OUT_OF_ORDER;

  static {
    try {
      MethodHandles.Lookup lookup = MethodHandles.lookup();
      NEWEST = lookup.findVarHandle(MemSeries.class, "newest", HeadChunk.class);
      OUT_OF_ORDER = lookup.findVarHandle(MemSeries.class, "outOfOrder", OutOfOrder.class);
      TOTAL = lookup.findVarHandle(MemSeries.class, "total", long.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  /** Where its newest timestamp stands. */
  final SeriesPage page;

  final long ref;

  /** The canonical bytes of each label, shared by the series that have it. */
  private final byte[][] labels;

  private final int ownBytes;

  /**
   * Writes the open chunk while {@link #histograms} is null, and is idle else. Each chunk has one
   * of its own, as {@link #wholeBytes} may be read while the next one begins.
   */
  private XorWriter writer;

  /** The open chunk where it is one of histograms. */
  private @Nullable OpenHistograms histograms;

  private @Nullable HeadChunk newest;
  private long total;

  @SuppressWarnings("UnusedVariable") // read through OUT_OF_ORDER
  private @Nullable OutOfOrder outOfOrder;

  /** Null where no replica wrote it. Replaced by the apply thread, read by any. */
  private volatile @Nullable Ownership ownership;

  /** End of the open chunk of floats, exclusive; long ago where there is none. */
  private long chunkEndMs = Long.MIN_VALUE;

  /** A series without samples; it gets its first one at once. */
  MemSeries(SeriesPage page, long ref, byte[][] labels) {
    this.page = page;
    this.ref = ref;
    this.labels = labels;
    this.ownBytes = ownBytes(labels);
    writer = new XorWriter();
    page.newestMs(ref, Long.MIN_VALUE);
  }

  /** From an image, with an open chunk of histograms, which moves to the writer's array. */
  MemSeries(SeriesPage page, long ref, byte[][] labels, MemoryChunk newest, OpenHistograms open) {
    this(page, ref, labels);
    this.newest = newest;
    histograms = open;
    newest.moveTo(open.writer().array());
    total = newest.samplesBefore() + open.writer().count();
    page.newestMs(ref, open.writer().timestampMs());
  }

  /**
   * From an image, with an open chunk of floats, which moves to the writer's array.
   *
   * @param predictMs timestamp of its sample number {@link ChunkCut#SAMPLES_PREDICT}, if it has
   *     more than so many
   */
  MemSeries(
      SeriesPage page,
      long ref,
      byte[][] labels,
      MemoryChunk newest,
      XorWriter writer,
      long predictMs,
      long rangeMs) {
    this(page, ref, labels);
    this.writer = writer;
    this.newest = newest;
    newest.moveTo(writer.array());
    total = newest.samplesBefore() + writer.count();
    chunkEndMs = ChunkCut.rangeEndMs(newest.minMs, rangeMs);
    if (writer.count() > ChunkCut.SAMPLES_PREDICT) {
      chunkEndMs = ChunkCut.predictedEndMs(newest.minMs, predictMs, chunkEndMs);
    }
    page.newestMs(ref, writer.timestampMs());
  }

  private static int ownBytes(byte[][] labels) {
    int bytes = SERIES_BYTES;
    for (byte[] label : labels) {
      bytes += label.length + LabelIndex.LABEL_BYTES;
    }
    return bytes;
  }

  @Nullable Ownership ownership() {
    return ownership;
  }

  @SuppressWarnings("ReferenceEquality") // it stays the same object from sample to sample
  void ownership(Ownership changed) {
    if (changed != ownership) {
      ownership = changed;
    }
  }

  /** Its oldest sample in order that was not cut off; the greatest number where it has none. */
  long oldestMs(long cutUpToMs) {
    long oldestMs = Long.MAX_VALUE;
    for (HeadChunk chunk = newest();
        chunk != null && chunk.minMs >= cutUpToMs;
        chunk = chunk.previous()) {
      oldestMs = chunk.minMs;
    }
    return oldestMs;
  }

  /** Accounted memory beside its chunks, as though it shared no label. On any thread. */
  int ownBytes() {
    return ownBytes;
  }

  /** Its label set, a new object each time. On any thread. */
  Labels labels() {
    return LabelBytes.join(labels);
  }

  /** The canonical bytes of each label, shared, not to be written to. On any thread. */
  byte[][] labelBytes() {
    return labels;
  }

  /** On any thread. */
  boolean hasLabels(Labels wanted) {
    return LabelBytes.areOf(labels, wanted);
  }

  /** Adds a newer float. Returns by how many bytes the chunks grew. For the apply thread. */
  int append(long timestampMs, long valueBits, long rangeMs) {
    HeadChunk open = newest;
    int grown = 0;
    if (open == null || histograms != null || isDue(open, timestampMs)) {
      grown = cut(timestampMs, valueBits, rangeMs);
    } else {
      int length = writer.array().length;
      int before = writer.accountedBytes();
      writer.append(timestampMs, valueBits);
      grown = writer.accountedBytes() - before;
      if (writer.array().length > length) {
        ((MemoryChunk) open).moveTo(writer.array());
      }
    }
    page.newestMs(ref, timestampMs);
    TOTAL.setRelease(this, total + 1);
    return grown;
  }

  /**
   * Brings what appends to some series need into the processor's cache: the series, then their
   * writers, then their arrays. No read in a loop depends on another, so it waits for many at once
   * ({@code AppendBenchmark}). The result means nothing. For the apply thread.
   */
  static long touch(@Nullable MemSeries[] series, int start, int end) {
    long read = 0;
    for (int i = start; i < end; i++) {
      MemSeries each = series[i];
      read += each == null ? 0 : each.total + (each.newest == null ? 0 : 1);
    }
    for (int i = start; i < end; i++) {
      MemSeries each = series[i];
      read += each == null ? 0 : each.writer.bitLength() + each.writer.count();
    }
    for (int i = start; i < end; i++) {
      MemSeries each = series[i];
      read += each == null ? 0 : each.writer.touch();
    }
    return read;
  }

  private boolean isDue(HeadChunk open, long timestampMs) {
    if (writer.count() == ChunkCut.SAMPLES_PREDICT) {
      chunkEndMs = ChunkCut.predictedEndMs(open.minMs, writer.timestampMs(), chunkEndMs);
    }
    return ChunkCut.isDue(writer.count(), writer.sizeBytes(), chunkEndMs, timestampMs);
  }

  private int cut(long timestampMs, long valueBits, long rangeMs) {
    int closedBytes = closeOpen();
    histograms = null;
    writer = new XorWriter();
    writer.append(timestampMs, valueBits);
    link(SampleKind.FLOAT, timestampMs, writer.array());
    chunkEndMs = ChunkCut.rangeEndMs(timestampMs, rangeMs);
    return closedBytes + openCapacityBytes();
  }

  /** Closes the open chunk, if there is one: by how many bytes its memory grew. */
  private int closeOpen() {
    if (openCount() == 0 || !(newest instanceof MemoryChunk open)) {
      return 0;
    }
    int before = openCapacityBytes();
    byte[] closed = openBytes();
    open.close(closed, newestMs());
    return closed.length - before;
  }

  /** Publishes a new open chunk behind the one that was closed. */
  private void link(SampleKind kind, long minMs, byte[] array) {
    NEWEST.setRelease(this, new MemoryChunk(Encoding.of(kind), newest, total, minMs, array));
  }

  /**
   * Adds a histogram likewise. What a chunk from before {@code cutUpToMs} says of counters has no
   * bearing on the next one.
   */
  int append(long timestampMs, NativeHistogram histogram, long cutUpToMs, long rangeMs) {
    OpenHistograms present = histograms;
    int grown;
    if (present != null
        && newest instanceof MemoryChunk open
        && open.minMs >= cutUpToMs
        && present.writer().kind() == histogram.kind()) {
      grown = add(present, open, timestampMs, histogram);
    } else {
      grown = closeOpen();
      writer = new XorWriter(); // lets the array of floats go
      OpenHistograms begun = new OpenHistograms(timestampMs, histogram, rangeMs);
      histograms = begun;
      link(histogram.kind(), timestampMs, begun.writer().array());
      grown += openCapacityBytes();
    }
    page.newestMs(ref, timestampMs);
    TOTAL.setRelease(this, total + 1);
    return grown;
  }

  private int add(
      OpenHistograms histogramsOpen,
      MemoryChunk open,
      long timestampMs,
      NativeHistogram histogram) {
    int before = openCapacityBytes();
    byte[] closed = histogramsOpen.append(timestampMs, histogram);
    byte[] array = histogramsOpen.writer().array();
    if (closed == null) {
      open.moveTo(array);
      return openCapacityBytes() - before;
    }
    open.close(closed, newestMs());
    link(histogram.kind(), timestampMs, array);
    return closed.length - before + openCapacityBytes();
  }

  /** Timestamp of the newest sample in order; the smallest number where there is none. */
  long newestMs() {
    return page.newestMs(ref);
  }

  /** What came out of order and was not cut off since, or null. */
  @Nullable OutOfOrder outOfOrder() {
    return (OutOfOrder) OUT_OF_ORDER.getAcquire(this);
  }

  /** Exchanges what came out of order. For the apply thread. */
  void outOfOrder(@Nullable OutOfOrder samples) {
    OUT_OF_ORDER.setRelease(this, samples);
  }

  /** Samples that came in order, counted from any start. */
  long total() {
    return (long) TOTAL.getAcquire(this);
  }

  @Nullable HeadChunk newest() {
    return (HeadChunk) NEWEST.getAcquire(this);
  }

  /** For the apply thread, like all that is about the open chunk. */
  int openCount() {
    return histograms == null ? writer.count() : histograms.writer().count();
  }

  int openBitLength() {
    return histograms == null ? writer.bitLength() : histograms.writer().bitLength();
  }

  @Nullable OpenHistograms openHistograms() {
    return histograms;
  }

  /** The open chunk as it would be closed, a copy. For the apply thread. */
  byte[] openBytes() {
    return histograms == null ? writer.toBytes() : histograms.writer().toBytes();
  }

  /**
   * The bytes of a chunk that was cut off of this series, which nobody writes to again: of a closed
   * one, or of the newest where it was cut off too, as a whole; null where they are on disk. On any
   * thread that knows of the cut.
   *
   * <p>The newest may be closed meanwhile, where the series goes on: then its writer is another
   * one, of another array.
   */
  @SuppressWarnings("ReferenceEquality") // whether it is the writer of that very array
  byte @Nullable [] wholeBytes(HeadChunk chunk) {
    while (true) {
      byte[] bytes = chunk.bytes();
      if (bytes == null || XorReader.countOf(bytes) > 0) {
        return bytes;
      }
      OpenHistograms open = histograms;
      if (open == null) {
        XorWriter present = writer;
        if (present.array() == bytes) {
          return present.toBytes();
        }
      } else {
        HistogramWriter present = open.writer();
        if (present.array() == bytes) {
          return present.toBytes();
        }
      }
      Thread.onSpinWait();
    }
  }

  /** Timestamp of the last sample of such a chunk. */
  long maxMsOf(HeadChunk chunk) {
    long newest = newestMs();
    return chunk.isClosed() ? chunk.closedMaxMs() : newest;
  }

  /** The oldest of its chunks that were not unlinked, or null. For the apply thread. */
  @Nullable HeadChunk oldest() {
    HeadChunk oldest = newest;
    for (HeadChunk chunk = oldest; chunk != null; chunk = chunk.previous()) {
      oldest = chunk;
    }
    return oldest;
  }

  /** Puts closed chunks of an image before all others; on disk, where one of the others is. */
  void putBefore(HeadChunk chunks) {
    switch (newest) {
      case null -> {
        newest = chunks;
        page.newestMs(ref, chunks.closedMaxMs());
      }
      case DiskChunk onDisk -> newest = onDisk.withOldest((DiskChunk) chunks);
      case MemoryChunk inMemory -> {
        MemoryChunk oldest = inMemory;
        while (oldest.previous() instanceof MemoryChunk previous) {
          oldest = previous;
        }
        oldest.putBefore(chunks);
      }
    }
  }

  /** Memory of the open chunk's array, and of what a writer of histograms keeps besides. */
  int openCapacityBytes() {
    OpenHistograms open = histograms;
    return open == null
        ? writer.accountedBytes()
        : HISTOGRAMS_BYTES + open.writer().array().length + open.writer().stateBytes();
  }

  /**
   * Whether this histogram, or float where it is null, is newest in order. For the apply thread.
   */
  boolean endsWith(long valueBits, @Nullable NativeHistogram histogram) {
    OpenHistograms open = histograms;
    return open == null
        ? histogram == null && writer.valueBits() == valueBits
        : histogram != null && open.writer().newest().sameSample(histogram);
  }
}
