package io.rafttsdb.storage.head;

import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.Decisions;
import io.rafttsdb.storage.api.HaSenderStats;
import io.rafttsdb.storage.api.HaVerdict;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.api.Transaction.Outcome;
import io.rafttsdb.storage.compat.ApplyRules;
import io.rafttsdb.storage.head.DecisionDigest.Kind;
import io.rafttsdb.storage.head.KeyValueTable.TableFull;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.HaSender;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SeriesExemplar;
import io.rafttsdb.storage.model.Ulid;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The newest samples of all series, and the state that log entries change. Open chunks are in
 * memory, full ones in memory or in files.
 *
 * <p>Owned by the apply thread, except for {@link #published}, {@link #keyValues}, {@link #refOf},
 * {@link #labelsOf}, {@link #forget}, {@link #flushChunks} and the other methods marked
 * thread-safe. Queries go through {@link HeadQuerier}. The state is deterministic: it depends on no
 * clock, randomness, hash table order or chunk location.
 */
public final class Head implements Closeable {

  /** Index before the first {@link #publish}. */
  public static final long NOTHING_PUBLISHED = -1;

  /** Capacity of the undo ring: 3 MiB, about 0.1 s of changes at full speed. */
  static final int RING_NOTES = 1 << 17;

  /** Fewest series that head GC visits per entry; takes tens of microseconds. */
  private static final int GC_SERIES_MIN = 512;

  final HeadContents contents;
  final GrowthEstimate growth = new GrowthEstimate(this);
  private volatile HeadState published;

  /**
   * The series of a sealed Head, held without a lease; null if it is not sealed. They are captured
   * in advance, because only the apply thread can do that, and it may not run again before the
   * fork.
   */
  private volatile @Nullable HeadSnapshot atSeal;

  public Head() {
    this(ChunkStore.MEMORY);
  }

  /** An empty Head whose full chunks go to a store, which is closed with it. */
  public Head(ChunkStore chunks) {
    this(RING_NOTES, chunks);
  }

  /** {@code ringNotes} is the capacity of the undo ring, a power of two. */
  Head(int ringNotes, ChunkStore chunks) {
    this(new HeadContents(ringNotes, chunks), NOTHING_PUBLISHED);
  }

  /** A Head over contents that are in their state after the given entry. */
  Head(HeadContents contents, long entryIndex) {
    this.contents = contents;
    this.published = stateToPublish(entryIndex);
  }

  /** Applies settings; returns false if they would change the block range. */
  public boolean configure(Settings wanted) {
    return contents.configure(wanted);
  }

  /** Raises the cluster version; returns false unless it is the next one. */
  public boolean raiseClusterVersion(int clusterVersion) {
    if (clusterVersion != contents.rules.version() + 1) {
      return false;
    }
    contents.raiseClusterVersion();
    return true;
  }

  /**
   * Stores samples one by one, or none if a ref is unknown, the refs stand for other labels than
   * the leader meant, there are no settings, or the shard is sealed. An {@link
   * java.io.UncheckedIOException} means that the disk failed mid-batch, and the node must stop.
   */
  public AppendResult append(SampleBatch batch) {
    Settings settings = contents.settings();
    if (settings == null) {
      return new AppendResult.NoSettings();
    }
    if (isSealedFor(batch)) {
      return new AppendResult.Sealed();
    }
    long firstNewRef = contents.table.nextRef();
    AppendResult result =
        hasWrongLabels(batch)
            ? new AppendResult.WrongLabels()
            : new BatchAppender(contents, settings, batch).append();
    contents.digest.add(result, firstNewRef);
    return result;
  }

  private boolean isSealedFor(SampleBatch batch) {
    return !contents.phase.isOpen() && (batch.sampleCount() > 0 || !batch.exemplars().isEmpty());
  }

  private boolean hasWrongLabels(SampleBatch batch) {
    if (batch.labelsChecksum() == SampleBatch.NO_CHECKSUM
        || batch.labelsChecksum() == contents.digest.labelsChecksum(batch)) {
      return false;
    }
    // Healthy replicas keep different remains of a dropped series, so its ref must count as
    // unknown, and not as one with other labels.
    for (int row = 0; row < batch.rowCount(); row++) {
      if (batch.ref(row) != SampleBatch.NO_REF && !contents.table.isLive(batch.ref(row))) {
        return false;
      }
    }
    return true;
  }

  /** See {@link io.rafttsdb.storage.Shard#forLog}. Thread-safe. */
  public SampleBatch forLog(SampleBatch batch, long agreedNextRef) {
    SampleBatch named = batch.withLabelsFrom(agreedNextRef, this::labelsIfAny);
    return named.withLabelsChecksum(contents.digest.labelsChecksum(named));
  }

  private @Nullable Labels labelsIfAny(long ref) {
    MemSeries series = contents.table.series(ref);
    return series == null ? null : series.labels();
  }

  /** The decisions up to the last published entry; null without digests. Thread-safe. */
  public @Nullable Decisions decisions() {
    HeadState state = published;
    return state.rules().keepsDigest()
        ? new Decisions(state.index(), state.digest(), state.nextRef())
        : null;
  }

  /** The decisions up to a recent entry; null for any other. Thread-safe. */
  public @Nullable Decisions decisionsAt(long entryIndex) {
    return contents.digest.at(entryIndex);
  }

  /** Applies all of a transaction, or nothing if a condition fails. */
  public Outcome commit(Transaction transaction) {
    if (!contents.rules.allowsTransactions()) {
      return new Outcome.Refused("not all members support transactions: upgrade them");
    }
    String overtaken = contents.keyValues.firstConflictingKey(transaction.conditions());
    if (overtaken != null) {
      return new Outcome.Overtaken(overtaken);
    }
    SampleBatch samples = transaction.samples();
    if (samples != null && contents.settings() == null) {
      return new Outcome.Refused("cannot append samples: the shard has no settings yet");
    }
    if (samples != null && isSealedFor(samples)) {
      return new Outcome.Sealed();
    }
    try {
      KeyValueTable changed = contents.keyValues.with(transaction.changes());
      contents.changedWithoutSamples();
      contents.keyValues = changed;
      contents.digest.add(Kind.TRANSACTION, changed.revision());
      return new Outcome.Taken(changed.revision(), samples == null ? null : append(samples));
    } catch (TableFull e) {
      return new Outcome.Refused(String.valueOf(e.getMessage()));
    }
  }

  /** Returns the published key-values with the prefix, sorted by key. Thread-safe. */
  public List<KeyValue> keyValues(String prefix) {
    return published.keyValues().startingWith(prefix);
  }

  /**
   * Cuts off all in-order samples before a time, to become block {@code ulid}. No data moves: the
   * chunks stay linked where they are, and a scan of one column finds the series left empty.
   *
   * @param upToMs a multiple of the block range, after the last cut, and at least half a block
   *     range older than the newest sample, so that current samples stay in order
   */
  public CutResult cut(long upToMs, Ulid ulid) {
    return decided(contents.cut(upToMs, ulid));
  }

  /**
   * Cuts off the out-of-order samples of some block ranges, one new block per range. Takes less
   * than a microsecond per series with such samples.
   *
   * @param wanted ascending ranges that have such samples, were already cut, and whose in-order
   *     blocks are built
   */
  public CutResult cutOutOfOrder(List<ImmutableHeadRange> wanted) {
    return decided(contents.cutOutOfOrder(wanted));
  }

  /**
   * Cuts off the out-of-order samples of the block ranges that overlap [minMs, endMs), if there are
   * any, to become one block. Unlike {@link #cutOutOfOrder} it is never refused, and may reach
   * beyond the last cut.
   */
  public CutResult cutOutOfOrderIn(long minMs, long endMs, Ulid ulid) {
    return decided(contents.cutOutOfOrderIn(minMs, endMs, ulid));
  }

  private CutResult decided(CutResult result) {
    if (result instanceof CutResult.Done) {
      contents.digest.add(Kind.CUT, cutUpToMs(), contents.totals.seriesCount());
    }
    return result;
  }

  public long cutUpToMs() {
    return contents.immutableHeads.cutUpToMs();
  }

  /**
   * Cuts off an empty past to make room for a backup's blocks, and adopts the backup's {@link
   * Turns}.
   */
  public Optional<Refusal> cutEmpty(long upToMs, long newestMs, String turns) {
    PastTurns restored;
    try {
      restored = PastTurns.parse(contents.rules.allowsTurns() ? turns : "");
    } catch (IOException _) {
      return Refusal.because("the member turns of the backup's description is damaged");
    }
    Optional<Refusal> refusal = contents.cutEmpty(upToMs, newestMs);
    if (refusal.isEmpty() && !restored.isEmpty()) {
      contents.changedWithoutSamples();
      contents.pastTurns = contents.pastTurns.merged(restored);
    }
    return refusal;
  }

  public ApplyRules rules() {
    return contents.rules;
  }

  public Manifest manifest() {
    return contents.manifest;
  }

  public void setManifest(Manifest changed) {
    contents.changed();
    setManifestWithSameSamples(changed);
  }

  /** Installs a manifest that has the same samples outside [minMs, maxMs]. */
  public void setManifest(Manifest changed, long minMs, long maxMs) {
    contents.changed(minMs, maxMs);
    setManifestWithSameSamples(changed);
  }

  /** Installs a manifest that has the same samples in different parts. */
  public void setManifestWithSameSamples(Manifest changed) {
    contents.changedWithoutSamples();
    contents.manifest = changed;
    contents.digest.add(Kind.MANIFEST, changed.parts().size(), changed.compactions().size());
  }

  /**
   * Deletes the existing samples in [minMs, maxMs] of the matching series, in the Head and the
   * immutable heads. They are hidden from queries at once, but stay in their chunks unless their
   * series has no others in the Head ({@link DeletedSeries}).
   */
  public void delete(List<Matcher> matchers, long minMs, long maxMs) {
    if (minMs > maxMs) {
      throw new IllegalArgumentException("empty time range [" + minMs + ", " + maxMs + "]");
    }
    contents.changed(minMs, maxMs);
    Refs unwanted = select(matchers, contents.table.nextRef(), BudgetScope.unlimited());
    HeadDeletes.Rows inOrder = new HeadDeletes.Rows();
    long liveCount = 0;
    for (int i = 0; i < unwanted.count(); i++) {
      long ref = unwanted.get(i);
      liveCount += contents.table.isLive(ref) ? 1 : 0;
      SeriesPage page = contents.table.page(ref);
      long newestMs = page == null ? Long.MIN_VALUE : page.newestMs(ref);
      if (minMs <= newestMs && maxMs >= contents.immutableHeads.floorMs()) {
        inOrder.add(ref, minMs, Math.min(maxMs, newestMs));
      }
    }
    contents.digest.add(Kind.DELETE, liveCount);
    contents.immutableHeads.delete(inOrder.build(), unwanted, minMs, maxMs);
    contents.outOfOrder.delete(unwanted, minMs, maxMs);
    contents.limits.deletedFrom(unwanted, TenantSettings.in(contents.settings()));
    contents.forgetDeliveries(unwanted, minMs, maxMs);
    if (contents.rules.dropsDeletedSeries() && contents.phase.isOpen()) {
      contents.deleted.drop(unwanted);
    }
    contents.pastDeliveries = contents.pastDeliveries.without(matchers, minMs, maxMs);
  }

  /**
   * Forgets the {@link Deliveries} of HA pairs before a time, as a delete would. Use it in place of
   * a delete if only blocks have samples before that time.
   */
  public void forgetDeliveriesBefore(long upToMs) {
    if (!contents.rules.tracksDeliveries()) {
      return;
    }
    contents.changedWithoutSamples();
    if (contents.senders.all().size() > 1) { // the first id stands for nobody
      Refs all = select(List.of(), contents.table.nextRef(), BudgetScope.unlimited());
      contents.forgetDeliveries(all, Long.MIN_VALUE, upToMs - 1);
    }
    contents.pastDeliveries =
        contents.pastDeliveries.without(List.of(), Long.MIN_VALUE, upToMs - 1);
  }

  /** Drops the exemplars in [minMs, maxMs] of the matching series, live or not. */
  public void deleteExemplars(List<Matcher> matchers, long minMs, long maxMs) {
    int dropped =
        contents.rules.deletesExemplars() ? contents.exemplars.delete(matchers, minMs, maxMs) : 0;
    if (dropped > 0) {
      contents.changedWithoutSamples();
      contents.digest.add(Kind.DROP_EXEMPLARS, dropped);
    }
  }

  public void restoreExemplars(List<SeriesExemplar> restored) {
    contents.changedWithoutSamples();
    contents.exemplars =
        contents.exemplars.mergedWith(
            restored, contents.exemplarSharers(), TenantSettings.in(contents.settings()));
  }

  public void dropExemplarsOf(String tenant) {
    contents.changedWithoutSamples();
    int dropped = contents.exemplars.drop(tenant, TenantSettings.in(contents.settings()));
    contents.digest.add(Kind.DROP_EXEMPLARS, dropped);
  }

  public void dropMetadataOf(String tenant) {
    contents.changedWithoutSamples();
    int before = contents.metadata.uses();
    contents.metadata = contents.metadata.without(tenant);
    contents.digest.add(Kind.DROP_METADATA, before - contents.metadata.uses());
  }

  /** The matching series below a ref, dropped ones included. Thread-safe. */
  Refs select(List<Matcher> matchers, long endRef, BudgetScope budget) {
    return contents.index.select(matchers, endRef, this::labelsOfAny, budget);
  }

  Labels labelsOfAny(long ref) {
    return Objects.requireNonNullElse(labelsIfAny(ref), Labels.EMPTY);
  }

  /** Marks a part as built. Returns whether it was waiting. */
  public boolean built(Ulid ulid) {
    contents.changedWithoutSamples();
    return contents.immutableHeads.built(ulid);
  }

  /** Drops a part from memory with the next entry that is published. Thread-safe. */
  public void forget(Ulid ulid) {
    contents.immutableHeads.forget(ulid);
  }

  /**
   * Flushes full chunks, deletes files that neither the published nor a later state needs, and
   * returns the number flushed. After an error nothing more is flushed, but no chunk is lost. Any
   * thread, one at a time.
   */
  public int flushChunks() throws IOException {
    return contents.chunks.flushChunks(() -> published, contents.table::isLive);
  }

  /** The memory reported by {@link HeadQuerier#stats}, minus what was flushed. Thread-safe. */
  public long memoryBytes() {
    HeadState state = published;
    long freed = contents.chunks.freed().since(state.cutUpToMs(), state.rangeMs());
    // Series that have ended leave gaps among the refs. No Head is charged for such gaps, so the
    // index of a split's child is capped at the size that it would have without them.
    Piece piece = state.manifest().piece().orElse(Piece.WHOLE);
    long indexBytes =
        Math.min(contents.table.indexBytes(), piece.refIndexBytesMax(state.stats().seriesCount()));
    return state.stats().bytes()
        - freed
        + indexBytes
        + state.pastDeliveries().bytes()
        + state.pastTurns().bytes();
  }

  /** Copies pointers and counts of the published state. Nothing may have been applied since. */
  public HeadSnapshot snapshot() {
    if (contents.isChanged()) {
      throw new IllegalStateException(
          "cannot take a snapshot: there are unpublished changes after log index "
              + published.index());
    }
    return capture(published, contents.chunks.lease());
  }

  private HeadSnapshot capture(HeadState state, ChunkLease lease) {
    return new HeadSnapshot(
        state, contents.table, contents.chunks, lease, contents.immutableHeads.unlinked());
  }

  /**
   * Ends a log entry and makes its changes visible atomically. Then runs a step of head GC, over
   * about as many series as samples were stored.
   */
  public void publish(long entryIndex) {
    if (entryIndex <= published.index()) {
      throw new IllegalArgumentException(
          "internal error, log entries are out of order: expected an entry after "
              + published.index()
              + ", got "
              + entryIndex);
    }
    contents.immutableHeads.takeForgotten();
    published = stateToPublish(entryIndex);
    contents.births.publish();
    contents.deleted.unlink();
    contents.immutableHeads.collectGarbage(GC_SERIES_MIN + contents.takeStoredCount());
  }

  private HeadState stateToPublish(long entryIndex) {
    HeadState state = contents.state(entryIndex);
    boolean isSealed = state.phase() instanceof Phase.Sealed;
    if (isSealed != (atSeal != null)) {
      atSeal = isSealed ? capture(state, ChunkLease.MEMORY) : null;
    }
    return state;
  }

  /** Thread-safe. */
  @Nullable HeadSnapshot atSeal() {
    return atSeal;
  }

  /** Thread-safe. */
  HeadState published() {
    return published;
  }

  /** Ref of a label set, or {@link SampleBatch#NO_REF}. Thread-safe. */
  public long refOf(Labels labels) {
    return contents.table.refOf(labels);
  }

  /**
   * Returns the timestamp of the newest in-order sample, or {@link Long#MIN_VALUE} for an unknown
   * series. May see an unpublished entry. Thread-safe.
   */
  public long newestMsOf(long ref) {
    SeriesPage page = contents.table.page(ref);
    return page == null || !page.isLive(ref) ? Long.MIN_VALUE : page.newestMs(ref);
  }

  /** Predicts the verdict on an HA sender's sample of an existing series; apply decides finally. */
  public HaVerdict judge(long ref, HaSender sender, long timestampMs) {
    MemSeries series = contents.table.series(ref);
    HeadState state = published;
    Settings settings = state.settings();
    if (series == null || settings == null) {
      return HaVerdict.TAKEN;
    }
    return new Deduplicator(contents.senders, settings.ingest(), state.cutUpToMs(), state.rules())
        .judge(series, sender, timestampMs);
  }

  /** The owner of a series, or null. Thread-safe. */
  public @Nullable HaSender ownerOf(long ref) {
    MemSeries series = contents.table.series(ref);
    Ownership ownership = series == null ? null : series.ownership();
    return ownership == null ? null : contents.senders.find(ownership.owner());
  }

  /**
   * How long the owner of a series may be silent before it is late; 0 without an owner.
   * Thread-safe.
   */
  public long lateMsOf(long ref) {
    MemSeries series = contents.table.series(ref);
    Ownership ownership = series == null ? null : series.ownership();
    return ownership == null ? 0 : ownership.lateMs();
  }

  /** A series' scrape interval if it is only guessed from late owners, else 0. Thread-safe. */
  public long guessedIntervalMsOf(long ref) {
    MemSeries series = contents.table.series(ref);
    Ownership ownership = series == null ? null : series.ownership();
    return ownership == null ? 0 : ownership.guessedIntervalMs();
  }

  /** Whether the newest sample of a series is 0. May be stale off the apply thread. */
  public boolean isZero(long ref) {
    MemSeries series = contents.table.series(ref);
    return series != null && series.endsWith(0, null);
  }

  /** Counts owned series, and the takeovers that this node applied, per HA sender. Thread-safe. */
  public List<HaSenderStats> haSenderStats() {
    return contents.senders.stats(contents.table, published.nextRef());
  }

  /** Returns the labels of a published, live series, or null. Thread-safe. */
  public @Nullable Labels labelsOf(long ref) {
    MemSeries series = visible(ref);
    return series == null ? null : series.labels();
  }

  /** The canonical bytes of each label, shared, not to be modified. Thread-safe. */
  public byte @Nullable [][] labelBytesOf(long ref) {
    MemSeries series = visible(ref);
    return series == null ? null : series.labelBytes();
  }

  private @Nullable MemSeries visible(long ref) {
    return ref < 1 || ref >= published.nextRef() || !contents.table.isLive(ref)
        ? null
        : contents.table.series(ref);
  }

  /** Closes the head chunk files. Open query results and snapshots stay readable. */
  @Override
  public void close() throws IOException {
    contents.chunks.close();
  }
}
