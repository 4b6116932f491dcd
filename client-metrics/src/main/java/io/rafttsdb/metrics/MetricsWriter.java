package io.rafttsdb.metrics;

import io.rafttsdb.client.BufferFull;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.SampleOutcome;
import io.rafttsdb.client.SampleWriter;
import io.rafttsdb.client.Series;
import io.rafttsdb.client.WriterOptions;
import io.rafttsdb.client.WriterOptions.WhenFull;
import io.rafttsdb.metrics.OpenSeries.Marker;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Sends metrics without ever blocking the application: if the buffer fills up while the cluster is
 * unavailable, samples are dropped and counted. Thread-safe.
 */
final class MetricsWriter {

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

  /**
   * A cluster accepts a backlog, and the queue is bounded, so giving up would only lose samples.
   */
  private static final Duration DEADLINE = ChronoUnit.FOREVER.getDuration();

  private static final Duration CLOSE_MAX = Duration.ofSeconds(5);

  /** For counting and logging the unsent samples, which does not wait for the cluster. */
  private static final Duration REPORT_MAX = Duration.ofSeconds(5);

  private final SampleWriter writer;
  private final LongAdder dropped = new LongAdder();
  private final OpenSeries series = new OpenSeries(); // guarded by this
  private final AtomicBoolean isClosed = new AtomicBoolean();
  private volatile boolean keepsSeries;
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

  /** Writes a report, and ends the series of the previous one that it lacks. */
  synchronized void write(Report report) {
    for (List<Reading> readings : report.readings().values()) {
      for (Reading each : readings) {
        var unused = queue(each.series(), Sample.of(report.timestampMs(), each.value()));
      }
    }
    series.markersAfter(report).forEach(this::send);
    logLosses();
  }

  private void send(Marker marker) {
    CompletableFuture<SampleOutcome> outcome =
        queue(marker.series, Sample.ofBits(marker.timestampMs, Sample.STALE_BITS));
    if (outcome != null) {
      marker.state = Marker.State.SENT;
      var unused =
          outcome.thenAccept(result ->
              marker.state =
                  result instanceof SampleOutcome.Unknown
                      ? Marker.State.DUE
                      : Marker.State.ANSWERED);
    }
  }

  /** Null if the sample is dropped. */
  private @Nullable CompletableFuture<SampleOutcome> queue(Series of, Sample sample) {
    try {
      return writer.write(of, sample);
    } catch (BufferFull e) {
      drop(String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      drop("interrupted");
      Thread.currentThread().interrupt();
    }
    return null;
  }

  void keepSeriesAtClose() {
    keepsSeries = true;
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
  private synchronized void logLosses() {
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

  /**
   * Ends all series unless they are to be kept, and waits for pending samples, but only briefly, so
   * as not to hold up the application's exit.
   */
  void stop(long nowMs) {
    if (isClosed.get()) {
      return;
    }
    awaitBriefly(() -> {
      try {
        endSeries(nowMs);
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

  /** Does what {@link #stop} does, and stops sending. */
  void close(long nowMs) {
    if (isClosed.getAndSet(true)) {
      return;
    }
    awaitBriefly(() -> {
      try {
        endSeries(nowMs);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        writer.close();
      }
    });
  }

  private void endSeries(long nowMs) throws InterruptedException {
    if (!keepsSeries) {
      writer.flush(); // the last report and its markers may not fit into the queue together
      write(new Report(nowMs));
    }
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
