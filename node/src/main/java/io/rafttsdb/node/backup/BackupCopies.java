package io.rafttsdb.node.backup;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.node.bucket.BucketFailure;
import io.rafttsdb.node.config.BackupEncoding;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.backup.LocalSource;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides who copies a backup to a store, what is copied, and which backups go. Not thread-safe.
 */
public final class BackupCopies {

  private static final Logger log = LoggerFactory.getLogger(BackupCopies.class);

  /**
   * A backup dated further in the future was made with a wrong clock and must not delay the next
   * one.
   */
  private static final Duration AHEAD_MAX = Duration.ofMinutes(10);

  /** Heartbeats per {@code silenceMax}, after which a writer counts as dead. */
  private static final int BEATS = 10;

  private final BackupStore store;
  private final LongConsumer beforeRead;
  private final Duration silenceMax;
  private final InstantSource clock;
  private final LongSupplier nanoTime;
  private final Map<String, Beat> beats = new HashMap<>();

  /** When each backup counts as made, for {@link #lastMade}. */
  private final Map<String, Instant> madeAt = new HashMap<>();

  /** Another writer's last heartbeat, and when this node first saw it. */
  private record Beat(String mark, long seenNanos) {}

  private record Copy(String name, BackupDescription description) {}

  /** All writers must use the same {@code silenceMax}, or heartbeats may come too late. */
  public BackupCopies(
      BackupStore store,
      LongConsumer beforeRead,
      Duration silenceMax,
      InstantSource clock,
      LongSupplier nanoTime) {
    this.store = store;
    this.beforeRead = beforeRead;
    this.silenceMax = silenceMax;
    this.clock = clock;
    this.nanoTime = nanoTime;
  }

  /** A backup on this machine, as the source of a copy. */
  static BackupSource sourceOf(Path backup) {
    return new LocalSource(backup);
  }

  /**
   * The date from which the next backup is due. That need not be the newest one's: two writers
   * whose clocks disagree would each find the other's overdue, and crowd out the history.
   */
  public Optional<Instant> lastMade(String cluster) throws IOException {
    List<String> names = store.names();
    madeAt.keySet().retainAll(Set.copyOf(names));
    Instant now = clock.instant();
    for (String name : names) {
      Instant date = madeAt.computeIfAbsent(name, BackupCopies::dateOf);
      if (date.isAfter(now)) { // remembered, or it would delay a backup when its date comes
        date = date.isAfter(now.plus(AHEAD_MAX)) ? Instant.MIN : now;
        madeAt.put(name, date);
      }
    }
    Comparator<String> byDate = Comparator.comparing(name -> requireNonNull(madeAt.get(name)));
    for (String name : names.stream().sorted(byDate.reversed()).toList()) {
      Instant date = requireNonNull(madeAt.get(name));
      Copy copy = date.equals(Instant.MIN) ? null : read(name, cluster);
      if (copy != null && isComplete(copy)) {
        return Optional.of(date);
      }
    }
    return Optional.empty();
  }

  private static Instant dateOf(String name) {
    try {
      return Backups.timeOf(name);
    } catch (DateTimeException e) {
      return Instant.MIN;
    }
  }

  /** One old description that can't be fetched, as under a retired key, must not stop backups. */
  private BackupOrder order() throws IOException {
    BackupOrder order = new BackupOrder();
    for (String name : store.names()) {
      order.add(name, store.fetched(name).orElse(null));
    }
    return order;
  }

  private Optional<Copy> newestComplete(BackupOrder order, String cluster) throws IOException {
    for (String name : order.newestFirst(cluster)) {
      Copy copy = read(name, cluster);
      if (copy != null && isComplete(copy)) {
        return Optional.of(copy);
      }
    }
    return Optional.empty();
  }

  private boolean isComplete(Copy copy) throws IOException {
    return store.missing(copy.name, copy.description).isEmpty();
  }

  /** Null if the backup belongs to another cluster or its description is unreadable. */
  private @Nullable Copy read(String name, String cluster) throws BucketFailure {
    return store
        .readable(name)
        .filter(description -> description.clusterId().equals(cluster))
        .map(description -> new Copy(name, description.withoutState()))
        .orElse(null);
  }

  /**
   * Claims the exclusive right to copy a backup of the cluster; empty if another writer holds it.
   */
  public Optional<Turn> claim(String cluster) throws IOException {
    return store
        .claim(cluster, silent(store.heartbeats(cluster)), beforeRead)
        .map(turn -> new Turn(cluster, turn));
  }

  /** The claims whose heartbeat has not changed for too long, by this machine's clock alone. */
  private Set<String> silent(Map<String, String> turns) {
    beats.keySet().retainAll(turns.keySet());
    Set<String> silent = new HashSet<>();
    long now = nanoTime.getAsLong();
    turns.forEach((turn, mark) -> {
      Beat last = beats.get(turn);
      if (last == null || !last.mark.equals(mark)) {
        beats.put(turn, new Beat(mark, now));
      } else if (now - last.seenNanos > silenceMax.toNanos()) {
        silent.add(turn);
      }
    });
    return silent;
  }

  /**
   * Deletes old backups, but never the newest complete one. Only complete backups count towards
   * {@code keep}; an incomplete one goes when that many complete ones are newer. A null {@code
   * keepFor} means no age limit.
   */
  public void prune(String cluster, int keep, @Nullable Duration keepFor) throws IOException {
    List<String> names = order().newestFirst(cluster);
    int complete = 0;
    int keptMin = 0;
    int kept = 0;
    while (kept < names.size() && complete < keep) {
      Copy copy = read(names.get(kept++), cluster);
      if (copy != null && isComplete(copy) && ++complete == 1) {
        keptMin = kept;
      }
    }
    if (complete == 0) {
      return;
    }
    if (keepFor != null) {
      List<Instant> dates = names.subList(0, kept).stream().map(BackupCopies::dateOf).toList();
      kept = Math.max(keptMin, kept - BackupExpiry.expired(dates, clock.instant(), keepFor));
    }
    // The oldest first, so that an interruption leaves no backup without those that name it.
    List<String> old = names.subList(kept, names.size()).reversed();
    store.delete(cluster, old);
    old.forEach(name -> log.info("deleted the old backup {}", store.placeOf(name)));
  }

  /**
   * The exclusive right to copy one backup. A heartbeat thread shows the others that it is still
   * held.
   */
  public final class Turn implements AutoCloseable {

    private final String cluster;
    private final BackupStore.Copying turn;
    private final Rounds beating = new Rounds("backup-turn", this::beat);
    private boolean isDone;

    private Turn(String cluster, BackupStore.Copying turn) {
      this.cluster = cluster;
      this.turn = turn;
      beating.startAfter(
          silenceMax.dividedBy(BEATS),
          new LoopFailures()); // commands run it too, and have no metrics
    }

    private Duration beat() {
      try {
        turn.beat(clock.instant());
      } catch (IOException e) {
        log.debug("updating the backup heartbeat in {} failed: {}", store, FailureText.of(e));
      }
      return silenceMax.dividedBy(BEATS);
    }

    /**
     * Copies a backup that was made during this turn, and so is the store's newest. Reuses the
     * blocks that the store already has, and returns its place.
     */
    public String copy(byte[] description, BackupSource source, BackupEncoding encoding)
        throws IOException {
      return copy(description, source, encoding, () -> () -> {});
    }

    String copy(
        byte[] description,
        BackupSource source,
        BackupEncoding encoding,
        BackupStore.Conversions conversions)
        throws IOException {
      BackupOrder order = order();
      BackupDescription backup = BackupDescription.parse(description);
      return write(backup.following(order.toFollow(cluster)), order, source, encoding, conversions);
    }

    /** The same for a backup of another store, which keeps its place in the order. */
    public String copyExisting(
        BackupDescription backup, BackupSource source, BackupEncoding encoding) throws IOException {
      return write(backup, order(), source, encoding, () -> () -> {});
    }

    private String write(
        BackupDescription backup,
        BackupOrder order,
        BackupSource source,
        BackupEncoding encoding,
        BackupStore.Conversions conversions)
        throws IOException {
      if (!backup.clusterId().equals(cluster)) {
        throw new IOException(
            "expected a backup of cluster " + cluster + ", got one of " + backup.clusterId());
      }
      Map<Ulid, BackupStore.Earlier> earlier = new HashMap<>();
      newestComplete(order, cluster)
          .ifPresent(copy -> {
            for (BackupBlock block : copy.description.blocks()) {
              earlier.put(block.ulid(), new BackupStore.Earlier(copy.name, block));
            }
          });
      boolean converts = encoding == BackupEncoding.PROMETHEUS && backup.hasDenseBlocks();
      List<BackupBlock> blocks = new ArrayList<>();
      for (BackupBlock block : backup.blocks()) {
        BlockEncoding wanted = converts ? BlockEncoding.PROMETHEUS : block.encoding();
        Optional<BackupStore.Earlier> reusable =
            Optional.ofNullable(earlier.get(block.ulid()))
                .filter(copy -> copy.block().encoding() == wanted);
        if (wanted == block.encoding()) {
          turn.add(backup.name(), block, source, reusable);
          blocks.add(block);
        } else {
          turn.addConverted(backup.name(), block, source, reusable, conversions)
              .ifPresent(blocks::add);
        }
      }
      ExemplarFile exemplars = backup.exemplars();
      if (exemplars != null) {
        turn.add(backup.name(), exemplars, source);
      }
      BackupDescription made = converts ? backup.withBlocks(blocks) : backup;
      turn.publish(made, made.toBytes());
      isDone = true;
      return store.placeOf(backup.name());
    }

    /** Bytes copied or written by conversions so far, not counting reused blocks. */
    public long copiedBytes() {
      return turn.copiedBytes();
    }

    /** Releases the claim. An unfinished copy is left for the next writer to reuse. */
    @Override
    public void close() throws IOException {
      beating.close();
      if (!isDone) {
        turn.breakOff();
      }
    }
  }
}
