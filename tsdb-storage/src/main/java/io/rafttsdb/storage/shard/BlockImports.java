package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.RemoteShard;
import io.rafttsdb.storage.model.ShardRouting;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.BackupDirectory.ShardBackup.BackupBlock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Stages imported blocks on this node's disk before a log entry names them: rewritten from a
 * foreign directory, or pulled from the node that rewrote them. The sweeper spares such a block
 * during the work and for a while after, then removes it unless it has entered the manifest.
 * Thread-safe, with one thread at a time per block.
 */
public record BlockImports(
    Shard storage,
    PartStore store,
    PartBuilder builder,
    BlockPuller puller,
    BlockSweeper sweeper,
    int shard) {

  /** How long a staged block is kept for its entry to be committed. */
  public static final Duration STAGED_MAX = Duration.ofMinutes(30);

  public sealed interface Rewritten {
    /** The block is on this node's disk under its final name, verified and forced. */
    record Staged(BackupBlock block) implements Rewritten {}

    /** The shard already has the block, or one that it was merged into. */
    record Known() implements Rewritten {}

    record Empty() implements Rewritten {}

    record Refused(String reason) implements Rewritten {}
  }

  /** Whether this shard already has its part of a foreign block, possibly merged into another. */
  public boolean isKnown(Ulid foreign, int shards) {
    return storage.manifest().isTaken(ShardRouting.partOf(foreign, shard, shards));
  }

  /** The outcome of {@link #rewrite}, if it is clear beforehand that nothing is to be written. */
  public Optional<Rewritten> judge(ForeignBlock foreign) {
    Manifest manifest = storage.manifest();
    Ulid name = foreign.nameIn(shard);
    Optional<ManifestPart> part = manifest.part(name);
    if (part.isPresent()) {
      return Optional.of(
          isOf(foreign, part.get()) ? new Rewritten.Known() : otherKnown(foreign.ulid()));
    }
    if (manifest.compaction(name).isPresent()) {
      return Optional.of(otherKnown(foreign.ulid()));
    }
    return manifest.isTaken(name) ? Optional.of(new Rewritten.Known()) : Optional.empty();
  }

  private static Rewritten otherKnown(Ulid ulid) {
    return new Rewritten.Refused("another block of the name " + ulid + " is there");
  }

  /** Sample counts are comparable only if nothing is deleted, relabeled or split among shards. */
  private static boolean isOf(ForeignBlock foreign, ManifestPart part) {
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
   * Rewrites this shard's part of a foreign block on this node, named by {@link
   * ForeignBlock#nameIn}: the same range, without deleted samples, and with every chunk verified.
   * The block is held until {@link #leave} or {@link #release}.
   */
  public Rewritten rewrite(ForeignBlock foreign) throws IOException, InterruptedException {
    Optional<Rewritten> judged = judge(foreign);
    if (judged.isPresent()) {
      return judged.get();
    }
    Ulid name = foreign.nameIn(shard);
    sweeper.hold(name);
    store.remove(name); // left by an abandoned import
    BlockMeta meta = foreign.meta();
    BlockFacts facts = builder.rewrite(name, meta, foreign.part(shard));
    return facts.isEmpty()
        ? new Rewritten.Empty()
        : new Rewritten.Staged(new BackupBlock(name, meta.minMs(), meta.endMs(), facts));
  }

  /**
   * Pulls a block before it enters the manifest. A partial download is kept for the next attempt.
   */
  public void stage(Ulid ulid, BlockFacts facts, RemoteShard from)
      throws IOException, InterruptedException {
    Optional<ManifestPart> part = storage.manifest().part(ulid);
    if (part.isPresent() && !facts.equals(part.get().facts())) {
      throw new IOException("another block of the name " + ulid + " is there");
    }
    sweeper.hold(ulid);
    try {
      if (!store.has(ulid) || !builder.factsOf(ulid).equals(facts)) {
        puller.pull(ulid, facts, List.of(from));
      }
    } finally {
      leave(ulid);
    }
  }

  /** Ends the work on a block but keeps it for a while, since its log entry may be in flight. */
  public void leave(Ulid ulid) {
    sweeper.releaseAfter(ulid, STAGED_MAX);
  }

  /** Ends the hold on a block, so that the sweeper removes it unless the manifest names it. */
  public void release(Ulid ulid) {
    sweeper.release(ulid);
  }
}
