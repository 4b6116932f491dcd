package io.rafttsdb.storage;

import io.rafttsdb.storage.api.DiskRoom;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.BlockSweeper;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.SnapshotDirectory;
import io.rafttsdb.storage.snapshot.SnapshotManifest;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotBlock;
import io.rafttsdb.storage.snapshot.SnapshotWriter;
import io.rafttsdb.storage.snapshot.SnapshotWriter.Uncovered;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes this node's snapshots, independently of other nodes, after a certain amount of log or time.
 * The apply thread only captures the state; the image is written and the blocks are linked in the
 * background. The log may be purged up to the <em>older</em> of the two retained snapshots, so that
 * either can be replayed from, or up to the only one if space is short. If this node could not
 * rebuild the state from its own files, it takes no snapshot, purges nothing and retries later.
 *
 * <p>A small state, or a log of many small entries, gets its snapshots early, so that a restart
 * replays little. Those must not cost an absent follower its place in the log; see {@link
 * #reserve}.
 */
public final class SnapshotTaker {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotTaker.class);

  /** An image this small is not worth replacing to free space. */
  private static final long SMALL_IMAGE_BYTES = 4 << 20;

  /**
   * An early snapshot is due only when the log since the last one is this many times its size, so
   * that it adds little to the cost of writes.
   */
  private static final int EARLY_FACTOR = 3;

  /** No early snapshot is taken for less log than this, which is replayed quickly anyway. */
  private static final long EARLY_LOG_BYTES_MIN = 8 << 20;

  /**
   * Replaying an entry, however small, has a fixed cost, which equals that of replaying this many
   * bytes.
   */
  private static final long ENTRY_BYTES = 2 << 10;

  /** Linking a block or a head chunk file counts as writing this much of an image. */
  private static final long LINK_BYTES = 64 << 10;

  public static final long KEEP_LOG = -1;

  private final ShardState state;
  private final SnapshotDirectory snapshots;
  private final PartStore store;
  private final DiskRoom room;
  private final Schedule schedule;
  private final DoubleSupplier share;
  private final Executor executor;
  private final LongSupplier nanoTime;

  private final AtomicLong logBytes = new AtomicLong(); // applied since the last freeze
  private final AtomicLong entries = new AtomicLong(); // applied since the last freeze
  private volatile long lastNanos;
  private volatile long notBeforeNanos;
  private volatile boolean wanted;
  private volatile boolean ended;
  private volatile boolean isRoomShort; // until there are two snapshots again

  /** The last write in the background. Set by the apply thread. */
  private volatile CompletableFuture<Void> writing = CompletableFuture.completedFuture(null);

  /** Opens when the next attempt at a snapshot has ended, however that went. */
  private final AtomicReference<CountDownLatch> attempt =
      new AtomicReference<>(new CountDownLatch(1));

  private volatile List<String> members;
  private final Set<String> allMembers = ConcurrentHashMap.newKeySet(); // since the start
  private volatile long reportedPurge;

  private final LongAdder taken = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final LongAdder uncovered = new LongAdder();
  private volatile String failure = "";
  private volatile double freezeSeconds;
  private volatile double writeSeconds;

  /**
   * When snapshots are due.
   *
   * @param logBytes after this much log was applied, but at least the size of the last image;
   *     earlier if that image is small
   * @param interval after this long, if anything was applied
   * @param retry how long to wait after one that failed
   * @param stretch a factor of 1 or slightly more on the first two, so that nodes applying the same
   *     log don't all write at the same moment
   */
  public record Schedule(long logBytes, Duration interval, Duration retry, double stretch) {}

  SnapshotTaker(
      ShardState state, PartStore store, SnapshotDirectory snapshots, Shard.Options setup) {
    this.state = state;
    this.snapshots = snapshots;
    this.store = store;
    this.room = setup.room();
    this.executor = setup.snapshotWriter();
    this.schedule = setup.schedule();
    this.share = setup.share();
    this.nanoTime = setup.nanoTime();
    this.members = List.copyOf(setup.members());
    this.lastNanos = nanoTime.getAsLong();
    this.notBeforeNanos = lastNanos;
    setStart(newestIndex());
  }

  /** The last entry of the newest snapshot on this node, taken or received. Any thread. */
  public Optional<LogPosition> newest() {
    return snapshots.newest().map(manifest -> new LogPosition(manifest.term(), manifest.index()));
  }

  /** Discards all snapshots but one, even pinned ones. The newest of them is only set aside. */
  public void keepOnly(LogPosition right) throws IOException {
    snapshots.deleteOthers(right.term(), right.index());
  }

  private long newestIndex() {
    return snapshots.newest().map(SnapshotManifest::index).orElse(Shard.NOTHING_PUBLISHED);
  }

  /** Sets the index of the loaded snapshot, so that no purge is due before the next one. */
  void setStart(long snapshotIndex) {
    reportedPurge = Math.max(snapshotIndex - 1, KEEP_LOG);
    logBytes.set(0);
    entries.set(0);
    failure = "";
  }

  /** Apply thread: the members as of the entry that is being applied. */
  public void setMembers(List<String> current) {
    members = List.copyOf(current);
    allMembers.addAll(current);
  }

  /**
   * Any thread: whether a node may have been a member since the newest snapshot, if there is one.
   */
  public boolean mayHaveHad(Predicate<String> member) {
    return snapshots.newest().map(newest -> newest.members().stream().anyMatch(member)).orElse(true)
        || allMembers.stream().anyMatch(member);
  }

  /** Apply thread: an entry of this size was applied. */
  public void applied(int entryBytes) {
    logBytes.addAndGet(entryBytes);
    entries.incrementAndGet();
  }

  /** Any thread: makes a snapshot due, unless the newest one includes this entry. */
  public void request(long index) {
    if (index > newestIndex() && !isWriting()) {
      wanted = true;
    }
  }

  /**
   * Any thread but the apply thread: if the newest snapshot has blocks that were merged or dropped
   * since, makes another due and waits for it. Gives up after the limit, or if none can be taken.
   */
  void renewIfOutdated(Duration limit) throws InterruptedException {
    long index = state.published().publishedIndex();
    Set<Ulid> needed = BlockSweeper.needed(state.manifest(), store);
    long endNanos = nanoTime.getAsLong() + limit.toNanos();
    for (int i = 0; i < 2; i++) { // the first may have begun too early
      CountDownLatch next = attempt.get();
      boolean isOutdated =
          snapshots
              .newest()
              .filter(last -> last.index() < index && hasOthers(last, needed))
              .isPresent();
      if (!isOutdated || ended || nanoTime.getAsLong() - notBeforeNanos < 0) {
        return;
      }
      request(index);
      if (!next.await(endNanos - nanoTime.getAsLong(), TimeUnit.NANOSECONDS)) {
        return;
      }
    }
  }

  private void endAttempt() {
    attempt.getAndSet(new CountDownLatch(1)).countDown();
  }

  /** Any thread: whether Ratis should call {@link #take}. It does so only after a new entry. */
  public boolean isDue(long appliedIndex) {
    if (ended || isWriting() || appliedIndex <= newestIndex()) {
      return false;
    }
    if (purgeIndex() > reportedPurge) {
      return true;
    }
    long nowNanos = nanoTime.getAsLong();
    if (nowNanos - notBeforeNanos < 0) {
      return false;
    }
    if (hasWaitedFully(nowNanos) || state.published().isReleasedAfter(purgeIndex())) {
      wanted = true; // after a release, the snapshots and the log hold what the children took over
    }
    return wanted || isEarlyDue();
  }

  private boolean isEarlyDue() {
    return nanoTime.getAsLong() - notBeforeNanos >= 0 && logBytes.get() >= dueLogBytes();
  }

  private boolean hasWaitedFully(long nowNanos) {
    long bytes = logBytes.get();
    return bytes > 0
        && (bytes >= fullLogBytes()
            || nowNanos - lastNanos >= schedule.interval.toNanos() * schedule.stretch);
  }

  private long fullLogBytes() {
    long imageBytes = snapshots.newest().map(SnapshotManifest::writtenBytes).orElse(0L);
    return stretched(Math.max(schedule.logBytes * share.getAsDouble(), (double) imageBytes));
  }

  private long dueLogBytes() {
    if (!mayBeEarly()) {
      return fullLogBytes(); // each snapshot then purges the whole log before it
    }
    long costBytes =
        snapshots
            .newest()
            .map(last ->
                last.writtenBytes() + LINK_BYTES * (last.blocks().size() + last.files().size()))
            .orElse(0L);
    long earlyBytes = Math.max(EARLY_LOG_BYTES_MIN, EARLY_FACTOR * costBytes);
    long replayBytes = Math.min(stretched((double) earlyBytes), fullLogBytes());
    return Math.max(1, replayBytes - ENTRY_BYTES * entries.get());
  }

  private boolean mayBeEarly() {
    return schedule.logBytes * share.getAsDouble() > EARLY_LOG_BYTES_MIN && !isRoomShort;
  }

  private long stretched(double bytes) {
    return Math.max(1, (long) (bytes * schedule.stretch));
  }

  /**
   * Any thread: how much log a purge must leave, however new the snapshots are. If snapshots may be
   * taken early, that is as much log as lies between two ordinary snapshots. Otherwise it is empty.
   */
  public Optional<Reserve> reserve() {
    long bytes = stretched(schedule.logBytes * share.getAsDouble());
    return mayBeEarly() && !state.published().isReleased()
        ? Optional.of(new Reserve(bytes, schedule.interval))
        : Optional.empty();
  }

  /** The newest log of this size or this age, whichever is less. */
  public record Reserve(long bytes, Duration age) {}

  /**
   * Any thread: stops snapshots and purges because the state is wrong. Waits for a running write.
   */
  public void end() {
    ended = true;
    writing.join();
  }

  /**
   * Apply thread, between two entries: starts a snapshot if one is due. Returns the index up to
   * which the log may be purged, or {@link #KEEP_LOG}.
   */
  public long take(long term, long index) {
    if (ended) {
      return KEEP_LOG;
    }
    if ((wanted || isEarlyDue()) && !isWriting()) {
      wanted = false;
      if (!hasRoom()) {
        tryAgainLater(0, "the disk has no room for it");
        endAttempt();
        return newPurgeIndex();
      }
      long bytes = logBytes.get();
      SnapshotWriter snapshot = snapshot(term, index);
      CompletableFuture<Void> done = new CompletableFuture<>();
      writing = done;
      executor.execute(() -> {
        try {
          writeAndClose(snapshot, bytes);
        } finally {
          done.complete(null);
          endAttempt();
        }
      });
    }
    return newPurgeIndex();
  }

  /**
   * Apply thread, at a clean stop: writes synchronously. If that fails, the log still has the data.
   */
  public long takeLast(long term, long index) {
    writing.join();
    if (ended) {
      return KEEP_LOG;
    }
    if (index > newestIndex() && hasRoom()) {
      long bytes = logBytes.get();
      writeAndClose(snapshot(term, index), bytes);
    }
    return newPurgeIndex();
  }

  /** A snapshot that fills the disk would leave no space for the log or for head chunks. */
  private boolean hasRoom() {
    long needed = state.published().stats().bytes();
    boolean isEnough = room.urgentBytes() >= needed;
    if (!isEnough) {
      LOG.warn(
          "low disk space: snapshot postponed until {} bytes are available; the Raft"
              + " log is not purged until then",
          needed);
    }
    return isEnough;
  }

  /**
   * Frees space on a nearly full disk; any thread but the apply thread. Snapshots retain blocks
   * that were since dropped or merged, and images of a Head that was larger. So this requests a new
   * snapshot if that would free space, and deletes the older one and with it the log in between;
   * both only matter if the newer one gets damaged.
   */
  void giveRoom() throws IOException {
    if (ended || isWriting()) {
      return;
    }
    snapshots.deleteDiverged();
    Set<Ulid> needed = state.manifest().blocks();
    long imageBytesMax = 2 * state.published().stats().bytes() + SMALL_IMAGE_BYTES;
    Predicate<SnapshotManifest> isHeavy =
        each -> each.writtenBytes() > imageBytesMax || hasOthers(each, needed);
    List<SnapshotManifest> kept = snapshots.list();
    if (kept.stream().limit(1).anyMatch(isHeavy)) {
      wanted = true;
    }
    if (kept.size() > 1 && snapshots.deleteOld(1)) {
      LOG.info("low disk space: deleting the older snapshot and purging the Raft log");
    }
    isRoomShort = true;
  }

  private static boolean hasOthers(SnapshotManifest snapshot, Set<Ulid> needed) {
    return snapshot.blocks().stream().map(SnapshotBlock::ulid).anyMatch(u -> !needed.contains(u));
  }

  private SnapshotWriter snapshot(long term, long index) {
    long start = nanoTime.getAsLong();
    SnapshotWriter snapshot = SnapshotWriter.of(state, store, term, index, members);
    logBytes.set(0);
    entries.set(0);
    lastNanos = start;
    freezeSeconds = secondsSince(start);
    return snapshot;
  }

  private void writeAndClose(SnapshotWriter snapshot, long bytes) {
    try (snapshot) {
      write(snapshot);
    } catch (Uncovered e) {
      uncovered.increment();
      tryAgainLater(bytes, FailureText.of(e));
      LOG.warn(
          "skipped the snapshot at log index {}; keeping the Raft log and retrying later: {}",
          snapshot.index(),
          e.getMessage());
    } catch (IOException e) {
      failed.increment();
      tryAgainLater(bytes, FailureText.of(e));
      LOG.error(
          "snapshot at log index {} failed; keeping the Raft log and retrying later",
          snapshot.index(),
          e);
    }
  }

  private void tryAgainLater(long bytes, String cause) {
    failure = cause;
    logBytes.addAndGet(bytes);
    notBeforeNanos = nanoTime.getAsLong() + schedule.retry.toNanos();
  }

  private void write(SnapshotWriter snapshot) throws IOException {
    long start = nanoTime.getAsLong();
    SnapshotManifest manifest = snapshot.writeTo(snapshots);
    snapshots.deleteOld();
    if (snapshot.head().isReleased() && state.published().isReleasedAfter(purgeIndex())) {
      // Delete the older snapshot now: it keeps all blocks on disk by its links, and there may be
      // no further entry to make another snapshot due.
      boolean _ = snapshots.deleteOld(1);
    }
    isRoomShort = false;
    failure = "";
    writeSeconds = secondsSince(start);
    taken.increment();
    LOG.info(
        "wrote snapshot {} of {} bytes and {} blocks in {} s",
        manifest.name(),
        manifest.writtenBytes(),
        manifest.blocks().size(),
        String.format(Locale.ROOT, "%.2f", writeSeconds));
  }

  private long newPurgeIndex() {
    long index = purgeIndex();
    if (index <= reportedPurge) {
      return KEEP_LOG;
    }
    reportedPurge = index;
    return index;
  }

  private long purgeIndex() {
    List<SnapshotManifest> kept = snapshots.list();
    int needed = isRoomShort ? 1 : SnapshotDirectory.KEPT;
    return kept.size() < needed ? KEEP_LOG : kept.get(needed - 1).index();
  }

  private boolean isWriting() {
    return !writing.isDone();
  }

  private double secondsSince(long startNanos) {
    return (nanoTime.getAsLong() - startNanos) / 1e9;
  }

  /** Any thread: why the last snapshot that was due was not taken; empty if it was. */
  public String failure() {
    return failure;
  }

  public Stats stats() {
    return new Stats(
        taken.sum(),
        failed.sum(),
        uncovered.sum(),
        freezeSeconds,
        writeSeconds,
        logBytes.get(),
        dueLogBytes());
  }

  /**
   * Snapshots since the shard was opened, and the last one's cost.
   *
   * @param uncovered not taken because a part was missing
   * @param freezeSeconds how long the last one blocked apply
   * @param logBytes applied since the last one
   * @param dueLogBytes at how many of those the next one is due
   */
  public record Stats(
      long taken,
      long failed,
      long uncovered,
      double freezeSeconds,
      double writeSeconds,
      long logBytes,
      long dueLogBytes) {}
}
