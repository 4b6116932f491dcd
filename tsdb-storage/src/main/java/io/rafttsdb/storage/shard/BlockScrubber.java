package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.BackgroundWork.Kind;
import io.rafttsdb.storage.api.BackgroundWork.Permit;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.PartStore;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeatedly verifies this node's certified blocks against the majority's facts, to find bit rot
 * before a query does. A bad block is quarantined, and the {@link BlockKeeper} replaces it. Not
 * thread-safe, except for the counters.
 */
public final class BlockScrubber {

  private static final Logger LOG = LoggerFactory.getLogger(BlockScrubber.class);

  /** Half of the day between two rounds, which leaves time for restarts and a busy disk. */
  static final Duration ROUND = Duration.ofHours(12);

  private final ShardState state;
  private final PartStore store;
  private final BackgroundWork background;
  private final BlockKeeper keeper;
  private @Nullable Ulid last;

  /** The number of the request that the current round serves. */
  private long roundRequest;

  private final AtomicLong asked = new AtomicLong();
  private volatile long done;
  private volatile long storedBytes;
  private final AtomicLong readInRound = new AtomicLong();
  public final LongAdder scrubbed = new LongAdder();
  public final LongAdder readBytes = new LongAdder();

  /** Blocks that stay unchecked, because a file could not be opened. */
  public final LongAdder skipped = new LongAdder();

  public BlockScrubber(
      ShardState state, PartStore store, BackgroundWork background, BlockKeeper keeper) {
    this.state = state;
    this.store = store;
    this.background = background;
    this.keeper = keeper;
  }

  /**
   * Requests a new round, which is complete once {@link #done} reaches the returned number. Any
   * thread.
   */
  public long ask() {
    return asked.incrementAndGet();
  }

  public long asked() {
    return asked.get();
  }

  /** The last completed request. */
  public long done() {
    return done;
  }

  /** Blocks read in the current or last round. */
  public long read() {
    return readInRound.get();
  }

  /**
   * The bytes per second that this shard needs; all it can get while a caller waits. Any thread.
   */
  public double demand() {
    return asked.get() > done ? Double.POSITIVE_INFINITY : (double) storedBytes / ROUND.toSeconds();
  }

  /** The last block of the round so far; empty between rounds. */
  public Optional<Ulid> place() {
    return Optional.ofNullable(last);
  }

  public void resumeAfter(Ulid place) {
    last = place;
  }

  /**
   * Verifies the next block; false at the end of a round, after which the next call starts over.
   */
  public boolean step() throws InterruptedException {
    long present = asked.get();
    if (present > roundRequest) {
      roundRequest = present;
      last = null;
    }
    if (last == null) {
      readInRound.set(0);
    }
    storedBytes = blocks().mapToLong(ManifestPart::sizeBytes).sum();
    Optional<ManifestPart> next =
        blocks()
            .filter(part -> last == null || part.ulid().compareTo(last) > 0)
            .min(Comparator.comparing(ManifestPart::ulid));
    last = next.map(ManifestPart::ulid).orElse(null);
    if (next.isEmpty()) {
      done = roundRequest;
      return false;
    }
    scrub(next.get());
    readInRound.incrementAndGet();
    return true;
  }

  private Stream<ManifestPart> blocks() {
    return state.manifest().parts().stream()
        .filter(part -> part.isBuilt() && store.has(part.ulid()));
  }

  private void scrub(ManifestPart part) throws InterruptedException {
    try (Permit _ = background.begin(Kind.SCRUB)) {
      if (keeper.verify(part, this::beforeRead)) {
        scrubbed.increment();
      }
    } catch (ClosedByInterruptException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedException("interrupted while verifying block " + part.ulid());
    } catch (IOException e) {
      skipped.increment();
      LOG.error("failed to read block {} for verification; check the disk", part.ulid(), e);
    }
  }

  private void beforeRead(long bytes) {
    background.reading(Kind.SCRUB).beforeRead(bytes);
    readBytes.add(bytes);
  }
}
