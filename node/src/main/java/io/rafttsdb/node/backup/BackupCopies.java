package io.rafttsdb.node.backup;

import io.rafttsdb.node.config.BackupEncoding;
import io.rafttsdb.node.schedule.LoopFailures;
import io.rafttsdb.node.schedule.Rounds;
import io.rafttsdb.storage.BackupBlock;
import io.rafttsdb.storage.BackupDirectory;
import io.rafttsdb.storage.BackupTurn;
import io.rafttsdb.storage.BackupTurn.BackupSource;
import io.rafttsdb.storage.BackupTurn.EarlierCopy;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.model.Ulid;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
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

/** Backups in a directory outside the nodes, which several nodes may share. Not thread-safe. */
public final class BackupCopies {

  private static final Logger log = LoggerFactory.getLogger(BackupCopies.class);

  /**
   * A backup dated further in the future was made with a wrong clock and must not delay the next
   * one.
   */
  private static final Duration AHEAD_MAX = Duration.ofMinutes(10);

  /** Heartbeats per {@code silenceMax}, after which a writer counts as dead. */
  private static final int BEATS = 10;

  private final Path directory;
  private final BackupDirectory shared;
  private final LongConsumer beforeRead;
  private final Duration silenceMax;
  private final InstantSource clock;
  private final LongSupplier nanoTime;
  private final Map<Path, Beat> beats = new HashMap<>();

  /** Another writer's last heartbeat, and when this node first saw it. */
  private record Beat(FileTime time, long seenNanos) {}

  /** Limits the conversions that run at once. */
  @FunctionalInterface
  interface Conversions {
    Closeable begin() throws IOException;
  }

  private record Copy(Path path, Instant time, BackupDescription description) {}

  /** All writers must use the same {@code silenceMax}, or heartbeats may come too late. */
  public BackupCopies(
      Path directory,
      LongConsumer beforeRead,
      Duration silenceMax,
      InstantSource clock,
      LongSupplier nanoTime) {
    this.directory = directory;
    this.shared = ShardFiles.backups(directory);
    this.beforeRead = beforeRead;
    this.silenceMax = silenceMax;
    this.clock = clock;
    this.nanoTime = nanoTime;
  }

  /** A backup on this machine, as the source of a copy. */
  static BackupSource sourceOf(Path backup) {
    return new BackupTurn.LocalSource(backup);
  }

  public Optional<Instant> newest(String cluster) throws IOException {
    return newestCopy(cluster).map(Copy::time);
  }

  private Optional<Copy> newestCopy(String cluster) throws IOException {
    if (!Files.isDirectory(directory)) {
      throw new IOException(
          "expected "
              + directory
              + " to be a directory. Create it, or check that its volume is mounted");
    }
    Instant latest = clock.instant().plus(AHEAD_MAX);
    for (Path path : shared.copies()) {
      Copy copy = read(path, cluster);
      if (copy != null && !copy.time.isAfter(latest) && copy.description.isIn(path)) {
        return Optional.of(copy);
      }
    }
    return Optional.empty();
  }

  /** Null if the backup belongs to another cluster or its description is unreadable. */
  private static @Nullable Copy read(Path path, String cluster) {
    try {
      BackupDescription description = BackupDescription.read(path).withoutState();
      return description.clusterId().equals(cluster)
          ? new Copy(path, Backups.timeOf(String.valueOf(path.getFileName())), description)
          : null;
    } catch (IOException | DateTimeException e) {
      log.debug("skipping {}: {}", path, FailureText.of(e));
      return null;
    }
  }

  /**
   * Claims the exclusive right to copy a backup of the cluster; empty if another writer holds it.
   */
  public Optional<Turn> claim(String cluster) throws IOException {
    Optional<BackupTurn> claimed = shared.claim(cluster, silent(shared.turns(cluster)), beforeRead);
    return claimed.map(turn -> new Turn(cluster, turn));
  }

  /** The claims whose heartbeat has not changed for too long, by this machine's clock alone. */
  private Set<Path> silent(List<Path> turns) throws IOException {
    beats.keySet().retainAll(turns);
    Set<Path> silent = new HashSet<>();
    for (Path turn : turns) {
      FileTime time;
      try {
        time = Files.getLastModifiedTime(turn);
      } catch (NoSuchFileException e) {
        continue; // released in the meantime
      }
      long now = nanoTime.getAsLong();
      Beat last = beats.get(turn);
      if (last == null || !last.time.equals(time)) {
        beats.put(turn, new Beat(time, now));
      } else if (now - last.seenNanos > silenceMax.toNanos()) {
        silent.add(turn);
      }
    }
    return silent;
  }

  /**
   * Deletes old backups, but never the newest complete one. Only complete backups count towards
   * {@code keep}; an incomplete one goes when that many complete ones are newer. A null {@code
   * keepFor} means no age limit.
   */
  public void prune(String cluster, int keep, @Nullable Duration keepFor) throws IOException {
    Optional<Path> newest = newestCopy(cluster).map(Copy::path);
    List<Copy> copies = new ArrayList<>();
    for (Path path : shared.copies()) {
      Copy copy = read(path, cluster);
      if (copy != null) {
        copies.add(copy);
      }
    }
    Instant oldest = keepFor == null ? Instant.MIN : clock.instant().minus(keepFor);
    int complete = 0;
    for (Copy copy : copies) {
      boolean isOld = complete >= keep || copy.time.isBefore(oldest);
      if (!isOld && copy.description.isIn(copy.path)) {
        complete++;
      }
      if (isOld && newest.isPresent() && !newest.get().equals(copy.path)) {
        shared.deleteCopy(copy.path);
        log.info("deleted the old backup {}", copy.path);
      }
    }
  }

  /**
   * The exclusive right to copy one backup. A heartbeat thread shows the others that it is still
   * held.
   */
  public final class Turn implements AutoCloseable {

    private final String cluster;
    private final BackupTurn turn;
    private final Rounds beating = new Rounds("backup-turn", this::beat);
    private boolean isDone;

    private Turn(String cluster, BackupTurn turn) {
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
        log.debug("updating the backup heartbeat in {} failed: {}", directory, FailureText.of(e));
      }
      return silenceMax.dividedBy(BEATS);
    }

    /** Copies a backup, reusing the blocks that the newest one in the directory already has. */
    public Path copy(byte[] description, BackupSource source, BackupEncoding encoding)
        throws IOException {
      return copy(description, source, encoding, () -> () -> {});
    }

    Path copy(
        byte[] description, BackupSource source, BackupEncoding encoding, Conversions conversions)
        throws IOException {
      BackupDescription backup = BackupDescription.parse(description);
      if (!backup.clusterId().equals(cluster)) {
        throw new IOException(
            "expected a backup of cluster " + cluster + ", got one of " + backup.clusterId());
      }
      Map<Ulid, EarlierCopy> earlier = new HashMap<>();
      newestCopy(cluster)
          .ifPresent(copy -> {
            for (BackupBlock block : copy.description.blocks()) {
              earlier.put(block.ulid(), new EarlierCopy(copy.path, block));
            }
          });
      boolean converts = encoding == BackupEncoding.PROMETHEUS && backup.hasDenseBlocks();
      List<BackupBlock> blocks = new ArrayList<>();
      for (BackupBlock block : backup.blocks()) {
        BlockEncoding wanted = converts ? BlockEncoding.PROMETHEUS : block.encoding();
        Optional<EarlierCopy> reusable =
            Optional.ofNullable(earlier.get(block.ulid()))
                .filter(copy -> copy.block().encoding() == wanted);
        if (wanted == block.encoding()) {
          turn.add(block, source, reusable.map(EarlierCopy::backup));
          blocks.add(block);
        } else {
          try (Closeable _ = conversions.begin()) {
            turn.addConverted(block, source, reusable).ifPresent(blocks::add);
          }
        }
      }
      byte[] described = converts ? backup.withBlocks(blocks).toBytes() : description;
      Path made = turn.publish(backup.name(), described, blocks);
      isDone = true;
      return made;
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
