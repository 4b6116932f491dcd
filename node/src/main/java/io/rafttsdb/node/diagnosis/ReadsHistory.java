package io.rafttsdb.node.diagnosis;

import io.rafttsdb.node.admission.ClockGauge.ClockVerdict;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMark;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.cluster.identity.StartsFile;
import io.rafttsdb.node.usage.MetricReads;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries a node's {@link MetricReads} from one run to the next, and notices when reads may be
 * missing from them, or from the cluster. Thread-safe.
 */
final class ReadsHistory {

  private static final Logger log = LoggerFactory.getLogger(ReadsHistory.class);

  private final Path directory;
  private final MetricReads reads;
  private final LongSupplier clockOffsetMs;

  /** Separate, so that a slow disk delays no report. */
  private final Object fileLock = new Object();

  // Guarded by this.
  private List<String> members = List.of();
  private long lastOffsetMs;

  /** A node that is refused at its start leaves its directory as it is. */
  private volatile boolean hasServed;

  // Guarded by fileLock.
  private boolean isClosed;

  /**
   * Reads the file, which must happen before the node records its new start.
   *
   * @param clockOffsetMs the record's clock minus a monotonic one
   */
  ReadsHistory(Path directory, MetricReads reads, LongSupplier clockOffsetMs) {
    this.directory = directory;
    this.reads = reads;
    this.clockOffsetMs = clockOffsetMs;
    this.lastOffsetMs = clockOffsetMs.getAsLong();
    try {
      ReadsFile file = ReadsFile.read(directory);
      reads.restore(file.reads());
      members = file.members();
      // Every release records its starts, so this also finds a run that knew nothing of the file.
      if (file.closedIn().isEmpty() || !file.closedIn().equals(newestStart())) {
        beginAgain("the last run of this node did not save them");
      }
    } catch (NoSuchFileException e) {
      log.debug("there is no record of earlier reads", e);
    } catch (IOException e) {
      log.warn(
          "ignoring {}, so the reads of metrics are known only from now on: {}",
          directory.resolve(ReadsFile.NAME),
          FailureText.of(e));
    }
  }

  /** Empty if it is unknown. */
  private String newestStart() {
    try {
      List<StartMark> starts = StartsFile.read(directory).own().starts();
      return starts.isEmpty() ? "" : starts.getLast().number() + " " + starts.getLast().id();
    } catch (IOException | StartRefused e) {
      return "";
    }
  }

  /** Takes note of the members' ids and of the clock, while the node serves. */
  synchronized void observe(List<String> present) {
    hasServed = true;
    if (!present.containsAll(members)) {
      beginAgain("a member has left the cluster with its record");
    }
    members = present;

    long offsetMs = clockOffsetMs.getAsLong();
    if (Math.abs(offsetMs - lastOffsetMs) > ClockVerdict.OFFSET_MAX.toMillis()) {
      beginAgain("the clock has jumped");
    }
    lastOffsetMs = offsetMs;
  }

  private void beginAgain(String reason) {
    reads.beginAgain();
    log.info("the reads of metrics are known completely only from now on: {}", reason);
  }

  private synchronized ReadsFile content(String closedIn) {
    return new ReadsFile(closedIn, members, reads.image());
  }

  void save() {
    synchronized (fileLock) {
      write("");
    }
  }

  /** Saves the record as complete. To be called after the last read. */
  void close() {
    synchronized (fileLock) {
      write(newestStart());
      isClosed = true;
    }
  }

  private void write(String closedIn) {
    try {
      if (hasServed && !isClosed) {
        content(closedIn).write(directory);
      }
    } catch (IOException e) {
      log.warn(
          "saving the reads of metrics in {} failed; a restart may forget the newest: {}",
          directory.resolve(ReadsFile.NAME),
          FailureText.of(e));
    }
  }
}
