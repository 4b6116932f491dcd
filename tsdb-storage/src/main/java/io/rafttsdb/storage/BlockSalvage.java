package io.rafttsdb.storage;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockFile;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.shard.part.PartStore;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Brings blocks of an old shard directory into a new store. Every byte is verified, and each copy
 * of a block is tried until one is intact. The old directory is only read.
 */
final class BlockSalvage {

  private final PartStore store;
  private final Disk disk;
  private final Path staging;
  private final Map<Ulid, List<Path>> copies = new HashMap<>();
  private final Map<Ulid, BlockFacts> brought = new HashMap<>();
  private final Map<Ulid, Path> broughtFrom = new HashMap<>();
  private final Map<Ulid, String> flaws = new LinkedHashMap<>();

  /**
   * Finds the copies of blocks.
   *
   * @param roots directories of blocks or of quarantined blocks, in order of preference
   */
  BlockSalvage(List<Path> roots, PartStore store, Path staging) throws IOException {
    this.store = store;
    this.disk = store.directory().disk();
    this.staging = staging;
    search(roots);
  }

  /** Adds the copies in more directories, after those found so far. */
  void search(List<Path> roots) throws IOException {
    for (Path root : roots) {
      for (Path copy : BlockFiles.listIfExists(root)) {
        String name = String.valueOf(copy.getFileName()).split("-", 2)[0];
        if (Ulid.isUlid(name) && Files.isDirectory(copy)) {
          copies.computeIfAbsent(Ulid.parse(name), _ -> new ArrayList<>()).add(copy);
        }
      }
    }
  }

  /** The blocks that have a copy in one of these roots, in the order of their names. */
  Set<Ulid> namesIn(List<Path> roots) {
    Set<Ulid> names = new TreeSet<>(copies.keySet());
    names.removeIf(
        ulid -> roots.stream().noneMatch(root -> copiesOf(ulid).contains(root.resolve("" + ulid))));
    return names;
  }

  private List<Path> copiesOf(Ulid ulid) {
    return copies.getOrDefault(ulid, List.of());
  }

  /** The meta.json of the first copy in which it is readable; the block itself may be damaged. */
  Optional<BlockMeta> metaOf(Ulid ulid) {
    List<Path> places = store.has(ulid) ? List.of(store.directory().of(ulid)) : copiesOf(ulid);
    return places.stream().flatMap(place -> meta(place).stream()).findFirst();
  }

  private static Optional<BlockMeta> meta(Path block) {
    try {
      return Optional.of(Block.readMeta(block));
    } catch (IOException damaged) {
      return Optional.empty();
    }
  }

  /** The encoding of a block that was brought. */
  BlockEncoding encodingOf(Ulid ulid) {
    try (var lease = store.acquire(ulid).orElseThrow()) {
      return lease.block().encoding();
    }
  }

  /** The intact copy that was brought, if any. */
  Optional<Path> sourceOf(Ulid ulid) {
    return Optional.ofNullable(broughtFrom.get(ulid));
  }

  /** Why a block, or its preferred copy, could not be brought. */
  String flawOf(Ulid ulid) {
    return "block " + ulid + flaws.getOrDefault(ulid, " is missing");
  }

  /**
   * Brings a block and returns its facts; empty if no copy is intact.
   *
   * @param certified null if no majority has built the block, or if its facts are not known
   */
  Optional<BlockFacts> bring(Ulid ulid, @Nullable BlockFacts certified) throws IOException {
    for (Path copy : copiesOf(ulid)) {
      if (!brought.containsKey(ulid)) {
        bring(ulid, copy, certified);
      }
    }
    return Optional.ofNullable(brought.get(ulid));
  }

  private void bring(Ulid ulid, Path copy, @Nullable BlockFacts certified) throws IOException {
    Path staged = staging.resolve(ulid.toString());
    BlockFacts found = null;
    try {
      stage(copy, staged);
      found = BlockFiles.verify(staged, bytes -> {});
    } catch (IOException e) {
      requireDamaged(copy, e);
      String flaw = ShardInspection.describe(e).replace(staged.toString(), copy.toString());
      flaws.putIfAbsent(ulid, " is damaged (" + flaw + ")");
    }
    if (found != null && (certified == null || found.checksum().equals(certified.checksum()))) {
      store.adopt(ulid, staged);
      brought.put(ulid, found);
      broughtFrom.put(ulid, copy);
    } else {
      flaws.putIfAbsent(ulid, " is damaged (its checksum differs from the one in the Raft log)");
      disk.delete(staged);
    }
  }

  private void stage(Path block, Path staged) throws IOException {
    Files.createDirectories(staged.resolve(Block.CHUNKS));
    for (BlockFile file : BlockFiles.of(block)) {
      BlockFiles.linkOrCopy(disk, block.resolve(file.name()), staged.resolve(file.name()));
    }
    BlockFiles.complete(disk, staged);
    disk.forceDirectory(staged.resolve(Block.CHUNKS));
    disk.forceDirectory(staged);
  }

  /**
   * Rethrows the failure if the copy is readable: then the new disk failed, and nothing is lost.
   */
  private static void requireDamaged(Path block, IOException failure) throws IOException {
    if (failure instanceof CorruptFile) {
      return;
    }
    try {
      var _ = BlockFiles.checksum(block, bytes -> {});
    } catch (AccessDeniedException denied) {
      throw denied;
    } catch (IOException unreadable) {
      return;
    }
    throw failure;
  }
}
