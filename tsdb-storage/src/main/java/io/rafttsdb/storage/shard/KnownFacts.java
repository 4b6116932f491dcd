package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.PartStore;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The facts of the blocks that this node built or verified, including empty ones without files.
 * They lapse when a download takes the block's place, since a snapshot may bring other bytes under
 * the name of a block that is not certified yet. Thread-safe.
 */
final class KnownFacts {

  private record Entry(BlockFacts facts, long mark) {}

  private final PartStore store;
  private final Map<Ulid, Entry> entries = new ConcurrentHashMap<>();

  KnownFacts(PartStore store) {
    this.store = store;
  }

  /** {@code mark} is the store's from before the block was written or read. */
  void put(Ulid ulid, BlockFacts facts, long mark) {
    entries.put(ulid, new Entry(facts, mark));
  }

  @Nullable BlockFacts get(Ulid ulid) {
    Entry entry = entries.get(ulid);
    return entry == null || store.isAdoptedSince(ulid, entry.mark) ? null : entry.facts;
  }

  void remove(Ulid ulid) {
    entries.remove(ulid);
  }

  void retainAll(Set<Ulid> ulids) {
    entries.keySet().retainAll(ulids);
  }
}
