package io.rafttsdb.storage.head;

import io.rafttsdb.storage.api.AgeLimit;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.SampleChanges;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.compat.ApplyRules;
import io.rafttsdb.storage.head.HeadTotals.RangeTotals;
import io.rafttsdb.storage.index.LabelIndex;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The mutable state of a Head, including the changes of the entry being applied.
 *
 * <p>Owned by the apply thread. Readers may use {@link #table}, {@link #index}, {@link #ring} and
 * {@link #chunks} as far as those classes allow.
 */
final class HeadContents {

  final SeriesTable table = new SeriesTable();
  final LabelIndex index = new LabelIndex();
  final Isolation ring;
  final ChunkStore chunks;
  final SampleLookup lookup;
  final HeadTotals totals = new HeadTotals();
  final ImmutableHeads immutableHeads = new ImmutableHeads(table, index);
  final OutOfOrderSeries outOfOrder;
  final StartZeroSeries startZeros = new StartZeroSeries(totals);
  ExemplarBuffer exemplars = new ExemplarBuffer();
  final DeletedSeries deleted = new DeletedSeries(this);
  final Births births = new Births();
  final HaSenders senders = new HaSenders();
  final SeriesLimits limits =
      new SeriesLimits(table, immutableHeads, () -> this.rules, () -> this.manifest.piece());

  final DecisionDigest digest = new DecisionDigest(table);

  private @Nullable Settings settings;

  // Whoever sets one of these calls changed() or changedWithoutSamples().
  ApplyRules rules = ApplyRules.at(ClusterVersions.NONE);
  long maxMs = Long.MIN_VALUE;
  MetadataTable metadata = MetadataTable.EMPTY;
  KeyValueTable keyValues = KeyValueTable.EMPTY;
  PastDeliveries pastDeliveries = PastDeliveries.NONE;
  PastTurns pastTurns = PastTurns.NONE;
  Phase phase = new Phase.Open();

  /** The newest timestamp of a restored backup. A start zero up to it could hide its samples. */
  long restoredMaxMs = Long.MIN_VALUE;

  /** Kept here only to be published atomically with the data in memory. */
  Manifest manifest = Manifest.EMPTY;

  /** Keeps the reads of {@link MemSeries#touch} from being optimized away. */
  long touched;

  /** Samples stored since {@link #takeStoredCount}. */
  private long storedCount;

  private Turns lastTurns = Turns.NONE;

  private boolean isChanged;

  /** No sample before this time has changed since the last published state. */
  private long changedFromMs = Long.MAX_VALUE;

  /** Apart from those up to this time, which retention has removed. */
  private long changedMaxMs = Long.MIN_VALUE;

  private SampleChanges changes = SampleChanges.none();

  /** {@code ringNotes} is the capacity of the undo ring, a power of two. */
  HeadContents(int ringNotes, ChunkStore chunks) {
    this.ring = new Isolation(ringNotes);
    this.outOfOrder = new OutOfOrderSeries(table, ring, totals);
    this.chunks = chunks;
    this.lookup = new SampleLookup(chunks);
  }

  @Nullable Settings settings() {
    return settings;
  }

  boolean configure(Settings wanted) {
    Settings present = settings;
    if (present != null && present.blockRangeMs() != wanted.blockRangeMs()) {
      return false;
    }
    settings = wanted;
    limits.changed();
    totals.setRangeMs(wanted.blockRangeMs());
    changed();
    return true;
  }

  /** Changes to the rules of the next cluster version. */
  void raiseClusterVersion() {
    changed();
    ApplyRules before = rules;
    rules = ApplyRules.at(before.version() + 1);
    if (rules.keepsDigest() && !before.keepsDigest()) {
      digest.start();
    }
    if (rules.discountsLateSeries() && !before.discountsLateSeries()) {
      limits.changed();
    }
    Settings present = settings;
    if (present != null && rules.tracksDeliveries() && !before.tracksDeliveries()) {
      table.forEach(
          new Deduplicator(senders, present.ingest(), immutableHeads.cutUpToMs(), before)
              ::beginDeliveries);
    }
  }

  /** Among how many shards the limit on exemplars is divided, like those on series. */
  int exemplarSharers() {
    Settings present = settings;
    if (present == null || !rules.dividesExemplarLimit()) {
      return 1;
    }
    return manifest.piece().map(Piece::count).orElse(Math.max(1, present.ingest().shards()));
  }

  /** Stores metric metadata, and returns how many entries were rejected. */
  @SuppressWarnings("ReferenceEquality") // the same table if nothing changed
  int addMetadata(List<MetricMetadata> entries) {
    MetadataTable.Changed change =
        metadata.with(entries, TenantSettings.in(settings).isOn(), rules);
    if (change.table() != metadata) {
      changedWithoutSamples();
      metadata = change.table();
    }
    return change.refused();
  }

  /** Records that any query result may have changed. */
  void changed() {
    changedFrom(Long.MIN_VALUE);
  }

  /** Records that samples in [fromMs, toMs] may have changed. */
  void changed(long fromMs, long toMs) {
    if (fromMs == Long.MIN_VALUE && fromMs < toMs) {
      changedWithoutSamples();
      changedMaxMs = Math.max(changedMaxMs, toMs);
    } else {
      changedFrom(fromMs);
    }
  }

  void changedWithoutSamples() {
    changedFrom(Long.MAX_VALUE);
  }

  private void changedFrom(long timestampMs) {
    isChanged = true;
    changedFromMs = Math.min(changedFromMs, timestampMs);
  }

  boolean isChanged() {
    return isChanged;
  }

  void stored(long timestampMs) {
    changedFrom(timestampMs);
    maxMs = Math.max(maxMs, timestampMs);
    storedCount++;
  }

  /** The series of one process mostly follow each other and have equal turns, which they share. */
  @SuppressWarnings("ReferenceEquality") // usually the same object
  void setTurns(MemSeries series, Turns turns) {
    if (turns != series.turns()) {
      totals.setTurnBytes(totals.turnBytes() + turns.bytes() - series.turns().bytes());
      lastTurns = turns.equals(lastTurns) ? lastTurns : turns;
      series.setTurns(lastTurns);
    }
  }

  /**
   * Notes in its last turn where a series ends whose samples in order are all cut off. It may stay
   * in the Head for its late ones. A restarted node does not know those before the last cut.
   */
  private void endCutTurns(long lastCutMs, long upToMs) {
    if (totals.turnBytes() > 0) {
      table.forEach(series -> {
        if (!series.turns().all().isEmpty() && series.newestMs() < upToMs) {
          setTurns(series, series.turns().until(series.newestUncutMs(lastCutMs)));
        }
      });
    }
  }

  private void retireCutTurns() {
    retireDroppedTurns(
        (leaving, series) -> leaving.add(series, series.turns(), MemSeries.NO_SAMPLE));
  }

  /** Call after series were dropped. */
  void retireDroppedTurns(BiConsumer<PastTurns.Leaving, MemSeries> adder) {
    if (totals.turnBytes() > 0) {
      PastTurns.Leaving leaving = pastTurns.leaving();
      table.forEach(series -> {
        if (!series.page.isLive(series.ref)) {
          adder.accept(leaving, series);
          totals.setTurnBytes(totals.turnBytes() - series.turns().bytes());
          series.setTurns(Turns.NONE);
        }
      });
      pastTurns = leaving.result();
    }
  }

  long takeStoredCount() {
    long count = storedCount;
    storedCount = 0;
    return count;
  }

  /** Older samples are late: their time was cut off, or is too far behind the shard's newest. */
  long minValidMs() {
    Settings present = settings;
    if (present == null) {
      return Long.MIN_VALUE;
    }
    long oldestMs =
        rules.acceptsBacklog() ? behindNewest(present.backlogMaxMs()) : halfRangeBehind(present);
    return Math.max(immutableHeads.cutUpToMs(), oldestMs);
  }

  /** A time before the newest sample, saturating at {@link Long#MIN_VALUE}. */
  long behindNewest(long lengthMs) {
    return maxMs < Long.MIN_VALUE + lengthMs ? Long.MIN_VALUE : maxMs - lengthMs;
  }

  private long halfRangeBehind(Settings present) {
    return behindNewest(present.blockRangeMs() / 2);
  }

  /** Adds a live series from an image; returns false if its label set already exists. */
  boolean restore(MemSeries series, Labels labels, OutOfOrder others) {
    if (table.refOf(labels) != SampleBatch.NO_REF) {
      return false;
    }
    table.put(series);
    table.register(series, labels);
    countChunks(series);
    HeadChunk newest = series.newest();
    if (!others.isEmpty()) {
      totals.pinned(1, series.ownBytes());
      outOfOrder.restore(series, others);
    } else if (newest != null) {
      totals.series(newest.minMs, 1, series.ownBytes());
    }
    maxMs = Math.max(maxMs, series.newestMs());
    return true;
  }

  /** Adds the in-order chunks of a series to the totals. */
  private void countChunks(MemSeries series) {
    HeadChunk newest = series.newest();
    long end = series.total();
    for (HeadChunk chunk = newest; chunk != null; chunk = chunk.previous()) {
      int arrayBytes = chunk == newest ? series.openCapacityBytes() : chunk.lengthBytes();
      totals.chunk(chunk.minMs, end - chunk.samplesBefore(), arrayBytes);
      end = chunk.samplesBefore();
      if (chunk instanceof DiskChunk) {
        chunks.freed().add(chunk, totals.rangeMs());
      }
    }
  }

  /** Indexes all series of an image, and queues their full chunks for flushing. */
  void indexRestored() {
    table.forEach(series -> {
      index.add(series.ref, series.labelBytes());
      if (series.newest() instanceof MemoryChunk after && after.previous() instanceof MemoryChunk) {
        chunks.add(series.ref, after);
      }
    });
  }

  CutResult cut(long upToMs, Ulid ulid) {
    Optional<Refusal> refusal = refusal(upToMs, ulid);
    if (refusal.isPresent()) {
      return new CutResult.Refused(refusal.get().reason());
    }
    changedWithoutSamples();
    long seriesCount = totals.seriesCount();
    long lastCutMs = immutableHeads.cutUpToMs();
    RangeTotals taken = totals.cut(upToMs);
    if (taken.samples == 0) {
      immutableHeads.moveTo(upToMs);
      return new CutResult.Done(List.of());
    }
    immutableHeads.delete(startZeros.cut(immutableHeads.cutUpToMs(), upToMs));
    PastDeliveries.Leaving leaving = new PastDeliveries.Leaving();
    senders.collect(table, immutableHeads.cutUpToMs(), upToMs, leaving);
    remember(leaving, seriesCount);
    ImmutableHeadRange range =
        new ImmutableHeadRange(
            ulid, ImmutableHeadRange.Kind.IN_ORDER, totals.rangeStartMs(taken.minMs), upToMs);
    immutableHeads.add(
        new ImmutableInOrderHead(
            range,
            table,
            chunks,
            table.nextRef(),
            taken.samples,
            taken.bytes,
            immutableHeads.deletes()));
    table.forEachPage(page -> page.dropBefore(upToMs));
    endCutTurns(lastCutMs, upToMs);
    retireCutTurns();
    outOfOrder.countLateSeries(upToMs);
    limits.changed();
    return new CutResult.Done(List.of(range));
  }

  /** What was deleted in these series no longer counts as delivered. */
  void forgetDeliveries(Refs deletedFrom, long fromMs, long toMs) {
    Settings present = settings;
    if (present == null || !rules.tracksDeliveries()) {
      return;
    }
    Deduplicator pairs =
        new Deduplicator(senders, present.ingest(), immutableHeads.cutUpToMs(), rules);
    for (int i = 0; i < deletedFrom.count(); i++) {
      long ref = deletedFrom.get(i);
      if (table.isLive(ref)) {
        pairs.forget(Objects.requireNonNull(table.series(ref)), fromMs, toMs);
      }
    }
  }

  void remember(PastDeliveries.Leaving leaving, long seriesCount) {
    long oldestMs = AgeLimit.oldestMs(Objects.requireNonNull(settings), maxMs);
    pastDeliveries = pastDeliveries.with(leaving, oldestMs, seriesCount);
  }

  CutResult cutOutOfOrder(List<ImmutableHeadRange> wanted) {
    Settings present = settings;
    if (present == null) {
      return new CutResult.Refused("the Head has no samples to cut");
    }
    long lastMs = Long.MIN_VALUE;
    for (ImmutableHeadRange range : wanted) {
      Optional<Refusal> refusal = immutableHeads.refusal(range, present.blockRangeMs(), rules);
      if (refusal.isEmpty()
          && (range.fromMs() < lastMs || !totals.hasOutOfOrder(range.fromMs(), range.upToMs()))) {
        refusal =
            Refusal.because(
                "expected ranges of " + totals.outOfOrderRanges() + ", ascending, got " + wanted);
      }
      if (refusal.isPresent()) {
        return new CutResult.Refused(refusal.get().reason());
      }
      lastMs = range.upToMs();
    }
    return cutOff(wanted);
  }

  /** See {@link Head#cutOutOfOrderIn}. */
  CutResult cutOutOfOrderIn(long minMs, long endMs, Ulid ulid) {
    long firstMs = totals.rangeStartMs(Math.max(minMs, Long.MIN_VALUE + totals.rangeMs()));
    List<Long> startsMs =
        totals.outOfOrderRanges().stream().filter(ms -> ms >= firstMs && ms < endMs).toList();
    if (startsMs.isEmpty()) {
      return new CutResult.Done(List.of());
    }
    long fromMs = startsMs.getFirst();
    // Retention counts from the end of the newest block, so that must not lie in the future.
    long upToMs = Math.min(startsMs.getLast() + totals.rangeMs() - 1, maxMs) + 1;
    // A sample hides the start zero that it has replaced only while both are in the Head.
    immutableHeads.delete(
        startZeros.replaced(Math.max(fromMs, immutableHeads.cutUpToMs()), upToMs));
    return cutOff(
        List.of(
            new ImmutableHeadRange(ulid, ImmutableHeadRange.Kind.OUT_OF_ORDER, fromMs, upToMs)));
  }

  private CutResult cutOff(List<ImmutableHeadRange> wanted) {
    changedWithoutSamples();
    long seriesCount = totals.seriesCount();
    PastDeliveries.Leaving leaving = new PastDeliveries.Leaving();
    for (ImmutableHeadRange range : wanted) {
      immutableHeads.add(outOfOrder.cut(range, immutableHeads.cutUpToMs(), leaving::add));
    }
    remember(leaving, seriesCount);
    if (totals.seriesCount() < seriesCount) {
      retireCutTurns();
    }
    limits.samplesRemoved();
    return new CutResult.Done(wanted);
  }

  /**
   * Cuts off an empty past: older samples are then late, except for the senders' backlog. Existing
   * samples stay. Idempotent until the next cut.
   */
  Optional<Refusal> cutEmpty(long upToMs, long newestMs) {
    long cutUpToMs = immutableHeads.cutUpToMs();
    Settings present = settings;
    if (present == null) {
      return Refusal.because("it has no settings yet");
    }
    if (newestMs >= upToMs) {
      return Refusal.because(
          "expected a newest sample before " + upToMs + ", got one at " + newestMs);
    }
    if (cutUpToMs == upToMs || (rules.acceptsBacklog() && isCutEmpty(cutUpToMs, upToMs))) {
      return Optional.empty();
    }
    if (cutUpToMs != Long.MIN_VALUE) {
      return Refusal.because("its Head was already cut at " + cutUpToMs);
    }
    List<Long> ranges = totals.outOfOrderRanges();
    long oldestMs = Math.min(totals.minMs(), ranges.isEmpty() ? Long.MAX_VALUE : ranges.getFirst());
    if (oldestMs < upToMs && !rules.acceptsBacklog()) {
      return Refusal.because("it already has samples before " + upToMs);
    }
    changed();
    maxMs = Math.max(maxMs, newestMs);
    if (rules.tracksStartZeros()) {
      restoredMaxMs = newestMs;
    }
    long backlogMs = Math.min(oldestMs, behindNewest(present.backlogMaxMs()));
    immutableHeads.moveTo(
        rules.acceptsBacklog() ? offRangeBoundary(Math.min(upToMs, backlogMs)) : upToMs);
    return Optional.empty();
  }

  /** Moves a time off a block range boundary, which distinguishes it from a regular cut. */
  private long offRangeBoundary(long timeMs) {
    return timeMs == totals.rangeStartMs(timeMs) ? timeMs - 1 : timeMs;
  }

  private boolean isCutEmpty(long cutUpToMs, long upToMs) {
    return cutUpToMs != Long.MIN_VALUE
        && cutUpToMs <= upToMs
        && cutUpToMs != totals.rangeStartMs(cutUpToMs);
  }

  private Optional<Refusal> refusal(long upToMs, Ulid ulid) {
    Settings present = settings;
    if (present == null || table.nextRef() == 1) {
      return Refusal.because("the Head has no samples to cut");
    }
    if (upToMs % present.blockRangeMs() != 0) {
      return Refusal.because(
          "expected a multiple of " + present.blockRangeMs() + " ms, got " + upToMs);
    }
    if (upToMs > halfRangeBehind(present)) {
      return Refusal.because(
          "expected a cut no later than " + halfRangeBehind(present) + ", got one at " + upToMs);
    }
    return immutableHeads.refusal(upToMs, ulid);
  }

  /** Builds the state to publish, and resets the change tracking. */
  HeadState state(long entryIndex) {
    isChanged = false;
    if (changedFromMs < Long.MAX_VALUE) {
      changes = changes.with(entryIndex, changedFromMs);
      changedFromMs = Long.MAX_VALUE;
    }
    if (changedMaxMs > Long.MIN_VALUE) {
      changes = changes.withUpTo(entryIndex, changedMaxMs);
      changedMaxMs = Long.MIN_VALUE;
    }
    digest.published(entryIndex);
    limits.showTenants(settings, totals.seriesCount());
    return new HeadState(
        entryIndex,
        changes,
        settings,
        rules,
        digest.value(),
        table.nextRef(),
        ring.position(),
        totals.stats(maxMs, minValidMs()),
        totals.late(minValidMs(), immutableHeads.outOfOrderBytes()),
        immutableHeads.cutUpToMs(),
        restoredMaxMs,
        immutableHeads.floorMs(),
        immutableHeads.forgottenCount(),
        manifest,
        immutableHeads.waiting(),
        immutableHeads.parts(),
        immutableHeads.outOfOrderParts(),
        totals.outOfOrderRanges(),
        immutableHeads.deletes(),
        exemplars.slice(),
        metadata,
        senders.all(),
        pastDeliveries,
        pastTurns,
        keyValues,
        phase);
  }
}
