package io.rafttsdb.storage;

import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.Disk.DiskFile;
import io.rafttsdb.storage.head.HeadSnapshot;
import io.rafttsdb.storage.head.ImageWriter;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.ManifestPart.Parent;
import io.rafttsdb.storage.model.HeadStats;
import io.rafttsdb.storage.model.ImmutableHeadRange;
import io.rafttsdb.storage.model.QueryFailure.MissingBlock;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.compact.PacedDisk;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.shard.part.Blocks;
import io.rafttsdb.storage.shard.part.PartDeletes;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Shard} as of one log entry. May be handed to another thread. It pins memory and files
 * until it is closed and unreachable.
 */
public final class TsdbSnapshot implements AutoCloseable {

  public static final String IMAGE_NAME = "head";
  public static final String CHUNKS_NAME = "chunks_head";

  private final HeadSnapshot head;
  private final Disk disk;

  TsdbSnapshot(HeadSnapshot head, Disk disk) {
    this.head = head;
    this.disk = disk;
  }

  public long index() {
    return head.index();
  }

  public @Nullable Settings settings() {
    return head.settings();
  }

  /** Size of the Head, without the immutable heads. */
  public HeadStats stats() {
    return head.stats();
  }

  /** Samples before this time were cut off; {@link Long#MIN_VALUE} before the first cut. */
  public long cutUpToMs() {
    return head.cutUpToMs();
  }

  public Set<Ulid> partsInMemory() {
    return head.immutableHeads().stream()
        .map(part -> part.range().ulid())
        .collect(Collectors.toSet());
  }

  public Manifest manifest() {
    return head.manifest();
  }

  /**
   * Writes and forces a self-contained image for {@link Shard#load}, and returns the {@link
   * #stateHash}. The caller renames it, forces the directory and cleans up after a failure.
   */
  public byte[] writeTo(Path file) throws IOException {
    disk.delete(file);
    return write(file, Set.of());
  }

  /**
   * Writes and forces an image and hard links to the head chunk files, for {@link Shard#load}, and
   * returns the {@link #stateHash}. This rotates the current chunk file. The directory must be on
   * the chunk files' file system; the caller renames it and forces its parent.
   */
  public byte[] writeSnapshot(Path directory) throws IOException {
    Path chunks = directory.resolve(CHUNKS_NAME);
    disk.createDirectory(chunks);
    Set<Integer> files = ImageWriter.link(head, chunks);
    byte[] hash = write(directory.resolve(IMAGE_NAME), files);
    disk.forceDirectory(directory);
    return hash;
  }

  private byte[] write(Path image, Set<Integer> files) throws IOException {
    try (DiskFile file = disk.create(image)) {
      return ImageWriter.write(head, file, files);
    }
  }

  /**
   * SHA-256 of all state that apply depends on, except the entry's index. Equal histories give
   * equal hashes, wherever their chunks are. Throws {@link java.io.UncheckedIOException} if a chunk
   * on disk can't be read.
   */
  public byte[] stateHash() {
    return ImageWriter.hash(head);
  }

  /**
   * Writes and forces this state as blocks that Prometheus or promtool can open. Existing blocks
   * are hard-linked (copied across file systems), with pending deletes as tombstones; data in
   * memory becomes new blocks.
   *
   * @param blocks the blocks as of this state: the export is slow, and blocks change meanwhile
   * @param headName name for the Head's block; empty to leave the Head out
   * @return names of the blocks, in manifest order
   * @throws MissingBlock if a block is not on this node
   * @throws InterruptedException if the pace or an interrupt stopped the export
   */
  public List<Ulid> writeBlocks(
      Disk disk, Path directory, Blocks blocks, Optional<Ulid> headName, Pace pace)
      throws IOException, InterruptedException {
    return new BlockExport(disk, directory, blocks, pace).write(headName);
  }

  /** Idempotent. */
  @Override
  public void close() {
    head.close();
  }

  private final class BlockExport {

    private final Disk disk; // paced, since blocks may have to be copied
    private final Path directory;
    private final Blocks blocks;
    private final Compactor compactor;
    private final List<Ulid> written = new ArrayList<>();

    BlockExport(Disk disk, Path directory, Blocks blocks, Pace pace) {
      this.disk = new PacedDisk(disk, pace);
      this.directory = directory;
      this.blocks = blocks;
      this.compactor = new Compactor(disk, directory, pace);
    }

    List<Ulid> write(Optional<Ulid> headName) throws IOException, InterruptedException {
      for (ManifestPart part : manifest().parts()) {
        List<BlockDelete> pending = manifest().deletesOf(part);
        if (!export(part.ulid(), new PartDeletes(pending))) {
          exportParents(part, pending);
        }
      }
      if (headName.isPresent() && stats().sampleCount() > 0) {
        build(headName.get(), head.samples(), head.oldestMs(), stats().maxMs() + 1);
      }
      return List.copyOf(written);
    }

    /** Exports a part from memory, or else from its block; false if neither is here. */
    private boolean export(Ulid ulid, PartDeletes deletes)
        throws IOException, InterruptedException {
      for (ImmutableHead each : head.immutableHeads()) {
        ImmutableHeadRange range = each.range();
        if (range.ulid().equals(ulid)) {
          build(ulid, deletes.over(head.samples(each)), range.fromMs(), range.upToMs());
          return true;
        }
      }
      return link(ulid, deletes);
    }

    private void build(Ulid ulid, BlockReader source, long minMs, long endMs)
        throws IOException, InterruptedException {
      if (compactor.build(ulid, source, minMs, endMs, List.of()).isPresent()) {
        written.add(ulid);
      }
    }

    private boolean link(Ulid ulid, PartDeletes deletes) throws IOException, InterruptedException {
      Optional<Lease> lease = blocks.acquire(ulid);
      if (lease.isEmpty()) {
        return false;
      }
      try (Lease held = lease.get()) {
        BlockFiles.export(disk, held, deletes, directory);
        written.add(ulid);
        return true;
      } catch (InterruptedIOException | ClosedByInterruptException e) {
        boolean _ = Thread.interrupted(); // clear the flag so that cleanup can delete files
        InterruptedException ended =
            new InterruptedException("block " + ulid + " was not exported");
        ended.initCause(e);
        throw ended;
      }
    }

    /** Exports the sources of a block that this node has not built yet, in its place. */
    private void exportParents(ManifestPart part, List<BlockDelete> pending)
        throws IOException, InterruptedException {
      if (part.parents().isEmpty()) {
        throw new MissingBlock(part.ulid(), "it is not in the data directory");
      }
      for (Parent parent : part.parents()) {
        if (!export(parent.ulid(), new PartDeletes(parent.deletesWith(pending)))) {
          throw new MissingBlock(part.ulid(), "it is not built yet");
        }
      }
    }
  }
}
