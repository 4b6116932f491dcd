package io.rafttsdb.storage.head;

import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.AppendResult.Attached;
import io.rafttsdb.storage.api.AppendResult.Reason;
import io.rafttsdb.storage.api.AppendResult.Refused;
import io.rafttsdb.storage.api.AppendResult.Unordered;
import io.rafttsdb.storage.api.HaVerdict;
import io.rafttsdb.storage.api.HeadGrowth;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.compat.ApplyRules;
import io.rafttsdb.storage.head.SampleLookup.Stored;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.ProcessMark;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleBatch.RowExemplar;
import io.rafttsdb.storage.model.SampleBatch.Sender;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Validates the samples of a request in order and stores the valid ones. The outcome depends only
 * on the Head and the request.
 *
 * <p>For one request, on the apply thread.
 */
final class BatchAppender {

  /** Value of {@code up} after a successful scrape. */
  private static final long UP = Double.doubleToRawLongBits(1);

  /** Rows whose series are prefetched into the CPU cache together. */
  private static final int TOUCH_ROWS = 64;

  private final HeadContents contents;
  private final SampleBatch batch;
  private final Settings settings;
  private final Deduplicator deduplicator;
  private final boolean tracksStarts;
  private final boolean takesTurns;

  /** Samples from this time on may create or extend a series. Fixed at the start of the request. */
  private final long minValidMs;

  /** Start of the out-of-order window, for the entries before {@link ApplyRules#acceptsAnyAge}. */
  private final long windowStartMs;

  /** An older sample of an HA sender can't take a series over. */
  private final long takeoverFromMs;

  private int stored;
  private int repeated;
  private final BitSet duplicates = new BitSet();
  private final Unordered unordered = new Unordered(new BitSet(0), new BitSet(0), new HashMap<>());
  private int refusedCount;
  private int refusedHistograms;
  private final List<Refused> refused = new ArrayList<>();

  BatchAppender(HeadContents contents, Settings settings, SampleBatch batch) {
    this.contents = contents;
    this.settings = settings;
    this.batch = batch;
    tracksStarts = batch.hasStarts() && contents.rules.tracksStartZeros();
    takesTurns = batch.hasMarks() && contents.rules.allowsTurns();
    minValidMs = contents.minValidMs();
    windowStartMs = contents.behindNewest(settings.outOfOrderWindowMs());
    long oldestMs =
        contents.rules.findsAnyScrapeInterval() ? Math.min(minValidMs, windowStartMs) : minValidMs;
    takeoverFromMs = contents.rules.acceptsAnyAge() ? Long.MIN_VALUE : oldestMs;
    deduplicator =
        new Deduplicator(
            contents.senders,
            settings.ingest(),
            contents.immutableHeads.cutUpToMs(),
            contents.rules);
  }

  AppendResult append() {
    @Nullable MemSeries[] named = new MemSeries[batch.rowCount()];
    long unknown = findByRef(named);
    if (unknown != SampleBatch.NO_REF) {
      return new AppendResult.UnknownRef(unknown);
    }
    contents.limits.prepare(settings.ingest(), contents.totals.seriesCount());
    for (int start = 0; start < named.length; start += TOUCH_ROWS) {
      int end = Math.min(start + TOUCH_ROWS, named.length);
      contents.touched = MemSeries.touch(named, start, end);
      for (int row = start; row < end; row++) {
        appendRow(row, named[row] == null ? find(row) : named[row]);
      }
    }
    Attached attached = batch.hasAttachments() ? appendAttachments() : Attached.NONE;
    return new AppendResult.Applied(
        stored,
        repeated,
        refusedCount,
        refusedHistograms,
        refused,
        attached,
        duplicates,
        unordered);
  }

  /** Resolves the rows that have a ref to their series. Returns the first unknown ref, if any. */
  private long findByRef(@Nullable MemSeries[] named) {
    for (int row = 0; row < named.length; row++) {
      long ref = batch.ref(row);
      if (ref != SampleBatch.NO_REF) {
        SeriesPage page = contents.table.page(ref);
        MemSeries series = page == null ? null : page.live(ref);
        if (series == null) {
          return ref;
        }
        named[row] = series;
      }
    }
    return SampleBatch.NO_REF;
  }

  /** The series of a row, or null if it does not exist yet. */
  private @Nullable MemSeries find(int row) {
    long ref = batch.ref(row);
    if (ref == SampleBatch.NO_REF) {
      ref = contents.table.refOf(batch.definition(row));
    }
    return ref == SampleBatch.NO_REF ? null : contents.table.series(ref);
  }

  private void appendRow(int row, @Nullable MemSeries existing) {
    long rangeMs = settings.blockRangeMs();
    MemSeries series = existing;
    Sender sender = batch.sender(row);
    if (sender != null && refuseWithoutId(series, sender, row)) {
      return;
    }
    if (series != null && sender != null) {
      takeOver(series, sender, row);
    }
    Deliveries past = sender == null ? Deliveries.NONE : pastOf(series, row);
    boolean noted = false;
    for (int i = batch.sampleStart(row); i < batch.sampleEnd(row); i++) {
      long timestampMs = batch.timestampMs(i);
      long valueBits = batch.valueBits(i);
      NativeHistogram histogram = batch.histogram(i);
      if (sender != null && isDuplicate(series, sender, past, i)) {
        duplicates.set(i, !batch.isStart(i));
        continue;
      }
      boolean isInOrder =
          timestampMs >= minValidMs && (series == null || timestampMs > series.newestMs());
      if (batch.isStart(i)
          && !(isInOrder && isAfterAll(series, timestampMs) && isFromZero(series, row, i))) {
        continue;
      }
      Turns.Accepted accepted = null;
      // Process marks do not apply to an HA pair, whose senders have their own rules for taking
      // over.
      long mark = sender == null ? markOf(series, i) : ProcessMark.NONE;
      if (mark != ProcessMark.NONE) {
        accepted = inTurn(series, row, mark, i);
        if (accepted == null) {
          refuse(row, i, Reason.OTHER_PROCESS);
          continue;
        }
        valueBits = accepted.value().bits();
        histogram = accepted.value().histogram();
      }
      if (!isInOrder && !isNew(series, row, i, valueBits, histogram)) {
        continue;
      }
      Reason beyond = limitRefusal(series, row, isInOrder);
      if (beyond != null) {
        refuse(row, i, beyond);
        continue;
      }
      if (series == null) {
        series =
            create(
                batch.definition(row),
                timestampMs); // older states exclude it by its ref: no undo note
        if (!isInOrder) {
          contents.limits.addedLate(series);
        }
      } else if (!noted) {
        contents.ring.note(series.ref, series.total(), series.newestMs(), series.outOfOrder());
      }
      noted = true;
      if (sender != null) {
        deduplicator.own(series, sender.haSender(), past, timestampMs, isInOrder, isRegular(i));
      } else if (series.ownership() != null) {
        deduplicator.storedWithoutSender(series, timestampMs, isInOrder);
      }
      if (accepted != null && accepted.needsZero()) {
        storeZero(series, accepted.turns().all().getLast().firstMs(), histogram);
      }
      if (isInOrder) {
        store(series, timestampMs, valueBits, histogram, rangeMs);
      } else {
        contents.outOfOrder.insert(series, timestampMs, valueBits, histogram, contents.rules);
        unordered.accepted().set(i);
      }
      if (accepted != null) {
        // A cut of late samples leaves no trace of them in their series.
        contents.setTurns(
            series, isInOrder ? accepted.turns() : accepted.turns().until(timestampMs));
      }
      if (tracksStarts && batch.isStart(i)) {
        contents.startZeros.add(series, timestampMs);
      }
      contents.stored(timestampMs);
      stored++;
    }
  }

  /** Refuses the row of a sender that can't be told from others, since it would double samples. */
  private boolean refuseWithoutId(@Nullable MemSeries series, Sender sender, int row) {
    if (!deduplicator.lacksId(
        series,
        () -> series == null ? batch.definition(row) : series.labels(),
        sender.haSender())) {
      return false;
    }
    for (int i = batch.sampleStart(row); i < batch.sampleEnd(row); i++) {
      if (!batch.isStart(i)) {
        refuse(row, i, Reason.TOO_MANY_REPLICAS);
      }
    }
    return true;
  }

  private long markOf(@Nullable MemSeries series, int i) {
    if (takesTurns && batch.mark(i) != ProcessMark.NONE) {
      return batch.mark(i);
    }
    long mark =
        series == null ? ProcessMark.NONE : series.turns().impliedMark(batch.timestampMs(i));
    return mark != ProcessMark.NONE && sent(i).isNumber() ? mark : ProcessMark.NONE;
  }

  private Turns.@Nullable Accepted inTurn(@Nullable MemSeries series, int row, long mark, int i) {
    CounterPast past =
        series == null
            ? new CounterPast(contents, null, () -> batch.definition(row))
            : new CounterPast(contents, series);
    Turns turns = series == null ? Turns.NONE : series.turns();
    if (turns.all().isEmpty() && !contents.pastTurns.isEmpty()) {
      turns = contents.pastTurns.of(past.labels().get());
    }
    return turns.accept(mark, batch.timestampMs(i), sent(i), past);
  }

  private CounterValue sent(int i) {
    return new CounterValue(batch.valueBits(i), batch.histogram(i));
  }

  /** Whether the counter began at this start. */
  private boolean isFromZero(@Nullable MemSeries series, int row, int start) {
    int next = batch.nextSent(start);
    if (series == null || !contents.rules.zeroesOnlyResets() || next >= batch.sampleEnd(row)) {
      return true;
    }
    CounterPast past = new CounterPast(contents, series);
    return !series
        .turns()
        .isContinuedBy(batch.timestampMs(start), batch.timestampMs(next), sent(next), past);
  }

  /** Stores a start zero that the request does not have, at a time after all of the series. */
  private void storeZero(MemSeries series, long timestampMs, @Nullable NativeHistogram like) {
    if (timestampMs >= minValidMs && timestampMs > contents.restoredMaxMs) {
      store(series, timestampMs, 0, like == null ? null : like.empty(), settings.blockRangeMs());
      contents.startZeros.add(series, timestampMs);
      contents.stored(timestampMs);
    }
  }

  /** Checks a series that is about to get a sample, if it does not count towards the limits yet. */
  private @Nullable Reason limitRefusal(@Nullable MemSeries series, int row, boolean isInOrder) {
    SeriesLimits limits = contents.limits;
    if (series == null) {
      return limits.refusal(
          batch.definition(row), isInOrder, settings.ingest(), contents.totals.seriesCount());
    }
    return limits.isUncounted(series)
        ? limits.readmit(series, isInOrder, settings.ingest(), contents.totals.seriesCount())
        : null;
  }

  /** The earlier deliveries of HA senders to a series that has no owner in the Head. */
  private Deliveries pastOf(@Nullable MemSeries series, int row) {
    if (series != null && series.ownership() != null) {
      return Deliveries.NONE;
    }
    return contents.pastDeliveries.of(series == null ? batch.definition(row) : series.labels());
  }

  private boolean isDuplicate(@Nullable MemSeries series, Sender sender, Deliveries past, int i) {
    long timestampMs = batch.timestampMs(i);
    if (series == null || series.ownership() == null) {
      return Deduplicator.isDuplicate(past, sender.haSender(), timestampMs);
    }
    return deduplicator.judge(series, sender.haSender(), timestampMs) != HaVerdict.TAKEN
        && (batch.isStart(i)
            || !deduplicator.isOwnersLoss(
                series, sender.haSender(), timestampMs, batch.valueBits(i), batch.histogram(i)));
  }

  /** Makes the sender the owner of the series if its row justifies a takeover. */
  private void takeOver(MemSeries series, Sender sender, int row) {
    int last = batch.sampleEnd(row) - 1;
    if (last < batch.sampleStart(row) || batch.timestampMs(last) < takeoverFromMs) {
      return;
    }
    correctGuessedInterval(series, row);
    boolean isOne = batch.histogram(last) == null && batch.valueBits(last) == UP;
    if (deduplicator.takeOver(series, sender, batch.timestampMs(last), isOne)) {
      contents.changedWithoutSamples();
      correctGuessedInterval(series, row); // the takeover itself may have made a guess
    }
  }

  /** Lowers a guessed scrape interval to the shortest distance between the row's samples. */
  private void correctGuessedInterval(MemSeries series, int row) {
    Ownership present = series.ownership();
    if (present == null || present.guessedIntervalMs() == 0) {
      return;
    }
    long shortestMs = Long.MAX_VALUE;
    for (int i = batch.sampleStart(row) + 1; i < batch.sampleEnd(row); i++) {
      long distanceMs = batch.timestampMs(i) - batch.timestampMs(i - 1);
      if (distanceMs > 0 && isRegular(i - 1) && isRegular(i)) {
        shortestMs = Math.min(shortestMs, distanceMs);
      }
    }
    if (shortestMs < present.guessedIntervalMs()) {
      long firstMs = batch.timestampMs(batch.sampleStart(row));
      deduplicator.correctGuess(series, present, shortestMs, firstMs);
      contents.changedWithoutSamples();
    }
  }

  /** Whether a sample is neither a stale marker nor a start sample. */
  private boolean isRegular(int sample) {
    return !batch.isStart(sample)
        && !deduplicator.isMarker(batch.valueBits(sample), batch.histogram(sample));
  }

  private boolean isAfterAll(@Nullable MemSeries series, long timestampMs) {
    if (tracksStarts && timestampMs <= contents.restoredMaxMs) {
      return false; // apply can't see which samples the backup's blocks have
    }
    OutOfOrder others = series == null ? null : series.outOfOrder();
    return others == null || others.newestMs() < timestampMs;
  }

  /** Returns true if a sample that is not in order should be stored; else records its verdict. */
  private boolean isNew(
      @Nullable MemSeries series,
      int row,
      int i,
      long valueBits,
      @Nullable NativeHistogram histogram) {
    long timestampMs = batch.timestampMs(i);
    boolean hasWindow = settings.outOfOrderWindowMs() > 0;
    boolean isInWindow =
        contents.rules.acceptsAnyAge() || (hasWindow && timestampMs >= windowStartMs);
    if (timestampMs < minValidMs && !isInWindow) {
      refuse(row, i, hasWindow ? Reason.TOO_OLD : Reason.OUT_OF_BOUNDS);
      return false;
    }
    if (valueBits != batch.valueBits(i) || !Objects.equals(histogram, batch.histogram(i))) {
      unordered.raised().put(i, new Unordered.Value(valueBits, histogram));
    }
    long cutUpToMs = contents.immutableHeads.cutUpToMs();
    HeadDeletes deletes =
        contents.rules.storesDeletedAnew() ? contents.immutableHeads.deletes() : null;
    Stored found =
        series == null
            ? Stored.NOTHING
            : contents.lookup.find(series, timestampMs, valueBits, histogram, cutUpToMs, deletes);
    if (found == Stored.SAME_VALUE) {
      repeated++;
      unordered.accepted().set(i);
    } else if (found == Stored.OTHER_VALUE) {
      refuse(row, i, Reason.DUPLICATE);
      unordered.conflicting().set(i);
    } else if (isInWindow || contents.rules.acceptsBacklog()) {
      return true;
    } else {
      refuse(row, i, hasWindow ? Reason.TOO_OLD : Reason.OUT_OF_ORDER);
    }
    return false;
  }

  private void refuse(int row, int sample, Reason reason) {
    if (refusedCount < AppendResult.REFUSED_KEPT_MAX) {
      refused.add(new Refused(row, sample, reason));
    }
    refusedCount++;
    refusedHistograms += batch.histogram(sample) == null ? 0 : 1;
  }

  private void store(
      MemSeries series,
      long timestampMs,
      long valueBits,
      @Nullable NativeHistogram histogram,
      long rangeMs) {
    HeadChunk before = series.newest();
    int grown =
        histogram == null
            ? series.append(timestampMs, valueBits, rangeMs)
            : series.append(timestampMs, histogram, contents.immutableHeads.cutUpToMs(), rangeMs);
    if (series.newest() == before) {
      contents.totals.sample(timestampMs, grown);
    } else {
      if (before instanceof MemoryChunk && series.newest() instanceof MemoryChunk after) {
        contents.chunks.add(series.ref, after);
      }
      if (before == null) {
        contents.births.expectGrowth(HeadGrowth.ofNewSeries(valueBits, histogram != null));
      }
      countChunk(series, before, timestampMs, grown);
    }
  }

  /** Counts a new chunk, and moves the series' count to that chunk's block range. */
  private void countChunk(
      MemSeries series, @Nullable HeadChunk before, long timestampMs, int grown) {
    int openBytes = series.openCapacityBytes();
    contents.totals.chunk(timestampMs, 1, openBytes);
    boolean isPinned = series.page.isPinned(series.ref);
    if (before != null && before.minMs >= contents.immutableHeads.cutUpToMs()) {
      contents.totals.closed(before.minMs, grown - openBytes);
      if (isPinned || contents.totals.isSameRange(before.minMs, timestampMs)) {
        return;
      }
      contents.totals.series(before.minMs, -1, series.ownBytes());
    } else if (isPinned) {
      contents.totals.lateSeries(-1, series.ownBytes());
    }
    if (!isPinned) {
      contents.totals.series(timestampMs, 1, series.ownBytes());
    }
  }

  private MemSeries create(Labels labels, long timestampMs) {
    long ref = contents.table.nextRef();
    contents.births.created(ref, Math.max(contents.maxMs, timestampMs));
    byte[][] shared = contents.index.add(ref, labels); // readers skip unpublished refs
    MemSeries series = new MemSeries(contents.table.pageFor(ref), ref, shared);
    contents.table.add(series, labels);
    return series;
  }

  /**
   * Stores a request's exemplars and metadata, after its samples. An exemplar is rejected unless
   * its series is in the Head by then.
   */
  private Attached appendAttachments() {
    int added = 0;
    int known = 0;
    int outOfOrder = 0;
    int tooLong = 0;
    int withoutSeries = 0;
    for (RowExemplar each : batch.exemplars()) {
      MemSeries series = find(each.row());
      Sender sender = batch.sender(each.row());
      if (series != null
          && sender != null
          && deduplicator.isOwnedByOther(series, sender.haSender())) {
        known++;
        continue;
      }
      if (series == null) {
        withoutSeries++;
        continue;
      }
      boolean isByRef = batch.ref(each.row()) != SampleBatch.NO_REF;
      Labels labels = isByRef ? series.labels() : batch.definition(each.row());
      switch (contents.exemplars.add(
          labels, each.exemplar(), contents.exemplarSharers(), settings.ingest().tenants())) {
        case STORED -> added++;
        case REPEATED -> known++;
        case OUT_OF_ORDER -> outOfOrder++;
        case TOO_LONG -> tooLong++;
      }
    }
    if (added > 0) {
      contents.changedWithoutSamples();
    }
    int metadataRefused = contents.addMetadata(batch.metadata());
    return new Attached(added, known, outOfOrder, tooLong, withoutSeries, metadataRefused);
  }
}
