package io.rafttsdb.storage.shard.part;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.QueryFailure.MissingBlock;
import io.rafttsdb.storage.api.WriterVersion;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockMeta.Compaction;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.head.ChunkLease;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.manifest.BlockSplit.Piece;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.OrderedCompaction;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.ManifestPart.Parent;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.Compactor;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Builds the blocks that a manifest orders, on this node and into its {@link PartStore}. The inputs
 * are read as of the entry that ordered the block, so that all nodes write the same bytes: a
 * compaction carries out exactly the deletes that preceded it, and writes the encoding that was
 * ordered, whatever the setting is now.
 *
 * <p>Thread-safe, as long as the threads build different blocks.
 *
 * @param beforeRead gets the size of each read while a built block is verified, and may block
 * @param blockRangeMs of the shard, where it never changes once set; dense chunks are cut by it
 */
public record PartBuilder(
    PartStore store, Compactor compactor, LongConsumer beforeRead, LongSupplier blockRangeMs) {

  /** The facts of a block without samples, which has no files. */
  private static final BlockFacts EMPTY =
      new BlockFacts(Digest.of(new byte[Digest.BYTES]), 0, 0, 0, 0);

  /** Builds, checks and opens the block of an immutable head, whose samples are held meanwhile. */
  public BlockFacts build(Manifest manifest, ImmutableHead head)
      throws IOException, InterruptedException {
    ImmutableHeadRange range = head.range();
    List<String> hints =
        switch (range.kind()) {
          case IN_ORDER -> List.of();
          case OUT_OF_ORDER -> List.of(Compaction.FROM_OUT_OF_ORDER);
        };
    try (ChunkLease _ = head.hold()) {
      return added(
          range.ulid(),
          compactor
              .by(manifest.writerOf(range.ulid()))
              .build(range.ulid(), head, range.fromMs(), range.upToMs(), hints));
    }
  }

  /** Builds, checks and opens the result of an ordered compaction, whose sources are here. */
  public BlockFacts build(Manifest manifest, OrderedCompaction ordered)
      throws IOException, InterruptedException {
    List<Parent> parents = new ArrayList<>();
    for (Ulid ulid : ordered.sources()) {
      ManifestPart part =
          manifest
              .part(ulid)
              .orElseThrow(() -> new IllegalStateException("no source " + ulid + " to compact"));
      parents.add(new Parent(ulid, manifest.carriedOut(part, ordered)));
    }
    Piece piece = ordered.piece();
    return piece == null
        ? merge(ordered.result(), parents, ordered.encoding(), ordered.writer())
        : piece(
            ordered.result(),
            parents.getFirst(),
            piece.minMs(),
            piece.endMs(),
            ordered.encoding(),
            ordered.writer());
  }

  /** Rebuilds a certified block from its parents. */
  public BlockFacts rebuild(ManifestPart part) throws IOException, InterruptedException {
    return part.origin() == ManifestPart.Origin.SPLIT
        ? piece(
            part.ulid(),
            part.parents().getFirst(),
            part.minMs(),
            part.endMs(),
            part.encoding(),
            part.writer())
        : merge(part.ulid(), part.parents(), part.encoding(), part.writer());
  }

  /**
   * Rewrites a part of a foreign block as a block of this store, then verifies and opens it. It
   * keeps the time range, and leaves out deleted samples, those outside the range, and unused
   * symbols. If no sample is left, no block is written and the facts are empty.
   */
  public BlockFacts rewrite(
      Ulid name, BlockMeta foreign, BlockReader part, BlockEncoding encoding, WriterVersion writer)
      throws IOException, InterruptedException {
    Compactor.Source source = new Compactor.Source(foreign, part);
    return added(
        name, writing(encoding, writer).piece(name, source, foreign.minMs(), foreign.endMs()));
  }

  private BlockFacts merge(
      Ulid result, List<Parent> parents, BlockEncoding encoding, WriterVersion writer)
      throws IOException, InterruptedException {
    List<Lease> leases = new ArrayList<>();
    try {
      List<Compactor.Source> sources = new ArrayList<>();
      for (Parent parent : parents) {
        leases.add(acquire(parent));
        Compactor.Source source = sourceOf(parent, leases.getLast());
        // Otherwise each child of a split would keep the label values of all its siblings.
        boolean isInherited = new PartDeletes(parent.carriedOut()).isInherited();
        sources.add(
            isInherited && writer == WriterVersion.FIRST ? source.withoutUnusedSymbols() : source);
      }
      return added(result, writing(encoding, writer).compact(result, sources));
    } finally {
      leases.forEach(Lease::close);
    }
  }

  private BlockFacts piece(
      Ulid result,
      Parent parent,
      long minMs,
      long endMs,
      BlockEncoding encoding,
      WriterVersion writer)
      throws IOException, InterruptedException {
    try (Lease lease = acquire(parent)) {
      return added(
          result, writing(encoding, writer).piece(result, sourceOf(parent, lease), minMs, endMs));
    }
  }

  private Compactor writing(BlockEncoding encoding, WriterVersion writer) {
    return compactor.writing(encoding, blockRangeMs.getAsLong()).by(writer);
  }

  private Lease acquire(Parent parent) {
    return store
        .acquire(parent.ulid())
        .orElseThrow(
            () -> new MissingBlock(parent.ulid(), "it is missing, and a compaction needs it"));
  }

  private static Compactor.Source sourceOf(Parent parent, Lease lease) {
    PartDeletes deletes = new PartDeletes(parent.carriedOut());
    return new Compactor.Source(lease.block().meta(), deletes.over(lease.block()));
  }

  private BlockFacts added(Ulid ulid, Optional<BlockMeta> built) throws IOException {
    if (built.isEmpty()) {
      return EMPTY;
    }
    BlockFacts facts = factsOf(ulid);
    store.add(ulid);
    return facts;
  }

  /** Verifies a block and returns its facts. A read error also counts as corruption. */
  public BlockFacts factsOf(Ulid ulid) throws IOException {
    Path directory = store.directory().of(ulid);
    try {
      return BlockFiles.verify(directory, beforeRead);
    } catch (CorruptFile | ClosedByInterruptException | FileSystemException e) {
      throw e; // the last means that a file was not opened, perhaps for lack of descriptors
    } catch (IOException e) {
      CorruptFile unreadable = new CorruptFile(directory, 0, "readable data", FailureText.of(e));
      unreadable.initCause(e);
      throw unreadable;
    }
  }
}
