package io.rafttsdb.storage;

import io.rafttsdb.storage.ShardSnapshot.BackupBlock;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ForeignBlock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A block of another system on its way into the shards of this node: each shard's part is rewritten
 * on its disk before a log entry names it. The sweeper spares a part during the work and for a
 * while after, then removes it unless it has entered the manifest. Shards are given by number. Not
 * thread-safe.
 */
public final class BlockImport implements AutoCloseable {

  /** How long a staged block is kept for its entry to be committed. */
  static final Duration STAGED_MAX = Duration.ofMinutes(30);

  private final ForeignBlock foreign;
  private final List<ShardDirectory> shards;

  BlockImport(ForeignBlock foreign, List<ShardDirectory> shards) {
    this.foreign = foreign;
    this.shards = shards;
  }

  public sealed interface Rewritten {
    /** The block is on this node's disk under its final name, verified and forced. */
    record Staged(BackupBlock block) implements Rewritten {}

    /** The shard already has the block, or one that it was merged into. */
    record Known() implements Rewritten {}

    record Empty() implements Rewritten {}

    record Refused(String reason) implements Rewritten {}
  }

  public long endMs() {
    return foreign.endMs();
  }

  /** The shards that the block has series for, ascending. */
  public List<Integer> shards() {
    return foreign.shards();
  }

  /** The outcome of {@link #rewrite}, if it is clear beforehand that nothing is to be written. */
  public Optional<Rewritten> judge(int shard) {
    Manifest manifest = shards.get(shard).state.manifest();
    Ulid name = foreign.nameIn(shard);
    Optional<ManifestPart> part = manifest.part(name);
    if (part.isPresent()) {
      return Optional.of(isSame(part.get()) ? new Rewritten.Known() : otherKnown());
    }
    if (manifest.compaction(name).isPresent()) {
      return Optional.of(otherKnown());
    }
    return manifest.isTaken(name) ? Optional.of(new Rewritten.Known()) : Optional.empty();
  }

  private Rewritten otherKnown() {
    return new Rewritten.Refused("another block of the name " + foreign.ulid() + " is there");
  }

  /** Sample counts are comparable only if nothing is deleted, relabeled or split among shards. */
  private boolean isSame(ManifestPart part) {
    BlockFacts facts = part.facts();
    BlockMeta meta = foreign.meta();
    return facts != null
        && part.minMs() == meta.minMs()
        && part.endMs() == meta.endMs()
        && (meta.stats().tombstones() > 0
            || !foreign.isWhole()
            || facts.samples() == meta.stats().samples());
  }

  /**
   * Rewrites a shard's part: the same range, without deleted samples, and with every chunk
   * verified. It is held until {@link #release} or {@link #close}.
   */
  public Rewritten rewrite(int shard) throws IOException, InterruptedException {
    Optional<Rewritten> judged = judge(shard);
    if (judged.isPresent()) {
      return judged.get();
    }
    ShardDirectory directory = shards.get(shard);
    Ulid name = foreign.nameIn(shard);
    directory.sweeper.hold(name);
    directory.store.remove(name); // left by an abandoned import
    BlockMeta meta = foreign.meta();
    BlockFacts facts = directory.builder.rewrite(name, meta, foreign.part(shard));
    return facts.isEmpty()
        ? new Rewritten.Empty()
        : new Rewritten.Staged(new BackupBlock(name, meta.minMs(), meta.endMs(), facts));
  }

  /** No entry is in flight any more, so parts that no manifest names may go at once. */
  public void release() {
    for (int shard : shards()) {
      shards.get(shard).sweeper.release(foreign.nameIn(shard));
    }
  }

  /** Parts that were not released stay for a while, since their entries may be in flight. */
  @Override
  public void close() {
    for (int shard : shards()) {
      shards.get(shard).sweeper.releaseAfter(foreign.nameIn(shard), STAGED_MAX);
    }
    foreign.close();
  }
}
