package io.rafttsdb.raft.check;

import io.rafttsdb.raft.check.ConsistencyReport.StateHash;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Ulid;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hashes of this node's state at the most recent Freeze entries. The apply thread only takes a
 * snapshot; another thread hashes it. A state that arrives while another is queued or being hashed
 * is skipped, so that only one snapshot is held in memory.
 */
public final class StateHashes {
  private static final Logger LOG = LoggerFactory.getLogger(StateHashes.class);

  private record Waiting(Ulid name, ShardSnapshot snapshot, Runnable afterwards) {}

  private final AtomicReference<@Nullable Waiting> waiting = new AtomicReference<>();
  private final Runnable wake;
  private volatile boolean hashing;

  private volatile List<StateHash> known = List.of();
  private volatile double hashSeconds;
  public final LongAdder skipped = new LongAdder(); // another state was in progress
  public final LongAdder failed = new LongAdder(); // could not be read

  /** {@code wake} is called when a state has been queued for {@link #hashNext}. */
  public StateHashes(Runnable wake) {
    this.wake = wake;
  }

  /** Apply thread, between two entries: takes a snapshot, unless the state is skipped. */
  public void offer(Ulid name, Shard tsdb) {
    if (isFree()) {
      ShardSnapshot snapshot = tsdb.snapshot();
      put(new Waiting(name, snapshot, snapshot::close));
    }
  }

  /**
   * Apply thread: offers a shared snapshot; {@code afterwards} runs once it is hashed or skipped.
   */
  public void offer(Ulid name, ShardSnapshot snapshot, Runnable afterwards) {
    if (isFree()) {
      put(new Waiting(name, snapshot, afterwards));
    } else {
      afterwards.run();
    }
  }

  private boolean isFree() {
    boolean isFree = isIdle();
    if (!isFree) {
      skipped.increment();
    }
    return isFree;
  }

  /** Whether no state is queued or being hashed. Thread-safe. */
  public boolean isIdle() {
    return waiting.get() == null && !hashing; // order matters: hashing is set first
  }

  private void put(Waiting next) {
    waiting.set(next);
    wake.run();
  }

  /** Hashes the queued state; empty if there is none or it is unreadable. Single-threaded. */
  public Optional<StateHash> hashNext() {
    if (waiting.get() == null) {
      return Optional.empty();
    }
    hashing = true;
    Waiting next = waiting.getAndSet(null);
    try {
      return next == null ? Optional.empty() : hash(next);
    } finally {
      hashing = false;
    }
  }

  private Optional<StateHash> hash(Waiting next) {
    long start = System.nanoTime();
    ShardSnapshot snapshot = next.snapshot;
    try {
      StateHash hash = new StateHash(snapshot.index(), next.name, Digest.of(snapshot.stateHash()));
      hashSeconds = (System.nanoTime() - start) / 1e9;
      List<StateHash> kept = new ArrayList<>(known);
      kept.add(hash);
      known =
          List.copyOf(
              kept.subList(Math.max(0, kept.size() - ConsistencyReport.HASHES_MAX), kept.size()));
      return Optional.of(hash);
    } catch (UncheckedIOException e) {
      failed.increment();
      LOG.error(
          "reading the state at entry {} failed; skipping this consistency check",
          snapshot.index(),
          e);
      return Optional.empty();
    } finally {
      next.afterwards.run();
    }
  }

  public List<StateHash> known() {
    return known;
  }

  public double hashSeconds() {
    return hashSeconds;
  }

  /** Call after the offering and hashing threads have ended. */
  public void close() {
    Waiting left = waiting.getAndSet(null);
    if (left != null) {
      left.afterwards.run();
    }
  }
}
