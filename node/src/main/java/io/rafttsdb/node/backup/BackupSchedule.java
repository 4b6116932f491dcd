package io.rafttsdb.node.backup;

import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.admission.DiskGauge.DiskState;
import io.rafttsdb.node.backup.BackupCopies.Turn;
import io.rafttsdb.node.bucket.Bucket;
import io.rafttsdb.node.cluster.bootstrap.Bootstrap;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.config.NodeConfig.BackupPolicy;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.backup.BackupDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a backup when the newest one in the backup directory is old enough. One of the nodes that
 * share the directory claims the job: preferably one that leads no shard, or a leader if no other
 * node has. Also expires the backups that a pull has left behind.
 */
public final class BackupSchedule implements MetricSource, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(BackupSchedule.class);

  /** Checks per backup interval, but never further apart than {@link #CHECK_PERIOD_MAX}. */
  private static final int CHECKS_PER_INTERVAL = 20;

  private static final Duration CHECK_PERIOD_MAX = Duration.ofMinutes(1);

  /** A leader steps in, and a failed backup is retried, after the interval divided by this. */
  private static final int DELAY_DIVISOR = 10;

  /** The other nodes have checked several times by then. */
  private static final Duration LEADER_WAIT_MAX = Duration.ofMinutes(10);

  /** A network mount may show other nodes' heartbeats a minute late. */
  private static final Duration SILENCE_MAX = Duration.ofMinutes(5);

  private static final Duration SILENCE_MIN = Duration.ofSeconds(10);
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);
  private static final Duration EXPIRY_PERIOD = Duration.ofSeconds(2);
  private static final double MS = 1e3;

  private final BackupPolicy policy;
  private final Backups backups;
  private final Bootstrap bootstrap;
  private final ShardTable table;
  private final DiskGauge disk;
  private final InstantSource clock;
  private final @Nullable BackupStore store;
  private final @Nullable BackupCopies copies;
  private final AtomicLong newestMs = new AtomicLong();

  /** Includes the copy in progress. */
  private volatile LongSupplier copiedBytes = () -> 0;

  private final AtomicLong made = new AtomicLong();
  private final AtomicLong failures = new AtomicLong();

  // Two, since a copy may take hours and must not delay the expiry.
  private final Rounds copying = new Rounds("backup", this::check);
  private final Rounds expiring = new Rounds("backup-expiry", this::expire);

  /**
   * Since when no backup at all has been found. This and the next two fields are owned by {@link
   * #check}.
   */
  private @Nullable Instant missingSince;

  private @Nullable Instant triedAt;
  private String lastFailure = "";

  public BackupSchedule(
      BackupPolicy policy,
      Backups backups,
      Bootstrap bootstrap,
      ShardTable table,
      DiskGauge disk,
      InstantSource clock,
      RandomGenerator random) {
    this.policy = policy;
    this.backups = backups;
    this.bootstrap = bootstrap;
    this.table = table;
    this.disk = disk;
    this.clock = clock;
    this.store = storeOf(policy, backups.scratch(), random);
    this.copies =
        store == null
            ? null
            : new BackupCopies(
                store,
                this::beforeRead,
                clamp(SILENCE_MIN, policy.interval(), SILENCE_MAX),
                clock,
                System::nanoTime);
  }

  private static @Nullable BackupStore storeOf(
      BackupPolicy policy, Path scratch, RandomGenerator random) {
    if (policy.bucket() != null) {
      return new BucketStore(new Bucket(policy.bucket()), scratch, random);
    }
    return policy.directory() == null ? null : new DirectoryStore(policy.directory());
  }

  /**
   * Applies the rate limit. Aborts if the disk is low, since the backup pins blocks that could be
   * deleted.
   */
  private void beforeRead(long bytes) {
    if (disk.state().level() != DiskState.Level.ROOM) {
      throw new IllegalStateException(
          "free disk space on this node is below the reserve, and a backup would keep"
              + " old blocks from being deleted");
    }
    backups.beforeRead(bytes);
  }

  private static Duration clamp(Duration min, Duration wanted, Duration max) {
    Duration atLeast = wanted.compareTo(min) < 0 ? min : wanted;
    return atLeast.compareTo(max) > 0 ? max : atLeast;
  }

  public void start(LoopFailures failures) {
    expiring.startAfter(EXPIRY_PERIOD, failures);
    if (copies != null) {
      copying.startAfter(checkPeriod(), failures);
    }
  }

  private Duration checkPeriod() {
    return clamp(
        Duration.ofMillis(100), policy.interval().dividedBy(CHECKS_PER_INTERVAL), CHECK_PERIOD_MAX);
  }

  private Duration expire() {
    backups.expire();
    return EXPIRY_PERIOD;
  }

  private Duration check() throws InterruptedException {
    if (copies != null && bootstrap.identity() instanceof Identity.Joined joined) {
      try {
        String cluster = joined.clusterId().toString();
        if (isDue(copies, cluster) && isFit()) {
          make(copies, cluster);
        }
      } catch (BackupFailure | IOException | RuntimeException e) {
        if (!copying.isClosed()) {
          failed(e);
        }
      }
    }
    return policy.bucket() == null ? checkPeriod() : pauseForBucket();
  }

  /** Requests cost money, so a bucket is asked less often until a backup is due. */
  private Duration pauseForBucket() {
    Duration untilDue = policy.interval().minusMillis(clock.millis() - newestMs.get());
    return clamp(
        checkPeriod(),
        untilDue,
        checkPeriod().plus(policy.interval().dividedBy(CHECKS_PER_INTERVAL)));
  }

  private void failed(Exception failure) {
    failures.incrementAndGet();
    String text = FailureText.of(failure);
    if (!text.equals(lastFailure)) { // a missing volume fails on every check
      log.warn("scheduled backup to {} failed and will be retried: {}", store, text);
      lastFailure = text;
    }
  }

  private boolean isDue(BackupCopies present, String cluster) throws IOException {
    Optional<Instant> newest = present.lastMade(cluster);
    newestMs.set(newest.map(Instant::toEpochMilli).orElse(0L));
    Instant now = clock.instant();
    // Neither of the two times counts once the clock has gone back before it.
    if (triedAt != null
        && !now.isBefore(triedAt)
        && now.isBefore(triedAt.plus(policy.interval().dividedBy(DELAY_DIVISOR)))) {
      return false;
    }
    Instant dueAt;
    if (newest.isPresent()) {
      missingSince = null;
      dueAt = newest.get().plus(policy.interval());
    } else {
      missingSince = missingSince == null || now.isBefore(missingSince) ? now : missingSince;
      dueAt = missingSince;
    }
    return !now.isBefore(dueAt.plus(leaderWait()));
  }

  /** The extra delay on a leader, so that another node normally makes the backup. */
  private Duration leaderWait() {
    List<ShardReplica> shards = table.localReplicas();
    boolean isAlone =
        shards.stream().allMatch(shard -> shard.membership().present().voters().size() == 1);
    return isAlone || shards.stream().noneMatch(ShardReplica::isLeader)
        ? Duration.ZERO
        : clamp(Duration.ZERO, policy.interval().dividedBy(DELAY_DIVISOR), LEADER_WAIT_MAX);
  }

  private boolean isFit() {
    return table.isReady()
        && table.localReplicas().stream().noneMatch(ShardReplica::isDiverged)
        && disk.state().level() == DiskState.Level.ROOM;
  }

  private void make(BackupCopies present, String cluster)
      throws BackupFailure, IOException, InterruptedException {
    Optional<Turn> claimed = present.claim(cluster);
    if (claimed.isEmpty()) {
      return;
    }
    triedAt = clock.instant();
    try (Turn turn = claimed.get()) {
      Optional<Instant> newest = present.lastMade(cluster);
      if (newest.isPresent() && newest.get().toEpochMilli() != newestMs.get()) {
        triedAt = null;
        return; // another node made one between the check and the claim
      }
      Path staged = backups.stage();
      long before = copiedBytes.getAsLong();
      copiedBytes = () -> before + turn.copiedBytes();
      try {
        byte[] description = Files.readAllBytes(staged.resolve(BackupDirectory.DESCRIPTION));
        String copy =
            turn.copy(
                description, backups.sourceOf(staged), policy.encoding(), backups::beginConversion);
        log.info("created backup {}; copied {} new bytes", copy, turn.copiedBytes());
      } finally {

        backups.unstage(staged);
      }
    }
    made.incrementAndGet();
    triedAt = null;
    lastFailure = "";
    newestMs.set(present.lastMade(cluster).map(Instant::toEpochMilli).orElse(0L));
    present.prune(cluster, policy.keep(), policy.keepFor());
  }

  @Override
  public void collect(MetricSink sink) {
    backups.pulled().collect(sink);
    if (copies == null) {
      return;
    }
    sink.gauge(
        "raft_tsdb_backup_newest_timestamp_seconds",
        "When the newest backup in backup.directory was made; 0 without one.",
        newestMs.get() / MS);
    sink.gauge(
        "raft_tsdb_backup_interval_seconds",
        "Configured time between scheduled backups.",
        policy.interval().toMillis() / MS);
    sink.counter("raft_tsdb_backups_made_total", "Backups that this node made.", made.get());
    sink.counter(
        "raft_tsdb_backup_copied_bytes_total",
        "Bytes of new files copied to backup.directory.",
        copiedBytes.getAsLong());
    sink.counter(
        "raft_tsdb_backup_failures_total",
        "Times that a backup failed, or that backup.directory could not be read.",
        failures.get());
  }

  /** Aborts a copy in progress; the next backup resumes it. */
  @Override
  public void close() {
    expiring.closeWithin(CLOSE_LIMIT);
    copying.closeWithin(CLOSE_LIMIT);
    if (store != null) {
      store.close();
    }
  }
}
