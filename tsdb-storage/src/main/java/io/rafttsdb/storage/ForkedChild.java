package io.rafttsdb.storage;

import io.rafttsdb.storage.head.DetachedHead;
import io.rafttsdb.storage.snapshot.SnapshotManifest;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * What a fork has loaded to check a child. {@link Shard#open} can use it once, instead of reading
 * the same snapshot again. It holds only memory.
 */
public final class ForkedChild {
  private final SnapshotManifest snapshot;
  private final AtomicReference<@Nullable DetachedHead> head;

  ForkedChild(SnapshotManifest snapshot, DetachedHead head) {
    this.snapshot = snapshot;
    this.head = new AtomicReference<>(head);
  }

  public String stateHash() {
    return snapshot.stateHash();
  }

  @Nullable DetachedHead takeIfOf(SnapshotManifest found) {
    return found.equals(snapshot) ? head.getAndSet(null) : null;
  }
}
