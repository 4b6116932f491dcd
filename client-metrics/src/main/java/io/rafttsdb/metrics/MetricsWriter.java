package io.rafttsdb.metrics;

import io.rafttsdb.client.BufferFull;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.SampleWriter;
import io.rafttsdb.client.WriterOptions;
import io.rafttsdb.client.WriterOptions.WhenFull;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.LoggerFactory;

/**
 * Sends metrics without ever blocking the application: if the buffer fills up while the cluster is
 * unavailable, samples are dropped and counted. Thread-safe.
 */
final class MetricsWriter implements AutoCloseable {

  /** How a sample may end. */
  enum End {
    ACKNOWLEDGED,
    REFUSED,
    UNKNOWN,
    DROPPED
  }

  static final int PENDING_MAX = 100_000;

  private static final int LANES = 1;
  private static final int BATCH_MAX = 2_000;
  private static final Duration LINGER = Duration.ofMillis(100);
  private static final Duration DEADLINE = Duration.ofMinutes(1);
  private static final Duration CLOSE_MAX = Duration.ofSeconds(5);

  /** For counting and logging the unsent samples, which does not wait for the cluster. */
  private static final Duration REPORT_MAX = Duration.ofSeconds(5);

  private final SampleWriter writer;
  private final LongAdder dropped = new LongAdder();
  private volatile String trouble = "";
  private long lostBefore;

  /**
   * @param pendingMax samples that may wait for the cluster
   */
  MetricsWriter(RaftTsdbClient client, int pendingMax) {
    this.writer =
        new SampleWriter(
            client,
            new WriterOptions(LANES, BATCH_MAX, LINGER, pendingMax, WhenFull.FAIL, DEADLINE));
  }

  void write(Reading reading, long timestampMs) {
    try {
      var unused = writer.write(reading.series(), Sample.of(timestampMs, reading.value()));
    } catch (BufferFull e) {
      drop(String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      drop("interrupted");
      Thread.currentThread().interrupt();
    }
  }

  private void drop(String reason) {
    dropped.increment();
    trouble = reason;
  }

  /** The number of samples with this outcome. */
  long count(End end) {
    return switch (end) {
      case ACKNOWLEDGED -> writer.acknowledged();
      case REFUSED -> writer.refused();
      case UNKNOWN -> writer.unknown();
      case DROPPED -> dropped.sum();
    };
  }

  /** Logs one line if samples were dropped since the last call. The writer logs other losses. */
  synchronized void logLosses() {
    long lost = count(End.DROPPED);
    if (lost > lostBefore) {
      // Looked up lazily: slf4j warns at the first lookup if the application has no binding.
      LoggerFactory.getLogger(MetricsWriter.class)
          .warn(
              "{} metric samples were not stored in raft-tsdb; the last reason: {}",
              lost - lostBefore,
              trouble);
      lostBefore = lost;
    }
  }

  /** Waits for pending samples, but only briefly, so as not to hold up the application's exit. */
  void flush() {
    awaitBriefly(() -> {
      try {
        writer.flush();
      } catch (InterruptedException e) {
        LoggerFactory.getLogger(MetricsWriter.class)
            .warn(
                "{} metric samples are not yet acknowledged by raft-tsdb; they are lost if"
                    + " the application"
                    + " exits now",
                writer.pending());
        Thread.currentThread().interrupt();
      }
    });
  }

  /** Waits as {@link #flush} does, and stops sending. */
  @Override
  public void close() {
    awaitBriefly(writer::close);
  }

  private void awaitBriefly(Runnable ending) {
    Thread closing = new Thread(ending, "raft-tsdb-metrics-close");
    closing.setDaemon(true);
    closing.start();
    boolean interrupted = isInterruptedJoining(closing, CLOSE_MAX);
    closing.interrupt(); // no effect if it has finished
    // The JVM may exit next, and would not wait for a daemon thread to log what was lost.
    interrupted |= isInterruptedJoining(closing, REPORT_MAX);
    logLosses();
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private static boolean isInterruptedJoining(Thread thread, Duration timeout) {
    try {
      thread.join(timeout.toMillis());
      return false;
    } catch (InterruptedException e) {
      return true;
    }
  }
}
