package io.rafttsdb.storage.head;

import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.ChunkEncoder;
import io.rafttsdb.storage.chunk.ChunkPointer;
import io.rafttsdb.storage.chunk.OpenHistograms;
import io.rafttsdb.storage.chunk.XorWriter;
import io.rafttsdb.storage.head.HeadGc.UnlinkedChunks;
import io.rafttsdb.storage.head.HeadReader.UnreadSeries;
import io.rafttsdb.storage.head.HeadSeriesView.CapturedChunk;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SeriesExemplar;
import io.rafttsdb.storage.model.SharedMetadata;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The Head and the immutable heads as of one log entry: pointers to the chunks, and the fill level
 * of the open ones. Created by the apply thread between entries; may be handed to any thread.
 *
 * <p>It pins its chunks in memory and on disk, so close it promptly.
 */
public final class HeadSnapshot implements AutoCloseable {

  private final HeadState state;
  private final ChunkStore chunks;
  private final ChunkLease lease;
  private final UnlinkedChunks unlinked;
  private final MemSeries[] series;
  private final @Nullable HeadChunk[] newest;
  private final int[] openCounts;
  private final int[] openBitLengths;

  /** Null for series without out-of-order samples; the column is null if no series has any. */
  private @Nullable OutOfOrder @Nullable [] outOfOrder;

  /** Null for series whose open chunk has floats; the column is null if all have. */
  private @Nullable OpenHistogramChunk @Nullable [] histograms;

  /** Null for series that no HA sender wrote; the column is null if none did. */
  private @Nullable Ownership @Nullable [] ownerships;

  /** Null for series without start zeros; the column is null if no series has any. */
  private @Nullable StartZeros @Nullable [] startZeros;

  /** Null for series without turns; the column is null if no series has any. */
  private @Nullable Turns @Nullable [] turns;

  private int count;

  /** The lease must have been acquired before the state was captured; it is closed with this. */
  HeadSnapshot(
      HeadState state,
      SeriesTable table,
      ChunkStore chunks,
      ChunkLease lease,
      UnlinkedChunks unlinked) {
    int size = table.seriesCount();
    this.chunks = chunks;
    this.lease = lease;
    this.unlinked = unlinked;
    this.state = state;
    this.series = new MemSeries[size];
    this.newest = new HeadChunk[size];
    this.openCounts = new int[size];
    this.openBitLengths = new int[size];
    Portion portion = new Portion();
    table.forEachPage(page -> add(page, portion));
  }

  /** The series at some ascending places of another snapshot. */
  HeadSnapshot(HeadState state, HeadSnapshot all, int[] places, ChunkLease lease) {
    this.state = state;
    this.chunks = all.chunks;
    this.lease = lease;
    this.unlinked = all.unlinked;
    this.count = places.length;
    this.series = picked(all.series, places);
    this.newest = picked(all.newest, places);
    this.openCounts = Arrays.stream(places).map(all::openCount).toArray();
    this.openBitLengths = Arrays.stream(places).map(all::openBitLength).toArray();
    this.outOfOrder = all.outOfOrder == null ? null : picked(all.outOfOrder, places);
    this.histograms = all.histograms == null ? null : picked(all.histograms, places);
    this.ownerships = all.ownerships == null ? null : picked(all.ownerships, places);
    this.startZeros = all.startZeros == null ? null : picked(all.startZeros, places);
    this.turns = all.turns == null ? null : picked(all.turns, places);
  }

  private static <T extends @Nullable Object> T[] picked(T[] column, int[] places) {
    T[] picked = Arrays.copyOf(column, places.length);
    for (int i = 0; i < places.length; i++) {
      picked[i] = column[places[i]];
    }
    return picked;
  }

  /**
   * Staging arrays for one page. The columns are large enough to start in the old generation, where
   * each reference store costs a fence; a bulk copy does not.
   */
  private static final class Portion {
    final MemSeries[] series = new MemSeries[SeriesPage.SERIES];
    final @Nullable HeadChunk[] newest = new HeadChunk[SeriesPage.SERIES];
    final @Nullable OutOfOrder[] outOfOrder = new OutOfOrder[SeriesPage.SERIES];
  }

  private void add(SeriesPage page, Portion portion) {
    int start = count;
    int size = page.copyTo(portion.series);
    // Tight loops let the CPU overlap the cache misses of many series.
    for (int i = 0; i < size; i++) {
      portion.newest[i] = portion.series[i].newest();
    }
    System.arraycopy(portion.series, 0, series, start, size);
    System.arraycopy(portion.newest, 0, newest, start, size);
    if (page.hasPinned()) {
      addOutOfOrder(start, size, portion);
    }
    for (int i = 0; i < size; i++) {
      MemSeries each = portion.series[i];
      openCounts[start + i] = each.openCount();
      openBitLengths[start + i] = each.openBitLength();
      OpenHistograms open = each.openHistograms();
      if (open != null) {
        add(start + i, open);
      }
      if (!each.startZeros().isEmpty()) {
        add(start + i, each.startZeros());
      }
      if (!each.turns().all().isEmpty()) {
        add(start + i, each.turns());
      }
      Ownership ownership = each.ownership();
      if (ownership != null) {
        if (ownerships == null) {
          ownerships = new Ownership[series.length];
        }
        ownerships[start + i] = ownership;
      }
    }
    count = start + size;
  }

  private void addOutOfOrder(int start, int size, Portion portion) {
    if (outOfOrder == null) {
      outOfOrder = new OutOfOrder[series.length];
    }
    for (int i = 0; i < size; i++) {
      portion.outOfOrder[i] = portion.series[i].outOfOrder();
    }
    System.arraycopy(portion.outOfOrder, 0, outOfOrder, start, size);
  }

  private void add(int i, OpenHistograms open) {
    if (histograms == null) {
      histograms = new OpenHistogramChunk[series.length];
    }
    histograms[i] = new OpenHistogramChunk(open.writer().array(), open.isPlanned(), open.endMs());
  }

  private void add(int i, StartZeros zeros) {
    if (startZeros == null) {
      startZeros = new StartZeros[series.length];
    }
    startZeros[i] = zeros;
  }

  private void add(int i, Turns ofSeries) {
    if (turns == null) {
      turns = new Turns[series.length];
    }
    turns[i] = ofSeries;
  }

  HeadState state() {
    return state;
  }

  public long index() {
    return state.index();
  }

  public @Nullable Settings settings() {
    return state.settings();
  }

  /** The key-values with this prefix, sorted by key. */
  public List<KeyValue> keyValues(String prefix) {
    return state.keyValues().startingWith(prefix);
  }

  public List<SharedMetadata> metadata() {
    return state.metadata().forBackup();
  }

  public void forEachExemplar(Consumer<SeriesExemplar> action) {
    state.exemplars().forEach(action);
  }

  public Optional<Seal> seal() {
    return state.phase() instanceof Phase.Sealed sealed
        ? Optional.of(sealed.seal())
        : Optional.empty();
  }

  public boolean isReleased() {
    return state.phase() instanceof Phase.Released;
  }

  public HeadStats stats() {
    return state.stats();
  }

  public long cutUpToMs() {
    return state.cutUpToMs();
  }

  /** Starts of the block ranges in which the Head has out-of-order samples, ascending. */
  public List<Long> outOfOrderRanges() {
    return state.outOfOrderRanges();
  }

  public Manifest manifest() {
    return state.manifest();
  }

  public List<ImmutableHead> immutableHeads() {
    return state.immutableHeads();
  }

  /** The samples of the Head alone. Open chunks are copied up to their captured fill level. */
  public BlockReader samples() {
    HeadReader reader = () -> live(this::chunkSeries);
    return reader;
  }

  /** Those of {@link #samples} that win over every part on equal timestamps. */
  public BlockReader inOrderSamples() {
    HeadReader reader = () -> live(this::inOrderSeries);
    return reader;
  }

  /** Those of {@link #samples} that lose to every part on equal timestamps. */
  public BlockReader outOfOrderSamples() {
    HeadReader reader =
        () -> live((labels, i) -> outOfOrder(i).toChunkSeries(labels, state.rangeMs()));
    return reader;
  }

  private List<UnreadSeries> live(BiFunction<Labels, Integer, ChunkSeries> read) {
    List<UnreadSeries> live = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      if (isLive(i)) {
        int place = i;
        Labels labels = series[i].labels();
        live.add(new UnreadSeries(labels, () -> read.apply(labels, place)));
      }
    }
    return live;
  }

  private ChunkSeries inOrderSeries(Labels labels, int i) {
    return new ChunkSeries(labels, inOrder(i), state.hidden(series[i].ref, outOfOrder(i)));
  }

  /** On equal timestamps the in-order sample wins over the out-of-order one. */
  private ChunkSeries chunkSeries(Labels labels, int i) {
    ChunkSeries inOrder = inOrderSeries(labels, i);
    OutOfOrder others = outOfOrder(i);
    if (others.isEmpty()) {
      return inOrder;
    }
    List<ChunkSeries> both = List.of(inOrder, others.toChunkSeries(labels, state.rangeMs()));
    SampleCursor merged = SeriesMerge.cursor(both, Long.MIN_VALUE, Long.MAX_VALUE);
    return new ChunkSeries(labels, new ChunkEncoder(merged).all(), Intervals.NONE);
  }

  private List<ChunkPointer> inOrder(int i) {
    List<ChunkPointer> inOrder = new ArrayList<>();
    HeadChunk open = open(i);
    if (open != null) {
      long ref = series[i].ref;
      for (HeadChunk each : closedBefore(ref, open)) {
        inOrder.add(new CapturedChunk(ref, each, each.sampleCount(), each.closedMaxMs(), lease));
      }
      inOrder.add(copyOf(open, i));
    }
    return inOrder;
  }

  private Chunk copyOf(HeadChunk open, int i) {
    byte[] bytes;
    try {
      bytes = XorWriter.completed(openArray(open, i), openBitLengths[i], openCounts[i]);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    long maxMs = open.minMs;
    SampleCursor samples = open.encoding().samples(bytes, openCounts[i]);
    while (samples.next()) {
      maxMs = samples.timestampMs();
    }
    return new Chunk(open.encoding(), open.minMs, maxMs, bytes);
  }

  /** Returns the array of an open chunk. Later samples may follow the captured bits. */
  byte[] openArray(HeadChunk open, int i) throws IOException {
    OpenHistogramChunk ofHistograms = openHistograms(i);
    return ofHistograms == null ? bytes(series[i].ref, open) : ofHistograms.array();
  }

  /** Reads one of this snapshot's parts, even if it was forgotten since. Valid until close. */
  public BlockReader samples(ImmutableHead part) {
    return switch (part) {
      case ImmutableInOrderHead inOrder -> inOrder.keptBy(this);
      case ImmutableOutOfOrderHead outOfOrder -> outOfOrder;
    };
  }

  /** Number of series, including dropped ones that parts may need. */
  int seriesCount() {
    return count;
  }

  /** Returns the position of a series, which must be in this snapshot. */
  int place(long ref) {
    int low = 0;
    int high = count - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (series[middle].ref < ref) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  MemSeries series(int i) {
    return series[i];
  }

  /** The newest in-order chunk, in the Head or an immutable head, or null. */
  @Nullable HeadChunk newest(int i) {
    return newest[i];
  }

  /** The newest chunk if it is in the Head, or null. */
  @Nullable HeadChunk open(int i) {
    HeadChunk chunk = newest[i];
    return chunk != null && chunk.minMs >= state.cutUpToMs() ? chunk : null;
  }

  /** The Head's chunks before its newest, oldest first. */
  List<HeadChunk> closedBefore(long ref, HeadChunk newest) {
    List<HeadChunk> closed = new ArrayList<>();
    for (HeadChunk each = before(ref, newest); each != null; each = before(ref, each)) {
      closed.add(each);
    }
    return closed.reversed();
  }

  private @Nullable HeadChunk before(long ref, HeadChunk chunk) {
    HeadChunk linked = chunk.previous();
    HeadChunk before = linked == null ? unlinked.before(ref, chunk) : linked;
    return before != null && before.minMs >= state.cutUpToMs() ? before : null;
  }

  OutOfOrder outOfOrder(int i) {
    OutOfOrder samples = outOfOrder == null ? null : outOfOrder[i];
    return samples == null ? OutOfOrder.NONE : samples;
  }

  @Nullable Ownership ownership(int i) {
    return ownerships == null ? null : ownerships[i];
  }

  StartZeros startZeros(int i) {
    StartZeros zeros = startZeros == null ? null : startZeros[i];
    return zeros == null ? StartZeros.NONE : zeros;
  }

  /** A series that was dropped has none. */
  Turns turns(int i) {
    Turns ofSeries = turns == null ? null : turns[i];
    return ofSeries == null || !isLive(i) ? Turns.NONE : ofSeries;
  }

  /** What a backup that ends at this time needs of the turns of live and of earlier series. */
  public String turnsUpTo(long newestMs) throws IOException {
    PastTurns.Leaving live = state.pastTurns().leaving();
    for (int i = 0; turns != null && i < count; i++) {
      if (!turns(i).all().isEmpty()) {
        live.add(series(i), turns(i), newestInOrderMs(i));
      }
    }
    return live.result().upTo(newestMs).text();
  }

  /** Joins two results of {@link #turnsUpTo} into one, which has the same limit as each. */
  public static String mergedTurns(String first, String second) throws IOException {
    if (first.isEmpty() || first.equals(second)) {
      return second;
    }
    return second.isEmpty() ? first : PastTurns.parse(first).merged(PastTurns.parse(second)).text();
  }

  private long newestInOrderMs(int i) throws IOException {
    long newestMs = MemSeries.NO_SAMPLE;
    HeadChunk chunk = open(i);
    if (chunk != null) {
      SampleCursor samples = chunk.encoding().samples(openArray(chunk, i), openCount(i));
      while (samples.next()) {
        newestMs = samples.timestampMs();
      }
    }
    return newestMs;
  }

  boolean hasTurns() {
    return turns != null && IntStream.range(0, count).anyMatch(i -> !turns(i).all().isEmpty());
  }

  boolean isLive(int i) {
    return open(i) != null || !outOfOrder(i).isEmpty();
  }

  byte[] bytes(long ref, HeadChunk chunk) throws IOException {
    return lease.bytes(ref, chunk);
  }

  ChunkStore chunks() {
    return chunks;
  }

  /** Releases the chunks on disk. Idempotent. */
  @Override
  public void close() {
    lease.close();
  }

  int openCount(int i) {
    return openCounts[i];
  }

  int openBitLength(int i) {
    return openBitLengths[i];
  }

  /**
   * An open histogram chunk. Its array is captured because new buckets make the writer re-encode
   * the chunk into another array. {@code endMs} is meaningful only if planned.
   */
  @SuppressWarnings("ArrayRecordComponent") // passed through, never compared
  record OpenHistogramChunk(byte[] array, boolean isPlanned, long endMs) {}

  /** Returns the extra state of the newest chunk if it has histograms, or null. */
  @Nullable OpenHistogramChunk openHistograms(int i) {
    return histograms == null ? null : histograms[i];
  }
}
