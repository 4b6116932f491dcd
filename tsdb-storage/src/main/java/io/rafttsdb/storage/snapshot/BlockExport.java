package io.rafttsdb.storage.snapshot;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockLimits;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.QueryFailure.MissingBlock;
import io.rafttsdb.storage.api.WriterVersion;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.head.HeadSnapshot;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.ManifestPart.Parent;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.compact.LateLayout;
import io.rafttsdb.storage.shard.compact.LateLayout.Span;
import io.rafttsdb.storage.shard.compact.PacedDisk;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.shard.part.BlockSplitter;
import io.rafttsdb.storage.shard.part.Blocks;
import io.rafttsdb.storage.shard.part.OccupiedRanges;
import io.rafttsdb.storage.shard.part.PartDeletes;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Writes and forces a shard's state as blocks in Prometheus's layout. Existing blocks are
 * hard-linked (copied across file systems), with pending deletes as tombstones; data in memory
 * becomes new blocks, and so does the shard's share of a block that it has inherited. For one use.
 */
public final class BlockExport {

  private final HeadSnapshot head;
  private final Disk disk; // paced, since blocks may have to be copied
  private final Path directory;
  private final Blocks blocks;
  private final Compactor compactor;
  private @Nullable BlockLimits limits;
  private final List<Ulid> written = new ArrayList<>();
  private final Set<Ulid> linked = new HashSet<>();

  /**
   * The blocks must be those of the same state: the export is slow, and blocks change meanwhile.
   */
  public BlockExport(HeadSnapshot head, Blocks blocks, Disk disk, Path directory, Pace pace) {
    this.head = head;
    this.disk = new PacedDisk(disk, pace);
    this.directory = directory;
    this.blocks = blocks;
    this.compactor = new Compactor(disk, directory, pace).by(WriterVersion.NEWEST);
  }

  /** Splits the blocks that are written from memory where they would exceed these limits. */
  public BlockExport within(BlockLimits wanted) {
    limits = wanted;
    return this;
  }

  /**
   * Returns the names of the blocks, in manifest order.
   *
   * @param headName name for the Head's first block; empty to leave the Head out
   * @throws MissingBlock if a block is not on this node
   * @throws InterruptedException if the pace or an interrupt stopped the export
   */
  public List<Ulid> write(Optional<Ulid> headName) throws IOException, InterruptedException {
    for (ManifestPart part : head.manifest().parts()) {
      List<BlockDelete> pending = head.manifest().deletesOf(part);
      if (!export(part.ulid(), new PartDeletes(pending))) {
        exportParents(part, pending);
      }
    }
    if (headName.isPresent() && head.stats().sampleCount() > 0) {
      long minMs = head.outOfOrderRanges().stream().reduce(head.stats().minMs(), Math::min);
      build(headName.get(), head.samples(), minMs, head.stats().maxMs() + 1);
    }
    return List.copyOf(written);
  }

  /**
   * As {@link #write}, but of two blocks the earlier one wins on equal timestamps, as in queries.
   * Where parts overlap the Head's in-order samples, those go first and its other samples last. Its
   * old samples get blocks of their own.
   */
  public List<Ulid> writeByPrecedence(Optional<Ulid> headName)
      throws IOException, InterruptedException {
    if (headName.isEmpty() || head.stats().sampleCount() == 0) {
      return write(headName);
    }
    long minMs = head.stats().minMs();
    long endMs = head.stats().maxMs() + 1;
    long recentMs = recentOutOfOrderMs();
    if (head.manifest().parts().stream().anyMatch(part -> part.overlaps(minMs, endMs))) {
      build(headName.get(), head.inOrderSamples(), minMs, endMs);
      var _ = write(Optional.empty());
      if (recentMs < endMs) {
        build(headName.get().derived(new byte[] {1}), head.outOfOrderSamples(), recentMs, endMs);
      }
    } else {
      var _ = write(Optional.empty());
      if (Math.min(minMs, recentMs) < endMs) {
        build(headName.get(), head.samples(), Math.min(minMs, recentMs), endMs);
      }
    }
    buildLate(headName.get());
    return List.copyOf(written);
  }

  /** Whether a block range ends before the Head's in-order samples and its newest one. */
  private boolean isOld(long startMs) {
    long rangeMs = Objects.requireNonNull(head.settings()).blockRangeMs();
    return startMs + rangeMs <= Math.min(head.stats().minMs(), head.stats().maxMs());
  }

  /** The start of the first range with out-of-order samples that is not old, if there is one. */
  private long recentOutOfOrderMs() {
    return head.outOfOrderRanges().stream()
        .filter(startMs -> !isOld(startMs))
        .findFirst()
        .orElse(Long.MAX_VALUE);
  }

  /**
   * Writes the Head's old samples as a cut would. In the Head's own block they would stretch it
   * over other blocks, which a restore or Prometheus would then all merge into one.
   */
  private void buildLate(Ulid headName) throws IOException, InterruptedException {
    BlockLimits wanted =
        limits == null ? BlockLimits.of(Objects.requireNonNull(head.settings()), 1) : limits;
    List<Long> startsMs = head.outOfOrderRanges().stream().filter(this::isOld).toList();
    for (Span span : new LateLayout(wanted, Long.MAX_VALUE).spans(head.manifest(), startsMs)) {
      // The first byte sets these names apart from those of the Head's pieces.
      byte[] start =
          ByteBuffer.allocate(1 + Long.BYTES).put((byte) 2).putLong(span.minMs()).array();
      build(headName.derived(start), head.outOfOrderSamples(), span.minMs(), span.endMs());
    }
  }

  /** Whether a block has the node's own files. A rebuilt one may differ, despite its name. */
  public boolean isLinked(Ulid block) {
    return linked.contains(block);
  }

  /** Exports a part from memory, or else from its block; false if neither is here. */
  private boolean export(Ulid ulid, PartDeletes deletes) throws IOException, InterruptedException {
    for (ImmutableHead each : head.immutableHeads()) {
      ImmutableHeadRange range = each.range();
      if (range.ulid().equals(ulid)) {
        BlockReader samples = deletes.over(head.samples(each));
        build(nameOf(ulid, deletes), samples, range.fromMs(), range.upToMs());
        return true;
      }
    }
    return deletes.isInherited() ? rewrite(ulid, deletes) : link(ulid, deletes);
  }

  /**
   * Siblings share the name of an inherited block, so each gives its share another. Later backups
   * reuse a block by its name, which therefore changes only when a delete changes the content.
   */
  private Ulid nameOf(Ulid block, PartDeletes deletes) {
    if (!deletes.isInherited()) {
      return block;
    }
    Piece piece = head.manifest().piece().orElseThrow();
    ByteBuffer bytes = ByteBuffer.allocate(2 + Long.BYTES * deletes.deletes().size());
    bytes.put((byte) piece.index()).put((byte) piece.count());
    deletes.deletes().forEach(delete -> bytes.putLong(delete.number()));
    return block.derived(bytes.array());
  }

  private boolean rewrite(Ulid ulid, PartDeletes deletes) throws IOException, InterruptedException {
    Optional<Lease> lease = blocks.acquire(ulid);
    if (lease.isEmpty()) {
      return false;
    }
    try (Lease held = lease.get()) {
      BlockMeta meta = held.block().meta();
      Compactor.Source source = new Compactor.Source(meta, deletes.over(held.block()));
      Ulid name = nameOf(ulid, deletes);
      if (writing(held.block().encoding())
          .piece(name, source, meta.minMs(), meta.endMs())
          .isPresent()) {
        written.add(name);
      }
      return true;
    }
  }

  private Compactor writing(BlockEncoding encoding) {
    return compactor.writing(encoding, Objects.requireNonNull(head.settings()).blockRangeMs());
  }

  private void build(Ulid ulid, BlockReader source, long minMs, long endMs)
      throws IOException, InterruptedException {
    Pieces pieces = new Pieces(ulid, source);
    BlockLimits wanted = limits;
    if (wanted == null) {
      long _ = pieces.writeWhole(minMs, endMs);
      return;
    }
    long sizeBytes = 0;
    if (wanted.permits(minMs, endMs, sizeBytes)) {
      sizeBytes = pieces.writeWhole(minMs, endMs);
      if (wanted.permits(minMs, endMs, sizeBytes)) {
        return;
      }
      pieces.discard();
    }
    OccupiedRanges occupied = new OccupiedRanges(wanted.blockRangeMs(), minMs, endMs);
    occupied.addAll(source);
    new BlockSplitter(wanted, occupied).write(minMs, endMs, sizeBytes, pieces);
  }

  /** The blocks of one source. The first has the given name, the others derived ones. */
  private final class Pieces implements BlockSplitter.Output {

    private final Ulid first;
    private final BlockReader source;
    private final int before = written.size();

    Pieces(Ulid first, BlockReader source) {
      this.first = first;
      this.source = source;
    }

    /** As the node builds its own block, so that a backup has the same bytes. */
    long writeWhole(long minMs, long endMs) throws IOException, InterruptedException {
      return added(first, compactor.build(first, source, minMs, endMs, List.of()));
    }

    @Override
    public long write(long minMs, long endMs, boolean isLast)
        throws IOException, InterruptedException {
      byte[] start = ByteBuffer.allocate(Long.BYTES).putLong(minMs).array();
      Ulid name = written.size() == before ? first : first.derived(start);
      return added(name, compactor.piece(name, source, minMs, endMs, List.of()));
    }

    private long added(Ulid name, Optional<BlockMeta> built) throws IOException {
      if (built.isEmpty()) {
        return 0;
      }
      written.add(name);
      return BlockFiles.countedBytes(BlockFiles.of(directory.resolve(name.toString())));
    }

    @Override
    public void discard() throws IOException {
      disk.delete(directory.resolve(written.removeLast().toString()));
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
      linked.add(ulid);
      return true;
    } catch (InterruptedIOException | ClosedByInterruptException e) {
      boolean _ = Thread.interrupted(); // clear the flag so that cleanup can delete files
      InterruptedException ended = new InterruptedException("block " + ulid + " was not exported");
      ended.initCause(e);
      throw ended;
    }
  }

  /** Builds a piece from its parent, which also has the samples of other, perhaps dropped ones. */
  private void exportPiece(ManifestPart part, List<BlockDelete> pending)
      throws IOException, InterruptedException {
    Parent parent = part.parents().getFirst();
    try (Lease lease =
        blocks
            .acquire(parent.ulid())
            .orElseThrow(() -> new MissingBlock(part.ulid(), "it is not built yet"))) {
      BlockReader samples = new PartDeletes(parent.deletesWith(pending)).over(lease.block());
      Compactor.Source source = new Compactor.Source(lease.block().meta(), samples);
      Ulid name = nameOf(part.ulid(), new PartDeletes(pending));
      if (writing(part.encoding()).piece(name, source, part.minMs(), part.endMs()).isPresent()) {
        written.add(name);
      }
    }
  }

  /** Exports the sources of a block that this node has not built yet, in its place. */
  private void exportParents(ManifestPart part, List<BlockDelete> pending)
      throws IOException, InterruptedException {
    if (part.parents().isEmpty()) {
      throw new MissingBlock(part.ulid(), "it is not in the data directory");
    }
    if (part.origin() == ManifestPart.Origin.SPLIT) {
      exportPiece(part, pending);
      return;
    }
    for (Parent parent : part.parents()) {
      if (!export(parent.ulid(), new PartDeletes(parent.deletesWith(pending)))) {
        throw new MissingBlock(part.ulid(), "it is not built yet");
      }
    }
  }
}
