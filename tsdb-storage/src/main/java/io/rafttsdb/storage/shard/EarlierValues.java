package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.api.AppendResult.Applied;
import io.rafttsdb.storage.api.AppendResult.Unordered;
import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.QueryFailure.QueryOvertaken;
import io.rafttsdb.storage.api.ShardRouting;
import io.rafttsdb.storage.manifest.BlockAges;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Ulid;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Corrects the result of an append by the values that are no longer in the Head. Apply must not
 * read blocks, so it stores a second value for such a time, which the first one then hides. Reading
 * what a query gets <em>after</em> the entry tells the sender so, whatever is written or cut
 * meanwhile. Used once.
 */
public final class EarlierValues {

  /** Rows that are read with one query. */
  private static final int PORTION_ROWS = 512;

  private static final int ROW_BYTES = 48;

  /** How far back the start of a gap is looked for, since requests overtake each other. */
  private static final long LOOK_BACK_MS = 10 * 60_000;

  /** Consecutive samples of a row of the batch. The first and the last are compared. */
  private record Row(int number, int first, int last) {}

  /** Both ends belong to it. */
  private record Gap(long minMs, long maxMs) {}

  /** The number of the delete tells a block that is imported again from its deleted self. */
  private record Part(Ulid ulid, long bakedDelete, long minMs, long endMs) {}

  /**
   * A range of time in which no part begins or ends, and the rows to compare there.
   *
   * @param parts a fingerprint of the parts that cover it; 0 if none does
   */
  private record Stretch(long minMs, long maxMs, long parts, List<Row> rows) {}

  private final Map<Ulid, Part> parts = new HashMap<>();

  /** Those that contain a sample which was not in order, by their starts. */
  private final NavigableMap<Long, Stretch> stretches = new TreeMap<>();

  /** That of the previous sample, which is usually the next one's too. */
  private @Nullable Stretch last;

  private final ShardQuerier queries;
  private final SampleBatch batch;
  private final Unordered unordered;
  private final boolean isApplied;
  private final RequestBudget budget;
  private final BitSet compared = new BitSet();

  /** Refused by apply for a value that is hidden itself, while they are what is served. */
  private final BitSet repeats = new BitSet();

  /** Accepted by apply, while another value is served. */
  private final BitSet hidden = new BitSet();

  private EarlierValues(
      ShardQuerier queries,
      SampleBatch batch,
      Unordered unordered,
      boolean isApplied,
      RequestBudget budget) {
    this.queries = queries;
    this.batch = batch;
    this.unordered = unordered;
    this.isApplied = isApplied;
    this.budget = budget;
  }

  /**
   * Corrects the refusals, and leaves the other counts as apply has them. Fails as a query does.
   */
  public static Applied compare(
      ShardQuerier queries, SampleBatch batch, Applied applied, RequestBudget budget) {
    if (applied.unordered().isEmpty()) {
      return applied;
    }
    EarlierValues values = new EarlierValues(queries, batch, applied.unordered(), true, budget);
    values.compare();
    return applied.withConflicts(batch, values.hidden, values.repeats);
  }

  /**
   * A missing block that covers a sample which apply would store out of order. Such a sample has to
   * stay out of the log, or it would outrank the import that brings the block's samples back.
   */
  public static Optional<Ulid> missingBlockFor(
      Manifest manifest,
      HeadStats head,
      LongUnaryOperator newestMsOfRef,
      List<Ulid> missing,
      SampleBatch batch) {
    for (Ulid ulid : missing) {
      ManifestPart part = manifest.part(ulid).orElse(null);
      for (int row = 0; part != null && row < batch.rowCount(); row++) {
        for (int i = batch.sampleStart(row); i < batch.sampleEnd(row); i++) {
          long timestampMs = batch.timestampMs(i);
          if (timestampMs >= part.minMs()
              && timestampMs < part.endMs()
              && !batch.isStart(i)
              && (timestampMs < head.minValidMs()
                  || timestampMs <= newestMsOfRef.applyAsLong(batch.ref(row)))) {
            return Optional.of(ulid);
          }
        }
      }
    }
    return Optional.empty();
  }

  /** Without the starts, which may be days old, and are never stored out of order. */
  public static long oldestSentMs(SampleBatch batch) {
    long oldestMs = Long.MAX_VALUE;
    for (int i = 0; i < batch.sampleCount(); i++) {
      if (batch.timestampMs(i) < oldestMs && !batch.isStart(i)) {
        oldestMs = batch.timestampMs(i);
      }
    }
    return oldestMs;
  }

  /**
   * The samples of a batch that apply would store in order at a time for which a block may have an
   * imported value. They would hide it, so they have to be compared before their entry.
   *
   * @param head must not be older than the manifest, or a new cut would look like such a block
   */
  public static BitSet inOrderOverImports(
      Manifest manifest,
      HeadStats head,
      LongUnaryOperator newestMsOfRef,
      SampleBatch batch,
      long nowMs) {
    long oldestMs = Long.MAX_VALUE;
    for (int i = 0; i < batch.sampleCount(); i++) {
      if (batch.timestampMs(i) >= head.minValidMs()) {
        oldestMs = Math.min(oldestMs, batch.timestampMs(i));
      }
    }
    BitSet samples = new BitSet(0);
    for (ManifestPart part : manifest.parts()) {
      long fromMs = Math.max(part.minMs(), oldestMs);
      long endMs = part.endMs() > fromMs ? guardedEndMs(part, nowMs) : fromMs;
      for (int row = 0; endMs > fromMs && row < batch.rowCount(); row++) {
        for (int i = batch.sampleStart(row); i < batch.sampleEnd(row); i++) {
          long timestampMs = batch.timestampMs(i);
          if (timestampMs < endMs
              && timestampMs >= fromMs
              && !samples.get(i)
              && timestampMs > newestMsOfRef.applyAsLong(batch.ref(row))) {
            samples.set(i);
          }
        }
      }
    }
    return samples;
  }

  /**
   * The time before which a part's values must stay. Current samples must win over those of a clock
   * that was ahead, so a part with such samples is guarded only up to the last import into it.
   */
  private static long guardedEndMs(ManifestPart part, long nowMs) {
    if (!isFromTheFuture(part, nowMs)) {
      return part.endMs();
    }
    for (Ulid source : part.sources().reversed()) {
      if (ImportNames.isMarked(source) && !BlockAges.isAhead(source.timeMs(), nowMs)) {
        return Math.min(part.endMs(), source.timeMs() + 1);
      }
    }
    return Long.MIN_VALUE;
  }

  /**
   * Whether a part that reaches into the Head's time may have samples of a clock that was ahead.
   * The names tell that until the present has passed its end: it was imported or rewritten before
   * its time, or that clock has cut it off, an hour or more after its end.
   */
  private static boolean isFromTheFuture(ManifestPart part, long nowMs) {
    long enteredMs = part.sources().getLast().timeMs();
    long madeMs = Math.min(enteredMs, part.ulid().timeMs());
    return part.origin() == ManifestPart.Origin.HEAD
        || BlockAges.isAhead(part.endMs(), Math.min(madeMs, nowMs))
        || BlockAges.isAhead(enteredMs, nowMs);
  }

  /** Those of these samples for whose time another value is served. Fails as a query does. */
  public static BitSet conflictsAmong(
      ShardQuerier queries, SampleBatch batch, BitSet samples, RequestBudget budget) {
    Unordered all = new Unordered(samples, new BitSet(0), Map.of());
    EarlierValues values = new EarlierValues(queries, batch, all, false, budget);
    values.compare();
    return values.hidden;
  }

  private void compare() {
    // The manifest is read last, since a part that stops waiting enters it.
    for (ImmutableHeadRange range : queries.head().waiting()) {
      parts.put(range.ulid(), new Part(range.ulid(), 0, range.fromMs(), range.upToMs()));
    }
    for (ManifestPart part : queries.head().state().manifest().parts()) {
      parts.put(part.ulid(), new Part(part.ulid(), part.bakedDelete(), part.minMs(), part.endMs()));
    }
    for (int row = 0; row < batch.rowCount(); row++) {
      collect(row);
    }
    for (Stretch stretch : stretches.values()) {
      List<Row> rows = stretch.rows;
      for (int from = 0; from < rows.size(); from += PORTION_ROWS) {
        compare(stretch, rows.subList(from, Math.min(rows.size(), from + PORTION_ROWS)));
      }
      budget.release((long) ROW_BYTES * rows.size());
    }
  }

  /** Adds the samples of a row for which a part may have a value to their stretches. */
  private void collect(int row) {
    long ref = batch.ref(row);
    Stretch previous = null;
    for (int i = batch.sampleStart(row); i < batch.sampleEnd(row); i++) {
      if (!unordered.accepted().get(i) && !unordered.conflicting().get(i)) {
        continue;
      }
      long timestampMs = batch.timestampMs(i);
      Stretch stretch = stretchOf(timestampMs);
      if (stretch.parts == 0
          || (ref != SampleBatch.NO_REF
              && queries.gaps().contains(ref, stretch.parts, timestampMs))) {
        continue;
      }
      compared.set(i);
      boolean continues = previous != null && previous.minMs == stretch.minMs;
      if (!continues) {
        budget.charge(ROW_BYTES);
      }
      stretch.rows.add(new Row(row, continues ? stretch.rows.removeLast().first : i, i));
      previous = stretch;
    }
  }

  private Stretch stretchOf(long timestampMs) {
    if (last == null || timestampMs < last.minMs || timestampMs > last.maxMs) {
      last = findStretch(timestampMs);
    }
    return last;
  }

  private Stretch findStretch(long timestampMs) {
    Map.Entry<Long, Stretch> known = stretches.floorEntry(timestampMs);
    if (known != null && timestampMs <= known.getValue().maxMs) {
      return known.getValue();
    }
    long minMs = Long.MIN_VALUE;
    long maxMs = Long.MAX_VALUE;
    long fingerprint = 0;
    for (Part part : parts.values()) {
      if (part.endMs <= timestampMs) {
        minMs = Math.max(minMs, part.endMs);
      } else if (part.minMs > timestampMs) {
        maxMs = Math.min(maxMs, part.minMs - 1);
      } else {
        minMs = Math.max(minMs, part.minMs);
        maxMs = Math.min(maxMs, part.endMs - 1);
        fingerprint += fingerprint(part);
      }
    }
    Stretch stretch = new Stretch(minMs, maxMs, fingerprint, new ArrayList<>());
    stretches.put(minMs, stretch);
    return stretch;
  }

  private static long fingerprint(Part part) {
    long ofUlid = ShardRouting.finish(ShardRouting.finish(part.ulid.high()) + part.ulid.low());
    return ShardRouting.finish(ofUlid + part.bakedDelete);
  }

  private void compare(Stretch stretch, List<Row> rows) {
    budget.checkDeadline();
    List<Labels> labels = rows.stream().map(row -> labelsOf(row.number)).toList();
    long oldestMs = stretch.maxMs;
    for (Row row : rows) {
      for (int i = row.first; i <= row.last; i++) {
        oldestMs = compared.get(i) ? Math.min(oldestMs, batch.timestampMs(i)) : oldestMs;
      }
    }
    List<Labels> wanted = labels.stream().distinct().toList();
    long fromMs = lookingBack(oldestMs, stretch);
    try (SelectedSeries selected = queries.selectEarlier(wanted, fromMs, stretch.maxMs, budget)) {
      Map<Labels, SeriesView> served = new HashMap<>();
      selected.series().getFirst().forEach(series -> served.put(series.labels(), series));
      long headSeries = queries.head().stats().seriesCount();
      for (int k = 0; k < rows.size(); k++) {
        Row row = rows.get(k);
        SeriesView series = served.get(labels.get(k));
        Gap gap = series == null ? new Gap(fromMs, stretch.maxMs) : compare(row, series, stretch);
        long ref = batch.ref(row.number);
        if (ref != SampleBatch.NO_REF) {
          queries.gaps().put(ref, stretch.parts, gap.minMs, gap.maxMs, headSeries);
        }
      }
    }
  }

  private static long lookingBack(long timestampMs, Stretch stretch) {
    long fromMs = timestampMs - LOOK_BACK_MS;
    return fromMs > timestampMs ? stretch.minMs : Math.max(stretch.minMs, fromMs); // an overflow
  }

  private Labels labelsOf(int row) {
    long ref = batch.ref(row);
    Labels labels =
        ref == SampleBatch.NO_REF ? batch.definition(row) : queries.head().labelsOfAny(ref);
    if (labels.isEmpty()) {
      throw new QueryOvertaken(1);
    }
    return labels;
  }

  /** Returns the gap around the row's last sample, or before it if the series has that time. */
  private Gap compare(Row row, SeriesView series, Stretch stretch) {
    SampleCursor served = series.samples();
    long lastMs = Long.MIN_VALUE;
    long gapMinMs = Long.MIN_VALUE;
    boolean hasMore = false;
    for (int i = row.first; i <= row.last; i++) {
      if (!compared.get(i)) {
        continue;
      }
      long timestampMs = batch.timestampMs(i);
      if (timestampMs < lastMs) {
        served = series.samples();
        gapMinMs = Long.MIN_VALUE;
      }
      lastMs = timestampMs;
      gapMinMs = Math.max(gapMinMs, lookingBack(timestampMs, stretch));
      hasMore = served.seek(gapMinMs);
      while (hasMore && served.timestampMs() < timestampMs) {
        gapMinMs = served.timestampMs() + 1;
        hasMore = served.next();
      }
      if (hasMore && served.timestampMs() == timestampMs) {
        boolean isAccepted = unordered.accepted().get(i);
        if (isSame(served, series.labels(), i)) {
          repeats.set(i, !isAccepted);
        } else {
          hidden.set(i, isAccepted);
        }
      }
    }
    return new Gap(gapMinMs, hasMore ? served.timestampMs() - 1 : stretch.maxMs);
  }

  /** Compares what apply stores, which for a counter may be less than what was sent. */
  private boolean isSame(SampleCursor served, Labels labels, int sample) {
    Unordered.Value value =
        isApplied
            ? unordered.raised().get(sample)
            : queries.head().asInPastTurn(labels, batch, sample);
    long bits = value == null ? batch.valueBits(sample) : value.bits();
    NativeHistogram histogram = value == null ? batch.histogram(sample) : value.histogram();
    return histogram == null
        ? served.kind() == SampleKind.FLOAT && served.valueBits() == bits
        : served.kind() == histogram.kind() && served.histogram().sameSample(histogram);
  }
}
