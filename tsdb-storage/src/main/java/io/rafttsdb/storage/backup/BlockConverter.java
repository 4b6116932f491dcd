package io.rafttsdb.storage.backup;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.WriterVersion;
import io.rafttsdb.storage.backup.BackupBlock.Source;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.ForeignMeta;
import io.rafttsdb.storage.file.CountingDisk;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.Scratch;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Sha256;
import io.rafttsdb.storage.shard.ForeignBlock;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.part.BlockFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.DoubleConsumer;
import java.util.function.LongConsumer;

/**
 * Rewrites single blocks in an encoding, under their own names. Deletes are carried out, since
 * tombstones name series by their offsets in the index, which change.
 *
 * <p>A result has a <em>receipt</em> until its owner removes it: a file that ties it to its source,
 * so that an interrupted run need not convert it again.
 */
public final class BlockConverter {

  static final String RECEIPT = "converted.tmp";

  private final Disk disk;
  private final BlockEncoding encoding;
  private final long blockRangeMs;
  private final LongConsumer pace;

  /** {@code pace} gets the size of each write and of each verifying read, and may block. */
  public BlockConverter(Disk disk, BlockEncoding encoding, long blockRangeMs, LongConsumer pace) {
    this.disk = disk;
    this.encoding = encoding;
    this.blockRangeMs = blockRangeMs;
    this.pace = pace;
  }

  /** Identifies a block's samples. Reads the tombstones to their end and closes them. */
  static Source sourceOf(Digest checksum, InputStream tombstones) throws IOException {
    MessageDigest digest = Sha256.newDigest();
    try (InputStream in = new DigestInputStream(tombstones, digest)) {
      long _ = in.transferTo(OutputStream.nullOutputStream());
    }
    return new Source(checksum, Digest.of(digest.digest()));
  }

  /**
   * Writes a block into a directory of blocks, forced, verified and with a receipt; empty if all
   * its samples are deleted. After a failure the caller deletes that directory.
   *
   * @param progress gets the share of the series that has been read
   */
  Optional<BackupBlock> convert(Path block, Source source, Path into, DoubleConsumer progress)
      throws IOException {
    Optional<Path> written = write(disk, block, into, writer(), progress);
    if (written.isEmpty()) {
      return Optional.empty();
    }
    Path result = written.get();
    ForeignMeta.carryOver(disk, block, result);
    BackupBlock converted = verify(result, source);
    disk.write(result.resolve(RECEIPT), receipt(source, converted.facts().checksum()));
    disk.forceDirectory(result);
    return Optional.of(converted);
  }

  /** Only writes the block, and returns its directory; empty if all its samples are deleted. */
  public Optional<Path> write(Path block, Path into, WriterVersion writer) throws IOException {
    return write(disk, block, into, writer, _ -> {});
  }

  /** A copy in XOR keeps all symbols, so that it can give back the dense block's bytes. */
  private WriterVersion writer() {
    return encoding == BlockEncoding.DENSE ? WriterVersion.NEWEST : WriterVersion.FIRST;
  }

  private Optional<Path> write(
      Disk target, Path block, Path into, WriterVersion writer, DoubleConsumer progress)
      throws IOException {
    Compactor compactor =
        new Compactor(target, into, pace::accept).writing(encoding, blockRangeMs).by(writer);
    Scratch scratch = Scratch.in(disk, into);
    try (ForeignBlock foreign =
        ForeignBlock.open(block, BlockLabels.NONE, List.of(Piece.WHOLE), scratch)) {
      BlockMeta meta = foreign.meta();
      BlockReader samples = new ReportingReader(foreign.part(0), meta.stats().series(), progress);
      var _ = compactor.copy(new Compactor.Source(meta, samples));
      // Not the compactor's answer, which is also empty for a block that was marked as deletable.
      return Optional.of(into.resolve(meta.ulid().toString())).filter(Files::exists);
    } catch (InterruptedException e) {
      throw new InterruptedIOException(e.getMessage());
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid block: " + e.getMessage(), e);
    }
  }

  /** The result of an interrupted run in this directory, if it is intact and of this source. */
  Optional<BackupBlock> resume(Path result, Source source) throws ClosedByInterruptException {
    try {
      byte[] receipt = Files.readAllBytes(result.resolve(RECEIPT));
      return Optional.of(verify(result, source))
          .filter(found -> Arrays.equals(receipt, receipt(source, found.facts().checksum())));
    } catch (ClosedByInterruptException e) {
      throw e; // says nothing about the block
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Checks every byte of a result, and that it has the encoding and no tombstones. */
  BackupBlock verify(Path result, Source source) throws IOException {
    BlockFacts facts = BlockFiles.verify(result, pace);
    try (Block block = Block.open(result)) {
      if (block.encoding() != encoding || !block.tombstones().isEmpty()) {
        throw new IOException("expected a " + encoding + " block without tombstones in " + result);
      }
      BlockMeta meta = block.meta();
      return new BackupBlock(meta.ulid(), meta.minMs(), meta.endMs(), facts, encoding, source);
    }
  }

  private static byte[] receipt(Source source, Digest result) {
    return ByteBuffer.allocate(3 * Digest.BYTES)
        .put(source.checksum().toBytes())
        .put(source.tombstones().toBytes())
        .put(result.toBytes())
        .array();
  }

  /** The size of index and chunks after a conversion. Only the index is written, and deleted. */
  public long measure(Path block, Path scratch) throws IOException {
    try (Block stored = Block.openForeign(block, Scratch.ofSystem())) {
      if (stored.encoding() == encoding) {
        return stored.sizeBytes();
      }
    }
    CountingDisk counting =
        new CountingDisk(disk, file -> file.resolveSibling("").endsWith(Block.CHUNKS));
    Path into = Files.createTempDirectory(scratch, "size.");
    try {
      Optional<Path> result = write(counting, block, into, writer(), _ -> {});
      return result.isEmpty()
          ? 0
          : counting.countedBytes() + Files.size(result.get().resolve(Block.INDEX));
    } finally {
      disk.delete(into);
    }
  }

  private record ReportingReader(BlockReader block, long seriesCount, DoubleConsumer progress)
      implements BlockReader {
    @Override
    public Iterator<String> symbols() throws IOException {
      return block.symbols();
    }

    @Override
    public Iterator<ChunkSeries> series() throws IOException {
      Iterator<ChunkSeries> all = block.series();
      return new Iterator<>() {
        private long read;

        @Override
        public boolean hasNext() {
          return all.hasNext();
        }

        @Override
        public ChunkSeries next() {
          read++;
          progress.accept((double) read / Math.max(read, seriesCount));
          return all.next();
        }
      };
    }
  }
}
