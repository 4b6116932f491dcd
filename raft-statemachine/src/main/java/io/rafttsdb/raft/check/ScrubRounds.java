package io.rafttsdb.raft.check;

import io.rafttsdb.storage.BlockWork;
import io.rafttsdb.storage.ScrubReport;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a replica scrubs, and records how far it has come. A round begins a day after the
 * last one began, on request, and after a start, since files may have suffered while the node was
 * down. A round that a stop interrupted is finished first.
 *
 * <p>{@link #step} is for one thread; the rest is thread-safe.
 */
public final class ScrubRounds {

  private static final Logger LOG = LoggerFactory.getLogger(ScrubRounds.class);
  static final Duration PERIOD = Duration.ofDays(1);

  private final BlockWork blocks;
  private final Path directory;
  private final InstantSource clock;
  private final LongSupplier nanoTime;
  private volatile ScrubMark mark;
  private long dueNanos;
  private long skippedBefore;
  private boolean isWritten;

  public ScrubRounds(BlockWork blocks, Path directory, InstantSource clock, LongSupplier nanoTime) {
    this.blocks = blocks;
    this.directory = directory;
    this.clock = clock;
    this.nanoTime = nanoTime;
    this.dueNanos = nanoTime.getAsLong();
    Optional<ScrubMark> found = read(directory);
    this.isWritten = found.isPresent();
    this.mark = found.orElse(new ScrubMark(clock.millis(), false, Optional.empty()));
    mark.place().ifPresent(blocks::resumeScrub);
  }

  private static Optional<ScrubMark> read(Path directory) {
    try {
      return Optional.of(ScrubMark.read(directory));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      LOG.warn("the scrub starts over, because its place can't be read: {}", FailureText.of(e));
      return Optional.empty();
    }
  }

  /** Verifies a block or ends a round; false if no round is due. */
  public boolean step() throws InterruptedException {
    if (blocks.scrubPlace().isEmpty() && !begin()) {
      return false;
    }
    if (!isWritten) {
      write(mark); // so that the age counts on, even if no run lasts for one block
    }
    boolean goesOn = blocks.scrub();
    // The mark stays before a skipped block, so that neither this run nor the next claims a full
    // round.
    if (blocks.scrubReport().skipped() == skippedBefore) {
      write(
          goesOn
              ? new ScrubMark(mark.sinceMs(), mark.hasFullRound(), blocks.scrubPlace())
              : new ScrubMark(clock.millis(), true, Optional.empty()));
    }
    return true;
  }

  private boolean begin() {
    ScrubReport report = blocks.scrubReport();
    long nowNanos = nanoTime.getAsLong();
    if (nowNanos - dueNanos < 0 && report.done() == report.asked()) {
      return false;
    }
    dueNanos = nowNanos + PERIOD.toNanos();
    skippedBefore = report.skipped();
    return true;
  }

  private void write(ScrubMark next) throws InterruptedException {
    mark = next;
    isWritten = true;
    try {
      next.write(directory);
    } catch (IOException e) {
      if (Thread.interrupted()) {
        throw new InterruptedException("interrupted while recording the place of the scrub");
      }
      LOG.warn("recording the place of the scrub failed; check the disk: {}", FailureText.of(e));
    }
  }

  /** When the last full round ended; 0 without one. */
  public long completedMs() {
    ScrubMark present = mark;
    return present.hasFullRound() ? present.sinceMs() : 0;
  }

  /** The time since the last full round or, without one, since the first began. */
  public long ageMs() {
    return Math.max(0, clock.millis() - mark.sinceMs());
  }
}
