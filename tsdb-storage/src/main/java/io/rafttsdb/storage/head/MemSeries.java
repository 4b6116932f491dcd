package io.rafttsdb.storage.head;

import static java.lang.invoke.ConstantBootstraps.fieldVarHandle;
import static java.lang.invoke.MethodHandles.lookup;

import io.rafttsdb.storage.chunk.ChunkCut;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.chunk.HistogramWriter;
import io.rafttsdb.storage.chunk.OpenHistograms;
import io.rafttsdb.storage.chunk.XorReader;
import io.rafttsdb.storage.chunk.XorWriter;
import io.rafttsdb.storage.index.LabelBytes;
import io.rafttsdb.storage.index.LabelIndex;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Samples;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/**
 * One series of the Head: its labels, chunks, the open chunk's writer and its out-of-order samples.
 * It always has a sample: a series is created with its first stored sample, whereas Prometheus
 * creates it even if all samples are rejected. So rejected requests, say from a sender whose clock
 * is hours behind, can't fill the Head. Its chunk list continues into the chunks that were cut off.
 * A series whose samples were all cut off never changes again.
 *
 * <p>Owned by the apply thread, which publishes {@link #newest}, {@link #newestMs}, {@link #total}
 * and {@link #outOfOrder} with release, each after the data it describes. {@link Isolation}
 * explains what a reader may conclude from them.
 */
final class MemSeries {

  /** Stands for the timestamp of a sample that does not exist. Never subtract it. */
  static final long NO_SAMPLE = Long.MIN_VALUE;

  /** Accounted memory of a series without labels and chunks: objects and table slots. */
  static final int SERIES_BYTES = 216;

  /** Accounted memory of the histogram writer and the idle float writer, without arrays. */
  private static final int HISTOGRAMS_BYTES = 416;

  private static final VarHandle NEWEST =
      fieldVarHandle(lookup(), "newest", VarHandle.class, MemSeries.class, HeadChunk.class);
  private static final VarHandle TOTAL =
      fieldVarHandle(lookup(), "total", VarHandle.class, MemSeries.class, long.class);
  private static final VarHandle OUT_OF_ORDER =
      fieldVarHandle(lookup(), "outOfOrder", VarHandle.class, MemSeries.class, OutOfOrder.class);

  /** The page that holds its newest timestamp. */
  final SeriesPage page;

  final long ref;

  /** Its slot in the page, so that an append need not look it up. Changes only while loading. */
  int slot;

  /** The canonical bytes of each label, shared by the series that have it. */
  private final byte[][] labels;

  /**
   * Writes the open chunk while {@link #histograms} is null, and is idle otherwise. Each chunk gets
   * a new writer, because {@link #finalBytes} may read the old one while the next chunk starts.
   */
  private XorWriter writer;

  /** The open chunk if it has histograms. */
  private @Nullable OpenHistograms histograms;

  private @Nullable HeadChunk newest;
  private long total;

  @SuppressWarnings("UnusedVariable") // read through OUT_OF_ORDER
  private @Nullable OutOfOrder outOfOrder;

  /** Null if no HA sender wrote it. Replaced by the apply thread, read by any thread. */
  private volatile @Nullable Ownership ownership;

  private StartZeros startZeros = StartZeros.NONE;

  private Turns turns = Turns.NONE;

  /** End of the open float chunk, exclusive; {@link Long#MIN_VALUE} before the first. */
  private long chunkEndMs = Long.MIN_VALUE;

  /** Creates an empty series; the caller adds the first sample at once. */
  MemSeries(SeriesPage page, long ref, byte[][] labels) {
    this.page = page;
    this.ref = ref;
    this.labels = labels;
    this.slot = page.slotOf(ref);
    writer = new XorWriter();
    page.setNewestMsAt(slot, Long.MIN_VALUE);
  }

  /**
   * Restores an empty series from its open histogram chunk, which switches to the writer's array.
   */
  void resume(MemoryChunk newest, OpenHistograms open) {
    this.newest = newest;
    histograms = open;
    newest.moveTo(open.writer().array());
    total = newest.samplesBefore() + open.writer().count();
    page.setNewestMsAt(slot, open.writer().timestampMs());
  }

  /**
   * Restores an empty series from its open float chunk, which switches to the writer's array.
   *
   * @param predictMs timestamp of sample number {@link ChunkCut#SAMPLES_PREDICT}, if the chunk has
   *     more samples than that
   */
  void resume(MemoryChunk newest, XorWriter writer, long predictMs, long rangeMs) {
    this.writer = writer;
    this.newest = newest;
    newest.moveTo(writer.array());
    total = newest.samplesBefore() + writer.count();
    chunkEndMs = ChunkCut.rangeEndMs(newest.minMs, rangeMs);
    if (writer.count() > ChunkCut.SAMPLES_PREDICT) {
      chunkEndMs = ChunkCut.predictedEndMs(newest.minMs, predictMs, chunkEndMs);
    }
    page.setNewestMsAt(slot, writer.timestampMs());
  }

  /**
   * The start zeros that are not cut off, including those that a sent sample has replaced. Apply
   * thread only.
   */
  StartZeros startZeros() {
    return startZeros;
  }

  void setStartZeros(StartZeros changed) {
    startZeros = changed;
  }

  /** Apply thread only. */
  Turns turns() {
    return turns;
  }

  void setTurns(Turns changed) {
    turns = changed;
  }

  @Nullable Ownership ownership() {
    return ownership;
  }

  @SuppressWarnings("ReferenceEquality") // usually the same object
  void setOwnership(@Nullable Ownership changed) {
    if (changed != ownership) {
      ownership = changed;
    }
  }

  /**
   * Timestamp of the oldest in-order sample not cut off; {@link Long#MAX_VALUE} if there is none.
   */
  long oldestMs(long cutUpToMs) {
    long oldestMs = Long.MAX_VALUE;
    for (HeadChunk chunk = newest();
        chunk != null && chunk.minMs >= cutUpToMs;
        chunk = chunk.previous()) {
      oldestMs = chunk.minMs;
    }
    return oldestMs;
  }

  /** Accounted memory without chunks, as if no label were shared. Thread-safe. */
  int ownBytes() {
    int bytes = SERIES_BYTES;
    for (byte[] label : labels) {
      bytes += label.length + LabelIndex.LABEL_BYTES;
    }
    return bytes;
  }

  /** Its label set, a new object each time. Thread-safe. */
  Labels labels() {
    return LabelBytes.join(labels);
  }

  /** The canonical bytes of each label, shared, not to be modified. Thread-safe. */
  byte[][] labelBytes() {
    return labels;
  }

  /** Thread-safe. */
  boolean hasLabels(Labels wanted) {
    return LabelBytes.areOf(labels, wanted);
  }

  /** Appends a newer float, and returns by how many bytes the chunks grew. Apply thread only. */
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
    page.setNewestMsAt(slot, timestampMs);
    TOTAL.setRelease(this, total + 1);
    return grown;
  }

  /**
   * Prefetches what appends will need: the series, then their writers, then their arrays. The reads
   * of a loop are independent, so their cache misses overlap ({@code AppendBenchmark}). The result
   * is meaningless. Apply thread only.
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
    for (int i = start; i < end; i++) {
      MemSeries each = series[i];
      read += each == null || each.histograms == null ? 0 : each.histograms.writer().touch();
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

  /** Closes the open chunk, if any, and returns by how many bytes its memory grew. */
  private int closeOpen() {
    if (openCount() == 0 || !(newest instanceof MemoryChunk open)) {
      return 0;
    }
    int before = openCapacityBytes();
    byte[] closed = openBytes();
    open.close(closed, newestMs());
    return closed.length - before;
  }

  /** Publishes a new open chunk after the one just closed. */
  private void link(SampleKind kind, long minMs, byte[] array) {
    NEWEST.setRelease(this, new MemoryChunk(Encoding.of(kind), newest, total, minMs, array));
  }

  /**
   * Appends a newer histogram, and returns the growth in bytes. A chunk from before {@code
   * cutUpToMs} has no effect on the next chunk's counter reset state.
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
      writer = new XorWriter(); // frees the float array
      OpenHistograms begun = new OpenHistograms(timestampMs, histogram, rangeMs);
      histograms = begun;
      link(histogram.kind(), timestampMs, begun.writer().array());
      grown += openCapacityBytes();
    }
    page.setNewestMsAt(slot, timestampMs);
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

  /**
   * Timestamp of the newest in-order sample, or {@link #NO_SAMPLE}. Whether a sample that was cut
   * off still counts differs between nodes, so apply may only compare this with times from the cut
   * on. For anything else it uses {@link #newestUncutMs}.
   */
  long newestMs() {
    return page.newestMsAt(slot);
  }

  /** Timestamp of the newest in-order sample that is not cut off, or {@link #NO_SAMPLE}. */
  long newestUncutMs(long cutUpToMs) {
    long newestMs = newestMs();
    return newestMs < cutUpToMs ? NO_SAMPLE : newestMs;
  }

  /** The out-of-order samples not yet cut off, or null. */
  @Nullable OutOfOrder outOfOrder() {
    return (OutOfOrder) OUT_OF_ORDER.getAcquire(this);
  }

  /** Replaces the out-of-order samples. Apply thread only. */
  void outOfOrder(@Nullable OutOfOrder samples) {
    OUT_OF_ORDER.setRelease(this, samples);
  }

  /** Count of in-order samples, from an arbitrary origin. */
  long total() {
    return (long) TOTAL.getAcquire(this);
  }

  @Nullable HeadChunk newest() {
    return (HeadChunk) NEWEST.getAcquire(this);
  }

  /** Apply thread only, like all accessors of the open chunk. */
  int openCount() {
    return histograms == null ? writer.count() : histograms.writer().count();
  }

  int openBitLength() {
    return histograms == null ? writer.bitLength() : histograms.writer().bitLength();
  }

  @Nullable OpenHistograms openHistograms() {
    return histograms;
  }

  /** Returns a copy of the open chunk as it would be if closed now. Apply thread only. */
  byte[] openBytes() {
    return histograms == null ? writer.toBytes() : histograms.writer().toBytes();
  }

  /**
   * Returns the bytes of a chunk that was cut off and is no longer written: a closed one, or the
   * newest if it was cut off too. Null if they are on disk. For any thread that has seen the cut.
   *
   * <p>The newest chunk may be closed concurrently if the series continues. The writer then belongs
   * to another array, and the read is retried.
   */
  @SuppressWarnings("ReferenceEquality") // is it the writer of this very array?
  byte @Nullable [] finalBytes(HeadChunk chunk) {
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

  /** Timestamp of the last sample of a chunk that was cut off. */
  long maxMsOf(HeadChunk chunk) {
    long newest = newestMs();
    return chunk.isClosed() ? chunk.closedMaxMs() : newest;
  }

  /** The oldest chunk that is still linked, or null. Apply thread only. */
  @Nullable HeadChunk oldest() {
    HeadChunk oldest = newest;
    for (HeadChunk chunk = oldest; chunk != null; chunk = chunk.previous()) {
      oldest = chunk;
    }
    return oldest;
  }

  /** Unlinks the chunks after a closed one, or all, of a dropped series. Apply thread only. */
  void endWith(@Nullable HeadChunk kept, long keptTotal, long keptNewestMs) {
    page.setNewestMsAt(slot, keptNewestMs);
    TOTAL.setRelease(this, keptTotal);
    NEWEST.setRelease(this, kept);
  }

  /** Prepends closed chunks from an image. They must be on disk if any later chunk is. */
  void putBefore(HeadChunk chunks) {
    switch (newest) {
      case null -> {
        newest = chunks;
        page.setNewestMsAt(slot, chunks.closedMaxMs());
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

  /** Accounted memory of the open chunk's array, plus the state of a histogram writer. */
  int openCapacityBytes() {
    OpenHistograms open = histograms;
    return open == null
        ? writer.accountedBytes()
        : HISTOGRAMS_BYTES + open.writer().array().length + open.writer().stateBytes();
  }

  /** About the size of the open chunk's samples. Any thread; it may lag. */
  int openBytesEstimate() {
    HeadChunk open = newest();
    byte[] array = open == null || open.encoding() == Encoding.XOR ? null : open.bytes();
    return array == null ? writer.sizeBytes() : array.length;
  }

  /** Meaningless unless the newest in-order sample is a float. Any thread; it may lag. */
  long newestFloatBits() {
    return writer.valueBits();
  }

  /** The newest in-order sample, which must exist. Apply thread only. */
  CounterValue newestValue() {
    OpenHistograms open = histograms;
    return open == null
        ? new CounterValue(writer.valueBits(), null)
        : new CounterValue(0, open.writer().newest());
  }

  /**
   * Whether the newest in-order sample equals the histogram or, if that is null, the float. Apply
   * thread only.
   */
  boolean endsWith(long valueBits, @Nullable NativeHistogram histogram) {
    OpenHistograms open = histograms;
    return open == null
        ? histogram == null && writer.valueBits() == valueBits
        : histogram != null && open.writer().newest().sameSample(histogram);
  }

  /**
   * Whether the newest in-order sample, which must exist, is a stale marker of either kind. Any
   * thread; it may lag.
   */
  boolean endsWithMarker() {
    OpenHistograms open = histograms;
    return open == null ? writer.valueBits() == Samples.STALE : open.writer().endsWithMarker();
  }
}
