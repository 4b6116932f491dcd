package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.file.UsedAfterClose;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.ManifestPart.Parent;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.Blocks;
import io.rafttsdb.storage.shard.part.PartDeletes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The parts of a manifest in a time range, held open and read as a query reads them: from their
 * block, from memory, or from their parents if this node has not built them yet. Not thread-safe.
 */
public final class StoredParts implements AutoCloseable {

  private final ShardState state;
  private final Blocks store;
  private final Labels wanted;
  private final List<Runnable> releases = new ArrayList<>();
  private final List<BlockReader> readers = new ArrayList<>();
  private final List<ManifestPart> readable = new ArrayList<>();
  private final List<Ulid> unreadable = new ArrayList<>();

  private StoredParts(ShardState state, Blocks store, Labels wanted) {
    this.wanted = wanted;
    this.state = state;
    this.store = store;
  }

  /**
   * Opens the parts that overlap [minMs, endMs). Series that lack one of the {@code wanted} labels
   * may be left out.
   */
  public static StoredParts open(
      ShardState state, Blocks store, long minMs, long endMs, Labels wanted) {
    while (true) {
      Manifest manifest = state.manifest();
      StoredParts parts = new StoredParts(state, store, wanted);
      for (ManifestPart part : manifest.parts()) {
        if (!part.overlaps(minMs, endMs)) {
          continue;
        }
        if (parts.add(part, manifest.deletesOf(part))) {
          parts.readable.add(part);
        } else {
          parts.unreadable.add(part.ulid());
        }
      }
      // Otherwise a part has just been merged or dropped, and its files are gone.
      if (parts.unreadable.stream().allMatch(ulid -> state.manifest().part(ulid).isPresent())) {
        return parts;
      }
      parts.close();
    }
  }

  private boolean add(ManifestPart part, List<BlockDelete> pending) {
    Optional<BlockReader> own = acquire(part.ulid());
    if (own.isPresent()) {
      readers.add(new PartDeletes(pending).over(own.get()));
      return true;
    }
    List<BlockReader> parents = new ArrayList<>();
    for (Parent parent : part.parents()) {
      PartDeletes deletes = new PartDeletes(parent.deletesWith(pending));
      acquire(parent.ulid()).map(deletes::over).ifPresent(parents::add);
    }
    if (parents.isEmpty() || parents.size() < part.parents().size()) {
      return false;
    }
    // The parent of a piece also has the samples of other pieces, which may have been dropped.
    readers.add(new SeriesMerge(parents, part.minMs(), part.endMs()));
    return true;
  }

  /** Memory first: a part leaves it only after its block is in the store. */
  private Optional<BlockReader> acquire(Ulid ulid) {
    return inMemory(ulid).or(() -> store.acquire(ulid).map(this::held));
  }

  private BlockReader held(Lease lease) {
    releases.add(lease::close);
    return lease.block().narrowedTo(wanted);
  }

  private Optional<BlockReader> inMemory(Ulid ulid) {
    for (ImmutableHead head : state.published().parts()) {
      if (head.range().ulid().equals(ulid)) {
        try {
          releases.add(head.hold()::close);
        } catch (UsedAfterClose forgotten) {
          return Optional.empty();
        }
        return Optional.of(
            new SeriesMerge(List.of(head), head.range().fromMs(), head.range().upToMs()));
      }
    }
    return Optional.empty();
  }

  /** With their deletes, in manifest order. */
  public List<BlockReader> readers() {
    return List.copyOf(readers);
  }

  /** The parts behind {@link #readers}. */
  public List<ManifestPart> readable() {
    return List.copyOf(readable);
  }

  /** The parts that this node can't read in any way. Other nodes may have them. */
  public List<Ulid> unreadable() {
    return List.copyOf(unreadable);
  }

  @Override
  public void close() {
    releases.forEach(Runnable::run);
    releases.clear();
  }
}
