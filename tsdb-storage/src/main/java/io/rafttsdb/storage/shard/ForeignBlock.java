package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.ShardRouting;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.TombstoneFile;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.file.Scratch;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Sha256;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.RelabeledBlock;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A block to be imported from another system, split by shard. Shards are given by their position
 * among the pieces with which it was opened. Not thread-safe.
 */
public final class ForeignBlock implements AutoCloseable {

  private final Ulid id;
  private final Block block;
  private final Lease lease;
  private final Scratch scratch;
  private final List<Piece> pieces;

  /** The block's series after relabeling. */
  private BlockReader all;

  private BlockMeta meta;
  private @Nullable Labels common;

  private final SortedSet<Integer> withSeries = new TreeSet<>();

  private ForeignBlock(Ulid id, Block block, Lease lease, List<Piece> pieces, Scratch scratch) {
    this.id = id;
    this.block = block;
    this.lease = lease;
    this.scratch = scratch;
    this.pieces = List.copyOf(pieces);
    this.all = block;
    this.meta = block.meta();
  }

  /** Opens a block, and reads which shards its series belong to under these labels. */
  public static ForeignBlock open(Path directory, BlockLabels labels, int shards)
      throws IOException {
    return open(directory, labels, Piece.WHOLE.split(shards), Scratch.ofSystem());
  }

  /**
   * The same for some of a cluster's shards. The series of the others are ignored. The scratch
   * space is closed with the block.
   */
  public static ForeignBlock open(
      Path directory, BlockLabels labels, List<Piece> pieces, Scratch scratch) throws IOException {
    if (!Ulid.isUlid(String.valueOf(directory.getFileName()))) {
      throw new IOException(directory + " is not a block directory: its name is not a ULID");
    }
    Ulid id = idOf(directory, labels);
    Block block = Block.openForeign(directory, scratch);
    ForeignBlock foreign = new ForeignBlock(id, block, block.acquire(), pieces, scratch);
    try {
      if (!labels.isEmpty()) {
        foreign.all = RelabeledBlock.of(block, labels::on, labels.strings(), scratch);
      }
      foreign.widenRange();
      foreign.divide();
      return foreign;
    } catch (IOException | RuntimeException | Error e) {
      foreign.close();
      throw e;
    }
  }

  /**
   * Only samples within the range are imported, but meta.json has no checksum, and early versions
   * of Prometheus wrote chunks beyond a block's end. Samples that the next block repeats are stored
   * once.
   */
  private void widenRange() throws IOException {
    Intervals outside = Intervals.NONE.with(meta.endMs(), Long.MAX_VALUE);
    if (meta.minMs() > Long.MIN_VALUE) {
      outside = outside.with(Long.MIN_VALUE, meta.minMs() - 1);
    }
    if (!block.hasChunks(List.of(), Piece.WHOLE, outside)) {
      return; // without reading labels or tombstones
    }
    try {
      for (Iterator<ChunkSeries> each = block.series(); each.hasNext(); ) {
        ChunkSeries series = each.next();
        if (series.chunks().stream()
            .anyMatch(chunk -> chunk.minMs() < meta.minMs() || chunk.maxMs() >= meta.endMs())) {
          widenRangeTo(series);
        }
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } catch (CorruptChunk e) {
      throw new IOException("a chunk can't be decoded: " + e.getMessage(), e);
    }
  }

  /** Reads the samples, since a chunk's bounds in the index may be wider, or its edges deleted. */
  private void widenRangeTo(ChunkSeries series) {
    long minMs = meta.minMs();
    long endMs = meta.endMs();
    SampleCursor samples = SeriesMerge.cursor(List.of(series), Long.MIN_VALUE, Long.MAX_VALUE - 1);
    while (samples.next()) {
      minMs = Math.min(minMs, samples.timestampMs());
      endMs = Math.max(endMs, samples.timestampMs() + 1);
    }
    meta = meta.withRange(minMs, endMs);
  }

  private void divide() throws IOException {
    if (pieces.equals(List.of(Piece.WHOLE))) {
      withSeries.add(0);
      return;
    }
    try {
      for (Iterator<ChunkSeries> each = all.series();
          withSeries.size() < pieces.size() && each.hasNext(); ) {
        Labels labels = each.next().labels();
        for (int shard = 0; shard < pieces.size(); shard++) {
          if (!withSeries.contains(shard) && piece(shard).contains(labels)) {
            withSeries.add(shard);
          }
        }
      }
    } catch (UncheckedIOException e) {
      throw new IOException(e.getCause());
    }
  }

  /** The labels that all series have, such as a tenant's. Only such series need to be compared. */
  public Labels commonLabels() throws IOException {
    if (common == null) {
      try {
        common = commonTo(all.series());
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
    }
    return common;
  }

  private static Labels commonTo(Iterator<ChunkSeries> series) {
    Map<String, String> common = new HashMap<>();
    if (series.hasNext()) {
      series.next().labels().forEach(common::put);
    }
    while (!common.isEmpty() && series.hasNext()) {
      Labels labels = series.next().labels();
      common.entrySet().removeIf(label -> !labels.get(label.getKey()).equals(label.getValue()));
    }
    Labels.Builder result = Labels.EMPTY.toBuilder();
    common.forEach(result::set);
    return result.build();
  }

  public Ulid ulid() {
    return meta().ulid();
  }

  public long endMs() {
    return meta().endMs();
  }

  /** With a range that covers all samples, whatever meta.json says. */
  public BlockMeta meta() {
    return meta;
  }

  public List<Integer> shards() {
    return List.copyOf(withSeries);
  }

  public Piece piece(int shard) {
    return pieces.get(shard);
  }

  /** For temporary files, which go when this block is closed. */
  public Scratch scratch() {
    return scratch;
  }

  public Path directory() {
    return block.directory();
  }

  public BlockEncoding encoding() {
    return block.encoding();
  }

  /** Of index and chunks. */
  public long sizeBytes() {
    return block.sizeBytes();
  }

  /** Identifies the samples that the block has for a shard. */
  public Ulid idIn(int shard) {
    return ShardRouting.partOf(id, piece(shard).index(), piece(shard).count());
  }

  /**
   * Identifies the samples of a block under these labels. Its ULID alone does not: two backups may
   * have the same block from before and after a delete. The later one then has tombstones or, if it
   * was written from memory, fewer samples in its meta.json.
   */
  public static Ulid idOf(Path directory, BlockLabels labels) throws IOException {
    Ulid name = labels.nameOf(Ulid.parse(String.valueOf(directory.getFileName())));
    Ulid id = name.derived(sha256(directory.resolve(Block.META)));
    Path tombstones = directory.resolve(Block.TOMBSTONES);
    boolean hasTombstones =
        Files.exists(tombstones) && Files.size(tombstones) > TombstoneFile.EMPTY_BYTES;
    return hasTombstones ? id.derived(sha256(tombstones)) : id;
  }

  private static byte[] sha256(Path file) throws IOException {
    MessageDigest digest = Sha256.newDigest();
    try (InputStream in = new DigestInputStream(Files.newInputStream(file), digest)) {
      long _ = in.transferTo(OutputStream.nullOutputStream());
    }
    return digest.digest();
  }

  /** A shard's series, with the symbols of all. */
  public BlockReader part(int shard) {
    return piece(shard).equals(Piece.WHOLE) ? all : new ShardShare(this, piece(shard));
  }

  private record ShardShare(ForeignBlock block, Piece piece) implements BlockReader {
    @Override
    public Iterator<String> symbols() throws IOException {
      return block.all.symbols();
    }

    @Override
    public Iterator<ChunkSeries> series() throws IOException {
      return BlockReader.stream(block.all.series())
          .filter(series -> piece.contains(series.labels()))
          .iterator();
    }
  }

  @Override
  public void close() {
    lease.close();
    block.close();
  }
}
