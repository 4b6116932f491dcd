package io.rafttsdb.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.BlockLimits;
import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.SampleChanges;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.WriterVersion;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BlockConverter;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.compat.ApplyRules;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.Scratch;
import io.rafttsdb.storage.head.HeadQuerier;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ForeignBlock;
import io.rafttsdb.storage.shard.HeadConflicts;
import io.rafttsdb.storage.shard.ImportNames;
import io.rafttsdb.storage.shard.MissingSamples;
import io.rafttsdb.storage.shard.SamplesForGaps;
import io.rafttsdb.storage.shard.StoredParts;
import io.rafttsdb.storage.shard.part.BlockSplitter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A block of another system, or of a backup, on its way into the shards of this node. What a shard
 * lacks of it is written to that shard's disk as new blocks, the <em>pieces</em>, before log
 * entries name them. The sweeper spares a piece until it is released, then removes it unless it has
 * entered the manifest. Shards are given by their position in the list with which the import began.
 * Not thread-safe.
 *
 * <p>Whatever the shard gets between the comparison and a piece's entry outranks that piece (see
 * {@link Shard#importBlock}), so the pieces are never written again. Only the conflicts have to be
 * {@linkplain #recount counted again}, once all have entered.
 */
public final class BlockImport implements AutoCloseable {

  /** How long a staged block is kept for its entry to be committed. */
  public static final Duration STAGED_MAX = Duration.ofMinutes(30);

  private final ForeignBlock foreign;
  private final List<ShardDirectory> shards;
  private final Map<Ulid, ShardDirectory> held = new HashMap<>();
  private final Map<Integer, List<Ulid>> notCompared = new HashMap<>();
  private final Map<Integer, Set<ManifestPart>> reliedOn = new HashMap<>();
  private final Map<Integer, BlockReader> offered = new HashMap<>();
  private final Map<Integer, Seen> seen = new HashMap<>();
  private boolean fillsOnlyGaps;

  private BlockImport(ForeignBlock foreign, List<ShardDirectory> shards) {
    this.foreign = foreign;
    this.shards = shards;
  }

  static BlockImport begin(
      Path block, BlockLabels labels, List<ShardDirectory> shards, List<Piece> pieces)
      throws IOException {
    // The block's own directory may be read-only. Under such a name, a start removes what is left.
    Ulid name = labels.nameOf(new Ulid(0, 0).derived(block.toString().getBytes(UTF_8)));
    Scratch scratch =
        shards.stream()
            .findFirst()
            .map(shard -> shard.store.directory())
            .map(
                blocks -> new Scratch(blocks.disk(), n -> blocks.creation(new Ulid(n, name.low()))))
            .orElseGet(Scratch::ofSystem);
    return new BlockImport(ForeignBlock.open(block, labels, pieces, scratch), shards);
  }

  /**
   * What became of a shard's part of the block.
   *
   * @param pieces on this node's disk, verified and forced; oldest first
   * @param wasThere whether the shard had any of the samples already
   * @param isRepaired whether this very block was missing or damaged here, and has been put back
   * @param conflicts samples at whose time the shard has another value, which stays
   */
  public record Staged(
      List<BackupBlock> pieces, boolean wasThere, boolean isRepaired, long conflicts) {
    public Staged {
      pieces = List.copyOf(pieces);
    }

    public Staged withConflicts(long count) {
      return new Staged(pieces, wasThere, isRepaired, count);
    }
  }

  /** A shard just before it was first compared. */
  private record Seen(SampleChanges.Mark mark, Manifest manifest) {}

  /** The samples in [minMs, endMs). */
  public record Range(long minMs, long endMs) {}

  /**
   * The blocks that are sure to have a shard's part of a block, judging by their names; or none.
   */
  static List<ManifestPart> knownIn(Ulid part, ShardDirectory shard) {
    // The Head is read first, so that samples that are cut off meanwhile are in the manifest.
    long cutUpToMs = shard.state.published().cutUpToMs();
    HeadStats head = shard.state.published().stats();
    Manifest manifest = shard.state.manifest();
    long headMinMs = Math.max(cutUpToMs, head.minMs());
    return Stream.of(false, true)
        .map(isReplaceable -> new ImportNames(part, manifest, isReplaceable))
        .map(names -> names.servingBlocks(shard.missing.list(), headMinMs, head.maxMs()))
        .filter(blocks -> !blocks.isEmpty())
        .findFirst()
        .orElse(List.of());
  }

  /** For a block of one server of an HA pair; see {@link SamplesForGaps}. */
  public void fillOnlyGaps() {
    fillsOnlyGaps = true;
  }

  /** In the shards that were staged; see {@link SamplesForGaps#differing}. */
  public long differing() {
    return offered.values().stream()
        .mapToLong(source -> source instanceof SamplesForGaps gaps ? gaps.differing() : 0)
        .sum();
  }

  public long minMs() {
    return foreign.meta().minMs();
  }

  public long endMs() {
    return foreign.endMs();
  }

  /** Of the whole block. */
  public long samples() {
    return foreign.meta().stats().samples();
  }

  /**
   * The shards that the block has series for, or that have inherited this very block and may need
   * it for a repair, ascending.
   */
  public List<Integer> shards() {
    List<Integer> withSeries = foreign.shards();
    return IntStream.range(0, shards.size())
        .filter(shard -> withSeries.contains(shard) || hasInherited(shard))
        .boxed()
        .toList();
  }

  private boolean hasInherited(int shard) {
    return shards.get(shard).state.manifest().inheritedBlocks().stream()
        .anyMatch(part -> part.ulid().equals(foreign.ulid()));
  }

  /**
   * Writes what a shard lacks as pieces within its {@link BlockLimits}, without deleted samples and
   * with every chunk verified. They are held until {@link #release} or {@link #close}.
   *
   * @param names gives a new ULID at every call
   */
  public Staged stage(int shard, Supplier<Ulid> names) throws IOException, InterruptedException {
    ShardDirectory directory = shards.get(shard);
    boolean isRepaired = repair(directory);
    // Also if an earlier attempt has repaired it.
    if (directory.store.has(foreign.ulid())) {
      relyOn(shard, directory.state.manifest().part(foreign.ulid()).stream().toList());
    }
    List<ManifestPart> known = knownIn(foreign.idIn(shard), directory);
    if (!known.isEmpty()) {
      relyOn(shard, known);
      return new Staged(List.of(), true, isRepaired, 0);
    }
    BlockLimits limits = BlockLimits.of(settings(directory), foreign.piece(shard).count());
    BlockMeta meta = foreign.meta();
    // Read before the comparison, so that a delete or a write from now on is noticed.
    Seen before = new Seen(directory.state.published().mark(), directory.state.manifest());
    seen.put(shard, before);
    boolean isReplaceable = meta.endMs() > directory.state.published().cutUpToMs();
    ImportNames recognizable =
        new ImportNames(foreign.idIn(shard), before.manifest(), isReplaceable);
    HeadConflicts head = new HeadConflicts(directory.state.published(), meta.minMs(), meta.endMs());
    try (MissingSamples missing = findMissing(shard, head, limits.blockRangeMs())) {
      // Samples that were left out stay only as long as the blocks that have them, and a block that
      // was not compared may come back with other values.
      boolean isComplete = !missing.overlapsStored() && notCompared(shard).isEmpty();
      Pieces pieces = new Pieces(directory, missing, names, isComplete ? recognizable : null);
      // A size in XOR says little about the dense one, and pieces that are too short waste space.
      // So
      // the longest pieces are tried first.
      boolean becomesDense =
          pieces.encoding == BlockEncoding.DENSE && foreign.encoding() != BlockEncoding.DENSE;
      long expectedBytes = becomesDense ? 0 : (long) (foreign.sizeBytes() * missing.share());
      new BlockSplitter(limits, missing.ranges())
          .write(meta.minMs(), meta.endMs(), expectedBytes, pieces);
      return new Staged(pieces.written, missing.overlapsStored(), isRepaired, missing.conflicts());
    }
  }

  /**
   * Whether the shard may have got samples in the block's range, other than these pieces, since
   * {@link #stage} began. This node must have applied the pieces' entries.
   */
  public boolean isOvertaken(int shard, Staged staged) {
    Seen before = seen.get(shard);
    if (before == null) {
      return false;
    }
    BlockMeta meta = foreign.meta();
    ShardDirectory directory = shards.get(shard);
    // The Head is read first, so that samples that are cut off meanwhile are in the manifest.
    HeadQuerier head = directory.state.published();
    HeadStats inOrder = head.stats();
    if (inOrder.minMs() < meta.endMs()
        && inOrder.maxMs() >= meta.minMs()
        && head.changedFromMs(before.mark()) < meta.endMs()) {
      return true;
    }
    // A merge counts too, since it may have taken in a part that came meanwhile.
    Set<Ulid> expected = new HashSet<>(before.manifest().blocks());
    staged.pieces().forEach(piece -> expected.add(piece.ulid()));
    return directory.state.manifest().parts().stream()
        .filter(part -> part.overlaps(meta.minMs(), meta.endMs()))
        .anyMatch(part -> !expected.contains(part.ulid()));
  }

  /** What {@link #notCompared} would be after a comparison now. */
  public List<Ulid> unreadable(int shard) throws IOException {
    try (StoredParts stored = openStored(shard)) {
      return stored.unreadable();
    }
  }

  /** Compares once more, for a shard that {@link #isOvertaken}, and adds the new conflicts. */
  public Staged recount(int shard, Staged staged) throws IOException, InterruptedException {
    BlockMeta meta = foreign.meta();
    ShardDirectory directory = shards.get(shard);
    HeadQuerier head = directory.state.published();
    while (true) {
      long cutUpToMs = head.cutUpToMs();
      try (StoredParts stored = openStored(shard);
          MissingSamples again =
              MissingSamples.find(
                  Objects.requireNonNull(offered.get(shard), "it was not compared"),
                  meta,
                  stored.readers(),
                  new HeadConflicts(head, meta.minMs(), meta.endMs()),
                  settings(directory).blockRangeMs(),
                  foreign.scratch())) {
        notCompared.put(shard, stored.unreadable());
        // What a cut takes off the Head meanwhile may be seen nowhere. Cuts soon pass the block.
        if (cutUpToMs >= meta.endMs() || cutUpToMs == head.cutUpToMs()) {
          return staged.withConflicts(Math.max(staged.conflicts(), again.conflicts()));
        }
      }
    }
  }

  /**
   * The piece to {@linkplain Shard#confirmImport confirm}, so that a repeat needs no comparison. It
   * may be that of an earlier import which was interrupted.
   *
   * @param staged after the {@link #recount}, if one was due
   */
  public Optional<Ulid> toConfirm(int shard, Staged staged) {
    ShardDirectory directory = shards.get(shard);
    Seen before = seen.get(shard);
    Manifest manifest = directory.state.manifest();
    if (before == null
        || staged.conflicts() > 0
        || !notCompared(shard).isEmpty()
        || manifest.lastDelete() != before.manifest().lastDelete()
        || !ApplyRules.at(directory.state.published().clusterVersion()).allowsConfirmingImports()) {
      return Optional.empty();
    }
    return Stream.of(false, true)
        .map(isReplaceable -> new ImportNames(foreign.idIn(shard), manifest, isReplaceable))
        .flatMap(names -> names.unconfirmed().stream())
        .findFirst();
  }

  private static Settings settings(ShardDirectory directory) {
    return Objects.requireNonNull(
        directory.state.published().settings(), "the shard has no settings yet");
  }

  /** A backup has the cluster's own blocks byte for byte, so it can replace a damaged one. */
  private boolean repair(ShardDirectory directory) throws IOException {
    Optional<ManifestPart> own = directory.state.manifest().part(foreign.ulid());
    return own.isPresent()
        && !directory.keeper.verify(own.get())
        && (directory.missing.putBack(foreign.ulid(), foreign.directory())
            || (own.get().encoding() == BlockEncoding.DENSE
                && (putBackAsDense(directory, own.get(), WriterVersion.SECOND)
                    || putBackAsDense(directory, own.get(), WriterVersion.FIRST))));
  }

  /**
   * A converted copy gives the dense block's bytes again, unless deletes were carried out in it.
   */
  private boolean putBackAsDense(ShardDirectory directory, ManifestPart own, WriterVersion writer)
      throws IOException {
    if (directory.setup.room().bytes() < own.sizeBytes()) {
      throw new IOException(
          "not enough disk space on this node to repair the block: free some space, then try again");
    }
    Disk disk = directory.store.directory().disk();
    // Under such a name, a start removes what a crash leaves.
    Path scratch = directory.store.directory().creation(own.ulid().derived(new byte[0]));
    disk.delete(scratch);
    disk.createDirectory(scratch);
    try {
      Optional<Path> dense =
          new BlockConverter(disk, BlockEncoding.DENSE, settings(directory).blockRangeMs(), _ -> {})
              .write(foreign.directory(), scratch, writer);
      return dense.isPresent() && directory.missing.putBack(own.ulid(), dense.get());
    } finally {
      disk.delete(scratch);
    }
  }

  /** A damaged block of the shard is quarantined, and its samples then count as missing. */
  private MissingSamples findMissing(int shard, HeadConflicts head, long blockRangeMs)
      throws IOException, InterruptedException {
    try {
      return compare(shard, head, blockRangeMs);
    } catch (IOException e) {
      ShardDirectory directory = shards.get(shard);
      boolean isAnyDamaged = false;
      for (ManifestPart part : overlapping(directory.state.manifest())) {
        isAnyDamaged |= !directory.keeper.verify(part);
      }
      if (!isAnyDamaged) {
        throw e;
      }
      return compare(shard, head, blockRangeMs);
    }
  }

  private MissingSamples compare(int shard, HeadConflicts head, long blockRangeMs)
      throws IOException, InterruptedException {
    try (StoredParts stored = openStored(shard)) {
      notCompared.put(shard, stored.unreadable());
      BlockReader source = fillsOnlyGaps ? gapsOf(shard) : foreign.part(shard);
      offered.put(shard, source);
      MissingSamples missing =
          MissingSamples.find(
              source, foreign.meta(), stored.readers(), head, blockRangeMs, foreign.scratch());
      if (missing.overlapsStored()) {
        relyOn(shard, stored.readable());
      }
      return missing;
    }
  }

  private StoredParts openStored(int shard) throws IOException {
    ShardDirectory directory = shards.get(shard);
    BlockMeta meta = foreign.meta();
    return StoredParts.open(
        directory.state, directory.store, meta.minMs(), meta.endMs(), foreign.commonLabels());
  }

  private SamplesForGaps gapsOf(int shard) throws IOException, InterruptedException {
    ShardDirectory directory = shards.get(shard);
    long fromMs = foreign.meta().minMs() - SamplesForGaps.CONTEXT_MS;
    long endMs = foreign.endMs() + SamplesForGaps.CONTEXT_MS;
    long cutUpToMs = directory.state.published().cutUpToMs();
    HeadConflicts head = new HeadConflicts(directory.state.published(), fromMs, endMs);
    try (StoredParts stored =
        StoredParts.open(directory.state, directory.store, fromMs, endMs, foreign.commonLabels())) {
      SamplesForGaps gaps = new SamplesForGaps(foreign.part(shard), foreign.scratch());
      gaps.compare(foreign.meta(), stored.readers(), head);
      // What was cut off meanwhile would look like a gap.
      if (endMs > cutUpToMs && cutUpToMs != directory.state.published().cutUpToMs()) {
        throw new IOException("the Head was cut during the comparison; run the import again");
      }
      return gaps;
    }
  }

  /** A part that is not built yet came through the log, so a majority has its samples. */
  private void relyOn(int shard, List<ManifestPart> parts) {
    reliedOn
        .computeIfAbsent(shard, _ -> new LinkedHashSet<>())
        .addAll(parts.stream().filter(ManifestPart::isBuilt).toList());
  }

  private List<ManifestPart> overlapping(Manifest manifest) {
    BlockMeta meta = foreign.meta();
    return manifest.parts().stream()
        .filter(part -> part.isBuilt() && part.overlaps(meta.minMs(), meta.endMs()))
        .toList();
  }

  /** The pieces of one shard. */
  private final class Pieces implements BlockSplitter.Output {

    private final ShardDirectory directory;
    private final MissingSamples samples;
    private final Supplier<Ulid> names;
    private final @Nullable ImportNames recognizable;
    private final BlockEncoding encoding;
    private final List<BackupBlock> written = new ArrayList<>();

    Pieces(
        ShardDirectory directory,
        MissingSamples samples,
        Supplier<Ulid> names,
        @Nullable ImportNames recognizable) {
      this.directory = directory;
      this.samples = samples;
      this.names = names;
      this.recognizable = recognizable;
      // Only this node builds the pieces. Others fetch them, and each entry names the encoding.
      this.encoding = settings(directory).history().blockEncoding();
    }

    @Override
    public long write(long minMs, long endMs, boolean isLast)
        throws IOException, InterruptedException {
      Ulid fresh = ImportNames.marked(names.get());
      Ulid name = recognizable == null ? fresh : recognizable.of(fresh, written.size(), isLast);
      held.put(name, directory);
      directory.sweeper.hold(name);
      BlockFacts facts =
          directory.builder.rewrite(
              name,
              foreign.meta().withRange(minMs, endMs),
              samples,
              encoding,
              WriterVersion.NEWEST);
      if (facts.isEmpty()) {
        throw new IOException(
            "its index lists samples that are missing from its chunks, or different"
                + " values were written at the same timestamps during the import");
      }
      written.add(new BackupBlock(name, minMs, endMs, facts, encoding));
      if (directory.setup.room().bytes() < 0) {
        throw new IOException(
            "not enough disk space on this node to split the block: free some space,"
                + " then try again");
      }
      return facts.sizeBytes();
    }

    @Override
    public void discard() throws IOException {
      BackupBlock piece = written.removeLast();
      directory.store.remove(piece.ulid());
      release(piece);
    }
  }

  /**
   * The overlapping blocks that the last comparison could not read on this node. Their samples
   * counted as missing, which is right only if no other node has these blocks either.
   */
  public List<Ulid> notCompared(int shard) {
    return notCompared.getOrDefault(shard, List.of());
  }

  /**
   * The blocks that {@link #stage} has repaired, or that may hold samples which it left out of the
   * pieces. This node could read them, but other nodes may lack them.
   */
  public List<ManifestPart> reliedOn(int shard) {
    return List.copyOf(reliedOn.getOrDefault(shard, Set.of()));
  }

  /**
   * Whether a shard's blocks would still be within the retention by size with these pieces. A lost
   * block counts, as it does for retention until it is dropped.
   */
  public boolean fits(int shard, List<BackupBlock> pieces) {
    ShardDirectory directory = shards.get(shard);
    long bytes =
        directory.state.manifest().share(BlockFacts::sizeBytes)
            + pieces.stream().mapToLong(piece -> piece.facts().sizeBytes()).sum();
    return bytes <= directory.policy().shareOf(settings(directory).retentionBytes());
  }

  /** No entry for this piece is in flight, so it may go at once unless the manifest names it. */
  public void release(BackupBlock piece) {
    ShardDirectory directory = held.remove(piece.ulid());
    if (directory != null) {
      directory.sweeper.release(piece.ulid());
    }
  }

  /** The same for all pieces. */
  public void release() {
    held.forEach((name, directory) -> directory.sweeper.release(name));
    held.clear();
  }

  /** Pieces that were not released stay for a while, since their entries may be in flight. */
  @Override
  public void close() {
    held.forEach((name, directory) -> directory.sweeper.releaseAfter(name, STAGED_MAX));
    foreign.close();
  }
}
