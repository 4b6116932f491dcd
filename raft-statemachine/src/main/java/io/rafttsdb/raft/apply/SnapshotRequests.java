package io.rafttsdb.raft.apply;

import io.rafttsdb.raft.check.StateHashes;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.BackgroundWork.Kind;
import io.rafttsdb.storage.api.BackgroundWork.Permit;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Takes a snapshot of this replica's state right after a Freeze entry, for the consistency check
 * and for a backup that has requested it. Freeze entries replayed at startup are ignored, since
 * nobody waits for them.
 */
public final class SnapshotRequests {

  private final StateHashes hashes;
  private final Shard storage;
  private final BackgroundWork background;
  private volatile long replayTo = Long.MAX_VALUE;
  private volatile @Nullable Ticket ticket;

  public SnapshotRequests(StateHashes hashes, Shard storage, BackgroundWork background) {
    this.hashes = hashes;
    this.storage = storage;
    this.background = background;
  }

  /** A claim on the snapshot at a future Freeze entry; closing it releases the snapshot. */
  public final class Ticket implements AutoCloseable {
    private final Ulid name;
    private final CompletableFuture<ShardSnapshot> snapshot = new CompletableFuture<>();
    private volatile long term; // of the entry; set before the snapshot

    private Ticket(Ulid name) {
      this.name = name;
    }

    public Ulid name() {
      return name;
    }

    /** Waits until the entry is applied here; times out if an installed snapshot skipped it. */
    public void await(Duration limit) throws InterruptedException, TimeoutException {
      try {
        ShardSnapshot _ = snapshot.get(limit.toNanos(), TimeUnit.NANOSECONDS);
      } catch (ExecutionException e) {
        throw new IllegalStateException("the snapshot request failed unexpectedly", e);
      }
    }

    /** The state, after {@link #await}. The ticket closes it. */
    public ShardSnapshot state() {
      return snapshot.join();
    }

    /** Writes the state, after {@link #await}, as {@link ShardSnapshot#writeBackup} does. */
    public ShardBackup write(Path directory, Optional<Ulid> headName)
        throws IOException, InterruptedException {
      try (Permit _ = background.begin(Kind.BACKUP)) {
        return snapshot
            .join()
            .writeBackup(
                term,
                directory,
                headName,
                background.writing(Kind.BACKUP),
                background.reading(Kind.BACKUP));
      }
    }

    @Override
    public void close() {
      ticket = null;
      if (!snapshot.cancel(false)) {
        snapshot.join().close();
      }
    }
  }

  /** Sets the last index of the log at startup. */
  public void replayTo(long lastIndex) {
    replayTo = lastIndex;
  }

  /** Requests the snapshot at a coming Freeze entry. One at a time, to bound memory. */
  public synchronized Ticket request(Ulid name) {
    if (ticket != null) {
      throw new IllegalStateException(
          "another snapshot request is already pending on this replica");
    }
    Ticket made = new Ticket(name);
    ticket = made;
    return made;
  }

  /** Apply thread, right after the entry; does not wait. */
  public void applied(Ulid name, long term, long index) {
    if (index <= replayTo) {
      return;
    }
    Ticket requested = ticket;
    if (requested != null && requested.name.equals(name)) {
      if (storage.publishedIndex() != index) {
        throw new IllegalStateException(
            "applied index mismatch: the shard is at entry "
                + storage.publishedIndex()
                + ", the state machine at "
                + index);
      }
      requested.term = term;
      ShardSnapshot snapshot = storage.snapshotForBackup();
      hashes.offer(name, snapshot, () -> complete(requested, snapshot));
    } else {
      hashes.offer(name, storage);
    }
  }

  private static void complete(Ticket requested, ShardSnapshot snapshot) {
    if (!requested.snapshot.complete(snapshot)) {
      snapshot.close();
    }
  }
}
