package io.rafttsdb.node.backup;

import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.storage.backup.BackupDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Backups that exist only to be downloaded. The client deletes them, but it may be killed, and a
 * forgotten backup keeps dropped blocks on the disk. Thread-safe.
 */
final class PulledBackups implements MetricSource {

  private static final Logger log = LoggerFactory.getLogger(PulledBackups.class);

  /** A client reads nothing while it verifies a block that it has already, perhaps a huge one. */
  private static final Duration IDLE_MAX = Duration.ofHours(3);

  private final BackupDirectory directory;
  private final InstantSource clock;
  private final Map<String, Use> lastRead = new ConcurrentHashMap<>();
  private final AtomicLong expired = new AtomicLong();

  private record Use(Instant time, String owner) {}

  /** The directory must be one that is emptied at startup. */
  PulledBackups(BackupDirectory directory, InstantSource clock) {
    this.directory = directory;
    this.clock = clock;
  }

  int count() {
    return lastRead.size();
  }

  /** The owner is the user who may delete it besides the admins; empty for none. */
  void add(String name, String owner) {
    lastRead.put(name, new Use(clock.instant(), owner));
  }

  boolean belongsTo(String name, String user) {
    Use use = lastRead.get(name);
    return use != null && use.owner.equals(user);
  }

  /** Finds a backup in order to read it, which postpones its expiry. */
  Optional<Path> use(String name) {
    boolean isKnown =
        lastRead.computeIfPresent(name, (_, use) -> new Use(clock.instant(), use.owner)) != null;
    return isKnown ? directory.find(name) : Optional.empty();
  }

  void delete(String name) throws IOException {
    if (lastRead.remove(name) != null) {
      directory.delete(name);
    }
  }

  void expire() {
    Instant limit = clock.instant().minus(IDLE_MAX);
    lastRead.forEach((name, read) -> {
      if (read.time.isBefore(limit) && lastRead.remove(name, read)) {
        try {
          directory.delete(name);
          expired.incrementAndGet();
          log.warn(
              "deleted the temporary backup {}, which nobody has read for {} hours: the `raft-tsdb"
                  + " backup` that asked for it did not finish",
              name,
              IDLE_MAX.toHours());
        } catch (IOException e) {
          log.warn("failed to delete the temporary backup {}; a restart removes it", name, e);
        }
      }
    });
  }

  @Override
  public void collect(MetricSink sink) {
    sink.gauge(
        "raft_tsdb_backups_temporary",
        "Backups on this node that wait to be downloaded.",
        (long) lastRead.size());
    sink.counter(
        "raft_tsdb_backups_expired_total",
        "Temporary backups deleted because their download was abandoned.",
        expired.get());
  }
}
