package io.rafttsdb.storage.snapshot;

import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.CorruptFile.FormatTooNew;
import io.rafttsdb.storage.file.CorruptFile.FormatTooOld;
import io.rafttsdb.storage.head.DetachedHead;
import io.rafttsdb.storage.head.Head;
import io.rafttsdb.storage.shard.ChunksHead;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotBlock;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A state and the last log entry that it includes; term 0 and index -1 for the empty state. */
public record LoadedSnapshot(ShardState state, long term, long index) {
  private static final Logger LOG = LoggerFactory.getLogger(LoadedSnapshot.class);

  /**
   * Loads the newest usable snapshot, or the empty state if there is none. Damaged snapshots are
   * set aside. Other failures, such as a full disk, are thrown and leave the snapshots in place.
   *
   * @param store receives the snapshot's blocks that it lacks
   * @param known gives a snapshot's Head if that is in memory already
   */
  public static LoadedSnapshot newest(
      SnapshotDirectory snapshots,
      PartStore store,
      ChunksHead chunks,
      Function<SnapshotManifest, @Nullable DetachedHead> known)
      throws IOException {
    for (SnapshotManifest manifest : snapshots.list()) {
      try {
        LoadedSnapshot loaded =
            load(snapshots.pathOf(manifest), manifest, known.apply(manifest), store, chunks);
        LOG.info(
            "loaded snapshot {}: {} series in the Head",
            manifest.name(),
            loaded.state.published().stats().seriesCount());
        linkBlocks(snapshots.pathOf(manifest), manifest, store);
        return loaded;
      } catch (IOException e) {
        if (!isDamage(e)) {
          throw e;
        }
        LOG.error("failed to load snapshot {}; quarantining it", manifest.name(), e);
        snapshots.reject(manifest);
      }
    }
    return new LoadedSnapshot(ShardState.empty(chunks, store), 0, Head.NOTHING_PUBLISHED);
  }

  private static boolean isDamage(IOException problem) {
    return switch (problem) {
      case FormatTooNew newer -> false;
      case FormatTooOld older -> false;
      case CorruptFile corrupt -> true;
      case NoSuchFileException missing -> true;
      default -> false;
    };
  }

  /**
   * Links the snapshot's blocks into the store, replacing different ones with the same ULID. A
   * block that can't be opened is not fatal: apply needs no blocks, queries report the missing one,
   * and another node has it.
   */
  private static void linkBlocks(Path snapshot, SnapshotManifest manifest, PartStore store) {
    for (SnapshotBlock block : manifest.blocks()) {
      try {
        if (store.has(block.ulid())
            && !BlockFiles.of(store.directory().of(block.ulid())).equals(block.files())) {
          LOG.error(
              "local block {} differs from the copy in snapshot {}", block.ulid(), manifest.name());
          store.quarantine(block.ulid(), "differs");
        }
        if (!store.has(block.ulid())) {
          store.link(block.ulid(), block.directory(snapshot));
        }
      } catch (IOException e) {
        LOG.error("block {} of snapshot {} is damaged", block.ulid(), manifest.name(), e);
      }
    }
  }

  /** Loads a snapshot whose files were verified. */
  public static LoadedSnapshot load(
      Path directory, SnapshotManifest manifest, PartStore store, ChunksHead chunks)
      throws IOException {
    return load(directory, manifest, null, store, chunks);
  }

  private static LoadedSnapshot load(
      Path directory,
      SnapshotManifest manifest,
      @Nullable DetachedHead head,
      PartStore store,
      ChunksHead chunks)
      throws IOException {
    ShardState state = ShardState.load(directory, head, chunks, store);
    long index = state.published().publishedIndex();
    if (index != manifest.index()) {
      state.close();
      throw new CorruptFile(
          directory,
          0,
          "the state after entry " + manifest.index() + ", as the manifest says",
          "the state after entry " + index);
    }
    return new LoadedSnapshot(state, manifest.term(), manifest.index());
  }
}
