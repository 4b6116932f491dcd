package io.rafttsdb.storage.snapshot;

import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.Disk.DiskFile;
import io.rafttsdb.storage.head.HeadSnapshot;
import io.rafttsdb.storage.head.ImageWriter;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.ManifestPart.Parent;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotBlock;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Writes a shard's state after one entry as a snapshot, with the members of the cluster then and
 * the files of the blocks as they were at that moment. Holds memory and files until it is closed.
 */
public record SnapshotWriter(
    HeadSnapshot head,
    Disk disk,
    PartStore.Hold blocks,
    long term,
    long index,
    List<String> members)
    implements AutoCloseable {

  public SnapshotWriter {
    members = List.copyOf(members);
    if (head.index() != index) {
      throw new IllegalStateException(
          "the storage is at log index " + head.index() + ", but the state machine is at " + index);
    }
  }

  /** Hard-links head chunk files into an empty directory, and returns their numbers. */
  @FunctionalInterface
  public interface ChunkLinker {
    Set<Integer> link(Path into) throws IOException;
  }

  /** Apply thread, between two entries. Does no I/O. */
  public static SnapshotWriter of(
      ShardState state, PartStore store, long term, long index, List<String> members) {
    // Hold the blocks first: any block removed in between has already left the manifest.
    PartStore.Hold blocks = store.hold();
    return new SnapshotWriter(state.head().snapshot(), state.disk(), blocks, term, index, members);
  }

  /**
   * Writes and publishes it as a snapshot: hard links to the files of its blocks and of its full
   * chunks, and the image of the Head. Everything is forced, from the files up, before the snapshot
   * gets its name. Leaves nothing of one that fails, or that is {@link Uncovered}.
   */
  public SnapshotManifest writeTo(SnapshotDirectory snapshots) throws IOException {
    return writeTo(snapshots, into -> ImageWriter.link(head, into), List.of(snapshots));
  }

  /** The same, with the checksums of those chunk files that the {@code earlier} snapshots have. */
  public SnapshotManifest writeTo(
      SnapshotDirectory snapshots, ChunkLinker linker, List<SnapshotDirectory> earlier)
      throws IOException {
    BlockCover cover = cover();
    if (!cover.uncovered().isEmpty()) {
      throw new Uncovered(cover.uncovered());
    }
    Path temporary = snapshots.temporary(term + "_" + index);
    try {
      List<SnapshotBlock> linked = linkBlocks(snapshots, cover, temporary);
      byte[] hash = writeHead(head, disk, temporary, linker);
      SnapshotManifest manifest =
          new SnapshotManifest(
              snapshots.clusterId(),
              term,
              index,
              HexFormat.of().formatHex(hash),
              headFiles(earlier, temporary),
              linked,
              members);
      snapshots.publish(temporary, manifest);
      return manifest;
    } catch (IOException | RuntimeException e) {
      snapshots.disk().delete(temporary);
      throw e;
    }
  }

  /**
   * Writes and forces an image and hard links to the head chunk files, and returns the state hash.
   * This rotates the current chunk file. The directory must be on the chunk files' file system; the
   * caller renames it and forces its parent.
   */
  public static byte[] writeHead(HeadSnapshot head, Disk disk, Path directory) throws IOException {
    return writeHead(head, disk, directory, into -> ImageWriter.link(head, into));
  }

  private static byte[] writeHead(HeadSnapshot head, Disk disk, Path directory, ChunkLinker linker)
      throws IOException {
    Path chunks = directory.resolve(ShardState.CHUNKS_NAME);
    disk.createDirectory(chunks);
    Set<Integer> files = linker.link(chunks);
    if (files.isEmpty()) {
      disk.forceDirectory(chunks); // a released Head has no store of files that would force it
    }
    byte[] hash;
    try (DiskFile image = disk.create(directory.resolve(ShardState.IMAGE_NAME))) {
      hash = ImageWriter.write(head, image, files);
    }
    disk.forceDirectory(directory);
    return hash;
  }

  private static List<SnapshotFile> headFiles(List<SnapshotDirectory> earlier, Path temporary)
      throws IOException {
    List<SnapshotFile> files = new ArrayList<>();
    files.add(SnapshotFile.of(temporary, ShardState.IMAGE_NAME));
    for (Path each : BlockFiles.list(temporary.resolve(ShardState.CHUNKS_NAME))) {
      String path = ShardState.CHUNKS_NAME + "/" + each.getFileName();
      Optional<SnapshotFile> known = Optional.empty();
      for (int i = 0; i < earlier.size() && known.isEmpty(); i++) {
        known = knownFile(earlier.get(i), each, path);
      }
      files.add(known.isPresent() ? known.get() : SnapshotFile.of(temporary, path));
    }
    return files;
  }

  /** Reuses an earlier snapshot's checksum if that snapshot links the same immutable file. */
  private static Optional<SnapshotFile> knownFile(
      SnapshotDirectory snapshots, Path file, String path) throws IOException {
    for (SnapshotManifest earlier : snapshots.list()) {
      for (SnapshotFile known : earlier.files()) {
        if (known.path().equals(path)
            && Files.isSameFile(snapshots.pathOf(earlier).resolve(path), file)) {
          return Optional.of(known);
        }
      }
    }
    return Optional.empty();
  }

  /** Reads a block only if it is neither certified nor in an earlier snapshot. */
  private List<SnapshotBlock> linkBlocks(
      SnapshotDirectory snapshots, BlockCover cover, Path temporary) throws IOException {
    List<SnapshotBlock> linked = new ArrayList<>();
    if (cover.blocks().isEmpty()) {
      return linked;
    }
    Path directory = temporary.resolve(SnapshotBlock.DIRECTORY);
    snapshots.disk().createDirectory(directory);
    for (Ulid ulid : cover.blocks()) {
      Path from =
          blocks
              .directoryOf(ulid)
              .orElseThrow(() ->
                  new IllegalStateException("block " + ulid + " is not pinned for this snapshot"));
      Path to = directory.resolve(ulid.toString());
      BlockFiles.link(snapshots.disk(), from, to);
      Optional<Digest> known = snapshots.checksumOf(ulid, head.manifest());
      Digest checksum = known.isPresent() ? known.get() : BlockFiles.checksum(to, bytes -> {});
      linked.add(new SnapshotBlock(ulid, checksum, BlockFiles.of(to)));
    }
    snapshots.disk().forceDirectory(directory);
    return linked;
  }

  /** Parts of the manifest of which neither the block nor a stand-in is here. */
  public List<Ulid> uncovered() {
    return cover().uncovered();
  }

  private BlockCover cover() {
    Set<Ulid> inImage =
        head.immutableHeads().stream().map(part -> part.range().ulid()).collect(Collectors.toSet());
    return BlockCover.of(head.manifest(), inImage, blocks::sizeBytes);
  }

  @Override
  public void close() throws IOException {
    head.close();
    blocks.close();
  }

  /**
   * The local blocks that cover all parts of a manifest. A part is covered by its own block, by its
   * immutable head in the image, or by all its parents, each as a block or in the image. Otherwise
   * it is uncovered. The image is preferred to a block whose certified checksum is not in the
   * manifest, since that block may be a wrong build.
   */
  record BlockCover(List<Ulid> blocks, List<Ulid> uncovered) {

    public BlockCover {
      blocks = List.copyOf(blocks);
      uncovered = List.copyOf(uncovered);
    }

    /** The size is that of a block's index and segments; empty where the block is not here. */
    static BlockCover of(
        Manifest manifest, Set<Ulid> inImage, Function<Ulid, OptionalLong> sizeBytes) {
      Set<Ulid> blocks = new LinkedHashSet<>();
      List<Ulid> uncovered = new ArrayList<>();
      for (ManifestPart part : manifest.parts()) {
        if (isHere(part, sizeBytes) && (part.isBuilt() || !inImage.contains(part.ulid()))) {
          blocks.add(part.ulid());
        } else if (!inImage.contains(part.ulid())) {
          List<Ulid> parents = part.parents().stream().map(Parent::ulid).toList();
          List<Ulid> here =
              parents.stream()
                  .filter(each -> !inImage.contains(each) && sizeBytes.apply(each).isPresent())
                  .toList();
          boolean areAll =
              parents.stream().allMatch(each -> here.contains(each) || inImage.contains(each));
          if (areAll && !parents.isEmpty()) {
            blocks.addAll(here);
          } else {
            uncovered.add(part.ulid());
          }
        }
      }
      return new BlockCover(List.copyOf(blocks), uncovered);
    }

    /** A block whose size differs from the certified one does not count. */
    private static boolean isHere(ManifestPart part, Function<Ulid, OptionalLong> sizeBytes) {
      OptionalLong here = sizeBytes.apply(part.ulid());
      BlockFacts facts = part.facts();
      return here.isPresent() && (facts == null || here.getAsLong() == facts.sizeBytes());
    }
  }

  /** This node has neither the block of a part nor a stand-in, so the log must be kept. */
  public static final class Uncovered extends IOException {
    private static final long serialVersionUID = 1;

    Uncovered(List<Ulid> parts) {
      super("blocks are missing on this node, and so are the sources to rebuild them: " + parts);
    }
  }
}
