package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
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

  private final ShardState state;
  private final PartStore store;
  private final PartBuilder reader;
  private final BlockKeeper keeper;

  private @Nullable Ulid last;

  /** The number of the request that the current round serves. */
  private long roundRequest;

  private final AtomicLong asked = new AtomicLong();
  private volatile long done;
  private final AtomicLong readInRound = new AtomicLong();
  public final LongAdder scrubbed = new LongAdder();

  /** The reader has the scrubber's own rate. */
  public BlockScrubber(ShardState state, PartStore store, PartBuilder reader, BlockKeeper keeper) {
    this.state = state;
    this.store = store;
    this.reader = reader;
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
    Optional<ManifestPart> next =
        state.manifest().parts().stream()
            .filter(part -> part.isBuilt() && store.has(part.ulid()))
            .filter(part -> last == null || part.ulid().compareTo(last) > 0)
            .min(Comparator.comparing(ManifestPart::ulid));
    last = next.map(ManifestPart::ulid).orElse(null);
    BlockFacts certified = next.map(ManifestPart::facts).orElse(null);
    if (last == null || certified == null) {
      done = roundRequest;
      return false;
    }
    scrub(last, certified);
    readInRound.incrementAndGet();
    return true;
  }

  private void scrub(Ulid ulid, BlockFacts certified) throws InterruptedException {
    try {
      BlockFacts found = reader.factsOf(ulid);
      scrubbed.increment();
      if (!found.equals(certified)) {
        keeper.setAsideDiffering(ulid, found, certified);
      }
    } catch (ClosedByInterruptException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedException("interrupted while verifying block " + ulid);
    } catch (CorruptFile e) {
      LOG.error(
          "block {} is damaged; the node will try to rebuild it or fetch it from another", ulid, e);
      keeper.setAsideDamaged(e);
    } catch (IOException e) {
      if (store.has(ulid)) {
        LOG.error("failed to read block {} for verification; check the disk", ulid, e);
      }
    }
  }
}
