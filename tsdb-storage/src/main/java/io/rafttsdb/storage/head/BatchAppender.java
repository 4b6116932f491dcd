package io.rafttsdb.storage.head;

import io.rafttsdb.storage.head.SampleLookup.Stored;
import io.rafttsdb.storage.head.SeriesTable.SeriesPage;
import io.rafttsdb.storage.model.AppendResult;
import io.rafttsdb.storage.model.AppendResult.Attached;
import io.rafttsdb.storage.model.AppendResult.Reason;
import io.rafttsdb.storage.model.AppendResult.Refused;
import io.rafttsdb.storage.model.IngestSettings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.Replica;
import io.rafttsdb.storage.model.Replica.ReplicaVerdict;
import io.rafttsdb.storage.model.Replica.ReplicaVerdict.Takeover;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleBatch.RowExemplar;
import io.rafttsdb.storage.model.SampleBatch.Sender;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Settings;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates the samples of a request in order and stores the valid ones. The outcome depends only
 * on the Head and the request.
 *
 * <p>Owned by the apply thread.
 */
final class BatchAppender {

  /** Value of {@code up} after a successful scrape; DOWN is that after a failed one. */
  private static final long UP = Double.doubleToRawLongBits(1);

  private static final long DOWN = Double.doubleToRawLongBits(0);

  /** Rows whose series are prefetched into the CPU cache together. */
  private static final int TOUCH_ROWS = 64;

  private final HeadContents contents;
  private final SampleLookup lookup;

  /** Samples stored since {@link #takeStoredCount}. */
  private long storedCount;

  /** Keeps the reads of {@link MemSeries#touch} from being optimized away. */
  @SuppressWarnings("UnusedVariable")
  private long touched;

  BatchAppender(HeadContents contents) {
    this.contents = contents;
    this.lookup = new SampleLookup(contents.chunks);
  }

  long takeStoredCount() {
    long count = storedCount;
    storedCount = 0;
    return count;
  }

  public AppendResult append(SampleBatch batch) {
    Settings present = contents.settings();
    if (present == null) {
      return new AppendResult.NoSettings();
    }
    @Nullable MemSeries[] named = new MemSeries[batch.rowCount()];
    long unknown = findByRef(batch, named);
    if (unknown != SampleBatch.NO_REF) {
      return new AppendResult.UnknownRef(unknown);
    }
    Verdicts verdicts = new Verdicts();
    Bounds bounds = contents.bounds(present);
    for (int start = 0; start < named.length; start += TOUCH_ROWS) {
      int end = Math.min(start + TOUCH_ROWS, named.length);
      touched = MemSeries.touch(named, start, end);
      for (int row = start; row < end; row++) {
        appendRow(batch, row, named[row], present, bounds, verdicts);
      }
    }
    return verdicts.result(batch.hasAttachments() ? appendAttachments(batch) : Attached.NONE);
  }

  /** Resolves the rows that have a ref to their series. Returns the first unknown ref, if any. */
  private long findByRef(SampleBatch batch, @Nullable MemSeries[] named) {
    for (int row = 0; row < named.length; row++) {
      long ref = batch.ref(row);
      if (ref != SampleBatch.NO_REF) {
        SeriesPage page = contents.table.page(ref);
        if (page == null || !page.isLive(ref)) {
          return ref;
        }
        named[row] = page.series(ref);
      }
    }
    return SampleBatch.NO_REF;
  }

  private @Nullable MemSeries findByLabels(Labels labels) {
    long ref = contents.table.refOf(labels);
    return ref == SampleBatch.NO_REF ? null : contents.table.series(ref);
  }

  private void appendRow(
      SampleBatch batch,
      int row,
      @Nullable MemSeries named,
      Settings settings,
      Bounds bounds,
      Verdicts verdicts) {
    long rangeMs = settings.blockRangeMs();
    MemSeries series = named == null ? findByLabels(batch.definition(row)) : named;
    Sender sender = batch.sender(row);
    if (series != null && sender != null) {
      takeOver(series, sender, batch, row, settings.ingest(), bounds);
    }
    boolean noted = false;
    for (int i = batch.sampleStart(row); i < batch.sampleEnd(row); i++) {
      long timestampMs = batch.timestampMs(i);
      NativeHistogram histogram = batch.histogram(i);
      if (series != null && sender != null && isDuplicate(series, sender, settings, timestampMs)) {
        verdicts.duplicates += batch.isStart(i) ? 0 : 1;
        continue;
      }
      boolean isInOrder =
          timestampMs >= bounds.minValidMs() && (series == null || timestampMs > series.newestMs());
      if (batch.isStart(i) && !(isInOrder && isAfterAll(series, timestampMs))) {
        continue;
      }
      if (!isInOrder && !isNew(series, batch, row, i, bounds, verdicts)) {
        continue;
      }
      if (series == null) {
        Labels labels = batch.definition(row);
        Reason beyond =
            contents.limits.refusal(labels, settings.ingest(), contents.totals.seriesCount());
        if (beyond != null) {
          verdicts.refused(row, i, histogram != null, beyond);
          continue;
        }
        series = create(labels); // older states exclude it by its ref: no undo note
      } else if (!noted) {
        contents.ring.note(series.ref, series.total(), series.newestMs(), series.outOfOrder());
      }
      noted = true;
      if (sender != null) {
        own(series, sender.replica(), batch, i, settings.ingest());
      }
      if (isInOrder) {
        store(series, timestampMs, batch.valueBits(i), histogram, rangeMs);
      } else {
        contents.outOfOrder.insert(series, timestampMs, batch.valueBits(i), histogram, rangeMs);
      }
      stored(timestampMs);
      verdicts.stored++;
    }
  }

  /** Makes the sender the owner of the series if its row justifies a takeover. */
  private void takeOver(
      MemSeries series,
      Sender sender,
      SampleBatch batch,
      int row,
      IngestSettings settings,
      Bounds bounds) {
    Ownership present = series.ownership();
    int last = batch.sampleEnd(row) - 1;
    if (present == null
        || last < batch.sampleStart(row)
        || batch.timestampMs(last) < bounds.minValidMs()
        || contents.replicas.isSame(present.owner(), sender.replica())) {
      return;
    }
    long newestMs = series.newestMs();
    long timestampMs = batch.timestampMs(last);
    Takeover reason = null;
    Ownership changed = present;
    if (judge(series, sender, settings, timestampMs) == ReplicaVerdict.TAKES_OVER) {
      reason = timestampMs - newestMs > present.lateMs() ? Takeover.LATE : Takeover.PREFERRED;
    } else if (sender.standsIn() && timestampMs > newestMs - present.lateMs()) {
      reason = Takeover.STALE;
    } else if (timestampMs > newestMs && isUpAgain(series, batch, last)) {
      reason = Takeover.DOWN;
    }
    if (reason != null) {
      int id = contents.replicas.enter(sender.replica());
      changed =
          reason == Takeover.DOWN
              ? present.takenOverAtOnce(id, newestMs)
              : present.takenOver(id, newestMs);
      series.ownership(changed);
      contents.replicas.takenOver(id, reason);
      contents.changedWithoutSamples();
    }
  }

  /** Whether the owner failed to scrape the target and this replica succeeded. */
  private static boolean isUpAgain(MemSeries series, SampleBatch batch, int sample) {
    return batch.histogram(sample) == null
        && batch.valueBits(sample) == UP
        && series.endsWith(DOWN, null)
        && series.labels().metricName().equals("up");
  }

  private ReplicaVerdict judge(
      MemSeries series, Sender sender, IngestSettings settings, long timestampMs) {
    return contents.replicas.judge(
        series, sender.replica(), settings, contents.immutableHeads.cutUpToMs(), timestampMs);
  }

  private boolean isDuplicate(
      MemSeries series, Sender sender, Settings settings, long timestampMs) {
    return judge(series, sender, settings.ingest(), timestampMs) != ReplicaVerdict.TAKEN;
  }

  /** Updates the series' ownership before a sample of the replica is stored. */
  private void own(
      MemSeries series, Replica replica, SampleBatch batch, int sample, IngestSettings settings) {
    Ownership present = series.ownership();
    if (present == null) {
      int id = contents.replicas.enter(replica);
      if (id == Replicas.NOBODY) {
        return; // no free id: store it as if it had no replica
      }
      present = Ownership.begun(id, (int) settings.failoverTimeoutMs());
    }
    long timestampMs = batch.timestampMs(sample);
    boolean isRegular =
        !batch.isStart(sample)
            && (batch.histogram(sample) != null || batch.valueBits(sample) != Samples.STALE);
    Ownership changed =
        timestampMs > series.newestMs()
            ? present.stored(series.newestMs(), timestampMs, isRegular)
            : present.storedLate(
                id -> contents.replicas.isSame(id, replica),
                contents.replicas.enter(replica),
                () -> series.oldestMs(contents.immutableHeads.cutUpToMs()),
                timestampMs);
    series.ownership(changed);
  }

  private static boolean isAfterAll(@Nullable MemSeries series, long timestampMs) {
    OutOfOrder others = series == null ? null : series.outOfOrder();
    return others == null || others.newestMs() < timestampMs;
  }

  /** Returns true if a sample that is not in order should be stored; else records its verdict. */
  private boolean isNew(
      @Nullable MemSeries series,
      SampleBatch batch,
      int row,
      int i,
      Bounds bounds,
      Verdicts verdicts) {
    long timestampMs = batch.timestampMs(i);
    Reason refusal = bounds.refusalOf(timestampMs);
    if (refusal == null) {
      Stored found =
          series == null
              ? Stored.NOTHING
              : lookup.find(
                  series,
                  timestampMs,
                  batch.valueBits(i),
                  batch.histogram(i),
                  contents.immutableHeads.cutUpToMs());
      if (found == Stored.SAME_VALUE) {
        verdicts.repeated++;
        return false;
      }
      refusal =
          found == Stored.OTHER_VALUE ? Reason.DUPLICATE : bounds.refusalOutOfOrder(timestampMs);
    }
    if (refusal != null) {
      verdicts.refused(row, i, batch.histogram(i) != null, refusal);
    }
    return refusal == null;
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
    }
    if (!isPinned) {
      contents.totals.series(timestampMs, 1, series.ownBytes());
    }
  }

  private void stored(long timestampMs) {
    storedCount++;
    contents.stored(timestampMs);
  }

  private MemSeries create(Labels labels) {
    long ref = contents.table.nextRef();
    byte[][] shared = contents.index.add(ref, labels); // readers skip unpublished refs
    MemSeries series = new MemSeries(contents.table.pageFor(ref), ref, shared);
    contents.table.add(series, labels);
    return series;
  }

  /**
   * Stores a request's exemplars and metadata, after its samples. An exemplar is rejected unless
   * its series is in the Head by then.
   */
  private Attached appendAttachments(SampleBatch batch) {
    int stored = 0;
    int repeated = 0;
    int outOfOrder = 0;
    int tooLong = 0;
    int withoutSeries = 0;
    for (RowExemplar each : batch.exemplars()) {
      if (isOwnedByOtherReplica(batch, each.row())) {
        repeated++;
        continue;
      }
      Labels series = series(batch, each.row());
      if (series == null) {
        withoutSeries++;
        continue;
      }
      switch (contents.exemplars.add(series, each.exemplar())) {
        case STORED -> stored++;
        case REPEATED -> repeated++;
        case OUT_OF_ORDER -> outOfOrder++;
        case TOO_LONG -> tooLong++;
      }
    }
    if (stored > 0) {
      contents.changedWithoutSamples();
    }
    int refused = contents.addMetadata(batch.metadata());
    return new Attached(stored, repeated, outOfOrder, tooLong, withoutSeries, refused);
  }

  /** Whether the row's series is owned by a replica other than its sender. */
  private boolean isOwnedByOtherReplica(SampleBatch batch, int row) {
    Sender sender = batch.sender(row);
    if (sender == null) {
      return false;
    }
    long ref =
        batch.ref(row) == SampleBatch.NO_REF
            ? contents.table.refOf(batch.definition(row))
            : batch.ref(row);
    MemSeries series = ref == SampleBatch.NO_REF ? null : contents.table.series(ref);
    Ownership present = series == null ? null : series.ownership();
    return present != null && !contents.replicas.isSame(present.owner(), sender.replica());
  }

  private @Nullable Labels series(SampleBatch batch, int row) {
    long ref = batch.ref(row);
    if (ref == SampleBatch.NO_REF) {
      Labels defined = batch.definition(row);
      return contents.table.refOf(defined) == SampleBatch.NO_REF ? null : defined;
    }
    MemSeries series = contents.table.series(ref);
    return series == null ? null : series.labels();
  }

  static final class Verdicts {

    private int stored;
    private int repeated;
    private int refusedCount;
    private int refusedHistograms;
    private int duplicates;
    private List<Refused> refused = List.of();

    void refused(int row, int sample, boolean isHistogram, Reason reason) {
      if (refusedCount == 0) {
        refused = new ArrayList<>();
      }
      if (refusedCount < AppendResult.REFUSED_KEPT_MAX) {
        refused.add(new Refused(row, sample, reason));
      }
      refusedCount++;
      refusedHistograms += isHistogram ? 1 : 0;
    }

    AppendResult.Judged result(Attached attached) {
      return new AppendResult.Judged(
          stored, repeated, refusedCount, refusedHistograms, refused, attached, duplicates);
    }
  }

  /**
   * The oldest acceptable timestamps, fixed at the start of a request.
   *
   * @param minValidMs samples from this time on may create or extend a series
   * @param takesLate whether those samples may also be out of order
   * @param windowStartMs start of the out-of-order window; meaningless without a window
   */
  record Bounds(long minValidMs, boolean takesLate, boolean hasWindow, long windowStartMs) {

    /** Subtracts, saturating at {@link Long#MIN_VALUE}. */
    static long behind(long timeMs, long lengthMs) {
      return timeMs < Long.MIN_VALUE + lengthMs ? Long.MIN_VALUE : timeMs - lengthMs;
    }

    /** Why a sample is rejected regardless of what is stored, or null. */
    @Nullable Reason refusalOf(long timestampMs) {
      if (timestampMs >= minValidMs || (hasWindow && timestampMs >= windowStartMs)) {
        return null;
      }
      return hasWindow ? Reason.TOO_OLD : Reason.OUT_OF_BOUNDS;
    }

    /** Why a new out-of-order sample is rejected, or null. */
    @Nullable Reason refusalOutOfOrder(long timestampMs) {
      if (takesLate && timestampMs >= minValidMs) {
        return null;
      }
      if (!hasWindow) {
        return Reason.OUT_OF_ORDER;
      }
      return timestampMs < windowStartMs ? Reason.TOO_OLD : null;
    }
  }
}
