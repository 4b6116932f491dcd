package io.rafttsdb.storage;

import io.rafttsdb.storage.api.AdmissionState;
import io.rafttsdb.storage.api.AgeLimit;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.Decisions;
import io.rafttsdb.storage.api.DiskRoom;
import io.rafttsdb.storage.api.HaSenderStats;
import io.rafttsdb.storage.api.HaVerdict;
import io.rafttsdb.storage.api.HeadGrowth;
import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.HeadStats.AttachmentStats;
import io.rafttsdb.storage.api.HeadStats.LabelCounts;
import io.rafttsdb.storage.api.HeadTombstones;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.LateStats;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.storage.api.SampleChanges;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.api.WriterVersion;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.compat.ApplyRules;
import io.rafttsdb.storage.head.Head;
import io.rafttsdb.storage.head.PublishedTombstones;
import io.rafttsdb.storage.head.Rewinding;
import io.rafttsdb.storage.head.Sealing;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockSplit;
import io.rafttsdb.storage.manifest.DeleteLimits;
import io.rafttsdb.storage.manifest.Expiry;
import io.rafttsdb.storage.manifest.ImportConfirmation;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange.Accepted;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange.Refused;
import io.rafttsdb.storage.manifest.ManifestPart.Origin;
import io.rafttsdb.storage.manifest.RetentionStep;
import io.rafttsdb.storage.manifest.SparedBlocks;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.HaSender;
import io.rafttsdb.storage.model.LabelTally;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.SelectedMetadata;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SelectedExemplars;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesExemplar;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.EarlierValues;
import io.rafttsdb.storage.shard.PartsEnd;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.part.Blocks;
import io.rafttsdb.storage.snapshot.LoadedSnapshot;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The storage of one shard. Its state is a function of the log entries applied: settings, batches,
 * cuts and deletions, in order. A snapshot of another node replaces all of it at once ({@link
 * #install}); callers keep using the same object.
 *
 * <p>It starts no background work itself. Its owner runs the steps of {@link #blocks} and {@link
 * #snapshots}, and gives it the network and the clock in its {@link Options}. Everyone else gets a
 * {@link ShardReader} or its {@link #files}.
 *
 * <p>One thread, the apply thread, calls {@link #configure}, {@link #raiseClusterVersion}, {@link
 * #append}, {@link #commit}, {@link #cut}, {@link #cutOutOfOrder}, {@link #rewind}, {@link
 * #delete}, {@link #expire}, {@link #retain}, {@link #built}, {@link #compact}, {@link #split},
 * {@link #drop}, {@link #importBlock}, {@link #restore}, {@link #applySeal}, {@link #unseal},
 * {@link #release}, {@link #publish}, {@link #snapshot} and {@link #snapshotForBackup}; no reader
 * ever makes it wait. All other methods may be called on any thread, and answer from the state
 * after the last published entry, never from a partly applied one.
 *
 * <p>The apply thread reads from disk in only one case: a repeated sample older than its series'
 * open chunk is looked up in a full chunk, which may be on disk. If that read fails, {@link
 * #append} throws an {@link java.io.UncheckedIOException} with the batch partly applied, and the
 * node must stop.
 */
public final class Shard implements ShardReader, Closeable {

  public static final long NOTHING_PUBLISHED = Head.NOTHING_PUBLISHED;

  private static final String IN_MEMORY = "this shard has no directory";

  /**
   * An import first cuts off the Head's out-of-order samples in its range. The name of that part is
   * derived from the block's name with this seed.
   */
  private static final byte[] CUT_FOR_IMPORT = {1};

  final ShardState state;
  private final @Nullable ShardDirectory directory;
  private final @Nullable BlockWork blocks;
  private final PartsEnd partsEnd = new PartsEnd();

  /**
   * What a shard needs from its owner.
   *
   * @param path an existing directory for this shard's exclusive use
   * @param id of its Raft group, which its snapshots must name
   * @param threadName prefix of its threads' names
   * @param room disk space available for anything but the log
   * @param isOutOfFiles whether a failure is for want of file descriptors, and so no damage
   * @param peers the other nodes that have the shard, at the moment of the call
   * @param policy this shard's share of the node's limits
   * @param snapshotWriter writes snapshots, one at a time
   * @param share a factor on the rates and on the log between snapshots, which changes as the node
   *     gains and loses replicas
   * @param isAwaited whether the shard lacks a voter until this replica is complete, so that pulls
   *     have no limit on their rate
   * @param former where a replica that this one replaces may have been set aside
   */
  public record Options(
      Path path,
      UUID id,
      String threadName,
      DiskRoom room,
      Predicate<IOException> isOutOfFiles,
      Supplier<List<RemoteShard>> peers,
      BlockPolicy policy,
      long pulledBytesPerSecond,
      SnapshotTaker.Schedule schedule,
      List<String> members,
      Executor snapshotWriter,
      LongSupplier nanoTime,
      DoubleSupplier share,
      BooleanSupplier isAwaited,
      Optional<Path> former) {

    /** Options for a shard whose share of the node's limits never changes. */
    public Options(
        Path path,
        UUID id,
        String threadName,
        DiskRoom room,
        Predicate<IOException> isOutOfFiles,
        Supplier<List<RemoteShard>> peers,
        BlockPolicy policy,
        long pulledBytesPerSecond,
        SnapshotTaker.Schedule schedule,
        List<String> members,
        Executor snapshotWriter,
        LongSupplier nanoTime) {
      this(
          path,
          id,
          threadName,
          room,
          isOutOfFiles,
          peers,
          policy,
          pulledBytesPerSecond,
          schedule,
          members,
          snapshotWriter,
          nanoTime,
          () -> 1,
          () -> false,
          Optional.empty());
    }
  }

  /** An empty shard in memory, without blocks. It stores nothing before {@link #configure}. */
  public Shard() {
    this(ShardState.empty(Blocks.NONE));
  }

  /**
   * A shard without a directory, for recovery and tests. Like one in memory it has no {@link
   * #blocks}, {@link #files}, {@link #snapshots} or {@link #servedFiles}, and can't {@link #pull}:
   * these throw.
   */
  public Shard(ShardState state) {
    this.state = state;
    this.directory = null;
    this.blocks = null;
  }

  Shard(ShardDirectory directory) {
    this.state = directory.state;
    this.directory = directory;
    this.blocks = new BlockWork(directory);
  }

  /** Opens the blocks, and loads the newest usable snapshot. Damaged files are not fatal. */
  public static Shard open(Options options) throws IOException {
    return open(options, BackgroundWork.ofOneShard(options.policy(), options.nanoTime()), null);
  }

  /** Opens one of a node's shards, which share the limits on background work. */
  public static Shard open(Options options, BackgroundWork background, @Nullable ForkedChild forked)
      throws IOException {
    return new Shard(ShardDirectory.open(options, background, forked));
  }

  /**
   * Reads the directory of a stopped shard without changing it.
   *
   * @param isOutOfFiles whether a failure is for want of file descriptors, and so no damage
   */
  public static ShardInspection inspect(
      Path directory, UUID id, Predicate<IOException> isOutOfFiles) throws IOException {
    return new ShardInspection(directory, id, isOutOfFiles);
  }

  // ---- apply

  /** Applies settings. Returns false if they would change the block range, which is set once. */
  public boolean configure(Settings settings) {
    Head head = state.head();
    if (!head.configure(settings)) {
      return false;
    }
    if (!head.manifest().marks().isEmpty()) {
      head.setManifestWithSameSamples(
          head.manifest().withMarksOf(settings.history().retentionFilters()));
    }
    return true;
  }

  /**
   * Enables the features of a cluster version from this entry on. Returns false unless it is the
   * current version plus one, because members are checked one version at a time.
   */
  public boolean raiseClusterVersion(int clusterVersion) {
    Head head = state.head();
    ApplyRules before = head.rules();
    if (!head.raiseClusterVersion(clusterVersion)) {
      return false;
    }
    if (head.rules().recordsBeginning() && !before.recordsBeginning()) {
      Beginning found =
          Beginning.ofUncoordinated(manifest(), settings(), stats().minMs(), cutUpToMs());
      if (!found.equals(Beginning.NONE)) {
        head.setManifestWithSameSamples(head.manifest().withBeginning(found));
      }
    }
    return true;
  }

  /**
   * Stores the samples of one request. Each is validated on its own, against the samples before it:
   *
   * <ul>
   *   <li>newer than its series' newest sample, and not late: stored in order, creating the series
   *       if needed. A sample is <em>late</em> before the last cut, or more than {@link
   *       Settings#backlogMaxMs} behind the shard's newest sample, as of the start of the batch;
   *   <li>at a timestamp for which the Head has a sample that is not deleted: accepted without
   *       effect if the bits are equal, otherwise rejected as a duplicate;
   *   <li>otherwise: stored out of order, however old it is. The leader applies the {@link
   *       AgeLimit}.
   * </ul>
   *
   * <p>A start sample is stored if it is in order and the newest of its series, and silently
   * dropped otherwise. A sent sample replaces it until it is cut off.
   *
   * <p>Data that was cut off is not consulted. So a late sample may be stored at a timestamp that
   * an immutable head or a block already has; queries see the earlier one.
   *
   * <p>Exemplars and metadata follow the samples. An exemplar is rejected if its series does not
   * exist, its labels are too long, or it sorts before the newest retained exemplar of its series;
   * a repeat of that one changes nothing. A fixed number of the newest exemplars is kept across all
   * series; cuts and the retention by time and size do not affect them. The latest metadata of each
   * metric family is kept; a family that does not fit is rejected.
   *
   * <p>Nothing is stored if there are no settings, the batch has an unknown ref, or its refs stand
   * for other labels here than its checksum says.
   *
   * <p>{@link ApplyRules} says what differs for the entries of earlier cluster versions.
   */
  public AppendResult append(SampleBatch batch) {
    return state.head().append(batch);
  }

  /**
   * Applies key-value changes and samples atomically, or neither if a condition fails or a limit
   * would be exceeded. The samples are validated one by one, as in {@link #append}.
   */
  public Transaction.Outcome commit(Transaction transaction) {
    return state.head().commit(transaction);
  }

  /**
   * Cuts all samples before a time off the Head, to become block {@code ulid}. Query results do not
   * change: the immutable head is queried like the Head until its block is here. Afterwards samples
   * before that time are late, and series with no samples left lose their refs permanently.
   *
   * <p>Refused without effect unless the time is a multiple of the block range, after the last cut
   * and at least half a block range older than the newest sample, and fewer than two parts wait for
   * {@link #built}.
   *
   * @param upToMs end of the part, exclusive
   */
  public CutResult cut(long upToMs, Ulid ulid) {
    if (state.head().manifest().isTaken(ulid)) {
      return new CutResult.Refused("ULID " + ulid + " is already in use");
    }
    CutResult result = state.head().cut(upToMs, ulid);
    if (result instanceof CutResult.Done(List<ImmutableHeadRange> done)) {
      done.forEach(range -> enter(range, Origin.HEAD));
    }
    return result;
  }

  /**
   * Cuts off the out-of-order samples of block ranges that were already cut, one new block per
   * range.
   *
   * <p>Refused without effect unless the ranges have such samples, are ascending, consist of whole
   * block ranges and end at or before {@link #cutUpToMs}, and neither another out-of-order part nor
   * an overlapping in-order part is waiting. This keeps in-order samples first in the manifest.
   */
  public CutResult cutOutOfOrder(List<ImmutableHeadRange> ranges) {
    for (ImmutableHeadRange range : ranges) {
      if (state.head().manifest().isTaken(range.ulid())) {
        return new CutResult.Refused("ULID " + range.ulid() + " is already in use");
      }
    }
    CutResult result = state.head().cutOutOfOrder(ranges);
    if (result instanceof CutResult.Done(List<ImmutableHeadRange> done)) {
      done.forEach(range -> enter(range, Origin.OUT_OF_ORDER));
    }
    return result;
  }

  /**
   * Takes one step to bring a Head that is in the future back to the leader's time: cuts its oldest
   * block range off to become block {@code ulid}, or, once no sample is in the way, makes current
   * samples in order again. No sample changes. See {@link Rewinding}.
   *
   * <p>Refused without effect unless the Head is that far ahead, while a part waits for {@link
   * #built}, and while out-of-order samples from the future wait for {@link #cutOutOfOrder}.
   */
  public CutResult rewind(long nowMs, Ulid ulid) {
    if (state.head().manifest().isTaken(ulid)) {
      return new CutResult.Refused("ULID " + ulid + " is already in use");
    }
    if (!(new Rewinding(state.head()).step(nowMs, ulid)
        instanceof Rewinding.Step.Cut(CutResult result))) {
      state.rewind(nowMs);
      return new CutResult.Done(List.of());
    }
    if (result instanceof CutResult.Done(List<ImmutableHeadRange> done)) {
      done.forEach(range -> enter(range, Origin.HEAD));
    }
    return result;
  }

  private void enter(ImmutableHeadRange range, Origin origin) {
    ManifestChange change =
        state.head().manifest().cut(range.ulid(), origin, range.fromMs(), range.upToMs(), writer());
    if (!(change instanceof Accepted(Manifest changed))) {
      throw new IllegalStateException(
          "the Head was cut, but the manifest rejected the cut: " + change);
    }
    state.head().setManifestWithSameSamples(changed);
  }

  /**
   * Deletes the existing samples and exemplars in [minMs, maxMs] of all matching series. This takes
   * effect at once in the Head and the immutable heads; blocks get a pending tombstone until a
   * compaction applies it. Samples that are written later are not affected, at whatever time.
   */
  public ManifestChange delete(List<Matcher> matchers, long minMs, long maxMs) {
    Head head = state.head();
    ManifestChange change =
        DeleteLimits.apply(head.manifest(), matchers, minMs, maxMs, head.rules());
    if (change instanceof Accepted) {
      head.delete(matchers, minMs, maxMs);
      head.deleteExemplars(matchers, minMs, maxMs);
    }
    return applySampleChange(change, minMs, maxMs);
  }

  /**
   * Adds exemplars of a backup, whether or not their series exist. Of these and the shard's own,
   * the newest stay within the limits. Idempotent.
   */
  public Optional<Refusal> restoreExemplars(List<SeriesExemplar> exemplars) {
    if (!state.head().rules().allowsRestoringExemplars()) {
      return Refusal.because("not all members can restore exemplars: upgrade them");
    }
    state.head().restoreExemplars(exemplars);
    return Optional.empty();
  }

  /** Drops a tenant's exemplars. */
  public Optional<Refusal> dropExemplarsOf(String tenant) {
    return ifTenantsCanBeRemoved(() -> state.head().dropExemplarsOf(tenant));
  }

  public Optional<Refusal> dropMetadataOf(String tenant) {
    return ifTenantsCanBeRemoved(() -> state.head().dropMetadataOf(tenant));
  }

  private Optional<Refusal> ifTenantsCanBeRemoved(Runnable change) {
    if (!state.head().rules().allowsRemovingTenants()) {
      return Refusal.because("not all members can remove a tenant: upgrade them");
    }
    change.run();
    return Optional.empty();
  }

  /** Carries out one step of a retention filter, with the effect of a {@link #delete}. */
  public ManifestChange expire(Expiry expiry) {
    Head head = state.head();
    Settings settings = settings();
    ManifestChange change =
        expiry.applyTo(
            head.manifest(), settings == null ? List.of() : settings.history().retentionFilters());
    if (change instanceof Accepted) {
      head.delete(expiry.filter().matchers(), expiry.fromMs(), expiry.upToMs() - 1);
      head.deleteExemplars(expiry.filter().matchers(), expiry.fromMs(), expiry.upToMs() - 1);
    }
    return applySampleChange(change, expiry.fromMs(), expiry.upToMs() - 1);
  }

  /** Takes a step of the cluster's retention: deletes all samples before its time. */
  public ManifestChange retain(RetentionStep step) {
    Head head = state.head();
    if (!head.rules().allowsRetentionSteps()) {
      return new Refused("not all members can share the retention: upgrade them");
    }
    long upToMs = step.upToMs();
    ManifestChange change = step.applyTo(head.manifest());
    // A delete visits every series, so it runs only if some replica may have samples before that
    // time in memory.
    if (change instanceof Accepted(Manifest rest)
        && (rest.hasPartBefore(upToMs)
            || stats().minMs() < upToMs
            || state.published().outOfOrderRanges().stream().anyMatch(ms -> ms < upToMs))) {
      head.delete(List.of(), Long.MIN_VALUE, upToMs - 1);
    } else if (change instanceof Accepted) {
      head.forgetDeliveriesBefore(upToMs);
    }
    // Samples count as changed up to the time of the step, since reads have so far hidden the
    // imports that the step spares.
    return applySampleChange(change, Long.MIN_VALUE, step.step().upToMs() - 1);
  }

  /** Retires deletes from blocks that they do not match, which changes no sample. */
  public ManifestChange spare(SparedBlocks spared) {
    return !state.head().rules().allowsSparingBlocks()
        ? new Refused("not all members can retire deletes: upgrade them")
        : applyLayoutChange(spared.applyTo(state.head().manifest()));
  }

  /** Records that a majority of the nodes has built a planned block with identical results. */
  public ManifestChange built(Ulid ulid, BlockFacts facts) {
    ManifestChange change = applyLayoutChange(state.head().manifest().built(ulid, facts));
    if (change instanceof Accepted) {
      boolean _ = state.head().built(ulid);
    }
    return change;
  }

  /**
   * Plans a merge. Sources are in manifest order, and stay in use until the result is {@link
   * #built}.
   */
  public ManifestChange compact(Ulid result, List<Ulid> sources, BlockEncoding encoding) {
    return applyLayoutChange(
        ifReadable(encoding, state.head().manifest().compact(result, sources, encoding, writer())));
  }

  /** Plans a merge that keeps the encoding of its sources. */
  public ManifestChange compact(Ulid result, List<Ulid> sources) {
    return compact(result, sources, BlockEncoding.PROMETHEUS);
  }

  private WriterVersion writer() {
    return state.head().rules().blockWriter();
  }

  private ManifestChange ifReadable(BlockEncoding encoding, ManifestChange change) {
    return encoding == BlockEncoding.DENSE && !state.head().rules().allowsDenseBlocks()
        ? new Refused("not all members can read dense blocks: upgrade them")
        : change;
  }

  /** Plans a split. The source stays in use until all pieces are {@link #built}. */
  public ManifestChange split(BlockSplit split) {
    return !state.head().rules().allowsBlockSplits()
        ? new Refused("not all members can split blocks: upgrade them")
        : applyLayoutChange(
            ifReadable(split.encoding(), split.orderIn(state.head().manifest(), writer())));
  }

  public ManifestChange drop(List<Ulid> ulids) {
    Manifest manifest = state.head().manifest();
    long maxMs =
        ulids.stream()
            .flatMap(ulid -> manifest.part(ulid).stream())
            .mapToLong(part -> part.endMs() - 1)
            .max()
            .orElse(Long.MAX_VALUE);
    return applySampleChange(manifest.drop(ulids), Long.MIN_VALUE, maxMs);
  }

  /**
   * Adds an external block that a majority has on disk. It does not affect which writes are
   * accepted, and may cover any range, including the Head's. On equal timestamps, in-order samples
   * and all data that was here before win: the Head's out-of-order samples in its range are cut off
   * first, so that their part precedes it.
   *
   * <p>Refused if another block has the same name. Idempotent.
   */
  public ManifestChange importBlock(
      Ulid ulid, long minMs, long endMs, BlockFacts facts, BlockEncoding encoding) {
    Head head = state.head();
    Manifest before = head.manifest();
    if (head.rules().cutsBeforeImports()
        && !before.isTaken(ulid)
        && ifReadable(encoding, before.enter(ulid, minMs, endMs, facts, encoding))
            instanceof Accepted) {
      Ulid name = ulid.derived(CUT_FOR_IMPORT);
      if (before.isTaken(name)) {
        return new Refused("block " + ulid + " was imported before, and has been dropped");
      }
      if (head.cutOutOfOrderIn(minMs, endMs, name)
          instanceof CutResult.Done(List<ImmutableHeadRange> done)) {
        done.forEach(range -> enter(range, Origin.OUT_OF_ORDER));
      }
    }
    return addBlock(ulid, minMs, endMs, facts, encoding);
  }

  /** Adds a block at the end of the manifest, and leaves the Head as it is. */
  ManifestChange addBlock(
      Ulid ulid, long minMs, long endMs, BlockFacts facts, BlockEncoding encoding) {
    return applySampleChange(
        ifReadable(encoding, state.head().manifest().enter(ulid, minMs, endMs, facts, encoding)),
        minMs,
        endMs - 1);
  }

  /** Records an {@link ImportConfirmation}, which changes no sample. Idempotent. */
  public ManifestChange confirmImport(Ulid lastPiece) {
    return !state.head().rules().allowsConfirmingImports()
        ? new Refused("not all members can confirm an import: upgrade them")
        : applyLayoutChange(ImportConfirmation.add(state.head().manifest(), lastPiece));
  }

  /** Adds an external block in Prometheus's encoding. */
  public ManifestChange importBlock(Ulid ulid, long minMs, long endMs, BlockFacts facts) {
    return importBlock(ulid, minMs, endMs, facts, BlockEncoding.PROMETHEUS);
  }

  /**
   * Prepares the shard for the blocks of a backup, so that writes continue where the backup ended.
   * From then on, samples before the senders' backlog ({@link Settings#backlogMaxMs}) are late.
   * Existing samples stay.
   *
   * <p>Refused if anything was already cut off or imported. Idempotent.
   *
   * @param upToMs end of the backup, exclusive; not necessarily a multiple of the block range
   * @param newestMs timestamp of the backup's newest sample
   * @param turns a {@link ShardBackup#turns}, which is added to those of earlier calls
   */
  public ManifestChange restore(long upToMs, long newestMs, String turns) {
    boolean isImported =
        state.head().cutUpToMs() == Long.MIN_VALUE && !state.head().manifest().parts().isEmpty();
    Optional<Refusal> refusal =
        isImported
            ? Refusal.because("it already has imported blocks")
            : state.head().cutEmpty(upToMs, newestMs, turns);
    return refusal.isEmpty()
        ? new Accepted(state.head().manifest())
        : new Refused("cannot restore a backup into this shard: " + refusal.get().reason());
  }

  /**
   * Stops all changes to the series, and cancels the planned compactions. {@link #append} and
   * {@link #commit} then refuse samples and exemplars. The caller must hold back all other changes.
   *
   * <p>Refused while a part waits for its block or a block is inherited, for another shard's piece,
   * and if the shard is released or has another seal. Idempotent.
   *
   * @param index of this entry, from which the children's logs continue
   */
  public Optional<Refusal> applySeal(Seal seal, long index) {
    boolean isRepeat = seal().isPresent();
    Optional<Refusal> refusal = new Sealing(state.head()).seal(seal, index);
    if (refusal.isEmpty() && !isRepeat) {
      ManifestChange _ = applyLayoutChange(new Accepted(state.head().manifest().withoutPlans()));
    }
    return refusal;
  }

  /** Takes a seal back. Refused if the shard is released or has another seal. Idempotent. */
  public Optional<Refusal> unseal(Seal seal) {
    return new Sealing(state.head()).unseal(seal);
  }

  /**
   * Drops the series, exemplars and blocks of a sealed shard for good. It keeps its key-values,
   * metadata, settings and version, which may change again. Idempotent.
   */
  public Optional<Refusal> release() {
    if (seal().isPresent()) {
      state.release();
    }
    return isSealedOrReleased() ? Optional.empty() : Refusal.because("it is not sealed");
  }

  /** Applies a change that affects no sample outside [minMs, maxMs]. */
  private ManifestChange applySampleChange(ManifestChange change, long minMs, long maxMs) {
    return applyChange(change, manifest -> state.head().setManifest(manifest, minMs, maxMs));
  }

  /** Applies a change that affects no sample, so that cached query results stay valid. */
  private ManifestChange applyLayoutChange(ManifestChange change) {
    return applyChange(change, state.head()::setManifestWithSameSamples);
  }

  /** Installs an accepted manifest, and forgets the immutable heads that it no longer lists. */
  private ManifestChange applyChange(ManifestChange change, Consumer<Manifest> setter) {
    if (change instanceof Accepted(Manifest manifest)) {
      if (directory != null) {
        directory.sweeper.named(manifest);
      }
      Set<Ulid> gone = state.head().manifest().blocks();
      gone.removeAll(manifest.blocks());
      gone.forEach(state.head()::forget);
      setter.accept(manifest);
      if (directory != null) {
        gone.forEach(directory.sweeper::retired);
      }
    }
    return change;
  }

  /** Atomically makes all changes since the last entry visible. Indexes must increase. */
  public void publish(long index) {
    state.publish(index);
  }

  // ---- snapshot, install, background work

  /** Captures the state after the last published entry. Call only between two entries. */
  public ShardSnapshot snapshot() {
    return new ShardSnapshot(state, state.queries().blocks(), 1);
  }

  /** As {@link #snapshot}, and keeps the files of the present blocks until it is closed. */
  public ShardSnapshot snapshotForBackup() {
    // Hold the blocks first: any block removed in between has already left the manifest.
    return new ShardSnapshot(state, directory().store.hold(), directory().policy().shards());
  }

  /**
   * Prepares to write the children of a sealed shard. Throws if it lacks this seal, or a block is
   * not here yet. The thread must not be interrupted meanwhile: that would close the chunk file
   * that this finishes, and no more chunks could be flushed.
   */
  public ShardFork fork(Seal seal) throws IOException {
    return new ShardFork(directory(), seal);
  }

  /** The snapshots on disk, from which the shard restarts. */
  public SnapshotTaker snapshots() {
    return directory().taker;
  }

  /** What other nodes get when they {@link #pull} from this one, or fetch a block. */
  public ServedFiles servedFiles() {
    return directory().served;
  }

  public ShardFiles files() {
    return new ShardFiles(directory(), blocks());
  }

  public BlockWork blocks() {
    return Objects.requireNonNull(blocks, IN_MEMORY);
  }

  ShardDirectory directory() {
    return Objects.requireNonNull(directory, IN_MEMORY);
  }

  /**
   * Writes full chunks to disk, frees their memory, deletes chunk files that are no longer needed,
   * and returns the number of chunks written. Node-local: it affects neither query results nor the
   * state hash. Call it periodically from one thread; it blocks on the disk. After an {@link
   * IOException} no more chunks are flushed, but none is lost.
   */
  public int flushChunks() throws IOException {
    return state.flushChunks();
  }

  /**
   * Downloads, verifies and publishes the newest snapshot of another node, and loads it beside the
   * present state. After a failure the next call resumes. Calls wait for each other.
   *
   * @param peers asked for blocks, in this order
   * @param firstIndex of the log that follows: the snapshot must reach up to the entry before it
   */
  public Pulled pull(RemoteShard from, List<RemoteShard> peers, long firstIndex)
      throws IOException, InterruptedException {
    return pull(from, peers, firstIndex, () -> Long.MAX_VALUE);
  }

  /**
   * Pulls a snapshot, but fails if it ends after the entry that {@code lastIndex} gives once the
   * other node has named its snapshot.
   */
  public Pulled pull(
      RemoteShard from, List<RemoteShard> peers, long firstIndex, LongSupplier lastIndex)
      throws IOException, InterruptedException {
    return new Pulled(directory().pull.pull(from, peers, firstIndex, lastIndex));
  }

  /** Another node's state: to be {@linkplain #install installed} or else closed. */
  public static final class Pulled implements Closeable {
    private final LoadedSnapshot loaded;

    private Pulled(LoadedSnapshot loaded) {
      this.loaded = loaded;
    }

    public LogPosition position() {
      return new LogPosition(loaded.term(), loaded.index());
    }

    /** The snapshot stays on disk for the next start. */
    @Override
    public void close() throws IOException {
      loaded.state().close();
    }
  }

  /**
   * Replaces the state; no entry may be applied meanwhile. Queries that have captured the old state
   * continue. One that is about to may fail with {@link
   * io.rafttsdb.storage.api.QueryFailure.EngineClosed} and can be retried.
   */
  public void install(Pulled pulled) throws IOException {
    snapshots().setStart(pulled.loaded.index());
    directory().pull.install(pulled.loaded);
  }

  /**
   * Closes the blocks, and deletes the head chunk files: the next shard starts from those of a
   * snapshot. Open query results and snapshots stay readable. Idempotent.
   */
  @Override
  public void close() throws IOException {
    Closeable owned = directory == null ? state : directory;
    owned.close();
  }

  // ---- select

  /**
   * What apply has decided up to the last published entry; null until the shard {@linkplain
   * ApplyRules#keepsDigest keeps a digest}.
   */
  public @Nullable Decisions decisions() {
    return state.head().decisions();
  }

  /**
   * What apply had decided up to a recent entry. Null if that entry is not applied yet, was applied
   * too long ago, or precedes the snapshot that was loaded.
   */
  public @Nullable Decisions decisionsAt(long index) {
    return state.head().decisionsAt(index);
  }

  /**
   * Prepares a leader's batch for replicas that may have handed out other refs. Refs from {@code
   * agreedNextRef} on, which no majority has confirmed yet, are replaced by their labels. The
   * others get a checksum of the labels that they stand for here, which {@link #append} verifies.
   */
  public SampleBatch forLog(SampleBatch batch, long agreedNextRef) {
    return state.head().forLog(batch, agreedNextRef);
  }

  @Override
  public long publishedIndex() {
    return state.published().publishedIndex();
  }

  @Override
  public SampleChanges.Mark mark() {
    return state.published().mark();
  }

  @Override
  public long changedFromMs(SampleChanges.Mark since) {
    return state.published().changedFromMs(since);
  }

  @Override
  public SampleChanges.Unchanged unchangedSince(SampleChanges.Mark since) {
    return state.published().unchangedSince(since);
  }

  @Override
  public @Nullable Settings settings() {
    return state.published().settings();
  }

  @Override
  public int clusterVersion() {
    return state.published().clusterVersion();
  }

  @Override
  public Optional<Seal> seal() {
    return state.published().seal();
  }

  @Override
  public boolean isReleased() {
    return state.published().isReleased();
  }

  @Override
  public boolean isSealedOrReleased() {
    return state.published().isSealedOrReleased();
  }

  @Override
  public List<KeyValue> keyValues(String prefix) {
    return state.head().keyValues(prefix);
  }

  @Override
  public long cutUpToMs() {
    return state.published().cutUpToMs();
  }

  @Override
  public List<ImmutableHeadRange> waiting() {
    return state.published().waiting();
  }

  @Override
  public Manifest manifest() {
    return state.manifest();
  }

  @Override
  public Beginning beginning() {
    return manifest().beginning();
  }

  @Override
  public boolean hasImmutableHead() {
    return !state.published().parts().isEmpty();
  }

  @Override
  public LabelCounts labelCounts() {
    return state.published().labelCounts();
  }

  @Override
  public LabelTally countLabels(List<Matcher> matchers, BudgetScope budget) {
    return state.published().countLabels(matchers, budget);
  }

  @Override
  public AdmissionState admission() {
    return state.published().admission();
  }

  @Override
  public HeadStats stats() {
    return state.published().stats();
  }

  @Override
  public HeadGrowth growth() {
    return state.published().growth();
  }

  @Override
  public LateStats late() {
    return state.published().late();
  }

  @Override
  public long memoryBytes() {
    return state.head().memoryBytes();
  }

  @Override
  public AttachmentStats attachmentStats() {
    return state.published().attachmentStats();
  }

  @Override
  public SelectedExemplars exemplars(
      List<List<Matcher>> selectors, long minMs, long maxMs, BudgetScope budget) {
    return state.published().exemplars(selectors, minMs, maxMs, budget);
  }

  /** Without limits, for tests and benchmarks. */
  public SelectedExemplars exemplars(List<List<Matcher>> selectors, long minMs, long maxMs) {
    return exemplars(selectors, minMs, maxMs, BudgetScope.unlimited());
  }

  @Override
  public @Nullable MetricMetadata metadataOf(String family) {
    return state.published().metadataOf(family);
  }

  @Override
  public SelectedMetadata metadata(BudgetScope budget) {
    return state.published().metadata(budget);
  }

  /** Without limits, for tests. */
  public SelectedMetadata metadata() {
    return metadata(BudgetScope.unlimited());
  }

  @Override
  public SelectedMetadata metadataOfTenant(@Nullable String tenant) {
    return state.published().metadataOfTenant(tenant);
  }

  @Override
  public SelectedSeries select(List<Selection> selections, int seriesMax, RequestBudget budget) {
    return state.queries().select(selections, seriesMax, budget);
  }

  @Override
  public AppendResult.Applied compareWithEarlierValues(
      SampleBatch batch, AppendResult.Applied applied, RequestBudget budget) {
    return EarlierValues.compare(state.queries(), batch, applied, budget);
  }

  @Override
  public Optional<Ulid> missingBlockFor(SampleBatch batch) {
    Manifest manifest = manifest();
    return blocks == null || partsEnd.of(manifest) <= EarlierValues.oldestSentMs(batch)
        ? Optional.empty()
        : EarlierValues.missingBlockFor(
            manifest, stats(), this::newestMsOf, blocks.missing(), batch);
  }

  @Override
  public BitSet inOrderOverImports(SampleBatch batch, long nowMs) {
    Manifest manifest = manifest();
    HeadStats head = stats();
    return partsEnd.of(manifest) <= head.minValidMs()
        ? new BitSet(0)
        : EarlierValues.inOrderOverImports(manifest, head, this::newestMsOf, batch, nowMs);
  }

  @Override
  public BitSet conflictsAmong(SampleBatch batch, BitSet samples, RequestBudget budget) {
    return EarlierValues.conflictsAmong(state.queries(), batch, samples, budget);
  }

  /** Without limits on memory and time, for tests and benchmarks. */
  public SelectedSeries select(List<Selection> selections, int seriesMax) {
    return select(selections, seriesMax, RequestBudget.UNLIMITED);
  }

  /** The sorted label sets of what {@link #select} returns. Without limits, for tests. */
  public List<Labels> series(List<Selection> selections) {
    try (SelectedSeries selected = select(selections, Integer.MAX_VALUE)) {
      return selected.series().stream()
          .flatMap(List::stream)
          .map(SeriesView::labels)
          .distinct()
          .sorted()
          .toList();
    }
  }

  @Override
  public List<String> labelNames(List<Selection> selections, BudgetScope budget) {
    return state.queries().labelNames(selections, budget);
  }

  /** Without limits, for tests and benchmarks. */
  public List<String> labelNames(List<Selection> selections) {
    return labelNames(selections, BudgetScope.unlimited());
  }

  @Override
  public List<String> labelValues(String name, List<Selection> selections, BudgetScope budget) {
    return state.queries().labelValues(name, selections, budget);
  }

  /** Without limits, for tests and benchmarks. */
  public List<String> labelValues(String name, List<Selection> selections) {
    return labelValues(name, selections, BudgetScope.unlimited());
  }

  @Override
  public long refOf(Labels labels) {
    return state.head().refOf(labels);
  }

  @Override
  public long newestMsOf(long ref) {
    return state.head().newestMsOf(ref);
  }

  @Override
  public HaVerdict judge(long ref, HaSender haSender, long timestampMs) {
    return state.head().judge(ref, haSender, timestampMs);
  }

  @Override
  public @Nullable HaSender ownerOf(long ref) {
    return state.head().ownerOf(ref);
  }

  @Override
  public long lateMsOf(long ref) {
    return state.head().lateMsOf(ref);
  }

  @Override
  public long guessedIntervalMsOf(long ref) {
    return state.head().guessedIntervalMsOf(ref);
  }

  @Override
  public boolean isZero(long ref) {
    return state.head().isZero(ref);
  }

  @Override
  public List<HaSenderStats> haSenderStats() {
    return state.head().haSenderStats();
  }

  /** Thread-safe. */
  public HeadTombstones headTombstones() {
    return new PublishedTombstones(state.head());
  }

  @Override
  public @Nullable Labels labelsOf(long ref) {
    return state.head().labelsOf(ref);
  }

  @Override
  public byte @Nullable [][] labelBytesOf(long ref) {
    return state.head().labelBytesOf(ref);
  }
}
