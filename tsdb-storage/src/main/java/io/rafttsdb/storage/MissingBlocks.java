package io.rafttsdb.storage;

import io.rafttsdb.storage.api.DiskRoom;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.BlockKeeper;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.SnapshotDirectory;
import io.rafttsdb.storage.snapshot.SnapshotManifest;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the blocks of the manifest that this node can neither read nor rebuild, and puts one back
 * from a copy that has the certified checksum, or else the blocks that it was made from.
 * Thread-safe.
 */
final class MissingBlocks {

  private static final Logger LOG = LoggerFactory.getLogger(MissingBlocks.class);

  private final ShardState state;
  private final PartStore store;
  private final SnapshotDirectory snapshots;
  private final BlockKeeper keeper;
  private final DiskRoom room;
  private final LongConsumer beforeRead;

  MissingBlocks(
      ShardState state,
      PartStore store,
      SnapshotDirectory snapshots,
      BlockKeeper keeper,
      DiskRoom room,
      LongConsumer beforeRead) {
    this.state = state;
    this.store = store;
    this.snapshots = snapshots;
    this.keeper = keeper;
    this.room = room;
    this.beforeRead = beforeRead;
  }

  /** Reads no file, so damage that nothing has noticed yet does not count. */
  List<Ulid> list() {
    return state.manifest().parts().stream()
        .filter(this::isMissing)
        .map(ManifestPart::ulid)
        .toList();
  }

  private boolean isMissing(ManifestPart part) {
    return state.isMissing(part, store::has);
  }

  private boolean isHere(Ulid ulid) {
    return state.hasImmutableHead(ulid) || store.has(ulid);
  }

  /**
   * Verifies a block, and if it is missing or damaged, tries the copies in the snapshots and in
   * quarantine: a read error that has passed may have put an intact block there. Then it tries the
   * parents, which the older snapshot may still have.
   */
  void search(Ulid ulid) throws IOException {
    Optional<ManifestPart> part = state.manifest().part(ulid);
    if (part.isEmpty() || keeper.verify(part.get())) {
      return;
    }
    for (Path copy : localCopies(ulid)) {
      if (putBack(ulid, copy)) {
        return;
      }
    }
    putBackParents(part.get());
  }

  private record Copy(Path directory, Digest checksum) {}

  /** Only all parents together stand in for a block and rebuild it. */
  private synchronized void putBackParents(ManifestPart part) throws IOException {
    if (!isMissing(part)) {
      return;
    }
    Map<Ulid, Copy> copies = new LinkedHashMap<>();
    for (ManifestPart.Parent parent : part.parents()) {
      if (!isHere(parent.ulid())) {
        Optional<Copy> copy = intactCopy(parent.ulid());
        if (copy.isEmpty()) {
          return;
        }
        copies.put(parent.ulid(), copy.get());
      }
    }
    for (Map.Entry<Ulid, Copy> each : copies.entrySet()) {
      restore(each.getKey(), each.getValue().directory(), each.getValue().checksum());
    }
  }

  private Optional<Copy> intactCopy(Ulid ulid) throws IOException {
    Optional<Digest> checksum = snapshots.checksumOf(ulid, state.manifest());
    for (Path copy : localCopies(ulid)) {
      if (checksum.isPresent() && isIntact(copy, checksum.get())) {
        return Optional.of(new Copy(copy, checksum.get()));
      }
    }
    return Optional.empty();
  }

  private List<Path> localCopies(Ulid ulid) throws IOException {
    List<Path> copies = new ArrayList<>();
    for (SnapshotManifest snapshot : snapshots.list()) {
      snapshot.block(ulid).ifPresent(b -> copies.add(b.directory(snapshots.pathOf(snapshot))));
    }
    for (Path each : BlockFiles.listIfExists(store.directory().path().resolve(Disk.QUARANTINE))) {
      if (String.valueOf(each.getFileName()).startsWith(ulid.toString())) {
        copies.add(each);
      }
    }
    return copies;
  }

  /** Copies a directory into the store if the block is missing and this is an intact copy of it. */
  synchronized boolean putBack(Ulid ulid, Path copy) throws IOException {
    BlockFacts certified =
        state.manifest().part(ulid).filter(this::isMissing).map(ManifestPart::facts).orElse(null);
    if (certified == null || !isIntact(copy, certified.checksum())) {
      return false;
    }
    restore(ulid, copy, certified.checksum());
    return true;
  }

  private void restore(Ulid ulid, Path copy, Digest checksum) throws IOException {
    if (room.urgentBytes() < BlockFiles.countedBytes(BlockFiles.of(copy))) {
      throw new IOException("not enough disk space to copy block " + ulid + " from " + copy);
    }
    Disk disk = store.directory().disk();
    Path temporary = store.directory().creation(ulid);
    try {
      disk.delete(temporary);
      BlockFiles.copyBlock(disk, copy, temporary);
      BlockFiles.complete(disk, temporary);
      if (!isIntact(temporary, checksum)) {
        throw new IOException("block " + ulid + " changed while it was copied from " + copy);
      }
      store.adopt(ulid, temporary);
    } finally {
      disk.delete(temporary);
    }
    LOG.info("block {} was missing and has been restored from {}", ulid, copy);
  }

  /** Throws if that can't be told, because a file exists and can't be opened. */
  private boolean isIntact(Path copy, Digest checksum) throws IOException {
    try {
      return BlockFiles.checksum(copy, beforeRead).equals(checksum);
    } catch (CorruptFile | NoSuchFileException e) {
      return false;
    } catch (FileSystemException | ClosedByInterruptException e) {
      throw e;
    } catch (IOException e) {
      LOG.warn("failed to read the block copy {}: {}", copy, FailureText.of(e));
      return false;
    }
  }
}
