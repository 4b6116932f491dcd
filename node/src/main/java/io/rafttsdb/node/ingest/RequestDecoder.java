package io.rafttsdb.node.ingest;

import io.rafttsdb.node.admission.LateRoom;
import io.rafttsdb.node.ha.HaFilter;
import io.rafttsdb.node.http.RefusalReason;
import io.rafttsdb.node.http.WriteReceipt;
import io.rafttsdb.node.ingest.Refusals.ExemplarsAndMetadata;
import io.rafttsdb.node.settings.DistinctSources;
import io.rafttsdb.node.settings.OperatorPairs;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.AgeLimit;
import io.rafttsdb.storage.api.AppendResult.Reason;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.HaVerdict;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.HaSender;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import io.rafttsdb.storage.model.ProcessMark;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleBatch.Sender;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.SeriesMessage;
import io.rafttsdb.wire.WriteMessage;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a remote write 1.0 body (a snappy block of {@code prometheus.WriteRequest}) into batches,
 * in one pass and in place: float samples of a cached series allocate nothing. It refuses only what
 * is malformed, too old or too far in the future; the other checks happen when the entry is
 * applied.
 *
 * <p>A batch is about the size of one log entry at most, so that neither memory nor entry size
 * depends on the request. Most requests are one batch; a longer one is decoded in consecutive
 * {@link RequestBody.Slice slices}.
 *
 * <p>For one thread at a time; reuses its buffers.
 */
final class RequestDecoder {

  /**
   * Limit on the labels of a new series, and on the metadata of a family. Together with the largest
   * histogram they still fit in a log entry.
   */
  static final int LABELS_BYTES_MAX = 7 << 19;

  /** Least size of a sample in the log, except for stale histograms. */
  private static final int SAMPLE_BYTES = Long.BYTES;

  /** Limit on the memory of a slice. Only tiny histograms reach it before an entry is full. */
  static final int SLICE_MEMORY_MAX = 48 << 20;

  /** A batch builder that has grown beyond this many samples is discarded instead of reused. */
  private static final int KEPT_SAMPLES_MAX = 1 << 16;

  /**
   * Number of series whose labels are prefetched together, so that their CPU cache misses overlap.
   */
  private static final int AHEAD = 32;

  /**
   * Limit on the unused refs that one prefetch skips. The child of a split has many, because their
   * series went to its siblings.
   */
  private static final int GAPS_MAX = 16 * AHEAD;

  /** How the rows of a batch identify their series. */
  enum Naming {
    /** By ref. This is short, but the series may leave the Head before the batch is applied. */
    BY_REF,
    /** By labels. This stays valid whatever happens to the Head. */
    BY_LABELS
  }

  /**
   * What is fixed while one request is decoded.
   *
   * @param currentFromMs earlier samples are late or too old
   * @param lateSeriesUpToMs a series whose newest sample in order is not after this has only late
   *     samples; empty if there is no such series
   */
  private record Context(
      ShardReader storage,
      long minMs,
      long currentFromMs,
      long maxMs,
      OptionalLong lateSeriesUpToMs,
      Naming naming,
      Refusals refusals,
      boolean takesStarts,
      boolean takesMarks,
      SenderReader senders,
      LabelComparison labels,
      @Nullable Piece piece,
      BudgetScope meter,
      Admission admission,
      Set<Labels> admitted,
      @Nullable SampleOrigins origins) {}

  /**
   * The limits on the memory and the new series of a slice.
   *
   * @param budget is charged for the slice's memory, which the decoder does not release
   */
  record Allowance(RequestBudget budget, Admission admission) {
    static final Allowance UNLIMITED =
        new Allowance(RequestBudget.UNLIMITED, (_, _) -> Optional.empty());
  }

  @FunctionalInterface
  interface Admission {
    /** Returns why a new series that will reach this size is refused; empty if it is accepted. */
    Optional<Refusal> admit(Labels labels, long bytes);
  }

  private final SeriesCache cache;
  private final HaFilter haFilter;
  private final SeriesClaims claims;
  private SampleBatch.Builder batch = new SampleBatch.Builder();
  private final ProtoReader request = new ProtoReader();
  private final ProtoReader series = new ProtoReader();
  private final ProtoReader sample = new ProtoReader();
  private final RequestSplitter splitter = new RequestSplitter();
  private final HistogramDecoder histogram = new HistogramDecoder();
  private final ExemplarAndMetadataDecoder attachments = new ExemplarAndMetadataDecoder();
  private final RequestBody.Buffer buffer = new RequestBody.Buffer();

  // The current slice.
  private byte[] message = {};
  private RequestBody.Place from = RequestBody.Place.START;
  private int bytes;
  private long lateBytes;
  private boolean isFull;
  private int position; // of the current sample in the request

  private enum RowState {
    /** The slice has no sample of the series yet. */
    NOT_BEGUN,
    OPEN,
    /** The labels are invalid. */
    BAD
  }

  // The next series: their offsets in the message, and the hashes of their labels.
  private final int[] fields = new int[AHEAD];
  private final int[] starts = new int[AHEAD];
  private final int[] labelsEnds = new int[AHEAD];
  private final int[] ends = new int[AHEAD];
  private final long[] hashes = new long[AHEAD];
  private final long[] expectedRefs = new long[AHEAD];
  private final long[] refs = new long[AHEAD]; // -1 where the cache has to be asked
  private final @Nullable Sender[] senders = new Sender[AHEAD];

  /**
   * The predicted next ref: the last series' ref plus one. Refs are assigned in order of first
   * arrival, and senders repeat that order. So most series are compared with a single label set,
   * and are neither hashed nor cached.
   */
  private long expectedRef = SampleBatch.NO_REF;

  /**
   * Whether the last series had a {@link SampleSource}. If so, the claims of the next are
   * prefetched.
   */
  private boolean hasSources;

  /**
   * Whether {@link #hashes} is valid for all prefetched series. If not, it is valid only for those
   * that must be looked up in the cache.
   */
  private boolean areAllHashed;

  /** Keeps the prefetching reads from being optimized away. */
  @SuppressWarnings("UnusedVariable")
  private long touched;

  // The current series.
  private int labelsStart;
  private int labelsEnd;
  private long labelsHash;

  // These two encode a RowState, since storing a reference for each sample costs a write barrier.
  private boolean isBegun;
  private boolean isOpen;

  /**
   * Whether the series has no in-order sample yet, so that its first one needs room in the Head.
   */
  private boolean needsRoom;

  /** Whether the Head has refused the series that room. Its late samples are still stored. */
  private boolean lacksRoom;

  /** The labels of the series if the row identifies it by labels; otherwise null. */
  private @Nullable Labels newLabels;

  private boolean hasLateSample;

  private long sampleMs; // of the last accepted sample
  private long exemplarMs;
  private boolean isSorted;

  /** The ref of the series if the row identifies it by ref; otherwise {@code NO_REF}. */
  private long ref;

  /** The HA sender of the series; null if it lacks the replica label. */
  private @Nullable Sender sender;

  /** The ref of the series according to the cache or the storage; -1 before the lookup. */
  private long knownRef;

  /** Whether the duplicate check has already looked the series up in the storage. */
  private boolean isLookedUp;

  /** The histogram being decoded; null for any other item. */
  private @Nullable NativeHistogram current;

  /** Whether the current item is a {@linkplain MessageSink#DERIVED derived} sample. */
  private boolean isDerived;

  /** The value of the last float. */
  private long currentBits;

  /** Whether this row makes its sender the owner of the series. */
  private boolean isTakingOver;

  /**
   * Whether dropping the last checked sample loses data, so that it must be reported as refused.
   */
  private boolean isRefusable;

  /**
   * Why the samples of the series are refused, if its row is {@link RowState#BAD} or it lacks room.
   */
  private String badReason = "";

  private RefusalReason badKind = RefusalReason.INVALID;

  /** The line of the response that gives {@link #badReason}; null once it is reported. */
  private @Nullable String badMessage;

  /** A metadata entry of the request that the storage already has. */
  private @Nullable MetricMetadata repeatedMetadata;

  RequestDecoder(SeriesCache cache, HaFilter haFilter, SeriesClaims claims) {
    this.cache = cache;
    this.haFilter = haFilter;
    this.claims = claims;
  }

  /**
   * Returns this decoder for reuse, or a new one if this one's buffer holds on to a large request.
   */
  RequestDecoder recycled() {
    return buffer.isSpent() ? new RequestDecoder(cache, haFilter, claims) : this;
  }

  /**
   * Decodes one slice of a request. Samples that are invalid or too old go to the refusals.
   *
   * @param maxMs the clock plus {@link LogAppender#FUTURE_MAX}; later samples are refused
   * @param piece the series that the shard accepts; null if it accepts only metadata
   */
  RequestBody.Slice decode(
      RequestBody body,
      RequestBody.Place place,
      ShardReader storage,
      long maxMs,
      Naming naming,
      @Nullable Piece piece,
      Refusals refusals,
      Allowance allowance)
      throws BadRequest {
    boolean takesStarts = takesStarts(storage);
    SenderReader reader = new SenderReader(storage.settings(), haFilter);
    long minMs = oldestMs(storage, maxMs);
    Context context =
        new Context(
            storage,
            minMs,
            Math.max(minMs, LateRoom.lateBeforeMs(storage)),
            maxMs,
            storage.late().seriesCount() == 0
                ? OptionalLong.empty()
                : OptionalLong.of(Math.max(storage.cutUpToMs(), Long.MIN_VALUE + 1) - 1),
            naming,
            refusals,
            takesStarts,
            storage.clusterVersion() >= ClusterVersions.LATE_SAMPLES,
            reader,
            new LabelComparison(reader),
            piece,
            new BudgetScope(allowance.budget),
            allowance.admission,
            new HashSet<>(),
            body.wantsPositions() ? new SampleOrigins(allowance.budget) : null);
    from = place;
    position = place.samples();
    bytes = 0;
    lateBytes = 0;
    isFull = false;
    try {
      return buffer.read(
          body,
          allowance.budget,
          (plain, length) -> {
            message = plain;
            RequestBody.Place next = decode(length, context);
            return new RequestBody.Slice(built(), bytes, lateBytes, next, context.origins);
          });
    } catch (BadRequest | RuntimeException | Error e) {
      batch = new SampleBatch.Builder();
      throw e;
    }
  }

  private static long oldestMs(ShardReader storage, long maxMs) {
    Settings settings = storage.settings();
    long nowMs = maxMs - LogAppender.FUTURE_MAX.toMillis();
    return settings == null
        ? Long.MIN_VALUE
        : AgeLimit.oldestMs(settings, Math.min(nowMs, storage.stats().maxMs()));
  }

  private SampleBatch built() {
    boolean isLarge = batch.sampleCount() > KEPT_SAMPLES_MAX;
    SampleBatch built = batch.build();
    if (isLarge) {
      batch = new SampleBatch.Builder();
    }
    return built;
  }

  /** Decodes one slice. Returns where the next begins, or null if the request ends here. */
  private RequestBody.@Nullable Place decode(int length, Context context)
      throws MalformedMessage, BadRequest {
    repeatedMetadata = null;
    request.reset(message, from.field(), length);
    while (request.hasMore()) {
      int before = request.position();
      int count = lookAhead(context);
      if (count > 0 && context.piece == null) {
        throw BadRequest.sealed();
      }
      context.meter.workOnBytes(request.position() - before);
      for (int i = 0; i < count; i++) {
        int item = series(i, context);
        if (isFull) {
          return next(fields[i], item);
        }
      }
      if (count > 0 && knownRef > 0) {
        expectedRef = knownRef + 1;
      }
      if (isFull) {
        return next(request.position(), 0);
      }
    }
    if (repeatedMetadata != null && batch.isEmpty()) {
      batch.metadata(repeatedMetadata); // so that the response still goes through the log
    }
    return null;
  }

  private RequestBody.Place next(int field, int item) {
    return new RequestBody.Place(
        field,
        item,
        from.bytesMax(),
        position,
        from.exemplars() + batch.exemplarCount(),
        from.metadata() + batch.metadataCount());
  }

  /** Reserves bytes in the current slice, or marks the slice as full. */
  private boolean hasRoom(int more, Context context) {
    if ((bytes + more > from.bytesMax() || context.meter.usedBytes() > SLICE_MEMORY_MAX)
        && !batch.isEmpty()) {
      isFull = true;
      return false;
    }
    context.meter.fill((long) SliceCost.MEMORY_PER_LOG_BYTE * more);
    bytes += more;
    return true;
  }

  /** Relabels the request. The result shares no memory with this decoder. */
  LabelRewriter.Request rewrite(RequestBody body, LabelRewriter labels, RequestBudget budget)
      throws BadRequest {
    SampleOrigins origins = body.wantsPositions() ? new SampleOrigins(budget) : null;
    return buffer.read(
        body, budget, (plain, length) -> labels.rewrite(plain, length, origins, budget));
  }

  /** See {@link PodRewriter}. The result shares no memory with this decoder. */
  List<PodRewriter.Part> rewritePods(RequestBody body, OperatorPairs pairs, RequestBudget budget)
      throws BadRequest {
    SampleOrigins origins = body.wantsPositions() ? new SampleOrigins(budget) : null;
    return buffer.read(
        body,
        budget,
        (plain, length) -> new PodRewriter(pairs, plain, origins, budget).rewrite(length));
  }

  /** Splits a request by shard. Routing ignores the replica label that the settings name. */
  List<RequestSplitter.ShardMessage> split(
      RequestBody body,
      RequestSplitter.Destinations to,
      @Nullable Settings settings,
      RequestBudget budget)
      throws BadRequest {
    SenderReader reader = new SenderReader(settings, haFilter);
    return buffer.read(
        body,
        budget,
        (plain, length) ->
            body.wantsPositions()
                ? splitter.splitWithOrigins(plain, length, to, reader, budget)
                : splitter.split(plain, length, to, reader, budget));
  }

  /**
   * Locates up to {@link #AHEAD} further series and returns their number. Metadata is decoded only
   * after all series before it.
   */
  private int lookAhead(Context context) throws MalformedMessage, BadRequest {
    int count = 0;
    long expected = context.naming == Naming.BY_REF ? expectedRef : SampleBatch.NO_REF;
    byte[] @Nullable [][] known = labelsFrom(expected, context.storage);
    int found = 0;
    while (count < AHEAD && request.hasMore()) {
      int field = request.position();
      int tag = request.tag();
      if (tag == WriteMessage.SERIES) {
        int end = request.lengthDelimitedEnd();
        fields[count] = field;
        starts[count] = request.position();
        ends[count] = end;
        found += findLabels(count, expectedRefs[found], known[found], context) ? 1 : 0;
        count++;
        request.moveTo(end);
      } else if (tag == WriteMessage.METADATA) {
        if (count > 0) {
          request.moveTo(field);
          break;
        }
        int end = request.lengthDelimitedEnd();
        metadata(request.position(), end, context);
        request.moveTo(isFull ? field : end);
        if (isFull) {
          break;
        }
      } else {
        request.skip(tag);
      }
    }
    areAllHashed = hasSources;
    if (hasSources) {
      touchClaims(count);
    }
    if (context.naming == Naming.BY_REF) {
      hashUnexpected(count);
      touchCache(count, context.storage);
    }
    return count;
  }

  private void touchClaims(int count) {
    hasSources = false;
    for (int i = 0; i < count; i++) {
      hashes[i] = RawLabels.hash(message, starts[i], labelsEnds[i]);
    }
    touched += claims.touch(hashes, count);
  }

  private void hashUnexpected(int count) {
    for (int i = 0; i < count && !areAllHashed; i++) {
      if (refs[i] < 0) {
        hashes[i] = RawLabels.hash(message, starts[i], labelsEnds[i]);
      }
    }
  }

  private void touchCache(int count, ShardReader storage) {
    for (int i = 0; i < count; i++) {
      if (refs[i] < 0) {
        touched += cache.touch(hashes[i], storage);
      }
    }
  }

  /**
   * Prefetches the labels of the next {@link #AHEAD} series, as far as they are found, and notes
   * their refs.
   */
  private byte[] @Nullable [][] labelsFrom(long firstRef, ShardReader storage) {
    byte[] @Nullable [][] labels = new byte[AHEAD][][];
    if (firstRef != SampleBatch.NO_REF) {
      int found = 0;
      for (long next = firstRef; found < AHEAD && next - firstRef < found + GAPS_MAX; next++) {
        byte[][] ofNext = storage.labelBytesOf(next);
        if (ofNext != null) {
          labels[found] = ofNext;
          expectedRefs[found++] = next;
        }
      }
      for (int i = 0; i < AHEAD; i++) {
        byte[][] each = labels[i];
        touched += each == null ? 0 : each.length;
      }
    }
    return labels;
  }

  /** Finds where the labels of a series end, and whether they are those of the expected ref. */
  private boolean findLabels(int i, long expected, byte @Nullable [][] known, Context context)
      throws MalformedMessage, BadRequest {
    int start = starts[i];
    int end = ends[i];

    int knownEnd = known == null ? -1 : context.labels.endOfSame(message, start, end, known);
    if (knownEnd >= 0) {
      labelsEnds[i] = knownEnd;
      senders[i] = null;
      refs[i] = expected;
      return true;
    }
    int labelsEnd = context.senders.labelsEnd(series, message, start, end);
    boolean isExpected = known != null && RawLabels.isSame(message, start, labelsEnd, known);
    labelsEnds[i] = labelsEnd;
    senders[i] = context.senders.sender(message, start, labelsEnd, end);
    refs[i] = isExpected ? expected : -1;
    return isExpected;
  }

  /** Decodes as much of a series as fits. If the slice fills up, returns where to resume. */
  private int series(int i, Context context) throws MalformedMessage, BadRequest {
    labelsStart = starts[i];
    labelsEnd = labelsEnds[i];
    labelsHash = hashes[i];
    // The first series of a slice may have begun in the one before it.
    series.reset(message, Math.max(labelsEnd, from.item()), ends[i]);
    sender = senders[i];
    knownRef = refs[i];
    isLookedUp = false;
    isTakingOver = false;
    isBegun = false;
    lacksRoom = false;
    hasLateSample = false;
    sampleMs = Long.MIN_VALUE;
    exemplarMs = Long.MIN_VALUE;
    isSorted = true;
    int item = series.position();
    while (series.hasMore() && !isFull) {
      item = series.position();
      current = null;
      isDerived = false;
      int tag = series.tag();
      switch (tag) {
        case SeriesMessage.SAMPLE -> {
          sample.enter(series);
          sample(context);
          position += isFull ? 0 : 1;
        }
        case SeriesMessage.EXEMPLAR -> exemplar(context);
        case SeriesMessage.HISTOGRAM -> {
          int histogramEnd = series.lengthDelimitedEnd();
          histogram(series.position(), histogramEnd, context);
          series.moveTo(histogramEnd);
          position += isFull ? 0 : 1;
        }
        case PodRewriter.ENDS -> endAtSwitch(series.varint(), context);
        default -> series.skip(tag);
      }
    }
    if (!isSorted) { // some senders don't sort; sorted samples are cheapest, and none is refused
      int[] order = batch.sortRow();
      context.refusals.recalled().reorder(batch.sampleCount() - order.length, order);
      if (context.origins != null) {
        context.origins.reorder(batch.sampleCount() - order.length, order);
      }
    }
    return item;
  }

  private void sample(Context context) throws MalformedMessage, BadRequest {
    long valueBits = 0; // fields with their default values are left out
    long timestampMs = 0;
    long startMs = 0;
    long mark = ProcessMark.NONE;
    SampleSource source = null;
    while (sample.hasMore()) {
      int tag = sample.tag();
      switch (tag) {
        case SeriesMessage.SAMPLE_VALUE -> valueBits = sample.fixed64();
        case SeriesMessage.SAMPLE_TIMESTAMP -> timestampMs = sample.varint();
        case SeriesMessage.SAMPLE_START -> startMs = sample.varint();
        case MessageSink.PROCESS_MARK -> mark = sample.varint();
        case SampleSource.TAG -> source = SampleSource.read(sample);
        case MessageSink.DERIVED -> isDerived = sample.varint() != 0;
        default -> sample.skip(tag);
      }
    }
    if (isDuplicate(timestampMs, valueBits, null, context)) {
      if (!refuseIfLost(timestampMs, context)) {
        context.refusals.addDuplicateFloat();
      }
      return;
    }
    if (source != null && refuseIfShared(source, timestampMs, context)) {
      return;
    }
    currentBits = valueBits;
    if (isAccepted(timestampMs, SAMPLE_BYTES, context)) {
      if (needsStartSample(startMs, timestampMs, context) && valueBits != Samples.STALE) {
        batch.sample(startMs, 0).asStart();
        mark(mark, context);
      }
      if (isDerived) {
        context.refusals.recalled().addDerived(batch.sampleCount());
      }
      noteNext(timestampMs, context);
      batch.sample(timestampMs, valueBits);
      mark(mark, context);
    }
  }

  /** Gives the last sample the mark of its process, once all members can read that in the log. */
  private void mark(long mark, Context context) {
    if (mark != ProcessMark.NONE && context.takesMarks) {
      context.meter.fill((long) SliceCost.MEMORY_PER_LOG_BYTE * Long.BYTES);
      // Apply adds a zero of its own after a rollout, unless the mark forbids it.
      batch.mark(context.takesStarts ? mark : ProcessMark.withoutZero(mark));
    }
  }

  private void histogram(int start, int end, Context context) throws MalformedMessage, BadRequest {
    context.meter.workOnBytes(SliceCost.ITEM_BYTES); // even if it is refused
    histogram.read(message, start, end);
    long timestampMs = histogram.timestampMs();
    try {
      NativeHistogram decoded = histogram.histogram();
      current = decoded;
      if (isDuplicate(timestampMs, 0, decoded, context)) {
        if (!refuseIfLost(timestampMs, context)) {
          context.refusals.addDuplicateHistogram();
        }
        return;
      }
      SampleSource source = histogram.source();
      if (source != null && refuseIfShared(source, timestampMs, context)) {
        return;
      }
      if (isAccepted(timestampMs, SAMPLE_BYTES + SliceCost.logBytes(decoded), context)) {
        context.meter.fill(SliceCost.memoryBytes(decoded));
        if (decoded.hint() != CounterResetHint.GAUGE
            && needsStartSample(histogram.startMs(), timestampMs, context)
            && !decoded.isStale()) {
          context.meter.fill(SliceCost.memoryBytes(decoded));
          batch.histogram(histogram.startMs(), decoded.empty()).asStart();
          mark(histogram.mark(), context);
        }
        noteNext(timestampMs, context);
        batch.histogram(timestampMs, decoded);
        mark(histogram.mark(), context);
      }
    } catch (BadItem e) {
      refuse(timestampMs, String.valueOf(e.getMessage()), RefusalReason.INVALID, context);
    }
  }

  /**
   * Whether another replica owns the current series, so that the sample can skip the log. This must
   * also work after a cache miss, because duplicates that the log drops are not remembered for a
   * takeover.
   */
  private boolean isDuplicate(
      long timestampMs, long valueBits, @Nullable NativeHistogram value, Context context)
      throws MalformedMessage, BadRequest {
    if (sender == null || isTakingOver || context.naming == Naming.BY_LABELS || isFull) {
      return false;
    }
    if (timestampMs > context.maxMs) {
      return false; // Remembered for a takeover, it would hide its sender's next samples.
    }
    if (known(context) == SampleBatch.NO_REF && !isBegun && !isLookedUp) {
      isLookedUp = true; // only once: refused samples leave the row as it is
      knownRef = stored(context);
    }
    long known = knownRef;
    if (known == SampleBatch.NO_REF) {
      return false;
    }
    HaSender haSender = sender.haSender();
    HaVerdict verdict = context.storage.judge(known, haSender, timestampMs);
    isRefusable =
        verdict != HaVerdict.TAKEN
            && (ownerOfOtherShard(haSender, timestampMs, context) != null
                || ReplicaDeltas.isDelta(message, labelsStart, labelsEnd));
    return switch (haFilter.judge(
        context.storage,
        known,
        haSender,
        verdict,
        isRefusable,
        timestampMs,
        valueBits,
        value,
        context.refusals.byReplica())) {
      case APPEND -> false;
      case DROP -> true;
      case TAKE_OVER -> {
        isTakingOver = true;
        if (reserveInRow(2 * SAMPLE_BYTES, false, context)) {
          List<HaFilter.Sample> added =
              haFilter.addRecentDuplicates(context.storage, known, haSender, timestampMs, batch);
          context.refusals.recalled().add(added, batch);
        }
        yield false;
      }
      case USE_STAND_IN -> {
        List<HaFilter.Sample> added =
            haFilter.addStandIn(context.storage, known, haSender, timestampMs, batch);
        context.refusals.recalled().add(added, batch);
        isBegun = false; // later samples start a new row
        yield true;
      }
    };
  }

  /**
   * Returns the owner of the current series if it is another shard of the sender's Prometheus.
   * Shards are not replicas, so a sample that is dropped for such an owner is lost. Two shards
   * write the same series only if ha_replica_label removes the pod's name, and only before {@link
   * DistinctSources} is switched on.
   */
  private @Nullable HaSender ownerOfOtherShard(HaSender own, long timestampMs, Context context) {
    OperatorPairs pairs = context.senders.pairs();
    if (!pairs.isReplicaLabel() || pairs.distinct().holdsAt(timestampMs)) {
      return null;
    }
    HaSender owner = context.storage.ownerOf(knownRef);
    return owner != null && OperatorPairs.areShards(owner.name(), own.name()) ? owner : null;
  }

  /** Reports the sample that was just dropped as refused, unless it is a true duplicate. */
  private boolean refuseIfLost(long timestampMs, Context context) throws MalformedMessage {
    return isRefusable
        && !isDerived
        && sender != null
        && (refuseIfOfOtherShard(sender.haSender(), timestampMs, context)
            || refuseIfDelta(timestampMs, context));
  }

  private boolean refuseIfOfOtherShard(HaSender own, long timestampMs, Context context)
      throws MalformedMessage {
    HaSender owner = ownerOfOtherShard(own, timestampMs, context);
    if (owner == null) {
      return false;
    }
    String both = owner.name() + " and " + own.name();
    RefusalReason reason = RefusalReason.MIXED_SHARDS;
    refuse(
        timestampMs,
        both + " are shards that write one series; run " + DistinctSources.COMMAND,
        reason,
        context);
    WriteReceipt receipt = context.refusals.receipt();
    receipt.refuse(reason, 1, receipt.has(reason) ? "" : both + ": " + labelsText());
    return true;
  }

  private boolean refuseIfShared(SampleSource source, long timestampMs, Context context)
      throws MalformedMessage {
    long nowMs = context.maxMs - LogAppender.FUTURE_MAX.toMillis();
    hasSources = true;
    if (sender != null // the replicas of a pair are meant to write one series
        || timestampMs > context.maxMs
        || timestampMs < context.minMs
        || claims.admits(
            areAllHashed ? labelsHash : RawLabels.hash(message, labelsStart, labelsEnd),
            source,
            timestampMs,
            nowMs)) {
      return false;
    }
    RefusalReason reason = RefusalReason.SHARED_SERIES;
    Settings settings = context.storage.settings();
    refuse(
        timestampMs,
        "another resource or scope writes this series at the same time, and only one is stored; "
            + (settings == null || DistinctSources.in(settings).isOn()
                ? "give each its own service.instance.id"
                : "run " + DistinctSources.COMMAND),
        reason,
        context);
    WriteReceipt receipt = context.refusals.receipt();
    receipt.refuse(reason, 1, receipt.has(reason) ? "" : labelsText());
    return true;
  }

  /**
   * Refuses a delta from a replica that does not own the series. It is not a duplicate, because the
   * owner's deltas need not count the same events.
   */
  private boolean refuseIfDelta(long timestampMs, Context context) throws MalformedMessage {
    if (!ReplicaDeltas.isDelta(message, labelsStart, labelsEnd)) {
      return false;
    }
    context.refusals.markOtherOwner();
    refuse(timestampMs, ReplicaDeltas.REASON, RefusalReason.INVALID, context);
    return true;
  }

  /**
   * Ends the series with a stale marker, as {@link PodRewriter#ENDS} asks. The client did not send
   * that marker, so the answer does not count it.
   */
  private void endAtSwitch(long timestampMs, Context context) throws MalformedMessage, BadRequest {
    DistinctSources distinct = context.senders.pairs().distinct();
    if (!distinct.endsEarlierSeriesAt(timestampMs)
        || timestampMs > context.maxMs
        || timestampMs < context.minMs) {
      return;
    }
    if (known(context) == SampleBatch.NO_REF) {
      knownRef = stored(context);
    }
    boolean isStored = knownRef != SampleBatch.NO_REF;
    if (isStored ? distinct.holdsAt(context.storage.newestMsOf(knownRef)) : !isBegun) {
      return; // it has ended, or never began
    }
    HaSender owner = isStored ? context.storage.ownerOf(knownRef) : null;
    if (owner != null && sender != null) {
      if (OperatorPairs.areShards(owner.name(), sender.haSender().name())) {
        return; // the series is another shard's, which may go on with it
      }
      // The first replica to cross the switch ends the series, but only an owner's marker counts.
      sender = new Sender(owner, false);
      isBegun = false;
    }
    if (reserveInRow(SAMPLE_BYTES, false, context)) {
      isSorted &= timestampMs >= sampleMs;
      batch.sample(timestampMs, Samples.STALE);
      context
          .refusals
          .recalled()
          .add(List.of(new HaFilter.Sample(timestampMs, Samples.STALE, null)), batch);
    }
  }

  private long known(Context context) {
    if (knownRef < 0) {
      knownRef = cache.find(labelsHash, message, labelsStart, labelsEnd, context.storage);
    }
    return knownRef;
  }

  /** Looks the current series up in the storage, and caches its ref. */
  private long stored(Context context) throws MalformedMessage {
    try {
      long found =
          context.storage.refOf(RawLabels.parse(message, labelsStart, labelsEnd, context.meter));
      if (found != SampleBatch.NO_REF) {
        cache.put(labelsHash, found);
      }
      return found;
    } catch (BadItem e) {
      return SampleBatch.NO_REF; // reported with its first sample
    }
  }

  private static boolean takesStarts(ShardReader storage) {
    Settings settings = storage.settings();
    return settings == null || settings.get(SettingsTable.START_TIME_ZEROS);
  }

  /**
   * Whether to add a zero sample at the start time. Most samples carry one, so it is skipped if the
   * series already has samples from that time on: apply would ignore it anyway. So only a series'
   * first samples cost anything, 9 bytes each. Apply makes the final decision, because two requests
   * in flight may begin the same series, and a series may disappear before apply. The zero is never
   * moved closer to the first value, which would invent a time.
   */
  private boolean needsStartSample(long startMs, long timestampMs, Context context) {
    if (startMs <= 0 || startMs >= timestampMs || !context.takesStarts) {
      return false;
    }
    boolean isNew = ref == SampleBatch.NO_REF || context.storage.newestMsOf(ref) < startMs;
    isNew = isNew && !wasCountedBeforeSwitch(startMs, timestampMs, context);
    bytes += isNew ? SAMPLE_BYTES : 0;
    return isNew;
  }

  /**
   * Whether the counter began under its old labels, before {@link DistinctSources} was switched on.
   * It then gets no zero, which would make queries count its earlier increase twice.
   */
  private boolean wasCountedBeforeSwitch(long startMs, long timestampMs, Context context) {
    DistinctSources distinct = context.senders.pairs().distinct();
    return sender != null
        && !distinct.holdsAt(startMs)
        && distinct.holdsAt(timestampMs)
        && RawLabels.find(message, labelsStart, labelsEnd, PodRewriter.NAME) >= 0;
  }

  /** A refused exemplar does not fail the request. */
  private void exemplar(Context context) throws MalformedMessage, BadRequest {
    ExemplarsAndMetadata refused = context.refusals.attachments();
    if (from.exemplars() + batch.exemplarCount() == ExemplarAndMetadataDecoder.EXEMPLARS_MAX) {
      refused.addExemplar(ExemplarsAndMetadata.Reason.TOO_MANY);
      series.skip(SeriesMessage.EXEMPLAR);
      return;
    }
    try {
      Exemplar decoded = attachments.exemplar(series, context.meter);
      if (decoded.timestampMs() > context.maxMs) {
        refused.addExemplar(ExemplarsAndMetadata.Reason.OUT_OF_BOUNDS);
      } else if (decoded.labels().canonical().length
          > ExemplarAndMetadataDecoder.EXEMPLAR_BYTES_MAX) {
        refused.addExemplar(ExemplarsAndMetadata.Reason.TOO_LONG);
      } else if (!lacksRoom
          && reserveInRow(SAMPLE_BYTES + decoded.labels().canonical().length, false, context)) {
        isSorted &= decoded.timestampMs() >= exemplarMs;
        exemplarMs = decoded.timestampMs();
        context.meter.fill(SliceCost.ITEM_BYTES);
        batch.exemplar(decoded);
      } else if (!isFull) {
        refused.addExemplar(ExemplarsAndMetadata.Reason.SERIES);
      }
    } catch (BadItem e) {
      refused.addExemplar(ExemplarsAndMetadata.Reason.LABELS);
    }
  }

  /**
   * Prometheus resends all metadata every minute. Entries that the storage already has are skipped,
   * up to the first one that differs.
   */
  private void metadata(int start, int end, Context context) throws MalformedMessage {
    if (from.metadata() + batch.metadataCount() == ExemplarAndMetadataDecoder.METADATA_MAX
        || end - start > LABELS_BYTES_MAX) {
      context.refusals.attachments().addMetadata();
      return;
    }
    try {
      MetricMetadata decoded = attachments.metadata(message, start, end);
      if (batch.metadataCount() == 0
          && decoded.equals(context.storage.metadataOf(decoded.family()))) {
        repeatedMetadata = decoded;
      } else if (hasRoom(
          decoded.family().length() + decoded.help().length() + decoded.unit().length(), context)) {
        context.meter.fill(2 * SliceCost.ITEM_BYTES);
        batch.metadata(decoded);
      }
    } catch (BadItem e) {
      context.refusals.attachments().addMetadata();
    }
  }

  /** Notes the time and the origin of the sample that the batch gets next. */
  private void noteNext(long timestampMs, Context context) {
    if (context.origins != null) {
      context.origins.set(batch.sampleCount(), position);
    }
    isSorted &= timestampMs >= sampleMs;
    sampleMs = timestampMs;
  }

  /** Opens the series' row if needed. Records a refusal, unless the slice is merely full. */
  private boolean isAccepted(long timestampMs, int logBytes, Context context)
      throws MalformedMessage, BadRequest {
    boolean isCurrent = timestampMs >= context.currentFromMs;
    if (timestampMs > context.maxMs
        || (!isCurrent && timestampMs < context.minMs)
        || (context.minMs == Long.MIN_VALUE && AgeLimit.isInSeconds(timestampMs))) {
      if (!isDerived) {
        refuseTime(timestampMs, context);
      }
      return false;
    }
    if (reserveInRow(logBytes, isCurrent, context)) {
      if (!isCurrent) {
        countLate();
      }
      return true;
    }
    if (!isFull && badKind == RefusalReason.HEAD_FULL) {
      context.refusals.noteWithoutRoom(timestampMs);
    }
    if (!isFull && !isDerived) {
      if (badMessage != null) {
        context.refusals.addBadSeries(badMessage);
        badMessage = null;
      }
      context.refusals.addMore(1);
      notePosition(badReason, badKind, context);
      WriteReceipt receipt = context.refusals.receipt();
      receipt.refuse(
          badKind,
          1,
          receipt.has(badKind)
              ? ""
              : (badKind == RefusalReason.INVALID ? badReason + ": " : "") + labelsText());
    }
    return false;
  }

  private void countLate() {
    lateBytes += SliceCost.lateBytes(current);
    if (!hasLateSample && needsRoom && newLabels != null) {
      lateBytes += SliceCost.headBytes(newLabels, null);
    }
    hasLateSample = true;
  }

  private void refuseTime(long timestampMs, Context context) throws MalformedMessage {
    boolean isOld = timestampMs <= context.maxMs;
    Settings settings = context.storage.settings();
    RefusalReason reason = isOld ? RefusalReason.TOO_OLD : RefusalReason.TOO_NEW;
    // These are Prometheus's words, which depend on whether there is a window.
    boolean isBeyondWindow = isOld && settings != null && settings.outOfOrderWindowMs() > 0;
    refuse(
        timestampMs,
        (isBeyondWindow ? Reason.TOO_OLD : Reason.OUT_OF_BOUNDS).words(),
        reason,
        context);
    WriteReceipt receipt = context.refusals.receipt();
    receipt.saw(timestampMs);
    receipt.refuse(
        reason,
        1,
        receipt.has(reason)
            ? ""
            : Instant.ofEpochMilli(timestampMs)
                + problemOf(timestampMs, context)
                + ": "
                + labelsText());
  }

  private static String problemOf(long timestampMs, Context context) {
    if (timestampMs > context.maxMs) {
      return " is after the limit of " + Instant.ofEpochMilli(context.maxMs);
    }
    return AgeLimit.isInSeconds(timestampMs)
        ? " looks like a time in seconds"
        : " is before the limit of " + Instant.ofEpochMilli(context.minMs);
  }

  /** Formats the labels only if they are reported: they may be long, and the samples many. */
  private void refuse(long timestampMs, String reason, RefusalReason kind, Context context)
      throws MalformedMessage {
    if (context.refusals.isFull()) {
      context.refusals.addMore(1);
    } else {
      context.refusals.add(labelsText(), timestampMs, reason);
    }
    notePosition(reason, kind, context);
  }

  private void notePosition(String reason, RefusalReason kind, Context context) {
    RefusedPositions positions = context.refusals.positions();
    if (context.origins != null && !positions.isFull()) {
      context.meter.fill(RefusedPositions.POSITION_BYTES);
      positions.add(position, reason, kind);
    }
  }

  /**
   * Reserves bytes in the row of the series, and begins the row if necessary. A new series must be
   * admitted to the Head only for a sample that is not late.
   */
  private boolean reserveInRow(int more, boolean isCurrent, Context context)
      throws MalformedMessage, BadRequest {
    if (!isBegun) {
      if (lacksRoom && isCurrent) {
        return false;
      }
      RowState row = begin(more, isCurrent, context);
      isBegun = row != RowState.NOT_BEGUN;
      isOpen = row == RowState.OPEN;
      return isOpen;
    }
    return isOpen && !(needsRoom && isCurrent && !admit(context)) && hasRoom(more, context);
  }

  /**
   * Begins the row of the series. This waits for its first sample, so that a series without samples
   * gets no row.
   */
  private RowState begin(int more, boolean isCurrent, Context context)
      throws MalformedMessage, BadRequest {
    if (context.naming == Naming.BY_REF) {
      long known = known(context);
      if (known != SampleBatch.NO_REF) {
        return begin(known, more, isCurrent, context);
      }
    }
    Labels labels;
    try {
      labels = RawLabels.parse(message, labelsStart, labelsEnd, context.meter);
    } catch (BadItem e) {
      badKind = RefusalReason.INVALID;
      badReason = String.valueOf(e.getMessage());
      badMessage = context.refusals.isFull() ? "" : badReason + ": series=" + labelsText();
      return RowState.BAD;
    }
    long found = context.storage.refOf(labels);
    if (found != SampleBatch.NO_REF && context.naming == Naming.BY_REF) {
      cache.put(labelsHash, found);
      knownRef = found;
      return begin(found, more, isCurrent, context);
    }
    // Existing series were checked when they were created.
    if (context.piece != null && !context.piece.contains(labels)) {
      throw BadRequest.otherSettings();
    }
    int length = labels.canonical().length;
    if (length > LABELS_BYTES_MAX) {
      badKind = RefusalReason.INVALID;
      badReason =
          "labels of "
              + length
              + " bytes, expected at most "
              + LABELS_BYTES_MAX
              + ": metric "
              + Refusals.excerpt(labels.metricName());
      badMessage = badReason;
      return RowState.BAD;
    }
    newLabels = labels;
    needsRoom = found == SampleBatch.NO_REF || hasOnlyLateSamples(found, context);
    if ((needsRoom && isCurrent && !admit(context)) || !hasRoom(length + more, context)) {
      return RowState.NOT_BEGUN;
    }
    context.meter.fill(SliceCost.ITEM_BYTES);
    batch.series(labels).sender(sender);
    ref = SampleBatch.NO_REF;
    return RowState.OPEN;
  }

  private static boolean hasOnlyLateSamples(long known, Context context) {
    return context.lateSeriesUpToMs.isPresent()
        && context.storage.newestMsOf(known) <= context.lateSeriesUpToMs.getAsLong();
  }

  /**
   * Asks the Head for room for the current series, and notes why it is refused. A backfill has many
   * rows of one series, which count once.
   */
  private boolean admit(Context context) {
    if (lacksRoom) {
      return false;
    }
    Labels labels = newLabels == null ? context.storage.labelsOf(knownRef) : newLabels;
    if (labels == null) {
      return true; // it has just left the Head, so apply will ask for the labels
    }
    Optional<Refusal> refused =
        context.admitted.contains(labels)
            ? Optional.empty()
            : context.admission.admit(
                labels, SliceCost.expectedBytes(labels, currentBits, current));
    if (refused.isEmpty()) {
      context.admitted.add(labels);
      needsRoom = false;
      return true;
    }
    lacksRoom = true;
    badKind = RefusalReason.HEAD_FULL;
    badReason = refused.get().reason();
    badMessage = context.refusals.haveNewSeries() ? null : badReason; // reported once
    context.refusals.markNewSeries();
    return false;
  }

  private RowState begin(long known, int more, boolean isCurrent, Context context) {
    newLabels = null;
    needsRoom = hasOnlyLateSamples(known, context);
    if ((needsRoom && isCurrent && !admit(context)) || !hasRoom(1 + more, context)) {
      return RowState.NOT_BEGUN;
    }
    batch.series(known).sender(sender);
    ref = known;
    return RowState.OPEN;
  }

  private String labelsText() throws MalformedMessage {
    return RawLabels.text(message, labelsStart, labelsEnd);
  }
}
