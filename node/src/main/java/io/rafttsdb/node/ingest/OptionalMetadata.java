package io.rafttsdb.node.ingest;

import io.rafttsdb.node.monitor.Instruments;
import java.time.Duration;

/**
 * Writes the metadata that comes with samples, once shard 0 has no series. If shard 0 is
 * unavailable, the metadata is skipped: senders repeat it, and a 503 would hold up their samples.
 * Thread-safe.
 */
final class OptionalMetadata {

  private static final Duration WAIT_MAX = Duration.ofSeconds(2);

  /** After a failure, nothing is tried for this many times as long as the failure took. */
  private static final int PAUSE_FACTOR = 4;

  @FunctionalInterface
  interface Attempt {
    WriteReply until(long deadlineNanos) throws InterruptedException;
  }

  private final Instruments instruments;
  private volatile long resumeNanos = System.nanoTime();

  OptionalMetadata(Instruments instruments) {
    this.instruments = instruments;
  }

  WriteReply write(long deadlineNanos, Attempt attempt) throws InterruptedException {
    long beginNanos = System.nanoTime();
    if (beginNanos - resumeNanos >= 0) {
      WriteReply reply =
          attempt.until(beginNanos + Math.min(WAIT_MAX.toNanos(), deadlineNanos - beginNanos));
      if (reply.http().status() / 100 != 5) {
        return reply;
      }
      long nowNanos = System.nanoTime();
      resumeNanos = nowNanos + PAUSE_FACTOR * (nowNanos - beginNanos);
    }
    instruments
        .counter(
            "raft_tsdb_write_metadata_skipped_total",
            "Writes whose new metadata was not stored because shard 0 was unavailable.")
        .inc();
    return WriteReply.done();
  }
}
